package store

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Once a field has dictionary strings, an integer in it is read as a dictionary code: account 2 would become whichever
// customer has the code 2. So a Typed refuses such an integer, unless its Store has asked for the field's codes.
//
// A Typed checks against the dictionary that it last loaded. That is enough in a directory, where only the writer adds
// strings. On a server, another client can add the first string at any time, so the server checks too.

// A fieldUse is something that a Store has done with a field of a stream or partition set.
type fieldUse struct {
	id   [16]byte
	name string // the name that the field had before any rename
	kind useKind
}

type useKind int

const (
	askedForCodes  useKind = iota // the program has the field's codes, so its integers are meant as codes
	appendsStrings                // a struct with the tag dict is about to append
	addedStrings                  // such a struct has got a code, so the field has strings
)

// fieldUses is the set of a Store's uses of fields.
type fieldUses struct {
	all   sync.Map      // the keys are of type fieldUse
	count atomic.Uint64 // what was derived from the set is valid while this is unchanged
}

func (s *Stream) fieldUse(field string, kind useKind) fieldUse {
	return fieldUse{s.driver.Layout().ID, s.Versions().Original(field), kind}
}

func (s *Stream) noteUse(field string, kind useKind) {
	if _, known := s.store.uses.all.LoadOrStore(s.fieldUse(field, kind), true); !known {
		s.store.uses.count.Add(1)
	}
}

func (s *Stream) hasUse(field string, kinds ...useKind) bool {
	return slices.ContainsFunc(kinds, func(kind useKind) bool {
		_, known := s.store.uses.all.Load(s.fieldUse(field, kind))
		return known
	})
}

// A numberStater is a remote Driver, whose server refuses a number that would be read as a dictionary code.
type numberStater interface {
	// StateNumbers sets the function that lists the fields with plain numbers, with commas between them. The driver
	// calls it before each batch.
	StateNumbers(fields func() string)
}

// integerFields keeps the integers of a struct from being stored as dictionary codes.
type integerFields struct {
	s            *Stream
	integers     []schema.Member
	stringFields []string

	begun   sync.Once
	risks   atomic.Pointer[integerRisks]
	settled atomic.Bool // noteWriter was called
	stated  atomic.Pointer[statedNumbers]
}

// integerRisks lists the integer fields that have strings whose codes the program has not asked for.
type integerRisks struct {
	uses       uint64 // fieldUses.count
	fields     []schema.Member
	dictionary *dictionary.Dictionary
}

type statedNumbers struct {
	uses   uint64 // fieldUses.count
	fields string
}

func newIntegerFields(s *Stream, stringFields []string) *integerFields {
	f := &integerFields{s: s, stringFields: stringFields}
	for _, m := range s.Schema().Members() {
		if !m.Kind.IsID() && m.Scale == 0 && !slices.Contains(stringFields, m.Name) {
			f.integers = append(f.integers, m)
		}
	}
	return f
}

// check returns stream.ErrSchemaMismatch if an integer in rows would be read as a string.
func (f *integerFields) check(ctx context.Context, rows []byte) error {
	if f.isSafe() {
		return nil
	}
	risks, err := f.currentRisks(ctx)
	if err != nil {
		return err
	}
	refusal := risks.check(f.s, rows)
	if refusal == nil {
		return nil
	}
	// The dictionary may be outdated, or its lookups may have used a context that has ended.
	d, err := f.s.DictionaryOnDemand(ctx)
	if err != nil {
		return refusal
	}
	return f.risksIn(d, f.s.store.uses.count.Load()).check(f.s, rows)
}

func (r *integerRisks) check(s *Stream, rows []byte) error {
	for _, m := range r.fields {
		if number, found := codeguard.MisreadNumber(r.dictionary, m, rows, s.Schema().Width()); found {
			return fmt.Errorf("%s: %w: %s holds strings, so the integer %d would be read as the code of a string: "+
				"append a string with the tag dict, or take the codes from Intern or Dictionary of the same Store",
				s.Name(), stream.ErrSchemaMismatch, m.Name, number)
		}
	}
	return nil
}

// isSafe reports whether check is known to accept any rows. It is quick enough for the fast path of appends.
func (f *integerFields) isSafe() bool {
	risks := f.risks.Load()
	return risks != nil && len(risks.fields) == 0 && risks.uses == f.s.store.uses.count.Load()
}

// begin runs before the first append rather than at binding, because a handle that only reads restricts nothing.
func (f *integerFields) begin() {
	for _, field := range f.stringFields {
		f.s.noteUse(field, appendsStrings)
	}
	if server, ok := f.s.driver.(numberStater); ok {
		server.StateNumbers(f.plainNumbers)
	}
}

// currentRisks loads the dictionary only at first, and after the Store has added strings to one of the integer fields.
// So a producer's Send does not wait for a server. It fails only if ctx ends meanwhile, because no later step could
// name the cause.
func (f *integerFields) currentRisks(ctx context.Context) (*integerRisks, error) {
	f.begun.Do(f.begin)
	last, uses := f.risks.Load(), f.s.store.uses.count.Load()
	if last != nil && last.uses == uses {
		return last, nil
	}
	gainedStrings := func(m schema.Member) bool {
		return f.s.hasUse(m.Name, addedStrings) && !slices.Contains(last.fields, m)
	}
	var d *dictionary.Dictionary
	if last != nil && !slices.ContainsFunc(f.integers, gainedStrings) {
		d = last.dictionary
	} else {
		var err error // a client may lack the role read, and then only the server checks
		if d, err = f.s.DictionaryOnDemand(ctx); err != nil && ctx.Err() != nil {
			return nil, err
		}
	}
	risks := f.risksIn(d, uses)
	if ctx.Err() == nil {
		f.risks.Store(risks)
	}
	return risks, nil
}

// risksIn takes nil for a dictionary that cannot be read.
func (f *integerFields) risksIn(d *dictionary.Dictionary, uses uint64) *integerRisks {
	risks := &integerRisks{uses: uses, dictionary: d}
	for _, m := range f.integers {
		if d != nil && d.Len(m.Name) > 0 && !f.s.hasUse(m.Name, askedForCodes) {
			risks.fields = append(risks.fields, m)
		}
	}
	return risks
}

// noteWriter makes the next check load the dictionary again once the Store has first taken a directory's lock. Until
// then, another process could add strings.
func (f *integerFields) noteWriter() {
	if f.settled.Load() || f.settled.Swap(true) {
		return
	}
	if _, isRemote := f.s.driver.(numberStater); !isRemote {
		f.risks.Store(nil)
	}
}

// plainNumbers lists the fields that the server is to check. Handles share their connection's writer, so the list omits
// every field to which any handle of the Store may append codes.
func (f *integerFields) plainNumbers() string {
	uses := f.s.store.uses.count.Load()
	if stated := f.stated.Load(); stated != nil && stated.uses == uses {
		return stated.fields
	}
	var names []string
	for _, m := range f.integers {
		if !f.s.hasUse(m.Name, askedForCodes, appendsStrings, addedStrings) {
			names = append(names, m.Name)
		}
	}
	stated := &statedNumbers{uses, strings.Join(names, ",")}
	f.stated.Store(stated)
	return stated.fields
}

// internForStruct is like Intern, but serves a struct field tagged dict, so the program never sees the codes.
func (s *Stream) internForStruct(ctx context.Context, field string, values ...string) ([]uint64, error) {
	codes, err := s.internChecked(ctx, field, entriesOf(values))
	if slices.ContainsFunc(codes, func(code uint64) bool { return code > 0 }) {
		s.noteUse(field, addedStrings)
	}
	return codes, err
}
