package report

import (
	"errors"
	"fmt"
	"math/big"
	"strconv"
	"strings"

	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// isStatement reports whether the argument opening is a custodian's CSV, and not the JSON of the argument save.
func (a Args) isStatement() bool {
	text := strings.TrimLeft(a["opening"], " \t\r\n\ufeff")
	return strings.ContainsAny(text, ",;|\t") && !strings.HasPrefix(text, "{")
}

// A statement turns the rows of a custodian's CSV into opening positions. Each row is a lot.
type statement struct {
	x           *execution
	names       accountNames // a draft, which gives codes to the names that have no fill yet
	instruments instruments
	filter      *query.Filter
	px, qty     uint8 // decimals

	opening query.Opening
	places  map[[2]uint64]int // in opening.Positions, by account and symbol
	unknown []string
}

// readStatement returns the positions of the argument opening, which hold before the first selected fill.
func (x *execution) readStatement(names accountNames, all instruments) (*query.Opening, error) {
	filter, err := query.NewFilter(x.schema, x.holds)
	if err != nil {
		return nil, err
	}
	px, _ := x.schema.Member("px")
	qty, _ := x.schema.Member("qty")
	s := &statement{x: x, names: names, instruments: all, filter: filter, px: px.Scale, qty: qty.Scale,
		places: map[[2]uint64]int{}}
	s.opening.Seqs = make([]stream.Seq, len(x.view.Snapshots))
	err = x.readTable("opening", []inputColumn{
		{names: []string{"account", "acct"}, required: true},
		{names: []string{"symbol", "sym"}, required: x.hasField("sym")},
		{names: []string{"quantity", "qty"}, required: true},
		{names: []string{"cost", "costbasis", "totalcost"}, required: true},
	}, s.add)
	if len(s.unknown) > 0 {
		x.note("names in --opening that no record has: %d, such as %.60q", len(s.unknown), s.unknown[0])
	}
	return &s.opening, err
}

func (s *statement) add(t *inputTable) error {
	record := make([]byte, s.x.schema.Width())
	account, err := s.code(record, s.names.taker, t.text("account"))
	if err != nil {
		return fmt.Errorf("account: %w", err)
	}
	symbol, err := s.code(record, "sym", t.text("symbol"))
	if err != nil {
		return fmt.Errorf("symbol: %w", err)
	}
	quantity, cost, err := s.amounts(t)
	if err != nil || quantity.Sign() == 0 || !queries.MayHold(s.filter, record, s.names.taker, "sym") {
		return err
	}
	key := [2]uint64{account, symbol}
	if _, ok := s.places[key]; !ok {
		s.places[key] = len(s.opening.Positions)
		zero := query.WholeValue(0)
		s.opening.Positions = append(s.opening.Positions, query.Position{Account: account, Instrument: symbol,
			Quantity: zero, Cost: zero, Realised: zero, Bought: zero, Sold: zero})
	}
	return s.addLot(&s.opening.Positions[s.places[key]], quantity, cost)
}

// code returns the value of a field that stands for a name, and stores it in record.
func (s *statement) code(record []byte, field, name string) (code uint64, err error) {
	index, ok := s.x.schema.Index(field)
	code, known := s.names.Number(field, name)
	number, notNumber := strconv.ParseUint(name, 10, 64)
	switch {
	case !ok && name != "":
		return 0, fmt.Errorf("the stream has no field %s that can hold it", field)
	case !ok, known:
	case field != "sym" && s.x.holdsExecutions() && (name == "" || name == "0"):
		code = 0
	case name == "":
		return 0, errors.New("it is empty")
	case s.names.Len(field) == 0 && notNumber == nil:
		code = number
	default:
		if code, err = s.newCode(field, name); err != nil {
			return 0, err
		}
	}
	if !ok || code > query.MakerAccounts && notNumber != nil {
		return code, nil
	}
	return code, s.x.schema.PutUint(record, index, code)
}

// newCode returns a code for a name that the field lacks. It holds only for this query.
func (s *statement) newCode(field, name string) (uint64, error) {
	if code, ok := s.names.Number(s.names.maker, name); ok && field != "sym" {
		return query.MakerAccounts + code, nil
	}
	if s.x.args.flag("save") || s.x.args.flag("raw") {
		return 0, fmt.Errorf("no record has %.60q, so it has no code for --save or --raw-values; "+
			"keep the printed CSV as the next --opening", name)
	}
	if _, _, taken := s.x.findLast(s.x.scan, query.Gt(field, s.names.Len(field)), field); taken {
		return 0, fmt.Errorf("%.60q is a name, and the field %s holds numbers", name, field)
	}
	s.unknown = append(s.unknown, name)
	return s.names.Assign(field, name)
}

// amounts returns a row's quantity, and its cost as price times quantity.
func (s *statement) amounts(t *inputTable) (quantity, cost *big.Rat, err error) {
	if quantity, err = t.number("quantity"); err != nil {
		return nil, nil, err
	}
	if cost, err = t.number("cost"); err != nil {
		return nil, nil, err
	}
	if quantity == nil || cost == nil {
		return nil, nil, errors.New("the quantity or the cost is empty")
	}
	if decimals, _ := quantity.FloatPrec(); decimals > int(s.qty) {
		return nil, nil, fmt.Errorf("the quantity has more decimals than qty, which has %d", s.qty)
	}
	switch {
	case quantity.Sign() == 0 && cost.Sign() != 0:
		return nil, nil, errors.New("there is a cost without a quantity")
	case quantity.Sign() < 0 && cost.Sign() > 0: // many statements give the proceeds of a short sale without a sign
		cost.Neg(cost)
	case quantity.Sign() > 0 && cost.Sign() < 0:
		s.x.note("--opening: the cost of %.60q is negative, so it counts as bought below the price 0", t.text("symbol"))
	}
	// A division by the multiplier may not end. Rounding it must not show in the decimals that the cost has.
	worth := s.instruments.of(t.text("symbol")).worth
	rounded, err := valueOf(new(big.Rat).Quo(cost, worth), s.px+s.qty)
	if err != nil {
		return nil, nil, err
	}
	decimals, _ := cost.FloatPrec()
	decimals = max(decimals, 2)
	if new(big.Rat).Mul(rounded.Rat(), worth).FloatString(decimals) != cost.FloatString(decimals) {
		return nil, nil, fmt.Errorf("the cost needs more decimals than px and qty, which have %d together", s.px+s.qty)
	}
	return quantity, rounded.Rat(), nil
}

// addLot adds a row to its position. Its average price may need more decimals than px has. It then becomes two lots
// at neighbouring prices, which have its exact cost together.
func (s *statement) addLot(p *query.Position, quantity, cost *big.Rat) (err error) {
	if p.Quantity.Rat().Sign() == -quantity.Sign() {
		return errors.New("an earlier line has the opposite position")
	}
	units, total := unitsOf(quantity, s.qty), unitsOf(cost, s.px+s.qty)
	if units.Sign() < 0 {
		units.Neg(units)
		total.Neg(total)
	}
	price, dearer := new(big.Int).DivMod(total, units, new(big.Int))
	if !units.IsInt64() || price.BitLen() > 62 {
		return errors.New("the quantity or the price is too large")
	}
	for i, n := range []int64{units.Int64() - dearer.Int64(), dearer.Int64()} {
		if n > 0 {
			p.Lots = append(p.Lots, query.Lot{Price: decimal(price.Int64()+int64(i), s.px), Quantity: decimal(n, s.qty)})
		}
	}
	if p.Quantity, err = valueOf(quantity.Add(quantity, p.Quantity.Rat()), s.qty); err != nil {
		return err
	}
	p.Cost, err = valueOf(cost.Add(cost, p.Cost.Rat()), s.px+s.qty)
	return err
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
