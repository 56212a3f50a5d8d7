package report

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// This file gives the stored doubts of FIX imports to what lists net fills or orders, and adds nothing up.

// A fillSelection names some fills of a stream, which need not be the query's own.
type fillSelection struct {
	source Source
	view   *View
	names  *dictionary.Dictionary
	args   Args       // of which only to is used
	holds  query.Pred // where, and the range of times
}

// doubtsOfFills returns the stored doubts about a selection, except those of the causes that do not matter.
func (x *execution) doubtsOfFills(ctx context.Context, s fillSelection, harmless ...string) ([]tradeDoubt, error) {
	if !holdsExecutions(s.view.Snapshots[0]) || x.args["amendments"] == "ignore" {
		return nil, nil
	}
	other := &execution{source: s.source, view: s.view, schema: s.view.Snapshots[0].Schema(), args: s.args,
		holds: s.holds, names: s.names, request: ctx, memory: x.memory, workers: x.workers, around: x.around,
		strings: map[[16]byte]query.Dictionary{streamOf(s.view): s.names}}
	if err := other.bindRoles(nil); err != nil {
		return nil, err
	}
	memos := func() query.Pred {
		where, _ := other.filter(s.holds) // the query itself reports a mistake
		return conditionOf(where, other.schema, other.sym, other.executionField("account"), other.executionField("day"))
	}
	return other.storedTradeDoubts(ctx, other.readFIXMemory(s.names), memos, harmless)
}

// conditionOf returns what a filter demands of ts, seq and some fields. where may be nil.
func conditionOf(where *query.Filter, s *schema.Schema, fields ...string) query.Pred {
	if where == nil {
		return query.And()
	}
	_, ofPlace, _ := where.Split(fieldNamesOf(s)...)
	return query.And(ofPlace, ofFields(where, fields...))
}

func fieldNamesOf(s *schema.Schema) (names []string) {
	for _, m := range s.Members() {
		names = append(names, m.Name)
	}
	return names
}

// storedOrderDoubts returns the stored doubts that concern what orders have filled. An order without a sure price has
// no average in any case, and the order of a spread needs no legs.
func (x *execution) storedOrderDoubts(ctx context.Context, until *int64) ([]tradeDoubt, error) {
	if !x.holdsExecutions() {
		return nil, nil
	}
	names, err := x.idStrings(ctx, x.source)
	if err != nil {
		return nil, err
	}
	s := fillSelection{x.source, x.view, names, Args{"to": x.args["to"]}, Condition{Until: until}.inTimes(query.And())}
	return x.doubtsOfFills(ctx, s, fixrecord.CausePrices, fixrecord.CauseInstruments, fixrecord.CauseLegs)
}

// mayChange reports whether an order may have a fill in the symbol and within the times of a doubt.
func (d tradeDoubt) mayChange(o *query.Order) bool {
	symbol, hasSymbol := o.Symbol.Int64()
	if hasSymbol && !d.anySymbol && uint64(symbol) != d.symbol {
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
	return first <= d.to && (!hasEnded || d.from <= last)
}

// NetDoubts returns the causes for which FIX imports have left the net fills of a scan in doubt. where is its filter,
// and [from, to) its range.
func NetDoubts(ctx context.Context, source Source, v *View, names *dictionary.Dictionary,
	where *query.Filter, from, to stream.Seq, memory *query.Budget) (causes []string, _ error) {
	s := v.Snapshots[0].Schema()
	holds := query.And(conditionOf(where, s, fieldNamesOf(s)...), query.Ge("seq", from), query.Lt("seq", to))
	x := &execution{memory: memory}
	doubts, err := x.doubtsOfFills(ctx, fillSelection{source, v, names, Args{}, holds})
	for _, d := range doubts {
		causes = append(causes, string(d.doubt))
	}
	return slices.Compact(causes), err
}
