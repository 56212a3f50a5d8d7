package query

import (
	"strings"
	"time"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// agoUnits are the units of times that count back from now. Shorter ones need now-
// before them: 10s without it is ten seconds after 1970 began.
var agoUnits = map[string]time.Duration{
	"w": 7 * day, "d": day, "h": time.Hour, "m": time.Minute,
	"s": time.Second, "ms": time.Millisecond, "us": time.Microsecond, "µs": time.Microsecond, "ns": 1,
}

// ago reads how long before now a time is: "now", "now-30s", or without now- in weeks,
// days, hours and minutes: "10m", "1h30m", "5 minutes ago".
func ago(s string) (d time.Duration, ok bool) {
	rest, fromNow := strings.CutPrefix(s, "now")
	if fromNow {
		if rest == "" {
			return 0, true
		}
		if rest, ok = strings.CutPrefix(rest, "-"); !ok {
			return 0, false
		}
	}
	if rest == "" || len(rest) > countMax {
		return 0, false
	}
	if rest[0] == '-' && !fromNow && len(rest) > 1 { // as journalctl has it
		rest = rest[1:]
	}
	if short := timemath.ShortUnits(strings.TrimSuffix(rest, " ago")); short != rest && short != "" {
		rest, fromNow = short, true // no Unix time is written so
	}
	for rest != "" {
		n := 0
		for n < len(rest) && syntax.IsDigit(rest[n]) {
			n++
		}
		end := n
		for end < len(rest) && !syntax.IsDigit(rest[end]) {
			end++
		}
		unit, known := agoUnits[rest[n:end]]
		if n == 0 || n > 9 || !known || !fromNow && unit < time.Minute {
			return 0, false
		}
		count := time.Duration(0)
		for _, c := range rest[:n] {
			count = 10*count + time.Duration(c-'0')
		}
		if count > (1<<62-d)/unit {
			return 0, false
		}
		d += count * unit
		rest, fromNow = rest[end:], true // seconds may follow, as in 1m30s
	}
	return d, true
}

// timeAgo finds a time that counts back from now among those in unit u, rounded up.
func timeAgo(s string, u schema.Unit) (n number, ok bool) {
	d, ok := ago(s)
	if !ok {
		return n, false
	}
	t := time.Now().Add(-d)
	n, _ = joinTime(t.Unix(), fraction(t), u, true)
	return n, true
}
