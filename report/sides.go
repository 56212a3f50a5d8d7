package report

import (
	"context"
	"fmt"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// checkFillKinds refuses a query that would miss fills, because their kind is a string without a known meaning.
func (x *execution) checkFillKinds(ctx context.Context, d Definition) error {
	if d.takes == anyRecords && x.args["amendments"] != "apply" {
		return nil
	}
	x.surround(x.source, x.view)
	if err := x.checkKindsOf(x.view.Snapshots[0]); err != nil {
		return err
	}
	if d.takes == fillRecords {
		x.noteAbsentFills(ctx)
	}
	return nil
}

// noteAbsentFills explains the empty result of executions that all have another kind, as after an import without one.
func (x *execution) noteAbsentFills(ctx context.Context) {
	kind := roleName(x.view.Snapshots[0], "kind")
	if !x.holdsExecutions() || kind == "" {
		return
	}
	for _, snap := range x.view.Snapshots {
		if len(snap.Tiered()) > 0 { // the warning is not worth a request to the bucket
			return
		}
	}
	if _, _, found := x.findAnywhere(ctx, x.isFill(), kind); found {
		return
	}
	if seq, other, found := x.findAnywhere(ctx, query.Pred{}, kind); found {
		x.note("no record is a fill, which has the %s execute (%d); record %d has %v", kind, shapes.Execute, seq, other)
	}
}

// checkKindsOf is checkFillKinds for any stream of the query.
func (x *execution) checkKindsOf(snap *stream.Snapshot) error {
	if !holdsExecutions(snap) {
		return nil
	}
	r := x.rolesOf(snap)
	kinds := r.Codes(roles.Kind)
	if err := kinds.Check(); err != nil {
		return asInvalid(err)
	}
	own, hasOwn := r.Dictionary.Text(kinds.Field.Name, uint64(len(shapes.NamesOf("kind"))))
	if hasOwn && kinds.IsStandard {
		x.note("%s has strings that are not built in, such as %.40q; those records are not fills", kinds.Field.Name, own)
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

// checkOrderCodes is checkSideMeanings for a query that also depends on the kinds. An order with a value that the
// stream does not list has a row that says so.
func (x *execution) checkOrderCodes(ctx context.Context) error {
	if err := x.checkSideMeanings(ctx); err != nil {
		return err
	}
	if x.roles().HoldsStates() {
		return nil
	}
	return x.checkMeanings(ctx, query.Pred{}, roles.Kind)
}

// sized holds for the records with a quantity. The others say nothing about sides: a halt has no side, and a program
// may leave that of a cancel unset.
func (x *execution) sized() query.Pred {
	if x.hasField(x.qty) {
		return query.Ne(x.qty, 0)
	}
	return query.And()
}

// checkSides is for a query whose result depends on the side of each fill. Call it after selection.
func (x *execution) checkSides(ctx context.Context) error {
	if err := x.checkSideMeanings(ctx); err != nil || !x.hasField(x.side) {
		return err
	}
	return x.checkCodes(ctx, query.And(x.sized(), x.isFill()), roles.Side)
}

// checkSideMeanings refuses sides whose meaning is unknown. Call it after selection.
func (x *execution) checkSideMeanings(ctx context.Context) error {
	if !x.hasField(x.side) {
		return nil
	}
	if sides := x.roles().Codes(roles.Side); !sides.IsStandard || sides.AreStrings {
		return x.checkMeanings(ctx, query.And(x.sized(), x.isFill()), roles.Side)
	}
	return x.checkSideNumbers(ctx)
}

// checkSideNumbers refuses integers that nothing has stated, and those of a shape that follow another convention, such
// as 1 and 2 in FIX, or 1 and -1. They look like a stream that has sales and unknown sides, but no purchase.
func (x *execution) checkSideNumbers(ctx context.Context) error {
	if x.holdsExecutions() { // a sender may well report only sales and crosses
		return nil
	}
	if err := x.checkStatedSides(ctx); err != nil {
		return err
	}
	if _, _, buys := x.findAnywhere(ctx, query.And(x.sized(), query.Eq(x.side, int(shapes.Buy))), x.side); buys {
		return nil
	}
	seq, side, unknown := x.findLast(ctx, query.And(x.holds, x.sized(), query.Ne(x.side, int(shapes.Sell))), x.side)
	_, _, sells := x.findLast(ctx, query.Eq(x.side, int(shapes.Sell)), x.side)
	if !unknown || !sells {
		return nil
	}
	example := fmt.Sprintf("1=buy,%v=sell", side)
	if held := x.heldValues(ctx, x.roles().Codes(roles.Side)); len(held) > 2 {
		example = strings.Join(held, "=WORD,") + "=WORD"
	}
	return invalid("record %d has side %v and none has 0, so 1 may not mean sell; state the sides, as in "+
		"ledgerctl alter DIR --values '%s:{%s}', or confirm them with --where '%[3]s in [0, 1]'",
		seq, side, x.side, example)
}

// doubtOddFills doubts the positions with a fill that lacks a known side, kind, quantity, price or multiplier.
func (r *positionsRun) doubtOddFills(ctx context.Context) {
	r.doubtMultiples(r.names.accountNames)
	withhold := func(odd query.Pred, cells cellSet, reason doubt) {
		if _, _, found := r.findLast(ctx, query.And(r.counted(), odd), "ts"); found { // cheaper than a net query
			r.withholdWhere(ctx, r.countedFills(odd), positionDoubt{Cells: cells, Reason: reason})
		}
	}
	isNull := func(field string) query.Pred { return query.Not(r.known(field, query.And())) }
	isFill := query.And(r.isFill(), query.Not(r.known(r.qty, query.Eq(r.qty, 0))))
	if r.hasField(r.side) {
		hasSide := r.known(r.side, hasCode(r.roles(), roles.Side, shapes.Buy, shapes.Sell))
		withhold(query.And(isFill, query.Not(hasSide)), allCells, "the side of record %d is neither buy nor sell")
	}
	withhold(query.And(isFill, isNull(r.qty)), allCells, "record %d has no quantity")
	lacksPrice := isNull(r.px)
	if unpriced, ok := r.unpriced(r.view.Snapshots[0]); ok {
		lacksPrice = query.Or(lacksPrice, unpriced)
	}
	withhold(query.And(isFill, lacksPrice), moneyCells, "record %d has no price")
	if kinds := r.roles().Codes(roles.Kind); r.roles().Holds().FillKinds != nil && !kinds.IsStandard {
		q := r.from(r.view).Seqs(r.bounds()).Where(query.And(r.counted(), r.sized(), lacksWord(kinds)))
		r.withholdWhere(ctx, q, positionDoubt{Cells: allCells, Reason: "the stream does not list the kind of record %d"})
	}
}

// checkFeeSigns refuses to guess whether fees that are all negative are rebates or charges.
func (x *execution) checkFeeSigns(ctx context.Context) error {
	field := x.args["fees"]
	if !x.hasField(field) { // the argument states the signs
		return nil
	}
	if _, _, found := x.findLast(ctx, query.And(x.holds, x.isFill(), query.Lt(field, 0)), field); !found {
		return nil
	}
	if _, _, isCharged := x.findAnywhere(ctx, query.And(x.isFill(), query.Gt(field, 0)), field); isCharged {
		return nil
	}
	return invalid("no fee in %s is positive; give --fees=-%[1]s if the negative ones are charges, or --fees=+%[1]s "+
		"if they are rebates", field)
}

// checkSigns lets the sign of qty stand for a missing side only if some quantity is negative. Otherwise
// the sides are probably in another field, or were not imported.
func (x *execution) checkSigns(ctx context.Context) error {
	if x.hasBuyerAndSeller() {
		return nil
	}
	if i, ok := x.schema.Index(x.qty); !ok || !x.schema.Field(i).Kind.Signed() {
		return x.requireRoles(x.view.Snapshots[0], roles.Side)
	}
	mayYield := x.roles().YieldsToSigns()
	if x.hasField(x.side) && !mayYield {
		return nil
	}
	_, _, signed := x.findLast(ctx, query.Lt(x.qty, 0), x.qty)
	if mayYield && !signed {
		return nil
	} else if mayYield {
		x.side, x.stated[roles.Side] = "", ""
	}
	if _, _, found := x.findLast(ctx, query.Gt(x.qty, 0), x.qty); found && !signed && !x.args.has("opening") {
		return invalid("there is no field side and no negative quantity, so all fills would be purchases; " +
			"name the field with --role side=FIELD, or " +
			"let ledgerctl import the file with --map side=COLUMN:side or with --signed-qty if they are")
	}
	return nil
}

// checkVolume refuses quantities whose sign stands for the side, because sales would reduce the volume.
func (x *execution) checkVolume(ctx context.Context, quantity string) error {
	i, ok := x.schema.Index(quantity)
	isStandard := ok && quantity == roles.Quantity // any other gets the warning of noteMixedSigns
	if !isStandard || !x.schema.Field(i).Kind.Signed() || strings.Contains(x.args["null"], quantity) {
		return nil
	}
	signed := query.And(x.holds, query.Lt(quantity, 0))
	if x.hasField(x.side) && !x.roles().IsGuessed(roles.Side) {
		signed = query.And(signed, hasCode(x.roles(), roles.Side, shapes.Sell))
	}
	if seq, qty, found := x.findLast(ctx, signed, quantity); found {
		return invalid("record %d has the negative quantity %v, which would reduce the volume; let ledgerctl import or "+
			"append the records with --signed-qty, or leave them out with --where 'qty >= 0'", seq, qty)
	}
	return nil
}
