package stream

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
)

var killRounds = flag.Int("kill.rounds", 6, "processes to kill for each mode, on one stream")

// TestKill: what a process acknowledged survives kill -9 at any moment, in all
// modes, over many deaths of one stream, and batches stay whole.
func TestKill(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(t.TempDir(), "s")
			k := &killed{t: t, dir: dir, mode: mode, rng: rand.New(rand.NewPCG(*crashSeed, uint64(mode)))}
			for round := range *killRounds {
				k.round(round)
				k.compare(round%3 == 2)
			}
			if k.acked == 0 {
				t.Fatal("no process lived to acknowledge anything")
			}
		})
	}
}

// killed is a stream whose writers are killed, and what they told.
type killed struct {
	t        *testing.T
	dir      string
	mode     Durability
	rng      *rand.Rand
	early    *Reader // from before the last kill, or nil
	acked    uint64  // all below was acknowledged
	retained uint64  // retention was asked to drop below
}

// round lets a process write until a random one of its messages, and kills it.
func (k *killed) round(round int) {
	k.t.Helper()
	c := startChild(k.t, "write", k.dir, childMode+"="+k.mode.String(), fmt.Sprintf("%s=%d",
		childSeed, k.rng.Uint64()))
	early, _ := OpenReaderWith(k.dir, ReadOptions{UpTo: Confirmed}) // none in the first round
	last := k.rng.IntN(80)
	if k.mode == Os { // which waits for no disk
		last = k.rng.IntN(800)
	}
	if round == 0 {
		last = max(last, 1)
	}
	for i := 0; ; i++ {
		if i == last {
			if early != nil { // it follows this writer, if that has begun
				_ = must[*Snapshot](k.t)(early.Snapshot()).Close()
			}
			c.kill() // while it goes on
		}
		m, ok := c.next()
		if !ok {
			break
		}
		switch m.kind {
		case 'o':
			if m.from < k.acked {
				k.t.Fatalf("round %d: the process begins at %d, but all below %d was acknowledged",
					round, m.from, k.acked)
			}
		case 'a':
			k.acked = m.from + m.n
		case 'r':
			k.retained = max(k.retained, m.from)
		}
	}
	if err := c.cmd.Wait(); err == nil {
		k.t.Fatalf("round %d: the process ended by itself", round)
	}
	k.early = early
}

// compare reads what is there: alongside no writer, or as the next writer, which
// recovers the stream. Without the latter the next process recovers it.
func (k *killed) compare(write bool) {
	k.t.Helper()
	r, err := OpenReaderWith(k.dir, ReadOptions{UpTo: Confirmed})
	if err != nil {
		k.t.Fatal(err)
	}
	defer r.Close()
	k.check(must[*Snapshot](k.t)(r.Snapshot()), "reader")
	read := must[[]string](k.t)(contentOf(r))
	exact := r.writer.presence == writerGone // on Linux
	if _, unconfirmed := r.Unconfirmed(); exact && unconfirmed > 0 {
		k.t.Fatalf("the reader knows that the writer is gone, and leaves %d records unconfirmed", unconfirmed)
	}
	if k.early != nil {
		defer k.early.Close()
		if got := must[[]string](k.t)(contentOf(k.early)); exact && !slices.Equal(got, read) {
			k.t.Fatalf("a reader from before the kill has\n%q\nand a new one\n%q", got, read)
		}
	}
	if !write {
		return
	}
	s, err := Open(k.dir, OpenOptions{})
	if err != nil {
		k.t.Fatal(err)
	}
	k.check(must[*Snapshot](k.t)(s.Snapshot()), fmt.Sprintf("writer, %+v", s.Report()))
	if got := must[[]string](k.t)(contentOf(s)); exact && !slices.Equal(got, read) {
		k.t.Fatalf("the writer has\n%q\nand the reader had\n%q", got, read)
	}
	if err := s.Close(); err != nil {
		k.t.Fatal(err)
	}
}

func (k *killed) check(n *Snapshot, who string) {
	k.t.Helper()
	defer n.Close()
	if uint64(n.End()) < k.acked {
		k.t.Fatalf("%s: ends at %d, but all below %d was acknowledged", who, n.End(), k.acked)
	}
	if uint64(n.First()) > k.retained {
		k.t.Fatalf("%s: begins at %d, but retention was asked to keep all from %d on", who,
			n.First(), k.retained)
	}
	for _, d := range n.Dropped() {
		if uint64(d.To) > k.retained {
			k.t.Fatalf("%s: %v, but retention was asked to keep all from %d on", who, &d, k.retained)
		}
	}
	if err := checkSnapshot(n); err != nil {
		k.t.Fatalf("%s: %v", who, err)
	}
}
