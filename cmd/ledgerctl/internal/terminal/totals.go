package terminal

import (
	"regexp"
	"strings"
)

// keptTotals matches the totals of an order that a FIX import keeps in the field ref: see docs/spec/format.md.
// server/web/assets/codes.js has the same words.
var keptTotals = regexp.MustCompile(`^(?:CumQty: |14=)([\d.]+)(?: 151=([\d.]+))?(?: 38=([\d.]+))?` +
	`(?: 432=(\d{4})(\d\d)(\d\d)| 59=([01]))?(?: 115=(.+))?$`)

// totalsInWords replaces "CumQty: 100 151=200" by "100 filled, 200 open". Any other cell stays as it is.
func totalsInWords(cell string) string {
	m := keptTotals.FindStringSubmatch(cell)
	if m == nil {
		return cell
	}
	filled, open, ordered, date, duration, route := m[1], m[2], m[3], m[4:7], m[7], m[8]
	parts := []string{filled + " filled"}
	if open != "" {
		parts = append(parts, open+" open")
	}
	if ordered != "" {
		parts = append(parts, ordered+" ordered")
	}
	switch {
	case date[0] != "":
		parts = append(parts, "until "+strings.Join(date, "-"))
	case duration == "0":
		parts = append(parts, "for the day")
	case duration == "1":
		parts = append(parts, "beyond the day")
	}
	if route != "" {
		parts = append(parts, "via "+route)
	}
	return strings.Join(parts, ", ")
}
