package stream

import (
	"errors"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
)

// Most file systems write over a journal's blocks in place: once it is made, an append needs
// no room on disk. On others, and where a copy of the stream shares its blocks, each append
// may, and a full disk is ErrNoSpace before anything of the batch is written.

// reserve sees to it that a batch can be written that goes into several journals, or has a
// producer's number. What it returns is for refused. Under mu.
func (s *Stream) reserve(n int, e []producer.Entry) error {
	size := int64(n)*int64(s.width) + int64(max(1, len(e)))*producer.EntrySize + 3*journal.FrameSize
	if s.left(n, e) > 0 {
		if err := s.active.j.Reserve(s.active.j.Pos(), size); err != nil {
			return err
		}
	}
	for _, m := range s.ring.ready[:s.rollsFor(n, e)] {
		if err := m.j.Reserve(0, journal.FramesAt+size); err != nil {
			return err
		}
	}
	return nil
}

// refused returns the error of a batch that could not be written, and poisons the stream
// unless nothing of it was. Under mu.
func (s *Stream) refused(err error) error {
	if _, full := errors.AsType[*journal.RoomError](err); full {
		return err
	}
	s.poison(err)
	return s.fail
}

// movesPage notes whether stores into the cursors page may need room. Then each publishing
// counts as watched, so that those that need none have nothing more to ask.
func (s *Stream) movesPage(moves bool) {
	if moves && !s.pageMoves {
		s.watchers.Add(1)
	} else if !moves && s.pageMoves {
		s.watchers.Add(-1)
	}
	s.pageMoves = moves
}

// wakeWatchers wakes the tails, and shows readers in other processes what is published
// where that may need room. If there is none they are late until the next time.
func (s *engine) wakeWatchers() {
	if s.pageMoves {
		_ = disk.Guard(func() error {
			atomic.StoreUint64(pageWord(s.page, metafile.PublishedAt), s.published.Load())
			return nil
		})
		ringPage(s.page)
	}
	s.wake.all()
}
