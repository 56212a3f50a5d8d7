package query

import (
	"encoding/binary"
	"fmt"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const testDay = int64(24 * time.Hour)

var usualOrder = PositionOptions{ByTime: true, Tolerance: time.Minute, Lots: true}

func randomTrade(r *rand.Rand, ts int64) shapes.Trade {
	return shapes.Trade{TS: ts, Px: r.Int64N(30) - 5, Qty: 1 + r.Int64N(9), VenueTS: r.Int64N(50) - 9,
		TakerAcct: 1 + r.Uint32N(3), Sym: r.Uint32N(3), Side: shapes.Side(r.IntN(2))}
}

// randomFile returns the fills of some days, oldest first. Each day has one time or four, and several fills at each.
func randomFile(r *rand.Rand, firstDay, days int64, timed bool) (fills []shapes.Trade) {
	for day := firstDay; day < firstDay+days; day++ {
		for hour := range 1 + 3*int64(bit(timed)) {
			for range 2 + r.IntN(8) {
				fills = append(fills, randomTrade(r, day*testDay+hour*int64(time.Hour)))
			}
		}
	}
	return fills
}

// randomFiles returns files in either direction and in any order, and their fills as they happened.
func randomFiles(r *rand.Rand, withDatesOnly bool) (files [][]shapes.Trade, truth []shapes.Trade) {
	for day := int64(10); day < 22; {
		days, timed := 1+r.Int64N(3), !withDatesOnly || r.IntN(2) == 0
		file := randomFile(r, day, days, timed)
		truth = append(truth, file...)
		if showsDirection := timed || days > 1; showsDirection && r.IntN(2) == 0 {
			slices.Reverse(file)
		}
		files = append(files, file)
		day += days
	}
	r.Shuffle(len(files), func(i, j int) { files[i], files[j] = files[j], files[i] })
	return files, truth
}

func positionsText(t *testing.T, q *Query, o PositionOptions, keep func(Position) bool) string {
	list := orPanic(q.Positions(t.Context(), o))
	return fmt.Sprint(slices.DeleteFunc(list, func(p Position) bool { return keep != nil && !keep(p) }))
}

// Times show the direction of a file whatever its neighbors are. With only dates, the ends of the files are needed.
func TestFilesInAnyOrderAndDirection(t *testing.T) {
	for seed := range longtest.Short[uint64](12, 100) {
		withEnds := seed%2 == 0
		files, truth := randomFiles(rand.New(rand.NewPCG(seed, 86)), withEnds)
		ends := []stream.Seq{0}
		for _, file := range files {
			ends = append(ends, ends[len(ends)-1]+stream.Seq(len(file)))
		}
		stored, model := tradeQuery(t, slices.Concat(files...)), tradeQuery(t, truth)
		for _, where := range []Pred{{}, Eq("sym", 1), Lt("ts", 15*testDay), Between("ts", 16*testDay, 17*testDay-1)} {
			q := stored().Where(where)
			if withEnds {
				q.env.FileEnds = func(int) []stream.Seq { return ends }
			}
			want := positionsText(t, model().Where(where), PositionOptions{Lots: true}, nil)
			if got := positionsText(t, q, usualOrder, nil); got != want {
				t.Fatalf("seed %d, where %v:\n got %s\nwant %s", seed, where, got, want)
			}
		}
	}
}

// A server and a set do not know where files end. Their history shows that one with only dates has come late.
func TestLateFileOfDates(t *testing.T) {
	for seed := range uint64(4) {
		r := rand.New(rand.NewPCG(seed, 90))
		before := randomFile(r, 10, 2, seed%2 == 0)
		late, early := randomFile(r, 12, 1, false), randomFile(r, 13, 1, false)
		after := randomFile(r, 14, int64(seed/2), false)
		got := positionsText(t, tradeQuery(t, slices.Concat(before, early, late, after))(), usualOrder, nil)
		model := tradeQuery(t, slices.Concat(before, late, early, after))
		if want := positionsText(t, model(), PositionOptions{Lots: true}, nil); got != want {
			t.Errorf("seed %d:\n got %s\nwant %s", seed, got, want)
		}
	}
}

// wanderingFills have times that mostly stay or move a little, in either direction.
func wanderingFills(r *rand.Rand, n int) (fills []shapes.Trade) {
	ts, backwards := 50*testDay, r.IntN(5)
	for range n {
		step := pickOne(r, 0, 0, 0, int64(time.Second), int64(time.Hour), testDay, testDay)
		if r.IntN(4) < backwards {
			step = -step
		}
		ts += step
		fills = append(fills, randomTrade(r, ts))
	}
	return fills
}

// Where nobody knows the true order, the guess at least depends on no filter and on no later day.
func TestFiltersAndLaterDaysKeepTheProfit(t *testing.T) {
	for seed := range longtest.Short[uint64](20, 200) {
		r := rand.New(rand.NewPCG(seed, 87))
		partitions := [][]shapes.Trade{wanderingFills(r, 60)}
		if seed%3 == 0 {
			partitions = append(partitions, wanderingFills(r, 30))
		}
		stored := tradeQuery(t, partitions...)
		for n := range uint64(3) {
			for field, keep := range map[string]func(Position) bool{
				"sym":        func(p Position) bool { return p.Instrument == n },
				"taker_acct": func(p Position) bool { return p.Account == n },
			} {
				got, want := positionsText(t, stored().Where(Eq(field, n)), usualOrder, nil),
					positionsText(t, stored(), usualOrder, keep)
				if got != want {
					t.Fatalf("seed %d, %s %d:\n got %s\nwant %s", seed, field, n, got, want)
				}
			}
		}
		later := randomFile(r, 200, 9, seed%2 == 0)
		slices.Reverse(later)
		partitions[0] = append(partitions[0], later...)
		got := positionsText(t, tradeQuery(t, partitions...)().Where(Lt("ts", 200*testDay)), usualOrder, nil)
		if want := positionsText(t, stored(), usualOrder, nil); got != want {
			t.Fatalf("seed %d, with later days:\n got %s\nwant %s", seed, got, want)
		}
	}
}

func TestRetentionKeepsTheProfitOfLaterDays(t *testing.T) {
	for seed := range longtest.Short[uint64](4, 16) {
		r := rand.New(rand.NewPCG(seed, 88))
		fills := randomFile(r, 10, 4, seed%2 == 0)
		model := tradeQuery(t, fills)
		if seed%4 < 2 {
			slices.Reverse(fills)
		}
		w := orPanic(stream.Create(t.TempDir(),
			stream.Options{Schema: shapes.TradeSchema(), Capacity: 64, Durability: stream.Os}))
		t.Cleanup(func() { _ = w.Close() })
		for i, fill := range fills {
			if i > 0 && fill.TS/testDay != fills[i-1].TS/testDay { // so that retention leaves nothing of a day
				orPanic(0, w.Seal())
			}
			row := orPanic(binary.Append(nil, binary.LittleEndian, fill))
			first, _, err := streamAPI.Append(w, row)
			orPanic(first, err)
		}
		orPanic(0, w.Seal())
		orPanic(w.Retain(retention.Policy{BeforeTime: new(13 * testDay)}, false))
		v := orPanic(w.Snapshot())
		t.Cleanup(func() { _ = v.Close() })
		lastDay := Ge("ts", 13*testDay)
		got := positionsText(t, From(v).Where(lastDay).OnMissing(func(*stream.DroppedError) {}), usualOrder, nil)
		if want := positionsText(t, model().Where(lastDay), PositionOptions{Lots: true}, nil); got != want {
			t.Fatalf("seed %d, dropped %v:\n got %s\nwant %s", seed, v.Dropped(), got, want)
		}
	}
}

// The model keeps every single unit with its exact part of the fee. The field venue_ts stands for the fees.
func TestFeesAgainstUnits(t *testing.T) {
	for seed := range longtest.Short[uint64](6, 40) {
		r := rand.New(rand.NewPCG(seed, 89))
		fills := randomFile(r, 10, 3, true)
		method := CostMethod(seed % 2)
		o := PositionOptions{Fee: "venue_ts", Lots: true, ByTime: true, Method: method}
		stored := tradeQuery(t, fills)
		whole := orPanic(stored().Positions(t.Context(), o))
		for _, p := range whole {
			paid, open := naiveFees(fills, p, method)
			miss, _ := new(big.Rat).Sub(open, p.Fees.Open.Rat()).Float64()
			parts := new(big.Rat).Add(p.Fees.Open.Rat(), p.Fees.Realised.Rat())
			if max(miss, -miss) > 1e-7 || paid.Cmp(p.Fees.Paid.Rat()) != 0 || paid.Cmp(parts) != 0 {
				t.Fatalf("seed %d: %+v, want %v paid and %v open", seed, *p.Fees, paid, open)
			}
		}
		half := stream.Seq(r.IntN(len(fills)))
		next := o
		next.Opening = &Opening{Seq: half, Positions: orPanic(stored().Seqs(0, half).Positions(t.Context(), o))}
		slices.Reverse(fills)
		for _, other := range [][]Position{
			orPanic(stored().Positions(t.Context(), next)), orPanic(tradeQuery(t, fills)().Positions(t.Context(), o)),
		} {
			for i, p := range other {
				if fmt.Sprint(*p.Fees, p.Lots) != fmt.Sprint(*whole[i].Fees, whole[i].Lots) {
					t.Fatalf("seed %d: %v, want %v", seed, *p.Fees, *whole[i].Fees)
				}
			}
		}
	}
}

func naiveFees(fills []shapes.Trade, p Position, method CostMethod) (paid, open *big.Rat) {
	total := func(units []*big.Rat) *big.Rat {
		sum := new(big.Rat)
		for _, fee := range units {
			sum.Add(sum, fee)
		}
		return sum
	}
	var units []*big.Rat
	var side shapes.Side
	paid = new(big.Rat)
	for _, f := range fills {
		if uint64(f.TakerAcct) != p.Account || uint64(f.Sym) != p.Instrument {
			continue
		}
		paid.Add(paid, big.NewRat(f.VenueTS, 1))
		for range f.Qty {
			if len(units) == 0 || side == f.Side {
				side, units = f.Side, append(units, big.NewRat(f.VenueTS, f.Qty))
			} else {
				units = units[1:]
			}
		}
		if method == AverageCost && len(units) > 0 {
			mean := new(big.Rat).Quo(total(units), big.NewRat(int64(len(units)), 1))
			units = slices.Repeat([]*big.Rat{mean}, len(units))
		}
	}
	return paid, total(units)
}

func TestEachBustVoidsOneOfEqualSlices(t *testing.T) {
	var log []shapes.Execution
	for ts := range int64(4) {
		log = append(log, shapes.Execution{TS: ts, Kind: shapes.Execute, Exec: id40("E"), Order: id40("O"),
			Px: 3, Qty: 10})
	}
	for i, exec := range []string{"B1", "B2", "B2"} {
		log = append(log, shapes.Execution{TS: 10 + int64(i), Kind: shapes.Execute, Exec: id40("%s", exec),
			Ref: id40("E"), Order: id40("O"), Px: 3, Qty: 10, Flags: shapes.FlagBust})
	}
	stored := executionsOf(t, log)
	for until, want := range map[int64]uint64{1: 10, 3: 20, 99: 20} {
		got := orPanic(stored().Where(Lt("ts", until)).Positions(t.Context(), PositionOptions{}))
		if got[0].Bought.num[0] != want {
			t.Errorf("until %d: %v, want a purchase of %d", until, got, want)
		}
	}
}
