package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/access"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/metafile"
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

// sendOldKeys serves a node of release 7.
func sendOldKeys(place savedkeys.Place, w io.Writer) error {
	return place.Visit(func(f *savedkeys.File) error {
		b, _, err := place.EncodeOld(f)
		if err == nil {
			_, err = w.Write(b)
		}
		return err
	})
}

// CloseForRollback is Close, and leaves the saved keys as release 7 reads them, unless they are too many for it.
func (s *Store) CloseForRollback() error {
	streams := s.all()
	err := s.Close()
	for _, st := range streams {
		if err := writeOldKeys(keyPlace(s.fsys, st.Info())); err != nil {
			s.o.Logger.Warn("release 7 cannot read the saved keys", "dir", st.Info().Dir, "err", err)
		}
	}
	return err
}

func writeOldKeys(place savedkeys.Place) error {
	f, err := place.Read()
	if err != nil || f.Version == 1 {
		return err
	}
	return place.CommitOld(f)
}

// keys gets the unique keys of the records that the other node has dropped.
func (f *fetcher) keys(ctx context.Context, m Manifest) error {
	encoded := bytes.NewBuffer(m.KeyFile)
	if m.KeyFile == nil { // the other node has release 7
		if err := f.from.File(ctx, f.want.Name, metafile.KeysFile, encoded); err != nil {
			return err
		}
	}
	keys, err := savedkeys.Decode(encoded.Bytes(), f.want.ID)
	if err != nil {
		return err
	}
	place := savedkeys.Place{FS: f.fsys, Dir: f.Dir(f.want.Name)}
	if keys.IsOld() {
		return place.Commit(keys)
	}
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
