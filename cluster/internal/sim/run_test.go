package sim

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
)

var (
	runs    = flag.Int("sim.runs", 0, "histories of each kind; 0 means a few")
	first   = flag.Uint64("sim.seed", 1, "seed of the first history")
	verbose = flag.Bool("sim.v", false, "print everything that happens")
)

// genesisState is what the first nodes begin with.
func genesisState(voters int, level uint32) ([]byte, error) {
	s := new(state.State)
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "price", Kind: schema.I64})
	if err != nil {
		return nil, err
	}
	for i, name := range []string{"orders", "quiet"} {
		b, err := json.Marshal(state.Definition{Name: name, ID: fmt.Sprintf("%032x", i+1), Schema: sch, Capacity: capacity, Layout: "columns"})
		if err != nil {
			return nil, err
		}
		if o := s.Do(command.Command{Kind: command.Create, Body: b}); o.Err != nil {
			return nil, o.Err
		}
	}
	s.Index, s.Term, s.Level = genesis, 1, level
	for id := range uint64(voters) {
		s.Members.All = append(s.Members.All, state.Member{ID: id + 1})
		s.Members.Conf.Voters = append(s.Members.Conf.Voters, id+1)
	}
	s.Members.NextID = uint64(voters) + 1
	return s.Encode()
}

// newPlan draws what goes wrong from the seed: some of the faults, often or seldom.
func newPlan(rng *rand.Rand) plan {
	p := plan{nodes: 3, spares: rng.IntN(3), length: second * (2 + rng.Int64N(8)),
		every: millisecond * (50 + rng.Int64N(400)), flips: map[uint64]bool{}, verbose: *verbose}
	switch rng.IntN(6) {
	case 0, 1:
		p.nodes = 5
	case 2: // one that others join
		p.nodes, p.spares = 1, 2
	}
	for _, f := range faults {
		if rng.IntN(3) > 0 {
			p.kinds = append(p.kinds, f)
		}
	}
	for _, i := range rng.Perm(p.nodes)[:(p.nodes-1)/2] {
		p.flips[uint64(i+1)] = true
	}
	return p
}

// newWorld makes what a seed says.
func newWorld(t *testing.T, seed uint64, b bug) *world {
	cryptotest.SetGlobalRandom(t, seed) // raft draws its election timeouts from it
	w := &world{seed: seed, rng: rand.New(rand.NewPCG(seed, 7)), bug: b, decoded: make(map[string]*state.State)}
	w.evolving = b == noBug && seed%3 == 0
	w.probation = b == noBug && seed%2 == 0
	w.truth.init()
	w.plan = newPlan(w.rng)
	if wants := b.wants(); wants != nil {
		for w.plan.nodes == 1 {
			w.plan = newPlan(w.rng)
		}
		w.plan.kinds = slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !slices.Contains(wants, f.name) })
		w.plan.length, w.plan.every = 4*second, second
	}
	w.net.delay = 2 * millisecond
	return w
}

// history runs one. It returns a story if something happened that must not.
func history(t *testing.T, seed uint64, b bug) (stats, string) {
	return newWorld(t, seed, b).history(t)
}

func (w *world) history(t *testing.T) (s stats, story string) {
	defer func() {
		s = w.stats
		if v := recover(); v != nil {
			violation, ok := v.(violation)
			if !ok {
				t.Logf("seed %d\n%s", w.seed, w.story())
				panic(v)
			}
			story = string(violation) + "\n" + w.story()
		}
	}()
	w.live()
	return w.stats, ""
}

// live is the history: a cluster begins, is in trouble for a while, and gets well.
func (w *world) live() {
	checkpoint, err := genesisState(w.plan.nodes, w.firstLevel())
	if err != nil {
		w.fail("genesis: %v", err)
	}
	for range w.plan.nodes {
		w.newNode(checkpoint)
	}
	for range w.plan.spares {
		w.newNode(nil)
	}
	for _, n := range w.nodes {
		if err := n.start(); err != nil {
			w.fail("node %d: %v", n.id, err)
		}
	}
	for range 2 + w.rng.IntN(4) {
		w.newClient(1)
	}
	w.newClient(2)
	w.after(w.between(1, second), w.trouble)
	w.run(w.plan.length, nil)
	w.end()
	acked := make([]int, len(w.clients))
	for i, c := range w.clients {
		acked[i] = c.acked
	}
	if !w.run(w.now+60*second, func() bool { return w.well(acked) }) {
		w.fail("the cluster doesn't get well: %s", w.status())
	}
}

// well reports whether all clients got on, and all members have all that is committed.
func (w *world) well(acked []int) bool {
	for i, c := range w.clients {
		if c.acked < acked[i]+2 {
			return false
		}
	}
	l := w.leader()
	if l == nil || l.state.Members.Conf.Joint() {
		return false
	}
	for _, m := range l.state.Members.All {
		if n := w.node(m.ID); !n.up || n.state.Index+30 < l.state.Index || !n.core.Status().Healthy {
			return false
		}
	}
	return true
}

func (w *world) status() (s string) {
	for _, n := range w.nodes {
		s += fmt.Sprintf("\nnode %d: up %v, removed %v", n.id, n.up, n.removed)
		if n.up {
			s += fmt.Sprintf(", %+v, log [%d, %d], %d writes, %d applies, members %+v", n.core.Status(),
				n.log.FirstIndex(), n.log.LastIndex(), len(n.writes), len(n.applies), n.core.Members())
		}
	}
	for _, c := range w.clients {
		s += fmt.Sprintf("\nclient %d: %d acknowledged", c.id, c.acked)
	}
	return s
}

// TestHistories runs histories with all kinds of faults.
func TestHistories(t *testing.T) {
	longtest.Sequential(t)
	n := *runs
	if n == 0 {
		n = longtest.Pick(8, 40, 200)
	} else { // a history makes little that lives: collecting it seldom saves a quarter of the time
		defer debug.SetGCPercent(debug.SetGCPercent(2000))
	}
	var sum stats
	failed := 0
	for seed := *first; seed < *first+uint64(n) && failed < 5; seed++ {
		s, story := history(t, seed, noBug)
		if story != "" {
			t.Errorf("%s", story)
			failed++
		}
		sum.add(s)
	}
	t.Logf("%d histories: %+v", n, sum)
	if n >= 40 && sum.versions == 0 {
		t.Error("no history changed a schema")
	}
}

// TestReplay: a seed makes the same history each time.
func TestReplay(t *testing.T) {
	longtest.Sequential(t)
	for seed := uint64(1); seed <= 2; seed++ {
		one, _ := history(t, seed, noBug)
		if two, _ := history(t, seed, noBug); one != two {
			t.Errorf("seed %d: %+v, then %+v", seed, one, two)
		}
	}
}

// begin is the seed with which the search for each planted mistake begins. It found the mistake
// when it was written down: a change of the code lets histories go otherwise, and the search a
// little longer.
var begin = [bugs]uint64{ackBeforeSync: 2, damageCut: 69, numberForgotten: 12, lostTailVotes: 138, shapeReplayed: 15,
	commitBelieved: 39, bookKept: 15, alteredEarly: 111}

// plantedMax is after how many histories a planted mistake must be found.
const plantedMax = 200

// TestPlanted: a mistake that is planted is found. It checks the simulation and not the cluster, so it keeps its own
// seeds whatever -sim.seed says: about one history in a hundred shows some of the mistakes, and a search from another
// seed can miss them.
func TestPlanted(t *testing.T) {
	longtest.Sequential(t)
	for b := noBug + 1; b < bugs; b++ {
		t.Run(b.String(), func(t *testing.T) {
			from := max(begin[b], 1)
			for seed := from; seed < from+plantedMax; seed++ {
				if _, story := history(t, seed, b); story != "" {
					line, _, _ := strings.Cut(story, "\n")
					t.Logf("found by history %d: %.200s", seed-from+1, line)
					return
				}
			}
			t.Fatalf("not found by %d histories", plantedMax)
		})
	}
}
