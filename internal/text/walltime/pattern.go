package walltime

import (
	"errors"
	"fmt"
	"strings"
)

// A pattern is a sequence of directives and literal text, as strptime takes it.
type pattern []step

// A step is a directive, or a literal byte where directive is 0.
type step struct {
	directive byte
	literal   byte
	digits    int // of a fraction, as in %3f; 0 is any number
}

// directives are those that are known. %f takes the digits of a fraction, however
// many there are, and %1f to %9f exactly so many. %S takes a fraction that follows it after a point, too.
const directives = "YymdbBHIMSfpzZjs"

var shorthands = strings.NewReplacer("%T", "%H:%M:%S", "%F", "%Y-%m-%d", "%R", "%H:%M", "%e", "%d",
	"%D", "%m/%d/%y", "%h", "%b", "%k", "%H", "%l", "%I", "%L", "%f", "%N", "%f")

func parsePattern(s string) (pattern, error) {
	var p pattern
	full := shorthands.Replace(s)
	for i := 0; i < len(full); i++ {
		if full[i] != '%' {
			p = append(p, step{literal: full[i]})
			continue
		}
		if i++; i == len(full) {
			return nil, fmt.Errorf("%s ends in a single %%", quote(s))
		}
		switch {
		case full[i] == '%':
			p = append(p, step{literal: '%'})
		case full[i] >= '1' && full[i] <= '9' && strings.HasPrefix(full[i+1:], "f"):
			p = append(p, step{directive: 'f', digits: int(full[i] - '0')})
			i++
		case strings.IndexByte(directives, full[i]) < 0:
			return nil, fmt.Errorf("%%%c in %s is none of %%%s", full[i], quote(s),
				strings.Join(strings.Split(directives, ""), " %"))
		default:
			p = append(p, step{directive: full[i]})
		}
	}
	return p, nil
}

// fields are what directives have read so far; −1 is none.
type fields struct {
	year, month, day, hour, minute, second int64
	half                                   int64 // 0 is AM, 1 is PM
	hour12                                 bool
}

// read reads a text that has the pattern's form from its first byte to its last.
func (p pattern) read(text string) (wall, error) {
	var w wall
	c := cursor{s: text}
	f := fields{year: -1, month: -1, day: -1, half: -1}
	for i, s := range p {
		err := p.checkDigits(i, c)
		if err != nil && p.lacksHourZero(i, c) {
			c.s = "0" + c.s
		} else if err != nil {
			return w, fmt.Errorf("%s %w", quote(text), err)
		}
		if s.directive == 0 {
			if c.s == "" || c.s[0] != s.literal {
				return w, notOfPattern(text)
			}
			c.s = c.s[1:]
			continue
		}
		if !f.read(&c, &w, s.directive, i+1 < len(p) && p[i+1].directive == 0 && p[i+1].literal == '.') {
			return w, notOfPattern(text)
		}
		if s.digits > 0 && len(w.fraction) != s.digits {
			return w, notOfPattern(text)
		}
	}
	if c.s != "" {
		return w, notOfPattern(text)
	}
	return w, f.into(&w, text)
}

// ErrLeadingZero means that a number has too few digits for its pattern.
var ErrLeadingZero = errors.New("may have lost a leading zero")

// numeric reports whether the pattern has a step i that reads digits.
func (p pattern) numeric(i int) bool {
	return i >= 0 && i < len(p) && strings.IndexByte("YymdjHIMSf", p[i].directive) >= 0
}

// checkDigits refuses a short number where step i begins several directives without a separator. Only the
// position of a digit shows its directive there, so 01:30:00 as the number 13000 would be read as 13:00:00.
func (p pattern) checkDigits(i int, c cursor) error {
	if p.numeric(i-1) || !p.numeric(i) || !p.numeric(i+1) {
		return nil
	}
	if p[i].directive == 'Y' && !p.numeric(i+2) {
		return nil // a year has no leading zero, and the remaining digits belong to one directive
	}
	need, open := 0, false
	for k := i; p.numeric(k); k++ {
		switch {
		case p[k].directive != 'f':
			need += width(p[k].directive)
		case p[k].digits > 0:
			need += p[k].digits
		default:
			open = true
		}
	}
	digits := c.digits()
	switch {
	case digits == "":
		return nil // the directive reports that
	case len(digits) < need:
		return fmt.Errorf("%w: the pattern needs %d digits", ErrLeadingZero, need)
	case open && (len(digits)-need)%3 != 0 && digits[0] != '0' && p[i].directive != 'Y':
		// A fraction of any length would hide the missing digit.
		return fmt.Errorf("%w: restore it, or give the digits of the fraction, as in %%2f", ErrLeadingZero)
	}
	return nil
}

// lacksHourZero reports whether a number that checkDigits has refused is a time before 10:00 as an integer.
func (p pattern) lacksHourZero(i int, c cursor) bool {
	if p[i].directive != 'H' && p[i].directive != 'I' || c.s[0] == '0' {
		return false
	}
	if p.checkDigits(i, cursor{s: "0" + c.s}) != nil {
		return false
	}
	for k := i; p.numeric(k); k++ {
		if p[k].directive == 'f' && p[k].digits == 0 {
			// The length proves nothing, so the first digits must be no hour, and the fraction a usual one.
			return c.s[:2] > "23" && p.checkDigits(i, cursor{s: "1" + c.s}) == nil
		}
	}
	return true
}

func notOfPattern(text string) error {
	return fmt.Errorf("%s does not have the form of the pattern", quote(text))
}

// width is how many digits a directive takes at most.
func width(directive byte) int {
	switch directive {
	case 'Y':
		return 4
	case 'j':
		return 3
	}
	return 2
}

// read reads what one directive stands for. point reports whether the pattern itself
// has a point next.
func (f *fields) read(c *cursor, w *wall, directive byte, point bool) bool {
	switch directive {
	case 'b', 'B':
		month, ok := c.monthName()
		f.month = int64(month)
		return ok
	case 'p':
		c.blanks()
		if len(c.s) < 2 || c.s[1]|0x20 != 'm' || c.s[0]|0x20 != 'a' && c.s[0]|0x20 != 'p' {
			return false
		}
		f.half = int64((c.s[0] | 0x20 - 'a') / 15)
		c.s = c.s[2:]
		return true
	case 'z', 'Z':
		return c.zone(w) && (w.zoned || w.name != "")
	case 'f':
		w.fraction = c.digits()
		return w.fraction != ""
	case 's':
		digits := c.digits()
		if len(digits) == 0 || len(digits) > 10 {
			return false
		}
		v := parseDigits(digits)
		w.day, w.second, w.dated, w.timed, w.zoned = v/86400, v%86400, true, true, true
		return true
	}
	n := 0
	for n < width(directive) && n < len(c.s) && c.s[n]-'0' <= 9 {
		n++
	}
	if n == 0 {
		return false
	}
	v := parseDigits(c.s[:n])
	c.s = c.s[n:]
	switch directive {
	case 'Y':
		f.year = v
		return n == 4
	case 'y':
		if f.year = 2000 + v; v >= 69 { // as POSIX has it
			f.year = 1900 + v
		}
	case 'm':
		f.month = v
	case 'd':
		f.day = v
	case 'j':
		f.month, f.day = 1, v
	case 'H', 'I':
		f.hour, f.hour12, w.timed = v, directive == 'I', true
	case 'M':
		f.minute = v
	case 'S':
		f.second = v
		if !point && strings.HasPrefix(c.s, ".") {
			c.s = c.s[1:]
			w.fraction = c.digits()
			return w.fraction != ""
		}
	}
	return true
}

// into makes a wall of what was read.
func (f *fields) into(w *wall, text string) error {
	if w.dated {
		return nil // %s says it all
	}
	if f.hour12 {
		if f.hour < 1 || f.hour > 12 || f.half < 0 {
			return fmt.Errorf("%s has no hour from 1 to 12 with AM or PM", quote(text))
		}
		f.hour = f.hour%12 + 12*f.half
	}
	if f.hour > 23 || f.minute > 59 || f.second > 59 {
		return fmt.Errorf("%s: no clock shows that time of day", quote(text))
	}
	w.second = f.hour*3600 + f.minute*60 + f.second
	if f.year < 0 && f.month < 0 && f.day < 0 {
		return nil // the date is elsewhere
	}
	if f.year < 0 || f.month < 0 || f.day < 0 {
		return fmt.Errorf("%s has no complete date", quote(text))
	}
	first := daysSince1970(int(f.year), int(f.month), 1)
	if next := daysSince1970(int(f.year)+1, 1, 1); f.month == 1 && f.day > 31 && first+f.day <= next { // %j
		w.day, w.dated = first+f.day-1, true
		return nil
	}
	if !validDate(int(f.year), int(f.month), int(f.day)) {
		return fmt.Errorf("%s has a date that no calendar has", quote(text))
	}
	w.day, w.dated = first+f.day-1, true
	return nil
}
