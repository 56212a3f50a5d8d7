package query

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// rareRecords has n == 7 in one record of 100, and in a burst of neighbours. Some of those are then edited.
func rareRecords(w *idWorld) (stored []idRecord, edits editList, edited map[int]idRecord) {
	burst := w.r.IntN(12_000)
	edited = map[int]idRecord{}
	for i := range 12_000 {
		rec := idRecord{ts: int64(i), n: 8 + w.r.Int64N(5), qty: w.r.Int64N(9), id: fmt.Sprint("ORDER-ID-", i%1000)}
		if w.r.IntN(100) == 0 || i >= burst && i < burst+400 {
			rec.n = 7
		}
		stored = append(stored, rec)
		switch w.r.IntN(2000) {
		case 0:
			edits = append(edits, tradeEdit{seq: stream.Seq(i)})
			continue
		case 1:
			rec.n = 7
			edits = append(edits, tradeEdit{seq: stream.Seq(i), rec: w.row(rec)})
		}
		edited[i] = rec
	}
	return stored, edits, edited
}

func TestPreselectedRowsMatchModel(t *testing.T) {
	for seed := range longtest.Short[uint64](8, 60) {
		w := &idWorld{r: rand.New(rand.NewPCG(seed, 75)), s: idSchema(schema.Char24, false)}
		stored, edits, edited := rareRecords(w)
		v := w.store(t, stored)
		ids := []string{"ORDER-ID-5", "ORDER-ID-6", "ORDER-ID-999"}
		for name, c := range map[string]struct {
			where Pred
			holds func(idRecord) bool
		}{
			"a number": {Eq("n", 7), func(r idRecord) bool { return r.n == 7 }},
			"a period": {And(Eq("n", 7), Between("ts", 950, 9050)),
				func(r idRecord) bool { return r.n == 7 && r.ts >= 950 && r.ts <= 9050 }},
			"IDs": {And(In("id", ids...), Gt("qty", 2)),
				func(r idRecord) bool { return slices.Contains(ids, r.id) && r.qty > 2 }},
		} {
			var got, want []string
			for seq := range stored {
				if rec, ok := edited[seq]; ok && c.holds(rec) {
					want = append(want, idLine(seq, rec.id, rec.qty))
				}
			}
			q := From(v).Workers(3).Where(c.where)
			q.share, q.edits = 200, map[*stream.Snapshot]editList{v: edits}
			for rows, err := range q.Rows(t.Context(), "id", "qty") {
				if err != nil {
					t.Fatal(err)
				}
				for i := range rows.Len() {
					got = append(got, idLine(rows.Seq(i), string(rows.AppendID(nil, i, 0)), rows.Bits(1)[i]))
				}
			}
			wantLines(t, fmt.Sprint(name, ", seed ", seed), got, want)
		}
	}
}

func TestPreselectorLeavesDensePartsToTheWalk(t *testing.T) {
	w := &idWorld{r: rand.New(rand.NewPCG(1, 75)), s: idSchema(schema.Char24, false)}
	records := make([]idRecord, 900)
	for _, i := range []int{5, 299, 600} {
		records[i].n = 7
	}
	for i := 300; i < 400; i++ {
		records[i].n = 7
	}
	v := w.storeWithBounds(t, records, true)
	var c cursor
	c.init()
	c.reset(t.Context(), w.s, orPanic(bindStored(w.s, Eq("n", 7))))
	p := &preselector{workers: 2, share: 300}
	defer p.stop()
	way := &walk{parts: parts(nil, v, 0, 900)}
	c.selectedFew = true
	round := []preselection{p.of(&c, way, 0, false), p.of(&c, way, 1, false), p.of(&c, way, 2, false)}
	if got := fmt.Sprint(round); got != "[{[5 299] true} {[] false} {[0] true}]" {
		t.Errorf("the round has %s", got)
	}
}

// A Scan's workers begin only among many records, so this test has few cases.
func TestScanWithWorkers(t *testing.T) {
	longtest.Slow(t)
	const records = 5 * shareMin
	s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U16}))
	random := rand.New(rand.NewPCG(3, 88))
	rows := make([]byte, records*s.Width())
	edits := editList{{seq: 200_000}, {seq: 400_001, rec: make([]byte, s.Width())}}
	var want []uint64
	for seq := range uint64(records) {
		isRare := random.IntN(500) == 0 || seq >= 300_000 && seq < 310_000 || seq == 200_000
		if !isRare {
			rows[int(seq)*s.Width()+s.Offset(0)] = 1
		}
		if seq >= 70 && seq != 200_000 && (isRare || seq == 400_001) {
			want = append(want, seq)
		}
	}
	v, done := snapshot(t, s, rows, stream.Options{Capacity: 30_000}, true)
	defer done()
	f := orPanic(NewFilter(s, Eq("n", 0)))
	f.edits = edits
	for _, workers := range []int{1, 2, 16} {
		var got []uint64
		passed := 0
		o := Scan{From: 70, Records: 20, Workers: workers, Passed: func(n int) { passed += n }}
		for found, err := range f.Scan(t.Context(), v, o) {
			if err != nil || found.Len() > o.Records {
				t.Fatalf("%d workers: %v, %v", workers, found, err)
			}
			for _, at := range found.Positions(nil) {
				got = append(got, found.Segment.SeqAt(int(at)))
			}
		}
		if !slices.Equal(got, want) || passed != records-70-1 {
			t.Errorf("%d workers found %d records and passed %d, want %d and %d",
				workers, len(got), passed, len(want), records-70-1)
		}
	}
}
