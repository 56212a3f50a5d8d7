package infer

import (
	"cmp"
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

func (mp *mapping) read(time, date *column, format string, rows []*row) reading {
	r := reading{time: time, date: date, format: format, values: make([]int64, len(rows))}
	f, err := walltime.ParseFormat(format)
	if err != nil {
		return r
	}
	zone, _ := values.LoadZone(mp.Settings.Values.Zone) // the options were checked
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
func (mp *mapping) readings(time, date *column, stated string) []reading {
	const probes = 8
	formats := timeFormats()
	if anyTime.names(time) {
		formats = append(formats, clockFormats...)
	}
	if stated != "" {
		formats = []string{stated}
	}
	if mp.hasRemarks(cmp.Or(date, time)) {
		for i, format := range formats {
			formats[i] = strings.TrimSuffix(format, walltime.IgnoreRest) + walltime.IgnoreRest
		}
	}
	filled := func(r *row) bool { return !r.misfit && r.cell(time) != "" }
	rows, first := where(mp.rows, filled), where(mp.records, filled)
	first = first[:min(len(first), probes)]
	var all []reading
	for _, format := range formats {
		if mp.read(time, date, format, first).good > 0 {
			all = append(all, mp.read(time, date, format, rows))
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

// readingsOfAny tries all formats if the preferred one does not fit, as a time's does not fit the date beside it.
func (mp *mapping) readingsOfAny(c *column, preferred string) []reading {
	if all := mp.readings(c, nil, preferred); len(all) > 0 {
		return all
	}
	return mp.readings(c, nil, "")
}

// remark matches a date that words and a second date follow, as in "03/02/2026 as of 03/01/2026".
var remark = lazyregexp.New(`^(\d[\d./-]+)(?: \pL+)+ \d[\d./-]{5,9}$`)

// hasRemarks reports whether some dates have a remark, and no cell has other words that a format would then ignore.
func (mp *mapping) hasRemarks(c *column) bool {
	texts := where(c.valuesIn(mp.records), func(text string) bool { return strings.Contains(text, " ") })
	return len(texts) > 0 && len(where(texts, remark.MatchString)) == len(texts)
}

// hasClock reports whether a column has times of day. A date may come with a time of midnight.
func (mp *mapping) hasClock(c *column) bool {
	const longestDate = len("20261231")
	return slices.ContainsFunc(c.valuesIn(mp.records), func(text string) bool {
		if remark.MatchString(text) {
			return false
		}
		if _, clock, ok := strings.Cut(text, ":"); ok {
			return !isNothing(clock) || !midnight.MatchString(text)
		}
		return len(where([]byte(text), isDigit)) > longestDate
	})
}

// holdsTimes reports whether a column other than the record's time has points in time.
func (mp *mapping) holdsTimes(c *column) bool {
	if !anyTime.names(c) {
		return false
	}
	all := mp.readings(c, nil, "")
	return len(all) > 0 && !all[0].needsDate
}
