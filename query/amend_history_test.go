package query

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func openExecutions(t testing.TB, capacity int) *stream.Stream {
	w := orPanic(stream.Create(t.TempDir(),
		stream.Options{Schema: shapes.ExecutionSchema(), Capacity: capacity, Durability: stream.Os}))
	t.Cleanup(func() { _ = w.Close() })
	return w
}

// appendIndexed returns a snapshot once the records are sealed and indexed.
func appendIndexed(w *stream.Stream, log []shapes.Execution) *stream.Snapshot {
	for _, e := range log {
		row := unsafe.Slice((*byte)(unsafe.Pointer(&e)), unsafe.Sizeof(e))
		first, _, err := streamAPI.Append(w, row)
		orPanic(first, err)
	}
	orPanic(0, w.Seal())
	streamAPI.AwaitIdle(w)
	return orPanic(w.Snapshot())
}

// The stream remembers which segments have no amendments. That must hold in old and new snapshots alike.
func TestFlaggedPartsWhileSegmentsComeAndGo(t *testing.T) {
	r, w := rand.New(rand.NewPCG(1, 70)), openExecutions(t, 4)
	var busts []uint64
	var snapshots []*stream.Snapshot
	end := uint64(0)
	for round := range 12 {
		log := make([]shapes.Execution, 1+r.IntN(80))
		for i := range log {
			if r.IntN(15) == 0 {
				log[i].Flags = shapes.FlagBust
				busts = append(busts, end)
			}
			end++
		}
		if round%4 == 3 {
			orPanic(w.Retain(retention.Policy{KeepRecords: 200}, false))
		}
		newest := appendIndexed(w, log)
		t.Cleanup(func() { _ = newest.Close() })
		snapshots = append(snapshots, newest)
		for range 40 {
			v := pickOne(r, newest, pickOne(r, snapshots...))
			from, to := pickOne(r, 0, r.Uint64N(end)), pickOne(r, end, r.Uint64N(end))
			want := slices.DeleteFunc(slices.Clone(busts), func(seq uint64) bool {
				return seq < max(from, uint64(v.First())) || seq >= min(to, uint64(v.End()))
			})
			var got []uint64
			a := &amender{q: From(v)}
			err := a.eachFlagged(t.Context(), v, always, from, to, func(b *block, row int) error {
				got = append(got, b.g.SeqAt(row))
				return nil
			})
			if err != nil || !slices.Equal(got, want) {
				t.Fatalf("round %d, [%d, %d): %v, want %v: %v", round, from, to, got, want, err)
			}
		}
	}
}

// More than listedMax segments have amendments, so the chains of an order are found by the index.
func TestAmendedLookupInALongHistory(t *testing.T) {
	longtest.Sequential(t)
	r := rand.New(rand.NewPCG(2, 70))
	log := dailyExecutions(r, 8)
	v, model := appendIndexed(openExecutions(t, 8), log), executionsOf(t, naiveFills(log)...)
	t.Cleanup(func() { _ = v.Close() })
	sums := func(q *Query) string {
		result := orPanic(q.Run(t.Context(), Count(), Sum("qty"), Sum("px")))
		return fmt.Sprint(result.At(0, 0), result.At(0, 1), result.At(0, 2))
	}
	for range 100 {
		where := pickOne(r, Eq("order", fmt.Sprint("O", r.IntN(1100))), Eq("exec", fmt.Sprint(r.IntN(128))))
		if got, want := sums(From(v).Where(where).Amend(AmendmentOptions{})), sums(model().Where(where)); got != want {
			t.Fatalf("%v: %s, want %s", where, got, want)
		}
	}
}

func BenchmarkExecutionLookup(b *testing.B) {
	for _, c := range []struct{ segments, busts int }{{1000, 0}, {10_000, 0}, {1000, 100}, {10_000, 1000}} {
		log := make([]shapes.Execution, 4*c.segments)
		for i := range log {
			log[i] = shapes.Execution{TS: int64(i), Px: 1, Qty: 1, Kind: shapes.Execute, Day: uint32(i / 200),
				Exec: id40("E%d", i), Order: id40("O%d", i)}
			if c.busts > 0 && i%40 == 39 {
				log[i].Flags, log[i].Ref, log[i].Order = shapes.FlagBust, log[i-1].Exec, log[i-1].Order
			}
		}
		v := appendIndexed(openExecutions(b, 4), log)
		b.Cleanup(func() { _ = v.Close() })
		orPanic(From(v).HasAmendments(b.Context())) // reads the footers
		b.Run(fmt.Sprintf("warning/%+v", c), func(b *testing.B) {
			for b.Loop() {
				orPanic(From(v).Where(Eq("order", "O2000")).HasAmendments(b.Context()))
			}
		})
		b.Run(fmt.Sprintf("applied/%+v", c), func(b *testing.B) {
			for b.Loop() {
				orPanic(From(v).Where(Eq("order", "O2000")).Amend(AmendmentOptions{}).Run(b.Context(), Count()))
			}
		})
	}
}
