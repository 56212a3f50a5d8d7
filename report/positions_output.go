package report

import (
	"iter"
	"math/big"
	"slices"
	"strings"

	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// positionColumns returns the columns of the result, and the key that selects a row's decimals.
func (r *positionsRun) positionColumns() ([]printing.ResultColumn, []printing.Column, error) {
	accounts := slices.DeleteFunc([]string{"account", r.taker}, func(name string) bool { return name == "" })
	columns, err := r.columns(accounts, []string{"quantity", r.qty},
		[]string{"cost", r.px, r.qty}, []string{"realised", r.px, r.qty},
		[]string{"bought", r.qty}, []string{"sold", r.qty})
	if err != nil {
		return nil, nil, err
	}
	columns[0].Text = r.names.Has(r.names.maker) && !r.args.flag("raw")
	for i := 1; i < len(columns); i++ {
		columns[i].Kind = 0 // a sum can exceed its field's kind
	}
	ofWorth, ofFeeWorth := r.instruments.decimals()
	px, money, fees := columns[2].Scale-columns[1].Scale, columns[2].Scale+ofWorth, r.feeDecimals()+ofFeeWorth
	columns[2].Scale, columns[3].Scale = money, money
	symbol, keys := r.symbolColumn()
	columns = append(slices.Insert(columns, 1, symbol...), countColumn("trades"))
	add := func(scale uint8, names ...string) {
		for _, name := range names {
			columns = append(columns, printing.ResultColumn{Name: name, Scale: scale})
		}
	}
	if r.instruments != nil {
		columns = append(columns, textColumn("currency"))
	}
	if r.args.has("fees") {
		add(fees, "fees", "open_fees")
		add(max(fees, money), "net_realised")
	}
	if r.prices != nil {
		add(px+printing.AverageDigits, "avg_px")
		add(r.prices.scale, "mark")
		add(money-px+r.prices.scale, "unrealised")
	}
	if r.showsChanges {
		add(money, "revised", "skipped")
	}
	if r.showsChanges && r.args.has("fees") {
		add(max(fees, money), "net_revised", "net_skipped")
	}
	if r.args.flag("lots") {
		columns = append(columns, countColumn("lot"), textColumn("day"), textColumn("end"))
	}
	if r.prices != nil && r.prices.showsTimes { // last, so that the released columns keep their places
		columns = append(columns, printing.ResultColumn{Name: "mark_ts", Kind: schema.I64, Time: true})
	}
	if r.prices != nil && r.prices.showsDays {
		columns = append(columns, textColumn("mark_day"))
	}
	if r.hasNotes {
		columns = append(columns, noteColumn())
	}
	return columns, keys, nil
}

// feeDecimals returns those of query.Fees.
func (x *execution) feeDecimals() uint8 {
	const least = 8
	_, decimals, _ := query.FeeFields(x.schema, x.args["fees"]) // the query has checked it
	return max(decimals, least)
}

// byLot divides a position into one for each lot. The first has the totals, so that all columns add up as before.
func byLot(p query.Position) []query.Position {
	if len(p.Lots) == 0 {
		return []query.Position{p}
	}
	zero := func(v query.Value) query.Value { return difference(v, v) }
	sign := big.NewRat(int64(p.Quantity.Rat().Sign()), 1)
	rows := make([]query.Position, len(p.Lots))
	for i, l := range p.Lots {
		row, quantity := p, new(big.Rat).Mul(l.Quantity.Rat(), sign)
		row.Quantity, _ = valueOf(quantity, p.Quantity.Scale()) // a lot has 64 bits for each factor
		row.Cost, _ = valueOf(quantity.Mul(quantity, l.Price.Rat()), p.Cost.Scale())
		if p.Fees != nil {
			row.Fees = &query.Fees{Paid: p.Fees.Paid, Realised: p.Fees.Realised, Open: p.Fees.Lots[i]}
		}
		if i > 0 {
			row.Realised, row.Bought, row.Sold, row.Trades = zero(p.Realised), zero(p.Bought), zero(p.Sold), 0
		}
		if i > 0 && p.Fees != nil {
			row.Fees.Paid, row.Fees.Realised = zero(p.Fees.Paid), zero(p.Fees.Realised)
		}
		rows[i] = row
	}
	return rows
}

// write prints the positions. Workers need them in a slice, so they are collected in batches.
func (r *positionsRun) write(p *printing.Results, list iter.Seq[query.Position]) error {
	const batchPerWorker, fewPositions = 1 << 12, 256
	workers, size := r.printers(), 16
	if workers > 1 {
		size = workers * batchPerWorker
	}
	var batch []query.Position
	flush := func() error {
		all := batch
		batch = batch[:0]
		if workers <= 1 {
			return r.writeEach(p, all, r.w)
		}
		return p.InPieces(r.w, workers, len(all),
			func(own *printing.Results, from, to int, w printing.RowWriter) error {
				return r.writeEach(own, all[from:to], w)
			})
	}
	for position := range list {
		if len(batch) == fewPositions {
			batch = slices.Grow(batch, size-len(batch))
		}
		batch = append(batch, position)
		if len(batch) < size {
			continue
		}
		if err := flush(); err != nil {
			return err
		}
	}
	return flush()
}

// writeEach prints some positions, or their lots.
func (r *positionsRun) writeEach(p *printing.Results, positions []query.Position, w printing.RowWriter) error {
	withLots, withChanges := r.args.flag("lots"), r.showsChanges
	for k := range positions {
		rows, v := positions[k:k+1], r.judge(&positions[k])
		if v.bought != nil || v.sold != nil {
			rows = []query.Position{v.withMissingFills(positions[k])}
		}
		if withLots && v.empty&(quantityCells|costCells) == 0 { // otherwise the lots are unknown too
			rows = byLot(positions[k])
		}
		for i := range rows {
			decimals := r.addCells(p, &rows[i], v.empty)
			var more []string
			if r.prices != nil {
				more = r.priceCells(rows[i], decimals, v.empty)
			}
			if withChanges {
				more = append(more, r.changeCells(rows[i], i, decimals, v.empty)...)
			}
			for _, cell := range more {
				p.Row.Text(cell)
			}
			if withLots {
				p.Row.Int(int64(i + 1))
				p.Row.Text(r.endCells[0])
				p.Row.Text(r.endCells[1])
			}
			if r.prices != nil && r.prices.showsTimes {
				r.addPriceTime(p, rows[i])
			}
			if r.prices != nil && r.prices.showsDays {
				r.addPriceDay(p, rows[i])
			}
			if r.hasNotes {
				p.Row.Text(r.doubts.cell(v.reasons...))
			}
			if err := p.End(w.Write); err != nil {
				return err
			}
		}
	}
	return nil
}

// addCells has cost and profit in money if there are instruments. It leaves out a profit that is no amount of money.
// It returns the least decimals of the row's amounts.
func (r *positionsRun) addCells(p *printing.Results, position *query.Position, empty cellSet) uint8 {
	sym := p.Code(1, position.Instrument)
	p.Begin(func(int) query.Value { return sym })
	if name, ok := r.names.makerOnly(position.Account); ok && !r.args.flag("raw") {
		p.Row.Text(name)
	} else {
		p.Cell(p.Code(0, position.Account))
	}
	if r.hasField(r.sym) {
		p.Cell(sym)
	}
	// decided reports whether the next cell, which belongs to a set, has a value. If not, decided prints it empty.
	decided := func(cells cellSet) bool {
		if empty&cells != 0 {
			p.Row.Empty()
		}
		return empty&cells == 0
	}
	if decided(quantityCells) {
		p.Cell(position.Quantity)
	}
	var held instrument
	decimals := p.Decimals(p.Row.Len(), position.Cost.Scale())
	if r.instruments != nil || position.Fees != nil {
		held = r.instruments.of(r.names.symbol(*position))
	}
	writeAmount := p.Cell
	if r.instruments != nil {
		writeAmount = func(amount query.Value) { p.Row.Text(exactly(held.money(amount), decimals)) }
	}
	if position.SecondCurrency && position.Realised.Rat().Sign() != 0 {
		empty |= profitCells
	}
	if decided(costCells) {
		writeAmount(position.Cost)
	}
	if decided(profitCells) {
		writeAmount(position.Realised)
	}
	if decided(quantityCells) {
		p.Cell(position.Bought)
	}
	if decided(quantityCells) {
		p.Cell(position.Sold)
	}
	if decided(tradesCell) {
		p.Row.Int(position.Trades)
	}
	if r.instruments != nil {
		p.Row.Text(held.currency)
	}
	if position.Fees == nil {
		return decimals
	}
	if decided(paidFeesCell) {
		p.Row.Text(exactly(held.fee(position.Fees.Paid), r.feeScale))
	}
	if decided(lotFeeCells) {
		p.Row.Text(exactly(held.fee(position.Fees.Open), r.feeScale))
	}
	if decided(lotFeeCells | profitCells) {
		net := held.money(position.Realised)
		p.Row.Text(exactly(net.Sub(net, held.fee(position.Fees.Realised)), max(decimals, r.feeScale)))
	}
	return decimals
}

// exactly returns a decimal number with all its decimals, and at least some.
func exactly(n *big.Rat, decimals uint8) string {
	needed, _ := n.FloatPrec()
	return n.FloatString(max(needed, int(decimals)))
}

// halfToEven rounds as the averages of package query do. FloatString rounds a half away from zero.
func halfToEven(n *big.Rat, decimals uint8) string {
	if needed, ends := n.FloatPrec(); ends && needed == int(decimals)+1 {
		kept, isHalf := strings.CutSuffix(n.FloatString(needed), "5")
		if isHalf && kept[len(kept)-1]%2 == 0 {
			return kept
		}
	}
	return n.FloatString(int(decimals))
}
