package replica

import (
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/access"
)

var mirror = dictionary.Internal(access.Key{}).Mirror

// Learn writes the changed entries of a dictionary's field into the files of a stream or its whole set.
func (s *Store) Learn(want *state.Stream, field string, codes []uint64) error {
	d, err := want.Dictionary()
	for _, st := range want.Group() {
		if err == nil && len(codes) > 0 {
			err = mirror(s.fsys, d, field, codes, s.Dir(st.Name), st.StreamID())
		}
	}
	return err
}
