package cluster

import (
	"errors"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

var sessionProducer = stream.ProducerID{7}

func sessionBench(t *testing.T, level uint32) *bench {
	b := newBenchWith(t, 3, nil, func(o *Options) { o.level = level })
	b.untilLeader(func(n *Node) error {
		err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders})
		if errors.Is(err, stream.ErrExists) { // by a try whose leader was replaced
			return nil
		}
		return err
	})
	for _, n := range b.nodes {
		b.is(n.Barrier(b.ctx), nil)
	}
	return b
}

// untilLeader calls f with the leader, again if that changes meanwhile.
func (b *bench) untilLeader(f func(*Node) error) {
	b.t.Helper()
	b.await("a leader responds", func() bool {
		err := f(b.leader())
		if errors.Is(err, ErrNotLeader) || errors.Is(err, ErrUnknown) {
			return false
		}
		b.is(err, nil)
		return true
	})
}

func (b *bench) session(n *Node, instance byte, takeover bool) (*Session, error) {
	return n.Pin("orders", [16]byte{}).OpenSession(b.ctx,
		SessionOptions{Producer: sessionProducer, Instance: [16]byte{instance}, Takeover: takeover})
}

// appendAs appends one batch as an instance that connects to the leader.
func (b *bench) appendAs(n *Node, instance byte, number uint64) error {
	s, err := b.session(n, instance, false)
	if err != nil {
		return err
	}
	defer s.Close()
	_, _, err = n.AppendWith(b.ctx, "orders", records(1, 1),
		AppendOptions{Producer: sessionProducer, Number: number, Session: s})
	return err
}

func TestTakeoverIsFinal(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := sessionBench(t, state.LevelMax)
	b.untilLeader(func(n *Node) error { return b.appendAs(n, 1, 1) })
	var old []*Session // the old instance is connected to every node
	for _, n := range b.nodes {
		s, err := b.session(n, 1, false)
		b.is(err, nil)
		old = append(old, s)
	}
	for i, n := range b.nodes {
		standby, err := b.session(n, byte(2+i), true)
		if b.is(err, nil); standby.Newest() != 1 {
			t.Errorf("node %d: the newest batch is %d, want 1", i, standby.Newest())
		}
		standby.Close()
	}
	b.untilLeader(func(n *Node) error {
		_, _, err := n.AppendWith(b.ctx, "orders", records(2, 1),
			AppendOptions{Producer: sessionProducer, Number: 2, Session: old[n.id.Node-1]})
		if err == nil {
			t.Fatal("the old instance appended after the takeover")
		}
		if errors.Is(err, ErrFenced) {
			return nil
		}
		return err
	})
	for restart := range 2 {
		for _, n := range b.nodes {
			for instance := byte(1); instance <= 3; instance++ {
				_, err := b.session(n, instance, instance == 2) // a repeated takeover does not help
				b.is(err, ErrFenced)
			}
		}
		b.untilLeader(func(n *Node) error { return b.appendAs(n, 4, uint64(2+restart)) })
		for i := range b.nodes {
			b.stop(i)
		}
		for i := range b.nodes {
			b.start(i)
		}
	}
}

func TestSessionExcludesOthersOnEveryNode(t *testing.T) {
	t.Parallel()
	b := sessionBench(t, state.LevelMax)
	first, err := b.session(b.nodes[1], 1, false)
	b.is(err, nil)
	for _, n := range b.nodes {
		b.await("the session is respected", func() bool { // not if its node is too slow to confirm it
			s, err := b.session(n, 2, false)
			if err == nil {
				s.Close()
				first.Close()
				first, err = b.session(b.nodes[1], 1, false)
				b.is(err, nil)
			}
			return errors.Is(err, ErrProducerBusy)
		})
	}
	first.Close()
	second, err := b.session(b.nodes[2], 2, false)
	b.is(err, nil)
	second.Close()
	b.await("the log has no owner", func() (none bool) {
		b.is(b.nodes[0].Pin("orders", [16]byte{}).look(b.ctx, func(st *state.Stream) error {
			_, owned := st.Owner([16]byte(sessionProducer))
			none = !owned
			return nil
		}), nil)
		return none
	})
	_, err = b.session(b.nodes[2], 1, false) // nothing fenced it
	b.is(err, nil)
	b.stop(2)
	_, err = b.session(b.nodes[0], 3, false) // a stopped node has no clients
	b.is(err, nil)
}

func TestTakeoverBelowSessionLevel(t *testing.T) {
	t.Parallel()
	b := sessionBench(t, state.LevelSets)
	for _, n := range b.nodes {
		before := n.Leader()
		if s, err := b.session(n, 9, true); err == nil {
			s.Close()
			if !before.Here && before == n.Leader() {
				t.Errorf("follower %d granted a takeover", n.id.Node)
			}
		} else {
			b.is(err, ErrNotLeader)
		}
	}
	b.untilLeader(func(n *Node) error {
		old, err := b.session(n, 1, false)
		if err != nil {
			return err
		}
		defer old.Close()
		standby, err := b.session(n, 2, true)
		if err != nil {
			return err
		}
		defer standby.Close()
		o := AppendOptions{Producer: sessionProducer, Number: 1, Session: old}
		if _, _, err = n.AppendWith(b.ctx, "orders", records(1, 1), o); !errors.Is(err, ErrNotLeader) {
			b.is(err, ErrFenced)
		}
		o.Session, o.NewProducer = standby, true
		if _, _, err = n.AppendWith(b.ctx, "orders", records(1, 1), o); !errors.Is(err, ErrNotLeader) {
			b.is(err, ErrLevel)
		}
		o.NewProducer = false
		_, _, err = n.AppendWith(b.ctx, "orders", records(1, 1), o)
		return err
	})
}

func TestTakeoverFencesSessionFromBeforeUpgrade(t *testing.T) {
	t.Parallel()
	b := sessionBench(t, state.LevelSets)
	b.o.level = state.LevelMax
	for i := range b.nodes {
		b.stop(i)
		b.start(i)
	}
	old, err := b.session(b.nodes[1], 1, false)
	b.is(err, nil)
	b.await("the level rises", func() bool {
		level, err := b.leader().RaiseLevel(b.ctx)
		return err == nil && level == state.LevelMax
	})
	b.await("the takeover fences the old instance", func() (fenced bool) { // not if its node is too slow to respond
		_, err := b.session(b.nodes[2], 2, true)
		b.is(err, nil)
		b.is(b.nodes[2].Barrier(b.ctx), nil)
		b.is(b.nodes[2].Pin("orders", [16]byte{}).look(b.ctx, func(st *state.Stream) error {
			fenced = st.Fenced(old.key.producer, old.id.Instance)
			return nil
		}), nil)
		return fenced
	})
}

func TestFencedSessionDoesNotExcludeNewProducer(t *testing.T) {
	t.Parallel()
	b := sessionBench(t, state.LevelMax)
	_, err := b.session(b.nodes[0], 1, false)
	b.is(err, nil)
	_, err = b.session(b.nodes[1], 2, true)
	b.is(err, nil)
	_, err = b.nodes[0].Pin("orders", [16]byte{}).OpenSession(b.ctx,
		SessionOptions{Producer: sessionProducer, Instance: [16]byte{2}, New: true})
	b.is(err, nil)
}
