package cli

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/remote/scanargs"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// zonedCommands take or print times. Queries, append and import declare --tz themselves.
var zonedCommands = []string{"create", "dump", "get", "tail", "export", "ls", "stat", "segments", "consumers", "retain",
	"alter", "evidence status", "evidence log", "evidence check"}

// addZoneFlags adds --tz to those commands.
func (a *app) addZoneFlags(cmd *cobra.Command) {
	if slices.Contains(zonedCommands, commandName(cmd)) {
		a.zone = flagValue[*time.Location]{name: "zone", parse: units.ParseZone}
		cmd.Flags().Var(&a.zone, "tz", "time `zone` of dates and times, as in America/New_York (UTC)")
		complete(cmd, "tz")
	}
	for _, sub := range cmd.Commands() {
		a.addZoneFlags(sub)
	}
}

// scanRequest returns the scan that the flags of scanParams and --tz select.
func (a *app) scanRequest(ranges report.Args, s *store.Stream) (store.ScanRequest, error) {
	ranges["tz"] = a.zone.text
	return scanargs.OfQuery(ranges, s.Schema().Unit())
}

var mistakenTime = lazyregexp.New(`^([1-9]\d{0,6}s|20\d\d[01]\d[0-3]\d)$`)

// parseBound reads the time of a flag that changes a stream or a consumer.
func (a *app) parseBound(text string, u schema.Unit) (int64, error) {
	if mistakenTime.MatchString(text) && !a.notedBound {
		a.notedBound = true // the flag is read for each partition
		a.note("ledgerctl: the time %s counts from the start of 1970; write an age as now-30s, and a date as 2026-10-13",
			text)
	}
	text, err := query.InZone(text, a.zone.v)
	if err != nil {
		return 0, err
	}
	return units.ParseBound(text, u)
}

// A zonedListing writes times with the offset of a zone.
type zonedListing struct {
	listing.Writer
	columns []listing.Column
	zone    *time.Location
	row     listing.Row
}

// Write implements listing.Writer.
func (l *zonedListing) Write(row *listing.Row) error {
	l.row.Reset()
	for i, c := range l.columns {
		if c.Kind == listing.Time {
			l.row.Text(localTime(string(row.Cell(i)), l.zone))
		} else {
			l.row.Text(string(row.Cell(i)))
		}
	}
	return l.Writer.Write(&l.row)
}

// localTime converts a time in UTC, and keeps its decimals. What RFC 3339 cannot write in the zone stays as it is.
func localTime(utc string, zone *time.Location) string {
	const seconds = "2006-01-02T15:04:05"
	t, err := time.Parse(time.RFC3339, utc)
	t = t.In(zone)
	if _, east := t.Zone(); err != nil || east%60 != 0 || t.Year() > 9999 {
		return utc
	}
	return t.Format(seconds) + utc[len(seconds):len(utc)-len("Z")] + t.Format("Z07:00")
}
