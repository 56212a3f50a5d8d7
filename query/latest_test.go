package query

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func TestLatestByMatchesModel(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	var data [3][]keyedRecord
	var all []*stream.Snapshot
	for i, layout := range []segment.Layout{segment.Packed, segment.Columns, segment.Rows} {
		for range 4000 {
			key := random.Int64N(1+random.Int64N(1500)) - 5
			data[i] = append(data[i], keyedRecord{random.Int64N(20), key, random.Int64N(4) << 40})
		}
		all = append(all, keyedStream{layout, 3000, schema.I64, 0}.snapshot(t, data[i]))
	}
	for variant := range 64 {
		on := func(bit int) bool { return variant>>bit&1 != 0 }
		o, snapshots := LatestOptions{Keys: []string{"key"}, ByTime: on(0)}, all[:1+2*(variant>>1&1)]
		q := From(snapshots...).Seqs(0, 3900)
		if on(2) {
			o.PartitionKey = "key"
		}
		if on(3) {
			o.Keys = append(o.Keys, "n")
		}
		if on(4) {
			q.Where(In("key", -1, 7, 900))
		}
		if on(5) {
			o.Having = Gt("n", 0)
		}
		byTime, winners := on(0) || on(1) && !on(2), map[[2]int64][2]int{}
		keyOf := func(r keyedRecord) [2]int64 { return [2]int64{r.key, r.n * int64(len(o.Keys)-1)} }
		for i := range snapshots {
			for seq, r := range data[i][:3900] {
				if old, ok := winners[keyOf(r)]; !ok || !byTime || r.ts >= data[old[0]][old[1]].ts {
					winners[keyOf(r)] = [2]int{i, seq}
				}
			}
		}
		var got, want [3][]int
		for _, w := range winners {
			r := data[w[0]][w[1]]
			if (!on(4) || r.key == -1 || r.key == 7 || r.key == 900) && (!on(5) || r.n > 0) {
				want[w[0]] = append(want[w[0]], w[1])
			}
		}
		result := orPanic(q.LatestBy(t.Context(), o))
		for i := range result.Len() {
			row, from := result.Record(i), result.Stream(i)
			got[from] = append(got[from], int(schema.Seq(row)))
			r := keyedRecord{schema.Time(row), q.s.Int(row, 0), q.s.Int(row, 1)}
			if r != data[from][schema.Seq(row)] {
				t.Fatalf("variant %d: record %d is %v", variant, i, r)
			}
		}
		for i, v := range snapshots {
			if slices.Sort(want[i]); !slices.Equal(got[i], want[i]) || result.Positions[i] != v.Position(3900) {
				t.Fatalf("variant %d: got %v up to %v, want %v", variant, got[i], result.Positions[i], want[i])
			}
		}
	}
}

func TestLatestByDistantKeys(t *testing.T) {
	var records []keyedRecord
	for i := range int64(5000) {
		records = append(records, keyedRecord{0, i % 7, (i%7 - 3) << 21})
	}
	v := largeKeyed.snapshot(t, records)
	o := LatestOptions{Keys: []string{"n"}, Having: orPanic(ParseWhere(v.Schema(), "seq + key != 4999 + 1"))}
	r := orPanic(From(v).LatestBy(t.Context(), o))
	var got []uint64
	for i := range r.Len() {
		got = append(got, schema.Seq(r.Record(i)))
	}
	if want := []uint64{4993, 4994, 4995, 4996, 4997, 4998}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestLatestByNeedsEveryRecord(t *testing.T) {
	v := smallKeyed.snapshot(t, []keyedRecord{{1, 1, 0}, {1, 2, 0}, {-1, 1, 0}, {-1, 3, 0}, {1, 2, 0}})
	o, reported := LatestOptions{Keys: []string{"key"}}, 0
	for i, c := range []struct {
		q       *Query
		records int
		err     error
	}{
		{From(v), 0, ErrIncomplete},
		{From(v).Where(Eq("key", 1)), 0, ErrIncomplete},
		{From(v).Where(Eq("key", 2)), 1, nil},
		{From(v).Seqs(4, 9), 1, nil},
		{From(v).Seqs(0, 2).Last(1), 1, nil},
		{From(v).OnMissing(func(*stream.DroppedError) { reported++ }), 2, nil},
		{From(v).Seqs(0, 2).MaxGroups(1), 0, ErrTooMany},
		{From(v).Seqs(0, 2).MaxMemory(16), 0, ErrMemory},
	} {
		if r, err := c.q.LatestBy(t.Context(), o); !errors.Is(err, c.err) || err == nil && r.Len() != c.records {
			t.Errorf("case %d: got %v, %v", i, r, err)
		}
	}
	if reported != 1 {
		t.Errorf("the dropped range was reported %d times", reported)
	}
}
