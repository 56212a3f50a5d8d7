package infer

import (
	"fmt"
	"slices"
	"strconv"

	"example.com/ledger/internal/format/roles"
)

func (ck *checker) checkSides() {
	rows := ck.sided()
	if ck.side != nil {
		ck.checkSales(rows)
		return
	}
	ck.checkHiddenSales(rows)
	hasFirstSales := ck.recalled && ck.decisions.Values.SignedQty && !ck.known.Values.SignedQty
	if hasFirstSales && len(ck.unexplained()) == 0 { // such a table gets the side none without a question
		ck.doubt(aboutSales, ck.qty.name, "this file has sales, but earlier ones were stored without sides",
			"store this file, whose positions lack the earlier purchases",
			ck.inNewStream(with("give all trades a side", "--signed-qty")))
	}
}

// checkSales finds a negative sale among positive ones, or the reverse, which may take another sale back.
func (ck *checker) checkSales(rows []*row) {
	sign := func(r *row) string { return strconv.FormatBool(ck.isNegative(r, ck.qty)) }
	sales := where(rows, func(r *row) bool { return ck.sideOf(r) == sell })
	if word := variesWithin(sales, ck.side, sign); word != "" {
		ck.doubt(aboutSigns, ck.qty.name, fmt.Sprintf("rows with %.40q have quantities of both signs, so some may be "+
			"reversals", word), "store all of them as sales", byHand("remove the reversed trades from the file"))
	}
}

// checkHiddenSales finds sales that a mapping without a column of sides would miss. Either sign of an amount may be
// that of a purchase, but not both.
func (ck *checker) checkHiddenSales(rows []*row) {
	field := ck.field(roles.Side)
	isConstant := hasLeft(ck.decisions.Sets, field) && !hasLeft(ck.given.Sets, field)
	isSigned := ck.Settings.Values.SignedQty && !ck.given.Values.SignedQty && !ck.isStated(roles.Side)
	positive := where(rows, func(r *row) bool { return !ck.isNegative(r, ck.qty) })
	for _, c := range ck.table.columns {
		paysBothWays := plainMoney.names(c) && ck.hasBothSigns(positive, c)
		showsSale := func(r *row) bool { return (c == ck.qty && ck.isNegative(r, c)) || ck.sideWords[r.cell(c)] == sell }
		if isSigned && paysBothWays {
			ck.ask(fmt.Sprintf("positive quantities have both signs in %q, so some may be sales", c.name),
				ck.naming("take the sides from a column", roles.Side), with("store those rows as purchases", "--signed-qty"))
		} else if isConstant && (paysBothWays || slices.ContainsFunc(rows, showsSale)) {
			ck.doubt(aboutSales, c.name, fmt.Sprintf("%q shows sales, but the remembered mapping takes no side from the rows",
				c.name), "give all rows the remembered side",
				with("take the sides from that column", "--map", field+"="+ck.sideMapping(c)))
			return
		}
	}
}

// sideMapping returns how a column that shows sales gives the side.
func (ck *checker) sideMapping(c *column) string {
	switch {
	case c == ck.qty:
		return c.name + ":sign"
	case plainMoney.names(c):
		return c.name + ":cash"
	}
	return c.name
}
