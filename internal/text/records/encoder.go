package records

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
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
	fields []encodedField
	base   *dictionary.Dictionary
	guard  *codeguard.Guard

	mu       sync.Mutex // only the parser changes draft, so it reads without the lock
	draft    *dictionary.Dictionary
	steps    *dictionary.Steps // nil if the stream has no prices by symbol
	composed atomic.Bool
}

// An encodedField is what the stream is known to have of a field of the draft.
type encodedField struct {
	known    uint64          // the draft's codes up to here are final
	final    []uint64        // of the codes after known; 0 until they are stored
	moved    bool            // a final code differs from the provisional one
	unstored map[uint64]bool // the draft's codes whose entries are new or have changed
}

// NewEncoder returns an encoder that starts from a stream's dictionary, which it does not change.
// The dictionary may read its entries on demand.
func NewEncoder(s *schema.Schema, d *dictionary.Dictionary) *Encoder {
	e := &Encoder{schema: s, base: d, draft: d.Draft(), learn: map[string]bool{}}
	e.steps = dictionary.NewSteps(s, e.draft)
	for _, f := range s.Fields() {
		e.fields = append(e.fields, encodedField{known: uint64(d.Len(f.Name)), unstored: map[uint64]bool{}})
	}
	return e
}

// SetGuard makes g learn the encoder's codes. Call it before Commit, with a guard that is older than the dictionary.
func (e *Encoder) SetGuard(g *codeguard.Guard) {
	e.guard = g
	g.SetBase(e.base)
}

// Guarded adds the guard to committed rows, so that their append fails if their codes have changed their meaning.
// e may be nil.
func (e *Encoder) Guarded(rows []byte) codeguard.Rows {
	if e == nil {
		return codeguard.Rows{Bytes: rows}
	}
	return codeguard.Rows{Bytes: rows, Guard: e.guard}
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

// Err returns the reason why a lookup has failed, if one has. It explains any error of the parser.
func (e *Encoder) Err() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.draft.Err(); err != nil {
		return fmt.Errorf("cannot read the dictionary: %w", err)
	}
	return nil
}

// Composed reports whether a string had to be normalized to NFC.
func (e *Encoder) Composed() bool { return e.composed.Load() }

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
	for field := range e.fields {
		if e.schema.MemberOf(field).Kind.IsID() {
			continue
		}
		f := &e.fields[field]
		provisional, entries, err := e.pending(field, rows, all)
		if err != nil {
			return err
		}
		if len(entries) > 0 {
			codes, err := to.InternEntries(ctx, e.schema.Field(field).Name, entries)
			for i, n := range provisional {
				if err != nil {
					f.unstored[n] = true
				} else if n > f.known {
					f.final[n-f.known-1], f.moved = codes[i], f.moved || codes[i] != n
					e.guard.Add(e.schema.Field(field).Name, entries[i].Text, codes[i])
				}
			}
			if err != nil {
				return err
			}
		}
		if err := e.finalize(field, rows); err != nil {
			return err
		}
	}
	return nil
}

// finalize replaces the provisional codes of a field.
func (e *Encoder) finalize(field int, rows []byte) error {
	f := &e.fields[field]
	if !f.moved {
		return nil
	}
	for record := range slices.Chunk(rows, e.schema.Width()) {
		if i := e.schema.Uint(record, field) - f.known - 1; i < uint64(len(f.final)) {
			if err := e.schema.PutUint(record, field, f.final[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// pending takes the entries of a field that the stream lacks in their present form: all, or those in rows.
func (e *Encoder) pending(field int, rows []byte, all bool) (codes []uint64, entries []dictionary.Entry, err error) {
	f, name := &e.fields[field], e.schema.Field(field).Name
	e.mu.Lock()
	size, changes := e.draft.Len(name), dictionary.Internal(access.Key{}).List(e.draft, name).Changes()
	omitted := e.draft.DefaultCode(name)
	e.mu.Unlock() // the parser continues while rows are examined
	f.final = append(f.final, make([]uint64, size-int(f.known)-len(f.final))...)
	for _, n := range changes {
		if n == omitted && n > f.known { // a placeholder: the default is the same in the stream
			f.final[n-f.known-1] = n
		} else {
			f.unstored[n] = true
		}
	}
	if all {
		codes = slices.Collect(maps.Keys(f.unstored))
		clear(f.unstored)
	}
	for at := 0; at < len(rows) && len(f.unstored) > 0; at += e.schema.Width() {
		if n := e.schema.Uint(rows[at:at+e.schema.Width()], field); f.unstored[n] {
			delete(f.unstored, n)
			codes = append(codes, n)
		}
	}
	slices.Sort(codes) // so that they stay the same unless another client adds strings
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, n := range codes {
		entries = append(entries, e.draft.Entry(name, n))
	}
	return codes, entries, e.draft.Err()
}

// deferLookups makes a field that learns treat strings as new instead of asking a server about each.
// Commit gets their codes in one request, whether they are new or not.
func (e *Encoder) deferLookups(field int) {
	name := e.draft.OriginalName(e.schema.Field(field).Name)
	narrow := e.schema.PutUint(make([]byte, e.schema.Width()), field, math.MaxInt32) != nil // few spare codes
	ticks := e.steps != nil && name == dictionary.SymbolField
	if narrow || ticks || slices.Contains(e.draft.ClosedFields(), name) {
		return
	}
	dictionary.Internal(access.Key{}).List(e.draft, name).Wrap(func(s dictfile.Source) dictfile.Source {
		if _, remote := s.(dictfile.RemoteSource); remote {
			return unsearched{s}
		}
		return s
	})
}

// An unsearched source finds only the strings that have another meaning if they are absent.
type unsearched struct{ dictfile.Source }

// Find implements dictfile.Source.
func (u unsearched) Find(text string) (int, bool) {
	if text == "0" || strings.HasPrefix(text, "(") {
		return u.Source.Find(text)
	}
	return 0, false
}

// Learn lets fields accept new strings. Call it before parsing.
func (e *Encoder) Learn(fields ...string) error {
	for _, name := range fields {
		i, ok := e.index(name)
		switch {
		case !ok:
			return fmt.Errorf("no field %.40q in this stream; it has %s", name, e.schema)
		case e.schema.MemberOf(i).Kind.IsID():
			return fmt.Errorf("%s is an ID, which records hold as it is: it has no dictionary to add to", name)
		case e.schema.Field(i).Scale > 0:
			return fmt.Errorf("%s is a decimal, and cannot hold strings", name)
		case e.schema.Field(i).IsTime():
			return fmt.Errorf("%s is a time, and cannot hold strings", name)
		}
		e.learn[e.schema.Field(i).Name] = true
		e.deferLookups(i)
	}
	return nil
}

// Target implements Texts.
func (e *Encoder) Target(field string) values.Target {
	return values.Target{Dictionary: sharedDraft{e.draft, e}, Declared: e.base.Has(field), Learn: e.learn[field],
		Hint: "--learn " + field + " adds new strings to the dictionary"}
}

// sharedDraft is the draft as the parser uses it while another goroutine commits.
type sharedDraft struct {
	*dictionary.Dictionary
	e *Encoder
}

// Number implements values.Dictionary.
func (d sharedDraft) Number(field, text string) (uint64, bool) {
	if _, changed := dictionary.Composed(text); changed {
		d.e.composed.Store(true)
	}
	return d.Dictionary.Number(field, text)
}

// Assign implements values.Dictionary.
func (d sharedDraft) Assign(field, text string) (uint64, error) {
	if code, named := shapes.CodeOf(field, text); named && !d.Has(field) {
		return 0, fmt.Errorf("%q is %d there, without --learn %s", text, code, field)
	}
	d.e.mu.Lock()
	defer d.e.mu.Unlock()
	return d.Dictionary.Assign(field, text)
}
