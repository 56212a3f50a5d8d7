//go:build faultfs && linux

package faults

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.com/ledger/client"
	"example.com/ledger/store"
	"example.com/ledger/wire"
)

// A desk runs everything but plain appends against a cluster, each workload through its own clients.
type desk struct {
	g        *group
	machines []*machine
	ctx      context.Context // ends when the checks are done
	stop     chan struct{}   // closed when workloads are to finish their current operation
	work     sync.WaitGroup
}

// A workload runs until the desk stops, and then checks what it saw against the cluster.
type workload interface {
	run(d *desk, rng *rand.Rand) error
	check(d *desk) (summary string, err error)
}

// dial connects to the cluster from a random side of the network, trying the nodes in random order.
func (d *desk) dial(rng *rand.Rand) (c *client.Client, err error) {
	machines := slices.Clone(d.machines)
	rng.Shuffle(len(machines), func(i, j int) { machines[i], machines[j] = machines[j], machines[i] })
	for ; d.ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		if c, err = d.g.connect(d.ctx, clientsAt[rng.IntN(len(clientsAt))], machines...); err == nil {
			context.AfterFunc(d.ctx, func() { _ = c.Close() })
			return c, nil
		}
	}
	return nil, errors.Join(d.ctx.Err(), err)
}

// open opens a stream on a new connection. If all nodes are too stale for it, it tries again.
func (d *desk) open(rng *rand.Rand, name string, o store.OpenOptions) (*store.Stream, *client.Client, error) {
	c, err := d.dial(rng)
	if err != nil {
		return nil, nil, err
	}
	for {
		if s, err := c.Store().Open(d.ctx, name, o); !errors.Is(err, wire.ErrStale) {
			return s, c, err
		}
	}
}

// openCurrent opens a stream for linearizable reads.
func (d *desk) openCurrent(name string) (*store.Stream, error) {
	s, _, err := d.open(rand.New(rand.NewPCG(*seed, 0)), name, store.OpenOptions{MaxStaleness: new(time.Duration)})
	return s, err
}

// records reads all of a stream.
func (d *desk) records(name string) (rows []byte, err error) {
	s, err := d.openCurrent(name)
	if err != nil {
		return nil, err
	}
	for step, err := range s.Scan(d.ctx, store.ScanRequest{}) {
		if err == nil {
			rows, err = step.AppendRows(rows)
		}
		if err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// rest waits for a random time of up to most. It reports false if the desk has stopped.
func (d *desk) rest(rng *rand.Rand, most time.Duration) bool {
	select {
	case <-d.stop:
		return false
	case <-time.After(time.Duration(rng.Int64N(int64(most)))):
		return true
	}
}

// openDesk starts the workloads. finish stops and checks them; call it after the traffic has ended.
func (g *group) openDesk(rng *rand.Rand) (finish func()) {
	for _, name := range []string{gatewayStream, symbolStream} {
		g.eventually("a stream is made", func() error {
			return g.create(name, 512)
		})
	}
	ctx, cancel := context.WithCancel(context.Background())
	d := &desk{g: g, machines: slices.Clone(g.machines), ctx: ctx, stop: make(chan struct{})}
	g.t.Cleanup(func() { cancel(); d.work.Wait() })
	workloads := []workload{&gateways{}, &symbols{}, &consumer{}, &tail{}, &tail{}, &tail{bound: new(2 * time.Second)},
		&administrator{}}
	for _, w := range workloads {
		own := rand.New(rand.NewPCG(rng.Uint64(), 0))
		d.work.Go(func() {
			if err := w.run(d, own); err != nil {
				g.t.Errorf("seed %d: %T: %v", *seed, w, err)
			}
		})
	}
	return func() {
		defer cancel()
		defer unless(patience/2, cancel)()
		close(d.stop)
		d.work.Wait()
		for _, w := range workloads {
			summary, err := w.check(d)
			if err != nil {
				g.t.Errorf("seed %d: %T: %v", *seed, w, err)
			}
			g.t.Log(summary)
		}
	}
}

// TestClusterDesk has takeovers, new symbols, consumers, tails and administration run during faults.
func TestClusterDesk(t *testing.T) {
	binary := program(t)
	for i := range sample(1, *clusterTroubles) {
		at := *seed + uint64(i)
		g, l := trading(t, []string{"xfs", "ext4"}[at%2], 3+2*int(at%4/3), binary)
		rng := rand.New(rand.NewPCG(at, 3))
		finish := g.openDesk(rng)
		faults := g.deskFaults(rng)
		rng.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
		for _, fault := range faults {
			fault()
			l.resumes(g, l.now())
			g.well()
		}
		l.end()
		finish()
		g.judge("orders", l)
		t.Logf("seed %d: %d faults", at, len(faults))
		g.end()
	}
}

// deskFaults returns the faults of one cluster: a few in the sample, and every trouble in a full run.
func (g *group) deskFaults(rng *rand.Rand) []func() {
	faults := []func(){
		func() { g.powerCut(rng) },
		func() { g.outage(1, time.Second) },
		func() { g.outage(len(g.machines)/2+1, 3*time.Second) },
		func() { g.rollBack(rng.IntN(len(g.machines))) },
	}
	for _, x := range troubles {
		if !*full && x.name != "isolated leader, clients on both sides" {
			continue
		}
		faults = append(faults, func() {
			g.t.Log(x.name)
			m, _ := g.leader()
			if !x.leader {
				m = g.after(m, 1+rng.IntN(len(g.machines)-1))
			}
			defer x.do(g, m, slices.DeleteFunc(g.addresses(), func(id byte) bool { return id == m.space.id }))()
			time.Sleep(x.length)
		})
	}
	return faults
}

// outage kills the leader and n-1 other nodes, and starts them after a while.
func (g *group) outage(n int, length time.Duration) {
	g.t.Logf("%d nodes are killed", n)
	leader, _ := g.leader()
	for i := range n {
		g.after(leader, i).kill()
	}
	time.Sleep(length)
	for i := range n {
		g.after(leader, i).start()
	}
}

// rollBack restores a node's directory to what it was a second ago.
func (g *group) rollBack(i int) {
	g.t.Log("a node is restored from an old image")
	m := g.machines[i]
	image := m.dir() + ".image"
	m.kill()
	check(g.t, os.CopyFS(image, os.DirFS(m.dir())))
	unix.Sync()
	m.start()
	g.well()
	time.Sleep(time.Second)
	m.kill()
	check(g.t, errors.Join(os.RemoveAll(m.dir()), os.Rename(image, m.dir())))
	time.Sleep(time.Second) // if it led, the others elect a successor without it
	m.start()
}
