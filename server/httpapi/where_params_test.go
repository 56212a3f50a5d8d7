package httpapi

import (
	"net/http"
	"testing"
)

func TestParametersOfWhere(t *testing.T) {
	a := newAPI(t, 5)
	const where = "?format=csv&where=seq+in+[?,?]&param=1&param=3"
	if got := a.get(tradesURL + "/records" + where + "&columns=seq"); got != "seq\n1\n3\n" {
		t.Errorf("records: %q", got)
	}
	if got := a.get(tradesURL + "/query" + where + "&select=count()+as+n"); got != "n\n2\n" {
		t.Errorf("query: %q", got)
	}
	if res := a.do(http.MethodGet, tradesURL+"/records"+where+"&param=4", ""); res.StatusCode != http.StatusBadRequest {
		t.Errorf("a parameter too many: %s", res.Status)
	}
}
