package report

import (
	"testing"
	"testing/synctest"

	"example.com/ledger/schema"
)

func TestResolveFixesTimesInCondition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // its clock stands at 2000-01-01
		const now, before = `"946684800000ms"`, `"946684740000ms"`
		const unchanged = `sym == "ts > 1m" || lots == "1m" || ts > 10s || ts < 2026-01-01 || ts > now-1x || now == 1` +
			` || a - ts > 1m || ts < 1m + a`
		for where, want := range map[string]string{
			`ts>=now&&qty>1`:                  `ts>=` + now + `&&qty>1`,
			`(ts < '1m')`:                     `(ts < ` + before + `)`,
			`ts not between now -60s AND NOW`: `ts not between ` + before + ` AND ` + now,
			`ts in [1m, 5, "now"]`:            `ts in [` + before + `, 5, ` + now + `]`,
			unchanged:                         unchanged,
		} {
			r, err := Request{"query", Args{"where": where}}.Resolve(schema.Millisecond)
			if err != nil || r.Args["where"] != want {
				t.Errorf("%s became %s, want %s: %v", where, r.Args["where"], want, err)
			}
		}
	})
}
