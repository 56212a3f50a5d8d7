package cluster

import (
	"cmp"
	"context"
	"errors"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/remote/tierapi"
)

// recordRemovals tells the buckets of the removed streams that pick chooses, so that a restore leaves those out. The
// state keeps every removed stream, so each leader makes up for what an earlier one could not do. A stream
// without a bucket is recorded in that of the next stream with its name, which a restore could not prefer otherwise.
func (t *tiering) recordRemovals(ctx context.Context, e *engine, pick func(*state.Stream) bool) {
	remover, ok := t.o.Tier.(tierapi.Remover)
	if !ok || !t.node.Leader().Here {
		return
	}
	var due []state.Definition
	settings := make(map[string]string)          // by stream ID
	_ = e.look(ctx, func(s *state.State) error { // after a failure, the next turn looks again
		byName := make(map[string]string)
		for _, st := range s.Streams() {
			if !st.Removed {
				byName[setOf(st)] = st.Tier.Settings
			}
		}
		for _, st := range s.Streams() {
			bucket := cmp.Or(st.Tier.Settings, byName[setOf(st)])
			if st.Removed && bucket != "" && pick(st) {
				due, settings[st.ID] = append(due, st.Definition), bucket
			}
		}
		return nil
	})
	failed := make(map[string]bool) // by settings: one timeout for each bucket is enough
	for _, st := range due {
		recorded, tried := t.removals.Load(st.ID)
		if recorded == true || failed[settings[st.ID]] {
			continue
		}
		err := remover.RecordRemoval(ctx, settings[st.ID], t.cluster, st.ID)
		if errors.Is(err, context.Canceled) {
			return
		}
		t.removals.Store(st.ID, err == nil)
		failed[settings[st.ID]] = err != nil
		if err != nil && !tried {
			t.o.Logger.Warn("tier", "stream", st.Name, "err", err)
		}
	}
}

// retryRemovals is the engine's periodic call of recordRemovals.
func (t *tiering) retryRemovals(e *engine) {
	e.every(t.o.tierEvery, func() { t.recordRemovals(e.ctx, e, func(*state.Stream) bool { return true }) })
}
