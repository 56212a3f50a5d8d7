package query

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/roles"
)

// BarOptions configures Bars. Exactly one of Ticks and Volume is above 0.
type BarOptions struct {
	Ticks    int64  // trades per bar
	Volume   int64  // the volume that completes a bar, as the quantity field stores it
	Price    string // "" is "px"
	Quantity string // "" is "qty", which tick bars can do without
	// Amendments configures busts and corrections. nil selects the defaults.
	Amendments *AmendmentOptions
}

// A Bar is a candle of consecutive trades. Start is the time of its first trade.
type Bar struct {
	Candle
	End      int64 // the time of its last trade
	Complete bool  // false for a group's last bar if that has not reached the size
}

// Bars returns tick or volume bars for each group of By, in the order of their first trades.
// Trades count in the order of Rows. A trade is never split: a volume bar ends with the trade that
// reaches the volume, and the next bar starts at zero. Records without a price are left out, as in
// Candles. A negative quantity is ErrInvalid. Busts and corrections apply: see AmendmentOptions.
//
// The sequence can be used repeatedly, also after the snapshots are closed.
func (q *Query) Bars(ctx context.Context, o BarOptions) (iter.Seq[Bar], error) {
	return guarded(ctx, q, o.Amendments, []string{roles.Kind}, []string{o.Price, o.Quantity},
		func(q *Query, amendments *AmendmentOptions) (iter.Seq[Bar], error) {
			o.Amendments = amendments
			return q.bars(ctx, o)
		})
}

func (q *Query) bars(ctx context.Context, o BarOptions) (iter.Seq[Bar], error) {
	switch {
	case o.Ticks < 0 || o.Volume < 0 || (o.Ticks > 0) == (o.Volume > 0):
		return nil, fmt.Errorf("%w: bars need either a number of ticks or a volume above 0", ErrInvalid)
	case q.cuts() || q.top > 0:
		return nil, fmt.Errorf("%w: bars have neither intervals nor a top", ErrInvalid)
	case o.Volume > 0:
		o.Quantity = defaultTo(o.Quantity, q.field(roles.Quantity))
	}
	words, by, err := storedNames(q.s, q.by)
	if err != nil {
		return nil, err
	}
	fields := append([]string{"ts", defaultTo(o.Price, q.field(roles.Price))}, words...)
	b := &barBuilder{q: q.trades().oneBudget().priced(fields[barPrice]), o: o, keys: make([][]uint64, len(words))}
	b.q.by, b.quantity = nil, q.optional(&fields, o.Quantity, q.volumeField(o.Price))
	if err := q.refuseIDs(fields[barPrice], defaultTo(o.Quantity, q.field(roles.Quantity))); err != nil {
		return nil, err
	}
	for _, name := range fields {
		c, err := lookupStored(q.s, name)
		if err != nil {
			return nil, err
		}
		b.columns = append(b.columns, c)
	}
	if len(b.keys) > 0 {
		b.groups = keytable.New(len(b.keys), nil, b.q.budget)
	}
	trades, _, err := b.q.amendedTrades(ctx, o.Amendments, slices.Concat(fields, q.by), q.by)
	if err == nil {
		err = trades.eachRows(ctx, fields, b.add)
	}
	if err != nil {
		return nil, err
	}
	swapIDs(b.groups, by) // see withIDs
	list := func(yield func(Bar) bool) {
		for i := range b.count {
			if !yield(b.result(b.bars.At(i))) {
				return
			}
		}
	}
	return withIDs(q, list, (*Bar).keys), nil
}

// The columns that a barBuilder reads. The quantity follows the keys.
const (
	barTime = iota
	barPrice
	barKeys
)

type barBuilder struct {
	q        *Query
	o        BarOptions
	columns  []column
	quantity int // -1 without one

	groups *keytable.Table          // nil without keys
	open   budget.PagedList[uint32] // for each group, the index of its incomplete bar plus 1, or 0
	bars   budget.PagedList[barTotals]
	count  uint32

	keys [][]uint64 // of the current run
	ids  []uint32
}

type barTotals struct {
	start, end, count      int64
	open, high, low, close uint64 // order numbers
	volume, notional       exact.Int
	group                  uint32
	complete               bool
}

// group sets ids to the groups of a run's trades.
func (b *barBuilder) group(r *Rows) error {
	n := r.Len()
	if b.ids = slices.Grow(b.ids[:0], n)[:n]; b.groups == nil {
		return b.open.Extend(b.q.budget, 1)
	}
	for k := range b.keys {
		b.keys[k] = unsafe.Slice((*uint64)(unsafe.Pointer(&r.vals[barKeys+k][0])), n)
	}
	if err := b.groups.Insert(b.keys, b.ids); err != nil {
		return err
	}
	return b.open.Extend(b.q.budget, b.groups.Len())
}

func (b *barBuilder) add(r *Rows) error {
	if err := b.group(r); err != nil {
		return err
	}
	ts, px, signed := r.Bits(barTime), r.Bits(barPrice), b.columns[barPrice].kind.Signed()
	var qty []int64
	var null int64 // 0 if there is none, which adds nothing either
	if b.quantity >= 0 {
		qty, null = r.Bits(b.quantity), b.q.nulls[b.columns[b.quantity].name]
	}
	for i, group := range b.ids {
		open, price := b.open.At(group), order(uint64(px[i]), signed)
		if *open == 0 {
			if err := b.begin(barTotals{start: ts[i], open: price, low: price, group: group}); err != nil {
				return err
			}
			*open = b.count
		}
		t := b.bars.At(*open - 1)
		t.end, t.close, t.high, t.low = ts[i], price, max(t.high, price), min(t.low, price)
		if qty != nil && qty[i] != null {
			if qty[i] < 0 {
				return fmt.Errorf("%w: record %d: quantity %v", ErrInvalid, r.Seq(i), r.At(i, b.quantity))
			}
			t.volume.AddInt(qty[i])
			if signed {
				t.notional.AddProduct(px[i], qty[i])
			} else {
				t.notional.AddMul(uint64(px[i]), uint64(qty[i]), false, false)
			}
		}
		if t.count++; t.count == b.o.Ticks || b.o.Volume > 0 && t.volume[0] >= uint64(b.o.Volume) {
			t.complete, *open = true, 0
		}
	}
	return nil
}

func (b *barBuilder) begin(t barTotals) error {
	if int(b.count) >= b.q.groups {
		return fmt.Errorf("%w: more than %d bars", ErrTooMany, b.q.groups)
	}
	if err := b.bars.Extend(b.q.budget, int(b.count)+1); err != nil {
		return err
	}
	*b.bars.At(b.count) = t
	b.count++
	return nil
}

func (b *barBuilder) result(t *barTotals) Bar {
	px := b.columns[barPrice]
	price := func(n uint64) Value { return fieldValue(order(n, px.kind.Signed()), px.kind, px.scale) }
	bar := Bar{End: t.end, Complete: t.complete, Start: t.start, Count: t.count,
		Open: price(t.open), High: price(t.high), Low: price(t.low), Close: price(t.close)}
	for k, c := range b.columns[barKeys:][:len(b.keys)] {
		bar.Keys = append(bar.Keys, fieldValue(b.groups.Key(t.group)[k], c.kind, c.scale))
	}
	if b.quantity >= 0 {
		bar.Volume = intValue(t.volume, b.columns[b.quantity].scale)
		bar.VWAP = quotient(t.notional, t.volume, px.scale, px.scale+moreDigits)
	}
	return bar
}
