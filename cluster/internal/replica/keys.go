package replica

import (
	"context"
	"errors"
	"fmt"
	"io"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/stream"
)

// DeclareKeys gives a stream the windows of unique keys that the log has.
func (s *Store) DeclareKeys(want *state.Stream) error {
	for _, w := range want.Windows {
		if err := stream.Internal(access.Key{}).DeclareKeys(s.Stream(want.Number), w); err != nil {
			return err
		}
	}
	return nil
}

func keyPlace(fsys disk.FS, of stream.Info) savedkeys.Place {
	return savedkeys.Place{FS: fsys, Dir: of.Dir, Stream: of.ID}
}

// addKeys follows the drops, because keys are saved before their drop.
func (m *Manifest) addKeys(place savedkeys.Place) error {
	f, err := place.Read()
	if err != nil || f.IsZero() {
		return err
	}
	m.Keys = true
	m.KeyFile, err = f.Encode()
	return err
}

// sendRun leaves the check to the receiver, which records the loss of a corrupt run, and can then still join.
func sendRun(place savedkeys.Place, name string, w io.Writer) error {
	err := place.Visit(func(f *savedkeys.File) error {
		run, listed := f.Find(name)
		if !listed {
			return fmt.Errorf("%s has been merged, or has expired", name)
		}
		return place.Send(run, w)
	})
	if errors.Is(err, stream.ErrCorrupt) {
		return nil
	}
	return err
}

// keys gets the unique keys of the records that the other node has dropped.
func (f *fetcher) keys(ctx context.Context, m Manifest) error {
	keys, err := savedkeys.Decode(m.KeyFile, f.want.ID)
	if err != nil {
		return err
	}
	place := savedkeys.Place{FS: f.fsys, Dir: f.Dir(f.want.Name)}
	damage, err := place.FetchAll(keys, func(run savedkeys.Run, w io.Writer) error {
		return f.from.File(ctx, f.want.Name, run.Name(), w)
	})
	if err != nil {
		return err
	}
	if damage != nil {
		f.o.Logger.Warn("the other node has lost saved keys", "stream", f.want.Name, "err", damage)
	}
	return place.Commit(keys)
}
