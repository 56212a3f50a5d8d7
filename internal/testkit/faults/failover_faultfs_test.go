//go:build faultfs && linux

package faults

import (
	"math/rand/v2"
	"sync"
	"testing"
	"time"
)

// crowd is how many producers append while things go wrong.
const crowd = 64

// killsEach is how many leaders of a cluster the full run kills.
const killsEach = 50

// trading starts a cluster with a stream, and producers.
func trading(t *testing.T, kind string, nodes int, binary string) (*group, *traffic) {
	t.Helper()
	g := newGroup(t, kind, nodes, binary)
	g.eventually("the stream is made", func() error {
		return g.create("orders", 4096)
	})
	return g, g.append("orders", crowd, 300*time.Millisecond)
}

// chapters runs parts of a long test, each with a new cluster: on ext4 and on XFS, of three nodes
// and of five.
func chapters(t *testing.T, n int, part func(g *group, l *traffic, rng *rand.Rand)) {
	t.Helper()
	binary := program(t)
	for i := range n {
		at := *seed + uint64(i)
		nodes := 3
		if at%4 == 3 {
			nodes = 5
		}
		g, l := trading(t, []string{"xfs", "ext4"}[at%2], nodes, binary)
		part(g, l, rand.New(rand.NewPCG(at, 2)))
		g.judge("orders", l)
		g.end()
	}
}

// TestClusterKills kills the process that leads, again and again, and now and then takes its
// machine off the network first: then nobody is told that it is gone.
func TestClusterKills(t *testing.T) {
	var killed, lost tally
	chapters(t, sample(1, (*clusterKills+killsEach-1)/killsEach), func(g *group, l *traffic, rng *rand.Rand) {
		for i := range sample(5, min(*clusterKills, killsEach)) {
			leader, _ := g.leader()
			silent := i%4 == 3
			at := l.now()
			if silent {
				g.net.set(apart([]byte{leader.space.id}, g.net.others(leader.space.id)), 0, 0, 0)
			}
			leader.kill()
			l.resumes(g, at)
			if silent {
				l.pause(&lost, at)
				g.net.heal()
			} else {
				l.pause(&killed, at)
			}
			time.Sleep(time.Duration(rng.Int64N(int64(300 * time.Millisecond))))
			leader.start()
			g.well()
		}
		t.Logf("leaders killed so far: %v", killed)
		t.Logf("leaders' machines lost so far: %v", lost)
	})
}

// TestClusterPower cuts the power of all machines at once, again and again.
func TestClusterPower(t *testing.T) {
	var dark tally
	chapters(t, sample(1, max(1, *clusterCuts/10)), func(g *group, l *traffic, rng *rand.Rand) {
		for range sample(2, 10) {
			time.Sleep(time.Duration(rng.Int64N(int64(time.Second))))
			at := l.now()
			g.powerCut(rng)
			l.resumes(g, l.now())
			l.pause(&dark, at)
			if rng.IntN(2) == 0 {
				g.well() // else the next cut may meet a node that is behind
			}
		}
		t.Logf("power cuts of all machines so far: %v", dark)
	})
}

// powerCut cuts the power of all machines at once, and lets it come back. The processes live on
// for a moment without their disks: nobody but the other machines hears of them by then.
func (g *group) powerCut(rng *rand.Rand) {
	g.t.Helper()
	var cuts []func() error
	for _, m := range g.machines {
		cut, err := PowerCut(m.dir(), uint32(1+rng.IntN(2)))
		check(g.t, err)
		cuts = append(cuts, cut)
	}
	g.net.set(apart(g.addresses(), append([]byte{watcher}, clientsAt...)), 0, 0, 0)
	var cutting sync.WaitGroup
	for _, cut := range cuts {
		cutting.Go(func() {
			if err := cut(); err != nil {
				g.t.Error(err)
			}
		})
	}
	cutting.Wait()
	for _, m := range g.machines {
		m.kill()
	}
	g.net.heal()
	for _, i := range rng.Perm(len(g.machines)) {
		g.machines[i].volume.restart()
		g.machines[i].start()
	}
}

// addresses are those of the machines.
func (g *group) addresses() (ids []byte) {
	for _, m := range g.machines {
		ids = append(ids, m.space.id)
	}
	return ids
}
