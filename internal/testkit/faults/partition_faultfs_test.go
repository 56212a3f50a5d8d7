//go:build faultfs && linux

package faults

import (
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A trouble is what happens to a machine for a while. The others go on, if they are a majority,
// and the cluster gets well by itself when it is over.
type trouble struct {
	name   string
	leader bool // it happens to the one that leads; else to another one
	short  bool // it is in the sample
	length time.Duration
	do     func(g *group, m *machine, others []byte) (undo func())
}

// oneSide are the clients that are on the side of a machine that is cut off.
var oneSide = clientsAt[:1]

var troubles = []trouble{
	{"stopped leader", true, true, 3 * time.Second, stopped},
	{"stopped follower", false, false, 3 * time.Second, stopped},
	{"isolated leader, clients on both sides", true, true, 3 * time.Second, func(g *group, m *machine, others []byte) func() {
		return g.cutOff(apart(append([]byte{m.space.id}, oneSide...), append(others, clientsAt[1:]...)))
	}},
	{"isolated follower, clients on both sides", false, false, 3 * time.Second, func(g *group, m *machine, others []byte) func() {
		return g.cutOff(apart(append([]byte{m.space.id}, oneSide...), append(others, clientsAt[1:]...)))
	}},
	{"leader that isn't heard", true, true, 3 * time.Second, func(g *group, m *machine, others []byte) func() {
		return g.cutOff(oneWay([]byte{m.space.id}, others))
	}},
	{"leader that doesn't hear", true, false, 3 * time.Second, func(g *group, m *machine, others []byte) func() {
		return g.cutOff(oneWay(others, []byte{m.space.id}))
	}},
	{"follower that isn't heard", false, false, 3 * time.Second, func(g *group, m *machine, others []byte) func() {
		return g.cutOff(oneWay([]byte{m.space.id}, others))
	}},
	{"bridge: two sides, and one machine that hears both", true, true, 4 * time.Second, func(g *group, m *machine, others []byte) func() {
		half := len(others) / 2 // the last one is the bridge
		return g.cutOff(apart(append([]byte{m.space.id}, others[:half-1]...), others[half-1:len(others)-1]))
	}},
	{"ring: each hears two", true, false, 4 * time.Second, func(g *group, _ *machine, _ []byte) func() {
		cut, n := make(map[[2]byte]bool), len(g.machines)
		for i, a := range g.machines {
			for j, b := range g.machines {
				if (i-j+n)%n > 1 && (j-i+n)%n > 1 {
					cut[[2]byte{a.space.id, b.space.id}] = true
				}
			}
		}
		return g.cutOff(cut)
	}},
	{"bad network", true, false, 5 * time.Second, func(g *group, _ *machine, _ []byte) func() {
		g.net.set(nil, 40*time.Millisecond, 0.02, 0.05)
		return g.net.heal
	}},
	{"leader whose disk stands still", true, true, 10 * time.Second, frozen},
	{"follower whose disk stands still", false, false, 10 * time.Second, frozen},
	{"full leader", true, false, 6 * time.Second, filled},
	{"full follower", false, true, 6 * time.Second, filled},
	{"leader whose disk fails", true, false, 3 * time.Second, failed},
}

// TestClusterTroubles lets one thing after the other happen to a cluster under load. With three nodes
// the ring cuts nothing: seeds of 4n+3 have five.
func TestClusterTroubles(t *testing.T) {
	pauses := make([]tally, len(troubles))
	chapters(t, sample(1, *clusterTroubles), func(g *group, l *traffic, rng *rand.Rand) {
		for _, i := range rng.Perm(len(troubles)) {
			x := troubles[i]
			if *only != "" && !strings.Contains(x.name, *only) || *only == "" && !x.short && !*full {
				continue
			}
			m, _ := g.leader()
			if !x.leader {
				m = g.after(m, 1+rng.IntN(len(g.machines)-1))
			}
			var others []byte
			for _, id := range g.addresses() {
				if id != m.space.id {
					others = append(others, id)
				}
			}
			at := l.now()
			undo := x.do(g, m, others)
			over := time.After(x.length)
			l.resumes(g, at)
			<-over
			l.resumes(g, l.now())
			undo()
			l.resumes(g, l.now())
			l.pause(&pauses[i], at)
			g.well()
		}
	})
	for i, x := range troubles {
		if len(pauses[i]) > 0 {
			t.Logf("%s, %v: %v", x.name, x.length, pauses[i])
		}
	}
}

func stopped(_ *group, m *machine, _ []byte) func() {
	m.signal(unix.SIGSTOP)
	return func() { m.signal(unix.SIGCONT) }
}

func (g *group) cutOff(cut map[[2]byte]bool) func() {
	g.net.set(cut, 0, 0, 0)
	return g.net.heal
}

// oneWay lets nothing through from some to others.
func oneWay(from, to []byte) map[[2]byte]bool {
	cut := make(map[[2]byte]bool)
	for _, a := range from {
		for _, b := range to {
			cut[[2]byte{a, b}] = true
		}
	}
	return cut
}

// Calls that let a file system's writes wait, and go on: FIFREEZE and FITHAW.
const (
	fiFreeze = 0xc0045877
	fiThaw   = 0xc0045878
)

func frozen(g *group, m *machine, _ []byte) func() {
	d, err := os.Open(m.volume.dir)
	check(g.t, err)
	check(g.t, unix.IoctlSetInt(int(d.Fd()), fiFreeze, 0))
	return func() {
		check(g.t, unix.IoctlSetInt(int(d.Fd()), fiThaw, 0))
		check(g.t, d.Close())
	}
}

// filled takes all the room that a machine's disk has.
func filled(g *group, m *machine, _ []byte) func() {
	if m.fill() == 0 {
		g.t.Errorf("there was no room on machine %d", m.space.id)
	}
	return func() { check(g.t, os.Remove(m.filler())) }
}

func (m *machine) filler() string { return filepath.Join(m.volume.dir, "other") }

// fill lets the filler grow into all free space, and returns its size.
func (m *machine) fill() int64 {
	f, err := os.OpenFile(m.filler(), os.O_WRONLY|os.O_CREATE, 0o600)
	check(m.g.t, err)
	size, err := f.Seek(0, io.SeekEnd)
	check(m.g.t, err)
	for piece := int64(64 << 20); piece >= 4096; {
		if err := unix.Fallocate(int(f.Fd()), 0, size, piece); err != nil {
			piece /= 2
			continue
		}
		size += piece
	}
	check(m.g.t, f.Close())
	return size
}

// failed lets all calls of a machine's disk fail, until somebody has seen to it.
func failed(g *group, m *machine, _ []byte) func() {
	cut, err := PowerCut(m.dir(), 1)
	check(g.t, err)
	check(g.t, cut())
	return func() {
		m.kill()
		m.volume.restart()
		m.start()
	}
}
