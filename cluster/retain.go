package cluster

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// retainEvery is how often the leader applies standing policies, in beats of tend.
const retainEvery = 32

// CheckRetention returns stream.ErrOption for a policy that SetRetention would refuse: one with rules that nodes
// would not agree about.
func CheckRetention(p retention.Policy) error {
	if err := p.Validate(); err != nil {
		return fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	if p.MaxWriteAge > 0 {
		return fmt.Errorf("%w: a replicated stream does not support retention by write time", stream.ErrOption)
	}
	return nil
}

// SetRetention sets a stream's standing policy on all nodes. The leader applies it now and then.
// MaxWriteAge is refused. Errors: ErrNotLeader, ErrBusy, ErrUnknown,
// stream.ErrOption, stream.ErrNotFound. principal is as in Alter.
func (n *Node) SetRetention(ctx context.Context, name string, p retention.Policy, principal string) error {
	if err := CheckRetention(p); err != nil {
		return err
	}
	return n.each(ctx, name, func(e *engine, l *listed) error {
		unlock, err := l.retaining.lock(ctx)
		if err != nil {
			return err
		}
		defer unlock()
		return e.keepers.alter(ctx, l.name, principal, stream.Change{Retention: &p},
			command.Command{Kind: command.Policy, Stream: l.number}, p)
	})
}

// Retention returns the policy in force, as far as this node has applied the log. For a set it is
// that of the first partition. It does not wait. Errors: stream.ErrNotFound, and ErrBusy while
// a starting node fetches its streams.
func (n *Node) Retention(name string) (retention.Policy, error) {
	e := n.newest()
	if e == nil {
		return retention.Policy{}, fmt.Errorf("%w: the node is fetching its streams", ErrBusy)
	}
	l := e.catalog.lookup(name)
	if l == nil {
		return retention.Policy{}, missing(name, false)
	}
	p := l.policy
	if p.BeforeTime != nil {
		p.BeforeTime = new(*p.BeforeTime) // the caller must not reach the replicated state
	}
	return p, nil
}

// Retain drops the sealed segments that a policy chooses, whole, on all nodes, and returns them:
// see stream.Retain. The leader chooses, by its clock. Of a tiered stream it drops only what the bucket
// has. Errors: those of SetRetention; some
// segments may be dropped then. principal is as in Alter.
func (n *Node) Retain(ctx context.Context, name string, p retention.Policy, dryRun bool,
	principal string) ([]retention.Dropped, error) {
	if err := CheckRetention(p); err != nil {
		return nil, err
	}
	var all []retention.Dropped
	err := n.each(ctx, name, func(e *engine, l *listed) error {
		dropped, err := e.retainOne(ctx, l, retainRequest{policy: p, dryRun: dryRun, principal: principal})
		all = append(all, dropped...)
		return err
	})
	return all, err
}

// A retainRequest is one run of retention on a plain stream or a partition.
type retainRequest struct {
	policy    retention.Policy
	dryRun    bool
	principal string
	standing  bool // the policy is the stream's own, and counts only while it still is
}

// applyPolicy applies the standing policy of l. A new leader may have listed l before it had applied its whole log.
func (e *engine) applyPolicy(ctx context.Context, l *listed) error {
	_, err := e.retainOne(ctx, l, retainRequest{policy: l.policy, standing: true})
	return err
}

func (e *engine) retainOne(ctx context.Context, l *listed, r retainRequest) ([]retention.Dropped, error) {
	name := l.name
	st := e.store.Stream(l.number)
	if st == nil {
		return nil, fmt.Errorf("%w: %s", stream.ErrNotFound, name)
	}
	chosen, err := e.chooseDrops(ctx, l, st, r)
	if err == nil && l.tier.Settings != "" {
		chosen, err = e.confirmDrops(ctx, l, st, r, chosen)
	}
	if err != nil {
		return nil, err
	}
	if r.dryRun || len(chosen) == 0 {
		return chosen, nil
	}
	if l.tier.Settings == "" { // otherwise the records end when they expire
		if r.standing && time.Now().Before(e.n.kept.failuresOf(l.id).retry) {
			return nil, nil
		}
		if _, err := e.n.kept.carry(ctx, e, l, rangesOf(chosen)); err != nil {
			return nil, err
		}
	}
	st.Replica().SaveKeysAhead(chosen) // in the applier, this would delay every stream's appends
	return e.logDrops(ctx, l, st, r, chosen)
}

// logDrops drops those of the chosen segments that the run would still choose. While it waited for the bucket and the
// keys, the policy may have been replaced, or another run may have dropped some.
func (e *engine) logDrops(ctx context.Context, l *listed, st *stream.Stream, r retainRequest,
	chosen []retention.Dropped) ([]retention.Dropped, error) {
	unlock, err := l.retaining.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	again, err := e.chooseDrops(ctx, l, st, r)
	if err != nil {
		return nil, err
	}
	due := make(map[uint64]bool, len(again))
	for _, d := range again {
		due[d.First] = true
	}
	chosen = slices.DeleteFunc(chosen, func(d retention.Dropped) bool { return !due[d.First] })
	for i := 0; i < len(chosen); {
		k := i + 1
		for k < len(chosen) && chosen[k].First == chosen[k-1].End && chosen[k].Reason == chosen[i].Reason {
			k++
		}
		err := e.keepers.drop(ctx, l, state.Dropped{From: chosen[i].First, To: chosen[k-1].End,
			Reason: chosen[i].Reason, Tier: l.tier.Active()}, r.principal)
		if err != nil {
			return chosen[:i], err
		}
		i = k
	}
	return chosen, nil
}

// chooseDrops returns the segments that a policy takes, and that no consumer holds.
func (e *engine) chooseDrops(ctx context.Context, l *listed, st *stream.Stream,
	r retainRequest) ([]retention.Dropped, error) {
	if now, _ := e.n.roles.get(); r.standing && !now.ready {
		return nil, nil // the rest of the log may replace the policy
	}
	// The state comes first, because the applier has then removed the files of earlier drops.
	var held, unconsumed uint64 // the consumers' files are out of date where a disk is full
	applies := false
	err := e.n.look(ctx, func(s *state.State) error {
		x := s.Stream(l.name)
		if x == nil {
			return missing(l.name, false)
		}
		held, unconsumed = x.Kept(false), x.Kept(true)
		applies = !r.standing || reflect.DeepEqual(x.Retention, r.policy)
		return nil
	})
	if err != nil || !applies {
		return nil, err
	}
	e.showConsumers()
	chosen, err := st.Retain(r.policy, true)
	return slices.DeleteFunc(chosen, func(d retention.Dropped) bool {
		awaitsConsumer := d.Reason == retention.ReasonConsumed && d.End > unconsumed
		return d.End > held || awaitsConsumer
	}), err
}

// confirmDrops returns the chosen segments that the bucket has. Another run may drop some meanwhile, whose files then
// cannot be compared with it. That is no failure.
func (e *engine) confirmDrops(ctx context.Context, l *listed, st *stream.Stream, r retainRequest,
	chosen []retention.Dropped) ([]retention.Dropped, error) {
	for len(chosen) > 0 {
		confirmed, failure := e.n.tiers.inBucket(ctx, e, l, slices.Clone(chosen))
		if failure == nil {
			return confirmed, nil
		}
		left, err := e.chooseDrops(ctx, l, st, r)
		end := chosen[len(chosen)-1].End
		left = slices.DeleteFunc(left, func(d retention.Dropped) bool { return d.End > end })
		if err != nil || len(left) >= len(chosen) {
			return nil, failure
		}
		chosen = left
	}
	return nil, nil
}

// retain applies the standing policies, if this node leads. A tiered stream's worker applies its own.
// It does either the streams with tamper evidence or the others.
func (e *engine) retain(evidence bool) {
	if !e.n.Leader().Here {
		return
	}
	due := e.catalog.where(func(l *listed) bool {
		return !l.policy.IsZero() && l.tier.Settings == "" && l.evidence.Enabled == evidence
	})
	for _, l := range due {
		err := e.n.each(e.ctx, l.name, func(e *engine, now *listed) error { return e.applyPolicy(e.ctx, now) })
		if err != nil && e.ctx.Err() == nil && !errors.Is(err, ErrNotLeader) {
			e.n.o.Logger.Warn("retention failed and will be retried", "stream", l.name, "err", err)
		}
	}
}

// Remove removes a stream with all its records from all nodes. A new one may have its name then.
// A set is removed atomically; removing one partition fails with stream.ErrOption.
// Errors: ErrNotLeader, ErrBusy, ErrUnknown, stream.ErrNotFound.
func (n *Node) Remove(ctx context.Context, name string) error {
	e, st, err := n.lookup(ctx, name)
	if err != nil {
		return err
	}
	kind := command.Remove
	if st.name != name {
		kind = command.RemoveSet
	}
	if err := e.simple(ctx, name, command.Command{Kind: kind, Stream: st.number}); err != nil {
		return err
	}
	if st.tier.Settings != "" {
		n.tiers.recordRemovals(ctx, e, func(gone *state.Stream) bool { return gone.Group()[0].Number == st.number })
	}
	return nil
}

func rangesOf(segments []retention.Dropped) (ranges []stream.Range) {
	for _, d := range segments {
		ranges = append(ranges, stream.Range{From: stream.Seq(d.First), To: stream.Seq(d.End)})
	}
	return ranges
}
