package stream

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A Change is what Alter changes of a stream: what is nil stays as it is.
type Change struct {
	Durability *Durability
	Capacity   *int            // records a segment, from the next one on
	Layout     *segment.Layout // of segments that are sealed from now on
	SyncEvery  *time.Duration
	Retention  *retention.Policy
	Tier       *string // see Info; "" ends it
	Backlog    *Backlog
	Journals   *int // segments that may be in memory: see Options
	// Schema adds a version of the schema without rewriting any record. Open handles keep their
	// version: pass the Schema of the returned Info to WithSchema for the new one.
	Schema *schema.Change `json:",omitempty"`
	// Meanings replaces all that the stream states, and changes no record. To add to it, start from a Clone of
	// Info.Meanings. It may name the fields that Schema adds or renames.
	Meanings *schema.Meanings `json:",omitempty"`
	// Evidence permanently enables tamper evidence, whose log must exist. Use evidence.Enable.
	Evidence bool `json:",omitzero"`
	// NoState erases the positions and orders that retention has carried forward, and keeps it from carrying any.
	NoState bool `json:",omitzero"`
}

// Alter changes the settings of a stream that nobody has open for writing: it opens the
// stream, calls Stream.Alter and closes it. It applies neither the old retention policy nor the new one.
// Errors: those of both.
func Alter(dir string, c Change, o OpenOptions) (Info, error) {
	return alterOn(disk.OrOS(o.FS), dir, c, o)
}

// alterOn is Alter on another disk, for the tests of this module.
func alterOn(fsys disk.FS, dir string, c Change, o OpenOptions) (Info, error) {
	o.Maintenance = true
	s, err := openOn(fsys, dir, o)
	if err != nil {
		return Info{}, err
	}
	info, err := s.Alter(c)
	if cerr := s.Close(); err == nil {
		err = cerr
	}
	return info, err
}

// Alter changes the stream's settings, from here on: records that are there keep their
// form. Appends may go on; a change of schema, durability, capacity or layout, or fewer journals, seals
// the active segment, and appends wait until that is done. A change of schema or a higher durability syncs all
// sealed files first.
//
// When it returns nil the change is on disk; after an error the stream is as it
// was, unless that is ErrPoisoned. Errors: ErrOption for a result that Create would
// refuse, and those of Seal.
func (s *Stream) Alter(c Change) (Info, error) {
	s.alters.Lock()
	defer s.alters.Unlock()
	old := s.newestInfo()
	if err := s.alterState(old, c); err != nil {
		return Info{}, fmt.Errorf("ledger: alter %s: %w", s.dir, err)
	}
	if c.Retention != nil || c.Tier != nil {
		resume := s.retainer.suspend()
		defer resume()
	}
	if c.Evidence && !old.Evidence { // no drop that bypassed the audit log may still be under way
		s.obsoleteFiles.using.Lock()
		defer s.obsoleteFiles.using.Unlock()
	}
	info, err := old.With(c)
	var done func(error)
	if err == nil {
		done, err = s.beginAlter(old, info)
	}
	if err == nil {
		if info.Durability == old.Durability && info.Capacity == old.Capacity && info.Layout == old.Layout &&
			info.Journals >= old.Journals && info.History == old.History {
			err = s.alterLightly(info)
		} else {
			err = s.alterDeeply(info)
		}
		done(err)
	}
	if err != nil {
		return Info{}, fmt.Errorf("ledger: alter %s: %w", s.dir, err)
	}
	s.mu.Lock()
	info = s.info
	s.notifyReaders()
	s.mu.Unlock()
	if info.History != old.History || info.Meanings != old.Meanings {
		s.saveSchemas(info.Versions())
	}
	if info.Tier != old.Tier {
		s.attached.tier.stop()
		s.attached.tier.start(s)
	}
	if info.Evidence != old.Evidence {
		s.attached.signer.start(s)
	}
	return info, nil
}

// SetRetention changes the standing policy, and applies it. The error is that of Alter;
// what fails in applying it is an EventRetained, and is tried again after the next seal.
func (s *Stream) SetRetention(p retention.Policy) error {
	if _, err := s.Alter(Change{Retention: &p}); err != nil {
		return err
	}
	s.retainer.apply(s, unlinkAside)
	return nil
}

// alterLightly changes what journals and segments don't depend on.
func (s *Stream) alterLightly(info Info) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(); err != nil {
		return err
	}
	if err := s.storeInfoLocked(info); err != nil {
		return err
	}
	if info.Meanings != s.info.Meanings {
		s.info.Meanings = info.Meanings
		s.show(s.versions.files())
	}
	s.syncTicker.followSettingsLocked()
	return nil
}

// storeInfoLocked puts new settings on disk, and then to use. Under mu, which it releases
// while it writes.
func (s *Stream) storeInfoLocked(info Info) error {
	s.mu.Unlock()
	err := replaceSettings(s.fsys, info)
	s.mu.Lock()
	if _, final := errors.AsType[*disk.SyncDirError](err); final {
		s.poison(err)
	}
	if err == nil {
		err = s.usable()
	}
	if err == nil {
		// The others are read without mu by what works on a segment or a journal: they
		// change only where nothing does.
		if info.Backlog != s.info.Backlog {
			s.setBacklog(info.Backlog)
		}
		s.info.Backlog, s.info.Journals = info.Backlog, info.Journals
		s.info.SyncEvery, s.info.Tier = info.SyncEvery, info.Tier
		s.useRetentionLocked(info.Retention)
		s.info.Evidence = info.Evidence
	}
	return err
}

// alterDeeply changes durability, capacity or layout: all is sealed, and the ring begins again
// with journals of the new kind. Appends wait in makeRoomLocked meanwhile.
func (s *Stream) alterDeeply(info Info) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(); err != nil {
		return err
	}
	if info.Capacity >= s.info.Capacity { // a smaller capacity may fit a disk that has no space for another journal
		if err := s.awaitNextJournalLocked(); err != nil {
			return err
		}
	}
	s.altering = true
	defer func() {
		s.altering = false
		s.kickMaker()
		s.room.Broadcast()
	}()
	if m := s.active; m != nil && m.n > 0 {
		s.end(m)
	}
	s.active = nil
	end := s.appended // and stays there
	if s.commit {
		if err := s.awaitAndUnlock(end); err != nil {
			s.mu.Lock()
			return err
		}
		s.mu.Lock()
	}
	if err := s.drainLocked(end); err != nil {
		return err
	}
	if info.Durability < s.info.Durability { // Commit < Sealed < Os
		if err := s.syncFilesLocked(s.unproven(), end); err != nil {
			return err
		}
	}
	s.awaitQuietLocked()
	if info.History != s.info.History {
		var err error
		if info, err = s.prepareSchemaLocked(info, end); err != nil {
			return err
		}
	}
	if err := s.storeInfoLocked(info); err != nil {
		return err
	}
	s.awaitQuietLocked() // a waiting append may have asked for a journal meanwhile
	s.useInfoLocked(info)
	return s.renewRingLocked(info)
}

// awaitQuietLocked waits until no journal is being made or synced, and no segment is being sealed.
func (s *Stream) awaitQuietLocked() {
	for s.ring.making || s.sealer.busy || s.group.running {
		if s.group.running {
			s.idle.Wait()
		} else {
			s.room.Wait()
		}
	}
}

// syncFilesLocked makes all records below end durable. They are sealed, and files are those that may
// not be on disk. Under mu, which it releases meanwhile.
func (s *Stream) syncFilesLocked(files []*segment.File, end uint64) error {
	files = slices.Clone(files)
	s.mu.Unlock()
	err := s.syncFiles(files)
	s.mu.Lock()
	if err != nil {
		s.poison(err)
		return s.fail
	}
	s.unsyncedFiles = nil
	s.advance(end)
	return s.usable()
}

// renewRingLocked lets journals be opened, or made, as info wants them. All is sealed, no
// sync is under way, and nothing works on the ring in the background.
func (s *Stream) renewRingLocked(info Info) error {
	r := &s.ring
	for n, j := range r.files {
		if j != nil {
			r.files[n], r.spare[n] = nil, true
			if err := j.Close(); err != nil {
				s.poison(err)
				return s.fail
			}
		}
		r.spare[n] = r.spare[n] && s.spareFits(n, info.Capacity)
	}
	r.ready, r.cold, r.err, r.want = r.ready[:0], nil, nil, 1
	s.live = s.live[:0] // at most one that is empty
	s.show(s.versions.files())
	s.commit = info.Durability == Commit
	s.appendedAt.Store(s.appended)
	s.syncTicker.followSettingsLocked()
	return nil
}

// spareFits reports whether the file of journal n was made for a capacity.
func (s *Stream) spareFits(n, capacity int) bool {
	e, err := s.fsys.Stat(filepath.Join(s.dir, journal.Name(n)))
	return err == nil && e.Size == journal.Size(capacity, s.width)
}

// With returns the stream's facts with a change made to them.
func (i Info) With(c Change) (Info, error) {
	if c.Durability != nil {
		i.Durability = *c.Durability
		if i.Durability == Commit && c.SyncEvery == nil {
			i.SyncEvery = 0
		}
	}
	if c.Capacity != nil {
		i.Capacity = *c.Capacity
	}
	if c.Layout != nil {
		i.Layout = *c.Layout
	}
	if c.SyncEvery != nil {
		i.SyncEvery = *c.SyncEvery
	}
	if c.Retention != nil {
		i.Retention = *c.Retention
	}
	if c.Tier != nil {
		var err error
		if i.Tier, err = tierSettings(*c.Tier); err != nil {
			return i, err
		}
	}
	if c.Backlog != nil {
		i.Backlog = *c.Backlog
	}
	if c.Journals != nil {
		i.Journals = *c.Journals
	}
	if c.Schema != nil {
		var err error
		if i, err = i.withSchemaChange(*c.Schema); err != nil {
			return i, err
		}
	}
	if c.Schema != nil || c.Meanings != nil {
		var err error
		if i.Meanings, err = stateMeanings(i.Versions(), c.Meanings); err != nil {
			return i, err
		}
	}
	o := Options{Schema: i.stored(), Capacity: i.Capacity, Durability: i.Durability, Layout: i.Layout,
		SyncEvery: i.SyncEvery, Retention: i.Retention, Backlog: i.Backlog, Journals: i.Journals}
	if i.Durability == Replicated && c.Durability == nil {
		o.replica = &i.ID
	}
	if i.Evidence = i.Evidence || c.Evidence; i.Evidence {
		if err := i.CheckEvidence(); err != nil {
			return i, err
		}
	}
	return i, errors.Join(o.validate(), i.Compaction.CheckSettings(i.Retention, i.Tier))
}

// unproven are the sealed files that were not known to be on disk when they got
// their names.
func (s *Stream) unproven() []*segment.File {
	var out []*segment.File
	for _, f := range s.versions.present.Load().files {
		if f.Header().Flags&segment.FlagDurable == 0 {
			out = append(out, f.File)
		}
	}
	return out
}
