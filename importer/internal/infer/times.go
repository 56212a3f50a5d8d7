package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/walltime"
)

// A row often has several times. Each column of times is a candidate, and so is each time of day beside a date:
//
//	Order Date  Trade Date  Time      Settle Date
//	2026-03-13  2026-03-16  14:30:05  2026-03-17
//
// The candidates are "Order Date", "Trade Date", and "Time" on the day of "Trade Date", which has the better name. The
// list of preferences below takes the last. If several are left, they must agree, or the import asks.

// timeRank says how surely a name is that of a trade's time.
func timeRank(c *column) int {
	switch {
	case otherTime.names(c):
		return 0
	case wasExecuted.names(c) && anyTime.names(c), c.key == "executed", c.key == "filled":
		return filled
	case plainTime.names(c):
		return usual
	case anyTime.names(c), c.hasDates, c.index == 0 && !idName.names(c) && c.title != "":
		return vague
	}
	return 0
}

// hasClock reports whether a column has times of day. A date may come with a time of midnight.
func (in *inference) hasClock(c *column) bool {
	const longestDate = len("20261231")
	return slices.ContainsFunc(c.valuesIn(in.records), func(text string) bool {
		if remark.MatchString(text) {
			return false
		}
		if _, clock, ok := strings.Cut(text, ":"); ok {
			return !isNothing(clock) || !midnight.MatchString(text)
		}
		return len(where([]byte(text), isDigit)) > longestDate
	})
}

var (
	midnight    = lazyregexp.New(`[ T]0?0:00`)
	writtenDate = lazyregexp.New(`^\d{1,4}[-/. ](\d\d?|[A-Za-z]{3})[-/. ]\d{2,4}`)
)

// timeCandidates returns the candidates that are preferred most. A stated column has no rival.
func (in *inference) timeCandidates(stated, statedDate *column) (candidates []reading) {
	var dates, clocks []*column
	for _, c := range in.table.columns {
		mayBeTime := timeRank(c) > 0 && c != in.qty && c != in.px
		if !mayBeTime && c != stated && c != statedDate {
			continue
		}
		isGuess := timeRank(c) == vague && !anyTime.names(c) && c != stated && c != statedDate
		switch all := in.readingsOfAny(c, in.Settings.Values.TimeFormat); {
		case len(all) == 0: // "Time In Force" with GTC
		case isGuess && 2*all[0].good < len(c.valuesIn(in.records)): // a first column in which only 13520.33 fits %H%M%S
		case all[0].needsDate: // 14:30:05
			clocks = append(clocks, c)
		case in.hasClock(c): // 2026-03-16 14:30:05
			candidates = append(candidates, reading{time: c})
		default: // 2026-03-16
			candidates = append(candidates, reading{time: c})
			dates = append(dates, c)
		}
	}
	dates = highest(dates, timeRank)
	if statedDate != nil || len(dates) == 0 {
		dates = []*column{statedDate} // nil stands for the date of --date or of the file's name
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
	return highest(candidates, in.preferenceOf)
}

// readingsOfAny tries all formats if the preferred one does not fit, as a time's does not fit the date beside it.
func (in *inference) readingsOfAny(c *column, preferred string) []reading {
	if all := in.readings(c, nil, preferred); len(all) > 0 {
		return all
	}
	return in.readings(c, nil, "")
}

// hasDateOfFile reports whether times of day get their date from a flag or from the file's name.
func (in *inference) hasDateOfFile() bool {
	return in.given.Values.Date != "" || strings.Contains(in.Settings.FileName, "{date}")
}

// The preferences among the times of a row, the weakest first. A time of day is better than a date alone, but the
// date of a trade is better than a time that may be that of its order.
const (
	notOfTrade   = iota // "Settlement Date"
	clockAlone          // "Time" with 14:30:05, and no date
	vagueDate           // "Order Date" with 2026-03-16
	vagueInstant        // "Created At" with 2026-03-16 14:30:05
	plainDate           // "Date" with 2026-03-16
	dateOfFill          // "Trade Date" with 2026-03-16
	plainInstant        // "Timestamp" with 2026-03-16 14:30:05, or "Date" and "Time" together
	timeOfFill          // "Execution Time" with 2026-03-16 14:30:05
	ownTime             // ts, as Ledger exports it
)

func (in *inference) preferenceOf(r reading) int {
	switch {
	case r.time.name == "ts":
		return ownTime
	case r.needsDate:
		return clockAlone
	case r.date == nil && !in.hasClock(r.time):
		return [...]int{notOfTrade, vague: vagueDate, usual: plainDate, filled: dateOfFill}[timeRank(r.time)]
	}
	return [...]int{notOfTrade, vague: vagueInstant, usual: plainInstant, filled: timeOfFill}[timeRank(r.time)]
}

// chooseTime returns the columns of the time, or asks.
func (in *inference) chooseTime() (time, date *column) {
	stated, statedDate := in.table.find(in.Settings.TimeColumn), in.table.find(in.Settings.DateColumn)
	candidates := in.timeCandidates(stated, statedDate)
	hasDate := slices.ContainsFunc(candidates, func(r reading) bool { return !r.needsDate })
	if !hasDate && !in.hasDateOfFile() && stated == nil { // no name helps, so look for values such as 16.03.2026
		for _, c := range in.table.columns {
			c.hasDates = in.allRecords(func(r *row) bool { return writtenDate.MatchString(r.cell(c)) })
		}
		candidates = in.timeCandidates(nil, statedDate)
	}
	hasNoChoice := len(candidates) == 0 || statedDate != nil
	if stated != nil && hasNoChoice {
		return stated, statedDate
	}
	if len(candidates) == 0 {
		in.ask("no column is known to have the time in a known format: name it, with --time-format if need be, or "+
			"with --tz if it abbreviates its zone", "--time-column", "COLUMN").Choose("ts")
		return nil, nil
	}
	best := in.chooseAmongTimes(candidates)
	return best.time, best.date
}

// chooseAmongTimes asks unless equally good candidates have the same instants, such as 14:30:05 in Berlin and
// 13:30:05.250Z. The one with a zone, and then the finer one, says more.
func (in *inference) chooseAmongTimes(candidates []reading) reading {
	var names []string
	for i, c := range candidates {
		format := "auto"
		if all := in.readings(c.time, c.date, in.Settings.Values.TimeFormat); len(all) > 0 {
			format = all[0].format
		}
		candidates[i] = in.read(c.time, c.date, format, in.records)
		names = append(names, c.time.name)
	}
	best := highest(candidates, func(r reading) int {
		rank := 1 + len(where(r.values, func(ts int64) bool { return ts%1e9 != 0 }))
		if !r.needsZone {
			rank += len(r.values)
		}
		return rank
	})[0]
	differs := func(other reading) bool {
		const quarterHour, offsetMax = 15 * 60, 14 * 60 * 60 // of the zones
		return !slices.EqualFunc(best.values, other.values, func(a, b int64) bool {
			seconds := max(a, b)/1e9 - min(a, b)/1e9
			isLocal := other.needsZone && !best.needsZone && seconds%quarterHour == 0 && seconds <= offsetMax
			return seconds == 0 || isLocal
		})
	}
	names = slices.Compact(names)
	switch {
	case !slices.ContainsFunc(candidates, differs):
	case len(names) == 1: // "Time" beside "Date" and "Day"
		in.ask(fmt.Sprintf("several columns may have the date of %q", names[0]), "--date-column", "COLUMN").Choose("ts")
	default: // "Created At" and "Updated At"
		in.ask("the time may be in any of "+listed(names), "--time-column", "COLUMN").Choose("ts")
	}
	return best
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
	if date != nil {
		date.kept, in.Settings.DateColumn = true, date.name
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
	}
	// The next file may have times of day too, or words that must not be ignored.
	isStated := r.format == in.decisions.Values.TimeFormat
	if format := strings.TrimSuffix(r.format, walltime.IgnoreRest); format != "date" && !isStated {
		in.decisions.Values.TimeFormat = strings.TrimSuffix(in.Settings.Values.TimeFormat, walltime.IgnoreRest)
	}
	if r.needsDate && date == nil && !in.hasDateOfFile() {
		in.ask(fmt.Sprintf("the times in %q have no date", time.name), "--date", "YYYY-MM-DD")
	}
	if r.needsZone {
		in.settleZone(r)
	} else {
		in.Settings.Values.Zone = in.given.Values.Zone // an import refuses a zone that it does not need
	}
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
	all := in.readingsOfAny(c, cmp.Or(in.Settings.Values.TimeFormat, "auto"))
	if len(all) == 0 {
		return ""
	}
	r := in.settleFormat(all, "--map", field+"="+c.name+":FORMAT")
	if r.needsZone {
		in.settleZone(r)
	}
	return r.format
}
