package cluster

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

var (
	mixRounds = flag.Int("mix.rounds", 2, "power cuts among all that a cluster does")
	mixSeed   = flag.Uint64("mix.seed", 1, "seed of what it does")
)

// A mix is a cluster that does one thing after the other, and what it has acknowledged.
type mix struct {
	*bench
	rng   *rand.Rand
	value int
	acked map[recordKey]int // values of records
	did   map[string]int
}

type recordKey struct {
	stream [16]byte
	number uint64
}

var mixNames = []string{"orders", "fills"}

// TestMix: streams come, go, and change while machines lose power, one or all of them. All nodes have the
// same in the end, file by file, and whatever was acknowledged.
func TestMix(t *testing.T) {
	t.Parallel()
	m := &mix{rng: rand.New(rand.NewPCG(*mixSeed, 1)), acked: make(map[recordKey]int), did: make(map[string]int)}
	m.bench = newBenchWith(t, 3, []*sim.Disk{sim.New(), sim.New(), sim.New()}, func(o *Options) { o.scrubRest = 50 * time.Millisecond })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute+time.Duration(*mixRounds)*10*time.Second)
	defer cancel()
	m.ctx = ctx
	for range longtest.Flag("mix.rounds", 1, *mixRounds) {
		m.some(20 + m.rng.IntN(60))
		cut := []int{m.rng.IntN(3)}
		if m.rng.IntN(4) == 0 {
			cut = []int{0, 1, 2}
		}
		for _, i := range cut {
			m.disks[i].Crash()
		}
		for _, i := range cut {
			_ = m.nodes[i].Close() // its disk is gone
			m.nodes[i], m.disks[i] = nil, m.disks[i].CutRandom(m.rng, m.rng.Float64())
		}
		if len(cut) == 1 {
			m.some(m.rng.IntN(60))
		}
		for _, i := range cut {
			m.start(i)
		}
		for _, name := range mixNames {
			m.compare(name)
		}
	}
	t.Log(m.did)
	for i, n := range m.nodes {
		if s := n.Status(); s.Diverged != nil || len(n.cuts) > 0 {
			t.Errorf("node %d had other records of %q than the log; %d repairs", i, s.Diverged, len(n.cuts))
		}
	}
}

// some does some things at whoever leads. They may fail: a stream is there or not.
func (m *mix) some(things int) {
	for range things {
		ctx, cancel := context.WithTimeout(m.ctx, 2*time.Second)
		n, name := m.leader(), mixNames[m.rng.IntN(2)]
		consumer := n.Consumer(name, fmt.Sprint("c", m.rng.IntN(3)))
		var what string
		var err error
		switch k := m.rng.IntN(40); {
		case k == 0:
			what, err = "remove", n.Remove(ctx, name)
		case k == 1:
			what, err = "transfer", n.Transfer(ctx, 0)
		case k < 6:
			what, err = "create", n.Create(ctx, name, StreamOptions{Schema: orders, Capacity: 8 + m.rng.IntN(60)})
		case k < 9:
			what, err = "alter", n.Alter(ctx, name, 8+m.rng.IntN(60), "")
		case k < 12:
			what, err = "seal", n.Seal(ctx, name)
		case k < 14:
			what, err = "commit", consumer.Commit(ctx, stream.Seq(m.rng.IntN(100)))
		case k < 15:
			what, err = "hold", consumer.Hold(ctx, uint64(m.rng.IntN(100)))
		case k < 17:
			what = "retain"
			_, err = n.Retain(ctx, name, retention.Policy{KeepRecords: 1 + uint64(m.rng.IntN(300))}, false, "")
		default:
			what, err = "append", m.add(ctx, n, name)
		}
		cancel()
		if err == nil {
			m.did[what]++
		}
	}
}

// add appends records, and remembers them if that is acknowledged.
func (m *mix) add(ctx context.Context, n *Node, name string) error {
	_, l, err := n.find(ctx, name)
	if err != nil {
		return err
	}
	count, value := 1+m.rng.IntN(50), m.value
	m.value += count
	first, _, err := n.AppendWith(ctx, name, records(value, count), AppendOptions{Stream: l.id})
	for i := 0; i < count && err == nil; i++ {
		m.acked[recordKey{l.id, uint64(first) + uint64(i)}] = value + i
	}
	return err
}

// compare checks that all nodes have the same of a stream, if it is there.
func (m *mix) compare(name string) {
	m.t.Helper()
	if _, _, err := m.leader().find(m.ctx, name); err != nil {
		return
	}
	m.seal(name)
	var first string
	for i, n := range m.nodes {
		if err := n.Barrier(m.ctx); err != nil {
			m.t.Fatalf("node %d: %v, %v", i, err, n.Err())
		}
		_, st, err := n.open(m.ctx, name)
		if err != nil {
			m.t.Fatalf("node %d: %v", i, err)
		}
		m.read(i, st)
		files, err := replica.ManifestOf(n.fsys, st)
		if err != nil {
			m.t.Fatalf("node %d: %v", i, err)
		}
		files.Drops = nil // have the time of each node's drop, and how they were merged
		has := fmt.Sprint(files)
		if err := n.look(m.ctx, func(s *state.State) error {
			x := s.Stream(name)
			has += fmt.Sprint(x.Consumers, x.Next, x.Sealed, x.Capacity)
			return nil
		}); err != nil {
			m.t.Fatal(err)
		}
		if i == 0 {
			first = has
		} else if has != first {
			m.t.Errorf("node %d has another stream %s than node 0:\n%s\n%s", i, name, has, first)
		}
	}
}

// read checks that a node has the acknowledged records of a stream, but for dropped ones.
func (m *mix) read(node int, st *stream.Stream) {
	m.t.Helper()
	snap, err := st.Snapshot()
	if err != nil {
		m.t.Fatal(err)
	}
	defer snap.Close()
	there := make(map[uint64]int)
	for b, err := range snap.Range(snap.First(), snap.End()) {
		var rows []byte
		if err == nil {
			rows, err = b.Rows(nil)
		}
		if err != nil {
			m.t.Fatalf("node %d: %v", node, err)
		}
		for i := 0; i < len(rows); i += orders.Width() {
			there[uint64(b.First())+uint64(i/orders.Width())] = int(binary.LittleEndian.Uint64(rows[i+16:]))
		}
	}
	for k, want := range m.acked {
		if got, ok := there[k.number]; k.stream == st.Info().ID && k.number >= uint64(snap.First()) && (!ok || got != want) {
			m.t.Fatalf("node %d: record %d is %d, %v; %d was acknowledged", node, k.number, got, ok, want)
		}
	}
}
