package query

import (
	"fmt"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var keyedFills = mustSchema(schema.New(schema.Microsecond,
	schema.Field{Name: "account", Kind: schema.U32},
	schema.Field{Name: "px", Kind: schema.I64},
	schema.Field{Name: "qty", Kind: schema.I64},
))

// keyedSnapshot has a record for each list of ts, account, px and qty.
func keyedSnapshot(t *testing.T, records ...[4]int64) *stream.Snapshot {
	t.Helper()
	var recs []byte
	for _, values := range records {
		rec := make([]byte, keyedFills.Width())
		schema.PutTime(rec, values[0])
		for field, value := range values[1:] {
			putBits(keyedFills, rec, field, uint64(value))
		}
		recs = append(recs, rec...)
	}
	v, done := snapshot(t, keyedFills, recs, stream.Options{Capacity: 20_000}, true)
	t.Cleanup(done)
	return v
}

// Account 1 buys at 5 and then at 7, and sells one. Each purchase is stored after a later fill of another account, so
// a worker that merged only some accounts would meet the purchases in another order.
func TestPositionsOfUnsortedSnapshotsDoNotDependOnWorkers(t *testing.T) {
	for _, others := range [][2]int64{{3, 2}, {2, 3}, {2, 2}} {
		first := keyedSnapshot(t, [4]int64{100, others[0], 1, 1}, [4]int64{10, 1, 5, 1})
		second := keyedSnapshot(t, [4]int64{200, others[1], 1, 1}, [4]int64{20, 1, 7, 1}, [4]int64{300, 1, 10, -1})
		for _, byTime := range []bool{true, false} {
			for _, workers := range []int{1, 2, 16} {
				q := From(first, second).Workers(workers)
				q.share = 1
				var order FillOrder
				list := orPanic(q.Positions(t.Context(), PositionOptions{ByTime: byTime, Order: &order}))
				if got := fmt.Sprint(list[0].Realised); got != "5" || order.Reordered != 0 {
					t.Errorf("others %v, by time %v, %d workers: realised %s, %+v", others, byTime, workers, got, order)
				}
			}
		}
	}
}

// Two quotes of account 1 have the same time. The one behind the late quote of account 2 is merged last.
func TestJoinWithUnsortedSnapshotsDoesNotDependOnWorkers(t *testing.T) {
	first := keyedSnapshot(t, [4]int64{100, 2, 0, 0}, [4]int64{10, 1, 5, 0})
	second := keyedSnapshot(t, [4]int64{10, 1, 7, 0})
	left := keyedSnapshot(t, [4]int64{200, 1, 0, 0}, [4]int64{200, 2, 0, 0})
	join := Join{Name: "r", Right: From(first, second), On: []string{"account"}}
	aggs := orPanic(Scope{Schema: keyedFills, Join: &join}.ParseSelect("sum(r.px)"))
	for _, workers := range []int{1, 2, 16} {
		q := From(left).Workers(workers).AsOf(join)
		q.share = 1
		if got := fmt.Sprint(orPanic(q.Run(t.Context(), aggs...)).At(0, 0)); got != "5" {
			t.Errorf("%d workers match the price %s", workers, got)
		}
	}
}
