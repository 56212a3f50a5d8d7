package httpapi

import (
	"net/http"
	"strings"
	"testing"
)

func TestMissingFieldNamesItsParameter(t *testing.T) {
	a := newAPI(t, 10)
	for path, want := range map[string]string{
		"positions?taker=x":      "; taker names another field",
		"query?by=x":             `by: no column "x"`,
		"latest?by=x":            `by: there is no field "x"`,
		"candles?every=1m&by=x":  `by: no column "x"`,
		"orders/5?order_field=x": "; order_field names the field",
	} {
		p := a.refused(http.StatusBadRequest, "invalid", http.MethodGet, "/api/v1/streams/trades/"+path, "")
		if !strings.Contains(p.Detail, want) || strings.Contains(p.Detail, "--") {
			t.Errorf("%s: %s", path, p.Detail)
		}
	}
}
