package importer

import (
	"context"
	"errors"
	"hash/maphash"
	"iter"
	"math"
	"slices"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// An extent is the times and the symbol that some records have.
type extent struct {
	span
	symbol uint64 // its code
	mixed  bool   // there are several symbols
}

// cover extends e by a record.
func (im *importer) cover(e *extent, record []byte) {
	if im.stats.sym >= 0 && !e.mixed {
		symbol := im.schema.Uint(record, im.stats.sym)
		e.symbol, e.mixed = symbol, e.any && symbol != e.symbol
	}
	e.add(schema.Time(record))
}

func (e extent) meets(o extent) bool {
	return e.span.meets(o.span) && (e.mixed || o.mixed || e.symbol == o.symbol)
}

// stored yields the destination's records within an extent, in no order, and possibly of other symbols too.
// Each is valid until the next. If im.compared is set, it leaves out what was appended since.
func (im *importer) stored(ctx context.Context, e extent) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		if im.dest == nil || !e.any {
			return
		}
		r := store.ScanRequest{Since: &e.lo}
		if e.hi < math.MaxInt64 {
			r.Until = new(e.hi + 1)
		}
		if text, ok := im.dict.Text(dictionary.SymbolField, e.symbol); ok && !e.mixed {
			if e.symbol > uint64(im.texts[im.dict.OriginalName(dictionary.SymbolField)]) {
				return // the symbol is new
			}
			if !strings.ContainsAny(text, `"\`) {
				r.Where = im.versions.Current(dictionary.SymbolField) + ` == "` + text + `"`
			}
		}
		im.scanStored(ctx, r)(yield)
	}
}

// scanStored yields the destination's records that a request selects, as stored does.
func (im *importer) scanStored(ctx context.Context, r store.ScanRequest) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		if im.dest == nil {
			return
		}
		parts, err := im.dest.Parts(ctx)
		if err != nil {
			yield(nil, err)
		}
		for i, part := range parts {
			if r.To = nil; i < len(im.compared) {
				r.To = &im.compared[i]
			}
			if !scanRows(ctx, part, r, yield) {
				return
			}
		}
	}
}

// scanRows yields the records of one scan, and reports whether to continue.
func scanRows(ctx context.Context, s *store.Stream, r store.ScanRequest, yield func([]byte, error) bool) bool {
	r.OnNote = func(string) {} // an import compares records as they are stored
	var rows []byte
	for found, err := range s.Scan(ctx, r) {
		if errors.Is(err, stream.ErrDropped) && found.Cursor != nil {
			continue
		}
		if err == nil {
			rows, err = found.AppendRows(rows[:0])
		}
		if err != nil {
			yield(nil, err)
			return false
		}
		for record := range slices.Chunk(rows, s.Schema().Width()) {
			if !yield(record, nil) {
				return false
			}
		}
	}
	return true
}

// isEmpty reports whether the destination provably has never had a record.
func (im *importer) isEmpty(ctx context.Context) bool {
	parts, err := im.dest.Parts(ctx)
	for _, part := range parts {
		if end, err := part.Locate(ctx, store.Start{End: true}); err != nil || end > 0 {
			return false
		}
	}
	return err == nil
}

// holdsAny reports whether the destination has a record within an extent.
func (im *importer) holdsAny(ctx context.Context, e extent) (bool, error) {
	for _, err := range im.stored(ctx, e) {
		return err == nil, err
	}
	return false, nil
}

// hashValues returns a hash of a record's time and values. It ignores the flag that marks a replayed
// trade, retired fields, labels, and the time if the stream replaces that.
func (im *importer) hashValues(record []byte) uint64 {
	record = withoutRetired(im.versions.History, record)
	if len(im.stats.labels) > 0 {
		record = slices.Clone(record)
		for _, m := range im.stats.labels {
			clear(m.Bytes(record))
		}
	}
	if i := im.stats.flags; i >= 0 && im.schema.Uint(record, i)&shapes.FlagReplay != 0 {
		record = slices.Clone(record)
		_ = im.schema.PutUint(record, i, im.schema.Uint(record, i)&^shapes.FlagReplay) // it fits
	}
	if im.appendTime {
		return maphash.Bytes(im.stats.seen.seed, record[16:])
	}
	return maphash.Bytes(im.stats.seen.seed, record[8:])
}

// withoutRetired returns a record of the newest stored schema with 0 in its retired fields.
func withoutRetired(h *schema.History, record []byte) []byte {
	if h == nil || h.Newest().Schema == h.Newest().Stored {
		return record
	}
	newest := h.Newest()
	record = slices.Clone(record)
	for i := range newest.Stored.NumFields() {
		if _, visible := newest.Schema.Index(newest.Stored.Field(i).Name); !visible {
			_ = newest.Stored.PutUint(record, i, 0) // every kind holds 0
		}
	}
	return record
}
