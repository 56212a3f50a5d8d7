package replica

import (
	"errors"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/format/metafile"
)

// WriteKept makes a stream's kept.json the one that the log has.
func (s *Store) WriteKept(want *state.Stream) error {
	content := want.KeptFile()
	if content == nil {
		return nil
	}
	err := s.writeSidecar(want, state.Sidecar{Name: metafile.StateFile, Content: content})
	if err == nil && !want.Carried.Reach.HasCheckpoints { // a user has erased the positions, which the cache has too
		err = memo.Erase(s.fsys, s.Dir(want.Name))
	}
	return err
}

// WriteAllKept is WriteKept for each stream.
func (s *Store) WriteAllKept(all *state.State) (err error) {
	for _, st := range all.Streams() {
		err = errors.Join(err, s.WriteKept(st))
	}
	return err
}
