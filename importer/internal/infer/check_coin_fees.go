package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
)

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
		remedies := []answer{byHand("write each quantity after its fee into the file, and empty that fee")}
		// Without units, fee= would also change the purchases of a contract, which pay in money.
		paysInMoney := func(r *row) bool { return unitIn(r) == "" && closedWithout[r.cell(ck.sym)] }
		if fits && ck.coinFee() == nil && !slices.ContainsFunc(charged, paysInMoney) {
			remedies = ck.takingCoinFees(c, unit, rows)
		}
		ck.doubt(aboutCoinFee, c.name, fmt.Sprintf("the fee in %q on line %d is in the traded coin, so it changes the "+
			"holding", c.name, rows[0].line), "store the quantities before fees", remedies...)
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
