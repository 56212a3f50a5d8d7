package httpapi

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestColumnCountsInWhatWasSent(t *testing.T) {
	a := newAPI(t, 1)
	for _, c := range []struct{ route, name, text string }{
		{"records?", "where", `ts > 2026-01-12 && wrong > 1`},
		{"tail?", "where", `(ts > now - 1h || ts < "2026-01-12") && wrong > 1 && ts < 2027-01-01`},
		{"query?select=count()&", "where", `ts in [2026-01-12, 2026-01-13] && wrong > 1`},
		{"query?select=count()&", "where", `wrong > 1 && ts > 2026-01-12`},
		{"query?select=count()&by=side&", "having", `max(ts) > 2026-01-12 && sum(wrong) > 1`},
		{"query?select=count()&asof=q%3Dtrades&", "asof_where", `ts > 2026-01-12 && wrong > 1`},
		{"candles?every=1m&", "where", `ts > now - 1h && wrong > 1`},
	} {
		for _, zone := range []string{"", "&tz=America/New_York"} {
			path := tradesPath + "/" + c.route + url.Values{c.name: {c.text}}.Encode() + zone
			want := fmt.Sprintf("%s: column %d: ", c.name, 1+strings.Index(c.text, "wrong"))
			p := a.refused(http.StatusBadRequest, "invalid", http.MethodGet, path, "")
			if !strings.HasPrefix(p.Detail, want) {
				t.Errorf("%s %s%s: %q, want %q", c.route, c.text, zone, p.Detail, want)
			}
		}
	}
}
