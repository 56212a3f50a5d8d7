package stream

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
)

// A chainRun is a producer that sends chains, and remembers where each batch was said to be.
type chainRun struct {
	*testing.T
	s      *Stream
	schema *schema.Schema
	firsts map[uint64]Seq
}

var chainProducer = ProducerID{9}

func chainBatchSize(number uint64) int {
	if number%29 == 0 {
		return 70 // more than a segment
	}
	return 1 + int(number%3)
}

// send sends the batches from first to last, and returns the first error.
func (r *chainRun) send(first, last uint64, async bool) error {
	var rows []byte
	var counts []uint32
	for number := first; number <= last; number++ {
		rows = append(rows, recs(r.schema, int(number), chainBatchSize(number))...)
		counts = append(counts, uint32(chainBatchSize(number)))
	}
	number, o := first, AppendOptions{Producer: chainProducer, Number: first, Async: async}
	_, err := r.s.appendChain(rows, counts, &o, func(at Seq, repeated bool) {
		if before, known := r.firsts[number]; known != repeated || (known && before != at) {
			r.Errorf("batch %d is at %d (repeated: %v), and was at %d (known: %v)", number, at, repeated, before, known)
		}
		r.firsts[number] = at
		number++
	})
	return err
}

// check compares the stream with the batches up to newest.
func (r *chainRun) check(newest uint64) {
	r.Helper()
	snap := must[*Snapshot](r.T)(r.s.Snapshot())
	defer snap.Close()
	next := Seq(0)
	for number := uint64(1); number <= newest; number++ {
		if r.firsts[number] != next {
			r.Fatalf("batch %d was said to be at %d, want %d", number, r.firsts[number], next)
		}
		want := recs(r.schema, int(number), chainBatchSize(number))
		for ; len(want) > 0; want = want[r.schema.Width():] {
			got, err := snap.Get(nil, next)
			if err != nil || !bytes.Equal(got[8:21], want[8:21]) {
				r.Fatalf("record %d, of batch %d: %x, %v", next, number, got, err)
			}
			next++
		}
	}
	if snap.End() != next {
		r.Fatalf("the stream ends at %d, and batch %d at %d", snap.End(), newest, next)
	}
}

// After a crash the stream has the first batches of a chain, each whole, and all that were acknowledged. Sending them
// again, grouped differently, gives the first answers.
func TestChainsSurviveCrashes(t *testing.T) {
	for _, mode := range modes {
		for seed := range longtest.Pick[uint64](2, 12, 200) {
			rng, d := rand.New(rand.NewPCG(seed, 83)), sim.New()
			r := &chainRun{T: t, schema: small(t), firsts: map[uint64]Seq{1: 0}}
			r.s = must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: r.schema, Capacity: 64, Durability: mode}))
			if _, _, err := r.s.AppendOnce(chainProducer, 1, recs(r.schema, 1, chainBatchSize(1))); err != nil {
				t.Fatal(err)
			}
			newest := uint64(1)
			for range 6 {
				acknowledged := newest
				for range 1 + rng.IntN(4) {
					first, last, async := 2+rng.Uint64N(newest), newest+1+rng.Uint64N(40), rng.IntN(2) == 0
					if err := r.send(first, last, async); err != nil {
						t.Fatalf("%v, seed %d: %v", mode, seed, err)
					}
					newest = last
					if !async || mode != Commit {
						acknowledged = last
					}
				}
				d.Crash()
				_ = r.s.Close() // of a dead process
				if mode == Commit {
					d = d.CutRandom(rng, rng.Float64())
				} else {
					d = d.Kill()
				}
				r.s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
				found := must[ProducerInfo](t)(r.s.Producer(chainProducer)).Newest
				if found < acknowledged || found > newest {
					t.Fatalf("%v, seed %d: the newest batch is %d, want %d to %d",
						mode, seed, found, acknowledged, newest)
				}
				for ; newest > found; newest-- {
					delete(r.firsts, newest)
				}
				r.check(newest)
			}
			if err := r.s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestChainEndsAtItsFirstRefusal(t *testing.T) {
	r := &chainRun{T: t, schema: small(t), firsts: map[uint64]Seq{1: 0}}
	r.s = must[*Stream](t)(CreateOn(sim.New().FS(), "/s", Options{Schema: r.schema, Capacity: 32}))
	defer r.s.Close()
	if _, _, err := r.s.AppendOnce(chainProducer, 1, recs(r.schema, 1, chainBatchSize(1))); err != nil {
		t.Fatal(err)
	}
	if err := r.send(3, 9, false); !errors.Is(err, ErrProducerGap) {
		t.Errorf("a chain that skips a number: %v", err)
	}
	if err := r.send(2, 40, false); !errors.Is(err, ErrBatchTooLarge) { // batch 29 is
		t.Errorf("a chain with a large batch: %v", err)
	}
	r.check(28)
}

// A run has one extension frame and one frame of records, so more of them fit into a journal.
func TestChainSharesFrames(t *testing.T) {
	r := &chainRun{T: t, schema: small(t), firsts: map[uint64]Seq{1: 0}}
	r.s = must[*Stream](t)(CreateOn(sim.New().FS(), "/s", Options{Schema: r.schema}))
	defer r.s.Close()
	if _, _, err := r.s.AppendOnce(chainProducer, 1, recs(r.schema, 1, chainBatchSize(1))); err != nil {
		t.Fatal(err)
	}
	if err := r.send(2, 500, false); err != nil {
		t.Fatal(err)
	}
	r.check(500)
	apart := 500*(producer.EntrySize+2*journal.FrameSize) + int(r.s.appended)*r.schema.Width()
	if used := int(r.s.active.j.Pos()) - journal.FramesAt; used > apart-490*2*journal.FrameSize {
		t.Errorf("the batches take %d bytes, and %d with frames of their own", used, apart)
	}
	if got := must[Stats](t)(r.s.Stats()).Appends; got != 500 {
		t.Errorf("%d appends are counted, want one for each batch", got)
	}
}
