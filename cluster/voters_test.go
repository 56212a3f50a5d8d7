package cluster

import (
	"errors"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

// standBy adds nodes that vote when they are told to.
func (b *bench) standBy(n int) {
	for range n {
		b.addNode(JoinOptions{Learner: true})
	}
}

// setVoters has whoever leads make a change, as often as it takes.
func (b *bench) setVoters(ids ...uint64) {
	b.t.Helper()
	for {
		err := b.leader().SetVoters(b.ctx, ids...)
		if err == nil {
			return
		}
		if b.ctx.Err() != nil || !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrUnknown) && !errors.Is(err, ErrClosed) {
			b.t.Fatalf("voters %v: %v", ids, err)
		}
	}
}

func (b *bench) voters() []uint64 { return b.leader().members().Conf.Voters }

// TestSetVoters: three nodes become five, and three others are left of them, each in one step while
// appends go on. Those that left stop, and say why.
func TestSetVoters(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 10)
	b.standBy(2)
	if got := b.voters(); len(got) != 3 {
		t.Errorf("%v vote, and two of them weren't told to", got)
	}
	b.setVoters(1, 2, 3, 4, 5)
	if got := b.voters(); len(got) != 5 {
		t.Errorf("%v vote", got)
	}
	next = b.fill("orders", next, &number, 10)
	if err := b.leader().SetVoters(b.ctx, 1, 2, 9); !errors.Is(err, ErrMember) {
		t.Errorf("a node that isn't there votes: %v", err)
	}
	b.setVoters(3, 4, 5) // the leader is one of those that go
	for i := range 2 {
		b.await("the node hears that it was removed", func() bool { return errors.Is(b.nodes[i].Err(), ErrRemoved) })
		b.stop(i)
	}
	next = b.fill("orders", next, &number, 10)
	b.check("orders", next)
	if got := b.leader().Status().Members; len(got) != 3 {
		t.Errorf("%+v are left", got)
	}
}

// TestReplace: a node that joins in the place of a lost one votes when that doesn't any more.
func TestReplace(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 10)
	b.stop(1)
	if _, err := joinOn(b.ctx, b.fs(0), b.root+"/x", JoinOptions{Members: []string{b.addr[0]}, Replaces: 9},
		Options{Listen: "127.0.0.1:0"}); err == nil {
		t.Error("a node that isn't there is replaced")
	}
	b.addNode(JoinOptions{Replaces: 2})
	b.await("the new node votes", func() bool { return slices.Equal(slices.Sorted(slices.Values(b.voters())), []uint64{1, 3, 4}) })
	next = b.fill("orders", next, &number, 10)
	b.check("orders", next)
}

// TestVotersInterrupted: all nodes are killed at each point of a change of the voters, or the one that
// leads is: the change is finished, or has never been, and nothing is lost.
func TestVotersInterrupted(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 5)
	b.standBy(2)
	restart := func() {
		for i := range b.nodes {
			b.stop(i)
		}
		for i := range b.nodes {
			b.start(i)
		}
	}
	b.o.staysJoint = true // nobody finishes what is begun
	restart()
	all := []uint64{1, 2, 3, 4, 5}
	lead := b.leader()
	begun := make(chan error, 1)
	begin := func(n *Node) { begun <- n.SetVoters(b.ctx, all...) }
	go begin(lead)
	b.await("the change has begun", func() bool {
		if len(begun) > 0 { // an election came between
			b.equal(<-begun != nil, true)
			lead = b.leader()
			go begin(lead)
		}
		return b.leader().members().Conf.Joint()
	})
	next = b.fill("orders", next, &number, 5) // with both majorities
	for _, m := range b.leader().Status().Members {
		if m.Voter != (m.ID <= 3) {
			t.Errorf("node %d: a voter: %v, and the change hasn't ended", m.ID, m.Voter)
		}
	}
	b.stop(slices.Index(b.nodes, lead))
	if err := <-begun; err == nil {
		t.Error("the change is finished, and nobody did that")
	}
	next = b.fill("orders", next, &number, 5)
	if !b.leader().members().Conf.Joint() {
		t.Error("the next leader doesn't know of the change")
	}
	b.o.staysJoint = false
	restart()
	b.await("the change is finished", func() bool { return !b.leader().members().Conf.Joint() })
	if got := slices.Sorted(slices.Values(b.voters())); !slices.Equal(got, all) {
		t.Errorf("%v vote", got)
	}
	for try := range 3 { // at a point of chance
		lead, done := b.leader(), make(chan error, 1)
		want := [][]uint64{{1, 2, 3, 4}, {2, 3, 4}, {3, 4}}[try]
		go func() { done <- lead.SetVoters(b.ctx, want...) }()
		time.Sleep(time.Duration(try) * 7 * time.Millisecond)
		if i := slices.Index(b.nodes, lead); slices.Contains(want, lead.id.Node) {
			b.stop(i)
			<-done
			b.start(i)
		}
		b.setVoters(want...)
		next = b.fill("orders", next, &number, 3)
		for i, n := range b.nodes {
			if n != nil && !slices.Contains(want, uint64(i)+1) {
				b.await("the node hears that it was removed", func() bool { return errors.Is(n.Err(), ErrRemoved) })
				b.stop(i)
			}
		}
	}
	b.check("orders", next)
}
