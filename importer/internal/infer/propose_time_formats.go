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
