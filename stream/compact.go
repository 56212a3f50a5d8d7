package stream

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// EventCompacted reports a compaction pass that replaced the records [From, To) with a base file of size Bytes. If Err
// is set, a background pass failed and will be retried.
const EventCompacted EventKind = "compacted"

// A CompactReport describes what Compact did, and the base file afterwards.
type CompactReport struct {
	Passes   int    `json:"passes"`   // 0 if there was nothing to do
	Segments int    `json:"segments"` // segments merged into the base file
	Removed  uint64 `json:"removed"`  // superseded records and expired tombstones
	Base     Base   `json:"base"`
	// HeldBy names the consumer whose hold kept segments from being compacted, if there is one.
	HeldBy string `json:"held_by,omitempty"`
}

// A compactor is the job that merges sealed segments into the base file.
type compactor struct {
	job

	passes sync.Mutex  // serializes compaction passes; lock it before obsoleteFiles.using
	base   *base       // guarded by Stream.mu; nil before the first pass
	staged *stagedBase // a replica's built but uncommitted base file, or nil; guarded by compactor.passes
}

type passPlan struct {
	nulls   string // the null values that the tombstone filter must recognize: see compaction.Plan
	horizon uint64
	expired uint64 // tombstones with a lower sequence number have expired, and are removed
	exact   bool   // compact all the way to horizon, even if the keys exceed the memory limit
}

// Compact merges the sealed segments into the base file, which keeps the newest record of each key and omits expired
// tombstones. It skips the newest sealed segment and the segments that a consumer holds. Appends continue, and open
// snapshots keep their records. If there is nothing to do, no file changes. Errors: ErrNotCompacted, ErrReplicated,
// ErrCorrupt, and ErrDropped if records were lost.
func (s *Stream) Compact(ctx context.Context) (CompactReport, error) {
	if s.Info().Compaction.IsZero() {
		return CompactReport{}, fmt.Errorf("%w: %s", ErrNotCompacted, s.dir)
	}
	if s.replica {
		return CompactReport{}, ErrReplicated
	}
	if err := s.awaitSealer(); err != nil {
		return CompactReport{}, err
	}
	report, err := s.compactor.compact(ctx, false)
	if err != nil {
		err = fmt.Errorf("ledger: compact %s: %w", s.dir, err)
	}
	return report, err
}

// compact runs compaction passes until it has merged all segments that were eligible at the time of the call.
func (c *compactor) compact(ctx context.Context, onlyIfDue bool) (report CompactReport, err error) {
	s := c.s
	c.passes.Lock()
	defer c.passes.Unlock()
	for end := s.published.Load(); ; report.Passes++ {
		limit, holder, err := c.heldFrom()
		if err != nil {
			return report, err
		}
		next, err := c.planPass(min(limit, end), s.now())
		if err != nil {
			return report, err
		}
		if report.Base = next.old; next.limited && limit < end {
			report.HeldBy = holder
		}
		if !next.useful || onlyIfDue && !next.due || report.Passes > 0 && next.horizon == uint64(next.old.Horizon) {
			return report, next.blocked
		}
		header, err := c.buildBase(ctx, next.passPlan)
		if err != nil {
			return report, err
		}
		segments, err := c.commitBase(header, s.now().UTC())
		if err != nil {
			return report, err
		}
		report.Segments += segments
		report.Removed += baseOf(header).Removed() - next.old.Removed()
	}
}

// heldFrom returns the lowest sequence number that a consumer holds (seqEnd if none does), and that consumer's name.
func (c *compactor) heldFrom() (from uint64, name string, err error) {
	list, err := c.s.listConsumers()
	from, name, ok := held(list)
	if !ok {
		from = seqEnd
	}
	return from, name, err
}

// A nextPass describes the largest compaction pass that is possible now.
type nextPass struct {
	passPlan
	old     Base
	bounded uint64 // the sequence number up to which the segments' keys are sure to fit in memory
	useful  bool   // the pass would change the base file
	due     bool   // the pass is worth its cost, so background compaction should run it
	limited bool   // the caller's limit has shortened the pass
	blocked error  // the error for the gap at which the pass stops, if any
}

// planPass plans a compaction pass that covers only records with sequence numbers below limit.
func (c *compactor) planPass(limit uint64, now time.Time) (next nextPass, err error) {
	s := c.s
	s.mu.Lock()
	err, named, settings := s.usable(), s.drops.Base, s.info.Compaction
	s.mu.Unlock()
	if err == nil && settings.lost() {
		err = errSettingsLost
	}
	if err != nil {
		return next, err
	}
	snap, err := s.Snapshot()
	if err != nil {
		return next, err
	}
	defer func() { err = errors.Join(err, snap.Close()) }()
	rule, err := settings.rule(snap.Versions())
	if err != nil {
		return next, err
	}
	next.horizon, next.nulls = snap.compactsFrom(), rule.Nulls(snap.Versions())
	expires := false
	if snap.v.base != nil {
		image, err := snap.baseImage()
		if err != nil {
			return next, err
		}
		next.old, next.expired = baseOf(image.Header), named.Expired(now, settings.TombstoneLifetime)
		expires = image.OldestTombstone < next.expired
	}
	first, bytes := next.horizon, int64(0)
	next.bounded = first
	for _, f := range snap.v.files[:max(0, len(snap.v.files)-1)] {
		if f.end <= first { // skip a segment that is already compacted, such as a lost file that was put back
			continue
		}
		if f.first != next.horizon {
			next.blocked = fmt.Errorf("a pass cannot cross missing records, which may have superseded others: %w",
				snap.missing(next.horizon, f.first))
			break
		}
		if next.limited = f.end > limit; next.limited {
			break
		}
		if f.first == first || f.end-first <= compaction.KeysMax {
			next.bounded = f.end
		}
		next.horizon, bytes = f.end, bytes+f.Size()
	}
	// A pass is due once the new segments exceed half the base file's size. That limits disk use during a pass (the old
	// and new base files, the segments and new appends) to three times the live data.
	next.useful, next.due = bytes > 0 || expires, bytes > next.old.Bytes/2 || expires && bytes == 0
	return next, nil
}

// compactsFrom returns the sequence number of the first record that compaction has not reached.
func (snap *Snapshot) compactsFrom() uint64 {
	if snap.v.base != nil {
		return snap.v.base.Horizon
	}
	return streamdir.Dropped(metafile.Drops{Ranges: snap.v.drops}).Skip(0) // a lost prefix is safe to skip
}

func baseOf(h basefile.Header) Base {
	return Base{
		From: Seq(h.From), Horizon: Seq(h.Horizon), Purge: Seq(h.Purge), Records: h.Count, Bytes: h.Size(),
		MinTime: h.MinTime, MaxTime: h.MaxTime,
	}
}

// run runs compaction passes as they become due, until the stream is closed. Before it returns, it
// waits for any running pass, so that Close does not unlock the directory during a pass.
func (c *compactor) run() {
	s := c.s
	settings := s.Info().Compaction
	if settings.IsZero() {
		return
	}
	defer func() {
		<-c.closing
		c.passes.Lock()
		defer c.passes.Unlock()
	}()
	var err error
	for !settings.Manual && !s.replica {
		if c.awaitTurn(err != nil) != nil {
			return
		}
		_, err = c.compact(context.Background(), true)
		if errors.Is(err, ErrClosed) || errors.Is(err, ErrPoisoned) {
			return
		}
		s.noteOutcome(jobCompact, failure(EventCompacted, "compaction failed and will be retried", err))
	}
}

// awaitTurn waits until the next pass may be due. After a failure, a seal does not end the wait.
func (c *compactor) awaitTurn(afterFailure bool) error {
	if afterFailure {
		return c.sleep(retainRetry)
	}
	_, err := c.next(time.After(retainInterval)) // even without a seal, tombstones can expire and holds can end
	return err
}
