package replica

import (
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// Learn writes the changed entries of a dictionary's field into the files of a stream or its whole set.
func (s *Store) Learn(want *state.Stream, field string, codes []uint64) error {
	d, err := want.Dictionary()
	for _, st := range want.Group() {
		if err == nil && len(codes) > 0 {
			table := dictionary.Internal(access.Key{}).Table(d)
			err = dictstore.Mirror(s.fsys, table, d.OriginalName(field), codes, s.Dir(st.Name), st.StreamID())
		} else if err == nil {
			err = s.listStrings(st)
		}
	}
	return err
}

// listStrings lists the log's string fields in stream.json. The stream's directory must have the log's dictionary.
func (s *Store) listStrings(want *state.Stream) error {
	inUse := metafile.Strings{}
	if d, err := want.Dictionary(); err == nil { // its readers report the error
		for field, n := range d.Lens() {
			if n > 0 {
				inUse[field] = metafile.StringsInUse
			}
		}
	}
	return streamdir.AddStrings(s.fsys, s.Dir(want.Name), want.ID, inUse.With(want.Group()[0].Declared))
}
