package report

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"math/big"
	"slices"

	"example.com/ledger/internal/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// marketPrices value the open positions.
type marketPrices struct {
	bySymbol map[string]*big.Rat
	scale    uint8 // covers all of them, and the prices of the fills
}

var priceColumns = []inputColumn{
	{names: []string{"symbol", "sym"}, fallbacks: []string{"ticker", "instrument"}, required: true},
	{names: []string{"mark", "price", "px"}, fallbacks: []string{"settlement", "settle", "close", "last"}, required: true,
		numeric: true},
}

// readPrices reads the argument marks or marks_stream, if there is one.
func (r *positionsRun) readPrices(ctx context.Context) error {
	if !r.args.has("marks") && !r.args.has("marks_stream") {
		return nil
	}
	px, _ := r.schema.Member(r.px)
	r.prices = &marketPrices{map[string]*big.Rat{}, px.Scale}
	if r.args.has("marks_stream") {
		return r.readLastPrices(ctx)
	}
	t, err := r.readTable("marks", priceColumns)
	if err != nil {
		return err
	}
	defer t.noteRest()
	return t.each(func(row inputRow) error {
		symbol := row.text("symbol")
		if !r.hasField(r.sym) {
			symbol = r.names.symbol(query.Position{})
		}
		if noAmount.MatchString(row.text("mark")) {
			return nil
		}
		price, err := row.number("mark")
		if err != nil {
			return err
		}
		decimals, _ := price.FloatPrec()
		if decimals > worthDecimalsMax {
			return fmt.Errorf("the price has more than %d decimals", worthDecimalsMax)
		}
		if cmp.Or(r.prices.bySymbol[symbol], price).Cmp(price) != 0 {
			return fmt.Errorf("an earlier line has another price for %.60q", symbol)
		}
		r.prices.bySymbol[symbol], r.prices.scale = price, max(r.prices.scale, uint8(decimals))
		return nil
	})
}

// readLastPrices takes each symbol's latest trade up to the end of the period, after busts and corrections.
func (r *positionsRun) readLastPrices(ctx context.Context) error {
	source, v, err := r.openOther(ctx, "marks", r.args["marks_stream"])
	if err != nil {
		return err
	}
	r.surround(source, v)
	snap, end := v.Snapshots[0], r.end
	other := &execution{source: source, view: v, schema: snap.Schema(), strings: r.strings}
	px, sym := r.rolesOf(snap).Field(roles.Price), r.rolesOf(snap).Field(roles.Symbol)
	switch {
	case !other.hasField(px) || other.hasField(sym) != r.hasField(r.sym):
		return invalid("--marks: that stream needs one field with the price, and a symbol if the fills have one")
	case r.args.has("to") && v.ID != r.view.ID:
		return invalid("--marks: that stream has other sequence numbers: use --until or --day, not --to")
	}
	d, err := r.idStrings(ctx, source)
	if err != nil {
		return err
	}
	kinds := r.rolesOf(snap).Codes(roles.Kind)
	if err := other.checkCodes(ctx, query.Pred{}, roles.Kind); err != nil {
		return invalid("--marks: %v", err)
	}
	r.events = append(r.events, other.events...)
	if end.Until, err = r.args.time("until", other.schema.Unit()); err != nil {
		return err
	}
	_, to := r.bounds()
	q := r.from(v).Seqs(0, to).Where(other.before(end))
	q.OnMissing(func(gap *stream.DroppedError) { r.note("--marks may be out of date: %v", gap) })
	if r.amends(r.amendments.Mode, snap) {
		q.Amend(query.AmendmentOptions{Mode: r.amendments.Mode})
	}
	if kinds.Field.Name != "" {
		q.Where(withCode(kinds, uint8(shapes.Execute), uint8(shapes.Print), shapes.KindFilled))
	}
	if unpriced, ok := r.unpriced(snap); ok {
		q.Where(query.Not(unpriced))
	}
	if other.hasField(sym) {
		q.By(sym)
	}
	last, err := q.Run(ctx, query.Latest(px))
	if err != nil {
		return err
	}
	r.prices.scale = max(r.prices.scale, last.Columns[last.Keys].Scale)
	for i := range last.Len() {
		if last.At(i, last.Keys).IsNull() {
			continue
		}
		var p query.Position
		if last.Keys > 0 {
			p.Instrument, _ = last.At(i, 0).Uint64()
		}
		symbol := cmp.Or(string(last.AppendID(nil, i, 0)), accountNames{Dictionary: d, sym: sym}.symbol(p))
		r.prices.bySymbol[symbol] = last.At(i, last.Keys).Rat()
	}
	return nil
}

// noteMarks names the open positions without a price, and those whose price may be in other units.
func (r *positionsRun) noteMarks(list iter.Seq[query.Position]) {
	const examples = 20
	lacking, divided := map[string]bool{}, ""
	for p := range list {
		switch symbol := r.names.symbol(p); {
		case p.Quantity.Rat().Sign() == 0:
		case r.prices.bySymbol[symbol] == nil:
			lacking[symbol] = true
		case r.args.has("marks") && r.names.hasPrices(symbol, dividedPrice):
			divided = symbol
		}
	}
	if names := slices.Sorted(maps.Keys(lacking)); len(names) > 0 {
		r.note("symbols that --marks lacks have no unrealised profit: %d, such as %.60q", len(names),
			names[:min(examples, len(names))])
	}
	if divided != "" {
		r.note("the prices of bonds such as %.60q are stored per unit, so --marks needs 0.985 for 98.5", divided)
	}
}

// priceCells returns avg_px, mark and unrealised.
func (r *positionsRun) priceCells(p query.Position, decimals uint8) []string {
	var average, mark, unrealised string
	symbol, quantity := r.names.symbol(p), p.Quantity.Rat()
	if px, _ := r.schema.Member(r.px); quantity.Sign() != 0 {
		average = halfToEven(new(big.Rat).Quo(p.Cost.Rat(), quantity), px.Scale+printing.AverageDigits)
	} else {
		unrealised = exactly(quantity, decimals)
	}
	price := r.prices.bySymbol[symbol]
	if price != nil {
		mark = exactly(price, 0)
	}
	if price != nil && !p.SecondCurrency {
		profit := new(big.Rat).Mul(quantity, price)
		profit.Sub(profit, p.Cost.Rat())
		unrealised = exactly(profit.Mul(profit, r.instruments.of(symbol).worth), decimals)
	}
	return []string{average, mark, unrealised}
}
