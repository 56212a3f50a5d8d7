package walltime

import (
	"errors"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
)

func location(t testing.TB, name string) *time.Location {
	t.Helper()
	loc, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return loc
}

// read reads a text in ns and returns it as RFC 3339.
func read(t testing.TB, format, text, date string, o Options) (string, error) {
	t.Helper()
	f, err := ParseFormat(format)
	if err != nil {
		t.Fatal(err)
	}
	o.Unit = schema.Nanosecond
	r, err := NewReader(f, o)
	if err != nil {
		return "", err
	}
	ts, err := r.Read(text, date)
	return time.Unix(0, ts).UTC().Format(time.RFC3339Nano), err
}

// TestForms: one time in all the ways in which files write it.
func TestForms(t *testing.T) {
	const want = "2024-12-31T16:05:07.123Z"
	for text, format := range map[string]string{
		"2024-12-31T16:05:07.123Z":         "auto",
		"2024-12-31T16:05:07,123Z":         "auto",
		"2024-12-31 16:05:07.123":          "auto",
		"2024-12-31 16:05:07.123+00":       "auto", // PostgreSQL, DuckDB
		"2024-12-31 17:05:07.123+01":       "auto",
		"2024-12-31T16:05:07.123000+0000":  "auto", // Polars
		"2024-12-31T11:05:07.123-05:00":    "auto",
		"2024-12-31 16:05:07.123 UTC":      "auto", // BigQuery, Athena
		"31.12.2024 16:05:07.123":          "auto", // Dukascopy
		"31.12.2024 18:05:07.123 GMT+0200": "auto",
		"20241231-16:05:07.123":            "auto", // FIX
		"2024-12-31D16:05:07.123000000":    "auto", // BitMEX
		"2024.12.31D16:05:07.123000000":    "auto", // kdb+
		"20241231 16:05:07.123":            "auto", // TrueFX
		"20241231 160507123":               "auto", // HistData, ticks
		"2024.12.31 16:05:07.123":          "auto", // MetaTrader
		"2024.12.31\t16:05:07.123":         "%Y.%m.%d\t%H:%M:%S",
		"2024/12/31, 16:05:07.123":         "auto",
		"31/12/2024 16:05:07.123":          "auto", // no month is the 31st
		"12/31/2024 4:05:07.123 PM":        "auto",
		"31-Dec-2024 16:05:07.123":         "auto",
		"31DEC2024:16:05:07.123":           "auto", // SAS
		"Dec 31, 2024 4:05:07.123 pm":      "auto",
		"20241231160507.123":               "auto",
		"20241231160507123":                "auto",
		"20241231T160507.123Z":             "auto",
		"1735661107.123":                   "auto",
		"1735661107123":                    "auto",
		"1735661107123000":                 "auto",
		"1735661107123000000":              "auto",
		"1735661107.12300":                 "s",
		"1735661107123.000":                "ms",
		"31/12/24 16-05-07.123":            "%d/%m/%y %H-%M-%S",
		"31/12/24 16-05-07.123 ":           "%d/%m/%y %H-%M-%S.%f ",
		"366 2024 04:05:07.123PM":          "%j %Y %I:%M:%S%p",
		"t=1735661107 ns=123":              "t=%s ns=%f",
		"Tue 31 December 2024 160507123 Z": "Tue %d %B %Y %H%M%S%f%z",
	} {
		if got, err := read(t, format, text, "", Options{}); got != want || err != nil {
			t.Errorf("%q as %s is %s, %v, want %s", text, format, got, err, want)
		}
	}
}

// TestDays: the date comes from an option, or from a column of its own.
func TestDays(t *testing.T) {
	newYork := location(t, "America/New_York")
	for _, c := range []struct{ format, text, date, day, want string }{
		{"auto", "9:30:00.123456789", "2024-12-31", "", "2024-12-31T14:30:00.123456789Z"}, // TAQ
		{"auto", "09:30", "20241231", "", "2024-12-31T14:30:00Z"},
		{"auto", "09:30", "31.12.2024", "2020-01-01", "2024-12-31T14:30:00Z"},
		{"auto", "09:30", "2024-12-31 00:00:00", "", "2024-12-31T14:30:00Z"},
		{"dmy", "09:30", "01/02/2024", "", "2024-02-01T14:30:00Z"},
		{"auto", "09:30", "", "2024-12-31", "2024-12-31T14:30:00Z"},
		{"midnight", "34200.5", "", "2024-12-31", "2024-12-31T14:30:00.5Z"},
		{"midnight-ms", "34200123", "", "2024-12-31", "2024-12-31T14:30:00.123Z"}, // LEAN
		{"midnight-ms", "123", "", "2024-12-31", "2024-12-31T05:00:00.123Z"},
		{"midnight-us", "34200123456", "", "2024-12-31", "2024-12-31T14:30:00.123456Z"},
		{"midnight-ns", "34200123456789", "", "2024-12-31", "2024-12-31T14:30:00.123456789Z"},
		{"%H%M%S%f", "093000123456789", "20241231", "", "2024-12-31T14:30:00.123456789Z"},
		{"midnight", "34200", "", "2024-11-03", "2024-11-03T14:30:00Z"}, // a day of 25 hours
		{"midnight", "34200", "", "2024-03-10", "2024-03-10T13:30:00Z"}, // one of 23
		{"date", "2024-12-31", "", "", "2024-12-31T05:00:00Z"},
		{"dmy", "01/02/2024", "", "", "2024-02-01T05:00:00Z"},
		{"mdy", "01/02/2024 10:00", "", "", "2024-01-02T15:00:00Z"},
	} {
		if got, err := read(t, c.format, c.text, c.date,
			Options{Zone: newYork, Date: c.day}); got != c.want || err != nil {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
}

// TestRefused: what a text doesn't say is not guessed.
func TestRefused(t *testing.T) {
	for _, c := range []struct{ format, text, say string }{
		{"auto", "103000123", "--time-format"},   // HHMMSSmmm
		{"auto", "34200123", "--time-format"},    // ms since midnight
		{"auto", "34200123456", "--time-format"}, // us since midnight
		{"auto", "093000123456789", "--time-format"},
		{"auto", "20241231", "--time-format"},
		{"auto", "638712579071230000", "--time-format"}, // .NET's ticks
		{"auto", "133801347071230000", "--time-format"}, // Windows' file times
		{"auto", "45657.67", "--time-format"},           // a spreadsheet's days
		{"auto", "01/02/2024 16:05:07", "dmy or mdy"},
		{"auto", "31/12/24 16:05:07", "four digits"},
		{"auto", "2024-12-31", "without a time of day"},
		{"auto", "16:05:07", "--date"},
		{"midnight", "34200", "--date"},
		{"auto", "2024-02-30 16:05:07", "no calendar"},
		{"auto", "2024-12-31 24:05:07", "no clock"},
		{"auto", "2024-12-31 16:05:07 CST", "ambiguous"},
		{"auto", "2024-12-31 13:05:07 PM", "1 to 12"},
		{"auto", "2024-12-31 16:05:07.", "point"},
		{"auto", "1.7e9", "not a time"},
		{"auto", "-1", "not a time"},
		{"auto", "", "not a time"},
		{"s", "1735661107x", "not a number"},
		{"s", "7258118400", "outside"},
		{"ns", "99999999999999999999", "outside"},
		{"iso", "1735661107", "not a time"},
		{"%Y", "2024", "no complete date"},
		{"%d/%m/%Y", "31/12/2024 ", "pattern"},
	} {
		got, err := read(t, c.format, c.text, "", Options{})
		if err == nil || !strings.Contains(err.Error(), c.say) {
			t.Errorf("%q as %s: %s, %v, want …%s", c.text, c.format, got, err, c.say)
		}
	}
	for _, format := range []string{"%", "%Q", "x", "seconds"} {
		if f, err := ParseFormat(format); err == nil {
			t.Errorf("the format %q is %v", format, f)
		}
	}
	for _, unit := range []schema.Unit{schema.Millisecond, schema.Microsecond} {
		r, err := NewReader(Format{}, Options{Unit: unit})
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{"2024-12-31T16:05:07.123456789Z", "1735661107123456789"} {
			if ts, err := r.Read(text, ""); err == nil || !strings.Contains(err.Error(), "finer") {
				t.Errorf("%s in %v: %d, %v", text, unit, ts, err)
			}
		}
	}
}

// TestUnits: a time is exact in the unit of its stream, or refused.
func TestUnits(t *testing.T) {
	at := func(s string) int64 {
		v, err := time.Parse(time.RFC3339Nano, s)
		if err != nil {
			t.Fatal(err)
		}
		return v.UnixNano()
	}
	for _, c := range []struct {
		text, format string
		unit         schema.Unit
		date         string
		want         int64
		say          string
	}{
		{"1723161255342", "auto", schema.Nanosecond, "", 1723161255342e6, ""},
		{"1723161255342", "auto", schema.Millisecond, "", 1723161255342, ""},
		{"1723161255", "auto", schema.Microsecond, "", 1723161255e6, ""},
		{"1723161255.5", "auto", schema.Millisecond, "", 1723161255500, ""},
		{"1723161255342123", "auto", schema.Nanosecond, "", 1723161255342123e3, ""},
		{"1723161255342123456", "auto", schema.Nanosecond, "", 1723161255342123456, ""},
		{"1723161255342123", "auto", schema.Millisecond, "", 0, "finer than the stream's ms"},
		{"1723161255342000", "auto", schema.Millisecond, "", 1723161255342, ""},
		{"1723161255.0005", "s", schema.Millisecond, "", 0, "finer"},
		{"1723161255.5000", "s", schema.Millisecond, "", 1723161255500, ""},
		{"1e9", "s", schema.Millisecond, "", 0, "not a number"},
		{"-1", "s", schema.Millisecond, "", 0, "not a number"},
		{"9999999999", "s", schema.Nanosecond, "", 0, "outside 1970"},
		{"", "iso", schema.Nanosecond, "", 0, "not a time"},
		{"2026-07-01T09:00:00", "iso", schema.Nanosecond, "", at("2026-07-01T07:00:00Z"), ""},
		{"2026-01-01 09:00:00.25", "iso", schema.Nanosecond, "", at("2026-01-01T08:00:00.25Z"), ""},
		{"2026-01-01 09:00:00.250000000000", "auto", schema.Nanosecond, "", at("2026-01-01T08:00:00.25Z"), ""},
		{"2026-01-01 09:00:00.2500000001", "iso", schema.Nanosecond, "", 0, "finer"},
		{"2026-01-01 09:00:00+01:00", "iso", schema.Nanosecond, "", at("2026-01-01T08:00:00Z"), ""},
		{"2026-03-29 02:30:00", "iso", schema.Nanosecond, "", 0, "put forward"},
		{"09:00:00.5", "iso", schema.Nanosecond, "", 0, "--date"},
		{"09:00:00.5", "iso", schema.Nanosecond, "2026-07-01", at("2026-07-01T07:00:00.5Z"), ""},
		{"09:00:00.5", "auto", schema.Nanosecond, "2026-07-01", at("2026-07-01T07:00:00.5Z"), ""},
		{"3600.5", "midnight", schema.Nanosecond, "2026-07-01", at("2026-06-30T23:00:00.5Z"), ""},
		{"14400", "midnight", schema.Nanosecond, "2026-03-29", at("2026-03-29T02:00:00Z"), ""}, // the day has 23 hours
		{"3600.0000005", "midnight", schema.Microsecond, "2026-07-01", 0, "finer"},
		{"3600.9999999995", "midnight", schema.Nanosecond, "2026-07-01", at("2026-06-30T23:00:01Z"), ""},
		{"3600.", "midnight", schema.Nanosecond, "2026-07-01", 0, "not a number of seconds"},
	} {
		f, err := ParseFormat(c.format)
		if err != nil {
			t.Fatal(err)
		}
		r, err := NewReader(f, Options{Unit: c.unit, Zone: location(t, "Europe/Paris"), Date: c.date})
		if err != nil {
			t.Fatal(err)
		}
		got, err := r.Read(c.text, "")
		if c.say == "" && (err != nil || got != c.want) || c.say != "" &&
			(err == nil || !strings.Contains(err.Error(), c.say)) {
			t.Errorf("%q as %s in %v: %d, %v, want %d %s", c.text, c.format, c.unit, got, err, c.want, c.say)
		}
	}
	if _, err := NewReader(Format{}, Options{Unit: schema.Nanosecond, Date: "2026-13-01"}); err == nil {
		t.Error("month 13")
	}
}

// TestFold: of an hour that clocks show twice rows in order say which it is.
func TestFold(t *testing.T) {
	newYork := location(t, "America/New_York")
	for name, c := range map[string]struct {
		in   string
		fold Fold
		want string // "" if it is refused
	}{
		"both": {"00:30 01:00 01:30 01:00 01:30 02:00", FoldByOrder,
			"04:30 05:00 05:30 06:00 06:30 07:00"},
		"to the end":        {"00:30 01:00 01:30 01:00", FoldByOrder, "04:30 05:00 05:30 06:00"},
		"none in the hour":  {"00:30 02:00", FoldByOrder, "04:30 07:00"},
		"one of them":       {"00:30 01:00 01:30 02:00", FoldByOrder, ""},
		"one, at the end":   {"00:30 01:00", FoldByOrder, ""},
		"newest first":      {"02:00 01:30 01:00 01:30 01:00 00:30", FoldByOrder, ""},
		"newest first, few": {"01:30 01:00 00:30", FoldByOrder, ""},
		"back twice":        {"01:30 01:00 01:30 01:00", FoldByOrder, ""},
		"earlier":           {"02:00 01:30 01:00", FoldEarlier, "07:00 05:30 05:00"},
		"later":             {"00:30 01:30", FoldLater, "04:30 06:30"},
	} {
		r, err := NewReader(Format{}, Options{Unit: schema.Nanosecond, Zone: newYork, Fold: c.fold})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for text := range strings.FieldsSeq(c.in) {
			var ts int64
			if ts, err = r.Read("2024-11-03 "+text, ""); err != nil {
				break
			}
			got = append(got, time.Unix(0, ts).UTC().Format("15:04"))
		}
		if err == nil {
			err = r.End()
		}
		if c.want == "" && !errors.Is(err, ErrOrder) || c.want != "" &&
			(err != nil || strings.Join(got, " ") != c.want) {
			t.Errorf("%s: %s, %v, want %q", name, got, err, c.want)
		}
	}
	if got, err := read(t, "auto", "2024-03-10 02:30", "", Options{Zone: newYork}); err == nil ||
		!strings.Contains(err.Error(), "put forward") {
		t.Errorf("an hour that no clock showed: %s, %v", got, err)
	}
}

// TestZones compares each hour of some years with the standard library's reading,
// wherever a clock shows it once.
func TestZones(t *testing.T) {
	longtest.Sequential(t)
	for _, name := range []string{"UTC", "America/New_York", "Europe/Berlin", "Australia/Lord_Howe",
		"Asia/Kolkata", "Africa/Casablanca", "Pacific/Apia", "EST"} {
		loc := location(t, name)
		r, err := NewReader(Format{}, Options{Unit: schema.Millisecond, Zone: loc, Fold: FoldEarlier})
		if err != nil {
			t.Fatal(err)
		}
		end := time.Date(2013, 1, 1, 0, 0, 0, 0, time.UTC)
		for at := time.Date(2010, 1, 1, 0, 0, 0, 0, time.UTC); at.Before(end); at = at.Add(time.Hour) {
			text := at.In(loc).Format(time.DateTime)
			got, err := r.Read(text, "")
			if want := at.UnixMilli(); err != nil || got != want && got != want-3600e3 && got != want-1800e3 {
				t.Fatalf("%s in %s: %d, %v, want %d", text, name, got, err, want)
			}
			if shown := time.UnixMilli(got).In(loc).Format(time.DateTime); shown != text {
				t.Fatalf("%s in %s became %s", text, name, shown)
			}
		}
	}
}

// FuzzRead: no text makes it panic, and what it accepts is from 1970 to 2200.
func FuzzRead(f *testing.F) {
	for _, text := range []string{"2024-12-31T16:05:07.123Z", "31.12.2024 4:05 PM GMT+2",
		"1735661107123", "Dec 31", "093000.5"} {
		f.Add(text, "20241231", uint8(0))
	}
	f.Fuzz(func(t *testing.T, text, date string, n uint8) {
		r, err := NewReader(named[int(n)%len(named)], Options{Unit: schema.Nanosecond})
		if err != nil {
			t.Fatal(err)
		}
		if ts, err := r.Read(text, date); err == nil && (ts < 0 || ts/1e9 > explicitEnd) {
			t.Fatalf("%q of %q is %d", text, date, ts)
		}
	})
}

// BenchmarkRead reads one time again and again.
func BenchmarkRead(b *testing.B) {
	for _, text := range []string{"1735661107123", "2024-12-31T16:05:07.123456Z"} {
		b.Run("text="+text, func(b *testing.B) {
			r, err := NewReader(Format{}, Options{Unit: schema.Nanosecond})
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				if _, err := r.Read(text, ""); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
