package abi

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math/bits"
	"sync"
	"sync/atomic"
	"unsafe"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
)

// A scratch holds the records of an append.
type scratch struct {
	records []byte
	queued  bool // they are a producer's
}

// encode sets b.records from the host's rows, which stay unchanged. It returns the guard for their append.
// Strings get their codes only once every value has passed, so a batch with a bad value adds none.
func (s *openStream) encode(ctx context.Context, b *scratch, rows []byte) (*codeguard.Guard, error) {
	if s.remote {
		s.checkNumbers(rows)
	} else if err := s.refuseMisread(ctx, rows); err != nil {
		return nil, err
	}
	guard, err := s.encodeWith(ctx, b, rows, codeguard.Attempt{})
	if err == nil {
		return guard, nil
	}
	again := func(attempt codeguard.Attempt) (err error) {
		guard, err = s.encodeWith(ctx, b, rows, attempt)
		return err
	}
	err = s.memory.Retry(err, s.stream.Schema(), b.queued, again)
	return guard, err
}

// encodeWith is one attempt of encode: see codeguard.Memory.Retry.
func (s *openStream) encodeWith(ctx context.Context, b *scratch, rows []byte,
	attempt codeguard.Attempt) (*codeguard.Guard, error) {
	b.records = append(b.records[:0], rows...)
	for i := range s.texts {
		m := &s.texts[i]
		if allPlain(b.records, s.width, m.Offset, m.Words) {
			continue
		}
		if err := s.checkIDs(m, b.records); err != nil {
			return nil, err
		}
	}
	if s.remote { // these bytes of the host's memory must not travel; a directory overwrites them
		s.stream.Schema().ClearPadding(b.records)
		for at := 0; at < len(b.records); at += s.width {
			schema.PutSeq(b.records[at:], 0)
		}
	}
	if s.symbols == nil {
		return nil, nil
	}
	c := s.currentCodes()
	if attempt.Provisional != nil {
		c = s.newCodes(c.epoch, attempt.Provisional)
	}
	for i, f := range s.symbols {
		done := c.translate(i, f, b.records, s.width)
		if done == len(rows) {
			continue
		}
		if err := s.learn(ctx, c, attempt.Asks, rows); err != nil {
			return nil, err
		}
		if done+c.translate(i, f, b.records[done:], s.width) < len(rows) {
			return nil, fmt.Errorf("%w: the rows were changed during the call", ErrArgument)
		}
	}
	return c.guard, nil
}

// These are variables so that they stay in registers. The compiler would load a constant again for each word.
var ones, blanks, highBits uint64 = 0x0101010101010101, 0x2020202020202020, 0x8080808080808080

// allPlain reports whether an ID of so many words is printable ASCII followed by zeros, in each of the whole records.
// With bounds checks it would take a tenth of a batch's time.
func allPlain(records []byte, width, offset, words int) bool {
	first := unsafe.Pointer(unsafe.SliceData(records))
	ones, blanks, highBits := ones, blanks, highBits
	var afterText uint64
	for id := offset; id < len(records); id += width {
		at, end := id, id+8*words
		for at < end {
			word := wordAt(first, at)
			at += 8
			// The lowest bit that is set belongs to the first byte that is not printable.
			if unprintable := ((word - blanks) | (word + ones)) & highBits; unprintable != 0 {
				afterText |= word >> (bits.TrailingZeros64(unprintable) & 56)
				break
			}
		}
		for ; at < end; at += 8 {
			afterText |= wordAt(first, at)
		}
	}
	return afterText == 0
}

func wordAt(p unsafe.Pointer, at int) uint64 {
	return binary.LittleEndian.Uint64((*[8]byte)(unsafe.Add(p, at))[:])
}

// checkIDs refuses an ID that no search could find, and normalizes the others as Typed does.
func (s *openStream) checkIDs(m *schema.Member, records []byte) error {
	for at := 0; at < len(records); at += s.width {
		id := m.Bytes(records[at:])
		text, rest, _ := bytes.Cut(id, []byte{0})
		if len(bytes.Trim(rest, "\x00")) > 0 {
			return s.refuse(at, fmt.Errorf("%w: %s has other bytes after %q and its NUL: "+
				"fill it with zeros, or use ledger_set", schema.ErrID, m.Name, text))
		}
		if err := values.PutID(m.Field, id, text); err != nil {
			return s.refuse(at, err)
		}
	}
	return nil
}

func (s *openStream) refuse(at int, err error) error {
	return fmt.Errorf("%s: row %d of the batch: %w", s.stream.Name(), at/s.width, err)
}

// A codeCache has the codes that symbols have in one epoch: see package codeguard.
type codeCache struct {
	epoch uint64
	guard *codeguard.Guard

	mu    sync.Mutex                        // for changes
	codes []atomic.Pointer[[]atomic.Uint64] // by field and symbol; 0 is not known
}

func (s *openStream) currentCodes() *codeCache {
	epoch, _ := s.epochs.CodesEpoch()
	c := s.codes.Load()
	if c != nil && c.epoch == epoch {
		return c
	}
	c = s.newCodes(epoch, codeguard.New(s.epochs, s.stream.Schema()))
	s.codes.Store(c)
	return c
}

func (s *openStream) newCodes(epoch uint64, g *codeguard.Guard) *codeCache {
	c := &codeCache{epoch: epoch, guard: g}
	c.codes = make([]atomic.Pointer[[]atomic.Uint64], len(s.symbols))
	for i := range c.codes {
		c.codes[i].Store(new([]atomic.Uint64))
	}
	return c
}

// translate replaces the symbols of a field with their codes, up to the first record whose code is not known. It
// returns the length of the records before that one.
func (c *codeCache) translate(field int, f *symbolField, records []byte, width int) int {
	codes := *c.codes[field].Load()
	switch f.size {
	case 1:
		return translateAs[uint8](records, width, f.Offset, f.table.numbering(), codes)
	case 2:
		return translateAs[uint16](records, width, f.Offset, f.table.numbering(), codes)
	case 4:
		return translateAs[uint32](records, width, f.Offset, f.table.numbering(), codes)
	}
	return translateAs[uint64](records, width, f.Offset, f.table.numbering(), codes)
}

func translateAs[T uint8 | uint16 | uint32 | uint64](records []byte, width, offset int, n numbering,
	codes []atomic.Uint64) int {
	for at := offset; at < len(records); at += width {
		value := (*T)(unsafe.Add(unsafe.Pointer(unsafe.SliceData(records)), at))
		var code uint64
		if index := n.indexOf(uint64(*value)); index < uint64(len(codes)) {
			code = codes[index].Load()
		}
		if code == 0 && *value != 0 {
			return at - offset
		}
		*value = T(code)
	}
	return len(records)
}

// learn gets the codes that the cache lacks for the host's rows, with one request for each field.
func (s *openStream) learn(ctx context.Context, c *codeCache, asks bool, rows []byte) error {
	symbols, texts := make([][]uint64, len(s.symbols)), make([][]string, len(s.symbols))
	for i, f := range s.symbols {
		codes, listed := *c.codes[i].Load(), map[uint64]bool{0: true}
		for at := 0; at < len(rows); at += s.width {
			symbol := load(rows[at+f.Offset:], f.size)
			index := f.table.numbering().indexOf(symbol)
			known := index < uint64(len(codes)) && codes[index].Load() != 0
			if known || listed[symbol] {
				continue
			}
			text, err := f.text(symbol)
			if err != nil {
				return s.refuse(at, err)
			}
			listed[symbol] = true
			symbols[i], texts[i] = append(symbols[i], symbol), append(texts[i], text)
		}
	}
	for i, f := range s.symbols {
		if texts[i] == nil {
			continue
		}
		codes, err := s.memory.Intern(ctx, c.guard, asks, f.Name, texts[i], s.stream.Intern)
		if err != nil {
			return err
		}
		if len(*c.codes[i].Load()) == 0 {
			stringsAge.Add(1)
		}
		for k, code := range codes {
			c.add(i, f.table.numbering().indexOf(symbols[i][k]), code)
		}
	}
	return nil
}

func (c *codeCache) add(field int, index, code uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	codes := *c.codes[field].Load()
	if index >= uint64(len(codes)) {
		grown := make([]atomic.Uint64, 2*index+1)
		for i := range codes {
			grown[i].Store(codes[i].Load())
		}
		c.codes[field].Store(&grown)
		codes = grown
	}
	codes[index].Store(code)
}
