package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestRestoredFollowerConverges restores a follower from an old image under a lossy network. No node may
// stop, and every acknowledged entry must reach all of them.
func TestRestoredFollowerConverges(t *testing.T) {
	for seed := range uint64(40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := newGroup(t, seed, 3)
			g.join()
			g.loss = 5
			traffic := func(name string) {
				for i := range 1 + g.rand.IntN(20) {
					_ = g.propose(g.leader(), Proposal{Data: fmt.Appendf(nil, "%s%d", name, i)}) // it may be busy
					for range g.rand.IntN(100) {
						g.random()
					}
				}
			}
			converge := func() {
				g.until(func() bool {
					last := g.leader().core.last
					return !slices.ContainsFunc(g.nodes, func(m *member) bool { return m.core.applied != last })
				})
			}
			traffic("a")
			m := g.nodes[g.rand.IntN(3)]
			image, checkpoint, saved := m.log.synced.clone(), m.checkpoint, m.saved
			traffic("b")
			converge() // both other nodes have what m is about to forget
			m.log.synced, m.checkpoint, m.saved = image, checkpoint, saved
			g.wire = nil
			g.start(m)
			traffic("c")
			converge()
			g.check()
			for data := range g.acked {
				if !slices.ContainsFunc(m.entries, func(e string) bool { return strings.HasSuffix(e, ":"+data) }) {
					t.Errorf("%s was acknowledged and is lost", data)
				}
			}
		})
	}
}
