package infer

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strings"
	"unicode/utf8"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/importing"
)

// feeColumns returns the columns that have a fee in some of the rows.
func (in *inference) feeColumns(rows []*row) []*column {
	return where(in.columnsNamed(fee), func(c *column) bool {
		return !notFee.names(c) && slices.ContainsFunc(rows, func(r *row) bool { return in.approximate(r, c) != 0 })
	})
}

// A charge is a column of fees, and the sign with which it counts.
type charge struct {
	*column
	sign float64
}

// mapFee keeps what a trade has cost in the currency of its price, as positions --fees expects. The net amount shows
// which columns that is. Without one, it is the only column of fees, if that is positive.
func (in *inference) mapFee() {
	proven := in.provenCharges()
	switch {
	case in.isStated(feeField):
		in.mapStatedFee(proven)
	case !in.isOpen(feeField):
		in.checkFirstFees(proven)
	case proven != nil:
		in.mapCharges(proven)
	default:
		in.mapNamedFee()
	}
	if proven == nil && in.given.Values.Thousands == "" {
		in.checkSeparatorOfFees()
	}
	if proven == nil {
		in.checkUnitsOfFees()
	}
}

// checkUnitsOfFees finds a fee whose unit is in a neighbouring column of any name, as with TINY for a purchase of
// TINY-USD and USD for a sale.
func (in *inference) checkUnitsOfFees() {
	for _, c := range in.fees {
		charged := where(in.records, func(r *row) bool { return !isNothing(r.cell(c)) })
		for _, unit := range in.table.columns[max(0, c.index-1):min(len(in.table.columns), c.index+2)] {
			if in.showsOtherUnits(unit, c, charged) {
				in.doubtUnless(in.isGiven(feeField), aboutFeeUnits, c.name, fmt.Sprintf("the fee in %q would count as money "+
					"in the currency of the price, but %q gives it the units %s: --map fee= leaves it out", c.name,
					unit.name, listed(unit.valuesIn(charged))), "--map", feeField+"=")
			}
		}
	}
}

// showsOtherUnits reports whether a column gives some fees another unit than that of the price. Makers and venues vary
// beside a fee too, so one value must be a currency, or the traded coin with a fee that is a usual share of the
// quantity. A single value counts only if it is that coin, and follows the fee.
func (in *inference) showsOtherUnits(unit, fees *column, charged []*row) bool {
	const shareMin, shareMax = 1e-5, 0.05
	texts := unit.valuesIn(charged)
	isNamed := currency.names(unit) || feeCurrency.names(unit) || symbolRank(unit) > 2
	if unit.kept || isNamed || slices.ContainsFunc(texts, isFigure) {
		return false
	}
	var hasCurrency, hasForeign, hasCoin bool
	for _, r := range charged {
		symbol, text := fold(r.cell(in.sym)), fold(r.cell(unit))
		share := math.Abs(in.approximate(r, fees) / in.approximate(r, in.qty))
		isForeign := !strings.HasSuffix(symbol, text)
		isCoin := isForeign && len(text) > 1 && strings.Contains(symbol, text)
		hasCurrency = hasCurrency || currencyCode.matches(text) || (len(text) > 1 && !isForeign)
		hasForeign = hasForeign || isForeign
		hasCoin = hasCoin || (isCoin && share > shareMin && share < shareMax)
	}
	if len(texts) == 1 {
		return hasCoin && unit.index > fees.index
	}
	return hasCoin || (hasCurrency && hasForeign)
}

// checkSeparatorOfFees doubts a fee such as 2.125 unless other numbers show that its sign separates decimals. They
// do not prove the opposite: a file may have its prices from one program and its fees from another.
func (in *inference) checkSeparatorOfFees() {
	for _, c := range in.fees {
		text := in.notationOf([]*column{c}).Either
		plain, needs, _ := in.plain(text)
		if needs.Thousands != "" || (text != "" && in.numbers.Decimal == "") {
			in.doubt(aboutFeeDecimals, c.name, fmt.Sprintf("the fee %.40q in %q is read as %s, but its sign may separate "+
				"decimals or thousands: give --decimal and --thousands", text, c.name, plain))
		}
	}
}

// provenCharges returns the columns that close the gap between price times quantity and a net amount, or nil.
func (in *inference) provenCharges() []charge {
	const rowsMax, chargesMax = 300, 10
	if in.px == nil || in.qty == nil || in.pxIsAmount {
		return nil
	}
	rows := spaced(in.trades(), rowsMax)
	isSmall := func(c *column) bool {
		return most(rows, func(r *row) bool { return math.Abs(in.approximate(r, c)) < in.worth(r)/2 })
	}
	columns := where(in.numericColumns(rows), func(c *column) bool {
		return c != in.px && c != in.qty && !strings.Contains(c.name, ":")
	})
	small := where(columns, func(c *column) bool {
		hasOtherRole := !fee.names(c) && (anyPrice.names(c) || plainQuantity.names(c) || idName.names(c))
		return isSmall(c) && !c.kept && !hasOtherRole
	})
	var charges []charge
	var amounts [][]float64
	for _, c := range small[:min(len(small), chargesMax)] {
		own := make([]float64, len(rows))
		sum := 0.0
		for i, r := range rows {
			own[i] = in.approximate(r, c)
			sum += own[i]
		}
		charges, amounts = append(charges, charge{c, math.Copysign(1, sum)}), append(amounts, own)
	}
	named := in.feeColumns(rows)
	isNamed := func(c charge) bool { return slices.Contains(named, c.column) }
	for _, net := range where(columns, func(c *column) bool { return !isSmall(c) && !notNet.names(c) }) {
		gaps := make([]float64, len(rows))
		for i, r := range rows {
			gaps[i] = (math.Abs(in.approximate(r, net)) - in.worth(r)) * in.direction(r)
		}
		closing := where(closeGaps(gaps, charges, amounts), func(c charge) bool { return in.mayBeCharge(rows, c) })
		if len(closing) > 0 && (len(named) == 0 || slices.ContainsFunc(closing, isNamed)) {
			return closing
		}
	}
	return nil
}

// mayBeCharge tells a fee from a realised profit, which closes the gap to a cost. Without such a name, a column must be
// in nearly all trades of each side, or else be as small and one-sided as a tax.
func (in *inference) mayBeCharge(rows []*row, c charge) bool {
	const taxMax, cent = 0.01, 0.01
	if notCharge.names(c.column) {
		return false
	}
	isCharged := func(r *row) bool { return in.approximate(r, c.column) != 0 }
	isUsualFor := func(direction float64) bool {
		trades := where(rows, func(r *row) bool { return in.direction(r) == direction })
		return 4*len(where(trades, isCharged)) >= 3*len(trades)
	}
	isNoTax := func(r *row) bool {
		amount := c.sign * in.approximate(r, c.column)
		return amount < 0 || amount > taxMax*in.worth(r)+cent
	}
	isNamed := fee.names(c.column) || tax.names(c.column)
	return isNamed || (isUsualFor(1) && isUsualFor(-1)) || !slices.ContainsFunc(rows, isNoTax)
}

// closeGaps returns the charges whose sum is nearest to the gap of each row, or nil if none is within its rounding.
// amounts has the numbers of each charge.
func closeGaps(gaps []float64, charges []charge, amounts [][]float64) (best []charge) {
	const rounding, better = 0.0151, 0.001
	if !slices.ContainsFunc(gaps, func(gap float64) bool { return math.Abs(gap) > 2*rounding }) {
		return nil
	}
	least := math.Inf(1)
	for set := 1; set < 1<<len(charges); set++ {
		for _, sign := range []float64{1, -1} { // the second is for a file with mostly rebates
			total := 0.0
			for i, gap := range gaps {
				for k, c := range charges {
					gap -= float64(set>>k&1) * sign * c.sign * amounts[k][i]
				}
				total += math.Abs(gap)
				if math.Abs(gap) > rounding {
					total = math.Inf(1)
					break
				}
			}
			isShorter := total < least+better && bits.OnesCount(uint(set)) < len(best)
			if total >= least-better && !isShorter {
				continue
			}
			least, best = total, nil
			for k, c := range charges {
				if set>>k&1 == 1 {
					best = append(best, charge{c.column, sign * c.sign})
				}
			}
		}
	}
	return best
}

// freeFees returns the columns of fees that have only zeros. Next month they may have more.
func (in *inference) freeFees() []*column {
	return where(in.columnsNamed(fee), func(c *column) bool {
		texts := c.valuesIn(in.records)
		isUsed := slices.ContainsFunc(texts, func(text string) bool { return !isNothing(text) || !in.isNumber(text) })
		isKnown := plainFee.names(c) || len(texts) > 0
		return isKnown && !isUsed && !notFee.names(c) && !strings.Contains(c.name, ":") && in.flawOfFee(c) == ""
	})
}

// sumOf returns the charges as --map spells them, such as Commission:neg:minus=Tax.
func sumOf(charges []charge) string {
	var spec strings.Builder
	spec.WriteString(charges[0].name)
	if charges[0].sign < 0 {
		spec.WriteString(":neg")
	}
	for _, c := range charges[1:] {
		spec.WriteString(map[float64]string{1: ":plus=", -1: ":minus="}[c.sign] + c.name)
	}
	return spec.String()
}

func (in *inference) mapCharges(charges []charge) {
	var columns []*column
	for _, c := range charges {
		columns = append(columns, c.column)
	}
	scale := in.scaleFor(feeField, columns...)
	if spec := sumOf(charges); spec != charges[0].name {
		in.stated[feeField] = spec + ":" + scale
	}
	in.mapColumn(feeField, columns[0], scale)
	in.keepFees(columns)
}

// keepFees takes an empty cell of a fee for 0, unless the stream has a null for it.
func (in *inference) keepFees(columns []*column) {
	in.fees = columns
	for _, c := range columns {
		c.kept = true
		if in.needsEmpty(feeField, c) {
			in.Settings.Empty = append(in.Settings.Empty, feeField+"=0")
		}
	}
}

func (in *inference) mapNamedFee() {
	_, hasField := in.member(feeField)
	tell := func(c *column, format string, args ...any) {
		if !hasField {
			in.note(format, args...)
			return
		}
		// The field's zeros would pass for fees.
		if q := in.doubt(aboutFee, c.name, fmt.Sprintf(format, args...)); q != nil {
			q.Template = []string{"--map", feeField + "=COLUMN"}
			q.Answers = slices.Insert(q.Answers, 0, importing.Answer{Label: "name the fees"})
			q.Choose(feeField)
		}
	}
	fees, free := in.feeColumns(in.records), in.freeFees()
	switch {
	case len(fees) > 1:
		tell(fees[0], "no fee is kept, because there are several: %s; --map fee=COLUMN:plus=COLUMN:8 adds them",
			listed(namesOf(fees)))
	case len(fees) == 1 && in.flawOfFee(fees[0]) != "":
		tell(fees[0], "the fee in %q is not kept, because %s; --map fee=COLUMN keeps it, and COLUMN:neg:8 with the "+
			"other sign", fees[0].name, in.flawOfFee(fees[0]))
	case len(fees) == 1:
		in.mapCharges([]charge{{fees[0], 1}})
	case len(free) > 0: // zeros do not show the sign, so this is not remembered
		in.addMap(feeField, free[0], in.scaleFor(feeField, free[0]))
		in.keepFees(free[:1])
	}
}

// mapStatedFee asks if the fee of a flag or of an earlier import does not fit this file. Release 9 added each column
// of zeros with the name of a fee to a sum that a net amount had proven. Such a term counts only if that proves it too.
func (in *inference) mapStatedFee(proven []charge) {
	spec, first := in.stated[feeField], in.statedColumn(feeField)
	if first == nil {
		return
	}
	columns := append([]*column{first}, in.termsOf(spec)...)
	isNegated := slices.Contains(strings.Split(spec, ":"), "neg")
	isLacking := func(c *column) bool { return !slices.Contains(columns, c) && !in.isMapped(c) }
	contradicts := func(c charge) bool { return isLacking(c.column) || (c.column == first && (c.sign < 0) != isNegated) }
	isSurplus := func(c *column) bool { // such as a balance of prepaid fees
		isProven := slices.ContainsFunc(proven, func(p charge) bool { return p.column == c })
		return !isProven && in.anyRecord(func(r *row) bool { return in.approximate(r, c) != 0 })
	}
	flaw, others := in.flawOfFee(first), where(in.feeColumns(in.records), isLacking)
	mayBeGuessed := in.hasOldFee && slices.ContainsFunc(where(columns[1:], fee.names), isSurplus)
	switch {
	case slices.ContainsFunc(proven, contradicts), proven != nil && slices.ContainsFunc(columns, isSurplus):
		mapping := feeField + "=" + sumOf(proven) + ":" + in.scaleFor(feeField, columns...)
		in.doubt(aboutFee, sumOf(proven), fmt.Sprintf("the fee is taken from %s, but the net amount shows that it is %s: "+
			"give --map %s", listed(namesOf(columns)), sumOf(proven), source.ShellWords(mapping)), "--map", mapping)
	case proven != nil:
	case mayBeGuessed && (in.amount != nil || len(in.columnsNamed(plainMoney)) > 0):
		in.doubt(aboutFee, spec, fmt.Sprintf("no net amount shows that the fee is the remembered sum of %s: confirm or "+
			"correct it with --map %s", listed(namesOf(columns)), source.ShellWords(feeField+"="+spec)))
	case flaw != "" && !isNegated:
		in.doubtUnless(in.isGiven(feeField), aboutFee, first.name,
			fmt.Sprintf("the fee in %q may be wrong, because %s: name it with --map fee=COLUMN", first.name, flaw))
	default:
		for _, c := range others {
			mapping := feeField + "=" + first.name + ":plus=" + c.name + strings.TrimPrefix(spec, first.name)
			if isNegated {
				mapping = strings.Replace(mapping, ":plus=", ":minus=", 1)
			}
			if !strings.Contains(spec, ":") {
				mapping += ":" + in.scaleFor(feeField, first, c)
			}
			in.doubtUnless(in.isGiven(feeField), aboutFee, c.name, fmt.Sprintf("the remembered fee lacks %q", c.name),
				"--map", mapping)
		}
	}
	in.mapColumn(feeField, first, in.scaleFor(feeField, columns...))
	in.keepFees(columns)
}

func (in *inference) flawOfFee(c *column) string {
	charged := where(in.records, func(r *row) bool { return !isNothing(r.cell(c)) })
	units, currencies := in.columnsNamed(feeCurrency), in.columnsNamed(currency)
	hasRate := slices.ContainsFunc(in.columnsNamed(exchangeRate), func(rate *column) bool {
		return in.anyRecord(func(r *row) bool { return !slices.Contains([]float64{0, 1}, in.approximate(r, rate)) })
	})
	isForeign := func(r *row) bool {
		unit := cmp.Or(unitOf(r.cell(c)), unitInName(c))
		if len(units) > 0 {
			unit = r.cell(units[0])
		}
		isSign := utf8.RuneCountInString(unit) <= 1
		isQuote := strings.HasSuffix(r.cell(in.sym), unit) && r.cell(in.sym) != unit
		isListed := slices.ContainsFunc(currencies, func(c *column) bool { return r.cell(c) == unit })
		return !isSign && !isQuote && !isListed && unit != cmp.Or(unitOf(r.cell(in.px)), unitInName(in.px))
	}
	isOdd := func(text string) bool {
		plain, _, ok := in.plain(text)
		_, fraction, _ := strings.Cut(withoutNoise(plain), ".")
		return !ok || len(fraction) > usualScale+2*spareDigits
	}
	switch {
	case slices.ContainsFunc(c.valuesIn(in.records), isOdd):
		return "some values are no numbers, or have too many decimals"
	case in.isAroundRecords(c):
		return "it would count once for each element of the list"
	case strings.Contains(c.title, "%"):
		return "it is a rate"
	case hasRate, slices.ContainsFunc(charged, isForeign):
		return "it may be in another currency than the price"
	case most(charged, func(r *row) bool { return in.isNegative(r, c) }):
		return "it is negative, which Ledger takes for a rebate"
	}
	return ""
}

var codeAtEnd = lazyregexp.New(`[a-z][ _(\[]+([A-Z]{3,4})[)\]]?$`)

// unitInName returns the BTC of "Fee (BTC)". The column may be nil.
func unitInName(c *column) string {
	if c == nil || !codeAtEnd.MatchString(c.title) {
		return ""
	}
	return codeAtEnd.FindStringSubmatch(c.title)[1]
}
