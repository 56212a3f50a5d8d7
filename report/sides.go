package report

import (
	"context"
	"slices"
	"strings"

	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// checkStandardCodes refuses a stream that stores sides or kinds as dictionary strings.
func (x *execution) checkStandardCodes(ctx context.Context, fields ...string) error {
	d, unreadable := x.source.Dictionary(ctx) // reported where the dictionary is required
	for i := 0; i < len(fields) && unreadable == nil; i++ {
		if err := query.CheckStandardCodes(d, fields[i], fields[i]); err != nil {
			return err
		}
	}
	return nil
}

// checkFillKinds refuses a query that would miss fills, because the stream has given their kind another code.
func (x *execution) checkFillKinds(ctx context.Context, d Definition) error {
	trading := slices.ContainsFunc(d.Params, func(p Param) bool { return p.Help == amendmentsParam.Help })
	if !trading && x.args["amendments"] != "apply" {
		return nil
	}
	return x.checkKindsOf(ctx, x.source, x.view.Snapshots[0])
}

// checkKindsOf is checkFillKinds for any stream of the query.
func (x *execution) checkKindsOf(ctx context.Context, source Source, snap *stream.Snapshot) error {
	if !holdsExecutions(snap) {
		return nil
	}
	d, unreadable := source.Dictionary(ctx) // reported where the dictionary is required
	field := roleName(snap, "kind")
	if unreadable == nil {
		if err := query.CheckStandardCodes(d, field, "kind"); err != nil {
			return err
		}
		if own, ok := d.Text(field, uint64(len(shapes.NamesOf("kind")))); ok {
			x.note("%s has strings that are not built in, such as %.40q; those records are not fills", field, own)
		}
	}
	return nil
}

// findLast returns a field of the last record of some partition for which p holds, within the query's
// sequence numbers. It passes over what it cannot read, which is for the query itself to report.
func (x *execution) findLast(ctx context.Context, p query.Pred, field string) (stream.Seq, query.Value, bool) {
	from, to := x.bounds()
	return x.findAnywhere(ctx, query.And(query.Ge("seq", from), query.Lt("seq", to), p), field)
}

// findAnywhere is findLast among all records.
func (x *execution) findAnywhere(ctx context.Context, p query.Pred, field string) (stream.Seq, query.Value, bool) {
	for _, snap := range x.view.Snapshots {
		q := query.From(snap).Where(p).OnMissing(func(*stream.DroppedError) {})
		for rows, err := range q.Reverse().Limit(1).Rows(ctx, field) {
			if err == nil {
				return rows.Seq(0), rows.At(0, 0), true
			}
		}
	}
	return 0, query.Value{}, false
}

// checkSideNumbers refuses records whose sides follow another convention, such as 1 and 2 in FIX, or 1 and -1. They
// look like a stream that has sales and unknown sides, but no purchase. Records without a quantity say nothing:
// a halt has no side, and a program may leave that of a cancel unset. Call it after selection.
func (x *execution) checkSideNumbers(ctx context.Context) error {
	if !x.hasField("side") || x.holdsExecutions() { // a sender may well report only sales and crosses
		return nil
	}
	var sized query.Pred
	if x.hasField("qty") {
		sized = query.Ne("qty", 0)
	}
	if _, _, buys := x.findAnywhere(ctx, query.And(sized, query.Eq("side", int(shapes.Buy))), "side"); buys {
		return nil
	}
	seq, side, unknown := x.findLast(ctx, query.And(x.holds, sized, query.Ne("side", int(shapes.Sell))), "side")
	_, _, sells := x.findLast(ctx, query.Eq("side", int(shapes.Sell)), "side")
	switch {
	case unknown && sells:
		return invalid("record %d has side %v and none has 0, so 1 may not mean sell; import the file with a table, "+
			"as in side=COLUMN:{1=buy,2=sell}, or confirm it with --where 'side in [0, 1]'", seq, side)
	case unknown:
		x.note("no record has side 0 (buy) or 1 (sell); record %d has %v", seq, side)
	case sells && !strings.Contains(x.args["where"], "side"):
		x.note("no record has side 0 (buy), so all with side 1 count as sales")
	}
	return nil
}

// noteSidelessFills warns of the selected fills that change no position.
func (x *execution) noteSidelessFills(ctx context.Context) {
	standard := query.Between("side", int(shapes.Buy), int(shapes.Sell))
	sideless := query.And(x.holds, query.Not(standard), query.Gt("qty", 0)) // a bust has no quantity
	if x.holdsExecutions() {
		sideless = query.And(sideless, query.Eq(roleName(x.view.Snapshots[0], "kind"), int(shapes.Execute)))
	} else {
		sideless = query.And(sideless, query.Ne(x.args["taker"], 0))
	}
	if seq, _, found := x.findLast(ctx, sideless, "side"); found {
		x.note("fills that are neither buy nor sell are left out, such as record %d", seq)
	}
}

// checkSigns lets the sign of qty stand for a missing side only if some quantity is negative. Otherwise
// the sides are probably in another field, or were not imported.
func (x *execution) checkSigns(ctx context.Context) error {
	if i, ok := x.schema.Index("qty"); !ok || x.hasField("side") || !x.schema.Field(i).Kind.Signed() {
		return nil
	}
	_, _, signed := x.findLast(ctx, query.Lt("qty", 0), "qty")
	if _, _, found := x.findLast(ctx, query.Gt("qty", 0), "qty"); found && !signed && !x.args.has("opening") {
		return invalid("there is no field side and no negative quantity, so all fills would be purchases; " +
			"let ledgerctl import the file with --map side=COLUMN:side or with --signed-qty if they are")
	}
	x.note("there is no field side: a positive quantity is a purchase, and a negative one a sale")
	return nil
}

// checkVolume refuses quantities whose sign stands for the side, because sales would reduce the volume.
func (x *execution) checkVolume(ctx context.Context, quantity string) error {
	i, ok := x.schema.Index(quantity)
	if !ok || quantity != "qty" || !x.schema.Field(i).Kind.Signed() || strings.Contains(x.args["null"], quantity) {
		return nil
	}
	signed := query.And(x.holds, query.Lt(quantity, 0))
	if x.hasField("side") {
		signed = query.And(signed, query.Eq("side", int(shapes.Sell)))
	}
	if seq, qty, found := x.findLast(ctx, signed, quantity); found {
		return invalid("record %d has the negative quantity %v, which would reduce the volume; let ledgerctl import or "+
			"append the records with --signed-qty, or leave them out with --where 'qty >= 0'", seq, qty)
	}
	return nil
}
