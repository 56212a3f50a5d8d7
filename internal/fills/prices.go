package fills

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
)

// Some records store the price 0 for no price: a quote with an empty side, a report without a fill, and an execution
// whose order the feed lacks. A query that reads such records takes that 0 for a null.

// quoteFields are the prices of a quote, each with its quantity.
var quoteFields = map[string]string{"bid_px": "bid_qty", "ask_px": "ask_qty"}

// Unpriced returns the condition of query.Unpriced. ok is false if the stream can hold no such records.
func (s *Stream) Unpriced() (_ query.Pred, ok bool) {
	where := s.UnpricedCondition()
	p, err := query.ParseWhere(s.Schema, where)
	return p, where != "" && err == nil
}

// absentPrices returns, by field, the condition for the records whose 0 there is no price.
func (s *Stream) absentPrices() map[string]query.Pred {
	absent := map[string]query.Pred{}
	for price, quantity := range quoteFields {
		if s.hasField(price) && s.hasField(quantity) {
			absent[price] = query.And(query.Eq(price, 0), query.Eq(quantity, 0))
		}
	}
	px := s.Field(roles.Price)
	if unpriced, ok := s.Unpriced(); ok {
		absent[px] = unpriced
	} else if s.Form == roles.Reports && s.hasField(px) {
		absent[px] = query.And(query.Eq(px, 0), query.Not(s.Sized()))
	}
	for field := range s.DeclaredNulls() {
		delete(absent, field)
	}
	return absent
}

// A PriceUse says how a request reads the fields of one stream.
type PriceUse struct {
	Prefix   string   // of the stream's fields, if it is joined
	Computed []string // the fields of the aggregates
	Filtered []string // those of the filter
	Nulls    []string // those for which the request gives a null itself
}

// AbsentPrices returns the fields that a request uses, and in which a record of q has 0 for no price.
func (s *Stream) AbsentPrices(ctx context.Context, q *query.Query, use PriceUse) (names []string, _ error) {
	if s.IsTable {
		return nil, nil
	}
	absentPrices := s.absentPrices()
	for _, field := range slices.Sorted(maps.Keys(absentPrices)) {
		name, absent, isQuote := use.Prefix+field, absentPrices[field], quoteFields[field] != ""
		isUsed := slices.Contains(use.Computed, name) || (isQuote && slices.Contains(use.Filtered, name))
		if !isUsed || slices.Contains(use.Nulls, name) {
			continue
		}
		lacking, err := First(ctx, *q, absent, "ts")
		if err != nil {
			return nil, err
		}
		if !lacking.IsFound {
			continue
		}
		free, err := First(ctx, *q, query.And(query.Eq(field, 0), query.Not(absent), s.mayTrade(isQuote)), "ts")
		if err != nil {
			return nil, err
		}
		if free.IsFound {
			return nil, refuse("%s is 0 both where there is no price and as a price; select the records that have one "+
				"with a filter, or give --null %[1]s=0", name)
		}
		names = append(names, name)
	}
	return names, nil
}

// mayTrade leaves out the order events of a feed, which need no price.
func (s *Stream) mayTrade(isQuote bool) query.Pred {
	if _, isFeed := s.Unpriced(); isFeed && !isQuote {
		return HasCode(s.Resolver, roles.Kind, shapes.Execute, shapes.Print)
	}
	return query.And()
}

// unpricedDoubts returns a doubt for each selected execution whose price is unknown, because the feed lacks its order.
func (s *Stream) unpricedDoubts(ctx context.Context, selected query.Pred) ([]Doubt, error) {
	unpriced, ok := s.Unpriced()
	if !ok {
		return nil, nil
	}
	cause := fmt.Sprintf("an execution has no price, because the feed lacks its order (--where '%s != 0' omits it)",
		s.Field(roles.Price))
	return s.doubtEach(ctx, s.inRange(query.And(unpriced, selected)), fixed(cause))
}
