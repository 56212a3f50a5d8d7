package report

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
)

var offsetParam = Param{Name: "offset", check: parsedBy(units.ParseDuration),
	Help: "days begin this `duration` after midnight, as in 17h"}

// groupParams returns the parameters of a query that groups by fields and time, after its own.
func groupParams(own ...Param) []Param {
	return slices.Concat(own, []Param{
		{Name: "every", check: parsedBy(units.ParseInterval),
			Help:    "group by time `interval`, as in 1s, 5m, 1h, 1d, 1w, 1mo, 1y",
			Suggest: []string{"1s", "10s", "1m", "5m", "1h", "1d", "1w", "1mo", "1y"}},
		zoneParam,
		offsetParam,
		{Name: "session", check: parsedBy(parseHours), Help: "use only these `hours` of each day, as in 09:30-16:00"},
		byParam,
	}, RangeParams(), []Param{
		{Name: "null", Type: Fields, Help: "treat this `field=value` as null, as in px=0"},
		rawParam,
		{Name: "workers", Type: Integer, check: between(0, 1024),
			Help: "scan with `n` threads (0: one per processor)"},
	})
}

func checkIntervals(a Args) error {
	switch {
	case a.has("offset") && a.has("session"):
		return invalid("intervals begin with the --session: leave out --offset")
	case a.has("offset") && !a.has("every"):
		return invalid("--offset of no intervals: add --every")
	}
	return nil
}

// keys returns the columns that the query groups by.
func (x *execution) keys() ([]printing.Column, error) {
	if x.by == nil {
		return nil, nil
	}
	keys, err := printing.Columns(x.schema, x.by, false)
	if err != nil && slices.ContainsFunc(x.by, func(key string) bool { return strings.HasSuffix(key, ")") }) {
		return nil, invalid("--by takes fields, not functions: use --every for intervals of time, or ledger-sql")
	}
	if err != nil {
		return nil, asInvalid(err)
	}
	return keys, nil
}

// grouped returns the query that groupParams describe.
func (x *execution) grouped(ctx context.Context, keys []printing.Column) (*query.Query, error) {
	q, err := x.retained(ctx)
	if err != nil {
		return nil, err
	}
	for _, k := range keys {
		q.By(k.Field.Name)
	}
	x.nulls = map[string]int64{}
	maps.Copy(x.nulls, x.roles().DeclaredNulls())
	declared := map[string][]string{} // by the prefix of the stream
	for _, item := range x.args.list("null") {
		s, inner := x.schemaOf(item)
		prefix := strings.TrimSuffix(item, inner)
		declared[prefix] = append(declared[prefix], inner)
		nulls, err := printing.ParseNulls(s, declared[prefix])
		if err != nil {
			return nil, inParam("null", err)
		}
		for field, value := range nulls {
			q.Null(prefix+field, value)
			x.nulls[prefix+field] = value
		}
	}
	interval := x.args.interval()
	if x.args.has("session") {
		session := parsed(x.args["session"], parseHours)
		q.Session(session.open, session.closing, interval.Zone)
	}
	if x.args.has("every") {
		q.EveryInterval(interval)
	}
	return q, nil
}

// interval returns that of the arguments every, tz, and offset or session.
func (a Args) interval() query.Interval {
	i := parsed(a["every"], units.ParseInterval)
	i.Zone, i.Offset = parsed(a["tz"], units.ParseZone), parsed(a["offset"], units.ParseDuration)
	if a.has("session") {
		i.Offset = parsed(a["session"], parseHours).open
	}
	return i
}

// parsed returns the value of an argument that has been checked, or zero for an absent one.
func parsed[T any](text string, parse func(string) (T, error)) (value T) {
	if text != "" {
		value, _ = parse(text)
	}
	return value
}

// checkDistinct refuses two columns with one name, which JSON cannot represent.
func checkDistinct(names []string) error {
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return invalid("two columns are called %q: leave one out, or give an aggregate another name with as", name)
		}
	}
	return nil
}

type hours struct{ open, closing time.Duration }

// parseHours reads "09:30-16:00". The end may be 24:00 or fall on the next day.
func parseHours(s string) (hours, error) {
	from, to, ok := strings.Cut(s, "-")
	open, openOK := parseClock(from)
	closing, closingOK := parseClock(to)
	if !ok || !openOK || !closingOK || open == closing || open == 24*time.Hour {
		return hours{}, fmt.Errorf("%.40q is not a part of a day, as in 09:30-16:00", s)
	}
	return hours{open, closing}, nil
}

func parseClock(s string) (time.Duration, bool) {
	if s == "24:00" {
		return 24 * time.Hour, true
	}
	t, err := time.Parse("15:04", s)
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute, err == nil && len(s) == 5
}
