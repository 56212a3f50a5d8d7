package report

import (
	"regexp"
	"strings"

	"example.com/ledger/query"
	"example.com/ledger/schema"
)

const (
	quotedPattern = `"[^"]*"|'[^']*'`
	valuePattern  = `(?:` + quotedPattern + `|(?i:now)\s*-\s*[\wµ]+|[\wµ.:+-]+)`
)

var (
	// timeComparison also matches strings, so that it never matches inside one.
	// It includes adjacent operators: in arithmetic, 1m is a duration.
	timeComparison = regexp.MustCompile(quotedPattern + `|&&|\|\||(?:[-+*/%&|.]\s*)?` +
		`\bts\b\s*(?i:not\s+)?(?:[<>=!]+\s*` + valuePattern +
		`|(?i:between)\s*` + valuePattern + `\s*(?i:and)\s*` + valuePattern + `|(?i:in)\s*\[[^\]]*\])` +
		`(?:\s*[-+*/%])?`)
	timeValue    = regexp.MustCompile(valuePattern)
	relativeTime = regexp.MustCompile(`^["']?(?:((?i:now))\s*(-\s*[\wµ]+)?|((?:\d+[wdhm])+))["']?$`)
)

// ResolveWhere replaces the relative times in a condition with absolute ones. A condition that is
// bound repeatedly, while following or after a reconnect, then keeps selecting the same records.
// Invalid text is left for Condition.Bind to report.
func ResolveWhere(where string, unit schema.Unit) string {
	resolve := func(value string) string {
		m := relativeTime.FindStringSubmatch(value)
		if m == nil {
			return value
		}
		ts, err := query.ParseBound(unit, strings.ToLower(m[1])+strings.Join(strings.Fields(m[2]), "")+m[3])
		if err != nil {
			return value
		}
		return `"` + absolute(ts, unit) + `"`
	}
	return timeComparison.ReplaceAllStringFunc(where, func(text string) string {
		if !strings.HasPrefix(text, "ts") || strings.ContainsAny(text[len(text)-1:], "-+*/%") {
			return text
		}
		return timeValue.ReplaceAllStringFunc(text, resolve)
	})
}
