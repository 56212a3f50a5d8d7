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
			` || a - ts > 1m || ts < 1m + a || ts in [1m + a] || ts > 1m & a || abs(ts) > 1m || -(ts) > 1m` +
			` || ts > (1m) + (a) || ts > (now) || avg(ts) > 1m || ts between`
		for where, want := range map[string]string{
			`ts>=now&&qty>1`:                  `ts>=` + now + `&&qty>1`,
			`(ts < '1m')`:                     `(ts < ` + before + `)`,
			`ts not between now -60s AND NOW`: `ts not between ` + before + ` AND ` + now,
			`ts in [1m, 5, "now"]`:            `ts in [` + before + `, 5, ` + now + `]`,
			`!(ts) > ((1m))`:                  `!(ts) > ((` + before + `))`,
			`ts between 1m and a + 1m`:        `ts between ` + before + ` and a + 1m`,
			`ts between abs(a) and now - 1m`:  `ts between abs(a) and ` + before,
			`q.ts > 1m or max(ts) < now`:      `q.ts > ` + before + ` or max(ts) < ` + now,
			`ts in [if(ts > 1m, a, 1m), now]`: `ts in [if(ts > ` + before + `, a, 1m), ` + now + `]`,
			unchanged:                         unchanged,
		} {
			for _, name := range []string{"where", "having", "asof_where"} {
				r, err := Request{"query", Args{name: where, "asof": "q=quotes"}}.Resolve(schema.Millisecond)
				if err != nil || r.Args[name] != want {
					t.Errorf("%s %s became %s, want %s: %v", name, where, r.Args[name], want, err)
				}
			}
		}
	})
}
