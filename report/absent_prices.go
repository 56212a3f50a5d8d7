package report

import (
	"context"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Some records store the price 0 for no price: a quote with an empty side, a report without a fill, and an execution
// whose order the feed lacks. A query that reads such records takes that 0 for a null.

// absentPrices returns, by field, the condition for the records of a stream whose 0 there is no price.
func (x *execution) absentPrices(snap *stream.Snapshot) map[string]query.Pred {
	absent, r := map[string]query.Pred{}, x.rolesOf(snap)
	for _, side := range []string{"bid", "ask"} {
		_, hasPrice := r.Schema.Member(side + "_px")
		if _, hasQuantity := r.Schema.Member(side + "_qty"); hasPrice && hasQuantity {
			absent[side+"_px"] = query.And(query.Eq(side+"_px", 0), query.Eq(side+"_qty", 0))
		}
	}
	px := r.Field(roles.Price)
	if unpriced, ok := x.unpriced(snap); ok {
		absent[px] = unpriced
	} else if r.Holds().HasLastFill {
		absent[px] = query.And(query.Eq(px, 0), query.Eq(r.Field(roles.Quantity), 0))
	}
	for field := range r.DeclaredNulls() {
		delete(absent, field)
	}
	return absent
}

// unpriced is query.Unpriced for a stream with any meanings.
func (x *execution) unpriced(snap *stream.Snapshot) (_ query.Pred, ok bool) {
	where := x.rolesOf(snap).Unpriced()
	p, err := query.ParseWhere(snap.Schema(), where)
	return p, where != "" && err == nil
}

// nullAbsentPrices adds to the argument null the prices that the aggregates use and that some record lacks. Call it
// after selection.
func (x *execution) nullAbsentPrices(ctx context.Context) error {
	own := x.from(x.view).Seqs(x.bounds()).Where(x.testable())
	err := x.nullAbsentIn(ctx, own, x.view.Snapshots[0], "")
	if j := x.joined; j != nil && err == nil {
		err = x.nullAbsentIn(ctx, j.Right, j.snapshot, j.Name+".")
	}
	return err
}

// nullAbsentIn is nullAbsentPrices for the records of q, whose fields have a prefix.
func (x *execution) nullAbsentIn(ctx context.Context, q *query.Query, snap *stream.Snapshot, prefix string) error {
	computed := x.args["select"] + " " + x.args["having"]
	absentPrices := x.absentPrices(snap)
	for _, field := range slices.Sorted(maps.Keys(absentPrices)) {
		name, absent := prefix+field, absentPrices[field]
		isQuote := strings.HasSuffix(field, "_px") && field != x.rolesOf(snap).Field(roles.Price)
		isUsed := mentionsQualified(computed, name) || (isQuote && mentionsQualified(x.args["where"], name))
		if !isUsed || mentionsQualified(x.args["null"], name) || !hasRecord(ctx, *q, absent) {
			continue
		}
		if hasRecord(ctx, *q, query.And(query.Eq(field, 0), query.Not(absent), x.mayTrade(snap, isQuote))) {
			return invalid("%s is 0 both where there is no price and as a price; select the records that have one with "+
				"a filter, or give --null %[1]s=0", name)
		}
		x.args["null"] = strings.Join(append(x.args.list("null"), name+"=0"), ",")
	}
	return nil
}

// mayTrade leaves out the order events of a feed, which need no price.
func (x *execution) mayTrade(snap *stream.Snapshot, isQuote bool) query.Pred {
	if _, isFeed := x.unpriced(snap); isFeed && !isQuote {
		return hasCode(x.rolesOf(snap), roles.Kind, shapes.Execute, shapes.Print)
	}
	return query.And()
}

// hasRecord reports whether q selects a record for which a further condition holds.
func hasRecord(ctx context.Context, q query.Query, further query.Pred) bool {
	for _, err := range q.OnMissing(func(*stream.DroppedError) {}).Where(further).Limit(1).Rows(ctx, "ts") {
		return err == nil // the query itself reports an error
	}
	return false
}

// unpricedDoubts returns a doubt for each selected execution whose price is unknown, because the feed lacks its order.
// price is the field that the query takes as the price. Call it after selection.
func (x *execution) unpricedDoubts(ctx context.Context, price string) ([]tradeDoubt, error) {
	unpriced, ok := x.unpriced(x.view.Snapshots[0])
	if !ok || price != x.px {
		return nil, nil
	}
	cause := doubtf("an execution has no price, because the feed lacks its order (--where '%s != 0' omits it)", x.px)
	return x.doubtsOf(ctx, x.from(x.view).Where(unpriced), cause)
}

// mentionsQualified is mentions for a field that may have the prefix of a joined stream.
func mentionsQualified(text, field string) bool {
	return slices.Contains(qualifiedName.FindAllString(text, -1), field)
}

var qualifiedName = lazyregexp.New(`[\w.]+`)
