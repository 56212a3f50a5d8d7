package infer

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

func timeRank(c *column) int {
	switch {
	case otherTime.names(c):
		return 0
	case wasExecuted.names(c) && anyTime.names(c), c.key == "executed", c.key == "filled":
		return filled
	case plainTime.names(c):
		return usual
	case anyTime.names(c), c.hasDates, c.index == 0 && !idName.names(c) && c.name != "":
		return vague
	}
	return 0
}

// hasClock reports whether a column has times of day. A date may come with a time of midnight.
func (in *inference) hasClock(c *column) bool {
	const longestDate = len("20261231")
	return slices.ContainsFunc(c.valuesIn(in.records), func(text string) bool {
		if _, clock, ok := strings.Cut(text, ":"); ok {
			return !isNothing(clock) || !midnight.MatchString(text)
		}
		return len(where([]byte(text), isDigit)) > longestDate
	})
}

var (
	midnight    = regexp.MustCompile(`[ T]0?0:00`)
	writtenDate = regexp.MustCompile(`^\d{1,4}[-/. ](\d\d?|[A-Za-z]{3})[-/. ]\d{2,4}`)
)

// timeCandidates returns the columns, and the pairs of a time of day and a date, that have the best names.
func (in *inference) timeCandidates() []reading {
	var candidates []reading
	var dates, clocks []*column
	stated, statedDate := in.table.find(in.Settings.TimeColumn), in.table.find(in.Settings.DateColumn)
	for _, c := range in.table.columns {
		isStated := c == stated || c == statedDate
		mayBeTime := timeRank(c) > 0 && c != in.qty && c != in.px
		if !mayBeTime && !isStated {
			continue
		}
		all := in.readings(c, nil, in.Settings.Values.TimeFormat)
		if len(all) == 0 {
			all = in.readings(c, nil, "")
		}
		switch {
		case len(all) == 0:
		case all[0].needsDate:
			clocks = append(clocks, c)
		case in.hasClock(c):
			candidates = append(candidates, reading{time: c})
		default:
			candidates = append(candidates, reading{time: c})
			dates = append(dates, c)
		}
	}
	dates = highest(dates, timeRank)
	if statedDate != nil || len(dates) == 0 {
		dates = []*column{statedDate}
	}
	for _, clock := range clocks {
		for _, date := range dates {
			if len(in.readings(clock, date, in.Settings.Values.TimeFormat)) > 0 {
				candidates = append(candidates, reading{time: clock, date: date, needsDate: date == nil})
			}
		}
	}
	if stated != nil {
		return where(candidates, func(r reading) bool { return r.time == stated })
	}
	return highest(candidates, in.rankOf)
}

// rankOf prefers a time to a date, but a trade's date to a time that may be its order's.
func (in *inference) rankOf(r reading) int {
	switch {
	case r.time.name == "ts":
		return 10
	case r.needsDate:
		return 1
	case r.date == nil && !in.hasClock(r.time):
		return map[int]int{vague: 2, usual: 4, filled: 5}[timeRank(r.time)]
	}
	return map[int]int{vague: 3, usual: 6, filled: 7}[timeRank(r.time)]
}

// chooseTime returns the columns of the time, or asks.
func (in *inference) chooseTime() (time, date *column) {
	stated, statedDate := in.table.find(in.Settings.TimeColumn), in.table.find(in.Settings.DateColumn)
	candidates := in.timeCandidates()
	hasDate := slices.ContainsFunc(candidates, func(r reading) bool { return !r.needsDate })
	givesDate := in.given.Values.Date != "" || strings.Contains(in.Settings.FileName, "{date}")
	if !hasDate && !givesDate && stated == nil {
		for _, c := range in.table.columns {
			c.hasDates = in.allRecords(func(r *row) bool { return writtenDate.MatchString(r.cell(c)) })
		}
		candidates = in.timeCandidates()
	}
	hasNoChoice := len(candidates) == 0 || statedDate != nil
	if stated != nil && hasNoChoice {
		return stated, statedDate
	}
	if len(candidates) == 0 {
		q := in.ask("no column is known to have the time in a known format: name it, with --time-format if need be, or "+
			"with --tz if it abbreviates its zone", "--time-column", "COLUMN")
		in.offerColumns(q, in.table.columns)
		return nil, nil
	}
	// Some files have the same instant twice. The one with a zone, and then the finer one, says more.
	var columns []*column
	for i, c := range candidates {
		format := "auto"
		if all := in.readings(c.time, c.date, in.Settings.Values.TimeFormat); len(all) > 0 {
			format = all[0].format
		}
		candidates[i] = in.read(c.time, c.date, format, in.records)
		columns = append(columns, c.time)
	}
	best := highest(candidates, func(r reading) int {
		rank := 1 + len(where(r.values, func(ts int64) bool { return ts%1e9 != 0 }))
		if !r.needsZone {
			rank += len(r.values)
		}
		return rank
	})[0]
	for _, other := range candidates {
		isSame := func(a, b int64) bool {
			const quarterHour, offsetMax = 15 * 60, 14 * 60 * 60
			seconds := max(a, b)/1e9 - min(a, b)/1e9
			isLocal := other.needsZone && !best.needsZone && seconds%quarterHour == 0 && seconds <= offsetMax
			return seconds == 0 || isLocal
		}
		if !slices.EqualFunc(best.values, other.values, isSame) {
			in.askAboutTime(columns)
		}
	}
	return best.time, best.date
}

// askAboutTime takes the column of the time of each candidate. They are all equal if only the date is open.
func (in *inference) askAboutTime(columns []*column) {
	names := slices.Compact(namesOf(columns))
	if len(names) == 1 {
		q := in.ask(fmt.Sprintf("several columns may have the date of %q", names[0]), "--date-column", "COLUMN")
		in.offerColumns(q, where(in.table.columns, in.holdsTimes))
		return
	}
	in.offerColumns(in.ask("the time may be in any of "+listed(names), "--time-column", "COLUMN"), slices.Compact(columns))
}

func (in *inference) mapTime() {
	if _, isMapped := in.stated["ts"]; isMapped {
		in.ask("without --preset, name the time with --time-column and --time-format instead of --map ts")
		return
	}
	if name := in.Settings.TimeColumn; name != "" && in.table.find(name) == nil {
		in.ask(fmt.Sprintf("--time-column %q is none of %s", name, listed(namesOf(in.table.columns))))
		return
	}
	time, date := in.chooseTime()
	if time == nil {
		return
	}
	in.time = time
	time.kept, in.Settings.TimeColumn = true, time.name
	from := fmt.Sprintf("the column %q", time.name)
	if date != nil {
		date.kept, in.Settings.DateColumn = true, date.name
		from = fmt.Sprintf("the columns %q and %q", date.name, time.name)
	}
	in.decisions.TimeColumn, in.decisions.DateColumn = in.Settings.TimeColumn, in.Settings.DateColumn
	all := in.readings(time, date, in.Settings.Values.TimeFormat)
	if len(all) == 0 { // there is no trade, or the import will say what is wrong with its time
		return
	}
	r := in.settleFormat(all, "--time-format", "FORMAT")
	in.times = in.read(time, date, r.format, in.records)
	if r.format != "auto" {
		in.Settings.Values.TimeFormat = r.format
		from += ", with the format " + r.format
	}
	if r.format != "date" {
		in.decisions.Values.TimeFormat = in.Settings.Values.TimeFormat
	}
	if r.needsDate && date == nil && in.given.Values.Date == "" && !strings.Contains(in.Settings.FileName, "{date}") {
		in.ask(fmt.Sprintf("the times in %q have no date", time.name), "--date", "YYYY-MM-DD")
	}
	if r.needsZone {
		from += ", in " + in.settleZone(r)
	} else {
		in.Settings.Values.Zone = in.given.Values.Zone // an import refuses a zone that it does not need
	}
	in.note("ts is %s", from)
	in.checkTimesOfDay()
}

// holdsTimes reports whether a column other than the record's time has points in time.
func (in *inference) holdsTimes(c *column) bool {
	if !anyTime.names(c) {
		return false
	}
	all := in.readings(c, nil, "")
	return len(all) > 0 && !all[0].needsDate
}

// timeConversion returns the format of a field such as venue_ts.
func (in *inference) timeConversion(field string, c *column) string {
	if in.needsEmpty(field, c) {
		in.Settings.Empty = append(in.Settings.Empty, field+"=") // 0 is no time
	}
	all := in.readings(c, nil, cmp.Or(in.Settings.Values.TimeFormat, "auto"))
	if len(all) == 0 {
		all = in.readings(c, nil, "")
	}
	if len(all) == 0 {
		return ""
	}
	r := in.settleFormat(all, "--map", field+"="+c.name+":FORMAT")
	if r.needsZone {
		in.settleZone(r)
	}
	return r.format
}
