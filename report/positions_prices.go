package report

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"math/big"
	"slices"
	"time"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// marketPrices value the open positions.
type marketPrices struct {
	bySymbol map[string]*big.Rat
	scale    uint8 // covers all of them, and the prices of the fills

	times      map[string]priceTime // of those that have one
	refused    map[string]doubt     // why the mark that a file has for a symbol does not count
	showsTimes bool
	showsDays  bool
	goneUntil  time.Time // the latest time that a dropped price may have had
}

var priceColumns = []inputColumn{
	{names: []string{"symbol", "sym"}, fallbacks: []string{"ticker", "instrument"}, required: true},
	{names: []string{"mark", "price", "px"}, fallbacks: []string{"settlement", "settle", "close", "last"}, required: true,
		numeric: true},
	{names: []string{"markts", "ts", "timestamp", "asof", "date", "day", "time"}, advisory: true},
}

// readPrices reads the argument marks or marks_stream, if there is one.
func (r *positionsRun) readPrices(ctx context.Context) error {
	if !r.args.has("marks") && !r.args.has("marks_stream") {
		return nil
	}
	px, _ := r.schema.Member(r.px)
	r.prices = &marketPrices{bySymbol: map[string]*big.Rat{}, scale: px.Scale, times: map[string]priceTime{},
		refused: map[string]doubt{}}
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
		return r.readPriceTime(symbol, row.text("markts"))
	})
}

// readLastPrices takes each symbol's latest trade up to the end of the period, after busts and corrections.
func (r *positionsRun) readLastPrices(ctx context.Context) error {
	source, v, err := r.openOther(ctx, "marks", r.args["marks_stream"])
	if err != nil {
		return err
	}
	r.surround(source, v)
	snap, end := v.Snapshots[0], r.pricesEnd()
	other := &execution{source: source, view: v, schema: snap.Schema(), own: r.streams[v]}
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
	if err := other.own.CheckAmounts(px); err != nil {
		return err
	}
	kinds := r.rolesOf(snap).Codes(roles.Kind)
	if err := other.own.CheckCodes(ctx, query.Pred{}, roles.Kind); err != nil {
		return invalid("--marks: %s", bare(err))
	}
	until, err := r.args.time("until", other.schema.Unit())
	if err != nil {
		return err
	}
	_, to := r.bounds()
	q := r.from(v).Seqs(0, to).Where(other.before(end)).Where(other.before(cut{Until: until}))
	if end.Day != 0 {
		if next, found := r.eveningBefore(ctx, dayOf(dateOf(end.Day).AddDate(0, 0, 1))); found {
			q.Where(query.Or(other.hasDay(), query.Lt("ts", stamp(next, other.schema.Unit()))))
		}
	}
	q.OnMissing(func(*stream.DroppedError) {})
	for i, snap := range v.Snapshots {
		for _, gap := range snap.Dropped() {
			gone := instant(other.goneUntil(i, gap), other.schema.Unit())
			if r.prices.goneUntil.Before(gone) {
				r.prices.goneUntil = gone
			}
		}
	}
	if other.own.Amends(r.amendments.Mode) {
		other.own.Amended(q)
	}
	if kinds.Field.Name != "" {
		q.Where(fills.HasCode(other.roles(), roles.Kind, shapes.Execute, shapes.Print, shapes.KindFilled))
	}
	if unpriced, ok := other.own.Unpriced(); ok {
		q.Where(query.Not(unpriced))
	}
	if holdsExecutions(snap) {
		q.Where(query.Not(query.And(query.Eq(px, 0), other.own.HasMark(fixrecord.Unpriced))))
	}
	q.Where(other.own.Known(px, query.And())) // the time of a mark is that of its price
	if other.hasField(sym) {
		q.By(sym)
	}
	return r.takeLastPrices(ctx, q, other, px, accountNames{Dictionary: d, sym: sym})
}

// takeLastPrices takes the last price of each group of q, which reads the stream of other. A late report of an earlier
// trading day does not count as the last.
func (r *positionsRun) takeLastPrices(ctx context.Context, q *query.Query, other *execution, px string,
	names accountNames) error {
	aggs, dayField := []query.Agg{query.Latest(px), query.Max("ts")}, other.dayField()
	if dayField != "" {
		aggs = append(aggs, query.Latest(dayField), query.Max(dayField))
	}
	newerDays := map[string]int64{} // of the symbols whose last record is such a report
	take := func(q query.Query, ofDay int64) error {
		last, err := q.Run(ctx, aggs...)
		if err != nil {
			return err
		}
		r.prices.scale = max(r.prices.scale, last.Columns[last.Keys].Scale)
		for i := range last.Len() {
			var p query.Position
			if last.Keys > 0 {
				p.Instrument, _ = last.At(i, 0).Uint64()
			}
			symbol := cmp.Or(string(last.AppendID(nil, i, 0)), names.symbol(p))
			if last.At(i, last.Keys).IsNull() || newerDays[symbol] != ofDay {
				continue
			}
			var numbers [3]int64 // ts, its day, and the newest day
			for k := range len(aggs) - 1 {
				numbers[k], _ = last.At(i, last.Keys+1+k).Int64()
			}
			t := priceTime{at: instant(numbers[0], other.schema.Unit())}
			if isDay(numbers[1]) {
				t.day = numbers[1]
			}
			if isDay(numbers[2]) && numbers[2] > r.dayOfPrice(t) {
				newerDays[symbol] = numbers[2]
			}
			r.prices.bySymbol[symbol], r.prices.times[symbol] = last.At(i, last.Keys).Rat(), t
		}
		return nil
	}
	r.prices.showsTimes = true
	if err := take(*q, 0); err != nil {
		return err
	}
	for _, day := range slices.Compact(slices.Sorted(maps.Values(newerDays))) {
		ofDay := *q
		ofDay.OnMissing(nil) // the first run has reported them
		if err := take(*ofDay.Where(query.Eq(dayField, day)), day); err != nil {
			return err
		}
	}
	return nil
}

// reviewMarks doubts the open positions whose price is missing, or may be old or in other units.
func (r *positionsRun) reviewMarks(ctx context.Context, list iter.Seq[query.Position]) {
	if r.args.has("marks") && len(r.prices.times) > 0 {
		r.dropLaterMarks(ctx)
	}
	for p := range list {
		switch symbol := r.names.symbol(p); {
		case p.Quantity.Rat().Sign() == 0:
		case r.prices.bySymbol[symbol] == nil:
			r.withhold(positionDoubt{Account: anyCode, Symbol: p.Instrument, Cells: markCells,
				Reason: cmp.Or(r.prices.refused[symbol], "the file of --marks has no price for the symbol")})
		case r.args.has("marks") && r.names.hasPrices(symbol, dividedPrice) && isInPercent(r.prices.bySymbol[symbol], p):
			r.withhold(positionDoubt{Account: anyCode, Symbol: p.Instrument, Cells: markCells,
				Reason: "the prices of this bond are stored per unit, so --marks needs 0.985 for 98.5"})
		case r.prices.times[symbol].at.Before(r.prices.goneUntil):
			r.withhold(positionDoubt{Account: anyCode, Symbol: p.Instrument, Cells: markCells,
				Reason: "the stream of --marks has dropped records that may have a later price"})
		}
	}
	r.noteOldMarks(ctx, list)
}

// isInPercent reports whether a mark is nearer to 100 times the average price of an open position than to that price.
func isInPercent(mark *big.Rat, p query.Position) bool {
	average := new(big.Rat).Quo(p.Cost.Rat(), p.Quantity.Rat())
	return mark.Cmp(average.Mul(average, big.NewRat(10, 1))) > 0
}

// priceCells returns avg_px, mark and unrealised.
func (r *positionsRun) priceCells(p query.Position, decimals uint8, empty cellSet) []string {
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
	if empty&costCells != 0 {
		average, unrealised = "", ""
	}
	if empty&markCells != 0 {
		mark, unrealised = "", ""
	}
	return []string{average, mark, unrealised}
}
