package stream

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
)

// Retain drops the sealed segments that the policy chooses, whole, and returns
// them. The active segment stays. Their numbers are in drops.json, on disk,
// before a file is unlinked; numbers go on as if nothing had happened. Space is
// back when it returns, but for files that snapshots hold: these go when the
// last of them is closed. With dryRun it only returns what it would drop.
// Appends go on meanwhile. After an error nothing is dropped, or the rest of it
// at the next Open. What consumers hold (Consumer.Hold) is kept, and so are
// the snapshots that a replay keeps in the stream.
//
// On Windows, a file that a Reader has mapped stays until that reader takes its next snapshot or is closed.
//
// It waits for segments that are full, or were ended by Seal, to be sealed: they count. If
// one can't be, on a full disk say, what is sealed is dropped.
func (s *Stream) Retain(p retention.Policy, dryRun bool) ([]retention.Dropped, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	if err := s.Info().Compaction.CheckSettings(p, ""); err != nil {
		return nil, err
	}
	if err := s.awaitSealer(); err != nil {
		return nil, err
	}
	if s.Info().Tier != "" {
		return s.retainTiered(p, dryRun)
	}
	if dryRun {
		return s.retain(p, true, nil)
	}
	return s.carryAndRetain(p)
}

// carryAndRetain drops after storing the checkpoints. A full disk can take several rounds.
func (s *Stream) carryAndRetain(p retention.Policy) (dropped []retention.Dropped, _ error) {
	for {
		isAll, err := s.state.carry(s, p)
		if err != nil {
			return dropped, err
		}
		more, err := s.retain(p, false, nil)
		dropped = append(dropped, more...)
		if err != nil || isAll || len(more) == 0 {
			return dropped, err
		}
	}
}

// awaitSealer waits until all full segments are sealed, or one can't be.
func (s *Stream) awaitSealer() error {
	s.mu.Lock()
	if err := s.usable(); err != nil {
		s.mu.Unlock()
		return err
	}
	end := s.appended
	if s.active != nil {
		end = s.active.first
	}
	if s.commit { // a Commit segment is sealed when it is durable
		if err := s.awaitAndUnlock(end); err != nil {
			return err
		}
		s.mu.Lock()
	}
	defer s.mu.Unlock()
	_ = s.drainLocked(end) // its error is in Stats and an event
	return s.usable()
}

// retain is Retain of what is sealed now; on a tiered stream, of what sure has.
func (s *Stream) retain(p retention.Policy, dryRun bool, sure []retention.Dropped) ([]retention.Dropped, error) {
	s.obsoleteFiles.asked.Lock()
	defer s.obsoleteFiles.asked.Unlock()
	s.obsoleteFiles.using.Lock()
	defer s.obsoleteFiles.using.Unlock()
	dropped, err := s.retainInTurn(p, dryRun, sure)
	if err != nil || dryRun {
		return dropped, err
	}
	return dropped, s.obsoleteFiles.deleteAside()
}

// retainInTurn is retain without the unlinking, for a caller that holds obsoleteFiles.using.
func (s *Stream) retainInTurn(p retention.Policy, dryRun bool, sure []retention.Dropped) ([]retention.Dropped, error) {
	chosen, at, err := s.choose(p)
	if err != nil {
		return nil, err
	}
	chosen, readers, err := s.unheld(chosen)
	if err != nil {
		return nil, err
	}
	if !dryRun {
		chosen = s.state.covered(s, s.confirmed(chosen, sure))
	}
	if dryRun || len(chosen) == 0 {
		return chosen, nil
	}
	if err := s.checkChosen(chosen); err != nil {
		return nil, err
	}
	tiered := s.Info().Tier != ""
	done, err := s.beginAction(dropAction(chosen, tiered))
	if err != nil {
		return nil, err
	}
	err = s.drop(chosen, tiered, at)
	if done(err); err != nil {
		return nil, err
	}
	s.emit(dropEvent(chosen))
	if len(readers) > 0 {
		s.noteUnread(chosen, readers)
	}
	return chosen, nil
}

// dropEvent reports segments that have been dropped.
func dropEvent(dropped []retention.Dropped) Event {
	e := Event{Kind: EventRetained, From: Seq(dropped[0].First), To: Seq(dropped[len(dropped)-1].End)}
	var rules []string
	for _, d := range dropped {
		e.Records += d.Records()
		if !slices.Contains(rules, d.Reason) {
			rules = append(rules, d.Reason)
		}
	}
	e.Rule = strings.Join(rules, ",")
	return e
}

// choose returns the sealed segments that a policy selects, held or not, and the time to record for their drop.
func (s *Stream) choose(p retention.Policy) (chosen []retention.Dropped, at time.Time, err error) {
	s.mu.Lock()
	if err := s.usable(); err != nil {
		s.mu.Unlock()
		return nil, at, err
	}
	facts, total := s.facts()
	at = s.dropTimeLocked()
	s.mu.Unlock()
	if p.Consumed {
		if total.Consumed, _, _, err = s.slowest(false); err != nil {
			return nil, at, err
		}
	}
	chosen, err = s.sparingSnapshots(p.Select(facts, total, s.now(), s.view.schema.Unit()))
	return chosen, at, err
}

// unheld takes out of a choice what consumers hold, and reports it as an event.
func (s *Stream) unheld(chosen []retention.Dropped) ([]retention.Dropped, []ConsumerInfo, error) {
	if len(chosen) == 0 {
		return nil, nil, nil
	}
	cs, err := s.listConsumers()
	if err != nil {
		return nil, nil, err
	}
	from, name, ok := held(cs)
	if !ok {
		return chosen, cs, nil
	}
	keep := slices.DeleteFunc(slices.Clone(chosen), func(d retention.Dropped) bool { return d.End > from })
	if n := len(chosen) - len(keep); n > 0 {
		s.emit(Event{Kind: EventHeld, From: Seq(from), To: Seq(chosen[len(chosen)-1].End),
			Err: fmt.Errorf("consumer %s holds %d segments that retention would drop", name, n)})
	}
	return keep, cs, nil
}

// facts are what policies decide by. Under mu.
func (s *Stream) facts() ([]retention.Segment, retention.Totals) {
	segs := make([]retention.Segment, 0, len(s.versions.files()))
	var total retention.Totals
	for _, f := range s.versions.files() {
		h := f.Header()
		segs = append(segs, retention.Segment{First: h.First, End: h.End(),
			MinTime: h.MinTime, MaxTime: h.MaxTime,
			SealedAt: h.SealedAt, Bytes: f.Size()})
		total.Records += h.Count
		total.Bytes += f.Size()
	}
	for _, m := range s.live {
		total.Records += uint64(m.n)
		total.Bytes += int64(m.n * s.width)
	}
	return segs, total
}

// drop names the segments in drops.json and removes them from the current version.
func (s *Stream) drop(chosen []retention.Dropped, tiered bool, at time.Time) error {
	err := s.keys.saveInTurn(chosen, at)
	if !errors.Is(err, ErrNoSpace) {
		return s.recordDrop(chosen, tiered, at, err)
	}
	// The disk is full. The reserve has room for the keys of one segment, whose file then makes room for the next.
	for i := range chosen {
		one := chosen[i : i+1]
		err := withReserve(s.fsys, s.dir, func() error { return s.keys.saveInTurn(one, at) })
		if err := s.recordDrop(one, tiered, at, err); err != nil {
			return err
		}
		if err := s.obsoleteFiles.deleteAll(); err != nil {
			return err
		}
	}
	return nil
}

// recordDrop is the rest of drop, after saving the keys has ended with unsaved. Retention is the remedy for a full disk
// and for a damaged segment, so as a last resort neither stops it.
func (s *Stream) recordDrop(chosen []retention.Dropped, tiered bool, at time.Time, unsaved error) error {
	keysLost := errors.Is(unsaved, ErrNoSpace) || errors.Is(unsaved, ErrCorrupt) || errors.Is(unsaved, ErrFault)
	if keysLost {
		s.emit(Event{Kind: EventRetained, Err: fmt.Errorf("the unique keys of dropped records are lost: %w", unsaved)})
	} else if unsaved != nil {
		return unsaved
	}
	s.mu.Lock()
	drops, why := s.drops, dropReason(tiered)
	s.mu.Unlock()
	drops, chosen = s.withoutStrayTimes(drops, chosen, at)
	drops.Kept = drops.Kept || statefile.Exists(s.fsys, s.dir) // a cluster writes the file without the engine
	gone := make(map[uint64]bool)
	for _, d := range chosen {
		drops = drops.Add(metafile.Drop{From: d.First, To: d.End, Reason: why + ": " + d.Reason, At: at,
			MaxTime: d.MaxTime, KeysLost: keysLost})
		gone[d.First] = true
	}
	return s.replaceDrops(drops, gone)
}

// replaceDrops writes drops.json, and retires the segments that begin at the numbers in gone.
func (s *Stream) replaceDrops(drops metafile.Drops, gone map[uint64]bool) error {
	err := saveDrops(s.fsys, s.dir, drops)
	_, final := errors.AsType[*disk.SyncDirError](err)
	if err != nil && !final {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if final {
		s.poison(err)
		return s.fail
	}
	s.drops = drops
	s.showChange()
	old := s.versions.files()
	files := make([]sealed, 0, len(old)-len(gone))
	var out []obsolete
	for _, f := range old {
		if !gone[f.Header().First] {
			files = append(files, f)
			continue
		}
		out = append(out, obsolete{born: f.born, free: func() { s.obsoleteFiles.add(f.File) }})
	}
	s.unsyncedFiles = slices.DeleteFunc(s.unsyncedFiles,
		func(f *segment.File) bool { return gone[f.Header().First] })
	s.show(files, out...)
	s.indexer.noteChange()
	return nil
}

// lowDiskBelow returns the free space below which a disk is low: room for a few segments.
func lowDiskBelow(info Info) int64 {
	return 4 * int64(info.Capacity) * int64(info.Versions().Newest().Stored.Width())
}

// applyPolicyLocked applies the standing policy. Under mu, which it releases meanwhile. Unless a caller
// waits, or the next segment may need the space, it leaves the files to obsoleteFiles.run.
func (s *Stream) applyPolicyLocked(isAwaited bool) {
	signed, least := s.info.Evidence, lowDiskBelow(s.info)
	s.mu.Unlock()
	defer s.mu.Lock()
	isLow := s.checkRoom(least)
	how := unlinkLater
	if isAwaited || isLow {
		how = unlinkAtOnce
	}
	s.compactor.wake()
	if !signed {
		if isAwaited && !s.retainer.maintenance { // the sealer leaves that to the retainer's job
			_, _ = s.state.carry(s, s.retainer.ownPolicy()) // a failure is an event
		}
		s.retainer.applyUnasked(s, how)
	} else if e := s.attached.signer.current.Load(); e != nil {
		(*e).Sealed() // it applies the policy after its checkpoint, so the sealer does not wait for that
	}
}
