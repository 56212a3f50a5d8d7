package replay

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/stream"
)

// A shelf stores the encoded snapshots of one state: in a directory, or in a stream. Which of them are used and kept
// is decided in start.go and save.go, in the same way for both.
type shelf interface {
	// list returns the snapshots that are kept, in the order of writing. With all, it adds older ones that still exist.
	list(ctx context.Context, all bool) ([]*entry, error)
	read(ctx context.Context, e *entry) ([]byte, error)
	// write stores a snapshot durably, and then removes the others except keep. It may move those.
	write(ctx context.Context, s snapshot, keep []*entry) (*entry, error)
	// discard durably withdraws a snapshot.
	discard(ctx context.Context, e *entry) error
}

// An entry is a snapshot on a shelf.
type entry struct {
	shelf  shelf
	id     string             // for operators
	name   string             // for messages; in a directory, the path
	next   stream.Seq         // its next input
	commit snapshotlog.Commit // in a directory, only its Version and Order are set

	unreadable bool // its version is unknown
	abandoned  bool // an older version has started since it was written
	discarded  bool
	useless    bool // no version of the program could start from it
}

// ordered reports whether the snapshot is known to follow those before it in a list that have the same input.
func (e *entry) ordered() bool { return e.commit.Order != 0 }

// standing returns a list without the discarded snapshots, and marks the abandoned ones. Each rollback writes a
// snapshot, so a snapshot is abandoned exactly if a later one has an older version. For example:
//
//	written:  version 1 at 100, version 2 at 100, version 2 at 150, version 1 at 150, version 3 at 150
//	result:   both of version 2 are abandoned, and version 3 has continued from version 1
//
// A snapshot without an order is only known to be later if it is at a later input.
func standing(list []*entry) []*entry {
	var later []*entry // a few that decide: of each version, the one at the latest input and one with an order
	for _, e := range slices.Backward(list) {
		e.abandoned = e.abandoned || slices.ContainsFunc(later, func(f *entry) bool {
			return f.version() < e.version() && (f.ordered() || f.next > e.next)
		})
		covered := slices.ContainsFunc(later, func(f *entry) bool {
			return f.version() == e.version() && (f.ordered() || !e.ordered() && f.next >= e.next)
		})
		if !covered && !e.unreadable {
			later = append(later, e)
		}
	}
	return slices.DeleteFunc(list, func(e *entry) bool { return e.discarded })
}

// rivalOf returns a snapshot of another version of which it is unknown whether it was written before e, or nil.
func rivalOf(e *entry, list []*entry) *entry {
	for _, f := range slices.Backward(list) {
		if f.next != e.next || f.useless {
			continue
		}
		if f.ordered() {
			return nil
		}
		if f.version() != e.version() {
			return f
		}
	}
	return nil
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
