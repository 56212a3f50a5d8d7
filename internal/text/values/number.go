package values

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"example.com/ledger/internal/base/digits"
	"example.com/ledger/schema"
)

// ErrAbbreviated means that a program has cut the last digits off a long number.
var ErrAbbreviated = errors.New("looks like a long number that a spreadsheet has rounded; " +
	"export the column again as text, with all its digits")

// A quick parses plain numbers of up to 18 digits, as nearly all are, without allocating.
type quick struct {
	scale  int
	max    int64 // of the field's kind
	signed bool
	point  byte
	doubt  bool // three decimals are suspect, because the field has fewer
}

func newQuick(f schema.Field, r Rules) quick {
	bits := 8 * f.Kind.Size()
	if f.Kind.Signed() || bits == 64 {
		bits--
	}
	q := quick{scale: int(f.Scale), max: int64(uint64(1)<<bits - 1), signed: f.Kind.Signed(), point: '0',
		doubt: r.DoubtPoint && f.Scale < 3}
	if point := cmp.Or(r.Numbers.Decimal, "."); len(point) == 1 {
		q.point = point[0]
	}
	return q
}

// parse returns false for any text that needs the general parser, which may still accept it.
func (q *quick) parse(text string) (v int64, ok bool) {
	negative := len(text) > 1 && text[0] == '-' && q.signed
	if negative {
		text = text[1:]
	}
	if text == "" || len(text) > 18 {
		return 0, false
	}
	v, i := digits.Parse(0, text)
	missing := q.scale
	if i < len(text) {
		if text[i] != q.point || i == 0 || i >= floatDigits || q.doubt && len(text) == i+4 {
			return 0, false
		}
		var kept int
		v, kept = digits.Parse(v, text[i+1:min(len(text), i+1+missing)])
		for i, missing = i+1+kept, missing-kept; i < len(text); i++ {
			if text[i] != '0' {
				return 0, false
			}
		}
	}
	for ; missing > 0; missing-- {
		if v > (1<<63-1)/10 {
			return 0, false
		}
		v *= 10
	}
	if negative {
		return -v, v <= q.max
	}
	return v, v <= q.max
}

// floatDigits is the length from which a whole number may not survive a float64.
const floatDigits = 16

// number parses any spelling of a number.
func (p *Parser) number(text string, from Origin) (int64, error) {
	d, err := p.numeral(text, from)
	if err != nil {
		return 0, err
	}
	return p.store(d, text)
}

func (p *Parser) numeral(text string, from Origin) (numeral, error) {
	format := p.rules.Numbers
	if from&Typed != 0 {
		format = Numbers{}
	}
	d, ok := format.split(text)
	if !ok {
		return d, format.notNumber(text, p.field)
	}
	if p.quick.doubt && d.mayBeGrouped() {
		return d, fmt.Errorf("%s: the point in %.40q may separate thousands in a file with semicolons; "+
			"give --decimal , --thousands . if it does, and --decimal . if not", p.field.Name, text)
	}
	return d, nil
}

// Plain returns a number in any spelling as digits with a sign and a point, for a caller that needs no field.
func (n Numbers) Plain(text string) (string, bool) {
	d, ok := n.split(text)
	if !ok {
		return "", false
	}
	whole, fraction := d.positional()
	return d.plain(whole, fraction), true
}

// plain joins the sign of d and some digits.
func (d numeral) plain(whole, fraction string) string {
	plain := cmp.Or(whole, "0")
	if fraction != "" {
		plain += "." + fraction
	}
	if d.negative {
		plain = "-" + plain
	}
	return plain
}

// store converts a numeral to the field's scale and kind.
func (p *Parser) store(d numeral, text string) (int64, error) {
	whole, fraction := d.positional()
	inexact := p.mayHaveLostDigits(d, whole)
	switch {
	case inexact && !p.amount:
		return 0, fmt.Errorf("%s: %.40q %w", p.field.Name, text, ErrAbbreviated)
	case inexact && !p.rules.Round:
		return 0, fmt.Errorf("%s: %.40q %w, or accept it with --round", p.field.Name, text, ErrAbbreviated)
	}
	if scale := int(p.field.Scale); len(fraction) > scale && p.rules.Round {
		whole, fraction = roundHalfEven(whole, fraction, scale)
		inexact = true
	}
	v, err := p.field.ParseValue(d.plain(whole, fraction))
	if outside, ok := errors.AsType[*schema.RangeError](err); ok && outside.TooFine {
		return 0, fmt.Errorf("%w; --round rounds it", err)
	}
	if err == nil && inexact {
		p.rules.countRounded()
	}
	return v, err
}

// mayHaveLostDigits recognizes the notation of spreadsheets and, in a field that may hold ids, any
// long number that has passed through floating point. A round number such as 1.5e12 is exact.
func (p *Parser) mayHaveLostDigits(d numeral, whole string) bool {
	if d.abbreviated() && (d.mark == "E+" || !p.amount && len(strings.Trim(whole, "0")) > 3) {
		return true
	}
	const exactFloats = "9007199254740992" // 2^53
	return !p.amount && d.fraction != "" && len(strings.TrimRight(whole, "0")) > 3 &&
		(len(whole) > floatDigits || len(whole) == floatDigits && whole >= exactFloats)
}

// roundHalfEven shortens a fraction, which has no trailing zeros, to scale digits.
func roundHalfEven(whole, fraction string, scale int) (string, string) {
	digits, rest := []byte("0"+whole+fraction[:scale]), fraction[scale:]
	if i := len(digits) - 1; rest > "5" || rest == "5" && digits[i]&1 == 1 {
		for ; digits[i] == '9'; i-- {
			digits[i] = '0'
		}
		digits[i]++
	}
	point := len(digits) - scale
	return strings.TrimLeft(string(digits[:point]), "0"), string(digits[point:])
}

// Integer parses a whole number that is written without a point or an exponent, such as an id.
func (p *Parser) Integer(text string) (int64, error) {
	if strings.IndexByte(text, p.quick.point) < 0 || p.quick.point == '0' {
		if v, ok := p.quick.parse(text); ok {
			return v, nil
		}
	}
	switch {
	case IsAbbreviated(text):
		return 0, fmt.Errorf("%.40q %w", text, ErrAbbreviated)
	case strings.Contains(text, "."):
		return 0, fmt.Errorf("%.40q is no whole number", text)
	}
	return p.field.ParseValue(text)
}

// IsAbbreviated reports whether a string is a long number as spreadsheets save it, in any locale.
func IsAbbreviated(text string) bool {
	if n := len(text); n < 5 || text[n-3] != '+' {
		return false
	}
	d, ok := Numbers{}.split(strings.Replace(text, ",", ".", 1))
	return ok && d.abbreviated()
}
