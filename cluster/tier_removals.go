package cluster

import (
	"context"
	"errors"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/tierapi"
)

// recordRemovals tells the buckets of the removed streams that pick chooses, so that a restore leaves those out. The
// state keeps every removed stream, so each leader makes up for what an earlier one could not do.
func (t *tiering) recordRemovals(ctx context.Context, e *engine, pick func(*state.Stream) bool) {
	remover, ok := t.o.Tier.(tierapi.Remover)
	if !ok || !t.node.Leader().Here {
		return
	}
	var due []state.Definition
	settings := make(map[string]string)          // by stream ID
	_ = e.look(ctx, func(s *state.State) error { // after a failure, the next turn looks again
		for _, st := range s.Streams() {
			if st.Removed && st.Tier.Settings != "" && pick(st) {
				due, settings[st.ID] = append(due, st.Definition), st.Tier.Settings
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
