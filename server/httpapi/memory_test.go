package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/server"
)

func TestQueryMemoryLimit(t *testing.T) {
	limits := server.RegistryOptions{TotalQueryMemory: 1 << 20}
	a := serveRoot(t, newRoot(t, 1000), limits, Options{Access: server.TokenAccess(token)})
	path := "/api/v1/streams/trades/query?memory=1GiB&by=seq&top=1&select=count()"
	for i := range 20 { // each aggregate takes 56,000 bytes, and every request must return what it took
		if path += fmt.Sprintf(",quantile(px,0.%d1)", i); i < 10 {
			a.get(path)
		}
	}
	p := a.refused(http.StatusUnprocessableEntity, "too_many", http.MethodGet, path, "")
	if !strings.Contains(p.Detail, "more than 1 MiB") {
		t.Errorf("the error does not name the limit: %s", p.Detail)
	}
}

func TestListsOfTailsAreCharged(t *testing.T) {
	longtest.Slow(t)
	a := newAPI(t, 3)
	path := "/api/v1/streams/trades/tail?where=qty+in+[" + strings.Repeat("1,", 450_000) + "1]"
	for range 4 { // each is charged with 23 MiB
		response := a.do(http.MethodGet, path, "")
		defer func() { _ = response.Body.Close() }()
		if response.StatusCode != http.StatusOK {
			t.Fatal(response.Status)
		}
	}
	a.refused(http.StatusTooManyRequests, "query_memory", http.MethodGet, path, "")
	if !a.do(http.MethodGet, path, "").Close {
		t.Error("a connection stays open with its refused request")
	}
	a.get("/api/v1/streams/trades/query?where=qty+in+[1,2]")
}

func TestMalformedOpeningIsTheCallersMistake(t *testing.T) {
	a := newAPI(t, 3)
	a.refused(http.StatusBadRequest, "invalid", http.MethodGet, "/api/v1/streams/trades/positions?opening=%7B", "")
}
