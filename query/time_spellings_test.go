package query

import (
	"fmt"
	"testing"
	"time"

	"example.com/ledger/schema"
)

// A local time means the instant at which the clocks showed it, and a date the first instant of its day.
func TestLocalTimesAgreeWithClocks(t *testing.T) {
	for name, date := range map[string]string{"America/New_York": "2026-11-01", "Europe/Berlin": "2026-03-29",
		"America/Sao_Paulo": "2018-11-04", "America/Havana": "2026-11-01", "Australia/Lord_Howe": "2026-04-05"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Skip(err)
		}
		change, _ := time.Parse(time.DateOnly, date)
		shown := map[string][]int64{}
		for at := change.Add(-day); at.Before(change.Add(2 * day)); at = at.Add(30 * time.Minute) {
			for _, layout := range []string{"2006-01-02 15:04", time.DateOnly} {
				text := at.In(zone).Format(layout)
				shown[text] = append(shown[text], at.UnixNano())
			}
		}
		shown[date] = shown[date][:1]
		texts := []string{date}
		for i := range 48 {
			texts = append(texts, fmt.Sprintf("%s %02d:%02d", date, i/2, i%2*30))
		}
		for _, text := range texts {
			full, err := InZone(text, zone)
			got, _ := ParseTime(schema.Nanosecond, full)
			if want := shown[text]; (err == nil) != (len(want) == 1) || (err == nil && got != want[0]) {
				t.Errorf("%s in %s: %s, %v; want %v", text, name, full, err, want)
			}
		}
	}
}

func FuzzInZone(f *testing.F) {
	for _, text := range []string{"ts in (2026-10-13 09:30, '2026-10-14')", "id == '2026-10-13'",
		"q.ts = today", "ts > x'41'"} {
		f.Add(text)
	}
	zone := time.FixedZone("east", 3600)
	f.Fuzz(func(t *testing.T, text string) {
		once, err := InZone(text, zone)
		if err != nil {
			return
		}
		if twice, err := InZone(once, zone); twice != once { // the client and the server both apply it
			t.Errorf("%q became %q and then %q: %v", text, once, twice, err)
		}
	})
}
