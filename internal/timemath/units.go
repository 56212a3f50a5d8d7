package timemath

import "strings"

// A capital M is missing, because it means minutes to some and months to others.
var shortUnits = map[string]string{
	"sec": "s", "secs": "s", "second": "s", "seconds": "s",
	"min": "m", "mins": "m", "minute": "m", "minutes": "m",
	"H": "h", "hr": "h", "hrs": "h", "hour": "h", "hours": "h",
	"D": "d", "day": "d", "days": "d",
	"W": "w", "week": "w", "weeks": "w",
	"month": "mo", "months": "mo",
	"Y": "y", "yr": "y", "year": "y", "years": "y",
}

// ShortUnits writes a duration such as "1 hour 30min" as "1h30m". It leaves other text as it is.
func ShortUnits(duration string) string {
	const digits = "0123456789."
	var out strings.Builder
	for rest := duration; rest != ""; {
		unit := strings.TrimLeft(rest, digits)
		out.WriteString(rest[:len(rest)-len(unit)])
		rest = ""
		if end := strings.IndexAny(unit, digits); end >= 0 {
			unit, rest = unit[:end], unit[end:]
		}
		if short, ok := shortUnits[strings.TrimSpace(unit)]; ok {
			unit = short
		}
		out.WriteString(unit)
	}
	return out.String()
}
