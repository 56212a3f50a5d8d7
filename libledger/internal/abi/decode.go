package abi

import (
	"fmt"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// A decodeCache has the symbols of the codes that one reader has met. They hold for one epoch, and for one run of each
// partition's writer: see package codeguard.
type decodeCache struct {
	epoch   uint64
	cursor  store.Cursor
	symbols []map[uint64]uint64 // by field and code
}

// A recordError is the failure to decode one record. The others may be readable.
type recordError struct{ error }

func (e recordError) Unwrap() error { return e.error }

func sameWriter(a, b store.Span) bool {
	return a.Next.Lineage == b.Next.Lineage && a.Next.Session == b.Next.Session
}

// decode copies records to the host's rows, which have room for them, with symbols in place of codes. Without
// mayAsk, it returns errMustAsk if it needs the dictionary.
func (r *openReader) decode(records store.Records, rows []byte, mayAsk bool) error {
	s, c := r.stream, &r.decoding
	rows = rows[:records.Len()*s.width]
	copied, err := records.AppendRows(rows[:0])
	if err != nil {
		return err
	}
	if &copied[0] != &rows[0] {
		copy(rows, copied)
	}
	s.checkNumbers(rows)
	if s.symbols == nil {
		return nil
	}
	epoch, _ := s.epochs.CodesEpoch()
	if c.symbols == nil || epoch != c.epoch || !slices.EqualFunc(c.cursor, records.Cursor, sameWriter) {
		c.epoch, c.cursor, c.symbols = epoch, records.Cursor, nil
		for range s.symbols {
			c.symbols = append(c.symbols, map[uint64]uint64{0: 0})
		}
	}
	for i, f := range s.symbols {
		for at := 0; at < len(rows); at += s.width {
			code := load(rows[at+f.Offset:], f.size)
			symbol, known := c.symbols[i][code]
			if !known {
				if !mayAsk {
					return errMustAsk
				}
				if err := r.learn(i, rows[at:]); err != nil {
					return err
				}
				symbol = c.symbols[i][code]
			}
			put(rows[at+f.Offset:], f.size, symbol)
		}
	}
	return nil
}

// learn adds the codes of one field to the cache.
func (r *openReader) learn(field int, rows []byte) error {
	s, f, symbols := r.stream, r.stream.symbols[field], r.decoding.symbols[field]
	ctx, cancel := r.lookup()
	defer cancel()
	d, err := s.stream.DictionaryOnDemand(ctx)
	if err != nil {
		return err
	}
	for at := f.Offset; at < len(rows); at += s.width {
		code := load(rows[at:], f.size)
		if _, known := symbols[code]; known {
			continue
		}
		symbol, err := f.symbolOf(d, code)
		if err != nil {
			clear(symbols) // the new ones have not passed the check below
			symbols[0] = 0
			seq := schema.Seq(rows[at-f.Offset:])
			return recordError{fmt.Errorf("%s: record %d: %w", s.stream.Name(), seq, err)}
		}
		symbols[code] = symbol
	}
	// The records may have arrived before a restore, and their strings after it.
	epoch, _ := s.epochs.CodesEpoch()
	if epoch != s.firstEpoch && s.stream.Rewound(ctx, r.step.Cursor) {
		return fmt.Errorf("%w: the stream went back after these records were read: read again", report.ErrDictionary)
	}
	return nil
}

func (f *symbolField) symbolOf(d *dictionary.Dictionary, code uint64) (uint64, error) {
	text, ok := d.Text(f.Name, code)
	if err := d.Err(); err != nil {
		return 0, fmt.Errorf("%w: %w", report.ErrDictionary, err)
	}
	if !ok {
		return 0, fmt.Errorf("%w: no string is known for the code %d of %s", report.ErrDictionary, code, f.Name)
	}
	return f.symbol(text)
}
