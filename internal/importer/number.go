package importer

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"example.com/ledger/schema"
)

// Numbers say how a file writes numbers. The zero value is 1234.5.
type Numbers struct {
	Decimal   string // sign before the fraction; "" is a point
	Thousands string // sign between groups of digits; "" is none
	Currency  bool   // a currency's sign may be before or after a number
}

// exponentMax bounds exponents: no number that fits a field needs more.
const exponentMax = 40

// parse reads a number into a field, exactly. Zeros that end the fraction don't count.
func (n Numbers) parse(text string, f schema.Field) (int64, error) {
	if n == (Numbers{}) {
		v, err := f.ParseValue(schema.TrimZeros(text))
		if err == nil || !errors.Is(err, schema.ErrDecimal) {
			return v, err
		}
	}
	plain, err := n.plain(text)
	if err != nil {
		return 0, err
	}
	return f.ParseValue(schema.TrimZeros(plain))
}

// A quick reads plain numbers of up to 18 digits into a field, as nearly all are. What it
// doesn't read may be right or wrong: the long way decides.
type quick struct {
	scale int
	max   int64 // of the field's kind
}

func newQuick(f schema.Field) quick {
	bits := 8 * f.Kind.Size()
	if f.Kind.Signed() || bits == 64 {
		bits--
	}
	return quick{int(f.Scale), int64(uint64(1)<<bits - 1)}
}

// read returns the number that a text is.
func (q quick) read(text string) (v int64, ok bool) {
	if text == "" || len(text) > 18 {
		return 0, false
	}
	point := len(text)
	for i := range len(text) {
		switch c := text[i] - '0'; {
		case c <= 9:
			v = 10*v + int64(c)
		case text[i] == '.' && i > 0 && i < len(text)-1 && point == len(text):
			point = i
		default:
			return 0, false
		}
	}
	places := max(len(text)-point-1, 0)
	for ; places > q.scale; places-- {
		if v%10 != 0 {
			return 0, false
		}
		v /= 10
	}
	for ; places < q.scale; places++ {
		if v > q.max/10 {
			return 0, false
		}
		v *= 10
	}
	return v, v <= q.max
}

// plain rewrites a number as schema.ParseDecimal takes it: .5 and 5. get their zeros,
// 1e-08 its digits, and what else the file writes is taken out. A text that is no
// number comes back as it is, or is an error.
func (n Numbers) plain(text string) (string, error) {
	s, sign := strings.TrimSpace(text), ""
	if n.Currency {
		s = strings.TrimFunc(s, isCurrency)
	}
	if s != "" && (s[0] == '-' || s[0] == '+') {
		sign, s = s[:1], s[1:]
		if n.Currency {
			s = strings.TrimFunc(s, isCurrency)
		}
	}
	decimal := n.Decimal
	if decimal == "" {
		decimal = "."
	}
	s, exponent, err := cutExponent(s)
	if err != nil {
		return "", err
	}
	whole, fraction, point := strings.Cut(s, decimal)
	if n.Thousands != "" {
		if whole, err = n.join(whole); err != nil {
			return "", fmt.Errorf("%q: %w", shorten(text), err)
		}
	}
	if whole == "" && fraction == "" || !isDigits(whole) || !isDigits(fraction) {
		return text, nil
	}
	if !point && exponent == 0 {
		return sign + whole, nil
	}
	if exponent > 0 {
		fraction += strings.Repeat("0", exponent)
		whole, fraction = whole+fraction[:exponent], fraction[exponent:]
	} else if exponent < 0 {
		whole = strings.Repeat("0", -exponent) + whole
		cut := len(whole) + exponent
		whole, fraction = whole[:cut], whole[cut:]+fraction
	}
	if whole = strings.TrimLeft(whole, "0"); whole == "" {
		whole = "0"
	}
	if fraction == "" {
		return sign + whole, nil
	}
	return sign + whole + "." + fraction, nil
}

func isCurrency(r rune) bool { return unicode.Is(unicode.Sc, r) || unicode.IsSpace(r) }

// isDigits reports whether there is nothing but digits in s.
func isDigits(s string) bool { return strings.Trim(s, "0123456789") == "" }

// cutExponent cuts e-08 off a number.
func cutExponent(s string) (number string, exponent int, err error) {
	i := strings.IndexAny(s, "eE")
	if i < 1 {
		return s, 0, nil
	}
	digits := s[i+1:]
	negative := strings.HasPrefix(digits, "-")
	if negative || strings.HasPrefix(digits, "+") {
		digits = digits[1:]
	}
	if digits == "" || !isDigits(digits) {
		return s, 0, nil
	}
	for _, c := range digits {
		if exponent = 10*exponent + int(c-'0'); exponent > exponentMax {
			return "", 0, fmt.Errorf("%q has an exponent above %d", shorten(s), exponentMax)
		}
	}
	if negative {
		exponent = -exponent
	}
	return s[:i], exponent, nil
}

// join takes the signs between groups of digits out. Groups have three digits, or two
// before the last, as in India: 1,50 is a mistake, or a number whose sign is another.
func (n Numbers) join(whole string) (string, error) {
	groups := strings.Split(whole, n.Thousands)
	if n.Thousands == " " { // which typesetters replace by others
		groups = strings.FieldsFunc(whole, unicode.IsSpace)
	}
	for i, g := range groups {
		last := i == len(groups)-1
		if i > 0 && len(g) != 3 && (last || len(g) != 2) || i == 0 && !last && (len(g) < 1 || len(g) > 3) {
			return "", fmt.Errorf("its groups of digits are not thousands")
		}
	}
	return strings.Join(groups, ""), nil
}

// Check refuses signs that can't be told from each other or from digits.
func (n Numbers) Check() error {
	for _, sign := range []string{n.Decimal, n.Thousands} {
		if r, size := utf8.DecodeRuneInString(sign); sign != "" && (size != len(sign) ||
			unicode.IsDigit(r) || strings.ContainsAny(sign, "-+eE")) {
			return fmt.Errorf("%q can't be a sign within a number", sign)
		}
	}
	if n.Thousands != "" && (n.Thousands == n.Decimal || n.Thousands == "." && n.Decimal == "") {
		return errors.New("the sign between thousands is also the decimal one: give both")
	}
	return nil
}
