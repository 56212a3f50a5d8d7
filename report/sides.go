package report

import (
	"context"
	"fmt"
	"strings"

	"example.com/ledger/internal/roles"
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

// checkOrderCodes is checkSides for a query that also depends on the kinds.
func (x *execution) checkOrderCodes(ctx context.Context) error {
	if err := x.checkSides(ctx); err != nil {
		return err
	}
	if x.roles().HoldsStates() {
		return nil
	}
	return x.checkCodes(ctx, query.Pred{}, roles.Kind)
}

// checkSides is for a query whose result depends on the sides. Call it after selection.
func (x *execution) checkSides(ctx context.Context) error {
	if !x.hasField(x.side) {
		return nil
	}
	var sized query.Pred
	if x.hasField(x.qty) {
		sized = query.Ne(x.qty, 0)
	}
	if sides := x.roles().Codes(roles.Side); !sides.IsStandard || sides.AreStrings {
		return x.checkCodes(ctx, query.And(sized, x.isFill()), roles.Side)
	}
	return x.checkSideNumbers(ctx, sized)
}

// checkSideNumbers refuses records whose sides follow another convention, such as 1 and 2 in FIX, or 1 and -1. They
// look like a stream that has sales and unknown sides, but no purchase. Records without a quantity say nothing:
// a halt has no side, and a program may leave that of a cancel unset.
func (x *execution) checkSideNumbers(ctx context.Context, sized query.Pred) error {
	if x.holdsExecutions() { // a sender may well report only sales and crosses
		return nil
	}
	isAssumed := x.noteAssumedSides(ctx)
	if _, _, buys := x.findAnywhere(ctx, query.And(sized, query.Eq(x.side, int(shapes.Buy))), x.side); buys {
		return nil
	}
	seq, side, unknown := x.findLast(ctx, query.And(x.holds, sized, query.Ne(x.side, int(shapes.Sell))), x.side)
	_, _, sells := x.findLast(ctx, query.Eq(x.side, int(shapes.Sell)), x.side)
	switch {
	case unknown && sells:
		example := fmt.Sprintf("1=buy,%v=sell", side)
		if held := x.heldValues(ctx, x.roles().Codes(roles.Side)); len(held) > 2 {
			example = strings.Join(held, "=WORD,") + "=WORD"
		}
		return invalid("record %d has side %v and none has 0, so 1 may not mean sell; state the sides, as in "+
			"ledgerctl alter DIR --values '%s:{%s}', or confirm them with --where '%[3]s in [0, 1]'",
			seq, side, x.side, example)
	case unknown:
		x.note("no record has side 0 (buy) or 1 (sell); record %d has %v", seq, side)
	case sells && !isAssumed && !strings.Contains(x.args["where"], x.side):
		x.note("no record has side 0 (buy), so all with side 1 count as sales")
	}
	return nil
}

// noteSidelessFills warns of the selected fills that change no position.
func (x *execution) noteSidelessFills(ctx context.Context) {
	if x.notedUnlisted[roles.Side] || !x.hasField(x.side) {
		return
	}
	standard := x.known(x.side, hasCode(x.roles(), roles.Side, shapes.Buy, shapes.Sell))
	sideless := query.And(x.holds, query.Not(standard), query.Gt(x.qty, 0)) // a bust has no quantity
	if x.holdsExecutions() {
		sideless = query.And(sideless, x.isFill())
	} else if x.args.has("taker") {
		sideless = query.And(sideless, query.Ne(x.args["taker"], 0))
	}
	if seq, _, found := x.findLast(ctx, sideless, x.side); found {
		x.note("fills that are neither buy nor sell are left out, such as record %d", seq)
	}
}

// noteOwnerlessFills warns of the selected fills that are left out because they have no account.
func (x *execution) noteOwnerlessFills(ctx context.Context, names accountNames) {
	if x.holdsExecutions() || names.taker == "" {
		return
	}
	isAmendment := query.Or()
	if x.amends(amendmentModes[x.args["amendments"]], x.view.Snapshots[0]) {
		isAmendment = query.Between("flags", shapes.FlagCorrect, 2*shapes.FlagBust-1)
	}
	ownerless := query.And(x.holds, query.Eq(names.taker, 0), query.Ne(x.qty, 0), query.Not(isAmendment))
	if x.hasField(names.maker) {
		ownerless = query.And(ownerless, query.Eq(names.maker, 0))
	}
	if seq, _, found := x.findLast(ctx, ownerless, x.qty); found {
		x.note("fills without an account are left out, such as record %d", seq)
	}
}

// noteFees warns of fees that may not count as the user expects.
func (x *execution) noteFees(ctx context.Context, names accountNames) {
	field := x.args["fees"]
	if field == "" {
		return
	}
	if x.hasField(names.maker) {
		x.note("the fees in %s are the taker's, and the maker has none", field)
	}
	fills := x.holds
	if x.holdsExecutions() {
		fills = query.And(fills, x.isFill())
	}
	stated, _, _ := queries.FeeFields(x.schema, field) // the query has checked it
	if seq, _, found := x.findLast(ctx, query.And(fills, stated, query.Eq(x.qty, 0)), x.qty); found {
		x.note("the fees of records without a quantity are left out, such as that of record %d", seq)
	}
	if _, _, charged := x.findLast(ctx, query.And(fills, query.Gt(field, 0)), field); charged {
		return
	}
	if _, _, found := x.findLast(ctx, query.And(fills, query.Lt(field, 0)), field); found {
		x.note("no fee in %s is positive; negative ones count as rebates, and raise the net profit; "+
			"if they are charges, give --fees=-%[1]s", field)
	}
}

// checkSigns lets the sign of qty stand for a missing side only if some quantity is negative. Otherwise
// the sides are probably in another field, or were not imported.
func (x *execution) checkSigns(ctx context.Context) error {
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
	x.note("there is no field side: a positive quantity is a purchase, and a negative one a sale")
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

// noteUnvaluedFills warns of the selected fills that positions leave out for a null.
func (x *execution) noteUnvaluedFills(ctx context.Context) {
	for _, field := range []string{x.px, x.qty} {
		if _, hasNull := x.roles().DeclaredNulls()[field]; !hasNull {
			continue
		}
		isNull := query.Not(x.known(field, query.And()))
		sized := query.Not(x.known(x.qty, query.Eq(x.qty, 0)))
		if seq, _, found := x.findLast(ctx, query.And(x.holds, x.isFill(), isNull, sized), "ts"); found {
			x.note("fills without a value in %s are left out, such as record %d", field, seq)
		}
	}
}
