package values

import (
	"fmt"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/schema"
)

// People follow a hint without checking the result. So a flag is named only if the text is a number with it, and if
// that number is not a misreading of another notation.

// thirtySeconds matches prices such as 110'165, 110-16+ and 110 165, in which 16 stands for 16/32.
var thirtySeconds = lazyregexp.New(`^\d{2,3}['\x{2019} -]([0-2]\d|3[01])(\d|\+|\.\d)?$`)

// oneApostrophe matches what may be a price in other fractions, such as the eighths of 450'6.
var oneApostrophe = lazyregexp.New(`^\D*\d+['\x{2019}]\d+\D*$`)

// notNumber returns the error for a text that split refuses.
func (n Numbers) notNumber(text string, f schema.Field) error {
	hint := n.hint(text)
	if hint != "" {
		hint = "; " + hint
	}
	return fmt.Errorf("%w: %.40q, for %s%s", schema.ErrDecimal, text, f.Name, hint)
}

func (n Numbers) hint(text string) string {
	bare, _ := Numbers{Currency: true}.cutSign(text)
	var d numeral
	switch {
	case !strings.ContainsAny(text, "0123456789"), strings.ContainsAny(text, "¢￠"): // 50¢ is not 50
		return ""
	case !d.cutExponent(new(bare)) && d.exponent != 0:
		return fmt.Sprintf("the limit of an exponent is %d in either direction", exponentMax)
	case thirtySeconds.MatchString(bare), oneApostrophe.MatchString(bare):
		return "if it is a price in fractions such as 32nds, convert it to a decimal first"
	case !n.Currency && hasCurrency(text):
		n.Currency = true
		if n.reads(text) || n.separatorHint(text) != "" {
			return "--currency allows a currency symbol"
		}
		return ""
	case n.Thousands != "" && strings.Contains(text, n.Thousands):
		return "its groups of digits are not thousands"
	}
	return n.separatorHint(text)
}

func hasCurrency(text string) bool {
	return strings.ContainsFunc(text, isCurrency) || cutUnit(text) != strings.TrimSpace(text)
}

func (n Numbers) reads(text string) bool {
	_, ok := n.split(text)
	return ok
}

// separatorHint names the separators with which the text is a number. It never contradicts one that is given.
func (n Numbers) separatorHint(text string) string {
	with := func(decimal, thousands string) bool {
		return (n.Decimal == "" || n.Decimal == decimal) && (n.Thousands == "" || n.Thousands == thousands) &&
			Numbers{Decimal: decimal, Thousands: thousands, Currency: n.Currency}.reads(text)
	}
	switch {
	case n.Decimal != "" && with(n.Decimal, "."):
		return "the decimal separator is " + strconv.Quote(n.Decimal) +
			": if the point separates thousands, add --thousands ."
	case n.Decimal != "" && strings.Contains(text, "."):
		return "the decimal separator is " + strconv.Quote(n.Decimal)
	case with(",", "") && with("", ","):
		return "say what the comma is with --decimal , or --thousands ,"
	case with(",", ""):
		return "if the comma is the decimal separator, give --decimal ,"
	}
	for _, thousands := range []string{",", ".", "'", "\u2019", " "} {
		flag := "--thousands " + thousands
		if !strings.ContainsAny(thousands, ",.") {
			flag = `--thousands "` + thousands + `"`
		}
		switch {
		case thousands != "." && thousands != n.Decimal && with(n.Decimal, thousands):
			return "if its digits are grouped in thousands, give " + flag
		case thousands != "," && with(",", thousands):
			return "if its digits are grouped in thousands, give --decimal , " + flag
		}
	}
	return ""
}
