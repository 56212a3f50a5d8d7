package flow_test

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"testing"
	"time"

	"example.com/ledger/examples/exchange/book"
	"example.com/ledger/examples/exchange/flow"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
)

const marketSymbols = 4

// A session is what the books showed during a Market's day.
type session struct {
	halfHours [13]int // records
	symbols   [marketSymbols]struct {
		mids     []float64 // in cents, after each record from the opening on
		spreads  float64   // summed over those records
		bySide   [2]int    // fills, by the taker's side
		farthest float64   // of a fill from the middle before it
	}
}

func observe(t *testing.T, orders []shapes.Order) *session {
	t.Helper()
	var day session
	var engine book.Engine
	last := open.UnixNano()
	for _, o := range orders {
		if o.TS < last+int64(flow.MarketPause) || o.TS >= open.Add(390*time.Minute).UnixNano() {
			t.Fatalf("record %+v follows time %d", o, last)
		}
		last = o.TS
		day.halfHours[time.Unix(0, o.TS).Sub(open)/(30*time.Minute)]++
		s := &day.symbols[o.Sym]
		fills, outcome := engine.Apply(&o, nil)
		if outcome == book.Invalid || outcome == book.Duplicate {
			t.Fatalf("record %+v: %s", o, outcome)
		}
		for _, f := range fills {
			s.bySide[f.Side]++
			s.farthest = max(s.farthest, math.Abs(float64(f.Px)-s.mids[len(s.mids)-1]))
		}
		bid, hasBid := engine.Book(o.Sym).Best(shapes.Buy)
		ask, hasAsk := engine.Book(o.Sym).Best(shapes.Sell)
		if hasBid && hasAsk {
			s.mids = append(s.mids, float64(bid+ask)/2)
			s.spreads += float64(ask - bid)
		} else if len(s.mids) > 0 {
			t.Fatalf("record %+v empties a side", o)
		}
	}
	return &day
}

// variance is the mean square of the changes over so many steps.
func variance(prices []float64, steps int) float64 {
	var sum float64
	for i := steps; i < len(prices); i++ {
		change := prices[i] - prices[i-steps]
		sum += change * change
	}
	return sum / float64(len(prices)-steps)
}

func TestMarketResemblesADay(t *testing.T) {
	longtest.Sequential(t)
	for seed := range longtest.Short[uint64](1, 2) {
		day := observe(t, drain(t, flow.NewMarket(flow.SessionRecords, marketSymbols, seed, open)))
		within := func(what string, got, low, high float64) {
			t.Helper()
			if !(got >= low && got <= high) {
				t.Errorf("seed %d: %s is %.3f, want %v to %v", seed, what, got, low, high)
			}
		}
		noon := float64(slices.Max(day.halfHours[4:9]))
		within("the open over noon", float64(day.halfHours[0])/noon, 1.5, 5)
		within("the close over noon", float64(day.halfHours[12])/noon, 1.3, 5)
		for _, s := range day.symbols {
			within("the mean spread in cents", s.spreads/float64(len(s.mids)), 2, 8)
			within("buys over sells", float64(s.bySide[shapes.Buy])/float64(s.bySide[shapes.Sell]), 0.85, 1.15)
			within("the farthest fill from the middle", s.farthest, 1, 15)
			within("the day's range in percent", 100*(slices.Max(s.mids)/slices.Min(s.mids)-1), 0.3, 12)
			// The variance of a walk grows with time. That of a flat price with spikes does not.
			within("the variance over four times as long", variance(s.mids, 2000)/variance(s.mids, 500), 2.5, 8)
		}
	}
}

func TestMarketContinuesOnTheNextWeekday(t *testing.T) {
	longtest.Sequential(t)
	friday, monday := open.AddDate(0, 0, 4), open.AddDate(0, 0, 7)
	orders := drain(t, flow.NewMarket(flow.SessionRecords+1, 1, 1, friday))
	closing, opening := time.Unix(0, orders[len(orders)-2].TS), time.Unix(0, orders[len(orders)-1].TS)
	if closing.Sub(friday).Truncate(time.Minute) != 389*time.Minute || opening.Sub(monday).Truncate(time.Second) != 0 {
		t.Errorf("the session ends at %v, and the next begins at %v", closing.UTC(), opening.UTC())
	}
}

// A day that one release began must be continued by the next, on any machine.
func TestMarketPinned(t *testing.T) {
	sum := crc32.NewIEEE()
	if err := binary.Write(sum, binary.LittleEndian, drain(t, flow.NewMarket(5000, 8, 1, open))); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%08x", sum.Sum32()); got != "d226ece6" {
		t.Errorf("the records have the CRC %s: another flow needs another value of --flow", got)
	}
}

func TestMarketResumes(t *testing.T) {
	want := drain(t, flow.NewMarket(9000, 3, 7, open))
	first, second := flow.NewMarket(5000, 3, 7, open), flow.NewMarket(9000, 3, 7, open)
	got := drain(t, first)
	position, err := first.MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	if err := second.UnmarshalBinary(position); err != nil {
		t.Fatal(err)
	}
	for _, o := range drain(t, second) {
		o.Seq = uint64(len(got))
		got = append(got, o)
	}
	if !slices.Equal(got, want) {
		t.Error("a resumed day differs from one without a break")
	}
}
