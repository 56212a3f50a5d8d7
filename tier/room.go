package tier

// An upload is what empties a full disk, so it must not need room there. It saves only the owner's name at any cost.

import (
	"errors"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// spareRoom is the free space below which files that only save work are not written. What is left then belongs to
// drops.json, without which retention frees nothing.
const spareRoom = 256 << 10

func (t *Tier) hasRoom() bool {
	free, err := t.fsys.Free(t.dir)
	return err != nil || free >= spareRoom // not all file systems say
}

// withReserve calls write, and on a full disk again after it has given up the stream's reserve. The writer makes a new
// one when it has dropped segments.
func (t *Tier) withReserve(write func() error) error {
	err := write()
	if !errors.Is(err, disk.ErrNoSpace) || t.fsys.Remove(filepath.Join(t.dir, metafile.Reserve)) != nil {
		return err
	}
	if err := disk.SyncNames(t.fsys, t.dir); err != nil { // only then is the space free for certain
		return err
	}
	return write()
}
