package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
)

const withoutFees = "store the trades without those fees"

func (ck *checker) checkFees() {
	due := ck.dueCharges()
	isSettled := func(c *column) bool {
		return ck.isMapped(c) || slices.Contains(slices.Concat(ck.accepted, ck.raised), aboutCoinFee+"="+c.name)
	}
	if ck.qty != nil {
		ck.doubtFeesInCoins(ck.feeColumns(ck.records))
	}
	switch {
	case len(ck.fees) > 0:
		ck.checkKeptFee(due)
	case ck.isStated(feeField), all(due, isSettled):
	case ck.hasField(feeField):
		ck.askAboutCharges(due)
	case ck.unused == nil && len(ck.dest.Memory) > 0: // without a record of the columns, watchUnused notices nothing
		ck.doubt(aboutColumn, due[0].name, "the stream has no field for the fees in "+listed(namesOf(due)),
			withoutFees, ck.addingField("keep the fees", newFeeField))
	}
	if ck.proven == nil {
		ck.checkSeparatorOfFees()
	}
}

// askAboutCharges offers the sum of some charges that no rule adds up.
func (ck *checker) askAboutCharges(due []*column) {
	without := with(withoutFees)
	for _, c := range due {
		without.Flags = append(without.Flags, "--accept", aboutFee+"="+c.name)
	}
	sum := with("store all of them as costs in the currency of the price", "--map",
		feeField+"="+sumOf(ck.asCharges(due))+":"+ck.scaleOfFees())
	for _, c := range due { // the import would refuse a sum with such a cell
		if texts := where(c.valuesIn(ck.records), func(text string) bool { return !ck.isNumber(text) }); len(texts) > 0 {
			sum = byHand(fmt.Sprintf("replace %s in %q by a number, such as 0", listed(texts[:1]), c.name))
		}
	}
	ck.ask(fmt.Sprintf("the charges in %s would be left out, because %s", listed(namesOf(due)),
		ck.reasonForNoFee(due)), sum, ck.naming("store one column as it is", feeField), without)
}

// checkKeptFee finds the charges that the fee lacks. Beside a net amount, those may be its parts or their total.
func (ck *checker) checkKeptFee(due []*column) {
	asked := len(ck.questions)
	if ck.statedColumn(feeField) != nil {
		ck.checkStatedFee()
	}
	lacking := where(due, func(c *column) bool {
		mayBeIncluded := !plainCharge.names(c) || !all(ck.fees, plainCharge.names) || ck.haveSameSum([]*column{c}, ck.fees)
		return !ck.kept[c] && (ck.proven == nil || !mayBeIncluded)
	})
	if len(ck.questions) > asked || (ck.proven != nil && ck.haveSameSum(lacking, ck.fees)) {
		return
	}
	for _, c := range lacking {
		sum := sumOf(ck.asCharges(slices.Concat(ck.fees, lacking)))
		add := with("add it", "--map", feeField+"="+sum+":"+ck.scaleOfFees())
		if ck.proven != nil {
			add.Flags = append(add.Flags, "--accept", aboutFee+"="+sumOf(ck.proven))
		}
		ck.acceptIf(ck.isGiven(feeField), aboutFee, c.name)
		ck.doubtFee(c.name, fmt.Sprintf("the fee lacks %q", c.name), add)
	}
}

// checkSeparatorOfFees doubts a fee such as 2.125 unless other numbers show that its sign separates decimals. They
// do not prove the opposite: a file may have its prices from one program and its fees from another.
func (ck *checker) checkSeparatorOfFees() {
	for _, c := range ck.fees {
		text := ck.notationOf([]*column{c}).Either
		plain, needs, _ := ck.plain(text)
		isUnclear := needs.Thousands != "" || (text != "" && ck.numbers.Decimal == "")
		if isUnclear && ck.given.Values.Thousands == "" {
			ck.doubt(aboutFeeDecimals, c.name, fmt.Sprintf("the sign in the fee %.40q in %q may separate decimals or "+
				"thousands", text, c.name), "store the fee "+plain, byHand("give --decimal and --thousands"))
		}
	}
}

// checkStatedFee asks if the fee of a flag or of an earlier import does not fit this file. Release 9 added each column
// of zeros with the name of a fee to a sum that a net amount had proven. Such a term counts only if that proves it too.
func (ck *checker) checkStatedFee() {
	spec, columns, first := ck.stated[feeField], ck.fees, ck.fees[0]
	isNegated := slices.Contains(strings.Split(spec, ":"), "neg")
	isLacking := func(c *column) bool { return !slices.Contains(columns, c) && !ck.isMapped(c) }
	contradicts := func(c charge) bool { return isLacking(c.column) || (c.column == first && (c.sign < 0) != isNegated) }
	isSurplus := func(c *column) bool { // such as a balance of prepaid fees
		isProven := slices.ContainsFunc(ck.proven, func(p charge) bool { return p.column == c })
		return !isProven && ck.anyRecord(func(r *row) bool { return ck.approximate(r, c) != 0 })
	}
	flaw := ck.flawOfFee(first)
	mayBeGuessed := ck.hasOldFee && slices.ContainsFunc(where(columns[1:], fee.names), isSurplus)
	switch {
	case slices.ContainsFunc(ck.proven, contradicts), ck.proven != nil && slices.ContainsFunc(columns, isSurplus):
		sum := sumOf(ck.proven)
		ck.doubtFee(sum, "the net amount shows that the fee is "+sum,
			with("take that", "--map", feeField+"="+sum+":"+ck.scaleOfFees()))
	case ck.proven != nil:
	case mayBeGuessed && (ck.amount != nil || len(ck.columnsNamed(plainMoney)) > 0):
		ck.doubtFee(spec, "no net amount shows that the fee is the remembered sum", ck.naming("name the fees", feeField))
	case flaw != "" && !isNegated:
		ck.acceptIf(ck.isGiven(feeField), aboutFee, first.name)
		ck.doubtFee(first.name, fmt.Sprintf("the fee in %q may be wrong, because it %s", first.name, flaw),
			ck.naming("name the fees", feeField), with(withoutFees, "--map", feeField+"="))
	}
}

func (ck *checker) doubtFee(subject, text string, remedies ...answer) {
	ck.doubt(aboutFee, subject, text, "take the fee from "+listed(namesOf(ck.fees)), remedies...)
}

// scaleOfFees returns the decimals of the field for fees.
func (ck *checker) scaleOfFees() string {
	if m, exists := ck.member(feeField); exists {
		return strconv.Itoa(int(m.Scale))
	}
	return strconv.Itoa(usualScale)
}

// doubtFeesInCoins finds a fee that the venue has taken from the traded coin, and that the quantity ignores. The buyer
// then gets less than that quantity.
func (ck *checker) doubtFeesInCoins(fees []*column) {
	for _, c := range fees {
		unitIn, unit := ck.unitsOfFee(c), ck.unitColumnOf(c)
		charged := where(ck.filledIn(c), func(r *row) bool { return r.change == "" })
		closed, closedWithout := ck.closings(c)
		isInCoin := func(r *row) bool {
			isProven := unitIn(r) == "" && closed[r.cell(ck.sym)] && ck.direction(r) > 0
			return isProven || ck.paysInCoin(r, c, unitIn(r))
		}
		// The suffix fee= fits if it changes the right rows. Nothing contradicts it where a fee has no unit.
		fits := ck.hasPositions() && all(charged, func(r *row) bool {
			symbol := cmp.Or(r.cell(ck.sym), ck.given.Symbol)
			isTaken := source.TakesFeeFromCoin(symbol, r.cell(c), r.cell(unit), ck.direction(r) > 0)
			return unitIn(r) == "" || isTaken == isInCoin(r)
		})
		rows := where(charged, isInCoin)
		if len(rows) == 0 || (fits && c == ck.coinFee()) {
			continue
		}
		remedies := []answer{byHand("in each row whose fee is in the coin, write the quantity after that fee, and " +
			"empty the fee")}
		// Without units, fee= would also change the purchases of a contract, which pay in money.
		paysInMoney := func(r *row) bool { return unitIn(r) == "" && closedWithout[r.cell(ck.sym)] }
		if fits && ck.coinFee() == nil && !slices.ContainsFunc(charged, paysInMoney) {
			remedies = ck.takingCoinFees(c, unit, rows)
		}
		asRead := "store the quantities as written, so that holdings are off by those fees"
		if slices.Contains(ck.fees, c) {
			asRead += ", and count the fees as money"
		}
		ck.doubt(aboutCoinFee, c.name, fmt.Sprintf("the fee in %q on line %d is in the traded coin, so it changes the "+
			"holding", c.name, rows[0].line), asRead, remedies...)
	}
}

// closings returns the symbols whose sales, at some row, equal their purchases less the fees of those. Whole numbers
// may do that by chance, and do not count. It also returns the symbols that become flat although they ignore such fees.
func (ck *checker) closings(c *column) (closed, closedWithout map[string]bool) {
	const shareMax, noise = 0.01, 1e-6
	type totals struct{ held, bought, fees float64 }
	bySymbol := map[string]totals{}
	closed, closedWithout = map[string]bool{}, map[string]bool{}
	for _, r := range ck.records {
		symbol, quantity := r.cell(ck.sym), ck.bought(r)
		t := bySymbol[symbol]
		t.held += quantity
		if quantity > 0 {
			t.bought += quantity
			t.fees += math.Abs(ck.approximate(r, c))
		}
		bySymbol[symbol] = t
		isFraction := math.Abs(t.held-math.Round(t.held)) > noise*t.fees
		if isFraction && t.fees < shareMax*t.bought && math.Abs(t.held-t.fees) < noise*t.fees {
			closed[symbol] = true
		}
		if math.Abs(t.held) < noise*t.fees {
			closedWithout[symbol] = true
		}
	}
	return closed, closedWithout
}

// takingCoinFees returns the answers that store the quantities after the fees. Negative fees may be charges or rebates.
func (ck *checker) takingCoinFees(c, unit *column, rows []*row) (answers []answer) {
	field, first := ck.field(roles.Quantity), rows[0]
	spec := cmp.Or(ck.specOf(field), ck.qty.name)
	mapped, _ := source.ParseMapping(field + "=" + spec) // the import reports an error
	needsRounding := slices.ContainsFunc(c.valuesIn(rows), func(text string) bool {
		plain, _, _ := ck.plain(text)
		_, fraction, _ := strings.Cut(plain, ".")
		return len(mapped.Fields) > 0 && len(strings.TrimRight(fraction, "0")) > int(mapped.Fields[0].Scale)
	})
	which := "the fees"
	if ck.unitsOfFee(c)(first) == "" {
		which = "the fee of every purchase"
	}
	offer := func(operator string, sign float64) {
		moved := math.Abs(ck.bought(first) - sign*ck.approximate(first, c))
		a := with(fmt.Sprintf("store %q after %s, the first as %.12g", ck.qty.name, which, moved), "--map",
			field+"="+spec+":"+operator+"="+c.name)
		if unit != nil {
			a.Flags[1] += ":unit=" + unit.name
		}
		if slices.Contains(ck.fees, c) {
			a.Label += ", and keep no fee as money"
		}
		if needsRounding {
			a.Label, a.Flags = a.Label+", and round them", append(a.Flags, "--round")
		}
		answers = append(answers, a)
	}
	if most(rows, func(r *row) bool { return ck.isNegative(r, c) }) {
		offer("rebate", -1)
	}
	offer("fee", 1)
	return answers
}
