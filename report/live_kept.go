package report

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"weak"

	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A drop changes no row, so a view continues after it. But the ordinary query then knows less about the records that
// come later, and about those that have come during the drop:
//
//	due for the drop | retained | the checkpoint has seen these | the view has taken these | new
//
// The view gives the query's rows, so it takes the same checkpoint, and looks at the unseen records again.

// rebase continues the view after a drop, or after another change of the checkpoints. With errAhead it has changed
// nothing, and needs newer snapshots.
func (v *liveView) rebase(ctx context.Context, r *liveRead, views []*View) error {
	k := new(keptStreams)
	defer k.closeStates()
	states := make([]os.FileInfo, len(views))
	for i, view := range views {
		states[i] = stateFileOf(r.sources[i]) // first, so that a later change shows
		if err := k.add(ctx, r.sources[i], view); err != nil {
			return err
		}
		if !v.streams[i].onlyLoses(view) {
			return query.ErrNotLive
		}
	}
	var ofOrders, ofPositions statefile.Checkpoint
	var errOrders, errPositions error
	if v.orders != nil {
		ofOrders, errOrders = k.baseOf(ordersQuery.Name, Args{})
	}
	if v.positions != nil {
		ofPositions, errPositions = k.baseOf(positionsQuery.Name, r.decidingArgs())
	}
	if err := errors.Join(errOrders, errPositions); err != nil {
		return err
	}
	if v.positions != nil {
		if err := v.positions.rebase(ctx, views[0], v.streams[0].ends(), ofPositions); err != nil {
			return err
		}
	}
	if v.orders != nil {
		if err := v.rebaseOrders(ctx, views, states[0], ofOrders, ofPositions); err != nil {
			return err
		}
	}
	for i, s := range v.streams {
		s.state = states[i]
		for partition, snap := range views[i].Snapshots {
			s.partitions[partition].gone = goneFrom(snap)
		}
	}
	return nil
}

// onlyLoses reports whether a view differs from the records so far only by drops of records that the stream has already
// taken.
func (s *liveStream) onlyLoses(v *View) bool {
	for i, snap := range v.Snapshots {
		gone := goneFrom(snap)
		for _, known := range s.partitions[i].gone {
			if !gone.Covers(known.From, known.To) {
				return false
			}
		}
		if endOfRanges(gone) > s.partitions[i].next.Seq {
			return false
		}
	}
	return !v.hasGap(isLoss)
}

// baseOf returns the checkpoint from which a query continues. It has no opening if the query needs none.
func (k *keptStreams) baseOf(name string, args Args) (statefile.Checkpoint, error) {
	c, _, unfit := k.newest(k.wanted(name, args))
	switch {
	case unfit != nil:
		return c, unfit
	case k.hasGaps() && !c.HasOpening(), k.hasAdopted(name) && !c.IsAdopted:
		return c, fmt.Errorf("%w: no checkpoint serves %s", query.ErrNotLive, name)
	}
	return c, nil
}

// seenBy returns the first record of each partition that a checkpoint has not seen. Without an opening, none matters.
func seenBy(c statefile.Checkpoint, v *View) []stream.Seq {
	seen := v.ends()
	for i, snap := range v.Snapshots {
		if c.HasOpening() {
			seen[i] = stream.Seq(partOf(c, snap).Seen)
		}
	}
	return seen
}

func (v *liveView) rebaseOrders(ctx context.Context, views []*View, state os.FileInfo,
	own, ofPositions statefile.Checkpoint) error {
	if own.IsAdopted || v.hasAdoptedOrders { // nothing tells a drop from another opening
		return query.ErrNotLive
	}
	var from *query.OrderCheckpoint
	if own.HasOpening() {
		var err error
		if from, err = v.bases.open(own, state, v.memory); err != nil {
			return err
		}
	}
	var seen [][]stream.Seq
	for _, view := range views {
		seen = append(seen, seenBy(own, view))
	}
	for i, end := range seenBy(ofPositions, views[0]) {
		seen[0][i] = min(seen[0][i], end)
	}
	return v.orders.Rebase(ctx, v.snapshotsOf(views), from, seen, v.fillWatcher())
}

// liveBases let the views of one stream share the orders of a checkpoint, which take longer to decode than all else.
type liveBases struct {
	mu   sync.Mutex
	last weak.Pointer[query.OrderCheckpoint]
	// These identify last.
	text  []byte
	stamp uint64
}

// open returns the orders of a checkpoint, which the caller must not change. state is the file of its first partition.
func (b *liveBases) open(c statefile.Checkpoint, state os.FileInfo,
	memory *query.Budget) (*query.OrderCheckpoint, error) {
	memory = memory.Step() // the view reserves what it keeps
	defer memory.Reset()
	text, err := openingIn(c, memory)
	if err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if last := b.last.Value(); last != nil && b.stamp == stampOf(state) && bytes.Equal(b.text, text) {
		return last, nil
	}
	saved, err := queries.Kept().OpenOrders(text, tablesOf(c), memory)
	if err == nil {
		b.last, b.text, b.stamp = weak.Make(saved), bytes.Clone(text), stampOf(state)
	}
	return saved, err
}

// rebase continues the positions, which have the records before some ends, from a new checkpoint.
func (l *livePositions) rebase(ctx context.Context, v *View, ends []stream.Seq, c statefile.Checkpoint) error {
	if c.IsAdopted || l.run.kept.isAdopted { // nothing tells a drop from another statement
		l.areAllStale = true
	}
	if l.areAllStale || !c.HasOpening() {
		return nil
	}
	l.opened = max(l.opened, c.Until)
	mayOutdate := query.Or(query.Lt("ts", c.Until), l.isFlagged)
	for i, seen := range seenBy(c, v) {
		unseen := query.From(v.Snapshots[i]).Seqs(seen, ends[i]).Where(mayOutdate).Limit(1)
		for _, err := range unseen.Rows(ctx, "ts") {
			if err != nil {
				return err
			}
			l.areAllStale = true
		}
	}
	for _, list := range l.byAccount { // the checkpoint may word a doubt in another way
		for _, p := range list {
			if p.isDoubted {
				l.outdate(p)
			}
		}
	}
	return l.fills.Rebase(ctx, v.Snapshots, ends)
}
