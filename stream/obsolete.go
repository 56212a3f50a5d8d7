package stream

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"sync"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/segment"
)

// A retiredFile is a segment or a base file that drops.json no longer needs.
type retiredFile interface {
	Path() string
	Evict() bool
}

// obsoleteFiles unlinks files that retention took, when no snapshot shows them.
type obsoleteFiles struct {
	asked    sync.Mutex // held throughout a retention that a caller has asked for; taken before using
	using    sync.Mutex // one retention at a time
	unsynced int        // unlinks of the background since the directory was synced; under using

	mu    sync.Mutex
	files []retiredFile     // to be unlinked
	late  func(retiredFile) // unlinks one after the stream was closed; nil before

	work chan struct{} // holds one: there are files
	stop chan struct{}
	done chan struct{}
}

// add takes a file that no version shows any more. The last snapshot that did may
// have been closed anywhere, so it waits for nothing.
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

// postpone takes back a file that a reader has open, for a later attempt.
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

// take removes the files that have waited longest.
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

// end makes what snapshots release from now on be unlinked by late, and so what is left.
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

// deleteObsoleteFiles unlinks in the background what snapshots have given back.
func (s *Stream) deleteObsoleteFiles() {
	defer close(s.obsoleteFiles.done)
	var retry <-chan time.Time
	if disk.KeepsOpenFiles(s.fsys) { // nothing tells the writer when a reader closes a file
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

// deleteObsoleteOrReport is deleteObsolete for a caller to whom a failure is only an event.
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

// deleteLate unlinks a file that a snapshot held beyond Close. The lock may be another
// writer's by then, and the directory another stream's: so drops.json is asked again.
// What stays is unlinked at the next Open.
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

// deleteObsolete unlinks what no snapshot shows any more. What it can't unlink is
// unlinked at the next Open, as drops.json names it. The caller holds obsoleteFiles.using.
func (s *Stream) deleteObsolete() error {
	files := s.obsoleteFiles.take(math.MaxInt)
	err := s.unlink(files)
	return errors.Join(err, s.syncUnlinks(len(files)))
}

// deleteObsoleteAside is deleteObsolete that releases obsoleteFiles.using while it unlinks, so that the sealer does not
// wait for that. The caller also holds obsoleteFiles.asked.
func (s *Stream) deleteObsoleteAside() error {
	files := s.obsoleteFiles.take(math.MaxInt)
	s.obsoleteFiles.using.Unlock()
	err := s.unlink(files)
	s.obsoleteFiles.using.Lock()
	return errors.Join(err, s.syncUnlinks(len(files)))
}

// deleteObsoletePaced is deleteObsolete for the background. It holds obsoleteFiles.using for one file at a time. So the
// sealer hardly waits, and whoever needs the space at once can take the rest.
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

// syncUnlinks makes the caller's unlinks durable, with those of the background. The caller holds obsoleteFiles.using.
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
