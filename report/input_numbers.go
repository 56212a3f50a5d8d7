package report

import (
	"errors"
	"fmt"
	"math/big"
	"strings"

	"example.com/ledger/internal/text/values"
	"example.com/ledger/query"
)

// A notation finds out how a table writes its numbers. It tries the grammar of imports with each pair of separators
// that the arguments leave open. Most numbers have one reading. 1,500 has two, and the table's other numbers decide.
type notation struct {
	candidates []values.Numbers
	doubtPoint bool            // the point of 1.000 may separate thousands
	shown      map[string]bool // the decimal separators that some number must have
}

// A numberReading is a number with some separators.
type numberReading struct{ decimal, plain string }

var notationParams = []Param{
	{Name: "decimal", Help: "the decimal `separator` of the CSV files, if their numbers do not show it"},
	{Name: "thousands", Help: "the thousands `separator` of the CSV files, if their numbers do not show it"},
}

func newNotation(a Args, doubtPoint bool) notation {
	n := notation{doubtPoint: doubtPoint, shown: map[string]bool{}}
	decimals, groups := []string{".", ","}, []string{",", ".", " ", "'", "\u2019"}
	if a.has("decimal") {
		decimals = []string{a["decimal"]}
	}
	if a.has("thousands") {
		groups = []string{a["thousands"]}
	}
	for _, decimal := range decimals {
		for _, thousands := range groups {
			pair := values.Numbers{Decimal: decimal, Thousands: thousands, Currency: true}
			if _, err := pair.Validated(); err == nil {
				n.candidates = append(n.candidates, pair)
			}
		}
	}
	return n
}

// readings returns at most one reading for each decimal separator.
func (n notation) readings(text string) (all []numberReading) {
	const longest = 100
	if len(text) > longest || strings.ContainsAny(text, "¢￠") { // 50¢ is not 50
		return nil
	}
	for _, c := range n.candidates {
		if len(all) > 0 && all[len(all)-1].decimal == c.Decimal {
			continue
		}
		if plain, ok := c.Plain(text); ok {
			all = append(all, numberReading{c.Decimal, plain})
		}
	}
	return all
}

func (n notation) observe(text string) {
	if all := n.readings(text); len(all) == 1 {
		n.shown[all[0].decimal] = true
	}
}

// parse returns a number without groups, and with a decimal point.
func (n notation) parse(text string) (string, error) {
	all := n.readings(text)
	switch {
	case values.IsAbbreviated(text):
		return "", values.ErrAbbreviated
	case len(all) == 0:
		return "", errors.New("is not a number")
	case len(all) == 1 || all[0].plain == all[1].plain:
		return all[0].plain, nil
	}
	byPoint, byComma := all[0].plain, all[1].plain
	isUsual := len(n.shown) == 0 && !n.doubtPoint && strings.Contains(text, ".")
	switch {
	case isUsual, n.shown["."] && !n.shown[","]:
		return byPoint, nil
	case n.shown[","] && !n.shown["."]:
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
