package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const withoutFees = "store the trades without those fees"

func (ck *checker) checkFees() {
	_, hasField := ck.member(feeField)
	named := ck.feeColumns(ck.records)
	switch {
	case ck.statedColumn(feeField) != nil:
		ck.checkStatedFee()
	case ck.isStated(feeField), len(named) == 0:
	case !ck.hasField(feeField):
		// Without a record of the columns, watchUnused cannot notice the first fees.
		isFirst := ck.unused == nil && len(ck.dest.Memory) > 0
		if isFirst && (ck.proven != nil || ck.reasonForNoFee(named) == "") {
			ck.doubt(aboutColumn, named[0].name, "the stream has no field for the fees in "+listed(namesOf(named)),
				withoutFees, ck.addingField("keep the fees", newFeeField))
		}
	case hasField && len(ck.fees) == 0: // the field's zeros would pass for fees
		ck.doubt(aboutFee, named[0].name, ck.reasonForNoFee(named), "store the fee 0", ck.naming("name the fees", feeField))
	}
	if ck.proven == nil {
		ck.checkSeparatorOfFees()
	}
	if ck.qty != nil {
		ck.doubtFeesInCoins(named)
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
	doubt := func(subject, text string, remedies ...answer) {
		ck.doubt(aboutFee, subject, text, "take the fee from "+listed(namesOf(columns)), remedies...)
	}
	flaw := ck.flawOfFee(first)
	mayBeGuessed := ck.hasOldFee && slices.ContainsFunc(where(columns[1:], fee.names), isSurplus)
	switch {
	case slices.ContainsFunc(ck.proven, contradicts), ck.proven != nil && slices.ContainsFunc(columns, isSurplus):
		sum := sumOf(ck.proven)
		doubt(sum, "the net amount shows that the fee is "+sum,
			with("take that", "--map", feeField+"="+sum+":"+ck.scaleOfFees()))
	case ck.proven != nil:
	case mayBeGuessed && (ck.amount != nil || len(ck.columnsNamed(plainMoney)) > 0):
		doubt(spec, "no net amount shows that the fee is the remembered sum", ck.naming("name the fees", feeField))
	case flaw != "" && !isNegated:
		if ck.isGiven(feeField) {
			ck.accept(aboutFee, first.name)
		}
		doubt(first.name, fmt.Sprintf("the fee in %q may be wrong, because %s", first.name, flaw),
			ck.naming("name the fees", feeField), with(withoutFees, "--map", feeField+"="))
	default:
		operator := map[bool]string{false: ":plus=", true: ":minus="}[isNegated]
		conversion := cmp.Or(strings.TrimPrefix(spec, columnOf(spec)), ":"+ck.scaleOfFees())
		for _, c := range where(ck.feeColumns(ck.records), isLacking) {
			if ck.isGiven(feeField) {
				ck.accept(aboutFee, c.name)
			}
			doubt(c.name, fmt.Sprintf("the remembered fee lacks %q", c.name),
				with("add it", "--map", feeField+"="+first.name+operator+c.name+conversion))
		}
	}
}

// scaleOfFees returns the decimals of the field for fees.
func (ck *checker) scaleOfFees() string {
	if m, exists := ck.member(feeField); exists {
		return strconv.Itoa(int(m.Scale))
	}
	return strconv.Itoa(usualScale)
}
