package cluster

import (
	"context"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/reading/codes"
	"example.com/ledger/retention"
)

// Any node may come to lead while a bucket is down, and must then know which codes the records there hold.
// So each keeps its own summary of them.

// summarize adds records that are about to leave this node's disk to the stream's summary. A failure is no reason
// to keep them, least of all on a full disk: completeSummaries makes up for it.
func (e *engine) summarize(st *state.Stream, d state.Dropped) {
	if d.Tier == 0 {
		return
	}
	leaving := []retention.Dropped{{Segment: retention.Segment{First: d.From, End: d.To}}}
	if err := codes.Summarize(e.ctx, e.store.Dir(st.Name), leaving, nil); err != nil {
		e.n.o.Logger.Warn(codes.Unsummarized, "stream", st.Name, "err", err)
	}
}

const (
	// summariesEvery is how often a node completes its summaries, in election timeouts.
	summariesEvery = 4
	// summaryPatience keeps one bucket from delaying the summaries of the others.
	summaryPatience = 10 * time.Second
)

// completeSummaries adds what left the disk without a summary, or before this node had the stream, from the lists
// in the buckets. A complete summary costs no request.
func (e *engine) completeSummaries(failed map[[16]byte]time.Time) {
	if e.n.o.Tier == nil {
		return
	}
	tiered := e.catalog.where(func(l *listed) bool {
		return l.tier.Settings != "" && l.tier.Uploaded > 0 && time.Since(failed[l.id]) > time.Minute
	})
	for _, l := range tiered {
		st := e.store.Stream(l.number)
		if st == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(e.ctx, summaryPatience)
		err := codes.Complete(ctx, st, e.n.tiers.readOptions(st).Remote)
		cancel()
		if err != nil && e.ctx.Err() == nil {
			failed[l.id] = time.Now()
			e.n.o.Logger.Warn(codes.Unsummarized, "stream", l.name, "err", err)
		}
	}
}
