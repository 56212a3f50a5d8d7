package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// opBuilt tells the leader which base file a node has built.
const opBuilt = "built"

const (
	// passTimeout is how long the leader waits for a quorum to agree before it starts the pass again.
	passTimeout = 10 * time.Minute
	// passPoll is how often Compact checks whether a pass has ended.
	passPoll = 5 * time.Millisecond
)

// Compact compacts a stream, or each partition of a set, on all nodes: see stream.Stream.Compact. Every node
// builds the same base file. It returns when a quorum agrees on it and this node uses it. Errors: ErrNotLeader,
// ErrBusy, ErrUnknown, stream.ErrNotCompacted, stream.ErrNotFound.
func (n *Node) Compact(ctx context.Context, name string) (reports []stream.CompactReport, _ error) {
	err := n.each(ctx, name, func(e *engine, l *listed) error {
		report, err := e.compactNow(ctx, l)
		reports = append(reports, report)
		return err
	})
	return reports, err
}

// A passView is what the state says about a stream's compaction.
type passView struct {
	state.Passes
	kept   uint64 // the first record that a consumer holds, or the stream's end
	holder string
}

func (e *engine) viewPasses(ctx context.Context, number uint32) (v passView, _ error) {
	err := e.lookAt(ctx, number, func(_ *state.State, st *state.Stream) error {
		v = passView{Passes: st.Passes, kept: st.Kept(false)}
		for _, c := range st.Consumers {
			if c.Hold > 0 && max(c.Position, st.Next-min(st.Next, c.Hold)) == v.kept {
				v.holder = c.Name
			}
		}
		return nil
	})
	return v, err
}

func (e *engine) compactNow(ctx context.Context, l *listed) (report stream.CompactReport, _ error) {
	st := e.store.Stream(l.number)
	if st == nil {
		return report, fmt.Errorf("%w: %s", stream.ErrNotFound, l.name)
	}
	if st.Info().Compaction.IsZero() {
		return report, fmt.Errorf("%w: %s", stream.ErrNotCompacted, l.name)
	}
	before, segments, err := compactedPart(st)
	for end := uint64(st.Cursors().Appended); err == nil; {
		var v passView
		if v, err = e.awaitPass(ctx, l.number); err != nil {
			break
		}
		v.kept = min(v.kept, end)
		var started bool
		if started, report.HeldBy, err = e.startPass(ctx, l, v, false); errors.Is(err, state.ErrPassOutdated) {
			err = nil
			pause(ctx, passPoll)
		} else if !started {
			break
		}
	}
	if err != nil {
		return report, err
	}
	if report.Base, _, err = compactedPart(st); err == nil && report.Base != before {
		report.Passes, report.Removed = 1, report.Base.Removed()-before.Removed()
		report.Segments, _ = slices.BinarySearch(segments, report.Base.Horizon)
	}
	return report, err
}

// compactedPart returns a stream's base, and where its segments begin.
func compactedPart(st *stream.Stream) (base stream.Base, firsts []stream.Seq, _ error) {
	snap, err := st.Snapshot()
	if err != nil {
		return base, nil, err
	}
	base, err = snap.Base()
	segments, listErr := snap.Segments()
	for _, g := range segments {
		firsts = append(firsts, g.First)
	}
	return base, firsts, errors.Join(err, listErr, snap.Close())
}

// awaitPass waits until no pass of this leader is in progress.
func (e *engine) awaitPass(ctx context.Context, number uint32) (passView, error) {
	for {
		v, err := e.viewPasses(ctx, number)
		if err != nil || !e.awaits(v) {
			return v, err
		}
		if !e.n.Leader().Here {
			return v, e.n.leaderError()
		}
		pause(ctx, passPoll)
	}
}

// awaits reports whether a pass that this node started is in progress, and has not timed out.
func (e *engine) awaits(v passView) bool {
	return v.Running && v.Last.Leader == e.n.id.Node && time.Since(time.Unix(0, v.At)) < passTimeout
}

// startPass proposes a pass if there is one to run. heldBy names a consumer that limits it.
func (e *engine) startPass(ctx context.Context, l *listed, v passView,
	onlyIfDue bool) (started bool, heldBy string, _ error) {
	st := e.store.Stream(l.number)
	if st == nil {
		return false, "", fmt.Errorf("%w: %s", stream.ErrNotFound, l.name)
	}
	plan, ok, limited, err := st.Replica().PlanPass(v.kept, time.Now(), onlyIfDue)
	if limited {
		heldBy = v.holder
	}
	if ok && plan.Nulls != "" && e.n.level.Load() < state.LevelPassNulls {
		// An older release would take the nulls for numbers. So all nodes do, and no tombstone expires.
		plan.Nulls, plan.Expired, ok = "", 0, plan.Horizon > plan.After.Horizon
	}
	if !ok {
		return false, heldBy, err
	}
	err = e.simpleJSON(ctx, l.name, command.Command{Kind: command.Compact, Stream: l.number},
		state.Pass{Plan: plan, Leader: e.n.id.Node})
	return err == nil, heldBy, err
}

// compactLoop builds the base files of the passes in progress. On the leader it also starts those that are due.
func (e *engine) compactLoop() {
	tick := time.NewTicker(e.n.o.ElectionTimeout)
	defer tick.Stop()
	warned := map[uint32]time.Time{}
	for {
		select {
		case <-e.ctx.Done():
			return
		case <-tick.C:
		case <-e.toCompact:
		}
		for _, l := range e.catalog.compacted() {
			err := e.advancePass(l)
			if err == nil || e.ctx.Err() != nil || errors.Is(err, ErrNotLeader) || errors.Is(err, stream.ErrBusy) ||
				time.Since(warned[l.number]) < time.Minute {
				continue
			}
			warned[l.number] = time.Now()
			e.n.o.Logger.Warn("compaction failed and will be retried", "stream", l.name, "err", err)
		}
	}
}

func (e *engine) advancePass(l *listed) error {
	v, err := e.viewPasses(e.ctx, l.number)
	st := e.store.Stream(l.number)
	switch {
	case err != nil || st == nil:
		return err
	case e.n.Leader().Here && !e.awaits(v) && (v.Running || !l.compaction.Manual):
		_, _, err = e.startPass(e.ctx, l, v, !v.Running)
		return err
	case !v.Running || v.Reported(e.n.id.Node):
		return nil
	}
	id, err := st.Replica().StageBase(e.ctx, v.Last.Plan)
	if errors.Is(err, stream.ErrCorrupt) || errors.Is(err, stream.ErrFault) {
		e.checkBase(l.number) // a corrupt segment is replaced as usual
	}
	if errors.Is(err, stream.ErrRange) && st.Replica().BaseID() != v.Last.After {
		return nil // the pass has ended, or this node has fetched a later base
	}
	if err != nil {
		return err
	}
	built := state.Built{Node: e.n.id.Node, Pass: v.Started, Base: id}
	return e.tellLeader(question{Op: opBuilt, Number: l.number, Built: &built})
}

// checkBase reads a stream's base file and returns its size. If it is corrupt, the stream is fetched again.
func (e *engine) checkBase(number uint32) (size int64) {
	size, bad := e.store.CheckBase(number)
	if bad == nil {
		return size
	}
	if len(e.n.members().All) < 2 {
		e.n.o.Logger.Error("a base file is corrupt, and no other node has it", "err", bad)
		return 0
	}
	e.askRepair(bad)
	return 0
}

// scrubBases reads all base files, and returns how long that may take at the scrub rate.
func (e *engine) scrubBases() time.Duration {
	size := int64(0)
	for _, l := range e.catalog.compacted() {
		size += e.checkBase(l.number)
	}
	e.n.healed.scrubbed.Add(uint64(size))
	return time.Duration(float64(size) / float64(e.n.o.ScrubRate) * float64(time.Second))
}

// compacted returns the streams that are compacted by key.
func (c *catalog) compacted() []*listed {
	return c.where(func(l *listed) bool { return !l.compaction.IsZero() })
}

// passesIn returns the state of compaction of a stream that is being adopted.
func passesIn(fsys disk.FS, dir string) (state.Passes, error) {
	path := filepath.Join(dir, metafile.DropsFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return state.Passes{}, nil
	}
	if err != nil {
		return state.Passes{}, err
	}
	drops, err := metafile.DecodeDrops(path, b)
	return state.Passes{Base: compaction.IDOf(drops.Base)}, err
}
