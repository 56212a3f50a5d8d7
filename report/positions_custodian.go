package report

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
)

// This file reads the rows of a custodian's statement, each of which is a lot. positions_lots.go adds them up.

// isStatement reports whether the argument opening is a custodian's CSV, and not the JSON of the argument save.
func (a Args) isStatement() bool {
	text := strings.TrimLeft(a["opening"], " \t\r\n\ufeff")
	return strings.ContainsAny(text, ",;|\t") && !strings.HasPrefix(text, "{")
}

// A statement is a custodian's CSV, or the printed result of an earlier query.
type statement struct {
	*inputTable
	names       *draftNames
	instruments instruments // nil if the costs are price times quantity
	px, qty     uint8       // decimals
	printed     bool        // Ledger has written it, so its signs mean what they say
	lots        []statementLot
	listed      []positionKey // of each row, also of one without a quantity
	doubts      []positionDoubt
	boundary    *printedBoundary // nil unless the argument lots has printed it
	day         int64            // with which it ends; 0 if it holds at the start of the period
}

// A statementLot is a row of a statement.
type statementLot struct {
	row                 inputRow
	account, symbol     uint64
	record              []byte // has the account and the symbol, for the query's condition
	quantity, cost, fee *big.Rat
}

func statementColumns(hasSymbol bool) []inputColumn {
	return []inputColumn{
		{names: []string{"quantity", "qty"}, required: true, numeric: true,
			fallbacks: []string{"qty(quantity)", "shares", "units"}},
		{names: []string{"cost", "costbasis", "totalcost"}, required: true, numeric: true,
			fallbacks: []string{"costbasistotal", "totalcostbasis", "bookcost"}},
		{names: []string{"account", "acct", "accountid", "accountnumber"}},
		{names: []string{"symbol", "sym"}, required: hasSymbol},
		{names: []string{"direction", "longshort", "ls", "side", "positiontype", "buysell"}},
		{names: []string{"lotdate", "opendate", "dateacquired", "acquired", "acquisitiondate", "purchasedate",
			"opened", "tradedate", "date"}, advisory: true, fallbacks: []string{"opendatetime", "open"}},
		{names: []string{"openfees"}, numeric: true},
		{names: []string{"asof", "asofdate", "statementdate", "reportdate", "positiondate", "businessdate"}, advisory: true},
		{names: []string{"lot"}, advisory: true},
		{names: []string{"day"}, advisory: true},
		{names: []string{"end"}, advisory: true},
		{names: []string{"currency"}, advisory: true},
	}
}

// The printed result has printedColumns, and perhaps derivedColumns. Neither says anything about what is open.
var (
	printedColumns = []string{"realised", "bought", "sold", "trades"}
	derivedColumns = []string{"currency", "fees", "openfees", "netrealised", "lot", "avgpx", "mark", "unrealised",
		"markts", "revised", "skipped", "netrevised", "netskipped"}
)

// readStatement reads the argument opening, and gives codes to its names.
func (x *execution) readStatement(names *draftNames, all instruments) (*statement, error) {
	columns := statementColumns(x.hasField(x.sym))
	if err := mapColumns(columns, x.args["map"]); err != nil {
		return nil, err
	}
	t, err := x.readTable("opening", columns)
	if err != nil {
		return nil, err
	}
	px, _ := x.schema.Member(x.px)
	qty, _ := x.schema.Member(x.qty)
	s := &statement{inputTable: t, names: names, instruments: all, px: px.Scale, qty: qty.Scale}
	s.printed = !slices.ContainsFunc(printedColumns, func(name string) bool { return !slices.Contains(t.header, name) })
	if err := s.checkColumns(); err != nil {
		return nil, err
	}
	if err := s.readBoundary(); err != nil {
		return nil, err
	}
	s.checkDirections()
	if err := t.each(s.add); err != nil {
		return nil, err
	}
	s.settleSigns()
	s.doubtLots()
	if err := s.checkSeveralDates(); err != nil {
		return nil, err
	}
	if err := s.checkSpellings(); err != nil {
		return nil, err
	}
	if len(t.rows) == 0 {
		x.note("--opening has no rows, so positions start flat")
	}
	lacksAccount := func(l statementLot) bool { return s.has("account") && l.row.text("account") == "" }
	if i := slices.IndexFunc(s.lots, lacksAccount); i >= 0 {
		x.note("--opening: rows without an account count for account 0, as on line %d", s.lots[i].row.line)
	}
	if len(names.added) > 0 {
		x.note("names in --opening that no record has: %d, such as %.60q", len(names.added), names.added[0].Text)
	}
	return s, nil
}

// checkSpellings refuses a name that no record has, if the stream has that name in another spelling. The fills in BRK.B
// would not close a position in BRK B. A statement that has both spellings tells them apart.
func (s *statement) checkSpellings() error {
	added := map[string]map[string]string{} // by field and by bare spelling
	for _, name := range s.names.added {
		if added[name.Field] == nil {
			added[name.Field] = map[string]string{}
		}
		added[name.Field][bareSpelling(name.Text)] = name.Text
	}
	for _, field := range slices.Sorted(maps.Keys(added)) {
		column := "account"
		if field == s.names.sym {
			column = "symbol"
		}
		for code := range uint64(s.names.Len(field)) {
			stored, _ := s.names.Text(field, code+1)
			name := added[field][bareSpelling(stored)]
			isListed := func(r inputRow) bool { return r.text(column) == stored }
			if name != "" && name != stored && !slices.ContainsFunc(s.rows, isListed) {
				return invalid("--opening has the %s %.60q, and the stream has %.60q; if they are the same, write it as "+
					"the stream does; otherwise add a row for %[3].60q with the quantity 0 and the cost 0", column, name, stored)
			}
		}
	}
	return nil
}

// decimalPoint matches the point of a number, such as a strike, which is no matter of spelling.
var decimalPoint = lazyregexp.New(`(\d)\.(\d)`)

// bareSpelling returns the letters and digits of a name, in lower case.
func bareSpelling(name string) string {
	return roles.Fold(decimalPoint.ReplaceAllString(name, "${1}point${2}"))
}

func (s *statement) checkColumns() error {
	args := s.x.args
	switch {
	case !s.has("account") && !args.has("opening_account") && s.x.taker != "":
		return invalid("--opening: the header has no column account; name the account with --opening-account")
	case s.has("account") && args.has("opening_account"):
		return invalid("--opening has a column of accounts: leave out --opening-account")
	case s.printed && s.has("currency") && s.instruments == nil:
		return invalid("--opening was printed in money: give the same --instruments")
	}
	if s.printed && !s.has("currency") {
		s.instruments = nil
	}
	return nil
}

// doubtLots adds the doubts about what the columns do not tell of the lots.
func (s *statement) doubtLots() {
	lacksLots := s.printed && !s.has("lot") && s.x.args["method"] != "average"
	lacksFees := s.x.args.has("fees") && !s.has("openfees")
	for _, l := range s.lots {
		if lacksLots {
			s.withhold(l, positionDoubt{Cells: moneyCells, IfClosed: true,
				Reason: "the file of --opening was printed without --lots, so the prices of its lots are unknown"})
		}
		if lacksFees {
			s.withhold(l, positionDoubt{Cells: lotFeeCells,
				Reason: "the file of --opening has no column open_fees; " +
					"add it, with 0 where the cost includes the fees"})
		}
	}
}

// hasPlainDate reports whether a column is named only "date". It may be the date of the statement, or of a lot.
func (s *statement) hasPlainDate() bool {
	place, ok := s.places["lotdate"]
	isMapped := slices.Contains(s.columns[0].taken, "date")
	return ok && !isMapped && plainName(s.header[place]) == "date"
}

func (s *statement) checkSeveralDates() error {
	if !s.hasPlainDate() {
		return nil
	}
	place := s.places["lotdate"]
	differs := func(l statementLot) bool { return l.row.cells[place] != s.lots[0].row.cells[place] }
	if slices.ContainsFunc(s.lots, differs) {
		return invalid("--opening has several values in the column date; if those are the dates of lots, give " +
			"--map lot_date=date; if the file has the statements of several days, keep only one")
	}
	return nil
}

var (
	totalLabel = lazyregexp.New(`(?i)^(.+ )?(sub-?)?(totals?|summe|gesamt(summe)?):?$|^(sub-?)?totals? (for|of) `)
	totalWord  = lazyregexp.New(`(?i)total|\bsum|gesamt`)
)

// isTotal reports whether a row adds up others. A name that records have is never the label of a total.
func (s *statement) isTotal(r inputRow) bool {
	account, symbol := r.text("account"), r.text("symbol")
	if s.has("symbol") && symbol == "" {
		return account == "" || slices.ContainsFunc(r.cells, totalWord.MatchString)
	}
	isLabel := func(field, name string) bool {
		_, known := s.names.Number(field, name)
		return !known && totalLabel.MatchString(name)
	}
	return isLabel(s.names.taker, account) || isLabel(s.x.sym, symbol)
}

func (s *statement) add(r inputRow) (err error) {
	if s.isTotal(r) || s.isCash(r) {
		s.skipped = append(s.skipped, r.line)
		return nil
	}
	l := statementLot{row: r, record: make([]byte, s.x.schema.Width()), fee: new(big.Rat)}
	account := cmp.Or(r.text("account"), composer{}.Composed(s.x.args["opening_account"]))
	if l.account, err = s.names.code(l.record, s.names.taker, account); err != nil {
		return fmt.Errorf("account: %w", err)
	}
	if l.symbol, err = s.names.code(l.record, s.x.sym, r.text("symbol")); err != nil {
		return fmt.Errorf("symbol: %w", err)
	}
	if err := s.readAmounts(&l); err != nil {
		return err
	}
	s.listed = append(s.listed, positionKey{l.account, l.symbol})
	if l.quantity.Sign() != 0 {
		s.lots = append(s.lots, l)
	}
	return nil
}

func (s *statement) readAmounts(l *statementLot) (err error) {
	if l.quantity, err = l.row.number("quantity"); err != nil {
		return err
	}
	if l.cost, err = l.row.number("cost"); err != nil {
		return err
	}
	if l.quantity == nil || l.cost == nil {
		return errors.New("the quantity or the cost is empty")
	}
	if decimals, _ := l.quantity.FloatPrec(); decimals > int(s.qty) {
		return fmt.Errorf("the quantity has more decimals than qty, which has %d", s.qty)
	}
	if l.quantity.Sign() == 0 && l.cost.Sign() != 0 {
		return errors.New("there is a cost without a quantity")
	}
	if s.x.args.has("fees") {
		fee, err := l.row.number("openfees")
		if err != nil {
			return err
		}
		l.fee = cmp.Or(fee, l.fee)
	}
	return l.applyDirection()
}

// directionOf returns 1 for long, -1 for short, and 0 for a word that leaves the sign to the quantity.
func directionOf(text string) (sign int, known bool) {
	switch cmp.Or(roles.PlainWord(roles.Side, text), strings.ToLower(text)) {
	case "buy", "long", "l":
		return 1, true
	case "sell", "short sale":
		return -1, true
	case "", "flat", "cash", "margin":
		return 0, true
	}
	return 0, false
}

// checkDirections leaves a column unused if no row has a direction in it. A "position type" may be the asset class.
func (s *statement) checkDirections() {
	place, ok := s.places["direction"]
	hasDirection := func(r inputRow) bool {
		sign, _ := directionOf(r.cells[place])
		return sign != 0
	}
	if ok && !slices.ContainsFunc(s.rows, hasDirection) {
		delete(s.places, "direction")
	}
}

// applyDirection gives the quantity the sign that a column of directions states.
func (l *statementLot) applyDirection() error {
	direction := l.row.text("direction")
	switch sign, known := directionOf(direction); {
	case !known:
		return fmt.Errorf("the direction %.40q is neither long nor short", direction)
	case sign > 0 && l.quantity.Sign() < 0:
		return fmt.Errorf("the quantity is negative, but the direction is %q", direction)
	case sign < 0:
		l.quantity.Neg(l.quantity.Abs(l.quantity))
	}
	return nil
}

// settleSigns decides what the positive cost of a short position means. Many statements give the proceeds of a short
// sale without a sign. If others in the file have one, this one was sold at a negative price.
func (s *statement) settleSigns() {
	isSigned := slices.ContainsFunc(s.lots, func(l statementLot) bool {
		return l.quantity.Sign() < 0 && l.cost.Sign() < 0
	})
	isCost := slices.ContainsFunc(s.lots, func(l statementLot) bool { // and no cash flow, which has the other sign
		return l.cost.Sign() == l.quantity.Sign()
	})
	var unsigned []int
	for _, l := range s.lots {
		switch {
		case s.printed || l.cost.Sign() != -l.quantity.Sign():
		case l.quantity.Sign() < 0 && !isSigned:
			l.cost.Neg(l.cost)
			unsigned = append(unsigned, l.row.line)
		case !isCost:
			s.withhold(l, positionDoubt{Cells: moneyCells,
				Reason: doubtf("the cost on line %d of --opening has the opposite sign of its quantity", l.row.line)})
		}
	}
	if len(unsigned) > 0 {
		s.x.note("--opening: the positive cost of a short position counts as its proceeds, as on line %d", unsigned[0])
	}
}

// unitCost returns a lot's cost as price times quantity.
func (s *statement) unitCost(l statementLot) (query.Value, error) {
	// A division by the multiplier may not end. Rounding it must not show in the decimals that the cost has.
	worth := s.instruments.of(l.row.text("symbol")).worth
	rounded, err := valueOf(new(big.Rat).Quo(l.cost, worth), s.px+s.qty)
	if err != nil {
		return rounded, err
	}
	decimals, _ := l.cost.FloatPrec()
	decimals = max(decimals, 2)
	if new(big.Rat).Mul(rounded.Rat(), worth).FloatString(decimals) != l.cost.FloatString(decimals) {
		return rounded, fmt.Errorf("the cost needs more decimals than px and qty, which have %d together", s.px+s.qty)
	}
	return rounded, nil
}
