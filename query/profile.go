package query

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// LevelOptions configures VolumeAtPrice. The zero value takes px and qty, every
// price for itself, and doesn't separate sides.
type LevelOptions struct {
	Price    string // "" is "px"
	Quantity string // "" is "qty"
	// Side is the field with the taker's side, such as
	// "side"; "" doesn't separate them. In order events (fields kind and order), the
	// field side of an execution is the resting order's, and the taker has the other one.
	// In executions it is the side of our own order.
	Side string
	// Tick joins prices into steps of that many of the field's own units, each
	// named by its lowest price; 0 and 1 join none.
	Tick int64
	// Absolute takes the absolute value of each quantity, for a stream in which sales are negative.
	Absolute bool
	// Amendments configures busts and corrections. nil selects the defaults.
	Amendments *AmendmentOptions
}

// A Level is what traded at one price, or in one step of prices.
type Level struct {
	Keys   []Value // of the fields that the query groups by; null for an ID
	Price  Value   // the lowest of the step
	Volume Value
	Buy    Value // volume of buying takers; null without a side
	Sell   Value // volume of selling takers; null without a side
	Count  int64
	// IDs has the text of each key that is an ID, at its index in Keys. It is nil if no key is one.
	IDs []string
}

// VolumeAtPrice returns the volume at each price that traded, by key and price.
// Busts and corrections apply: see AmendmentOptions.
func (q *Query) VolumeAtPrice(ctx context.Context, o LevelOptions) ([]Level, error) {
	q = q.oneBudget()
	list, err := q.VolumeAtPriceSeq(ctx, o)
	if err != nil {
		return nil, err
	}
	return collectCharged(q.budget, list, q.keyValues())
}

// VolumeAtPriceSeq is VolumeAtPrice with less memory: it creates each Level when the loop reaches it.
// The sequence can be used repeatedly, also after the snapshots are closed.
func (q *Query) VolumeAtPriceSeq(ctx context.Context, o LevelOptions) (iter.Seq[Level], error) {
	return guarded(ctx, q, o.Amendments, []string{roles.Kind}, []string{o.Price, o.Quantity, o.Side},
		func(q *Query, amendments *AmendmentOptions) (iter.Seq[Level], error) {
			o.Amendments = amendments
			return q.levels(ctx, o)
		})
}

func (q *Query) levels(ctx context.Context, o LevelOptions) (iter.Seq[Level], error) {
	px, qty := defaultTo(o.Price, q.field(roles.Price)), defaultTo(o.Quantity, q.field(roles.Quantity))
	if o.Tick < 0 {
		return nil, fmt.Errorf("%w: steps of %d", ErrInvalid, o.Tick)
	}
	if q.cuts() || q.top > 0 {
		return nil, fmt.Errorf("%w: volume at price has neither intervals nor a top", ErrInvalid)
	}
	c, err := lookup(q.s, px, 0)
	if err != nil {
		return nil, err
	}
	by := append(slices.Clip(slices.Clone(q.by)), px)
	if o.Side != "" {
		if err := q.checkEventRoles(); err != nil {
			return nil, err
		}
		by = append(by, o.Side)
	}
	events := o.Side != "" && o.Side == q.field(roles.Side) && q.holdsOrderEvents() && !q.holdsExecutions()
	if events {
		by = append(by, q.field(roles.Kind))
	}
	if err := q.refuseIDsBeside(append([]string{qty}, by[len(q.by):]...), 2, 3); err != nil {
		return nil, err
	}
	sides, kinds := q.resolver().CodesIn(o.Side, roles.Side), q.codes(roles.Kind)
	if err := checkCodes(sides); err != nil {
		return nil, err
	}
	sub, keys, tick := q.trades().valued(px).oneBudget(), len(q.by), max(1, o.Tick)
	sub.by = by
	sub, pairs, err := sub.amendedTrades(ctx, o.Amendments, append([]string{qty}, by...), q.by)
	if err != nil {
		return nil, err
	}
	if pairs > 0 && o.Side != "" {
		return nil, errBothSides
	}
	volume := Sum(qty)
	if o.Absolute {
		if volume, err = q.sumOfSizes(qty); err != nil {
			return nil, err
		}
	}
	r, err := sub.Run(ctx, volume, Count())
	if err != nil {
		return nil, err
	}
	code := func(c *roles.Codes, cells *cellReader, row, column int) int64 {
		if c.Field.Kind.IsID() {
			return c.Of(c.KeyOfText(r.AppendID(nil, row, column)))
		}
		return c.Of(cells.word(column))
	}
	levels := sumLevels(r, func(r *cellReader, row int) (l Level) {
		r.read(&l.Price, keys)
		r.read(&l.Volume, r.Keys)
		l.Keys, l.Count, l.Price = r.keys(0, keys), r.word(r.Keys+1), stepOf(l.Price, tick, c)
		if o.Side != "" {
			l.setSide(code(&sides, r, row, keys+1), events && executesResting(q.s, code(&kinds, r, row, keys+2)))
		}
		return l
	})
	return withIDs(q, levels, (*Level).keys), nil
}

// sumLevels converts the rows of a result, and adds up those of one level: its sides, and the prices of its step.
func sumLevels(r *Result, convert func(_ *cellReader, row int) Level) iter.Seq[Level] {
	return func(yield func(Level) bool) {
		cells := newCellReader(r)
		var sum Level
		for i := range r.Len() {
			cells.seek(i)
			l := convert(cells, i)
			if i > 0 && compareLevelKeys(&sum, &l) == 0 {
				sum.add(&l)
				continue
			}
			if i > 0 && !yield(sum) {
				return
			}
			sum = l
		}
		if r.Len() > 0 {
			yield(sum)
		}
	}
}

// setSide attributes the level's volume to the taker's side. resting means that side is the maker's.
func (l *Level) setSide(side int64, resting bool) {
	if resting {
		side ^= 1
	}
	l.Buy = intValue(exact.Int{}, l.Volume.scale)
	l.Sell = l.Buy
	switch side {
	case 0:
		l.Buy = l.Volume
	case 1:
		l.Sell = l.Volume
	}
}

func (l *Level) add(o *Level) {
	l.Volume.num.Add(o.Volume.num)
	l.Buy.num.Add(o.Buy.num)
	l.Sell.num.Add(o.Sell.num)
	l.Count += o.Count
}

func compareLevelKeys(a, b *Level) int {
	return cmp.Or(slices.CompareFunc(a.Keys, b.Keys, Value.Cmp), a.Price.num.Cmp(b.Price.num))
}

// stepOf returns the lowest price of the step that v is in.
func stepOf(v Value, tick int64, c column) Value {
	if tick == 1 {
		return v
	}
	if c.kind == schema.U64 {
		u, _ := v.Uint64()
		v.num = exact.Int{u - u%uint64(tick)}
		return v
	}
	x, _ := v.Int64()
	// Below the lowest int64 only by less than a tick: 192 bits hold it.
	v.num = exact.Of(x)
	rest := x % tick
	if rest < 0 {
		rest += tick
	}
	v.num.AddInt(-rest)
	return v
}

func (l *Level) keys() (*[]Value, *[]string) { return &l.Keys, &l.IDs }
