package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// behindTries bounds the retries of a cut that another upload overtook.
const behindTries = 4

// withCut calls f with the stream as this node has applied it.
func (j *tierJob) withCut(ctx context.Context, f func(tierapi.Cut) error) error {
	for try := 1; ; try++ {
		c, err := j.cut(ctx)
		if err != nil {
			return err
		}
		err = f(c)
		_ = c.Snapshot.Close() // it was only read
		if try == behindTries || !errors.Is(err, tierapi.ErrBehind) {
			return err
		}
		if err := j.owner.node.Barrier(ctx); err != nil {
			return err
		}
		if _, err := j.e.store.SealedEnd(j.l.number); err != nil {
			return err
		}
	}
}

// inState calls f with the job's stream in the applier.
func (j *tierJob) inState(ctx context.Context, f func(*state.State, *state.Stream)) error {
	return j.e.lookAt(ctx, j.l.number, func(s *state.State, st *state.Stream) error {
		if st.Tier.Generation != j.l.tier.Generation {
			return state.ErrTierChanged
		}
		f(s, st)
		return nil
	})
}

func (j *tierJob) cut(ctx context.Context) (c tierapi.Cut, err error) {
	if err := j.e.keepers.requireEvidenceFiles(ctx, j.l); err != nil { // the bucket gets them from the directory
		return c, err
	}
	var sidecars func() ([]state.Sidecar, error)
	target, isStateAhead := j.target(), false
	err = j.inState(ctx, func(s *state.State, st *state.Stream) {
		c = tierapi.Cut{Target: target, Index: s.Index, End: st.Next, Retention: st.Retention,
			Producers: st.ProducersFile(), Previous: st.Tier.Previous, Sidecars: make(map[string][]byte)}
		for _, x := range st.Consumers {
			c.Consumers = append(c.Consumers, replica.ConsumerFile(st.ID, x))
		}
		sidecars, isStateAhead = st.LateFiles(), len(s.NotUploadedFor(st)) > 0
	})
	if err != nil {
		return c, err
	}
	files, err := sidecars()
	if err != nil {
		return c, err
	}
	for _, x := range files {
		c.Sidecars[x.Name] = x.Content
	}
	if isStateAhead { // the bucket keeps the earlier file
		delete(c.Sidecars, metafile.StateFile)
	}
	st := j.e.store.Stream(j.l.number)
	if st == nil {
		return c, fmt.Errorf("%w: %s", stream.ErrNotFound, j.l.name)
	}
	if err := j.e.health.diverged(j.l.number); err != nil {
		return c, fmt.Errorf("%s: %w", j.l.name, err)
	}
	c.Agreed = (&quorumPoll{j: j}).agreed
	c.ShipOther = j.shipOther
	c.Snapshot, err = st.Snapshot()
	return c, err
}

// A quorumPoll finds out whether a quorum has this node's sealed files.
type quorumPoll struct {
	j         *tierJob
	manifests map[uint64]replica.Manifest // by voter; fetched at most once
}

// agreed uses the checksums in the log. The state keeps a bounded number of them, so for a file
// that a quorum has reported and the state has forgotten, it asks the voters.
func (p *quorumPoll) agreed(ctx context.Context, h segment.Header) bool {
	var (
		sum      uint64
		known    bool
		voters   []uint64
		reported int
	)
	err := p.j.inState(ctx, func(s *state.State, st *state.Stream) {
		sum, known = st.Sum(h.First)
		voters = slices.Clone(s.Members.Conf.Voters)
		for _, node := range voters {
			if st.Reported(node) >= h.End() {
				reported++
			}
		}
	})
	if err != nil || known || reported <= len(voters)/2 {
		return known && sum == replica.SumOf(h)
	}
	same := 0
	for _, node := range voters {
		if p.has(ctx, node, h) {
			same++
		}
	}
	return same > len(voters)/2
}

func (p *quorumPoll) has(ctx context.Context, node uint64, h segment.Header) bool {
	n := p.j.owner.node
	if node == n.ID() {
		return true
	}
	m, asked := p.manifests[node]
	if !asked {
		m, _ = source{n, node}.Manifest(ctx, p.j.l.name) // a node that does not respond has no vote
		if p.manifests == nil {
			p.manifests = make(map[uint64]replica.Manifest)
		}
		p.manifests[node] = m
	}
	name := segment.Name(h.First)
	i := slices.IndexFunc(m.Files, func(f replica.ManifestFile) bool { return f.Name == name })
	return i >= 0 && bytes.Equal(m.Files[i].Head, h.Append(nil))
}
