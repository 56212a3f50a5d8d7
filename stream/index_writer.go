package stream

import (
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/index"
)

// An indexer is the job that updates the index. It reads only local segments, and never blocks appends or retention.
type indexer struct {
	job
	pending atomic.Bool // an update was requested and has not run yet
	changed atomic.Bool // this writer has sealed or dropped segments, so Close must update the index
	recent  uint64      // Close indexes the segments from this sequence number on

	mu sync.Mutex // serializes updates
}

const (
	// indexDelay is the wait before an update. It gathers small segments into one index file, and keeps short-lived
	// writers from starting to index old segments.
	indexDelay = 250 * time.Millisecond
	// While segments are being sealed, the indexer works for indexTurn, and then sleeps indexRest times as long.
	indexTurn = 10 * time.Millisecond
	indexRest = 5

	// Close indexes the segments that this writer has sealed and a few earlier segments, within these limits.
	closeIndexTime    = 10 * time.Second
	closeIndexEarlier = 16
	closeMergeMax     = 1 << 27 // the most entries (pairs of hash and segment) in one merge of index files
)

func (x *indexer) resume(files []sealed) {
	if len(files) > 0 {
		x.recent = files[max(0, len(files)-closeIndexEarlier)].first
		x.request()
	}
}

func (x *indexer) noteChange() {
	x.changed.Store(true)
	x.request()
}

func (x *indexer) request() {
	x.pending.Store(true)
	x.wake()
}

// run updates the index until the stream is closed. After a failure, it retries at the next seal.
func (x *indexer) run() {
	for {
		if _, err := x.next(nil); err != nil {
			return
		}
		if x.sleep(indexDelay) != nil {
			return
		}
		err := x.update(0, 0, x.pace())
		switch {
		case errors.Is(err, ErrClosed):
			return
		case errors.Is(err, ErrLocked):
			x.request()
		default:
			x.s.noteOutcome(jobIndex, failure(EventIndexed, "the index is not up to date, so lookups scan more", err))
		}
	}
}

// pace returns the Builder.Pause function for background indexing. It sleeps while segments are being sealed, to
// leave the processors to a burst of appends.
func (x *indexer) pace() func() error {
	s := x.s
	began, version := time.Now(), s.versions.next()
	return func() error {
		worked := time.Since(began)
		if worked < indexTurn {
			return nil
		}
		var pause time.Duration
		if s.versions.next() != version {
			pause = min(indexRest*worked, time.Second)
		}
		version = s.versions.next()
		err := x.sleep(pause)
		began = time.Now()
		return err
	}
}

// finish updates the index during Close, so that a stream with only short-lived writers gets an index too.
func (x *indexer) finish(limit time.Duration) (took time.Duration) {
	if !x.changed.Load() {
		return 0
	}
	began := time.Now()
	_ = x.update(x.recent, closeMergeMax, func() error { // ignore errors: the index is only a cache
		if time.Since(began) > limit {
			return ErrClosed
		}
		return nil
	})
	return time.Since(began)
}

// update indexes the local segments that have records with seq >= from. It does nothing if no update is pending.
func (x *indexer) update(from, mergeMax uint64, pause func() error) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if !x.pending.Swap(false) {
		return nil
	}
	err := x.extend(from, mergeMax, pause)
	if err != nil {
		x.pending.Store(true)
	}
	return err
}

func (x *indexer) extend(from, mergeMax uint64, pause func() error) error {
	s := x.s
	s.mu.Lock()
	info, lowDisk, closing := s.info, s.lowDisk, s.closed
	s.mu.Unlock()
	b := &index.Builder{Place: s.gone.indexPlace(), Cache: &s.versions.index, Capacity: info.Capacity,
		MergeMax: mergeMax, Pause: pause}
	b.Awaited = closing
	if err := chooseFields(b, info); err != nil || b.Fields == 0 {
		return err
	}
	lock, err := b.Lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := chooseFields(b, info); err != nil || b.Fields == 0 { // recheck the settings, now that the lock is held
		return err
	}
	defer b.Cache.Expire()
	// This snapshot supplies only segment headers. It holds no reference, so it does not delay the deletion of files.
	outline := &Snapshot{v: s.versions.present.Load(), s: info.Schema, end: s.published.Load(), gone: &s.gone,
		counted: new(scanCounters)}
	b.Source = indexSource{outline}
	if err := b.Begin(outline.goneForGood(), false); err != nil || lowDisk {
		return err
	}
	files := outline.v.files
	for i := locate(files, from); i < len(files); i = locate(files, from) {
		if from = b.Covered(files[i].first); from > files[i].first {
			continue
		}
		from = files[i].end
		if err := x.addFile(b, files[i]); err != nil && !unindexable(err) {
			return err
		}
		if err := b.Step(); err != nil {
			return err
		}
	}
	return b.Finish()
}

func chooseFields(b *index.Builder, info Info) error {
	settings, err := b.ReadSettings()
	if err != nil {
		return fmt.Errorf("read the settings of the index: %w", err)
	}
	b.Fields = settings.Fields(info.Versions())
	return nil
}

// addFile adds a segment to the index. It mmaps the file separately, so that readers' mappings are not affected.
func (x *indexer) addFile(b *index.Builder, listed sealed) error {
	s := x.s
	if disk.KeepsOpenFiles(s.fsys) { // this system cannot delete an open file, so make retention wait
		defer s.versions.acquire().release()
	}
	f, err := s.reopen(listed.File)
	if err != nil {
		return err
	}
	g, err := f.Acquire()
	if err != nil {
		return err
	}
	defer f.Evict()
	defer f.Release()
	return b.Add(index.SegmentOf(f.Header()), g)
}

// unindexable reports whether err means that a segment is gone, damaged or offline. Such a segment is left out of the
// index. Lookups then try to read the segment itself, and report the error.
func unindexable(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, ErrDropped) || errors.Is(err, ErrCorrupt) ||
		errors.Is(err, disk.ErrFault) || errors.Is(err, disk.ErrOffline)
}
