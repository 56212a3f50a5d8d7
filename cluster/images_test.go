package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

func (b *bench) succeed(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

// takeImages copies the directories of some nodes, and returns a function that stops them and puts the copies back.
func (b *bench) takeImages(nodes ...int) (restore func()) {
	for _, i := range nodes {
		b.stop(i)
		b.succeed(os.CopyFS(b.dirs[i]+".image", os.DirFS(b.dirs[i])))
		b.start(i)
	}
	return func() {
		for _, i := range nodes {
			b.stop(i)
			b.succeed(os.RemoveAll(b.dirs[i]))
			b.succeed(os.Rename(b.dirs[i]+".image", b.dirs[i]))
		}
	}
}

func TestImageOfOnlyVoterStops(t *testing.T) {
	longtest.Slow(t)
	b := newBench(t, 1)
	b.succeed(b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}))
	restore := b.takeImages(0)
	b.join()
	b.join()
	for _, n := range b.nodes {
		b.await("all vote", func() bool { return len(n.members().Conf.Voters) == 3 && !n.members().Conf.Joint() })
	}
	restore()
	b.append("orders", 1, records(0, 1))
	b.stop(1)
	b.stop(2)
	b.start(0)
	b.append("orders", 1, records(7, 1))
	b.start(1)
	b.start(2)
	b.await("the image stops", func() bool { return errors.Is(b.nodes[0].Err(), errSecondCluster) })
	b.stop(0)
	b.append("orders", 2, records(1, 1))

	o := b.options(0)
	if _, err := Open(b.dirs[0], o); !errors.Is(err, errSecondCluster) {
		t.Fatalf("a restart: %v", err)
	}
	b.succeed(o.Listener.Close())
	b.succeed(RecoverAlone(b.dirs[0]))
	b.start(0)
}

// eachView calls f with each node's own snapshot of the orders, and with that of a reader of its directory.
func (b *bench) eachView(f func(*stream.Snapshot)) {
	for i, n := range b.nodes {
		b.await("the node has caught up", func() bool { return n.Barrier(b.ctx) == nil })
		own, err := n.Snapshot(b.ctx, "orders")
		b.succeed(err)
		r, err := stream.OpenReader(filepath.Join(b.dirs[i], "orders"))
		b.succeed(err)
		other, err := r.Snapshot()
		b.succeed(err)
		f(own)
		f(other)
		b.succeed(errors.Join(own.Close(), other.Close(), r.Close()))
	}
}

func TestPositionLearnsOfImages(t *testing.T) {
	longtest.Slow(t)
	b := newBench(t, 3)
	b.succeed(b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}))
	var saved []stream.Position
	save := func(snap *stream.Snapshot) { saved = append(saved, snap.Position(snap.End())) }
	check := func(kept stream.Seq) {
		b.eachView(func(snap *stream.Snapshot) {
			for _, p := range saved {
				to := p.Seq
				if rewound, ok := errors.AsType[*stream.RewoundError](snap.Check(p)); ok {
					to = rewound.To
				}
				if to != min(p.Seq, kept) {
					t.Fatalf("%+v resumes from %d, but the cluster has kept %d records", p, to, kept)
				}
			}
		})
	}
	b.append("orders", 1, records(0, 10))
	b.eachView(save)
	restore := b.takeImages(0, 1, 2)
	for i := range 3 {
		b.stop(i)
		b.append("orders", uint64(2+i), records(10+30*i, 30))
		b.start(i)
		b.eachView(save)
	}
	check(100)
	restore()
	for i := range 3 {
		b.start(i)
	}
	b.append("orders", 2, records(1000, 120))
	check(10)
	b.join() // from a checkpoint
	check(10)
}
