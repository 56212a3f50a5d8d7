package cluster

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

func newOrdersBench(t *testing.T, nodes int, set func(*Options)) *bench {
	b := newBenchWith(t, nodes, nil, set)
	b.onLeader(func(n *Node) error { return n.Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}) })
	b.append("orders", 1, records(0, 70))
	return b
}

// awaitAddresses waits until every node's log has every node's current addresses.
func (b *bench) awaitAddresses() {
	b.t.Helper()
	b.await("all know the addresses", func() bool {
		for _, n := range b.nodes {
			for _, other := range b.nodes {
				m, _ := n.members().Find(other.id.Node)
				if m.Address != other.id.Address || m.Service != other.o.Service {
					return false
				}
			}
			if l := n.Leader(); l.Node == 0 || l.Service != b.nodes[l.Node-1].o.Service {
				return false
			}
		}
		return true
	})
}

func TestNodesMove(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const fresh = "127.0.0.1:0"
	restart := func(b *bench, which []int, addresses ...string) {
		for _, i := range which {
			b.stop(i)
		}
		for k, i := range which {
			b.addr[i], b.o.Service = addresses[k], fmt.Sprintf("moved-%d:7481", i)
			b.start(i)
		}
	}
	for _, c := range []struct {
		name  string
		nodes int
		move  func(b *bench)
	}{
		{"sole voter", 1, func(b *bench) { restart(b, []int{0}, fresh) }},
		{"follower", 3, func(b *bench) { restart(b, []int{b.aFollower()}, fresh) }},
		{"leader", 3, func(b *bench) { restart(b, []int{slices.Index(b.nodes, b.leader())}, fresh) }},
		{"swap", 2, func(b *bench) { restart(b, []int{0, 1}, b.addr[1], b.addr[0]) }},
		{"all", 3, func(b *bench) {
			b.stop(1)
			b.stop(2)
			restart(b, []int{0}, fresh)
			b.o.Peers = []string{b.addr[0]}
			restart(b, []int{1, 2}, fresh, fresh)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			b := newOrdersBench(t, c.nodes, func(*Options) {})
			c.move(b)
			b.awaitAddresses()
			b.append("orders", 2, records(70, 5))
			b.check("orders", 75)
		})
	}
}

func (b *bench) aFollower() int { return (slices.Index(b.nodes, b.leader()) + 1) % len(b.nodes) }

func TestAdvertisedNameIsResolvedAgain(t *testing.T) {
	t.Parallel()
	var names sync.Map
	b := newOrdersBench(t, 2, func(o *Options) {
		o.dial = func(ctx context.Context, address string) (net.Conn, error) {
			if to, ok := names.Load(address); ok {
				address = to.(string)
			}
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	})
	b.o.Advertise = "second.invalid:7482"
	for i := range 2 {
		b.stop(1)
		b.addr[1] = "127.0.0.1:0"
		o := b.options(1)
		o.Listen = b.addr[1]
		names.Store(o.Advertise, o.Listen)
		var err error
		b.nodes[1], err = Open(b.dirs[1], o)
		b.ok(err)
		b.awaitAddresses()
		b.append("orders", uint64(2+i), records(70+i, 1))
		listen, err := ListenAddress(b.dirs[1])
		b.ok(err)
		b.equal(listen, o.Listen)
	}
	b.check("orders", 72)
	for _, bad := range []string{"0.0.0.0:7482", ":7482", "[::]:7482", "host", "host:0", "host:65536"} {
		_, err := Open(b.dirs[1], Options{Listen: "127.0.0.1:0", Advertise: bad})
		b.is(err, ErrOption)
	}
}

// image copies the directory of a node, which it stops meanwhile.
func (b *bench) image(i int) string {
	b.stop(i)
	dir := b.t.TempDir()
	b.ok(os.CopyFS(dir, os.DirFS(b.dirs[i])))
	b.start(i)
	return dir
}

func TestCloneStops(t *testing.T) {
	t.Parallel()
	b := newOrdersBench(t, 3, func(*Options) {})
	i := b.aFollower()
	image := b.image(i)
	b.append("orders", 2, records(70, 5))
	b.check("orders", 75)
	o := b.o
	o.Listen = "127.0.0.1:0"
	_, err := Open(image, o) // it finds the original at its previous address
	b.is(err, ErrDuplicate)

	o.Advertise = b.addr[i] // only the other nodes can tell now
	clone, err := Open(image, o)
	b.ok(err)
	defer func() { _ = clone.Close() }()
	b.await("the clone stops", func() bool { return clone.Err() != nil })
	b.is(clone.Err(), ErrDuplicate)
	b.append("orders", 3, records(75, 5))
	b.check("orders", 80)
}

func TestRestoredNodeCatchesUp(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, leader := range []bool{false, true} {
		t.Run(fmt.Sprint("leader=", leader), func(t *testing.T) {
			t.Parallel()
			b := newOrdersBench(t, 3, func(*Options) {})
			i := b.aFollower()
			image := b.image(i)
			b.append("orders", 2, records(70, 5))
			b.check("orders", 75)
			b.await("the right node leads", func() bool {
				to := (i + 1) % 3
				if leader {
					to = i
				}
				return b.leader().Transfer(b.ctx, uint64(to+1)) == nil && b.nodes[to].Leader().Here
			})
			b.append("orders", 3, records(75, 5))
			var before Status
			b.await("the node has acknowledged everything", func() bool {
				before = b.leader().Status()
				return before.Members[i].Match == before.Last
			})
			b.stop(i)
			b.dirs[i] = image
			b.start(i)
			b.check("orders", 80)
			s := b.nodes[i].Status()
			if s.Term == before.Term || !s.Healthy {
				t.Errorf("the restored node went unnoticed: %+v", s)
			}
			other := (i + 1) % 3
			b.onLeader(func(n *Node) error { return n.Drain(b.ctx, uint64(other+1)) })
			b.stop(other)
			b.append("orders", 4, records(80, 5))
			b.check("orders", 85)
		})
	}
}
