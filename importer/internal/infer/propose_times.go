package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/values"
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
	case anyTime.names(c):
		return vague
	}
	return 0
}

// timeCandidates returns the candidates that are preferred most. A stated column has no rival. guessed are the
// columns that may have times under an unknown name.
func (pr *proposer) timeCandidates(stated, statedDate *column, guessed []*column) (candidates []reading) {
	var dates, clocks []*column
	rank := func(c *column) int {
		if slices.Contains(guessed, c) {
			return max(timeRank(c), vague)
		}
		return timeRank(c)
	}
	for _, c := range pr.table.columns {
		mayBeTime := rank(c) > 0 && c != pr.qty && c != pr.px
		if !mayBeTime && c != stated && c != statedDate {
			continue
		}
		isGuess := rank(c) == vague && !anyTime.names(c) && c != stated && c != statedDate
		switch all := pr.readingsOfAny(c, pr.Settings.Values.TimeFormat); {
		case len(all) == 0: // "Time In Force" with GTC
		case isGuess && 2*all[0].good < len(c.valuesIn(pr.records)): // only some of its cells fit
		case all[0].needsDate: // 14:30:05
			clocks = append(clocks, c)
		case pr.hasClock(c): // 2026-03-16 14:30:05
			candidates = append(candidates, reading{time: c})
		default: // 2026-03-16
			candidates = append(candidates, reading{time: c})
			dates = append(dates, c)
		}
	}
	dates = highest(dates, rank)
	if statedDate != nil || len(dates) == 0 {
		dates = []*column{statedDate} // nil stands for the date of --date or of the file's name
	}
	for _, clock := range clocks {
		for _, date := range dates {
			if len(pr.readings(clock, date, pr.Settings.Values.TimeFormat)) > 0 {
				candidates = append(candidates, reading{time: clock, date: date, needsDate: date == nil})
			}
		}
	}
	if stated != nil {
		return where(candidates, func(r reading) bool { return r.time == stated })
	}
	return highest(candidates, func(r reading) int { return pr.preferenceOf(r, rank(r.time)) })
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

func (pr *proposer) preferenceOf(r reading, rank int) int {
	switch {
	case r.time.name == "ts":
		return ownTime
	case r.needsDate:
		return clockAlone
	case r.date == nil && !pr.hasClock(r.time):
		return [...]int{notOfTrade, vague: vagueDate, usual: plainDate, filled: dateOfFill}[rank]
	}
	return [...]int{notOfTrade, vague: vagueInstant, usual: plainInstant, filled: timeOfFill}[rank]
}

var bareNumber = lazyregexp.New(`^-?\d+([.,]\d+)?$`)

// chooseTime returns the columns of the time, or asks.
func (pr *proposer) chooseTime() (time, date *column) {
	stated, statedDate := pr.table.find(pr.Settings.TimeColumn), pr.table.find(pr.Settings.DateColumn)
	// The first column often has the time under any name. But a number there may just as well count the rows.
	guessed := where(pr.table.columns[:min(1, len(pr.table.columns))], func(c *column) bool {
		hasNumbers := most(c.valuesIn(pr.records), bareNumber.MatchString)
		return c.title != "" && !idName.names(c) && !otherTime.names(c) && !hasNumbers
	})
	candidates := pr.timeCandidates(stated, statedDate, guessed)
	hasDate := slices.ContainsFunc(candidates, func(r reading) bool { return !r.needsDate })
	if !hasDate && !pr.hasDateOfFile() && stated == nil { // no name helps, so look for values such as 16.03.2026
		guessed = append(guessed, where(pr.table.columns, func(c *column) bool {
			return !otherTime.names(c) && pr.allRecords(func(r *row) bool { return writtenDate.MatchString(r.cell(c)) })
		})...)
		candidates = pr.timeCandidates(nil, statedDate, guessed)
	}
	hasNoChoice := len(candidates) == 0 || statedDate != nil
	if stated != nil && hasNoChoice {
		return stated, statedDate
	}
	if len(candidates) == 0 {
		pr.ask("no column is known to have the time in a known format", withColumn("name it, with --time-format if need "+
			"be, or with --tz if it abbreviates its zone", "--time-column", "COLUMN", "ts"))
		return nil, nil
	}
	best := pr.chooseAmongTimes(candidates)
	return best.time, best.date
}

// chooseAmongTimes asks unless equally good candidates have the same instants, such as 14:30:05 in Berlin and
// 13:30:05.250Z. The one with a zone, and then the finer one, says more.
func (pr *proposer) chooseAmongTimes(candidates []reading) reading {
	var names []string
	for i, c := range candidates {
		format := "auto"
		if all := pr.readings(c.time, c.date, pr.Settings.Values.TimeFormat); len(all) > 0 {
			format = all[0].format
		}
		candidates[i] = pr.read(c.time, c.date, format, pr.records)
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
		pr.ask(fmt.Sprintf("several columns may have the date of %q", names[0]),
			withColumn("", "--date-column", "COLUMN", "ts"))
	default: // "Created At" and "Updated At"
		pr.ask("the time may be in any of "+listed(names), withColumn("", "--time-column", "COLUMN", "ts"))
	}
	return best
}

func (pr *proposer) mapTime() {
	if _, isMapped := pr.stated["ts"]; isMapped {
		pr.ask("without --preset, name the time with --time-column and --time-format instead of --map ts")
		return
	}
	if name := pr.Settings.TimeColumn; name != "" && pr.table.find(name) == nil {
		pr.ask(fmt.Sprintf("--time-column %q is none of %s", name, listed(namesOf(pr.table.columns))))
		return
	}
	time, date := pr.chooseTime()
	if time == nil {
		return
	}
	pr.time = time
	pr.kept[time], pr.Settings.TimeColumn = true, time.name
	if date != nil {
		pr.kept[date], pr.Settings.DateColumn = true, date.name
	}
	pr.decisions.TimeColumn, pr.decisions.DateColumn = pr.Settings.TimeColumn, pr.Settings.DateColumn
	all := pr.readings(time, date, pr.Settings.Values.TimeFormat)
	if len(all) == 0 { // there is no trade, or the import will say what is wrong with its time
		return
	}
	r := pr.settleFormat(all, "--time-format", "FORMAT")
	pr.times = pr.read(time, date, r.format, pr.records)
	if r.format != "auto" {
		pr.Settings.Values.TimeFormat = r.format
	}
	// The next file may have times of day too, or words that must not be ignored.
	isStated := r.format == pr.decisions.Values.TimeFormat
	if format := strings.TrimSuffix(r.format, walltime.IgnoreRest); format != "date" && !isStated {
		pr.decisions.Values.TimeFormat = strings.TrimSuffix(pr.Settings.Values.TimeFormat, walltime.IgnoreRest)
	}
	if r.needsDate && date == nil && !pr.hasDateOfFile() {
		pr.ask(fmt.Sprintf("the times in %q have no date", time.name),
			withValue("", "--date", "YYYY-MM-DD", "YYYY-MM-DD"))
	}
	if r.needsZone {
		pr.settleZone(r)
	} else {
		pr.Settings.Values.Zone = pr.given.Values.Zone // an import refuses a zone that it does not need
	}
}

// timeConversion returns the format of a field such as venue_ts.
func (pr *proposer) timeConversion(field string, c *column) string {
	if pr.needsEmpty(field, c) {
		pr.Settings.Empty = append(pr.Settings.Empty, field+"=") // 0 is no time
	}
	all := pr.readingsOfAny(c, cmp.Or(pr.Settings.Values.TimeFormat, "auto"))
	if len(all) == 0 {
		return ""
	}
	r := pr.settleFormat(all, "--map", field+"="+c.name+":FORMAT")
	if r.needsZone {
		pr.settleZone(r)
	}
	return r.format
}

// settleFormat chooses among the readings of one column, or asks for a flag whose value has FORMAT.
func (pr *proposer) settleFormat(all []reading, flag, value string) reading {
	var formats []string
	differ := false
	for _, r := range all {
		formats = append(formats, r.format)
		differ = differ || !slices.Equal(r.values, all[0].values)
	}
	if differ {
		dates := cmp.Or(all[0].date, all[0].time)
		format := withValue("", flag, value, "FORMAT")
		for _, r := range all {
			format.Values = append(format.Values, importing.Value{Text: r.format, Label: pr.example(r, dates)})
		}
		pr.ask(fmt.Sprintf("the dates in %q do not show which number is the day", dates.name), format)
	}
	// Detection reads this file, but the next one may need the order of day and month.
	dayFirst, monthFirst := indexOfFormat(formats, "dmy"), indexOfFormat(formats, "mdy")
	if (dayFirst < 0) != (monthFirst < 0) {
		return all[max(dayFirst, monthFirst)]
	}
	return all[0]
}

// example shows what a format makes of the first date.
func (pr *proposer) example(r reading, dates *column) string {
	for _, record := range pr.records {
		if ts := pr.read(r.time, r.date, r.format, []*row{record}).values[0]; ts != 0 {
			zone, _ := values.LoadZone(pr.Settings.Values.Zone) // the options were checked
			day := time.Unix(0, ts).In(cmp.Or(zone, time.UTC)).Format("2 January 2006")
			return fmt.Sprintf("%.40q is %s", record.cell(dates), day)
		}
	}
	return ""
}
func indexOfFormat(formats []string, name string) int {
	return max(slices.Index(formats, name), slices.Index(formats, name+walltime.IgnoreRest))
}

var zoneInName = lazyregexp.New(
	`(?i)(?:^|[^a-z]|time|date)(?:UTC|GMT) ?(?:([+-])0?(\d\d?)(?::?00)?)?(?:[^\w+:-]|_|$)`)

// zoneOfFile returns the zone that a header such as "Date (UTC)" or a column of zones names, or "".
func (pr *proposer) zoneOfFile(r reading) string {
	for _, c := range pr.columnsNamed(zoneName) {
		names := c.valuesIn(pr.records)
		if len(names) > 1 {
			pr.ask("the times are in several zones", withValue("import each by itself", "--only", c.name+"=ZONE", "ZONE",
				valuesOf(names...)...))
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
func (pr *proposer) settleZone(r reading) {
	own := pr.zoneOfFile(r)
	zone := cmp.Or(pr.decisions.Values.Zone, own)
	if zone == "" {
		pr.ask(fmt.Sprintf("the times in %q have no zone", r.time.name), withValue("", "--tz", "ZONE", "ZONE",
			valuesOf("UTC", "America/New_York", "Europe/London", "Europe/Berlin")...))
	}
	if own != "" && zone != own {
		pr.ask("the file names its own zone, which is not "+zone, with("read the times in "+own, "--tz", own),
			byHand("override that zone with --preset"))
	}
	pr.Settings.Values.Zone = zone
}
