package replay

import (
	"context"
	"fmt"

	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/stream"
)

// A shelf stores the encoded snapshots of one state: in a directory, or in a stream. Which of them are used and kept
// is decided in start.go and save.go, in the same way for both.
type shelf interface {
	// list returns the snapshots that are kept, the last written one last. With all, it adds older ones that still exist.
	list(ctx context.Context, all bool) ([]*entry, error)
	read(ctx context.Context, e *entry) ([]byte, error)
	// write stores a snapshot durably, and then removes the others except keep. It may move those.
	write(ctx context.Context, s snapshot, keep []*entry) (*entry, error)
}

// An entry is a snapshot on a shelf.
type entry struct {
	shelf  shelf
	name   string             // for messages; in a directory, the path
	next   stream.Seq         // its next input
	commit snapshotlog.Commit // in a directory, only its Version is set

	useless bool // no version of the program could start from it
}

func (e *entry) version() uint32 { return uint32(e.commit.Version) }

// load fails with errCorrupt if another snapshot can stand in.
func (e *entry) load(ctx context.Context) (snapshot, error) {
	b, err := e.shelf.read(ctx, e)
	if err != nil {
		return snapshot{}, err
	}
	s, err := decodeSnapshot(b)
	if err == nil && s.input.Seq != e.next {
		err = fmt.Errorf("%w: it was made before record %d, which is not its name", errCorrupt, s.input.Seq)
	}
	return s, err
}
