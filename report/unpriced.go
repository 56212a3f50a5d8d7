package report

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// What a query does with executions whose price is unknown.
const (
	unpricedLeftOut = "they are left out, also from the volume"
	unpricedAtZero  = "they are listed at the price 0"
	unpricedAsZero  = "they count with the price 0, unless the condition has px > 0"
)

// unpriced is query.Unpriced for a stream with any meanings.
func (x *execution) unpriced(snap *stream.Snapshot) (_ query.Pred, ok bool) {
	where := x.rolesOf(snap).Unpriced()
	p, err := query.ParseWhere(snap.Schema(), where)
	return p, where != "" && err == nil
}

// noteUnpriced warns of selected executions whose price is unknown. price is the field that the query takes as the
// price. Call it after selection.
func (x *execution) noteUnpriced(ctx context.Context, price, effect string) {
	if price != x.px {
		return
	}
	x.noteUnpricedIn(ctx, x.view.Snapshots[0], *x.selected(), effect)
}

// selected returns a further query of the selected records. Call it after selection.
func (x *execution) selected() *query.Query {
	q := x.from(x.view).Seqs(x.bounds()).Where(x.holds)
	if x.joined != nil && mentions(x.args["where"], x.joined.Name) {
		q.AsOf(x.joined.Join)
	}
	return q
}

// noteUnpricedAggregates is noteUnpriced for aggregates that use the price of either stream.
func (x *execution) noteUnpricedAggregates(ctx context.Context) {
	used := x.args["select"] + " " + x.args["having"] + " " + x.args["by"]
	if !slices.Contains(fieldName.FindAllString(used, -1), x.px) {
		return
	}
	if null, hasNull := x.nulls[x.px]; !hasNull || null != 0 {
		x.noteUnpriced(ctx, x.px, unpricedAsZero)
	}
	if j := x.joined; j != nil && strings.Contains(used, j.Name+"."+x.px) {
		x.noteUnpricedIn(ctx, j.snapshot, *j.Right, "in the joined stream, "+unpricedAsZero)
	}
}

// noteUnpricedIn is noteUnpriced for the records of q, which are those of snap.
func (x *execution) noteUnpricedIn(ctx context.Context, snap *stream.Snapshot, q query.Query, effect string) {
	unpriced, ok := x.unpriced(snap)
	if !ok {
		return
	}
	r, err := q.OnMissing(nil).Where(unpriced).Run(ctx, query.Count())
	if err != nil || r.Len() == 0 { // the query itself has read the same records, and reported their faults
		return
	}
	n, _ := r.At(0, 0).Int64()
	x.noteUnpricedCount(n, effect)
}

// noteUnpricedEvents is noteUnpriced for an order's records from one of its two streams, that of snap.
func (x *execution) noteUnpricedEvents(events []query.Event, snap *stream.Snapshot, fills bool) {
	unpriced, ok := x.unpriced(snap)
	filter, err := x.filterOf(snap, unpriced)
	if !ok || err != nil {
		return
	}
	var n int64
	for _, e := range events {
		if e.Fill == fills && filter.Match(e.Record) {
			n++
		}
	}
	x.noteUnpricedCount(n, unpricedAtZero)
}

func (x *execution) noteUnpricedCount(n int64, effect string) {
	if n > 0 {
		x.note("executions without a price, because the feed lacks their orders: %d; %s", n, effect)
	}
}

// noteEmptyQuotes warns if the result of q takes the 0 of an empty side for a price. In a quote, such a side has the
// quantity 0.
func (x *execution) noteEmptyQuotes(ctx context.Context, q *query.Query, aggs []query.Agg, result *query.Result) {
	used := x.args["select"] + " " + x.args["having"] + " " + x.args["where"]
	note := func(quotes query.Query, snap *stream.Snapshot, prefix string) {
		for _, side := range []string{"bid", "ask"} {
			px, qty := side+"_px", side+"_qty"
			_, isDeclared := x.rolesOf(snap).DeclaredNulls()[px]
			_, isFlagged := x.nulls[prefix+px]
			if isDeclared || isFlagged || !mentionsQualified(used, prefix+px) {
				continue
			}
			empty := quotes
			r, err := empty.Where(query.And(query.Eq(px, 0), query.Eq(qty, 0))).Run(ctx, query.Min("seq"))
			if err != nil || r.Len() == 0 || r.At(0, 0).IsNull() { // a stream without such a quantity has no quotes
				continue
			}
			skipping := *q
			skipping.Null(prefix+px, 0)
			if averagesAll(x.args["select"], prefix+px, qty) || !x.givesResult(ctx, skipping, aggs, result) {
				x.note("record %v has no %s, and its %s counts as 0; --null %[3]s=0 skips such quotes, and so does "+
					"ledgerctl alter DIR --null %s=0", r.At(0, 0), side, prefix+px, px)
			}
		}
	}
	note(*x.selected(), x.view.Snapshots[0], "")
	if j := x.joined; j != nil {
		right := *j.Right
		note(*right.OnMissing(func(*stream.DroppedError) {}), j.snapshot, j.Name+".")
	}
}

// averagesAll reports whether an aggregate averages a price without regard to its quantity. An empty side nearly always
// changes such a result, so a second run would only cost time.
func averagesAll(aggregates, px, qty string) bool {
	return slices.ContainsFunc(aggregateCalls(aggregates), func(call string) bool {
		return mentionsQualified(call, px) && mentions(call, "avg", "vwap", "twap") && !mentions(call, "if", qty)
	})
}

// mentionsQualified is mentions for a field that may have the prefix of a joined stream.
func mentionsQualified(text, field string) bool {
	return slices.Contains(qualifiedName.FindAllString(text, -1), field)
}

var qualifiedName = regexp.MustCompile(`[\w.]+`)
