package book

import (
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/shapes"
)

// An engine that is often replaced by its snapshot behaves like one that never is.
func TestSnapshotKeepsBehaviour(t *testing.T) {
	sides := []shapes.Side{shapes.Buy, shapes.Sell}
	kinds := []shapes.Kind{shapes.Limit, shapes.Limit, shapes.IOC, shapes.Reduce, shapes.Cancel}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		steady, restored := &Engine{RisingIDs: seed%2 == 0}, &Engine{RisingIDs: seed%2 == 0}
		for seq := range uint64(500) {
			o := shapes.Order{Seq: seq, Sym: uint16(random.IntN(3)), Side: sides[seq%2], Kind: kinds[random.IntN(5)],
				Order: uint32(seq/2) + random.Uint32N(8), Px: 10 + random.Int32N(5), Qty: 1 + random.Int32N(9)}
			want, wantOutcome := steady.Apply(&o, nil)
			got, outcome := restored.Apply(&o, nil)
			if outcome != wantOutcome || !slices.Equal(got, want) || restored.Fills() != steady.Fills() {
				t.Fatalf("seed %d, order %+v: %v %v, want %v %v", seed, o, outcome, got, wantOutcome, want)
			}
			if random.IntN(10) > 0 {
				continue
			}
			b, err := restored.MarshalBinary()
			if err != nil {
				t.Fatal(err)
			}
			restored = new(Engine)
			if err := restored.UnmarshalBinary(b); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestRisingIDs(t *testing.T) {
	e := Engine{RisingIDs: true}
	for i, step := range []struct {
		kind shapes.Kind
		id   uint32
		want Outcome
	}{
		{shapes.Limit, 5, Accepted}, {shapes.Limit, 4, Duplicate}, {shapes.Cancel, 6, UnknownID},
		{shapes.Cancel, 5, Accepted}, {shapes.Cancel, 5, Gone}, {shapes.Limit, 5, Duplicate},
	} {
		o := shapes.Order{Seq: uint64(i), Kind: step.kind, Order: step.id, Side: shapes.Buy, Px: 1, Qty: 1}
		if _, got := e.Apply(&o, nil); got != step.want {
			t.Errorf("step %d: %v, want %v", i, got, step.want)
		}
	}
	if n := len(e.Book(0).orders); n != 0 {
		t.Errorf("an empty book remembers %d ids", n)
	}
}
