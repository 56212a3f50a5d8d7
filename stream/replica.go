package stream

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A replica is a stream whose records come from a log that several machines agree on. All
// of them make the same stream of it, file by file:
//
//   - After a power loss it is a prefix of what it was: no number is skipped and no loss is
//     named, as the log appends the rest again.
//   - A sealed file is a function of its records: no local clock is in it.
//   - Retention, lineages and consumers are not its own decisions. Numbered batches are the
//     log's, too: their frames would take room in a journal, and end segments early.
//
// Whoever else opens it for writing gets ErrReplicated.

// A Replica has the operations by which a cluster makes the replicas of a stream alike. Programs do not need it.
type Replica struct{ s *Stream }

// Replica returns nil unless the stream is from CreateReplica or OpenReplica.
func (s *Stream) Replica() *Replica {
	if !s.replica {
		return nil
	}
	return &Replica{s}
}

// Emit reports an event of the cluster among the stream's own events.
func (r *Replica) Emit(e Event) { r.s.emit(e) }

// RemoveReplica is Remove for a replica.
func RemoveReplica(fsys disk.FS, dir string) error { return removeOn(disk.OrOS(fsys), dir, true) }

// CreateReplica is Create for a replica, whose id and time of creation are the log's.
func CreateReplica(fsys disk.FS, dir string, id [16]byte, at time.Time, o Options) (*Stream, error) {
	o.Durability, o.replica = Replicated, &id
	o.Now = func() time.Time { return at }
	return createOn(disk.OrOS(fsys), dir, o)
}

// OpenReplica is Open for a replica.
func OpenReplica(fsys disk.FS, dir string, o OpenOptions) (*Stream, error) {
	o.replica = true
	return openOn(disk.OrOS(fsys), dir, o)
}

// BetweenSegments reports whether the next record begins a segment.
func (r *Replica) BetweenSegments() bool {
	s := r.s
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.active == nil || s.active.n == 0
}

// Drop drops the sealed segments in [from, to), as the log says at a time. What is gone
// already stays so.
func (r *Replica) Drop(from, to uint64, reason string, tiered bool, at time.Time) error {
	s := r.s
	if err := s.awaitSealer(); err != nil {
		return err
	}
	s.obsoleteFiles.using.Lock()
	defer s.obsoleteFiles.using.Unlock()
	s.mu.Lock()
	facts, _ := s.facts()
	s.mu.Unlock()
	var chosen []retention.Dropped
	for _, f := range facts {
		if f.First >= from && f.End <= to {
			chosen = append(chosen, retention.Dropped{Segment: f, Reason: reason})
		}
	}
	if len(chosen) == 0 {
		return nil
	}
	if err := s.drop(chosen, tiered, at.UTC()); err != nil {
		return err
	}
	s.emit(dropEvent(chosen))
	readers, _ := s.listConsumers() // Stats reports those that cannot be read
	if len(readers) > 0 {
		s.noteUnread(chosen, readers)
	}
	return s.obsoleteFiles.deleteAll()
}

// AdoptReplica makes an ordinary stream a replica, which has all in sealed files, and returns what
// its log has to know. If it fails it may be called again.
func AdoptReplica(fsys disk.FS, dir string) (info Info, first, next uint64, producers []byte,
	readers []ConsumerInfo, err error) {
	fsys = disk.OrOS(fsys)
	if info, err = readInfo(fsys, dir); err != nil {
		return info, 0, 0, nil, nil, err
	}
	s, err := openOn(fsys, dir, OpenOptions{replica: info.Durability == Replicated, Maintenance: true})
	if err != nil {
		return info, 0, 0, nil, nil, err
	}
	err = s.Seal()
	if err == nil && info.Durability != Replicated {
		if info.Durability != Commit { // which syncs all
			to := s.newestInfo() // not by Alter: the cluster writes the audit log, if there is one
			to.Durability, to.SyncEvery = Commit, 0
			err = s.alterDeeply(to)
		}
		if err == nil {
			to := s.newestInfo()
			to.Durability, to.SyncEvery, to.Backlog = Replicated, 0, Backlog{}
			err = s.alterDeeply(to)
		}
	}
	if err == nil {
		producers = s.producers.Encode(s.id, s.appended)
	}
	info, next = s.Info(), s.appended
	first = s.versions.present.Load().first(next)
	if err == nil {
		readers, err = s.listConsumers()
	}
	return info, first, next, producers, readers, errors.Join(err, s.Close())
}

// ReplaceFile puts the sealed file tmp, which is in the stream's directory and was checked, in the
// place of the one with the same records. Snapshots that are open keep the old one.
func (r *Replica) ReplaceFile(tmp string) error {
	s := r.s
	history := s.newestInfo().Versions()
	f, err := segment.OpenIn(s.fsys, tmp, history, s.id)
	if err != nil {
		return err
	}
	h := f.Header()
	s.obsoleteFiles.using.Lock() // no file is dropped meanwhile
	defer s.obsoleteFiles.using.Unlock()
	s.mu.Lock()
	i := slices.IndexFunc(s.versions.files(), func(x sealed) bool { return x.first == h.First && x.end == h.End() })
	err = s.usable()
	s.mu.Unlock()
	if err != nil {
		return err
	}
	if i < 0 {
		return fmt.Errorf("%w: no file with the records [%d, %d)", ErrRange, h.First, h.End())
	}
	path := filepath.Join(s.dir, segment.Name(h.First))
	if err := s.vacate(filepath.Base(path), streamdir.Regular); err != nil {
		return err
	}
	if disk.KeepsOpenFiles(s.fsys) {
		s.versions.files()[i].Evict()
	}
	if err := s.fsys.Rename(tmp, path); err != nil {
		return err
	}
	err = disk.SyncNames(s.fsys, s.dir)
	if err == nil {
		f, err = segment.OpenIn(s.fsys, path, history, s.id)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.poison(err)
		return err
	}
	files := slices.Clone(s.versions.files()) // none went: others were added at most
	old := files[i]
	files[i] = newSealed(f, s.versions.next())
	s.showChange()
	s.show(files, obsolete{born: old.born, free: func() { old.Evict() }})
	return nil
}

// RestoreMeta writes stream.json and drops.json again where they are damaged or gone: the stream knows what they
// had. It reports whether it did.
func (r *Replica) RestoreMeta() (restored bool, err error) {
	s := r.s
	s.alters.Lock()
	defer s.alters.Unlock()
	s.obsoleteFiles.using.Lock() // no file is dropped meanwhile
	defer s.obsoleteFiles.using.Unlock()
	s.mu.Lock()
	err, info, drops := s.usable(), s.info, s.drops
	s.mu.Unlock()
	if err != nil {
		return false, err
	}
	if _, rerr := readInfo(s.fsys, s.dir); errors.Is(rerr, ErrCorrupt) || errors.Is(rerr, ErrNotFound) {
		restored, err = true, replaceSettings(s.fsys, info)
	}
	found, rerr := streamdir.ReadDrops(s.fsys, s.dir, s.id)
	if err == nil && (errors.Is(rerr, ErrCorrupt) || rerr == nil && len(found.Ranges) < len(drops.Ranges)) {
		restored, err = true, saveDrops(s.fsys, s.dir, drops)
	}
	if _, final := errors.AsType[*disk.SyncDirError](err); final {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.poison(err)
	}
	return restored, err
}

// stampFile completes the header of a sealed file. A replica's is "sealed" at its largest
// ts, and always says that it is durable: what is not on disk here is on others'.
func (s *Stream) stampFile(e *encoding, flags uint32) {
	if !s.replica {
		e.stamp(s.now().UnixMilli(), flags)
		return
	}
	e.stamp(floorMillis(e.header.MaxTime, s.schema.Unit()), flags|segment.FlagDurable)
}

// floorMillis is a ts in milliseconds, rounded down.
func floorMillis(ts int64, u schema.Unit) int64 {
	each := int64(1)
	switch u {
	case schema.Nanosecond:
		each = 1e6
	case schema.Microsecond:
		each = 1e3
	}
	down := ts % each
	if down < 0 {
		down += each
	}
	return (ts - down) / each
}
