package store

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"example.com/ledger/internal/engine/codeguard"
)

// Once a field has dictionary strings, an integer that a struct appends to it is read as a dictionary code. Such an
// append causes a warning rather than an error, because it may be intended: a program can get valid codes from copied
// records, other stores or its configuration.

// A fieldKey identifies a field of a stream or partition set. It uses the name that the field had before any rename.
type fieldKey struct {
	id   [16]byte
	name string
}

func (s *Stream) fieldKey(field string) fieldKey {
	return fieldKey{s.driver.Layout().ID, s.Versions().Original(field)}
}

// A codeWatcher is a remote Driver that calls back when its server sees raw integers appended to a field that holds
// dictionary strings. The server watches only the writers that are opened after the call of WatchCodes.
type codeWatcher interface {
	WatchCodes(fields []string, report func(field string))
}

// integerFields tracks a struct's integer fields, to warn if the stream treats their values as dictionary codes.
type integerFields struct {
	s     *Stream
	names []string

	remote  bool
	watched atomic.Bool
	checked atomic.Bool
}

func newIntegerFields(s *Stream, stringFields []string) *integerFields {
	f := &integerFields{s: s}
	_, f.remote = s.driver.(codeWatcher)
	for _, m := range s.Schema().Members() {
		if !m.Kind.IsID() && m.Scale == 0 && !slices.Contains(stringFields, m.Name) {
			f.names = append(f.names, m.Name)
		}
	}
	return f
}

// watch arranges a warning in case one of the integer fields later gets dictionary strings. It is called before an
// append rather than at binding, so that programs that only read get no warning.
func (f *integerFields) watch() {
	if f.watched.Load() {
		return
	}
	if server, ok := f.s.driver.(codeWatcher); ok {
		server.WatchCodes(f.names, f.s.warnOfCodes)
	} else {
		for _, name := range f.names {
			f.s.store.integerWriters.Store(f.s.fieldKey(name), f.s)
		}
	}
	f.watched.Store(true)
}

// check warns, once, if the struct appends integers to a field that already has dictionary strings. For a remote stream
// it checks only a producer's numbered batches, because the server checks the other appends. For a local stream, the
// caller must hold the writer's lock, so that no other store can add strings after the check.
func (f *integerFields) check(ctx context.Context, numbered bool) {
	serverWatches := f.remote && !numbered
	if serverWatches || f.checked.Load() {
		return
	}
	f.checked.Store(true)
	d, err := f.s.DictionaryOnDemand(ctx)
	if err != nil { // skip the check, because the client might have permission to append but not to read
		return
	}
	for _, name := range f.names {
		if codeguard.ChangesNumbers(d, name) {
			f.s.warnOfCodes(name)
		}
	}
}

// internForStruct is like Intern, but serves a struct field tagged dict, so the program never sees the codes. If
// another handle of this store appends raw integers to the same field, internForStruct gives a warning.
func (s *Stream) internForStruct(ctx context.Context, field string, values ...string) ([]uint64, error) {
	codes, err := s.internChecked(ctx, field, entriesOf(values))
	if err != nil {
		return nil, err
	}
	found, _ := s.store.integerWriters.Load(s.fieldKey(field))
	if writer, ok := found.(*Stream); ok {
		d, err := s.DictionaryOnDemand(ctx)
		if err == nil && codeguard.ChangesNumbers(d, field) {
			s.store.integerWriters.Delete(s.fieldKey(field))
			writer.warnOfCodes(field)
		}
	}
	return codes, nil
}

func (s *Stream) warnOfCodes(field string) {
	if _, asked := s.store.askedCodes.Load(s.fieldKey(field)); !asked {
		s.warn(fmt.Sprintf("%s holds strings, so the integers that this program appends there are read as their codes: "+
			"use a string with the tag dict, or take the codes from Intern or Dictionary", field))
	}
}
