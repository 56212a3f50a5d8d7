package report

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"example.com/ledger/internal/text/values"
	"example.com/ledger/query"
)

// A notation reads the numbers of a table by the grammar of imports.
type notation struct {
	values.Notation
	doubtPoint bool // the point of 1.000 may separate thousands
}

var notationParams = []Param{
	{Name: "decimal", Help: "the decimal `separator` of the CSV files, if their numbers do not show it"},
	{Name: "thousands", Help: "the thousands `separator` of the CSV files, if their numbers do not show it"},
}

func newNotation(a Args, doubtPoint bool) notation {
	given := values.Numbers{Decimal: a["decimal"], Thousands: a["thousands"]}
	return notation{values.Notation{Given: given}, doubtPoint}
}

func hasValidSeparators(a Args) bool {
	return slices.ContainsFunc([]string{".", ","}, func(decimal string) bool {
		_, err := values.Numbers{Decimal: cmp.Or(a["decimal"], decimal), Thousands: a["thousands"]}.Validated()
		return err == nil
	})
}

// mayBeNumber is false of some texts that the grammar would accept: 50¢ is not 50.
func mayBeNumber(text string) bool {
	const longest = 100
	return len(text) <= longest && !strings.ContainsAny(text, "¢￠")
}

func (n *notation) isNumber(text string) bool {
	if !mayBeNumber(text) {
		return false
	}
	byPoint, byComma := n.Readings(text)
	return byPoint != "" || byComma != ""
}

// parse returns a number without groups, and with a decimal point.
func (n *notation) parse(text string) (string, error) {
	if values.IsAbbreviated(text) {
		return "", values.ErrAbbreviated
	}
	if !n.isNumber(text) {
		return "", errors.New("is not a number")
	}
	byPoint, byComma := n.Readings(text)
	isUsual := n.Point == "" && n.Comma == "" && !n.doubtPoint && strings.Contains(text, ".")
	switch {
	case byPoint == "", byComma == "", byPoint == byComma:
		return cmp.Or(byPoint, byComma), nil
	case isUsual, n.Decimal() == ".":
		return byPoint, nil
	case n.Decimal() == ",":
		return byComma, nil
	}
	return "", errors.New("may have decimals or thousands: name the separator with --decimal or --thousands")
}

// number returns a cell as an exact number, or nil if it is empty.
func (r inputRow) number(column string) (*big.Rat, error) {
	text := r.text(column)
	if text == "" {
		return nil, nil
	}
	plain, err := r.numbers.parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %.40q %w", r.header[r.places[column]], text, err)
	}
	n, _ := new(big.Rat).SetString(plain) // it has only digits, a sign and a point
	return n, nil
}

// valueOf returns a number with so many decimals, rounded if it has more.
func valueOf(n *big.Rat, decimals uint8) (query.Value, error) {
	return query.ParseValue(n.FloatString(int(decimals)))
}
