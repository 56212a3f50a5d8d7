package stream

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream/internal/bell"
)

// Close makes all that was appended durable, in any mode, waits for seals under
// way, marks the journal as closed, so that the next Open has nothing to
// recover, and frees the lock. Snapshots live on. After a failure of the disk
// it closes without marks and returns ErrPoisoned; closing a second time
// returns ErrClosed.
//
// It also indexes the segments that this writer has sealed, for at most 10 seconds.
func (s *Stream) Close() error {
	s.attached.signer.stop(s)
	s.attached.tier.stop()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return ErrClosed
	}
	s.closed = true
	s.room.Broadcast()
	s.stopJobs()
	indexTime := closeIndexTime
	var indexing sync.WaitGroup
	if len(s.unsyncedFiles) > closeIndexEarlier { // their syncs leave the processor idle
		indexing.Go(func() { indexTime -= s.indexer.finish(indexTime) })
	}
	s.startWritebackLocked()
	err := s.settleLocked()
	if err == nil {
		s.showClosed()
	}
	s.settled = true
	s.stopWork()
	s.mu.Unlock()
	s.state.stop()
	if s.attached.control != nil { // while the lock is held: its files are still this writer's
		_ = s.attached.control.Close() // nobody's records depend on it
	}
	s.awaitJobs()
	indexing.Wait()
	<-s.group.done
	<-s.ring.done
	<-s.sealer.done
	s.obsoleteFiles.deleteOrReport() // sooner than the background would
	s.obsoleteFiles.wait()
	s.obsoleteFiles.asked.Lock() // a Retain that was under way has ended
	defer s.obsoleteFiles.asked.Unlock()
	s.obsoleteFiles.using.Lock()
	defer s.obsoleteFiles.using.Unlock()
	s.keys.await()
	s.keys.changes.Add(1)
	s.obsoleteFiles.end()
	if err == nil && !s.savedProducers.Empty() && !s.savedProducers.Changed() {
		s.mu.Lock()
		err = s.noteNumbered()
		s.mu.Unlock()
	}
	s.wake.all()
	if err == nil {
		s.cataloguer.update()
		s.indexer.finish(indexTime)
	}
	s.closeFiles()
	disk.Unpin(s.fsys)
	return errors.Join(err, s.lock.Close())
}

// startWritebackLocked hands all unsynced files to the disk, which would otherwise be idle between their syncs.
// Those syncs report any error. Under mu, which it releases.
func (s *Stream) startWritebackLocked() {
	if len(s.unsyncedFiles) < 2 || s.fail != nil {
		return
	}
	files := slices.Clone(s.unsyncedFiles)
	s.mu.Unlock()
	defer s.mu.Lock()
	for _, file := range files {
		if f, err := s.fsys.Open(file.Path()); err == nil {
			disk.StartWriteback(f, 0, 0)
			_ = f.Close() // nothing was written through it
		}
	}
}

// settleLocked makes everything durable, drains the sealer and leaves the closing
// mark, for which it begins a journal where all is sealed. A segment that can't be sealed
// stays in its journal: that is no error.
func (s *Stream) settleLocked() error {
	for s.fail == nil && (s.durable < s.appended || s.group.running) {
		if s.group.running {
			s.idle.Wait()
			continue
		}
		s.syncLocked()
	}
	for s.sealer.busy {
		s.idle.Wait()
	}
	if s.fail == nil && len(s.live) == 0 && len(s.ring.ready) > 0 {
		s.ring.stop = true // no further journal is made for this one
		if _, err := s.roll(s.appended); err != nil {
			s.poison(err)
		}
	}
	s.mark(s.durable, true)
	s.group.failAll()
	return s.fail
}

// stopWork ends the goroutines in the background. Under mu.
func (s *Stream) stopWork() {
	s.group.stop, s.ring.stop, s.sealer.stop = true, true, true
	s.group.work.Signal()
	s.ring.maker.Signal()
	s.sealer.work.Signal()
	s.idle.Broadcast()
	s.room.Broadcast()
}

// closeFiles closes what the stream has open, but for what snapshots hold.
func (s *Stream) closeFiles() {
	for _, j := range append(s.ring.abandoned, s.ring.files[:]...) {
		if j != nil {
			_ = j.Close() // nothing in it is unsynced, or the stream is poisoned
		}
	}
	if s.page != nil {
		_ = s.page.Unmap()
		s.page = nil
	}
	s.unmarkPage()
	s.versions.close()
}

// resetPage begins a session in the cursors page (step 7e). The page is a hint to other
// processes: without one the stream goes on in memory that nobody else sees.
func (s *Stream) resetPage() {
	page, moves, err := openCursors(s.fsys, s.dir)
	if err == nil {
		s.markPage()
		s.movesPage(moves)
		if err = s.usePage(page); err == nil {
			if err := s.saveSessions(); err != nil {
				s.forgetSessions(err)
			}
			return
		}
		_ = page.Unmap()
	}
	s.hidePage(err)
}

// markPage lets readers tell this writer from one that has died. Without the mark they confirm its last records.
func (s *Stream) markPage() {
	f, err := s.fsys.Open(filepath.Join(s.dir, metafile.CursorFile))
	if err != nil {
		return
	}
	if err := f.Mark(); err != nil {
		_ = f.Close() // it was only opened
		return
	}
	s.unmarkPage() // the page that was left to a copy
	s.pageMark = f
}

func (s *Stream) unmarkPage() {
	if s.pageMark != nil {
		_ = s.pageMark.Close() // nothing was written through it
		s.pageMark = nil
	}
}

// hidePage goes on without a cursors page that others can read.
func (s *Stream) hidePage(err error) {
	s.emit(Event{Kind: EventLost,
		Err: fmt.Errorf("%s: other processes cannot see the stream's end until it is reopened: %w",
			metafile.CursorFile, err)})
	s.sessions = nil
	s.movesPage(false)
	_ = s.usePage(make(privatePage, metafile.CursorSize)) // memory doesn't fail
}

func (s *Stream) usePage(page disk.Mapping) error {
	s.page = page
	s.shown, s.bell = pageWord(page, metafile.PublishedAt), pageBell(page)
	if s.pageMoves {
		s.shown, s.bell = new(uint64), new(bell.Bell) // wakeWatchers uses the page instead
	}
	return disk.Guard(func() error {
		// First, because a reader that sees the new generation does not read the list again.
		copy(page.Bytes()[metafile.SessionsAt:], s.sessions.Encode())
		s.sessionMark().Put(page.Bytes())
		atomic.StoreUint64(pageWord(page, metafile.CloserAt), 0)
		atomic.StoreUint64(pageWord(page, metafile.PublishedAt), s.published.Load())
		if s.pageMark != nil {
			atomic.StoreUint64(pageWord(page, metafile.MarkerAt), s.session)
		}
		atomic.SwapUint64(pageWord(page, metafile.RingerAt), s.session) // a swap keeps the stores around it in order
		if err := s.showDurable(); err != nil {
			return err
		}
		pageBell(page).Ring()
		return nil
	})
}

// A privatePage is a cursors page that is no file.
type privatePage []byte

func (p privatePage) Bytes() []byte     { return p }
func (p privatePage) WillNeed(_, _ int) {}
func (p privatePage) Populate()         {}
func (p privatePage) Unmap() error      { return nil }

// showDurable stores the durable cursor for other processes. Under mu. It is
// ErrFault if others have cut the page short.
func (s *Stream) showDurable() error {
	return disk.Guard(func() error {
		metafile.Cursors{Generation: s.session, ID: s.id, Durable: s.durable}.Put(s.page.Bytes())
		return nil
	})
}

// notifyReaders makes readers scan the directory again, even if no append follows. The caller holds
// mu. After a concurrent Close the page is no longer mapped.
func (s *Stream) notifyReaders() {
	if s.usable() == nil {
		s.showChange()
	}
}

// showChange lets readers in other processes see that drops.json was replaced, also
// while nothing is appended. It is a hint: one who can't be told finds out at the
// next segment. Under mu.
func (s *Stream) showChange() { showChangeIn(s.page) }
