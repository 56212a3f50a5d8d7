package query

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"

	"example.com/ledger/schema"
)

// A candlePart is a candle of some of its group's trades. Its VWAP is not final.
type candlePart struct {
	Candle
	notional    int192 // of the sum of the price fields
	first, last tradePlace
	spread      bool // the trades are in several snapshots
}

// A tradePlace orders trades for the open and the close. ts is 0 unless they go by time.
type tradePlace struct {
	ts     int64
	stream int
	seq    uint64
}

func (p tradePlace) before(o tradePlace) bool {
	return cmp.Or(cmp.Compare(p.ts, o.ts), cmp.Compare(p.stream, o.stream), cmp.Compare(p.seq, o.seq)) < 0
}

func compareCandleParts(a, b *candlePart) int {
	return cmp.Or(cmp.Compare(a.Start, b.Start), slices.CompareFunc(a.Keys, b.Keys, Value.Cmp))
}

func (c *candlePart) add(o *candlePart) {
	c.spread = c.spread || c.first.stream != o.first.stream
	if o.first.before(c.first) {
		c.Open, c.first = o.Open, o.first
	}
	if c.last.before(o.last) {
		c.Close, c.last = o.Close, o.last
	}
	if o.High.Cmp(c.High) > 0 {
		c.High = o.High
	}
	if o.Low.Cmp(c.Low) < 0 {
		c.Low = o.Low
	}
	c.Volume.num.add(o.Volume.num)
	c.notional.add(o.notional)
	c.Count += o.Count
}

func (o CandleOptions) prices() []string {
	if o.Other == "" {
		return []string{o.Price}
	}
	return []string{o.Price, o.Other}
}

// amendedCandles returns what storedCandles would if the edits were stored.
func (q *Query) amendedCandles(ctx context.Context, o CandleOptions, e *tradeEdits,
	cut *intervals) (iter.Seq[Candle], error) {
	o.ByTime = o.ByTime || q.several != nil && len(q.by) == 0
	attempt := q.oneBudget()
	merged, err := attempt.candleParts(ctx, o, e, cut)
	if err != nil {
		return nil, err
	}
	if q.several != nil && !o.ByTime {
		for c := range merged {
			if o.ByTime = c.spread; o.ByTime { // see From
				attempt.budget.Reset()
				return attempt.OnMissing(nil).amendedCandles(ctx, o, e, cut)
			}
		}
	}
	prices := uint64(len(o.prices()))
	list := func(yield func(Candle) bool) {
		for c := range merged {
			if scale := c.Open.scale; o.Quantity != "" {
				c.VWAP = quotient(c.notional, c.Volume.num.times(int192{prices}), scale, scale+moreDigits)
			}
			if !yield(c.Candle) {
				return
			}
		}
	}
	if q.top > 0 {
		return q.topCandles(list, len(o.aggs()))
	}
	return list, nil
}

func (q *Query) candleParts(ctx context.Context, o CandleOptions, e *tradeEdits,
	cut *intervals) (iter.Seq[candlePart], error) {
	var sources []sortedSource[candlePart]
	for i, part := range e.unchanged(q) {
		source, err := part.Top(0, 0).candleSource(ctx, o, i)
		if err != nil {
			return nil, err
		}
		sources = append(sources, source)
	}
	corrected, err := correctedSource(q, e, compareCandleParts, func(snapshot int, rec []byte, c *candlePart) {
		c.Start, _ = cut.bounds(cut.number(schema.Time(rec)))
		c.first = tradePlace{stream: snapshot, seq: uint64(storedBits(q.s, rec, colSeq))}
		if o.ByTime {
			c.first.ts = schema.Time(rec)
		}
		px := q.recordField(rec, o.Price)
		if o.Other != "" {
			px.num.add(q.recordField(rec, o.Other).num)
			px = quotient(px.num, int192{2}, px.scale, px.scale+1)
		}
		if o.Quantity != "" {
			c.Volume = q.recordQuantity(rec, o.Quantity)
			c.notional = px.num.times(c.Volume.num)
		}
		c.Keys, c.Count, c.last = q.recordKeys(rec), 1, c.first
		c.Open, c.High, c.Low, c.Close = px, px, px, px
	})
	return mergeSources(append(sources, corrected), compareCandleParts, (*candlePart).add), err
}

// candleSource aggregates the stored records of one snapshot.
func (q *Query) candleSource(ctx context.Context, o CandleOptions, snapshot int) (sortedSource[candlePart], error) {
	aggs := o.aggs()
	notionals := len(aggs)
	if o.Quantity != "" {
		for _, px := range o.prices() {
			aggs = append(aggs, Notional(px, o.Quantity))
		}
	}
	places := len(aggs)
	if o.ByTime {
		aggs = append(aggs, Earliest("seq"), Latest("seq"), Min("ts"), Max("ts"))
	} else {
		aggs = append(aggs, First("seq"), Last("seq"))
	}
	r, err := q.Run(ctx, aggs...)
	if err != nil {
		return sortedSource[candlePart]{}, err
	}
	return resultSource(r, func(r *cellReader, c *candlePart) {
		c.read(r, o.Quantity != "")
		c.notional = int192{}
		for k := notionals; k < places; k++ {
			c.notional.add(r.At(r.row, r.Keys+k).num)
		}
		for k, p := range []*tradePlace{&c.first, &c.last} {
			p.stream = snapshot
			if p.seq = uint64(r.word(r.Keys + places + k)); o.ByTime {
				p.ts = r.word(r.Keys + places + 2 + k)
			}
		}
	}), nil
}

// topCandles applies Top to merged candles that have a number of aggregates.
func (q *Query) topCandles(list iter.Seq[Candle], aggs int) (iter.Seq[Candle], error) {
	if q.topBy >= aggs {
		return nil, fmt.Errorf("%w: there is no aggregate %d to take the top of", ErrInvalid, q.topBy)
	}
	rank := func(c *Candle) Value {
		count := intValue(int192Of(c.Count), 0)
		return *[]*Value{&c.Open, &c.High, &c.Low, &c.Close, &count, &c.Volume, &c.VWAP}[q.topBy]
	}
	all, err := collectCharged(q.budget, list, q.keyValues())
	slices.SortStableFunc(all, func(a, b Candle) int { return rank(&b).Cmp(rank(&a)) })
	return slices.Values(all[:min(q.top, len(all))]), err
}
