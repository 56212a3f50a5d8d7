package report

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Some trades have one report and some two, in any order, and each symbol numbers its own.
func TestTradesCountOnceAtAnyBudget(t *testing.T) {
	for seed := range uint64(6) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var rows [][]int64
		volumes := map[int64]int64{}
		for n := range int64(6000) {
			sym, qty, side := 1+n%3, 1+rng.Int64N(9), rng.Int64N(2)
			volumes[sym] += qty
			rows = append(rows, []int64{n, 1 + n/3, sym, 10, qty, side, 1 + rng.Int64N(4)})
			if seed%2 == 0 || rng.IntN(8) == 0 {
				rows = append(rows, []int64{n, 1 + n/3, sym, 10, qty, 1 - side, 1 + rng.Int64N(4)})
			}
		}
		if seed >= 4 {
			rng.Shuffle(len(rows), func(i, k int) { rows[i], rows[k] = rows[k], rows[i] })
		}
		j := fillTimed(t, "trade_id:u64 sym:u8 px:i32 qty:i32 side:u8 account:u8", rows...)
		sides := &schema.Meanings{Values: map[string]map[string]string{"side": {"0": "buy", "1": "sell"}}}
		if _, err := j.Alter(stream.Change{Meanings: sides}); err != nil {
			t.Fatal(err)
		}
		var want []string
		for sym := range int64(3) {
			want = append(want, fmt.Sprintf("%d,%d,2000", sym+1, volumes[sym+1]))
		}
		for _, memory := range []int64{0, 600 << 10} {
			for name, args := range map[string]Args{"query": {"select": "sum(qty) as volume, count()"},
				"candles": {"every": "1h"}, "levels": {}} {
				args["by"] = "sym"
				table := j.run(t, name, args, Options{MaxMemory: memory})
				if got := cells(table, "sym", "volume", "count"); !slices.Equal(got, want) {
					t.Errorf("seed %d, %s in %d bytes: got %v, want %v", seed, name, memory, got, want)
				}
			}
		}
	}
}

// A backtest gives an entry and its exit one ID.
func TestRoundTripCountsTwice(t *testing.T) {
	j := fillTimed(t, "trade_id:u64 px:i32 qty:i32 side:u8", []int64{0, 1, 10, 5, 0}, []int64{oneDay / 24, 1, 10, 5, 1})
	if got := cells(j.run(t, "candles", Args{"every": "24h"}, Options{}), "volume"); !slices.Equal(got, []string{"10"}) {
		t.Errorf("the volume is %v", got)
	}
}

// Either party's report may be the first, and any period may end between the two.
func TestPeriodsAddUpToTheWhole(t *testing.T) {
	const second, trades = int64(1e9), 12
	rng := rand.New(rand.NewPCG(1, 2))
	var rows [][]int64
	for n := range int64(trades) {
		side := rng.Int64N(2)
		rows = append(rows, []int64{2 * n * second, n + 1, 10, 1 << n, side, 1},
			[]int64{(2*n + 1) * second, n + 1, 10, 1 << n, 1 - side, 2})
	}
	j := fillTimed(t, "trade_id:u64 px:i32 qty:i32 side:u8 account:u8", rows...)
	for cut := range 2*trades - 2 {
		at, begun := time.Unix(int64(cut+1), 0).UTC().Format(time.RFC3339), cut/2+1
		for bound, want := range map[string]int{"until": 1<<begun - 1, "since": 1<<trades - 1<<begun} {
			for name, args := range map[string]Args{"query": {"select": "sum(qty) as volume"}, "levels": {}} {
				args[bound] = at
				if got := cells(j.run(t, name, args, Options{}), "volume"); !slices.Equal(got, []string{fmt.Sprint(want)}) {
					t.Errorf("%s %s %s: got %v, want %d", name, bound, at, got, want)
				}
			}
		}
	}
	for _, row := range j.run(t, "query", Args{"select": "sum(qty)", "every": "1s", "raw": "1"}, Options{}).Rows {
		if start, _ := strconv.ParseInt(row[0], 10, 64); start%(2*second) != 0 {
			t.Errorf("the interval of a second report has the row %v", row)
		}
	}
}

func TestListedRecordsAreNoPeriod(t *testing.T) {
	j := fillTimed(t, "trade_id:u64 px:i32 qty:i32 side:u8", []int64{1, 1, 10, 100, 0}, []int64{2, 1, 10, 100, 1},
		[]int64{3, 2, 10, 5, 0}, []int64{4, 2, 10, 5, 1})
	for where, want := range map[string]string{"seq == 1": "100", "seq in [1, 3]": "105", "seq >= 1": "5"} {
		table := j.run(t, "query", Args{"select": "sum(qty) as volume", "where": where}, Options{})
		if got := cells(table, "volume"); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: got %v, want %s", where, got, want)
		}
	}
}
