package infer

import (
	"math"
	"math/bits"
	"slices"
	"strings"
)

// mapFee keeps what a trade has cost in the currency of its price, as positions --fees expects. The net amount shows
// which columns that is. Without one, it is the sum of the fees and taxes, unless checkFees must ask.
func (pr *proposer) mapFee() {
	pr.proven = pr.provenCharges()
	stated := pr.statedColumn(feeField)
	switch {
	case stated != nil:
		columns := append([]*column{stated}, pr.termsOf(pr.stated[feeField])...)
		pr.mapColumn(feeField, stated, pr.scaleFor(feeField, columns...))
		pr.keepFees(columns)
	case !pr.isOpen(feeField):
	case pr.proven != nil:
		pr.mapCharges(pr.proven)
	default:
		pr.mapNamedFee()
	}
}

func (pr *proposer) mapNamedFee() {
	fees, free := pr.dueCharges(), pr.freeFees()
	switch {
	case pr.reasonForNoFee(fees) != "":
	case len(fees) > 0:
		pr.mapCharges(pr.asCharges(fees))
	case len(free) > 0: // zeros do not show the sign, so this is not remembered
		pr.addMap(feeField, free[0], pr.scaleFor(feeField, free[0]))
		pr.keepFees(free[:1])
	}
}

// freeFees returns the columns of fees that have only zeros. Next month they may have more.
func (pr *proposer) freeFees() []*column {
	return where(pr.columnsNamed(fee), func(c *column) bool {
		texts := c.valuesIn(pr.records)
		isUsed := slices.ContainsFunc(texts, func(text string) bool { return !isNothing(text) || !pr.isNumber(text) })
		isKnown := plainFee.names(c) || len(texts) > 0
		return isKnown && !isUsed && namesCharge(c) && !strings.Contains(c.name, ":") && pr.flawOfFee(c) == ""
	})
}

func (pr *proposer) mapCharges(charges []charge) {
	var columns []*column
	for _, c := range charges {
		columns = append(columns, c.column)
	}
	scale := pr.scaleFor(feeField, columns...)
	if _, sum, isSum := strings.Cut(sumOf(charges), ":"); isSum {
		pr.mapAs(feeField, columns[0], sum+":"+scale)
	} else {
		pr.mapColumn(feeField, columns[0], scale)
	}
	pr.keepFees(columns)
}

// keepFees takes an empty cell of a fee for 0, unless the stream has a null for it.
func (pr *proposer) keepFees(columns []*column) {
	pr.fees = columns
	for _, c := range columns {
		pr.kept[c] = true
		if pr.needsEmpty(feeField, c) {
			pr.Settings.Empty = append(pr.Settings.Empty, feeField+"=0")
		}
	}
}

// provenCharges returns the columns that close the gap between price times quantity and a net amount, or nil.
func (pr *proposer) provenCharges() []charge {
	const rowsMax, chargesMax = 300, 10
	if pr.px == nil || pr.qty == nil || pr.pxIsAmount {
		return nil
	}
	rows := spaced(pr.trades(), rowsMax)
	isSmall := func(c *column) bool {
		return most(rows, func(r *row) bool { return math.Abs(pr.approximate(r, c)) < pr.worth(r)/2 })
	}
	columns := where(pr.numericColumns(rows), func(c *column) bool {
		return c != pr.px && c != pr.qty && !strings.Contains(c.name, ":")
	})
	small := where(columns, func(c *column) bool {
		hasOtherRole := !fee.names(c) && (anyPrice.names(c) || plainQuantity.names(c) || idName.names(c))
		return isSmall(c) && !pr.kept[c] && !hasOtherRole
	})
	var charges []charge
	var amounts [][]float64
	for _, c := range small[:min(len(small), chargesMax)] {
		own := make([]float64, len(rows))
		sum := 0.0
		for i, r := range rows {
			own[i] = pr.approximate(r, c)
			sum += own[i]
		}
		charges, amounts = append(charges, charge{c, math.Copysign(1, sum)}), append(amounts, own)
	}
	named := pr.feeColumns(rows)
	isNamed := func(c charge) bool { return slices.Contains(named, c.column) }
	for _, net := range where(columns, func(c *column) bool { return !isSmall(c) && !notNet.names(c) }) {
		gaps := make([]float64, len(rows))
		for i, r := range rows {
			gaps[i] = (math.Abs(pr.approximate(r, net)) - pr.worth(r)) * pr.direction(r)
		}
		closing := where(closeGaps(gaps, charges, amounts), func(c charge) bool { return pr.mayBeCharge(rows, c) })
		if len(closing) > 0 && (len(named) == 0 || slices.ContainsFunc(closing, isNamed)) {
			return closing
		}
	}
	return nil
}

// mayBeCharge tells a fee from a realised profit, which closes the gap to a cost. Without such a name, a column must be
// in nearly all trades of each side, or else be as small and one-sided as a tax.
func (pr *proposer) mayBeCharge(rows []*row, c charge) bool {
	const taxMax, cent = 0.01, 0.01
	if notCharge.names(c.column) {
		return false
	}
	isCharged := func(r *row) bool { return pr.approximate(r, c.column) != 0 }
	isUsualFor := func(direction float64) bool {
		trades := where(rows, func(r *row) bool { return pr.direction(r) == direction })
		return 4*len(where(trades, isCharged)) >= 3*len(trades)
	}
	isNoTax := func(r *row) bool {
		amount := c.sign * pr.approximate(r, c.column)
		return amount < 0 || amount > taxMax*pr.worth(r)+cent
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
