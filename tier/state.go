package tier

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/tierapi"
)

// stateFile is in the folder metafile.Tier of the stream's directory.
const stateFile = tierapi.StateFile

// A tierState is what this copy of the stream has to do with the bucket. Backups and restores
// leave it out, so that a copy that is opened is another owner.
type tierState struct {
	Version int    `json:"version"`
	Stream  string `json:"stream"`       // the id
	Owner   string `json:"owner"`        // 32 random hex digits, or what the host chose
	Epoch   uint64 `json:"epoch,string"` // goes up each time that a copy takes over
	End     uint64 `json:"end,string"`   // records below may be in the bucket
}

const stateVersion = 1

func newOwner() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// readState reads the state. It is the zero State if there is none.
func readState(fsys disk.FS, dir, id string) (tierState, error) {
	path := filepath.Join(dir, metafile.Tier, stateFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return tierState{}, nil
	}
	if err != nil {
		return tierState{}, err
	}
	var s tierState
	if err := metafile.DecodeSidecar(path, b, &s); err != nil {
		return s, err
	}
	if s.Stream != id || s.Owner == "" {
		return s, &disk.CorruptError{Path: path, Offset: -1, Field: "stream", Detail: "of another stream"}
	}
	return s, nil
}

// write puts the state on disk. The folder's lock must be held.
func (s tierState) write(fsys disk.FS, dir string) error {
	s.Version = stateVersion
	b, err := metafile.EncodeSidecar(s)
	if err != nil {
		return err
	}
	return disk.Replace(fsys, filepath.Join(dir, metafile.Tier, stateFile), disk.Content(b))
}

// lock lets one process at a time upload from this directory, or change who owns the bucket.
func (t *Tier) lock() (io.Closer, error) {
	folder := filepath.Join(t.dir, metafile.Tier)
	err := t.withReserve(func() error { return t.fsys.Mkdir(folder) })
	if err == nil {
		err = t.fsys.SyncDir(t.dir)
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return t.fsys.Lock(folder)
}
