package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// opReach asks a node whether it finds a stream's uploaded records in the bucket.
const opReach = "tier-reach"

// quorumReaches fails unless a quorum of the voters finds the records below end in the bucket. A path
// or an endpoint may lead to a different place on each machine. A drop would then leave the only
// copy of the records on the leader's. The caller has checked this node.
func (j *tierJob) quorumReaches(ctx context.Context, end uint64) error {
	var voters []uint64
	err := j.inState(ctx, func(s *state.State, _ *state.Stream) { voters = slices.Clone(s.Members.Conf.Voters) })
	if err != nil {
		return err
	}
	q := question{Op: opReach, Reach: &reachQuestion{j.l.name, j.l.id, j.l.tier.Generation, end}}
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error, len(voters))
	for _, node := range voters {
		asking.Go(func() { results <- j.owner.askReach(ctx, node, q) })
	}
	missing := len(voters)/2 + 1
	for range voters {
		if failure := <-results; failure != nil {
			err = errors.Join(err, failure)
		} else if missing--; missing == 0 {
			return nil
		}
	}
	return fmt.Errorf("no quorum of nodes finds the records of %s in the bucket: %w", j.l.name, err)
}

type reachQuestion struct {
	Stream     string   `json:"stream"`
	ID         [16]byte `json:"id"`
	Generation uint64   `json:"generation"`
	Below      uint64   `json:"below"`
}

func (t *tiering) askReach(ctx context.Context, node uint64, q question) error {
	if node == t.node.ID() {
		return nil
	}
	b := replica.Buffer{Limit: tierResponseMax}
	err := t.node.call(ctx, node, q, &b)
	if err == nil {
		_, err = decodeResponse(b.Bytes())
	}
	if err != nil {
		return fmt.Errorf("node %d: %w", node, err)
	}
	return nil
}

// reaches answers opReach.
func (t *tiering) reaches(ctx context.Context, q *reachQuestion) error {
	if q == nil {
		return errors.New("no stream is named")
	}
	if err := t.node.Barrier(ctx); err != nil {
		return err
	}
	e, err := t.node.current(ctx)
	if err != nil {
		return err
	}
	l := e.catalog.find(q.Stream)
	switch {
	case l == nil || l.id != q.ID:
		return fmt.Errorf("%w: %s", stream.ErrNotFound, q.Stream)
	case l.tier.Generation != q.Generation:
		return state.ErrTierChanged
	}
	j, err := t.job(e, l)
	if err != nil {
		return err
	}
	target := j.target()
	target.Uploaded = q.Below
	return j.bucket.Check(ctx, target)
}

// inBucket returns the chosen segments that both the log and the bucket confirm as uploaded.
func (t *tiering) inBucket(ctx context.Context, e *engine, l *listed,
	chosen []retention.Dropped) ([]retention.Dropped, error) {
	j, err := t.job(e, l)
	if err != nil {
		return nil, err
	}
	target := j.target()
	chosen = slices.DeleteFunc(chosen, func(d retention.Dropped) bool { return d.End > target.Uploaded })
	if len(chosen) == 0 {
		return nil, nil
	}
	if chosen, err = j.bucket.Confirm(ctx, target, chosen); err == nil && len(chosen) > 0 {
		err = j.quorumReaches(ctx, chosen[len(chosen)-1].End)
	}
	if err != nil {
		return nil, fmt.Errorf("nothing is dropped that the bucket has not confirmed: %w", err)
	}
	return chosen, nil
}
