package report

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/query"
)

// orderDoubts are the doubts about busts and corrections that concern a list of orders.
type orderDoubts struct {
	byID   map[string]string // in executions, whose amendments have an OrderID
	trades []fills.Doubt     // in other streams
	stored []fills.Doubt     // of FIX imports
}

// doubtsOfOrders is fills.Log.Take for a list of orders. The result also has the stored doubts.
func doubtsOfOrders(amendments *fills.Log, stored []fills.Doubt) (orderDoubts, error) {
	byID, isByOrder, err := amendments.TakeByOrder()
	if isByOrder {
		return orderDoubts{byID: byID, stored: stored}, err
	}
	return orderDoubts{trades: amendments.Take(), stored: stored}, nil
}

// harmlessToOrders are the causes of the stored doubts that do not concern what orders have filled. An order without a
// sure price has no average in any case, and the order of a spread needs no legs.
var harmlessToOrders = []string{fixrecord.CausePrices, fixrecord.CauseInstruments, fixrecord.CauseLegs,
	fixrecord.CauseUnmapped}

func concernsOrders(d fills.StoredDoubt) bool { return !slices.Contains(harmlessToOrders, d.Cause) }

// storedOrderDoubts returns the stored doubts that concern what orders have filled.
func storedOrderDoubts(ctx context.Context, s fills.Stream, until *int64) ([]fills.Doubt, error) {
	s.From = 0
	return s.StoredDoubts(ctx, Condition{Until: until}.inTimes(query.And()), harmlessToOrders...)
}

// selection returns the result of query.OrderOptions.Doubts. Only the bust of an execution reopens an order, so no
// other doubt adds to the open orders.
func (d orderDoubts) selection(onlyOpen bool) func(*query.Order) bool {
	if onlyOpen {
		d = orderDoubts{byID: d.byID}
	}
	if len(d.byID)+len(d.trades)+len(d.stored) == 0 {
		return nil
	}
	return func(o *query.Order) bool { return d.causeOf(o) != "" }
}

// withhold empties what an order has filled, if a doubt concerns the order.
func (d orderDoubts) withhold(o *query.Order) {
	if cause := d.causeOf(o); cause != "" {
		o.Filled, o.Open, o.Average = query.Value{}, query.Value{}, query.Value{}
		o.Status, o.IsUndecided, o.Notes = "unknown", true, append(o.Notes, cause)
	}
}

// causeOf returns the first doubt that concerns an order, or "".
func (d orderDoubts) causeOf(o *query.Order) string {
	cause := d.byID[string(o.IDText)]
	for i := 0; i < len(d.trades) && cause == ""; i++ {
		if mayBeOf(d.trades[i], o) {
			cause = d.trades[i].Cause
		}
	}
	for i := 0; i < len(d.stored) && cause == ""; i++ {
		if mayChange(d.stored[i], o) {
			cause = d.stored[i].Cause
		}
	}
	return cause
}

// mayBeOf reports whether an order has traded in the symbol and within the times of a doubt.
func mayBeOf(d fills.Doubt, o *query.Order) bool {
	first, hasTraded := o.FirstFill.Int64()
	last, _ := o.Last.Int64()
	symbol, hasSymbol := o.Symbol.Int64()
	isOtherSymbol := hasSymbol && !d.AnySymbol && uint64(symbol) != d.Symbol
	return hasTraded && !isOtherSymbol && first <= d.To && d.From <= last
}

// mayChange reports whether an order may have a fill in the symbol and within the times of a doubt.
func mayChange(d fills.Doubt, o *query.Order) bool {
	symbol, hasSymbol := o.Symbol.Int64()
	if hasSymbol && !d.AnySymbol && uint64(symbol) != d.Symbol {
		return false
	}
	first, hasEntry := o.Entry.Int64()
	if fill, hasTraded := o.FirstFill.Int64(); !hasEntry && hasTraded {
		first = fill
	} else if !hasEntry {
		first = math.MinInt64
	}
	last, _ := o.Last.Int64()
	hasEnded := slices.Contains([]string{"filled", "cancelled", "rejected", "expired"}, o.Status)
	return first <= d.To && (!hasEnded || d.From <= last)
}
