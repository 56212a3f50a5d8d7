package cluster

import (
	"errors"
	"strings"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/stream"
)

// TestCount: a batch has as many records as its sender counts.
func TestCount(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	r := n.AppendAll(b.ctx, "orders",
		[]Batch{{Records: records(0, 2), Count: 3}, {Records: records(0, 2), Count: 2}}, 0)
	if !errors.Is(r[0].Err, stream.ErrBatchSize) || r[1].Err != nil || r[1].First != 0 {
		t.Errorf("%+v", r)
	}
}

// TestQuestionLimits: what another node asks, and what it wants logged, is bounded.
func TestQuestionLimits(t *testing.T) {
	t.Parallel()
	member := state.Member{Address: "127.0.0.1:1", Token: "x"}
	long := member
	long.Service = strings.Repeat("x", nameMax+1)
	for _, c := range []struct {
		q  question
		ok bool
	}{
		{question{Op: opJoin, Member: member}, true},
		{question{Op: opJoin, Member: long}, false},
		{question{Op: opMove}, false},
		{question{Op: opRows, From: 1, To: 5}, true},
		{question{Op: opRows, From: 5, To: 5}, false},
		{question{Op: opRows, To: 1 << 40}, false},
	} {
		if err := c.q.check(); (err == nil) != c.ok {
			t.Errorf("%+v: %v", c.q, err)
		}
	}
}
