package query

import (
	"maps"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Parts whose keys are all known are passed over. A rare key, inside or outside the range of the others, is not.
func TestLatestByPassesOverKnownKeys(t *testing.T) {
	field, _ := allKinds.Index("qty")
	width := allKinds.Width()
	for _, rare := range []int64{-3, 0, 2, 9} {
		recs := makeRows(allKinds, 0, 3000, "small", "jitter", 3)
		bySeq, byTime := map[int64]uint64{}, map[int64]uint64{}
		for i := range 3000 {
			rec, key := recs[i*width:][:width], []int64{-1, 0, 1, 3}[i%4]
			if i < 1500 && key == 3 { // the older parts have consecutive keys
				key = 1
			}
			if i == 450 {
				key = rare
			}
			if i == 1000 {
				schema.PutTime(rec, 1<<62)
			}
			putBits(allKinds, rec, field, uint64(key))
			best, known := byTime[key]
			if !known || schema.Time(rec) >= schema.Time(recs[int(best)*width:]) {
				byTime[key] = uint64(i)
			}
			bySeq[key] = uint64(i)
		}
		v, done := snapshot(t, allKinds, recs, stream.Options{Capacity: 300}, true)
		for timed, want := range map[bool]map[int64]uint64{false: bySeq, true: byTime} {
			found := orPanic(From(v).LatestBy(t.Context(), LatestOptions{Keys: []string{"qty"}, ByTime: timed}))
			got := map[int64]uint64{}
			for i := range found.Len() {
				got[storedBits(allKinds, found.Record(i), field)] = schema.Seq(found.Record(i))
			}
			if !maps.Equal(got, want) {
				t.Errorf("rare key %d, by time %v: %v, want %v", rare, timed, got, want)
			}
		}
		done()
	}
}
