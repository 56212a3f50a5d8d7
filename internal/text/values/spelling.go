package values

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"example.com/ledger/internal/engine/codetext"
)

// Numbers describe how the input writes numbers. The zero value is 1234.5.
// Imports store its printed form to recognize a file, so its fields must not change.
type Numbers struct {
	Decimal   string // the decimal separator; "" is a point
	Thousands string // the separator of digit groups; "" is none
	Currency  bool   // a currency symbol or code may precede or follow a number
}

// Named reports whether a separator is given. Validated forgets that of a decimal point.
func (n Numbers) Named() bool { return n.Decimal != "" || n.Thousands != "" }

// Validated returns n in its normal form. It refuses separators that are ambiguous.
func (n Numbers) Validated() (Numbers, error) {
	if n.Decimal == "." {
		n.Decimal = ""
	}
	for _, sign := range []string{n.Decimal, n.Thousands} {
		if r, size := utf8.DecodeRuneInString(sign); sign != "" && (size != len(sign) ||
			unicode.IsDigit(r) || strings.ContainsAny(sign, "-+eE()"+unicodeMinus)) {
			return n, fmt.Errorf("%.40q can't be a sign within a number", sign)
		}
	}
	if n.Thousands == cmp.Or(n.Decimal, ".") {
		return n, errors.New("the sign between thousands is also the decimal one: give both")
	}
	return n, nil
}

const (
	unicodeMinus = "\u2212"
	exponentMax  = 400 // beyond that of any float64
)

// A numeral is a number as it was written.
type numeral struct {
	negative        bool
	whole, fraction string // digits; one of them may be empty
	exponent        int
	mark            string // starts the exponent: "", "e", "E+" and so on
}

// split takes a number apart.
func (n Numbers) split(text string) (d numeral, ok bool) {
	s, negative := n.cutSign(text)
	if d.negative = negative; !d.cutExponent(&s) {
		return d, false
	}
	d.whole, d.fraction, _ = strings.Cut(s, cmp.Or(n.Decimal, "."))
	if n.Thousands != "" && d.whole != "" && !codetext.IsDigits(d.whole) {
		if d.whole, ok = n.joinGroups(d.whole); !ok {
			return d, false
		}
	}
	return d, codetext.IsDigits(d.whole + d.fraction)
}

// cutSign removes blanks, currency symbols and at most one sign.
func (n Numbers) cutSign(text string) (rest string, negative bool) {
	trim := func(s string) string {
		if n.Currency {
			return strings.TrimFunc(cutUnit(s), func(r rune) bool { return isCurrency(r) || unicode.IsSpace(r) })
		}
		return strings.TrimSpace(s)
	}
	s := trim(text)
	if len(s) > 2 && s[0] == '(' && s[len(s)-1] == ')' {
		return trim(s[1 : len(s)-1]), true
	}
	for _, minus := range []string{"-", unicodeMinus} {
		if rest, ok := strings.CutPrefix(s, minus); ok {
			return trim(rest), true
		}
		if rest, ok := strings.CutSuffix(s, minus); ok {
			return trim(rest), true
		}
	}
	return trim(strings.TrimPrefix(s, "+")), false
}

func isCurrency(r rune) bool { return unicode.Is(unicode.Sc, r) }

// notUnits look like the code of a currency, but change the sign or the size of their number.
var notUnits = []string{"DEBIT", "CREDIT", "MIO", "MIL", "MLN", "MRD", "BLN", "TSD", "BPS", "PCT", "MILLION", "BILLION"}

// cutUnit removes a code such as SEK or USDT from the end of a number, or one such as SEK or US$ from its start.
func cutUnit(text string) string {
	const capitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	text = strings.TrimSpace(text)
	isCode := func(code string) bool { return len(code) >= 3 && !slices.Contains(notUnits, code) }
	if rest := strings.TrimRight(text, capitals); isCode(text[len(rest):]) {
		return rest
	}
	rest := strings.TrimLeft(text, capitals)
	code := text[:len(text)-len(rest)]
	if strings.HasPrefix(rest, "$") && len(code) <= 3 {
		return rest
	}
	if isCode(code) && len(code) == 3 {
		return rest
	}
	return strings.TrimSuffix(text, "kr")
}

// cutExponent moves the exponent from *s to d. It returns false if that is malformed.
func (d *numeral) cutExponent(s *string) bool {
	i := strings.IndexAny(*s, "eE")
	if i < 0 {
		return true
	}
	var err error
	if d.exponent, err = strconv.Atoi((*s)[i+1:]); err != nil {
		return false
	}
	d.mark, *s = strings.TrimRight((*s)[i:], "0123456789"), (*s)[:i]
	return d.exponent >= -exponentMax && d.exponent <= exponentMax
}

// joinGroups removes the separators of thousands. Groups have three digits, but those before the last
// may have two, as in India. So 1,50 and 0,500 are refused: their comma is probably a decimal one.
func (n Numbers) joinGroups(whole string) (string, bool) {
	groups := strings.Split(whole, n.Thousands)
	if n.Thousands == " " { // includes no-break and thin spaces
		groups = strings.FieldsFunc(whole, unicode.IsSpace)
	}
	for i, g := range groups {
		if i == 0 && (g == "" || len(g) > 3 || g[0] == '0') ||
			i > 0 && len(g) != 3 && (i == len(groups)-1 || len(g) != 2) {
			return "", false
		}
	}
	return strings.Join(groups, ""), true
}

// mayBeGrouped reports whether the point of d would also fit as a separator of thousands.
func (d numeral) mayBeGrouped() bool {
	return len(d.fraction) == 3 && d.mark == "" && d.whole != "" && len(d.whole) <= 3 && d.whole[0] != '0'
}

// positional applies the exponent. The results have no leading and no trailing zeros, respectively.
func (d numeral) positional() (whole, fraction string) {
	digits, point := d.whole+d.fraction, len(d.whole)+d.exponent
	if point < 0 {
		digits, point = strings.Repeat("0", -point)+digits, 0
	} else if point > len(digits) {
		digits += strings.Repeat("0", point-len(digits))
	}
	return strings.TrimLeft(digits[:point], "0"), strings.TrimRight(digits[point:], "0")
}

// abbreviated reports whether d is a number of 12 or more digits whose last ones are not written.
// That is how spreadsheets save long numbers: 1.23457E+15.
func (d numeral) abbreviated() bool {
	return d.exponent > len(d.fraction) && len(strings.TrimLeft(d.whole, "0"))+d.exponent >= 12
}
