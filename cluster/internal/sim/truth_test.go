package sim

import (
	"bytes"
	"math/rand/v2"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/raftlog"
	"example.com/ledger/cluster/internal/state"
)

// A truth is what all nodes must agree on. The first to say something is right.
type truth struct {
	applied   []*pb.Entry              // by index from the genesis on
	logged    map[core.Position]logged // each entry that any log had
	leaders   map[uint64]uint64        // by term
	lives     map[uint64]int           // of the leaders, by term
	states    map[uint64][]byte        // encoded states by index
	batches   map[batch]uint64         // first records' numbers of acknowledged batches
	places    map[batch]uint64         // and of all
	ends      [2][]uint64              // of sealed segments by stream
	starts    [2][]uint64              // of schema versions by stream
	texts     map[text]uint64          // numbers
	committed [3]uint64                // by stream: so many records were acknowledged or read
}

type logged struct {
	entry  *pb.Entry
	before uint64 // term of the entry before it
}

// A batch is one that a producer numbered.
type batch struct {
	producer byte
	number   uint64
}

// genesis is the index of the checkpoint that the first node begins with.
const genesis = 1

func (t *truth) init() {
	t.logged = make(map[core.Position]logged)
	t.leaders = make(map[uint64]uint64)
	t.lives = make(map[uint64]int)
	t.states = make(map[uint64][]byte)
	t.batches = make(map[batch]uint64)
	t.places = make(map[batch]uint64)
	t.texts = make(map[text]uint64)
}

func same(a, b *pb.Entry) bool {
	return a == b || a.GetTerm() == b.GetTerm() && a.GetIndex() == b.GetIndex() && a.GetType() == b.GetType() &&
		bytes.Equal(a.GetData(), b.GetData())
}

// appended checks log matching: an entry of one index and term is the same everywhere, and so
// is the one before it.
func (w *world) appended(n *node, entries []*pb.Entry) {
	for _, e := range entries {
		at := core.Position{Term: e.GetTerm(), Index: e.GetIndex()}
		before, err := n.log.Term(at.Index - 1)
		if err != nil {
			w.fail("node %d: the term before entry %d: %v", n.id, at.Index, err)
		}
		old, ok := w.truth.logged[at]
		if !ok {
			w.truth.logged[at] = logged{entry: e, before: before}
			continue
		}
		if !same(old.entry, e) || old.before != before {
			w.fail("log matching: node %d has another entry %v after term %d than %v after term %d",
				n.id, e, before, old.entry, old.before)
		}
	}
}

// apply checks that all nodes apply the same entries in one order.
func (w *world) apply(n *node, e *pb.Entry) {
	i := e.GetIndex() - genesis - 1
	switch {
	case i > uint64(len(w.truth.applied)):
		w.fail("node %d applies entry %d, but nobody has applied entry %d", n.id, e.GetIndex(), genesis+1+len(w.truth.applied))
	case i == uint64(len(w.truth.applied)):
		w.truth.applied = append(w.truth.applied, e)
	case !same(w.truth.applied[i], e):
		w.fail("node %d applies entry %v, another node %v", n.id, e, w.truth.applied[i])
	}
}

// leads checks that a term has one leader.
func (w *world) leads(term, leader uint64) {
	if old, ok := w.truth.leaders[term]; ok && old != leader {
		w.fail("nodes %d and %d both lead term %d", old, leader, term)
	}
	if _, ok := w.truth.leaders[term]; !ok {
		w.stats.elections++
	}
	w.truth.leaders[term] = leader
}

// begins checks that a node doesn't begin a term again which it led before it died.
func (w *world) begins(n *node, term uint64) {
	if life, ok := w.truth.lives[term]; ok && life != n.life {
		w.fail("node %d leads term %d in two lives", n.id, term)
	}
	w.truth.lives[term] = n.life
}

// encoded checks that checkpoints at one index are equal.
func (w *world) encoded(n *node, index uint64, b []byte) {
	if old, ok := w.truth.states[index]; ok && !bytes.Equal(old, b) {
		w.fail("checkpoints of entry %d differ: node %d has\n%s\nanother one\n%s", index, n.id, b, old)
	}
	w.truth.states[index] = b
}

// acknowledged checks that a producer's batch has one place.
func (w *world) acknowledged(b batch, first uint64) {
	if old, ok := w.truth.batches[b]; ok && old != first {
		w.fail("batch %v was acknowledged at record %d and at record %d", b, old, first)
	}
	if w.truth.places[b] != first {
		w.fail("batch %v was acknowledged at record %d and is at record %d", b, first, w.truth.places[b])
	}
	w.truth.batches[b] = first
	w.stats.acknowledged++
}

// done checks what came of a command, and that the files follow: a producer's batch is in the stream
// once.
func (w *world) done(n *node, c command.Command, term uint64, o state.Outcome) {
	switch {
	case c.Kind == command.Mark:
		w.led(c, term)
		n.knows(c)
		return
	case c.Kind == command.Level, c.Kind == command.Member:
		if c.Kind == command.Level && o.Err == nil && !w.raised {
			w.raised = true
			w.stats.levels++
		}
		n.knows(c)
		return
	case c.Kind == command.Learn:
		w.learned(c, o.Numbers)
	case c.Kind == command.AlterSchema:
		w.changed(n, o)
	case c.Kind == command.Seal, c.Kind == command.Alter:
		n.shelves[c.Stream-1].seal(o.First, w.bug)
	case o.Err == nil && !o.Again:
		b := batch{c.Producer[0], c.Number}
		if old, ok := w.truth.places[b]; ok && old != o.First {
			w.fail("batch %v is at record %d and at record %d", b, old, o.First)
		}
		w.truth.places[b] = o.First
		n.shelves[c.Stream-1].append(o.End)
	}
	w.shaped(n, c.Stream-1)
}

// committedOnDisk checks that a node which applies a change of the members would know after any
// crash that it is committed: it might count votes by the old members otherwise.
func (w *world) committedOnDisk(n *node, index uint64) {
	least := n.disk.Cut(func(int) int { return 0 })
	least.SetCapacity(1 << 40)
	log, err := raftlog.Open(least.FS(), logDir, raftlog.Options{FileBytes: logFileBytes, Salt: rand.New(rand.NewPCG(1, 1)).Uint64})
	if err != nil {
		w.fail("node %d: after a power cut: %v", n.id, err)
	}
	if commit := log.HardState().GetCommit(); commit < index && log.Lost() == (core.Position{}) {
		w.fail("node %d applies the members' change %d, and after a power cut it would know of entry %d", n.id, index, commit)
	}
}
