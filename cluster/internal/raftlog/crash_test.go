package raftlog

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/testkit/sim"
)

// A model is a log as the naive would keep it: slices, copied at each step.
type model struct {
	before  Position
	entries []*pb.Entry
	state   state
}

func (m model) last() uint64 { return m.before.Index + uint64(len(m.entries)) }

func (m model) append(st state, entries []*pb.Entry) model {
	m.state = st
	if len(entries) > 0 {
		keep := m.entries[:entries[0].GetIndex()-m.before.Index-1]
		m.entries = append(slices.Clone(keep), entries...)
	}
	return m
}

func (m model) cut(index uint64) model {
	if n := index - m.before.Index; n > 0 {
		m.before = Position{Term: m.entries[n-1].GetTerm(), Index: index}
		m.entries = m.entries[n:]
	}
	return m
}

func newEntry(term, index uint64, data []byte) *pb.Entry {
	kind := pb.EntryNormal
	if index%7 == 0 {
		kind = pb.EntryConfChangeV2
	}
	return &pb.Entry{Term: new(term), Index: new(index), Type: kind.Enum(), Data: data}
}

func newState(s state) *pb.HardState {
	return &pb.HardState{Term: new(s.term), Vote: new(s.vote), Commit: new(s.commit)}
}

// contents reads all that a log has.
func contents(t *testing.T, l *Log) model {
	t.Helper()
	m := model{before: Position{Index: l.FirstIndex() - 1}}
	var err error
	if m.before.Term, err = l.Term(m.before.Index); err != nil {
		t.Fatal(err)
	}
	if h := l.HardState(); h != nil {
		m.state = state{h.GetTerm(), h.GetVote(), h.GetCommit()}
	}
	for m.last() < l.LastIndex() {
		entries, err := l.Entries(m.last()+1, l.LastIndex()+1, 1000)
		if err != nil || len(entries) == 0 {
			t.Fatalf("entries from %d: %d, %v", m.last()+1, len(entries), err)
		}
		m.entries = append(m.entries, entries...)
	}
	for i, e := range m.entries {
		if term, err := l.Term(e.GetIndex()); err != nil || term != e.GetTerm() || e.GetIndex() != m.before.Index+1+uint64(i) {
			t.Fatalf("entry %d has term %d, %v", e.GetIndex(), term, err)
		}
	}
	return m
}

// same compares what two logs have after a position that is in both. The commit index may be
// an older one.
func same(a, b model, after uint64) bool {
	tail := func(m model) []*pb.Entry {
		return m.entries[min(uint64(len(m.entries)), after-min(after, m.before.Index)):]
	}
	return a.last() == b.last() && a.state.term == b.state.term && a.state.vote == b.state.vote &&
		slices.EqualFunc(tail(a), tail(b), func(a, b *pb.Entry) bool {
			return a.GetTerm() == b.GetTerm() && a.GetIndex() == b.GetIndex() && a.GetType() == b.GetType() &&
				string(a.GetData()) == string(b.GetData())
		})
}

// A life writes a log at random, and knows what a crash may leave.
type life struct {
	rng        *rand.Rand
	log        *Log
	now        model
	allowed    []model  // the last synced state, and each one since
	checkpoint Position // of the last cut
	options    Options
}

func (l *life) data() []byte {
	size := l.rng.IntN(120)
	if l.rng.IntN(6) == 0 {
		size = l.rng.IntN(1500)
	}
	b := make([]byte, size)
	if l.rng.IntN(3) > 0 { // else zeros, which a lost sector may have, too
		for i := range b {
			b[i] = byte(l.rng.Uint32())
		}
	}
	return b
}

// step does one thing to the log.
func (l *life) step() error {
	rng, m := l.rng, l.now
	switch op := rng.IntN(20); {
	case op == 0 && len(m.entries) > 0:
		if err := l.log.Append(nil, nil, true); err != nil { // what a checkpoint has was synced
			return err
		}
		l.allowed = []model{m}
		to := m.before.Index + 1 + uint64(rng.IntN(len(m.entries)))
		l.now = m.cut(to)
		l.checkpoint = l.now.before
		return l.log.Cut(to)
	case op == 1:
		m.state.term++
		m.before, m.entries = Position{Term: m.state.term, Index: m.last() + uint64(rng.IntN(5))}, nil
		m.state.commit = m.before.Index
		st := m.state
		l.allowed = append(l.allowed, l.now.append(st, nil))
		if err := l.log.Append(newState(st), nil, true); err != nil {
			return err
		}
		l.checkpoint, l.allowed = m.before, []model{m} // the checkpoint is there first
		if err := l.log.Reset(m.before.Index, m.before.Term); err != nil {
			return err
		}
		l.now = m
		return nil
	}
	st := m.state
	first := m.last() + 1
	if rng.IntN(5) == 0 {
		st.term, st.vote = st.term+1, rng.Uint64N(3)
		if len(m.entries) > 0 {
			first -= rng.Uint64N(uint64(min(3, len(m.entries))) + 1)
		}
	}
	var entries []*pb.Entry
	for i := range uint64(rng.IntN(5)) {
		entries = append(entries, newEntry(st.term, first+i, l.data()))
		l.allowed = append(l.allowed, m.append(st, entries)) // a long one is several frames
	}
	l.now = m.append(st, entries)
	st.commit = m.before.Index + rng.Uint64N(l.now.last()-m.before.Index+1)
	l.now.state = st
	l.allowed = append(l.allowed, l.now)
	sync := rng.IntN(3) > 0
	if err := l.log.Append(newState(st), entries, sync); err != nil {
		return err
	}
	if sync {
		l.allowed = []model{l.now}
	}
	return nil
}

func salts(rng *rand.Rand) func() uint64 { return rng.Uint64 }

const testDir = "/log"

func newDisk(t *testing.T) *sim.Disk {
	t.Helper()
	d := sim.New()
	if err := errors.Join(d.FS().Mkdir(testDir), d.FS().SyncDir("/")); err != nil {
		t.Fatal(err)
	}
	return d
}

// TestCrashEveryWrite: whatever a kill or a power cut leaves at any write, the log that is
// opened is the last synced one or one that came after it, it says that nothing is lost, and
// it goes on.
func TestCrashEveryWrite(t *testing.T) {
	images := 0
	for seed := range uint64(4) {
		rng := rand.New(rand.NewPCG(seed, 1))
		d := newDisk(t)
		o := Options{FileBytes: 16 << 10, CacheBytes: 2000, Salt: salts(rand.New(rand.NewPCG(seed, 2)))}
		l := &life{rng: rng, options: o}
		var err error
		if l.log, err = Open(d.FS(), testDir, o); err != nil {
			t.Fatal(err)
		}
		l.allowed = []model{l.now}
		cuts := rand.New(rand.NewPCG(seed, 3))
		d.SetHook(func(op sim.Op) error {
			if op.Kind.Changes() {
				images += 2
				l.crash(t, d.Kill(), fmt.Sprintf("seed %d, killed before %v", seed, op))
				l.crash(t, d.CutRandom(cuts, []float64{0, 0.5, 0.9, 1}[cuts.IntN(4)]), fmt.Sprintf("seed %d, cut before %v", seed, op))
			}
			return nil
		})
		for range 60 {
			if err := l.step(); err != nil {
				t.Fatal(err)
			}
			if got := contents(t, l.log); !same(got, l.now, l.now.before.Index) || got.state != l.now.state || got.before != l.now.before {
				t.Fatalf("seed %d: the log has %v, want %v", seed, got, l.now)
			}
		}
		d.SetHook(nil)
		if err := l.log.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if images < 500 {
		t.Fatalf("only %d images were opened", images)
	}
}

// crash opens an image.
func (l *life) crash(t *testing.T, img *sim.Disk, when string) {
	t.Helper()
	o := l.options
	o.Checkpoint = l.checkpoint
	log, err := Open(img.FS(), testDir, o)
	if err != nil {
		t.Fatalf("%s: %v", when, err)
	}
	got := contents(t, log)
	if !slices.ContainsFunc(l.allowed, func(m model) bool { return same(got, m, l.checkpoint.Index) }) {
		t.Fatalf("%s: found %v, want one of %v", when, got, l.allowed)
	}
	if log.Lost() != (Position{}) {
		t.Fatalf("%s: %v is lost", when, log.Lost())
	}
	// It is all on disk now, and stays when the log goes on.
	next := got.append(got.state, []*pb.Entry{newEntry(got.state.term, got.last()+1, []byte("next"))})
	if err := log.Append(nil, next.entries[len(next.entries)-1:], true); err != nil {
		t.Fatalf("%s: %v", when, err)
	}
	again, err := Open(img.Cut(func(int) int { return 0 }).FS(), testDir, o)
	if err != nil {
		t.Fatalf("%s: %v", when, err)
	}
	if got := contents(t, again); !same(got, next, l.checkpoint.Index) || again.Lost() != (Position{}) {
		t.Fatalf("%s: then found %v, want %v", when, got, next)
	}
}

func (m model) String() string {
	s := fmt.Sprintf("%v %v", m.before, m.state)
	for _, e := range m.entries {
		s += fmt.Sprintf(" %d/%d:%d", e.GetTerm(), e.GetIndex(), len(e.GetData()))
	}
	return s
}
