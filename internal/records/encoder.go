package records

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// An Interner stores dictionary entries. *store.Stream is one.
type Interner interface {
	InternEntries(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error)
}

// An Encoder turns the strings of text input into codes, enforces ticks and tracks each symbol's
// decimals. Other clients may intern at the same time, so a new string has a provisional code until
// Commit. One goroutine may parse, through the methods of Texts, while another commits.
type Encoder struct {
	schema *schema.Schema
	learn  map[string]bool
	stored [][]storedEntry // by field, and by the draft's code minus 1
	moved  []bool          // by field: a final code differs from the provisional one
	round  uint64          // counts commits

	mu       sync.Mutex // only the parser changes draft, so it reads without the lock
	draft    *dictionary.Dictionary
	steps    *dictionary.Steps // nil if the stream has no prices by symbol
	composed atomic.Bool
}

// A storedEntry is what the stream is known to have for an entry of the draft.
type storedEntry struct {
	entry dictionary.Entry
	code  uint64
	round uint64 // the last commit that examined it
}

// NewEncoder returns an encoder that starts from a stream's dictionary, which it does not change.
func NewEncoder(s *schema.Schema, d *dictionary.Dictionary) *Encoder {
	e := &Encoder{schema: s, draft: d.Draft(), learn: map[string]bool{}, moved: make([]bool, s.NumFields())}
	e.steps = dictionary.NewSteps(s, e.draft)
	for _, f := range s.Fields() {
		list := make([]storedEntry, d.Len(f.Name))
		for i := range list {
			list[i] = storedEntry{entry: d.Entry(f.Name, uint64(i+1)), code: uint64(i + 1)}
		}
		e.stored = append(e.stored, list)
	}
	return e
}

// Draft returns the provisional dictionary, for a parser that runs in the committing goroutine.
func (e *Encoder) Draft() *dictionary.Dictionary { return e.draft }

// Check implements Texts.
func (e *Encoder) Check(record []byte) error {
	if e.steps == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.steps.See(record)
}

// Composed reports whether a string had to be normalized to NFC.
func (e *Encoder) Composed() bool { return e.composed.Load() }

// learned returns the number of strings in the fields that learn.
func (e *Encoder) learned() (n int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for name := range e.learn {
		n += e.draft.Len(name)
	}
	return n
}

// Commit stores the new or changed entries that rows use, and writes the final codes into rows.
// Call it once for each record, before the record is routed or appended.
func (e *Encoder) Commit(ctx context.Context, to Interner, rows []byte) error {
	return e.commit(ctx, to, rows, false)
}

// CommitAll stores every new or changed entry of the draft.
func (e *Encoder) CommitAll(ctx context.Context, to Interner) error {
	return e.commit(ctx, to, nil, true)
}

func (e *Encoder) commit(ctx context.Context, to Interner, rows []byte, all bool) error {
	e.round++
	for field := range e.stored {
		if provisional, entries := e.pending(field, rows, all); len(entries) > 0 {
			codes, err := intern(ctx, to, e.schema.Field(field).Name, entries)
			if err != nil {
				return err
			}
			for i, n := range provisional {
				e.stored[field][n-1] = storedEntry{entry: entries[i], code: codes[i]}
				e.moved[field] = e.moved[field] || codes[i] != n
			}
		}
		if !e.moved[field] {
			continue
		}
		for record := range slices.Chunk(rows, e.schema.Width()) {
			if n := e.schema.Uint(record, field); n > 0 && n <= uint64(len(e.stored[field])) {
				if err := e.schema.PutUint(record, field, e.stored[field][n-1].code); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// intern stores entries in one step if it can, and in halves if a server refuses so large a request.
func intern(ctx context.Context, to Interner, field string, entries []dictionary.Entry) ([]uint64, error) {
	const alwaysFits = 4096
	codes, err := to.InternEntries(ctx, field, entries)
	if len(entries) <= alwaysFits || !errors.Is(err, stream.ErrOption) {
		return codes, err
	}
	if codes, err = intern(ctx, to, field, entries[:len(entries)/2]); err != nil {
		return nil, err
	}
	rest, err := intern(ctx, to, field, entries[len(entries)/2:])
	return append(codes, rest...), err
}

// pending returns the entries of a field that differ from the stored ones: all, or those in rows.
func (e *Encoder) pending(field int, rows []byte, all bool) (codes []uint64, entries []dictionary.Entry) {
	name := e.schema.Field(field).Name
	e.mu.Lock()
	size, changed := e.draft.Len(name), e.draft.Changed()
	if stored := e.stored[field]; changed && size == len(stored) && size*e.schema.Width() < len(rows) {
		changed = false // comparing all entries is cheaper than examining rows
		for i := range stored {
			changed = changed || stored[i].entry != e.draft.Entry(name, uint64(i+1))
		}
	}
	e.mu.Unlock() // the parser continues while rows are examined
	if size == 0 || !changed {
		return nil, nil
	}
	list := append(e.stored[field], make([]storedEntry, size-len(e.stored[field]))...)
	e.stored[field] = list
	var used []uint64
	for n := 1; all && n <= size; n++ {
		used = append(used, uint64(n))
	}
	for record := range slices.Chunk(rows, e.schema.Width()) {
		if n := e.schema.Uint(record, field); n > 0 && n <= uint64(size) && list[n-1].round != e.round {
			list[n-1].round, used = e.round, append(used, n)
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, n := range used {
		if entry := e.draft.Entry(name, n); entry != list[n-1].entry {
			codes, entries = append(codes, n), append(entries, entry)
		}
	}
	return codes, entries
}
