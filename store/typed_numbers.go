package store

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"example.com/ledger/internal/codeguard"
)

// An integer of a struct is read as a code once its field has strings. The program may mean that, because codes also
// come from copied records, other stores and its configuration. So it is warned and not refused.

// A fieldKey is a field of a stream or set, by its original name.
type fieldKey struct {
	id   [16]byte
	name string
}

func (s *Stream) fieldKey(field string) fieldKey {
	return fieldKey{s.driver.Layout().ID, s.Versions().Original(field)}
}

// A codeWatcher is a Driver whose server reports the fields in which its later handles append codes.
type codeWatcher interface {
	WatchCodes(fields []string, report func(field string))
}

// integerFields are the fields of a Typed that could get strings, and that its struct holds as integers.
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

// watch asks to be told of strings from now on. It comes before an append, so that readers are not warned.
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

// check looks once for the strings that are already there. In a directory it needs the writer's lock, after which only
// this store can add any. A server watches all but numbered batches, which have no handle.
func (f *integerFields) check(ctx context.Context, numbered bool) {
	serverWatches := f.remote && !numbered
	if serverWatches || f.checked.Load() {
		return
	}
	f.checked.Store(true)
	d, err := f.s.DictionaryOnDemand(ctx)
	if err != nil { // a gateway may lack the role read
		return
	}
	for _, name := range f.names {
		if codeguard.ChangesNumbers(d, name) {
			f.s.warnOfCodes(name)
		}
	}
}

// internForStruct is Intern for a field with the tag dict, whose codes the program does not see.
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
