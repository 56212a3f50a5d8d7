package query

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"
	_ "time/tzdata"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

func TestDaysAcrossClockChanges(t *testing.T) {
	for name, dates := range map[string][]string{
		"America/Santiago": {"2026-09-06", "2026-04-05"}, "America/Havana": {"2026-03-08", "2026-11-01"},
		"America/New_York": {"2026-03-08", "2026-11-01", "2040-12-31"}, "America/Asuncion": {"2023-10-01"},
		"Europe/Berlin": {"2026-03-29", "2026-10-25"}, "Asia/Amman": {"2021-10-29"}, "Asia/Tehran": {"2021-03-22"},
		"Pacific/Apia": {"2011-12-30"}, "Pacific/Kwajalein": {"1969-09-30"}, "Australia/Lord_Howe": {"2026-10-04"},
	} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, date := range dates {
			around, _ := time.Parse(time.DateOnly, date)
			for _, minutes := range []time.Duration{0, 30, 90, 150, 1410} {
				for _, i := range []Interval{{Length: day}, {Length: 7 * day}, {Months: 1}} {
					i.Zone, i.Offset = zone, minutes*time.Minute
					checkPeriodStarts(t, i, around)
				}
			}
		}
	}
}

// checkPeriodStarts watches the clock: a period begins when the clock first shows one of its times.
func checkPeriodStarts(t *testing.T, i Interval, around time.Time) {
	highest := int64(math.MinInt64)
	for step := range 192 {
		at := around.Add(time.Duration(step-96) * 30 * time.Minute)
		_, east := at.In(i.Zone).Zone()
		wall := at.Add(time.Duration(east)*time.Second - i.Offset)
		period := int64(wall.Year())*12 + int64(wall.Month())
		if i.Length > 0 {
			period = wall.Truncate(i.Length).Unix()
		}
		first, last, err := i.Bounds(at.UnixMilli(), schema.Millisecond)
		if err != nil || last < at.UnixMilli() || step > 0 && (first == at.UnixMilli()) != (period > highest) {
			t.Fatalf("%+v: %v is in a period from %v: %v", i, at.In(i.Zone), time.UnixMilli(first).In(i.Zone), err)
		}
		highest = max(highest, period)
	}
}

func TestSessionWithSkippedOpen(t *testing.T) {
	zone, err := time.LoadLocation("America/New_York")
	if err != nil {
		t.Fatal(err)
	}
	change := time.Date(2026, 3, 8, 7, 0, 0, 0, time.UTC).UnixNano()
	q := tradeQuery(t, []shapes.Trade{{TS: change - 1, Qty: 1}, {TS: change, Qty: 2}})()
	r, err := q.Session(150*time.Minute, 4*time.Hour, zone).Run(t.Context(), Sum("qty"))
	if err != nil || r.At(0, 0).num != exact.Of(2) {
		t.Errorf("the session does not begin at the clock change: %v", err)
	}
}

func TestDeviationRoundsHalfToEven(t *testing.T) {
	for x, want := range map[uint64]string{1: "0.0312", 3: "0.0938", 5: "0.1562", 7: "0.2188"} {
		n, sum, squares := exact.Int{1024}, exact.Int{x}, exact.Int{x * x}
		if a, b := deviation(n, sum, squares, 0, 4), wideDeviation(n, sum, squares, 0, 4); a.String() != want || a != b {
			t.Errorf("1,023 zeros and %d: %v and %v, want %s", x, a, b, want)
		}
	}
	r := rng(1)
	for range 5000 {
		var sum, squares exact.Int
		n, base, shift := exact.Int{2 + r.next()%9}, int64(r.next())>>(r.next()%64), r.next()%65
		for range n[0] {
			x := uint64(base) + r.next()>>shift
			sum.AddInt(int64(x))
			squares.AddMul(x, x, true, true)
		}
		if got, want := deviation(n, sum, squares, 2, 6), wideDeviation(n, sum, squares, 2, 6); got != want {
			t.Fatalf("%v, want %v", got, want)
		}
	}
	if n := testing.AllocsPerRun(1000, func() { deviation(exact.Int{9}, exact.Int{3}, exact.Int{9}, 0, 4) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

// Each bar must equal the candle of the records that a plain loop assigns to it.
func TestBarsAgainstCandles(t *testing.T) {
	_, trades := amendedTrades(1, 1)
	for _, o := range []BarOptions{{Ticks: 1}, {Ticks: 7}, {Volume: 5}, {Volume: 40}} {
		var want []Bar
		open, size := map[uint32]int{}, map[uint32]int64{}
		for i, x := range trades[0] {
			if _, ok := open[x.Sym]; !ok {
				open[x.Sym], size[x.Sym] = len(want), 0
				want = append(want, Bar{Start: x.TS})
			}
			bar := &want[open[x.Sym]]
			trades[0][i].VenueSeq, bar.End = uint64(open[x.Sym]), x.TS
			size[x.Sym] += min(o.Ticks, 1) + min(o.Volume, 1)*x.Qty
			if bar.Complete = size[x.Sym] >= o.Ticks+o.Volume; bar.Complete {
				delete(open, x.Sym)
			}
		}
		q := tradeQuery(t, trades...)
		candles, err := q().By("venue_seq", "sym").Every(day).Candles(t.Context(), CandleOptions{})
		bars, barsErr := q().By("sym").Bars(t.Context(), o)
		if err = errors.Join(err, barsErr); err != nil {
			t.Fatal(err)
		}
		for i, c := range candles {
			c.Start, c.Keys = want[i].Start, c.Keys[1:]
			want[i].Candle = c
		}
		if got := slices.Collect(bars); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%+v:\n got %v\nwant %v", o, got, want)
		}
	}
	q := tradeQuery(t, []shapes.Trade{{Qty: -1}})
	for _, o := range []BarOptions{{}, {Ticks: 1, Volume: 1}, {Ticks: 1, Price: "x"}, {Volume: 1}} {
		if _, err := q().Bars(t.Context(), o); !errors.Is(err, ErrInvalid) {
			t.Errorf("%+v: %v", o, err)
		}
	}
}

func TestExecutionsOfVenueEvents(t *testing.T) {
	v := typedSnapshot(t, shapes.OrderEventSchema(), []shapes.OrderEvent{
		{Order: 1, Kind: shapes.Limit, Qty: 18}, {Order: 1, Kind: shapes.Execute, Qty: 1, Trade: 1},
		{Order: 1, Kind: shapes.Execute, Qty: 2, Trade: 2}, {Order: 1, Kind: shapes.Print, Qty: 4, Trade: 3},
		{Order: 1, Kind: shapes.Execute, Qty: 2, Trade: 2, Flags: shapes.FlagBust},
	})
	for _, fills := range []*Query{nil, tradeQuery(t, []shapes.Trade{{MakerOrder: 1, Qty: 5}})()} {
		events, err := Lifecycle(t.Context(), From(v), fills, 1, LifecycleOptions{})
		if err != nil || events[len(events)-1].Filled.String() != "0.00000005" {
			t.Errorf("%v, %v", events, err)
		}
	}
	books, err := From(v).Books(t.Context(), BookOptions{})
	if err != nil || books[0].Bids[0].Quantity.num != exact.Of(15) {
		t.Errorf("a bust changed the book: %v, %v", books, err)
	}
}

// Many accounts and a small budget make the shards book their trades in several rounds.
func TestPositionsOfManyAccounts(t *testing.T) {
	r, trades := rng(4), make([]shapes.Trade, 10_000)
	net, paid := map[uint64]int64{}, map[uint64]int64{}
	for i := range trades {
		x := shapes.Trade{Px: int64(r.next() % 99), Qty: 1 + int64(r.next()%9),
			TakerAcct: 1 + uint32(r.next()%1500), MakerAcct: 1 + uint32(r.next()%1500)}
		for k, account := range []uint32{x.TakerAcct, x.MakerAcct} {
			net[uint64(account)] += int64(1-2*k) * x.Qty
			paid[uint64(account)] += int64(1-2*k) * x.Qty * x.Px
		}
		trades[i] = x
	}
	got, err := tradeQuery(t, trades)().MaxMemory(4<<20).Positions(t.Context(), PositionOptions{Lots: true})
	if err != nil || len(got) != len(net) {
		t.Fatalf("%d positions, %v", len(got), err)
	}
	for _, p := range got {
		var open exact.Int
		for _, l := range p.Lots {
			open.Add(l.Quantity.num)
		}
		p.Realised.num.AddInt(paid[p.Account])
		if n := net[p.Account]; p.Quantity.num != exact.Of(n) || open != exact.Of(max(n, -n)) || p.Realised != p.Cost {
			t.Fatalf("%v, want a quantity of %d", p, n)
		}
	}
}

func TestLevelsOfOrderEventsHaveTheTakersSide(t *testing.T) {
	v := typedSnapshot(t, shapes.OrderEventSchema(), []shapes.OrderEvent{
		{Kind: shapes.Execute, Side: shapes.Sell, Qty: 1},
		{Kind: shapes.Print, Side: shapes.Buy, Qty: 2},
		{Kind: shapes.Execute, Side: shapes.Buy, Qty: 4},
		{Kind: shapes.Execute, Side: shapes.NoSide, Qty: 8},
		{Kind: shapes.Execute, Side: shapes.Buy, Qty: 1, Trade: 7},
		{Kind: shapes.Execute, Side: shapes.Sell, Qty: 16, Trade: 7, Flags: shapes.FlagCorrect},
		{Kind: shapes.KindFilled, Side: shapes.Buy, Qty: 32},
	})
	got, err := unguarded(From(v)).VolumeAtPrice(t.Context(), LevelOptions{Side: "side"})
	if err != nil || len(got) != 1 || got[0].Buy.num != exact.Of(19) || got[0].Sell.num != exact.Of(36) {
		t.Errorf("%v, %v, want 19 bought and 36 sold", got, err)
	}
}
