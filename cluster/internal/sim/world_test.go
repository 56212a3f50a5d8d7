package sim

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/anishathalye/porcupine"
	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/state"
)

// Times are of the model: microseconds since the history began.
const (
	millisecond = 1000
	second      = 1000 * millisecond
)

// A world is everything there is in a history. What happens, and when, follows from its seed.
type world struct {
	seed   uint64
	rng    *rand.Rand
	now    int64
	queue  queue
	events int

	nodes    []*node
	clients  []*client
	eager    client // see early
	net      network
	truth    truth
	plan     plan
	bug      bug
	decoded  map[string]*state.State // checkpoints, by their bytes
	calm     bool                    // faults have ended
	raised   bool                    // the format level has risen
	evolving bool                    // all nodes know schema changes from the start, and some are made

	probation bool // as in production; the other histories show that safety does not depend on it

	calls []porcupine.Operation // that were answered
	log   []line                // the newest of what happened
	stats stats
}

// stats say what a history had in it, so that a test can hold that it had something.
type stats struct {
	events, elections, acknowledged, reads, crashes, powerCuts, snapshots, changes, flips, lost, unknown, levels int
	versions                                                                                                     int
}

func (s *stats) add(o stats) {
	s.events += o.events
	s.elections += o.elections
	s.acknowledged += o.acknowledged
	s.reads += o.reads
	s.crashes += o.crashes
	s.powerCuts += o.powerCuts
	s.snapshots += o.snapshots
	s.changes += o.changes
	s.flips += o.flips
	s.lost += o.lost
	s.unknown += o.unknown
	s.levels += o.levels
	s.versions += o.versions
}

// An event is what is going to happen.
type event struct {
	at  int64
	seq int
	do  func()
}

// A queue is a heap of events, the next one first.
type queue []event

func (e event) before(o event) bool { return e.at < o.at || e.at == o.at && e.seq < o.seq }

func (q *queue) push(e event) {
	h := append(*q, e)
	i := len(h) - 1
	for ; i > 0 && e.before(h[(i-1)/2]); i = (i - 1) / 2 {
		h[i] = h[(i-1)/2]
	}
	h[i], *q = e, h
}

func (q *queue) pop() event {
	h := *q
	first, last := h[0], h[len(h)-1]
	h[len(h)-1] = event{}
	h = h[:len(h)-1]
	for i := 0; len(h) > 0; {
		next := 2*i + 1
		if next+1 < len(h) && h[next+1].before(h[next]) {
			next++
		}
		if next >= len(h) || last.before(h[next]) {
			h[i] = last
			break
		}
		h[i], i = h[next], next
	}
	*q = h
	return first
}

// after lets something happen in a while.
func (w *world) after(delay int64, do func()) {
	w.events++
	w.queue.push(event{at: w.now + max(delay, 1), seq: w.events, do: do})
}

// run lets time pass until then, or until done.
func (w *world) run(until int64, done func() bool) bool {
	for len(w.queue) > 0 && w.queue[0].at <= until {
		e := w.queue.pop()
		w.now = e.at
		e.do()
		w.stats.events++
		if done != nil && done() {
			return true
		}
	}
	w.now = until
	return false
}

// between is a random number of [from, to).
func (w *world) between(from, to int64) int64 { return from + w.rng.Int64N(to-from) }

func (w *world) chance(p float64) bool { return w.rng.Float64() < p }

// A violation ends a history: something that must never happen has.
type violation string

func (w *world) fail(format string, args ...any) {
	panic(violation(fmt.Sprintf("seed %d at %d.%06d s: ", w.seed, w.now/second, w.now%second) + fmt.Sprintf(format, args...)))
}

const logLines = 60

// A line tells what happened. It is put into words when somebody has to read it.
type line struct {
	at     int64
	format string
	args   []any
}

func (l line) String() string {
	return fmt.Sprintf("%d.%06d ", l.at/second, l.at%second) + fmt.Sprintf(l.format, l.args...)
}

// say keeps a line for whoever has to understand a violation. args must not change later.
func (w *world) say(format string, args ...any) {
	l := line{w.now, format, args}
	if w.plan.verbose {
		fmt.Println(l)
	}
	if w.log = append(w.log, l); len(w.log) > 2*logLines {
		w.log = append(w.log[:0], w.log[logLines:]...)
	}
}

func (w *world) story() string {
	var b strings.Builder
	for _, l := range w.log[max(0, len(w.log)-logLines):] {
		fmt.Fprintln(&b, l)
	}
	return b.String()
}

// A network loses, delays, repeats and reorders messages, and has holes in it.
type network struct {
	loss, repeat float64
	late         float64            // copies that arrive seconds later
	delay        int64              // most of the messages take less
	cut          map[[2]uint64]bool // from, to
}

// send puts a message on its way.
func (w *world) send(m *pb.Message) {
	times := 1
	if w.chance(w.net.loss) {
		times = 0
	}
	if w.chance(w.net.repeat) {
		times++
	}
	if w.chance(w.net.late) {
		late := copyOf(m)
		w.after(w.between(200*millisecond, 3*second), func() { w.deliver(late) })
	}
	for range times {
		delay := w.between(50, 50+w.net.delay)
		if w.chance(0.02) && !w.calm { // it was forgotten somewhere
			delay = w.between(50, 3*second)
		}
		sent := copyOf(m)
		w.after(delay, func() { w.deliver(sent) })
	}
}

// deliver hands a message over, unless there is a hole in the network by now.
func (w *world) deliver(m *pb.Message) {
	if w.net.cut[[2]uint64{m.GetFrom(), m.GetTo()}] {
		return
	}
	n := w.node(m.GetTo())
	if n == nil {
		return
	}
	n.receive(m)
}

// copyOf is what arrives of a message: nothing of it is shared but what nobody changes.
func copyOf(m *pb.Message) *pb.Message {
	return &pb.Message{Type: m.Type, To: m.To, From: m.From, Term: m.Term, LogTerm: m.LogTerm, Index: m.Index,
		Entries: append([]*pb.Entry(nil), m.Entries...), Commit: m.Commit, Vote: m.Vote, Snapshot: m.Snapshot,
		Reject: m.Reject, RejectHint: m.RejectHint, Context: m.Context}
}

// partition cuts the network into shapes: one node off, halves, a ring, a bridge, one way only.
func (w *world) partition() {
	w.net.cut = make(map[[2]uint64]bool)
	n := len(w.nodes)
	shape := w.rng.IntN(5)
	side := make([]int, n)
	for i := range side {
		side[i] = w.rng.IntN(2)
	}
	odd := w.rng.IntN(n)
	for i, a := range w.nodes {
		for j, b := range w.nodes {
			apart := false
			switch shape {
			case 0: // one node off
				apart = i != j && (i == odd || j == odd)
			case 1: // two sides
				apart = side[i] != side[j]
			case 2: // a ring: each hears its neighbours
				apart = (i-j+n)%n > 1 && (j-i+n)%n > 1
			case 3: // two sides, and one that hears both
				apart = side[i] != side[j] && i != odd && j != odd
			case 4: // one way
				apart = i == odd && i != j
			}
			if apart {
				w.net.cut[[2]uint64{a.id, b.id}] = true
			}
		}
	}
	w.say("partition of shape %d, node %d is odd, sides %v", shape, odd+1, side)
}
