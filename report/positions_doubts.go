package report

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"math"
	"math/big"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Positions are always the sums of the stored fills, and are saved as such, so that a report that comes late completes
// them. This file keeps what casts doubt on a position, and decides which of its cells are printed.

// A cellSet is a set of columns of a position. Saved positions have these numbers.
type cellSet uint8

const (
	quantityCells cellSet = 1 << iota // quantity, bought and sold
	tradesCell
	costCells    // cost, avg_px and unrealised
	profitCells  // realised and net_realised, and their changes
	paidFeesCell // fees
	lotFeeCells  // open_fees and net_realised
	markCells    // mark and unrealised

	feeCells   = paidFeesCell | lotFeeCells
	moneyCells = costCells | profitCells
	allCells   = quantityCells | tradesCell | moneyCells | feeCells
)

// anyCode stands for all accounts or all symbols in the key of a doubt.
const anyCode = fills.AnyCode

// A positionDoubt says which cells of a position the records do not decide.
type positionDoubt struct {
	Account uint64  `json:"account,string"`
	Symbol  uint64  `json:"symbol,string"`
	Cells   cellSet `json:"cells"`
	Reason  doubt   `json:"reason"`
	// Since is the time of the earliest record that shows the doubt. A query finds the doubt again while that is kept.
	Since int64 `json:"since,string,omitempty"`
	// IsLasting means that no later query can find the doubt again, because a statement has caused it.
	IsLasting bool `json:"lasting,omitempty"`
	// IfClosed limits the doubt to a position that has both bought and sold, or has traded against its opening.
	IfClosed bool `json:"if_closed,omitempty"`
}

// withhold adds a doubt. A position gets a row for it even if it has no fill that counts.
func (r *positionsRun) withhold(d positionDoubt) {
	const perPosition = 3 // a note cannot list thousands of records
	key := positionKey{d.Account, d.Symbol}
	isOfOneRow := d.Account != anyCode && d.Symbol != anyCode
	isExcluded := isOfOneRow && r.isSelected != nil && !r.isSelected(key)
	if isExcluded || (d.Since != 0 && r.isRestated(key, d.Since)) {
		return
	}
	known := r.doubted[key]
	isKnown := slices.ContainsFunc(known, func(k positionDoubt) bool { return k.Reason == d.Reason })
	if isKnown || len(known) >= perPosition {
		last := &known[len(known)-1]
		last.Cells, last.Since = last.Cells|d.Cells, min(last.Since, d.Since)
		last.IsLasting, last.IfClosed = last.IsLasting || d.IsLasting, last.IfClosed && d.IfClosed
		return
	}
	r.doubted[key] = append(known, d)
}

// withholdWhere adds a doubt to each position that has a record of q. The reason of d has a verb for the record's
// number, and its symbol is 0 or anyCode. A failure refuses the query.
func (r *positionsRun) withholdWhere(ctx context.Context, q *query.Query, d positionDoubt) {
	seen := map[positionKey]bool{}
	r.eachPositionOf(ctx, q, func(key positionKey, seq stream.Seq, ts int64) {
		if r.isRestated(key, ts) {
			return
		}
		key.instrument = cmp.Or(d.Symbol, key.instrument)
		if !seen[key] {
			seen[key] = true
			found := d
			found.Account, found.Symbol, found.Since = key.account, key.instrument, ts
			found.Reason = doubtf(string(d.Reason), seq)
			r.withhold(found)
		}
	})
}

// eachPositionOf visits the positions of each record of q. A failure refuses the query.
func (r *positionsRun) eachPositionOf(ctx context.Context, q *query.Query,
	visit func(key positionKey, seq stream.Seq, ts int64)) {
	fields := []string{"ts", "ts", "ts", "ts"}
	has := [...]bool{true, r.hasField(r.names.taker), r.hasField(r.names.maker), r.hasField(r.sym)}
	for i, name := range []string{"ts", r.names.taker, r.names.maker, r.sym} {
		if has[i] {
			fields[i] = name
		}
	}
	for rows, err := range q.OnMissing(func(*stream.DroppedError) {}).Rows(ctx, fields...) {
		if err != nil {
			r.refuse(err)
			return
		}
		for i, ts := range rows.Bits(0) {
			var codes [len(has)]uint64
			for column := range codes {
				if has[column] {
					codes[column] = uint64(rows.Bits(column)[i])
				}
			}
			for _, account := range r.names.parties(codes[1], codes[2]) {
				visit(positionKey{account, codes[3]}, rows.Seq(i), ts)
			}
		}
	}
}

// parties returns the accounts of the positions that a fill changes. The maker is a code of its own field, or 0.
func (n accountNames) parties(taker, maker uint64) []uint64 {
	if name, isNamed := n.Text(n.maker, maker); isNamed {
		code, isTaker := n.Number(n.taker, name)
		if !isTaker {
			code = query.MakerAccounts + maker
		}
		maker = code
	}
	switch {
	case maker == 0:
		return []uint64{taker}
	case taker == 0:
		return []uint64{maker}
	}
	return []uint64{taker, maker}
}

// counted holds for the records whose doubts this query must find: those that the positions include, unless they are
// part of saved positions that had no doubt.
func (r *positionsRun) counted() query.Pred {
	all := query.And(r.widened, r.after(r.chain[0].cut), r.before(r.end))
	if r.saved == nil || r.saved.Basis == nil || r.saved.Basis.Doubts == nil || len(r.saved.Basis.Doubts) > 0 {
		return all
	}
	if r.kept.isInUse { // it ends where the records begin, and a bound would hide the quantity of a missing fill
		return all
	}
	first := slices.Min(ends(&r.saved.Opening))
	if r.saved.End != nil && len(r.saved.End.Next) > 0 {
		first = slices.Min(r.saved.End.Next)
	}
	if len(ends(&r.saved.Opening)) < len(r.view.Snapshots) {
		first = 0
	}
	return query.And(all, query.Ge("seq", first))
}

// countedFills returns a query of the net fills among the counted records for which p holds.
func (r *positionsRun) countedFills(p query.Pred) *query.Query {
	q := r.from(r.view).Seqs(r.bounds()).Where(query.And(r.onlyFills(r.counted()), p))
	if r.holdsExecutions() {
		q.Where(r.isFill())
	}
	return r.own.Amended(q)
}

// doubtedOrdersMax limits the orders whose records a checkpoint saves because of a doubt. A later query then finds the
// doubt again, with the quantity of the missing fills. Of further orders, only the doubt is saved.
const doubtedOrdersMax = 1 << 14

// doubtOrders adds the doubts about orders whose fills disagree with their totals.
func (r *positionsRun) doubtOrders(ctx context.Context) error {
	orders, err := r.own.OrderDoubts(ctx, r.counted())
	hasOpening := r.beginsWithStatement()
	isByAccount := r.names.taker == r.roles().Field(roles.Account) && !r.hasField(r.names.maker)
	r.missingFills = map[positionKey][2]*big.Rat{}
	for _, o := range orders {
		if o.MayPrecede && hasOpening {
			continue
		}
		d := positionDoubt{Account: o.Account, Symbol: o.Symbol, Cells: allCells, Reason: doubt(o.Note()), Since: o.From}
		if r.end.Until != nil && o.To >= *r.end.Until { // the order is saved too, so the missing fill may yet end this
			d.Since = math.MaxInt64
		}
		isWhole := isByAccount || r.names.taker == ""
		if r.names.taker == "" {
			d.Account = 0
		} else if !isByAccount {
			d.Account = anyCode
		}
		if until, ok := r.restated[positionKey{d.Account, d.Symbol}]; ok {
			if o.To < until {
				continue
			}
			d.Since = max(d.Since, until)
		}
		if r.keptCut() != nil && len(r.doubtedOrders) < doubtedOrdersMax {
			r.doubtedOrders = append(r.doubtedOrders, o)
			continue
		}
		hasSide := o.Side <= shapes.Sell && r.hasField(r.side)
		if isWhole && hasSide && !o.Lacking.IsNull() && !r.hasPeriod() && !r.args.flag("lots") {
			key := positionKey{d.Account, d.Symbol}
			missing := r.missingFills[key]
			missing[o.Side] = new(big.Rat).Add(cmp.Or(missing[o.Side], new(big.Rat)), o.Lacking.Rat())
			d.Cells, r.missingFills[key] = allCells&^quantityCells, missing
		}
		r.withhold(d)
	}
	return err
}

// doubtAmendments adds the doubts about busts and corrections. A later query does not read those records again.
func (r *positionsRun) doubtAmendments() {
	for _, d := range r.amendments.Take() {
		if d.AnySymbol {
			d.Symbol = anyCode
		}
		r.withhold(positionDoubt{Account: anyCode, Symbol: d.Symbol, Cells: allCells, Reason: doubt(d.Cause),
			IsLasting: true})
	}
}

// doubtStatement doubts the positions in the symbol of an amendment whose fill a statement stands for.
func (r *positionsRun) doubtStatement(a query.Amendment) {
	symbol, isUnknown := r.amendments.SymbolOf(a)
	if isUnknown {
		symbol = anyCode
	}
	r.withhold(positionDoubt{Account: anyCode, Symbol: symbol, Cells: allCells, IsLasting: true,
		Reason: doubtf("record %d amends a fill from before --opening, which may not reflect that", a.Seq)})
}

// keepSavedDoubts adds the doubts of the opening that this query cannot find again.
func (r *positionsRun) keepSavedDoubts() {
	if r.saved == nil || r.saved.Basis == nil {
		return
	}
	goneUntil, hasGaps := int64(math.MinInt64), false
	for i, snap := range r.view.Snapshots {
		for _, gap := range snap.Dropped() {
			goneUntil, hasGaps = max(goneUntil, r.goneUntil(i, gap)), true
		}
	}
	for _, d := range r.saved.Basis.Doubts {
		if d.IsLasting || (hasGaps && d.Since <= goneUntil) {
			r.withhold(d)
		}
	}
}

// doubtsToSave returns a list that is not nil. A doubt about the lots of a statement ends when its position is flat.
func (r *positionsRun) doubtsToSave(list iter.Seq[query.Position]) []positionDoubt {
	saved, kept := []positionDoubt{}, maps.Clone(r.doubted)
	for p := range list {
		if known := kept[keyOf(p)]; known != nil && p.Quantity.Rat().Sign() == 0 {
			kept[keyOf(p)] = slices.DeleteFunc(slices.Clone(known), func(d positionDoubt) bool {
				return d.IsLasting && d.Cells&quantityCells == 0
			})
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(kept), compareKeys) {
		for _, d := range kept[key] {
			if key.account == anyCode && d.Cells&tradesCell == 0 { // each query judges its symbols again
				continue
			}
			if d.Cells&tradesCell != 0 { // the quantity of missing fills is not saved
				d.Cells = allCells
			}
			saved = append(saved, d)
		}
	}
	return saved
}

// withDoubted adds a flat position for each doubt that has none.
func (r *positionsRun) withDoubted(list iter.Seq[query.Position]) iter.Seq[query.Position] {
	var keys []positionKey
	for key, doubts := range r.doubted {
		changesQuantity := slices.ContainsFunc(doubts, func(d positionDoubt) bool { return d.Cells&tradesCell != 0 })
		if changesQuantity && key.account != anyCode && key.instrument != anyCode {
			keys = append(keys, key)
		}
	}
	if keys == nil {
		return list
	}
	slices.SortFunc(keys, compareKeys)
	return func(yield func(query.Position) bool) {
		rest := keys
		for p := range list {
			for ; len(rest) > 0 && compareKeys(rest[0], keyOf(p)) <= 0; rest = rest[1:] {
				if rest[0] != keyOf(p) && !yield(r.flatPosition(rest[0])) {
					return
				}
			}
			if !yield(p) {
				return
			}
		}
		for _, key := range rest {
			if !yield(r.flatPosition(key)) {
				return
			}
		}
	}
}

func (r *positionsRun) flatPosition(key positionKey) query.Position {
	px, _ := r.schema.Member(r.px)
	qty, _ := r.schema.Member(r.qty)
	quantity, _ := valueOf(new(big.Rat), qty.Scale)
	money, _ := valueOf(new(big.Rat), px.Scale+qty.Scale)
	p := query.Position{Account: key.account, Instrument: key.instrument, Quantity: quantity, Bought: quantity,
		Sold: quantity, Cost: money, Realised: money}
	if r.args.has("fees") {
		p.Fees = &query.Fees{Paid: money, Open: money, Realised: money}
	}
	return p
}

// A verdict says how a position is printed.
type verdict struct {
	empty        cellSet
	reasons      []doubt
	bought, sold *big.Rat // by missing fills; nil for none
}

// judge returns the verdict on a position. Several workers may call it at once.
func (r *positionsRun) judge(p *query.Position) (v verdict) {
	if len(r.doubted) == 0 {
		return v
	}
	for _, key := range [...]positionKey{keyOf(*p), {anyCode, p.Instrument}, {p.Account, anyCode}, {anyCode, anyCode}} {
		for _, d := range r.doubted[key] {
			cells := r.printedCells(*p, d)
			if cells == 0 {
				continue
			}
			v.empty, v.reasons = v.empty|cells, append(v.reasons, d.Reason)
		}
	}
	missing := r.missingFills[keyOf(*p)]
	v.bought, v.sold = missing[shapes.Buy], missing[shapes.Sell]
	return v
}

// printedCells returns those cells of a doubt that the row of a position has, and that the doubt leaves undecided.
func (r *positionsRun) printedCells(p query.Position, d positionDoubt) cellSet {
	quantity, bought, sold := p.Quantity.Rat(), p.Bought.Rat(), p.Sold.Rat()
	cells := d.Cells
	if quantity.Sign() == 0 && cells&tradesCell == 0 { // a flat position has no cost, and needs no mark
		cells &^= costCells | markCells
	}
	if d.IfClosed {
		opened := new(big.Rat).Sub(quantity, bought)
		opened.Add(opened, sold)
		wasLong, wasShort := opened.Sign() > 0 || bought.Sign() > 0, opened.Sign() < 0 || sold.Sign() > 0
		if !wasLong || !wasShort {
			return 0
		}
	}
	if !r.args.has("fees") {
		cells &^= feeCells
	}
	if r.prices == nil {
		cells &^= markCells
	}
	return cells
}

// hasDoubts reports whether the result needs the column note.
func (r *positionsRun) hasDoubts(list iter.Seq[query.Position]) bool {
	if len(r.doubted) == 0 {
		return false
	}
	for p := range list {
		if r.judge(&p).empty != 0 {
			return true
		}
	}
	return false
}

// withMissingFills adds the quantities that only the totals of orders show.
func (v verdict) withMissingFills(p query.Position) query.Position {
	plus := func(value query.Value, more *big.Rat, sign int64) query.Value {
		if more == nil {
			return value
		}
		sum := new(big.Rat).Mul(more, big.NewRat(sign, 1))
		value, _ = valueOf(sum.Add(sum, value.Rat()), value.Scale()) // sums of quantities are far from its limit
		return value
	}
	p.Quantity = plus(plus(p.Quantity, v.bought, 1), v.sold, -1)
	p.Bought, p.Sold = plus(p.Bought, v.bought, 1), plus(p.Sold, v.sold, 1)
	return p
}
