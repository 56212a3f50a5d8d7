package stream

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// passRows is how many records a compaction pass reads at a time.
const passRows = 512

type baseBuilder struct {
	ctx  context.Context
	stop <-chan struct{} // closed by Stream.Close
	snap *Snapshot
	pass *compaction.Pass
	rows []byte
}

// buildBase writes a base file and makes it durable. The file is not part of the stream until commitBase. The caller
// holds compactor.passes.
func (c *compactor) buildBase(ctx context.Context, plan passPlan) (h basefile.Header, err error) {
	s := c.s
	info := s.Info()
	versions := info.Versions()
	rule, err := info.Compaction.rule(versions)
	if err == nil {
		err = rule.SetNulls(plan.nulls)
	}
	if err != nil {
		return h, err
	}
	if s.durableNow.Load() <= plan.horizon { // the first record after the compacted range must be durable too
		if err := s.Sync(); err != nil {
			return h, err
		}
	}
	version := versions.At(plan.horizon)
	snap, err := s.SnapshotWith(ReadOptions{Recheck: true, Schema: versions.Version(version).Stored})
	if err != nil {
		return h, err
	}
	defer func() { err = errors.Join(err, snap.Close()) }()
	first := snap.compactsFrom()
	b := &baseBuilder{ctx: ctx, stop: s.closing, snap: snap, pass: compaction.NewPass(rule, snap.s, first)}
	horizon, err := b.index(first, plan)
	if err != nil {
		return h, err
	}
	if versions.At(horizon) != version { // b.index hit its memory limit in an older schema version, so start again
		plan.horizon, b.pass = horizon, nil
		return c.buildBase(ctx, plan)
	}
	h = basefile.Header{ID: s.id, Tag: snap.s.Tag(s.id), Width: snap.s.Width(), From: first, Horizon: horizon}
	if old := snap.v.base; old != nil {
		h.From, h.Purge = old.From, old.Purge
		// A pass without new segments only removes expired tombstones. Always raise Purge in such a pass, so that the
		// checksum in the new file's name differs from the old checksum even if the pass removes nothing. That happens
		// when a newly declared null value has turned the oldest tombstone into a live record.
		if image, err := snap.baseImage(); err == nil && horizon == old.Horizon && image.OldestTombstone < plan.expired {
			h.Purge = min(max(h.Purge, image.OldestTombstone)+1, horizon)
		}
	}
	temp := basefile.Name(horizon, 0) + disk.TempSuffix
	if _, err := streamdir.Vacate(s.fsys, s.dir, temp, streamdir.Regular); err != nil {
		return h, err
	}
	err = disk.Make(s.fsys, filepath.Join(s.dir, temp), true, func(f disk.File) (err error) {
		h, err = b.write(basefile.NewWriter(f, h), first, plan.expired)
		return err
	})
	if err != nil {
		return h, err
	}
	return h, c.placeBase(temp, h.Name())
}

func (c *compactor) placeBase(temp, name string) error {
	s := c.s
	_, err := streamdir.Vacate(s.fsys, s.dir, name, streamdir.Regular)
	if err == nil {
		err = s.fsys.Rename(filepath.Join(s.dir, temp), filepath.Join(s.dir, name))
	}
	if err != nil {
		return errors.Join(err, s.fsys.Remove(filepath.Join(s.dir, temp)))
	}
	if err = disk.SyncNames(s.fsys, s.dir); err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.poison(err)
		return s.fail
	}
	return nil
}

func (b *baseBuilder) interrupted() error {
	select {
	case <-b.stop:
		return ErrClosed
	default:
		return b.ctx.Err()
	}
}

// index reads the keys of the segments to compact, and returns the sequence number at which the pass ends. That is
// plan.horizon, or less if the keys do not all fit in memory and plan.exact is false.
func (b *baseBuilder) index(first uint64, plan passPlan) (horizon uint64, _ error) {
	horizon = first
	for p, err := range b.snap.Parts(Seq(first), Seq(plan.horizon)) {
		if err != nil {
			return 0, err
		}
		if !p.complete() {
			break
		}
		if !plan.exact && !b.pass.Fits(p.Len()) {
			return horizon, nil
		}
		err := b.read(p, func(seq uint64) uint64 { return seq }, func(rows []byte) error {
			b.pass.Index(rows)
			return nil
		})
		if err != nil {
			return 0, err
		}
		horizon = uint64(p.End)
	}
	if horizon != plan.horizon {
		return 0, fmt.Errorf("%w: no sealed segment ends at %d", ErrRange, plan.horizon)
	}
	return horizon, nil
}

// read calls take(rows) with the rows of p, up to passRows at a time. Before each call, it skips ahead to next(seq),
// which must be the first wanted sequence number at or after seq.
func (b *baseBuilder) read(p Part, next func(seq uint64) uint64, take func(rows []byte) error) error {
	g, err := p.Acquire()
	if err != nil {
		return err
	}
	defer p.Release()
	for seq := next(uint64(p.First)); seq < uint64(p.End); {
		lo := int(seq - uint64(p.First))
		hi := min(lo+passRows, g.Len())
		if b.rows, err = g.Rows(b.rows[:0], lo, hi); err != nil {
			return err
		}
		disk.PaceMemory(len(b.rows))
		if err := errors.Join(b.interrupted(), take(b.rows)); err != nil {
			return err
		}
		seq = next(uint64(p.First) + uint64(hi))
	}
	return nil
}

// write runs the old base file and the new segments through the compaction pass, and writes the survivors to out.
func (b *baseBuilder) write(out *basefile.Writer, first, expired uint64) (basefile.Header, error) {
	b.pass.Start(out, expired)
	for rows, err := range b.snap.BaseRows(0, Seq(first)) {
		if err == nil {
			disk.PaceMemory(len(rows))
			err = errors.Join(b.interrupted(), b.pass.KeepOld(rows))
		}
		if err != nil {
			return basefile.Header{}, err
		}
	}
	for p, err := range b.snap.Parts(Seq(first), Seq(out.Header.Horizon)) {
		if err == nil {
			err = b.read(p, b.pass.NextSurvivor, b.pass.KeepNew)
		}
		if err != nil {
			return basefile.Header{}, err
		}
	}
	return out.Finish()
}

// commitBase records a finished base file in drops.json, and retires the files that it replaces. It returns the number
// of segments retired. The caller holds compactor.passes.
func (c *compactor) commitBase(h basefile.Header, at time.Time) (segments int, _ error) {
	s := c.s
	s.obsoleteFiles.using.Lock()
	defer s.obsoleteFiles.using.Unlock()
	s.mu.Lock()
	err, drops, settings := s.usable(), s.drops, s.info.Compaction.stored()
	s.mu.Unlock()
	gone := make(map[uint64]bool)
	for _, f := range s.versions.files() {
		if h.From <= f.first && f.end <= h.Horizon {
			gone[f.first] = true
		}
	}
	if err == nil {
		named := metafile.Base{From: h.From, Horizon: h.Horizon, Purge: h.Purge, Checksum: h.Checksum, Settings: settings}
		err = s.replaceDrops(drops.WithBase(named, at, settings.TombstoneLifetime), gone)
	}
	if err != nil {
		if !errors.Is(err, ErrPoisoned) { // keep the file after ErrPoisoned, because drops.json might name it
			err = errors.Join(err, s.fsys.Remove(filepath.Join(s.dir, h.Name())))
		}
		return 0, err
	}
	s.emit(Event{Kind: EventCompacted, From: Seq(h.From), To: Seq(h.Horizon), Bytes: h.Size()})
	return len(gone), s.obsoleteFiles.deleteAll()
}
