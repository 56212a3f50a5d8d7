package stream

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"sync"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/segment"
)

// A retiredFile is a segment or base file that has been dropped or replaced, and is waiting to be unlinked.
type retiredFile interface {
	Path() string
	Evict() bool
}

// obsoleteFiles queues dropped files for unlinking, once no snapshot uses them.
type obsoleteFiles struct {
	asked    sync.Mutex // held during a caller's retention request; lock it before obsoleteFiles.using
	using    sync.Mutex // serializes retention runs
	unsynced int        // background unlinks since the last directory sync; guarded by obsoleteFiles.using

	mu    sync.Mutex
	files []retiredFile     // the queue of files to unlink
	late  func(retiredFile) // unlinks a file after the stream is closed; nil until then

	work chan struct{} // capacity 1; signals that files are queued
	stop chan struct{}
	done chan struct{}
}

// add queues a file that no snapshot can use any more. It does not wait for the background goroutine, because it may be
// called from any goroutine that closes a snapshot.
func (o *obsoleteFiles) add(f retiredFile) {
	o.mu.Lock()
	late := o.late
	if late == nil {
		o.files = append(o.files, f)
	}
	o.mu.Unlock()
	if late != nil {
		late(f)
		return
	}
	select {
	case o.work <- struct{}{}:
	default:
	}
}

// postpone queues f again for a later attempt, because a reader has the file open.
func (o *obsoleteFiles) postpone(f retiredFile) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.files = append(o.files, f)
}

func (o *obsoleteFiles) count() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.files)
}

func (o *obsoleteFiles) take(most int) []retiredFile {
	o.mu.Lock()
	defer o.mu.Unlock()
	files := o.files[:min(most, len(o.files))]
	o.files = o.files[len(files):]
	if len(o.files) == 0 {
		o.files = nil
	}
	return files
}

// end shuts the queue down. Files that are queued now, or added afterwards, are passed to the given function instead.
func (o *obsoleteFiles) end(late func(retiredFile)) {
	o.mu.Lock()
	o.late = late
	files := o.files
	o.files = nil
	o.mu.Unlock()
	for _, f := range files {
		late(f)
	}
}

// deleteObsoleteFiles is the background goroutine that unlinks files after their last snapshot is closed.
func (s *Stream) deleteObsoleteFiles() {
	defer close(s.obsoleteFiles.done)
	var retry <-chan time.Time
	if disk.KeepsOpenFiles(s.fsys) { // open files cannot be unlinked, and nothing signals a reader's close, so poll
		retry = time.Tick(retainInterval)
	}
	for {
		select {
		case <-s.obsoleteFiles.stop:
			return
		case <-s.obsoleteFiles.work:
		case <-retry:
		}
		s.reportUndeleted(s.deleteObsoletePaced())
	}
}

// deleteObsoleteOrReport locks obsoleteFiles.using, unlinks the queued files, and reports a failure as an event.
func (s *Stream) deleteObsoleteOrReport() {
	s.obsoleteFiles.using.Lock()
	defer s.obsoleteFiles.using.Unlock()
	s.reportUndeleted(s.deleteObsolete())
}

func (s *Stream) reportUndeleted(err error) {
	if err != nil {
		s.emit(Event{Kind: EventRetained,
			Err: fmt.Errorf("retired files stay until the next open: %w", err)})
	}
}

// deleteLate unlinks a dropped file whose last snapshot outlived the stream. Another writer or stream may own the
// directory by then, so f is unlinked only if drops.json shows it as dropped. The next Open unlinks any leftover.
func (s *Stream) deleteLate(f retiredFile) {
	var dropped bool
	if g, isSegment := f.(*segment.File); isSegment {
		dropped = errors.Is(s.gone.of(g.Header()), ErrDropped)
	} else {
		dropped = s.gone.replacedBase(f.Path())
	}
	if dropped {
		f.Evict()
		_ = s.fsys.Remove(f.Path())
	}
}

// deleteObsolete unlinks the queued files, which no snapshot uses any more. If an unlink fails, the next Open retries
// it, because drops.json lists the file's records as dropped. The caller holds obsoleteFiles.using.
func (s *Stream) deleteObsolete() error {
	files := s.obsoleteFiles.take(math.MaxInt)
	err := s.unlink(files)
	return errors.Join(err, s.syncUnlinks(len(files)))
}

// deleteObsoleteAside is like deleteObsolete, but releases obsoleteFiles.using while it unlinks, so that the sealer is
// not blocked. The caller also holds obsoleteFiles.asked.
func (s *Stream) deleteObsoleteAside() error {
	files := s.obsoleteFiles.take(math.MaxInt)
	s.obsoleteFiles.using.Unlock()
	err := s.unlink(files)
	s.obsoleteFiles.using.Lock()
	return errors.Join(err, s.syncUnlinks(len(files)))
}

// deleteObsoletePaced unlinks the queued files slowly, in the background. It releases obsoleteFiles.using after each
// file, so that the sealer hardly waits, and a caller that needs space at once can unlink the remaining files.
func (s *Stream) deleteObsoletePaced() error {
	o := &s.obsoleteFiles
	var errs []error
	for range o.count() {
		disk.Pace(disk.PieceBytes)
		o.using.Lock()
		next := o.take(1)
		errs = append(errs, s.unlink(next))
		o.unsynced += len(next)
		o.using.Unlock()
		if len(next) == 0 {
			break
		}
	}
	o.using.Lock()
	defer o.using.Unlock()
	return errors.Join(append(errs, s.syncUnlinks(0))...)
}

func (s *Stream) unlink(files []retiredFile) error {
	var errs []error
	for _, f := range files {
		f.Evict()
		err := s.fsys.Remove(f.Path())
		if errors.Is(err, disk.ErrInUse) {
			s.obsoleteFiles.postpone(f)
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// syncUnlinks syncs the directory if files were unlinked since the last sync, by the background goroutine or by the
// caller. The argument is the number of files that the caller unlinked. The caller holds obsoleteFiles.using.
func (s *Stream) syncUnlinks(own int) error {
	if own+s.obsoleteFiles.unsynced == 0 {
		return nil
	}
	s.obsoleteFiles.unsynced = 0
	err := s.fsys.SyncDir(s.dir)
	if err != nil {
		s.mu.Lock()
		s.poison(err)
		s.mu.Unlock()
	}
	s.keepReserve()
	return err
}
