package stream

import (
	"errors"
	"path/filepath"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// A sealer turns full segments in memory into files, one at a time and in
// order. Under Stream.mu.
type sealer struct {
	work    *sync.Cond // on Stream.mu: something to seal, or stop
	busy    bool       // at work, or about to be
	trying  bool       // at work on a segment
	err     error      // of the last try; a kick clears it
	encoder encoder    // not under mu
	stop    bool
	done    chan struct{} // closed when the sealer ended
}

// sealable is the oldest segment if it can be sealed now, or nil. Commit
// segments wait until they are durable, so that readers of files see nothing else, and so
// does what has a part of a larger batch.
func (s *Stream) sealable() *memtable {
	if len(s.live) == 0 || s.fail != nil {
		return nil
	}
	m := s.live[0]
	if !m.ended || s.commit && m.end() > s.durable || m.whole > s.durable {
		return nil
	}
	return m
}

// kickSealer sets the sealer to work if there is some, unless its last try
// failed and nobody needs another. Under mu.
func (s *Stream) kickSealer() {
	if s.sealable() != nil && s.sealer.err == nil && !s.sealer.stop {
		s.sealer.busy = true
		s.sealer.work.Signal()
	}
}

// sealSegments is the sealer's goroutine.
func (s *Stream) sealSegments() {
	defer close(s.sealer.done)
	defer s.sealer.encoder.wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		m := s.sealable()
		if m == nil || s.sealer.err != nil || s.sealer.stop {
			s.sealer.busy = false
			s.room.Broadcast()
			s.idle.Broadcast()
			if s.sealer.stop {
				return
			}
			s.sealer.work.Wait()
			continue
		}
		s.sealer.busy, s.sealer.trying = true, true
		err := s.sealLocked(m)
		s.sealer.trying = false
		s.noteOutcome(jobSeal, Event{Kind: EventWriteStall, From: Seq(m.first), To: Seq(m.end()), Err: err})
		if err != nil {
			s.sealer.err = err
			s.counts.sealErrors++
			continue
		}
		s.indexer.noteChange()
		s.state.noteSeal()
		s.applyPolicyLocked(false)
		if s.counts.seals%catalogueEvery == 0 {
			s.cataloguer.wake()
		}
	}
}

// sealLocked writes one segment's file and puts it in the place of its memory. Under
// mu, which it releases while it writes. A failed sync of the directory poisons.
func (s *Stream) sealLocked(m *memtable) error {
	synced := s.info.Durability != Os || s.info.SyncEvery > 0 || s.needed(m)
	var flags uint32
	if synced && s.durable >= m.first {
		flags = segment.FlagDurable
	}
	rows := m.rows[:m.n*s.width]
	var next []byte // of the segment after it, if it is full, too
	if len(s.live) > 1 && s.live[1].ended {
		next = s.live[1].rows[:s.live[1].n*s.width]
	}
	numbered := m.numbered
	s.savedProducers.SetWide(s.producers.Wide())
	s.mu.Unlock()
	saved := s.saveNumbered(m)
	f, err := s.writeSegment(rows, next, flags, synced, saved)
	s.mu.Lock()
	s.spareNumbered = numbered[:0]
	_, final := errors.AsType[*disk.SyncDirError](err)
	if err == nil && !synced && s.needed(m) {
		// A Sync has promised these records meanwhile: their journal may go
		// only when the file is on disk.
		s.mu.Unlock()
		err = s.syncFiles([]*segment.File{f})
		s.mu.Lock()
		synced, final = true, err != nil
	}
	if final {
		s.poison(err)
	}
	if err != nil {
		return err
	}
	s.savedWide = s.savedProducers.WideInFile()
	s.replaceLocked(m, f, synced)
	return nil
}

// needed reports whether m holds records that are durable, or about to be.
func (s *Stream) needed(m *memtable) bool {
	return m.first < s.durable || s.group.running && m.first < s.group.target
}

// writeSegment encodes rows and gives them their name, when saved has had no error; next,
// unless it is nil, is what the next call will be for. A *disk.SyncDirError is final; any
// other error can be tried again.
func (s *Stream) writeSegment(rows, next []byte, flags uint32, sync bool,
	saved func() error) (*segment.File, error) {
	tmp, path, err := s.makeSegment(rows, next, flags, sync)
	if serr := saved(); err == nil {
		err = serr
	}
	if err == nil {
		err = s.nameSegment(tmp, path)
	}
	if err != nil {
		if tmp != "" {
			_ = s.fsys.Remove(tmp)
		}
		return nil, err
	}
	if sync {
		if err := disk.SyncNames(s.fsys, s.dir); err != nil {
			return nil, err
		}
	}
	return segment.OpenOn(s.fsys, path, s.schema, s.tag)
}

// makeSegment is writeSegment as far as the file tmp, which is to get the name path.
func (s *Stream) makeSegment(rows, next []byte, flags uint32, sync bool) (tmp, path string, err error) {
	m := segment.Meta{ID: s.id, Capacity: uint32(s.info.Capacity), Schema: s.schema}
	e := s.sealer.encoder.get(m, s.info.Layout, rows, next)
	if e.err != nil {
		return "", "", e.err
	}
	s.stampFile(e, flags)
	path = filepath.Join(s.dir, segment.Name(e.header.First))
	tmp = path + disk.TempSuffix
	if err := s.vacate(filepath.Base(tmp), streamdir.Regular); err != nil {
		return "", "", err
	}
	if err := disk.Make(s.fsys, tmp, sync, disk.Content(e.image)); err != nil {
		return "", "", err
	}
	return tmp, path, nil
}

// replaceLocked puts a file in the place of the memory that it was made from, and
// frees the journal. Under mu, which it releases to allocate.
func (s *Stream) replaceLocked(m *memtable, f *segment.File, synced bool) {
	s.counts.seals++
	s.live = append(s.live[:0], s.live[1:]...)
	rows, born := m.rows, m.born
	s.show(append(s.versions.files(), newSealed(f, s.versions.next())),
		obsolete{born: born, free: func() { s.ring.buffers.put(rows) }})
	switch {
	case !synced:
		s.unsyncedFiles = append(s.unsyncedFiles, f)
	case s.durable >= m.first:
		s.advance(m.end())
	}
	j := m.j
	s.mu.Unlock()
	if disk.Shared(s.fsys, filepath.Join(s.dir, journal.Name(j.N))) {
		s.mu.Lock()
		s.abandonLocked(j)
		return
	}
	j.Touch()
	free := s.newMemtable(j)
	s.mu.Lock()
	s.ring.ready = append(s.ring.ready, free)
	s.room.Broadcast()
}

// Seal ends the active segment early, at the end of a trading day say, and
// returns when all that was appended before is in sealed files. On a stream
// with nothing in memory it does nothing. If no further write-ahead log can be
// created, it fails with ErrNoSpace, and appends continue in the active segment.
func (s *Stream) Seal() error {
	err := s.sealActive()
	if err == nil && !s.retainer.ownPolicy().IsZero() {
		s.obsoleteFiles.deleteOrReport() // what the policy has dropped meanwhile
	}
	return err
}

func (s *Stream) sealActive() error {
	s.mu.Lock()
	if err := s.usable(); err != nil {
		s.mu.Unlock()
		return err
	}
	end := s.appended
	if s.commit {
		if err := s.awaitAndUnlock(end); err != nil {
			return err
		}
		s.mu.Lock()
	}
	defer s.mu.Unlock()
	if err := s.awaitNextJournalLocked(); err != nil {
		return err
	}
	if m := s.active; m != nil && m.n > 0 {
		s.end(m)
	}
	defer s.notifyReaders()
	return s.drainLocked(end)
}

// awaitNextJournalLocked waits until appends can continue without the active segment. If that segment ended first, a
// full disk would refuse appends although its journal has room. Under mu, which it releases to wait.
func (s *Stream) awaitNextJournalLocked() error {
	needed := func() int {
		if s.active == nil || s.active.n == 0 {
			return 0
		}
		return 1
	}
	if needed() <= len(s.ring.ready) {
		return nil
	}
	return s.awaitRoomLocked(needed, 0)
}

// drainLocked waits until all below end is sealed. Under mu, which it releases to wait.
func (s *Stream) drainLocked(end uint64) error {
	stale := s.sealer.trying // as in awaitRoomLocked
	s.sealer.err = nil
	s.kickSealer()
	for {
		if s.sealer.err != nil && !s.sealer.busy && stale {
			stale, s.sealer.err = false, nil
			s.kickSealer()
		}
		switch {
		case s.fail != nil:
			return s.fail
		case len(s.live) == 0 || s.live[0].first >= end:
			return nil
		case s.sealer.err != nil && !s.sealer.busy:
			return s.sealer.err
		case s.sealer.stop:
			return ErrClosed
		}
		s.idle.Wait()
	}
}
