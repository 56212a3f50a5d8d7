package report

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// opening returns the positions of a statement for which a condition holds. They hold before the first selected fill.
func (s *statement) opening(selected *query.Filter) (*query.Opening, error) {
	positions := s.byPosition()
	for i, lots := range positions {
		var err error
		if positions[i], err = s.withoutSummary(lots); err != nil {
			return nil, err
		}
	}
	s.sortLots(positions)
	o := &query.Opening{Seqs: make([]stream.Seq, len(s.x.view.Snapshots))}
	for _, lots := range positions {
		zero := query.WholeValue(0)
		p := query.Position{Account: lots[0].account, Instrument: lots[0].symbol,
			Quantity: zero, Cost: zero, Realised: zero, Bought: zero, Sold: zero, Fees: &query.Fees{Open: zero}}
		for _, l := range lots {
			if err := s.addLot(&p, l); err != nil {
				return nil, s.errorAt(l.row.line, err)
			}
		}
		if selected.MayHold(lots[0].record, s.names.taker, s.x.sym) {
			o.Positions = append(o.Positions, p)
		}
	}
	if s.printed {
		s.noteRest(slices.Concat(printedColumns, derivedColumns)...)
	} else {
		s.noteRest()
	}
	return o, nil
}

// lotDateFormats are the readings of a column of dates. 01/02/26 has several, which need only agree in the order.
var lotDateFormats = []string{"mdy", "dmy", "%m/%d/%y", "%d/%m/%y", "%y/%m/%d", "%d.%m.%y", "%d-%b-%y"}

var commaBeforeTime = lazyregexp.New(`[,;] ?(\d\d?:)`)

// lotKeys are one reading of the column that orders the lots, by line. A cell that it cannot read has no key.
type lotKeys map[int]int64

// sortLots puts the lots of each position in the order of their dates, or of their printed numbers. Where those do not
// show the order, the profit of closing a lot is in doubt.
func (s *statement) sortLots(positions [][]statementLot) {
	column := "lotdate"
	var readings []lotKeys
	switch {
	case s.has(column):
		readings = s.readDates(column)
	case s.printed && s.has("lot"):
		column = "lot"
		readings = append(readings, s.readKeys(column, func(text string) (int64, error) {
			return strconv.ParseInt(text, 10, 64)
		}))
	default:
		return
	}
	most := len(slices.MaxFunc(readings, func(a, b lotKeys) int { return len(a) - len(b) }))
	readings = slices.DeleteFunc(readings, func(keys lotKeys) bool { return len(keys) < most })
	for _, lots := range positions {
		if err := sortByAll(lots, readings, column); err != nil {
			s.withhold(lots[0], positionDoubt{Cells: moneyCells, IfClosed: true,
				Reason: doubtf("the order of the lots is unknown: %v; write the dates as in 2026-10-12", err)})
		}
	}
}

// withhold keeps a doubt about the position of a lot.
func (s *statement) withhold(l statementLot, d positionDoubt) {
	d.Account, d.Symbol, d.IsLasting = l.account, l.symbol, true
	s.doubts = append(s.doubts, d)
}

// readDates returns a column in milliseconds, by each of lotDateFormats.
func (s *statement) readDates(column string) (readings []lotKeys) {
	options := walltime.Options{Unit: schema.Millisecond, Round: true}
	for _, format := range lotDateFormats {
		reader, _ := walltime.NewReader(walltime.Must(format), options) // both are valid
		readings = append(readings, s.readKeys(column, func(text string) (int64, error) {
			return reader.Read(commaBeforeTime.ReplaceAllString(text, " $1"), "")
		}))
	}
	return readings
}

func (s *statement) readKeys(column string, parse func(string) (int64, error)) lotKeys {
	keys := lotKeys{}
	for _, l := range s.lots {
		if key, err := parse(l.row.text(column)); err == nil {
			keys[l.row.line] = key
		}
	}
	return keys
}

// sortByAll sorts the lots of a position, or returns why the readings give no single order.
func sortByAll(lots []statementLot, readings []lotKeys, column string) error {
	if len(lots) == 1 {
		return nil
	}
	var agreed []statementLot
	for _, keys := range readings {
		for _, l := range lots {
			if _, ok := keys[l.row.line]; !ok {
				return fmt.Errorf("%.40q on line %d is not understood", l.row.text(column), l.row.line)
			}
		}
		sorted := keys.sorted(lots)
		sameLine := func(a, b statementLot) bool { return a.row.line == b.row.line }
		if agreed != nil && !slices.EqualFunc(agreed, sorted, sameLine) {
			return fmt.Errorf("%.40q on line %d may begin with the day or the month", lots[0].row.text(column),
				lots[0].row.line)
		}
		agreed = sorted
	}
	copy(lots, agreed)
	return nil
}

func (keys lotKeys) sorted(lots []statementLot) []statementLot {
	lots = slices.Clone(lots)
	if keys[lots[0].row.line] > keys[lots[len(lots)-1].row.line] { // then those of one date are newest first too
		slices.Reverse(lots)
	}
	slices.SortStableFunc(lots, func(a, b statementLot) int { return cmp.Compare(keys[a.row.line], keys[b.row.line]) })
	return lots
}

// addLot adds a row to its position. Its average price may need more decimals than px has. It then becomes two lots
// at neighbouring prices, which have its exact cost together.
func (s *statement) addLot(p *query.Position, l statementLot) error {
	if p.Quantity.Rat().Sign() == -l.quantity.Sign() {
		return errors.New("another line has the opposite position")
	}
	cost, err := s.unitCost(l)
	if err != nil {
		return err
	}
	if conflict := s.instruments.of(l.row.text("symbol")).conflict; conflict != "" { // --save must keep this doubt
		s.withhold(l, positionDoubt{Cells: moneyCells,
			Reason: doubtf("the cost on line %d of --opening needs its symbol's line in --instruments", l.row.line)})
	}
	units, total := unitsOf(l.quantity, s.qty), unitsOf(cost.Rat(), s.px+s.qty)
	if units.Sign() < 0 {
		units.Neg(units)
		total.Neg(total)
	}
	price, dearer := new(big.Int).DivMod(total, units, new(big.Int))
	if !units.IsInt64() || price.BitLen() > 62 {
		return errors.New("the quantity or the price is too large")
	}
	feeDecimals := s.x.feeDecimals()
	fee, err := valueOf(new(big.Rat).Quo(l.fee, s.instruments.of(l.row.text("symbol")).feeWorth()), feeDecimals)
	if err != nil {
		return err
	}
	left := units.Int64()
	for i, n := range []int64{left - dearer.Int64(), dearer.Int64()} {
		if n == 0 {
			continue
		}
		share, _ := valueOf(new(big.Rat).Mul(fee.Rat(), big.NewRat(n, left)), feeDecimals) // it is at most the fee
		fee, left = difference(fee, share), left-n
		p.Lots = append(p.Lots, query.Lot{Price: decimal(price.Int64()+int64(i), s.px), Quantity: decimal(n, s.qty)})
		p.Fees.Lots = append(p.Fees.Lots, share)
		if p.Fees.Open, err = sum(p.Fees.Open, share.Rat(), feeDecimals); err != nil {
			return err
		}
	}
	if p.Quantity, err = sum(p.Quantity, l.quantity, s.qty); err != nil {
		return err
	}
	p.Cost, err = sum(p.Cost, cost.Rat(), s.px+s.qty)
	return err
}

func sum(a query.Value, b *big.Rat, decimals uint8) (query.Value, error) {
	return valueOf(new(big.Rat).Add(a.Rat(), b), decimals)
}

// unitsOf returns a number that has at most so many decimals, as it is stored.
func unitsOf(n *big.Rat, decimals uint8) *big.Int {
	units := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(decimals)), nil)
	units.Mul(units, n.Num())
	return units.Quo(units, n.Denom())
}

// decimal is the inverse of unitsOf.
func decimal(units int64, decimals uint8) query.Value {
	v, _ := query.ParseValue(string(schema.AppendDecimal(nil, units, decimals))) // it reads all that this writes
	return v
}
