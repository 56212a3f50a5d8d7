package httpapi

import (
	"net/http"
	"strings"
	"testing"
)

func TestQueryErrorsNameParameters(t *testing.T) {
	a := newAPI(t, 3)
	for path, want := range map[string]string{
		"/query?asof_offset=5s":                           "asof_offset needs asof",
		"/query?asof=q=trades&asof_where=z>1":             "asof_where: column 1",
		"/reconcile?right=trades&key=seq&right_where=z>1": "right_where: column 1",
	} {
		p := a.refused(http.StatusBadRequest, "invalid", http.MethodGet, tradesURL+path, "")
		if !strings.HasPrefix(p.Detail, want) {
			t.Errorf("%s: got %q, want %q", path, p.Detail, want)
		}
	}
}
