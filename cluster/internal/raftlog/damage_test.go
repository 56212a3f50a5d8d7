package raftlog

import (
	"errors"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/sim"
)

// written makes a log of a few files whose every write was synced.
func written(t *testing.T, checkpoint uint64) (*sim.Disk, model, Options) {
	t.Helper()
	d := newDisk(t)
	rng := rand.New(rand.NewPCG(1, 2))
	o := Options{FileBytes: 8 << 10, Salt: salts(rng)}
	l, err := Open(d.FS(), testDir, o)
	if err != nil {
		t.Fatal(err)
	}
	m := model{}
	for i := range uint64(9) {
		st := state{term: 1 + i/3, vote: 1 + i%2, commit: i}
		entries := []*pb.Entry{newEntry(st.term, 2*i+1, make([]byte, 600)), newEntry(st.term, 2*i+2, []byte("some data"))}
		m = m.append(st, entries)
		if err := l.Append(newState(st), entries, true); err != nil {
			t.Fatal(err)
		}
	}
	if checkpoint > 0 {
		if err := l.Cut(checkpoint); err != nil {
			t.Fatal(err)
		}
		m = m.cut(checkpoint)
		o.Checkpoint = m.before
	}
	return d.Cut(func(int) int { return 0 }), m, o
}

// TestEveryFlippedBit: of a log that was synced no single bit may change without being found:
// either the log has all that it had, or it has a first part of it and says that it lost the
// rest. It never forgets a term or a vote. What is found stays found when the log is opened
// once more.
func TestEveryFlippedBit(t *testing.T) {
	d, want, o := written(t, 0)
	names, err := d.FS().ReadDir(testDir)
	if err != nil {
		t.Fatal(err)
	}
	flips, found := 0, 0
	for _, name := range names {
		path := filepath.Join(testDir, name.Name)
		for bit := 0; bit < int(name.Size)*8; bit += 131 { // a sample: all places, and all bits of a byte
			img := d.Kill()
			flip(t, img, path, bit)
			flips++
			for range 2 {
				l, err := Open(img.FS(), testDir, o)
				if err != nil {
					t.Fatalf("%s, bit %d: %v", path, bit, err)
				}
				got := contents(t, l)
				if got.state.term != want.state.term || got.state.vote != want.state.vote {
					t.Fatalf("%s, bit %d: hard state %v, want %v", path, bit, got.state, want.state)
				}
				end := Position{Term: want.state.term, Index: want.last()}
				switch lost := l.Lost(); {
				case lost == Position{}:
					if !same(got, want, 0) {
						t.Fatalf("%s, bit %d: found %v and nothing lost, want %v", path, bit, got, want)
					}
				case lost != end || got.last() >= want.last():
					t.Fatalf("%s, bit %d: lost %v, found up to %d", path, bit, lost, got.last())
				default:
					found++
					short := want
					short.entries = want.entries[:got.last()]
					if !same(got, short, 0) {
						t.Fatalf("%s, bit %d: found %v, want a first part of %v", path, bit, got, want)
					}
				}
				if err := l.Close(); err != nil {
					t.Fatal(err)
				}
				img = img.Cut(func(int) int { return 0 })
			}
		}
	}
	if found == 0 || found >= 2*flips {
		t.Fatalf("%d flips, %d times something was lost", flips, found)
	}
}

func flip(t *testing.T, d *sim.Disk, path string, bit int) {
	t.Helper()
	f, err := d.FS().OpenRW(path)
	if err != nil {
		t.Fatal(err)
	}
	b := make([]byte, 1)
	if _, err := f.ReadAt(b, int64(bit/8)); err != nil {
		t.Fatal(err)
	}
	b[0] ^= 1 << (bit % 8)
	_, err = f.WriteAt(b, int64(bit/8))
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestLostIsGivenBack: what was lost stays named until the log has as much again, also
// over restarts, and damage below the checkpoint is nobody's loss.
func TestLostIsGivenBack(t *testing.T) {
	d, m, o := written(t, 0)
	flip(t, d, filepath.Join(testDir, Name(1)), (framesAt*sectorSize+300)*8)
	l, err := Open(d.FS(), testDir, o)
	if err != nil {
		t.Fatal(err)
	}
	lost := Position{Term: m.state.term, Index: m.last()}
	if l.Lost() != lost || l.LastIndex() == 0 || l.LastIndex() >= m.last() {
		t.Fatalf("lost %v, want %v; entries up to %d", l.Lost(), lost, l.LastIndex())
	}
	for i := l.LastIndex(); i < m.last(); i++ {
		if l.Lost() != lost {
			t.Fatalf("lost %v before entry %d of %d is back", l.Lost(), i+1, m.last())
		}
		if err := l.Append(newState(m.state), m.entries[i:i+1], true); err != nil {
			t.Fatal(err)
		}
		d = d.Cut(func(int) int { return 0 })
		if l, err = Open(d.FS(), testDir, o); err != nil {
			t.Fatal(err)
		}
	}
	if got := contents(t, l); l.Lost() != (Position{}) || !same(got, m, 0) {
		t.Fatalf("lost %v, found %v, want %v", l.Lost(), got, m)
	}
	o.Checkpoint = Position{Term: m.entries[11].GetTerm(), Index: 12}
	if l, err = Open(d.FS(), testDir, o); err != nil {
		t.Fatal(err)
	}
	if got := contents(t, l); l.Lost() != (Position{}) || !same(got, m, 12) {
		t.Fatalf("with a checkpoint: lost %v, found %v, want %v", l.Lost(), got, m)
	}
}

// TestDamagedWhileOpen: an entry that can't be read any more reads as compacted, and so does
// all before it.
func TestDamagedWhileOpen(t *testing.T) {
	d, m, o := written(t, 0)
	l, err := Open(d.FS(), testDir, o)
	if err != nil {
		t.Fatal(err)
	}
	flip(t, d, filepath.Join(testDir, Name(0)), (framesAt*sectorSize+300)*8) // in entry 1
	if _, err := l.Entries(1, 5, 1<<20); !errors.Is(err, raft.ErrCompacted) {
		t.Fatalf("a damaged entry: %v", err)
	}
	if l.FirstIndex() != 2 {
		t.Fatalf("the log begins at %d after entry 1 was damaged", l.FirstIndex())
	}
	if got := contents(t, l); !same(got, m, 1) {
		t.Fatalf("found %v, want %v", got, m)
	}
}

// TestWithin: the entries of written, of 600 and of a few bytes by turns.
func TestWithin(t *testing.T) {
	d, _, o := written(t, 0)
	l, err := Open(d.FS(), testDir, o)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for _, c := range []struct{ to, bytes, want uint64 }{
		{18, 1 << 20, 1}, {18, 0, 19}, {18, 599, 18}, {18, 1330, 15}, {17, 599, 18}, {1, 1 << 20, 1},
	} {
		if got := l.Within(c.to, c.bytes); got != c.want {
			t.Errorf("%d bytes up to entry %d: from %d, want %d", c.bytes, c.to, got, c.want)
		}
	}
}

// TestFailedSyncIsFinal: after a failed sync the log takes nothing, whatever the disk says.
func TestFailedSyncIsFinal(t *testing.T) {
	d, m, o := written(t, 0)
	l, err := Open(d.FS(), testDir, o)
	if err != nil {
		t.Fatal(err)
	}
	broken := errors.New("broken")
	d.SetHook(func(op sim.Op) error {
		if op.Kind == sim.OpDataSync {
			return broken
		}
		return nil
	})
	next := []*pb.Entry{newEntry(m.state.term, m.last()+1, []byte("next"))}
	if err := l.Append(nil, next, true); !errors.Is(err, broken) {
		t.Fatalf("the sync failed: %v", err)
	}
	d.SetHook(nil)
	for _, err := range []error{l.Append(nil, next, true), l.Append(nil, nil, true), l.Reset(100, 100), l.Cut(1)} {
		if !errors.Is(err, ErrFailed) || !errors.Is(err, broken) {
			t.Fatalf("after a failed sync: %v", err)
		}
	}
}

// TestFullDisk: without room for another file an append is refused and changes nothing, and
// it works once there is room.
func TestFullDisk(t *testing.T) {
	d, m, o := written(t, 0)
	l, err := Open(d.FS(), testDir, o)
	if err != nil {
		t.Fatal(err)
	}
	d.SetCapacity(0)
	refused := false
	for !refused {
		e := newEntry(m.state.term, m.last()+1, make([]byte, 1000))
		next := m.append(m.state, []*pb.Entry{e})
		switch err := l.Append(nil, []*pb.Entry{e}, true); {
		case errors.Is(err, disk.ErrNoSpace):
			refused = true
		case err != nil:
			t.Fatal(err)
		default:
			m = next
		}
	}
	if got := contents(t, l); !same(got, m, 0) {
		t.Fatalf("found %v, want %v", got, m)
	}
	d.SetCapacity(1 << 30)
	e := newEntry(m.state.term, m.last()+1, make([]byte, 1000))
	m = m.append(m.state, []*pb.Entry{e})
	if err := l.Append(nil, []*pb.Entry{e}, true); err != nil {
		t.Fatal(err)
	}
	if got := contents(t, l); !same(got, m, 0) {
		t.Fatalf("found %v, want %v", got, m)
	}
}
