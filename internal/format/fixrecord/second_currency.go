package fixrecord

import (
	"slices"
	"strings"
)

// IsInSecondCurrency reports whether a FIX import has named a symbol as in "EUR/USD USD" or "EURUSD 20261116 USD". Its
// quantities are dollars, and its prices dollars for a euro, so their product is no amount of money.
func IsInSecondCurrency(symbol string) bool {
	pair, terms, hasTerms := strings.Cut(symbol, " ")
	if !hasTerms || len(pair) < len("EURUSD") || len(pair) > len("EUR/USD") {
		return false
	}
	return slices.Contains(strings.Fields(terms), pair[len(pair)-len("USD"):])
}
