package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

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
