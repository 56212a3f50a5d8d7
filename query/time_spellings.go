package query

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// The time of a record has one strict form. A bound may be written in any way that has one meaning, and this file
// turns it into the strict form, which a server of any release reads.

var dayWords = map[string]int{"yesterday": -1, "today": 0, "tomorrow": 1}

func isDayWord(s string) bool {
	_, ok := dayWords[strings.ToLower(s)]
	return ok
}

// wallForm matches a date, and then perhaps the hour and minute, the second, its fraction and an offset.
var wallForm = lazyregexp.New(
	`^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?:(:\d\d)(\.\d+)?)?(?: ?(Z|UTC|[+-]\d\d(?::?\d\d)?))?)?$`)

// dayStart follows a date that was given without a time of day. Its single decimal lets Doubts recognize that.
const dayStart = "T00:00:00.0"

// withOffset returns a date or a time in RFC 3339, and any other text unchanged. Without a zone, a date is in UTC and a
// time of day needs its offset. msg is what is wrong, if anything is.
func withOffset(s string, zone *time.Location) (_, msg string) {
	local := cmp.Or(zone, time.UTC)
	if days, ok := dayWords[strings.ToLower(s)]; ok {
		year, month, today := time.Now().In(local).Date()
		s = time.Date(year, month, today+days, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	}
	parts := wallForm.FindStringSubmatch(s)
	if parts == nil {
		return s, ""
	}
	date, clock, offset := parts[1], parts[2], parts[5]
	full := date + dayStart
	if clock != "" {
		full = date + "T" + clock + cmp.Or(parts[3], ":00") + parts[4]
	}
	wall, _, isValid := cutRFC3339(full + "Z")
	switch {
	case !isValid:
		return s, ""
	case offset == "Z" || offset == "UTC":
		return full + "Z", ""
	case offset != "":
		return full + offset[:3] + ":" + cmp.Or(strings.TrimPrefix(offset[3:], ":"), "00"), ""
	case zone == nil && clock != "":
		return s, fmt.Sprintf("%s is not a time without its zone: add an offset, as in %sZ, or give --tz",
			strconv.Quote(s), full)
	}
	offset, isUnique := offsetAt(time.Unix(wall, 0), local)
	if !isUnique && clock != "" {
		return s, fmt.Sprintf("the clocks of %v skip or repeat %s: add an offset, as in %s", zone, strconv.Quote(s),
			full+offset)
	}
	return full + offset, ""
}

// offsetAt returns a zone's offset when its clocks show what those of UTC show at wall. If they skip or repeat that
// time, it returns the earlier offset, with which midnight is the start of its day.
func offsetAt(wall time.Time, zone *time.Location) (offset string, isUnique bool) {
	const layout = "Z07:00"
	before, after := wall.Add(-day).In(zone), wall.Add(day).In(zone)
	var fitting []string
	for _, near := range []time.Time{before, after} {
		_, east := near.Zone()
		if _, then := wall.Add(-time.Duration(east) * time.Second).In(zone).Zone(); then == east {
			fitting = append(fitting, near.Format(layout))
		}
	}
	if len(slices.Compact(fitting)) != 1 {
		return before.Format(layout), false
	}
	return fitting[0], true
}

// inFull returns a bound as readTime reads it, or unchanged.
func inFull(s string, u schema.Unit) string {
	unix := strings.TrimPrefix(s, "@")
	if count, rest := cutNumber(unix); count == "" || rest != "" {
		full, _ := withOffset(s, nil)
		return full
	}
	if _, msg := bareTime(s, u); msg == "" {
		return s
	}
	// 2026101409 may be a date and an hour, or a second in 2034.
	if _, err := time.Parse("2006010215", s); err == nil && strings.HasPrefix(s, "20") {
		return s
	}
	whole, _, _ := strings.Cut(unix, ".")
	n, _ := strconv.ParseInt(whole, 10, 64) // on failure it is in no century
	for _, unit := range []string{"ns", "us", "ms", "s"} {
		if seconds := n / perSecond[unit]; seconds >= centuryBegin && seconds < centuryEnd {
			return unix + unit
		}
	}
	return s
}

// readBound is readTime for all spellings.
func readBound(s string, u schema.Unit, up bool) (n number, msg string) {
	if n, msg = readTime(s, u, up); msg == "" {
		return n, ""
	}
	if _, msg = withOffset(s, nil); msg != "" {
		return n, msg
	}
	return readTime(inFull(s, u), u, up)
}

// wallTimes returns the tokens whose meaning may depend on a zone, or none if that is nil. A date in quotes counts only
// beside a time, because it could also be an ID.
func wallTimes(toks []syntax.Token, zone *time.Location) (found []*syntax.Token) {
	if zone == nil {
		return nil
	}
	isTime := func(name string) bool { return isTimestamp(name) || strings.HasSuffix(name, "_ts") }
	besideTime := false // the last field is a time
	for i, t := range toks {
		isDay := besideTime && isDayWord(t.Text) && !followsOperand(toks[i+1])
		isLiteral := besideTime || t.Kind == syntax.Value
		isKeyword := joinsTerms(t) || followsOperand(t)
		if isDay || (isLiteral && isDate(t.Text)) {
			found = append(found, &toks[i])
		} else if t.Kind == syntax.Word && !isKeyword {
			besideTime = isTime(t.Text)
		}
	}
	return found
}

// InZone gives the offset of a zone to the dates and times in a condition, or to one by itself. zone may be nil.
// Invalid text is left for the parser to report.
func InZone(text string, zone *time.Location) (string, error) {
	if zone == nil {
		return text, nil
	}
	if full, msg := withOffset(text, zone); msg != "" {
		return "", syntax.BadAt(0, "%s", msg)
	} else if wallForm.MatchString(full) {
		return full, nil
	}
	done := syntax.TakeTurn(text)
	defer done()
	toks, _ := syntax.Lex(text)
	var out strings.Builder
	copied := 0
	for _, t := range wallTimes(toks, zone) {
		full, msg := withOffset(t.Text, zone)
		if msg != "" {
			return "", inText(syntax.BadAt(t.Pos, "%s", msg), text)
		}
		if full != t.Text {
			out.WriteString(text[copied:t.Pos] + quoted(full))
			copied = t.EndIn(text)
		}
	}
	return out.String() + text[copied:], nil
}
