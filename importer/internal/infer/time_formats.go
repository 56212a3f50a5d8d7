package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// timeFormats returns the formats to try. Of those that give equal times, the first is used.
func timeFormats() []string {
	formats := []string{"auto", "date", "dmy", "mdy", "%Y%m%d;%H%M%S", "%Y-%m-%d;%H:%M:%S", "%Y%m%d %H:%M:%S %f", "%H%M%S"}
	for _, date := range []string{"%d/%m/%y", "%m/%d/%y", "%d-%m-%y", "%m-%d-%y", "%d.%m.%y", "%d-%b-%y", "%d %b %y",
		"%y-%m-%d", "%y/%m/%d", "%y.%m.%d"} {
		for _, clock := range []string{"", " %H:%M", " %H:%M:%S", " %I:%M %p", " %I:%M:%S %p"} {
			formats = append(formats, date+clock)
		}
	}
	return formats
}

// clockFormats are tried only in a column that is named like a time, because a code or a price may fit them too.
var clockFormats = []string{"%H.%M.%S", "%H:%M:%S:%3f", "%Hh%M", "%H:%M Uhr", "%H:%M:%S Uhr"}

// A reading is what a format makes of a column of times, and perhaps one of dates.
type reading struct {
	time, date *column
	format     string
	values     []int64 // one for each row, 0 where it fails
	good       int
	needsZone  bool
	needsDate  bool
}

func (in *inference) read(time, date *column, format string, rows []*row) reading {
	r := reading{time: time, date: date, format: format, values: make([]int64, len(rows))}
	f, err := walltime.ParseFormat(format)
	if err != nil {
		return r
	}
	zone, _ := values.LoadZone(in.Settings.Values.Zone) // the options were checked
	// Any date will do to recognize a time of day.
	clock, err := walltime.NewReader(f, walltime.Options{Unit: schema.Nanosecond, Zone: zone, Date: "2001-01-01",
		Fold: walltime.FoldEarlier, Round: true})
	if err != nil {
		return r
	}
	for i, row := range rows {
		if ts, err := clock.Read(row.cell(time), row.cell(date)); err == nil {
			r.values[i] = ts
			r.good++
		}
	}
	r.needsDate, r.needsZone = clock.Used()
	return r
}

// isPast leaves a year for a wrong clock.
func (r reading) isPast() bool { return slices.Max(r.values) < time.Now().AddDate(1, 0, 0).UnixNano() }

// isInOrder reports whether so many times rise, or fall, that it is no chance.
func (r reading) isInOrder() bool {
	const least = 7
	times := slices.Compact(where(r.values, func(ts int64) bool { return ts != 0 }))
	rises := slices.IsSorted(times)
	slices.Reverse(times)
	return len(times) >= least && (rises || slices.IsSorted(times))
}

// readings returns the formats that read the most rows. Rows that are no trades count too: they may have a day above 12.
func (in *inference) readings(time, date *column, stated string) []reading {
	const probes = 8
	formats := timeFormats()
	if anyTime.names(time) {
		formats = append(formats, clockFormats...)
	}
	if stated != "" {
		formats = []string{stated}
	}
	if in.hasRemarks(cmp.Or(date, time)) {
		for i, format := range formats {
			formats[i] = strings.TrimSuffix(format, walltime.IgnoreRest) + walltime.IgnoreRest
		}
	}
	filled := func(r *row) bool { return !r.misfit && r.cell(time) != "" }
	rows, first := where(in.rows, filled), where(in.records, filled)
	first = first[:min(len(first), probes)]
	var all []reading
	for _, format := range formats {
		if in.read(time, date, format, first).good > 0 {
			all = append(all, in.read(time, date, format, rows))
		}
	}
	best := highest(all, func(r reading) int { return r.good })
	if !slices.ContainsFunc(best, func(r reading) bool { return strings.HasPrefix(r.format, "%y") }) {
		return best
	}
	// The year may be first or last. The span of the dates shows nothing: trades may be days or years apart.
	if past := where(best, reading.isPast); len(past) > 0 && !otherTime.names(time) {
		best = past
	}
	if ordered := where(best, reading.isInOrder); len(ordered) > 0 {
		best = ordered
	}
	return best
}

// remark matches a date that words and a second date follow, as in "03/02/2026 as of 03/01/2026".
var remark = lazyregexp.New(`^(\d[\d./-]+)(?: \pL+)+ \d[\d./-]{5,9}$`)

// hasRemarks reports whether some dates have a remark, and no cell has other words that a format would then ignore.
func (in *inference) hasRemarks(c *column) bool {
	texts := where(c.valuesIn(in.records), func(text string) bool { return strings.Contains(text, " ") })
	return len(texts) > 0 && len(where(texts, remark.MatchString)) == len(texts)
}

// example shows what a format makes of the first date.
func (in *inference) example(r reading, dates *column) string {
	for _, record := range in.records {
		if ts := in.read(r.time, r.date, r.format, []*row{record}).values[0]; ts != 0 {
			zone, _ := values.LoadZone(in.Settings.Values.Zone) // the options were checked
			day := time.Unix(0, ts).In(cmp.Or(zone, time.UTC)).Format("2 January 2006")
			return fmt.Sprintf("%.40q is %s (%s)", record.cell(dates), day, r.format)
		}
	}
	return r.format
}

// settleFormat chooses among the readings of one column, or asks with that answer.
func (in *inference) settleFormat(all []reading, answer ...string) reading {
	var formats []string
	differ := false
	for _, r := range all {
		formats = append(formats, r.format)
		differ = differ || !slices.Equal(r.values, all[0].values)
	}
	if differ {
		dates := cmp.Or(all[0].date, all[0].time)
		q := in.ask(fmt.Sprintf("the dates in %q do not show which number is the day: the format is one of %s",
			dates.name, listed(formats)), answer...)
		for _, r := range all {
			q.OfferValue(in.example(r, dates), r.format)
		}
	}
	// Detection reads this file, but the next one may need the order of day and month.
	dayFirst, monthFirst := indexOfFormat(formats, "dmy"), indexOfFormat(formats, "mdy")
	if (dayFirst < 0) != (monthFirst < 0) {
		return all[max(dayFirst, monthFirst)]
	}
	return all[0]
}

func indexOfFormat(formats []string, name string) int {
	return max(slices.Index(formats, name), slices.Index(formats, name+walltime.IgnoreRest))
}

var zoneInName = lazyregexp.New(
	`(?i)(?:^|[^a-z]|time|date)(?:UTC|GMT) ?(?:([+-])0?(\d\d?)(?::?00)?)?(?:[^\w+:-]|_|$)`)

// zoneOfFile returns the zone that a header such as "Date (UTC)" or a column of zones names, or "".
func (in *inference) zoneOfFile(r reading) string {
	for _, c := range in.columnsNamed(zoneName) {
		names := c.valuesIn(in.records)
		if len(names) > 1 {
			in.ask(fmt.Sprintf("the times are in the zones %s: import each by itself", listed(names)),
				"--only", c.name+"=ZONE")
		}
		// An abbreviation such as EST may stand for summer time too.
		if len(names) > 0 && strings.Contains(names[0], "/") {
			return names[0]
		}
	}
	names := strings.NewReplacer("(+", "(UTC+", "(-", "(UTC-").Replace(r.time.name + ", " + cmp.Or(r.date, r.time).name)
	m := zoneInName.FindStringSubmatch(names)
	switch {
	case m == nil:
		return ""
	case isNothing(m[2]):
		return "UTC"
	}
	return "Etc/GMT" + map[string]string{"+": "-", "-": "+"}[m[1]] + m[2] // these zones have their signs reversed
}

// settleZone sets the zone of times that have none.
func (in *inference) settleZone(r reading) {
	own := in.zoneOfFile(r)
	zone := cmp.Or(in.decisions.Values.Zone, own)
	if zone == "" {
		q := in.ask(fmt.Sprintf("the times in %q have no zone: name one, such as UTC or America/New_York", r.time.name),
			"--tz", "ZONE")
		for _, usual := range []string{"UTC", "America/New_York", "Europe/London", "Europe/Berlin"} {
			q.OfferValue(usual, usual)
		}
	}
	if own != "" && zone != own {
		in.ask(fmt.Sprintf("the file names its own zone, which is not %s: use that, or override it with --preset", zone),
			"--tz", own).Offer("use "+own, "--tz", own)
	}
	in.Settings.Values.Zone = zone
}
