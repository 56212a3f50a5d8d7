//go:build faultfs && linux

package faults

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/remote/protocol"
)

// TestClusterMembers lets a cluster of three grow to five and shrink to three again, and replaces a
// machine whose disk was emptied, while leaders are killed.
func TestClusterMembers(t *testing.T) {
	if !*full {
		t.Skip("not run: it is for the full run (-faults.full)")
	}
	var killed tally
	binary := program(t)
	for i := range max(1, *clusterTroubles/4) {
		g, l := trading(t, []string{"ext4", "xfs"}[i%2], 3, binary)
		rng := rand.New(rand.NewPCG(*seed, uint64(i)))
		g.killing(l, &killed, func(*machine) { g.add(binary) })
		g.killing(l, &killed, func(*machine) { g.add(binary) })
		g.well()
		g.killing(l, &killed, func(leader *machine) { g.replace(g.after(leader, 1+rng.IntN(4))) })
		g.well()
		for len(g.machines) > 3 {
			out := g.machines[rng.IntN(len(g.machines))]
			g.killing(l, &killed, func(*machine) { g.remove(out) })
			g.machines = slices.DeleteFunc(g.machines, func(m *machine) bool { return m == out })
			out.retire()
			g.well()
		}
		g.judge("orders", l)
		g.end()
	}
	t.Logf("leaders killed while the members change: %v", killed)
}

// killing kills the leader while a change is under way.
func (g *group) killing(l *traffic, killed *tally, change func(leader *machine)) {
	g.t.Helper()
	leader, _ := g.leader()
	done := make(chan struct{})
	go func() {
		defer close(done)
		time.Sleep(time.Duration(rand.Int64N(int64(400 * time.Millisecond))))
		at := l.now()
		leader.kill()
		time.Sleep(time.Second)
		l.pause(killed, at)
		leader.start()
	}()
	change(leader)
	<-done
}

// after returns the n-th machine after one.
func (g *group) after(m *machine, n int) *machine {
	return g.machines[(slices.Index(g.machines, m)+n)%len(g.machines)]
}

// remove takes a machine out of the cluster. It is out when the members say so: the answer may
// have been lost.
func (g *group) remove(m *machine) {
	g.t.Helper()
	g.eventually("a node is removed", func() error {
		_, now := g.leader()
		for _, x := range now.Members {
			if x.Address == m.space.host()+":7482" {
				return errors.Join(g.manage(protocol.Change{Remove: x.ID}), fmt.Errorf("node %d is a member", x.ID))
			}
		}
		return nil
	})
}

// replace empties a machine's disk, and lets it join as a new node.
func (g *group) replace(m *machine) {
	g.t.Helper()
	m.kill()
	g.remove(m)
	m.join()
}

// retire ends a machine for good.
func (m *machine) retire() {
	m.kill()
	_ = m.log.Close()
	m.volume.remove()
}

// upgrade lets a machine go on with another program.
func (g *group) upgrade(m *machine, binary string) {
	g.t.Helper()
	m.stop()
	m.binary = binary
	m.start()
	g.well()
}

// TestClusterVersions upgrades a cluster one machine after the other, back and forth, while leaders
// are killed.
func TestClusterVersions(t *testing.T) {
	if *older == "" {
		t.Skip("not run: there is no older program: -faults.older names one")
	}
	binary := program(t)
	var killed tally
	for i := range sample(1, max(1, *clusterTroubles/4)) {
		g, l := trading(t, []string{"ext4", "xfs"}[i%2], 3, *older)
		for _, to := range []string{binary, *older, binary} {
			for _, m := range g.machines {
				g.upgrade(m, to)
				leader, _ := g.leader()
				at := l.now()
				leader.kill()
				l.resumes(g, at)
				l.pause(&killed, at)
				leader.start()
				g.well()
			}
		}
		g.judge("orders", l)
		g.end()
	}
	t.Logf("leaders killed in clusters of two versions: %v", killed)
}
