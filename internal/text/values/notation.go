package values

import "strings"

// A Notation finds out whether a table has decimal points or commas. Most numbers have one reading. 1,500 has two, and
// the table's other numbers decide.
type Notation struct {
	Given Numbers // the separators that the user has named

	// Examples of the observed numbers: one that must have a decimal point, one that must have a decimal comma, and one
	// with two readings. Each may be "".
	Point, Comma, Either string
}

// Complete is Plain for a number that may need a separator of thousands or a currency which n lacks. It also returns
// the options that the number needs. n must name its decimal separator.
func (n Numbers) Complete(text string) (plain string, needs Numbers) {
	groups := []string{"", ",", ".", " ", "'", "\u2019"}
	if n.Thousands != "" {
		groups = []string{n.Thousands}
	}
	for _, currency := range []bool{false, true} {
		for _, thousands := range groups {
			if thousands == n.Decimal {
				continue
			}
			needs = Numbers{Decimal: n.Decimal, Thousands: thousands, Currency: currency}
			if plain, ok := needs.Plain(text); ok {
				return plain, needs
			}
		}
	}
	return "", Numbers{}
}

// Readings returns a number as Plain does, with each decimal separator. A reading that is not possible is "". If the
// separator is given, both are equal.
func (n *Notation) Readings(text string) (byPoint, byComma string) {
	if n.Given.Decimal != "" {
		plain, _ := n.Given.Complete(text)
		return plain, plain
	}
	byPoint, _ = Numbers{Decimal: ".", Thousands: n.Given.Thousands}.Complete(text)
	byComma, _ = Numbers{Decimal: ",", Thousands: n.Given.Thousands}.Complete(text)
	return byPoint, byComma
}

// Observe learns from a cell.
func (n *Notation) Observe(text string) {
	byPoint, byComma := n.Readings(text)
	switch {
	case byPoint == byComma:
	case byComma == "":
		n.Point = text
	case byPoint == "":
		n.Comma = text
	case !strings.Contains(n.Either, ","): // 1,500 leaves more doubt than 1.500
		n.Either = text
	}
}

// Decimal returns the separator that the observed numbers show, or "" if they show none or both.
func (n *Notation) Decimal() string {
	switch {
	case n.Point != "" && n.Comma == "":
		return "."
	case n.Comma != "" && n.Point == "":
		return ","
	}
	return ""
}
