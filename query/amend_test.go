package query

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// typedSnapshot stores records in small segments.
func typedSnapshot[T any](t *testing.T, s *schema.Schema, in []T) *stream.Snapshot {
	t.Helper()
	recs, err := binary.Append(nil, binary.LittleEndian, in)
	if err != nil {
		t.Fatal(err)
	}
	v, done := snapshot(t, s, recs, stream.Options{Capacity: max(32, len(in)/3)}, false)
	t.Cleanup(done)
	return v
}

// amendedTrades returns partitions with amendments, and the same with the amendments carried out.
func amendedTrades(r rng, partitions int) (stored, want [][]shapes.Trade) {
	stored, want = make([][]shapes.Trade, partitions), make([][]shapes.Trade, partitions)
	places, bySymbol := map[[3]uint64][2]int{}, r%2 == 0
	for i := range int64(150) {
		x := shapes.Trade{TS: 10 * i, Px: int64(r.next()%20) - 3, Qty: int64(r.next() % 9), Trade: 1 + r.next()%12,
			VenueTS: int64(r.next() % 9), TakerAcct: uint32(r.next() % 4), MakerAcct: uint32(r.next() % 4),
			Sym: uint32(r.next() % 3), Venue: uint16(r.next() % 2), Side: shapes.Side(r.next() % 2),
			Flags: []uint32{0, 0, shapes.FlagOddLot, shapes.FlagBust, shapes.FlagCorrect}[r.next()%5]}
		p, key := int(r.next()%6)%partitions, [3]uint64{x.Trade, uint64(x.Sym), uint64(x.Venue)}
		if bySymbol {
			p = int(x.Sym) % partitions
		}
		if partitions == 1 {
			x.TS += int64(r.next() % 50)
		}
		switch at, known := places[key]; {
		case x.Flags&amendmentBits == 0:
			places[key], want[p] = [2]int{p, len(want[p])}, append(want[p], x)
		case known:
			y := x
			y.TS, y.Flags = want[at[0]][at[1]].TS, x.Flags&shapes.FlagBust
			want[at[0]][at[1]] = y
		default:
			x.Trade = 99
		}
		stored[p] = append(stored[p], x)
	}
	for p := range want {
		want[p] = slices.DeleteFunc(want[p], func(x shapes.Trade) bool { return x.Flags == shapes.FlagBust })
	}
	return stored, want
}

func tradeQuery(t *testing.T, partitions ...[]shapes.Trade) func() *Query {
	var all []*stream.Snapshot
	for _, p := range partitions {
		all = append(all, typedSnapshot(t, shapes.TradeSchema(), p))
	}
	return func() *Query { return unguarded(From(all...)) }
}

// unguarded lets a trading query give its result although some amendments or totals are in doubt.
func unguarded(q *Query) *Query {
	q.env.ChecksFills = true
	return q
}

func amendableQueries(ctx context.Context) map[string]func(*Query) (any, error) {
	return map[string]func(*Query) (any, error){
		"fifo":    func(q *Query) (any, error) { return q.Positions(ctx, PositionOptions{Lots: true}) },
		"average": func(q *Query) (any, error) { return q.Positions(ctx, PositionOptions{Method: AverageCost}) },
		"candles": func(q *Query) (any, error) { return q.Every(200).Candles(ctx, CandleOptions{}) },
		"top":     func(q *Query) (any, error) { return q.Every(90).Top(3, 5).Candles(ctx, CandleOptions{}) },
		"carried": func(q *Query) (any, error) {
			return q.By("sym").Every(100).Null("qty", 4).Candles(ctx, CandleOptions{Empty: CarryEmpty})
		},
		"mid": func(q *Query) (any, error) {
			return q.By("side").Every(300).Null("px", 0).Candles(ctx, CandleOptions{Other: "qty", ByTime: true})
		},
		"levels": func(q *Query) (any, error) {
			return q.By("sym").VolumeAtPrice(ctx, LevelOptions{Side: "side", Tick: 3})
		},
		"bars": func(q *Query) (any, error) {
			bars, err := q.By("side").Bars(ctx, BarOptions{Volume: 20})
			if err != nil {
				return nil, err
			}
			return slices.Collect(bars), nil
		},
		"lifecycle": func(q *Query) (any, error) {
			events, err := Lifecycle(ctx, q, q, 1,
				LifecycleOptions{OrderFields: []string{"taker_acct"}, FillFields: []string{"maker_acct"}})
			for i := range events {
				events[i].Seq, events[i].Record = 0, events[i].Record[8:]
			}
			return events, err
		},
	}
}

func TestAmendmentsAgainstRewrittenStream(t *testing.T) {
	for seed := range longtest.Short[rng](2, 6) {
		stored, rewritten := amendedTrades(seed, 1+int(seed%3))
		amended, plain := tradeQuery(t, stored...), tradeQuery(t, rewritten...)
		for _, where := range []string{"ts >= 0", "venue_ts > 3", "sym == 1", "ts between 700 and 1100",
			"flags & 768 == 0 && venue_ts + maker_acct > sym + 3"} {
			p, err := ParseWhere(shapes.TradeSchema(), where)
			if err != nil {
				t.Fatal(err)
			}
			for name, run := range amendableQueries(t.Context()) {
				got, err := run(amended().Null("venue_ts", 7).Where(p))
				want, wantErr := run(plain().Null("venue_ts", 7).Where(p))
				if err = errors.Join(err, wantErr); err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
					t.Fatalf("seed %d, %s where %s: %v\n got %v\nwant %v", seed, name, where, err, got, want)
				}
			}
		}
	}
}

func TestAmendmentMatching(t *testing.T) {
	trade := func(id uint64, qty int64, flags uint32) shapes.Trade {
		return shapes.Trade{Trade: id, Qty: qty, Flags: flags, TakerAcct: 1}
	}
	const bust, correct = shapes.FlagBust, shapes.FlagCorrect
	for name, c := range map[string]struct {
		partitions         [][]shapes.Trade
		qty                int64
		matched, ambiguous bool
	}{
		"bust":       {[][]shapes.Trade{{trade(1, 10, 0), trade(1, 10, bust), trade(2, 3, 0)}}, 3, true, false},
		"both flags": {[][]shapes.Trade{{trade(1, 10, 0), trade(1, 5, bust|correct), trade(2, 3, 0)}}, 3, true, false},
		"unknown":    {[][]shapes.Trade{{trade(1, 10, correct), trade(1, 3, 0)}}, 3, false, false},
		"reused id":  {[][]shapes.Trade{{trade(1, 10, 0), trade(1, 3, 0), trade(1, 0, bust)}}, 10, true, true},
		"no ids":     {[][]shapes.Trade{{trade(0, 10, 0), trade(0, 3, 0), trade(0, 3, bust)}}, 13, false, true},
		"same time":  {[][]shapes.Trade{{trade(1, 4, correct)}, {trade(1, 10, 0)}}, 4, true, false},
	} {
		var seen []Amendment
		o := &AmendmentOptions{OnAmendment: func(a Amendment) { seen = append(seen, a) }}
		got, err := tradeQuery(t, c.partitions...)().Positions(t.Context(), PositionOptions{Amendments: o})
		if err != nil || len(got) != 1 || got[0].Quantity.num != exact.Of(c.qty) ||
			len(seen) != 1 || seen[0].Matched != c.matched || seen[0].Ambiguous != c.ambiguous {
			t.Errorf("%s: %v, %+v, %v", name, got, seen, err)
		}
	}
}

// A key that has moved to a new partition leaves its earlier trades in the old one.
func TestAmendmentInLaterPartition(t *testing.T) {
	q := tradeQuery(t,
		[]shapes.Trade{{TS: 1, Trade: 1, Qty: 3, TakerAcct: 1}, {TS: 2, Trade: 2, Qty: 10, TakerAcct: 1}},
		[]shapes.Trade{{TS: 50, Trade: 2, Qty: 4, TakerAcct: 1, Flags: shapes.FlagCorrect}})
	for where, want := range map[string]int64{"ts < 10": 7, "ts == 2": 4, "seq >= 1": 4} {
		p, err := ParseWhere(shapes.TradeSchema(), where)
		if err != nil {
			t.Fatal(err)
		}
		got, err := q().Where(p).Positions(t.Context(), PositionOptions{})
		if err != nil || len(got) != 1 || got[0].Quantity.num != exact.Of(want) {
			t.Errorf("%s: %v, %v, want a quantity of %d", where, got, err, want)
		}
		if found, err := q().Where(p).HasAmendments(t.Context()); !found || err != nil {
			t.Errorf("%s: HasAmendments is %t, %v", where, found, err)
		}
	}
}

func TestAmendmentsOfOtherSchemas(t *testing.T) {
	s := mustSchema(schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I32},
		schema.Field{Name: "trade", Kind: schema.I16}, schema.Field{Name: "flags", Kind: schema.U16}))
	recs := append(orderRow(t, s, 0, map[string]int64{"trade": -1}),
		orderRow(t, s, 1, map[string]int64{"trade": -1, "flags": shapes.FlagBust})...)
	v, done := snapshot(t, s, recs, stream.Options{Capacity: 16}, true)
	defer done()
	for mode, want := range []int{AmendmentsBySchema: 2, ApplyAmendments: 0, IgnoreAmendments: 2} {
		o := CandleOptions{Amendments: &AmendmentOptions{Mode: AmendmentMode(mode)}}
		if got, err := From(v).Every(1).Candles(t.Context(), o); err != nil || len(got) != want {
			t.Errorf("mode %d: %v, %v", mode, got, err)
		}
	}
}

func TestTradingQueriesKeepToBudget(t *testing.T) {
	trades, orders := make([]shapes.Trade, 3000), make([]shapes.Order, 3000)
	for i := range int64(3000) {
		trades[i] = shapes.Trade{TS: 300 * i, Px: 3 * i, Qty: 20, TakerAcct: 1, MakerAcct: uint32(i)}
		orders[i] = shapes.Order{Order: uint32(i), Qty: 1, Kind: shapes.Limit}
	}
	q := tradeQuery(t, trades)
	for name, run := range amendableQueries(t.Context()) {
		if _, err := run(q().MaxMemory(300_000)); name != "top" && !errors.Is(err, ErrMemory) {
			t.Errorf("%s: %v", name, err)
		}
	}
	_, err := From(typedSnapshot(t, shapes.OrderSchema(), orders)).MaxMemory(100_000).Books(t.Context(), BookOptions{})
	if !errors.Is(err, ErrMemory) {
		t.Errorf("book: %v", err)
	}
}

func TestTradingQueriesRefuseJoins(t *testing.T) {
	q := tradeQuery(t, []shapes.Trade{{Qty: 1}})
	for name, run := range amendableQueries(t.Context()) {
		_, err := run(q().AsOf(Join{Name: "q", Right: q()}))
		if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "only to Run") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
