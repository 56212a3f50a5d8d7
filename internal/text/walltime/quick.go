package walltime

import "example.com/ledger/internal/base/digits"

// The two forms that nearly all large files use are read here in one pass. Any other text, and any
// error, is left to the general code.

// quickISO reads 2026-10-12T09:30:00.5Z, where the T may be a space and the fraction and Z are optional.
func (r *Reader) quickISO(text string) (ts int64, ok bool) {
	const dateLen, clockEnd = len("2026-10-12"), len("2026-10-12T09:30:00")
	if len(text) < clockEnd || text[13] != ':' || text[16] != ':' || text[dateLen] != 'T' && text[dateLen] != ' ' {
		return 0, false
	}
	if (!r.isoDay.known || text[:dateLen] != string(r.isoDate[:])) && !r.setISODate(text[:dateLen]) {
		return 0, false
	}
	hour, minute, second := pair(text[11], text[12]), pair(text[14], text[15]), pair(text[17], text[18])
	if hour > 23 || minute > 59 || second > 59 {
		return 0, false
	}
	var sub int64
	rest := text[clockEnd:]
	if len(rest) > 1 && rest[0] == '.' {
		n := 1
		for ; n < len(rest) && n <= r.digits && rest[n]-'0' <= 9; n++ {
			sub = 10*sub + int64(rest[n]-'0')
		}
		if n == 1 {
			return 0, false
		}
		sub, rest = sub*pow10[r.digits-n+1], rest[n:]
	}
	seconds := r.isoDay.n*86400 + hour*3600 + minute*60 + second
	if rest != "Z" && rest != "+00:00" {
		if rest != "" || !r.zone.steady(seconds) {
			return 0, false
		}
		seconds -= r.zone.east
		r.zone.newest, r.usedZone = seconds, true
	}
	return seconds*r.per + sub, seconds >= 0 && seconds < explicitEnd
}

func (r *Reader) setISODate(text string) bool {
	c, w := cursor{s: text}, wall{}
	if text[4] != '-' || c.date(&w) != nil || c.s != "" {
		return false
	}
	r.isoDay = day{w.day, true}
	copy(r.isoDate[:], text)
	return true
}

// pair returns the value of two digits, or 100 if they are something else.
func pair(a, b byte) int64 {
	if a-'0' > 9 || b-'0' > 9 {
		return 100
	}
	return int64(a-'0')*10 + int64(b-'0')
}

// quickCount reads a whole number of s, ms, us or ns since 1970 that has ten digits of seconds.
func (r *Reader) quickCount(text string) (ts int64, ok bool) {
	places := len(text) - 10
	if places < 0 || places > r.digits || places%3 != 0 || text[0] == '0' || text[0] > '3' ||
		r.format.kind == kindSince1970 && places != r.format.digits {
		return 0, false
	}
	ts, count := digits.Parse(0, text)
	return ts * pow10[r.digits-places], count == len(text)
}
