package query

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// Empty is what Candles does with an interval without records that is
// between a group's first candle and the end of the last interval of all, and within the query's Session.
type Empty uint8

const (
	// SkipEmpty leaves it out.
	SkipEmpty Empty = iota
	// NullEmpty gives a candle with null prices and no volume.
	NullEmpty
	// CarryEmpty gives a candle at the close before it, with no volume: its VWAP is null.
	CarryEmpty
)

// CandleOptions configures Candles. The zero value takes px and qty, and leaves
// empty intervals out.
type CandleOptions struct {
	Price string // "" is "px"
	// Other is a second price field: prices are the mean of both then, as of the best
	// bid and offer. It must have Price's decimals.
	Other string
	// Quantity is "qty" where it is "", if there is such a field. Without one there is
	// neither volume nor VWAP.
	Quantity string
	Empty    Empty
	// ByTime takes open and close from the records with the smallest and the largest
	// ts, not from those with the lowest and the highest number.
	ByTime bool
	// Absolute takes the absolute value of each quantity, for a stream in which sales are negative.
	Absolute bool
	// Amendments configures busts and corrections. nil selects the defaults.
	Amendments *AmendmentOptions
}

// A Candle is what happened to a price in one interval.
type Candle struct {
	Start  int64   // of the interval, in the stream's unit
	Keys   []Value // of the fields that the query groups by; null for an ID
	Open   Value   // of the first record: by number, or by time
	High   Value
	Low    Value
	Close  Value // of the last record
	Volume Value // null without a quantity
	VWAP   Value // null if the volume is 0, or null
	Count  int64
	// IDs has the text of each key that is an ID, at its index in Keys. It is nil if no key is one.
	IDs []string
}

// Candles returns a candle for each interval, and each group of By, by interval
// and key. The query must have intervals: see Every. Records without a price are left
// out: those whose price is null (see Null), and, as in shape quote, those of a price
// such as bid_px whose bid_qty is 0. Prices are exact; VWAP is rounded when it is printed, once, half
// to even, to four decimals more than the price has.
// Busts and corrections apply: see AmendmentOptions. Fills that are in doubt are ErrIncomplete, as in Positions.
func (q *Query) Candles(ctx context.Context, o CandleOptions) ([]Candle, error) {
	q = q.oneBudget()
	list, err := q.CandlesSeq(ctx, o)
	if err != nil {
		return nil, err
	}
	return collectCharged(q.budget, list, q.keyValues())
}

// CandlesSeq is Candles with less memory: it creates each Candle when the loop reaches it.
// The sequence can be used repeatedly, also after the snapshots are closed.
func (q *Query) CandlesSeq(ctx context.Context, o CandleOptions) (iter.Seq[Candle], error) {
	return guarded(ctx, q, o.Amendments, []string{roles.Kind}, []string{o.Price, o.Other, o.Quantity},
		func(q *Query, amendments *AmendmentOptions) (iter.Seq[Candle], error) {
			o.Amendments = amendments
			return q.candles(ctx, o)
		})
}

func (q *Query) candles(ctx context.Context, o CandleOptions) (iter.Seq[Candle], error) {
	if !q.cuts() {
		return nil, fmt.Errorf("%w: candles need intervals: call Every", ErrInvalid)
	}
	cut, err := newIntervals(q.interval, q.s.Unit())
	if err != nil {
		return nil, err
	}
	o.Quantity = defaultTo(o.Quantity, q.volumeField(o.Price))
	o.Price = defaultTo(o.Price, q.field(roles.Price))
	if err := q.refuseIDs(o.Price, o.Other, o.Quantity); err != nil {
		return nil, err
	}
	q = q.trades().oneBudget().priced(o.Price, o.Other)
	q, _, err = q.amendedTrades(ctx, o.Amendments, append([]string{o.Price, o.Other, o.Quantity}, q.by...), q.by)
	if err != nil {
		return nil, err
	}
	list, err := q.tradedCandles(ctx, o)
	if err == nil && o.Empty != SkipEmpty && q.top == 0 {
		list, err = q.fill(ctx, list, cut, o.Empty)
	}
	if err != nil {
		return nil, err
	}
	return withIDs(q, list, (*Candle).keys), nil
}

// priced returns a copy of q without the records that lack one of the prices.
func (q *Query) priced(prices ...string) *Query {
	priced := q.valued(prices...)
	if lacksPrice, ok := unpriced(q.resolver()); ok && slices.Contains(prices, q.field(roles.Price)) {
		priced.Where(Not(lacksPrice))
	}
	for _, f := range prices {
		if side, ok := strings.CutSuffix(f, "_px"); ok {
			if err := q.checkRoles(side + "_qty"); err != nil {
				priced.err = err
			}
			if hasField(q.s, side+"_qty") {
				priced.Where(Gt(side+"_qty", 0))
			}
		}
	}
	return priced
}

// aggs returns the aggregates of a candle: the prices, the count and, with a quantity, volume and VWAP.
func (o CandleOptions) aggs() []Agg {
	px, qty := o.Price, o.Quantity
	aggs := []Agg{First(px), Max(px), Min(px), Last(px), Count()}
	if o.ByTime {
		aggs[0], aggs[3] = Earliest(px), Latest(px)
	}
	if qty != "" {
		aggs = append(aggs, Sum(qty), VWAP(px, qty))
	}
	for i := range aggs {
		if aggs[i].a == px {
			aggs[i].mid = o.Other
		}
	}
	return aggs
}

// tradedCandles returns the candles of the intervals that have records.
func (q *Query) tradedCandles(ctx context.Context, o CandleOptions) (iter.Seq[Candle], error) {
	aggs := o.aggs()
	if o.Absolute && o.Quantity != "" {
		size, err := q.sumOfSizes(o.Quantity)
		if err != nil {
			return nil, err
		}
		average := &aggs[len(aggs)-1]
		aggs[len(aggs)-2], average.b, average.y = size, size.a, size.x
	}
	r, err := q.Run(ctx, aggs...)
	if err != nil {
		return nil, err
	}
	return func(yield func(Candle) bool) {
		var c Candle
		cells := newCellReader(r)
		for i := range r.Len() {
			cells.seek(i)
			if c.read(cells, o.Quantity != ""); !yield(c) {
				return
			}
		}
	}, nil
}

// sumOfSizes is Sum for the absolute values of a field.
func (q *Query) sumOfSizes(field string) (Agg, error) {
	aggs, err := Scope{Schema: q.s}.ParseSelect("sum(abs(" + field + "))")
	if err != nil {
		return Agg{}, err
	}
	return aggs[0], nil
}

// read sets c to a row of a result of CandleOptions.aggs.
func (c *Candle) read(r *cellReader, volume bool) {
	c.Start, c.Keys, c.Count = r.word(0), r.keys(1, r.Keys), r.word(r.Keys+4)
	for k, v := range []*Value{&c.Open, &c.High, &c.Low, &c.Close} {
		r.read(v, r.Keys+k)
	}
	if volume {
		r.read(&c.Volume, r.Keys+5)
		r.read(&c.VWAP, r.Keys+6)
	}
}

func defaultTo(s, d string) string {
	if s == "" {
		return d
	}
	return s
}

// fill puts candles where there are none.
func (q *Query) fill(ctx context.Context, list iter.Seq[Candle], cut *intervals, how Empty) (iter.Seq[Candle], error) {
	in, err := collectCharged(q.budget, list, q.keyValues())
	if err != nil || len(in) == 0 {
		return list, err
	}
	inSession, err := q.sessionTimes()
	if err != nil {
		return nil, err
	}
	var out budget.PagedList[Candle]
	previous, n := 0, 0 // out[previous:n] has the candles of the interval before
	for number := cut.number(in[0].Start); len(in) > 0; {
		start, end := cut.bounds(number)
		times := set{{order(uint64(start), true), order(uint64(end), true)}}
		if in[0].Start != start && len(inSession.and(times)) == 0 {
			number = cut.number(end + 1)
			continue
		}
		for first := n; previous < first || len(in) > 0 && in[0].Start == start; n++ {
			if n >= q.groups {
				return nil, fmt.Errorf("%w: more than %d candles with the empty ones", ErrTooMany, q.groups)
			}
			if err := cmp.Or(ctx.Err(), out.Extend(q.budget, n+1)); err != nil {
				return nil, err
			}
			before, c, order := out.At(uint32(previous)), out.At(uint32(n)), -1
			if previous == first {
				order = 1
			} else if len(in) > 0 && in[0].Start == start {
				order = slices.CompareFunc(before.Keys, in[0].Keys, Value.Cmp)
			}
			if order < 0 {
				*c = before.empty(start, how)
			} else {
				*c, in = in[0], in[1:]
			}
			if order <= 0 {
				previous++
			}
		}
		if len(in) > 0 {
			number = cut.number(end + 1)
		}
	}
	return func(yield func(Candle) bool) {
		for i := range uint32(n) {
			if !yield(*out.At(i)) {
				return
			}
		}
	}, nil
}

// sessionTimes returns the times that the query's session has, or all.
func (q *Query) sessionTimes() (set, error) {
	all := set{domain(schema.I64)}
	if q.session == nil {
		return all, nil
	}
	t, err := q.session.tree(q.snapshots())
	if err != nil {
		return nil, err
	}
	if times, ok := t.conjunct(colTime); ok {
		return times, nil
	}
	return all, nil
}

// empty returns the candle of an interval without records after c.
func (c Candle) empty(start int64, how Empty) Candle {
	e := Candle{Start: start, Keys: c.Keys, Close: c.Close}
	if e.Volume = c.Volume; e.Volume.set {
		e.Volume.num = exact.Int{}
	}
	e.VWAP = Value{scale: c.VWAP.scale, digits: c.VWAP.digits}
	if how == CarryEmpty {
		e.Open, e.High, e.Low = c.Close, c.Close, c.Close
		return e
	}
	null := Value{scale: c.Close.scale, digits: c.Close.digits}
	e.Open, e.High, e.Low, e.Close = null, null, null, null
	return e
}

func (c *Candle) keys() (*[]Value, *[]string) { return &c.Keys, &c.IDs }
