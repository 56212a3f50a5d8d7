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

// obsoleteFiles is the job that unlinks dropped files, once no snapshot uses them.
type obsoleteFiles struct {
	job

	asked    sync.Mutex // held during a caller's retention request; lock it before obsoleteFiles.using
	using    sync.Mutex // serializes retention runs
	unsynced int        // background unlinks since the last directory sync; guarded by obsoleteFiles.using

	mu    sync.Mutex
	files []retiredFile // the queue of files to unlink
	ended bool          // the stream is closed
}

// add queues a file that no snapshot can use any more. It does not wait for the background goroutine, because it may be
// called from any goroutine that closes a snapshot.
func (o *obsoleteFiles) add(f retiredFile) {
	o.mu.Lock()
	ended := o.ended
	if !ended {
		o.files = append(o.files, f)
	}
	o.mu.Unlock()
	if ended {
		o.deleteLate(f)
		return
	}
	o.wake()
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

// end shuts the queue down. Files that are queued now, or added afterwards, go to deleteLate instead.
func (o *obsoleteFiles) end() {
	o.mu.Lock()
	o.ended = true
	files := o.files
	o.files = nil
	o.mu.Unlock()
	for _, f := range files {
		o.deleteLate(f)
	}
}

// run is the background goroutine that unlinks files after their last snapshot is closed.
func (o *obsoleteFiles) run() {
	var retry <-chan time.Time
	if disk.KeepsOpenFiles(o.s.fsys) { // open files cannot be unlinked, and nothing signals a reader's close, so poll
		retry = time.Tick(retainInterval)
	}
	for {
		if _, err := o.next(retry); err != nil {
			return
		}
		o.report(o.deletePaced())
	}
}

// deleteOrReport locks obsoleteFiles.using, unlinks the queued files, and reports a failure as an event.
func (o *obsoleteFiles) deleteOrReport() {
	o.using.Lock()
	defer o.using.Unlock()
	o.report(o.deleteAll())
}

func (o *obsoleteFiles) report(err error) {
	if err != nil {
		o.s.emit(Event{Kind: EventRetained,
			Err: fmt.Errorf("retired files stay until the next open: %w", err)})
	}
}

// deleteLate unlinks a dropped file whose last snapshot outlived the stream. Another writer or stream may own the
// directory by then, so f is unlinked only if drops.json shows it as dropped. The next Open unlinks any leftover.
func (o *obsoleteFiles) deleteLate(f retiredFile) {
	s := o.s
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

// deleteAll unlinks the queued files, which no snapshot uses any more. If an unlink fails, the next Open retries
// it, because drops.json lists the file's records as dropped. The caller holds obsoleteFiles.using.
func (o *obsoleteFiles) deleteAll() error {
	files := o.take(math.MaxInt)
	err := o.unlink(files)
	return errors.Join(err, o.syncUnlinks(len(files)))
}

// deleteAside is like deleteAll, but releases obsoleteFiles.using while it unlinks, so that the sealer is
// not blocked. The caller also holds obsoleteFiles.asked.
func (o *obsoleteFiles) deleteAside() error {
	files := o.take(math.MaxInt)
	o.using.Unlock()
	err := o.unlink(files)
	o.using.Lock()
	return errors.Join(err, o.syncUnlinks(len(files)))
}

// deletePaced unlinks the queued files slowly, in the background. It releases obsoleteFiles.using after each
// file, so that the sealer hardly waits, and a caller that needs space at once can unlink the remaining files.
func (o *obsoleteFiles) deletePaced() error {
	var errs []error
	for range o.count() {
		disk.Pace(disk.PieceBytes)
		o.using.Lock()
		next := o.take(1)
		errs = append(errs, o.unlink(next))
		o.unsynced += len(next)
		o.using.Unlock()
		if len(next) == 0 {
			break
		}
	}
	o.using.Lock()
	defer o.using.Unlock()
	return errors.Join(append(errs, o.syncUnlinks(0))...)
}

func (o *obsoleteFiles) unlink(files []retiredFile) error {
	var errs []error
	for _, f := range files {
		f.Evict()
		err := o.s.fsys.Remove(f.Path())
		if errors.Is(err, disk.ErrInUse) {
			o.postpone(f)
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// syncUnlinks syncs the directory if files were unlinked since the last sync, by the background goroutine or by the
// caller. The argument is the number of files that the caller unlinked. The caller holds obsoleteFiles.using.
func (o *obsoleteFiles) syncUnlinks(own int) error {
	s := o.s
	if own+o.unsynced == 0 {
		return nil
	}
	o.unsynced = 0
	err := s.fsys.SyncDir(s.dir)
	if err != nil {
		s.mu.Lock()
		s.poison(err)
		s.mu.Unlock()
	}
	s.keepReserve()
	return err
}
