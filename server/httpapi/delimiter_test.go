package httpapi

import (
	"net/http"
	"strings"
	"testing"
)

func TestAppendDelimiter(t *testing.T) {
	a := newAPI(t, 0)
	for query, body := range map[string]string{
		"":               "Fills\rTS;Px;qty;id;sym;\r2026-10-12T09:30:00Z;1.25;3;7;1;\r;;;;\r",
		"?delimiter=%5E": strings.ReplaceAll(oneTrade, ",", "^"),
	} {
		res := a.do(http.MethodPost, recordsPath+query, body, "Content-Type", typeCSV)
		if res.StatusCode != http.StatusOK || res.Header.Get("Ledger-Count") != "1" {
			t.Errorf("%q: %s", body, res.Status)
		}
	}
	for query, want := range map[string]int{"?delimiter=": 400, "?delimiter=%3B": 422} {
		if res := a.do(http.MethodPost, recordsPath+query, oneTrade, "Content-Type", typeCSV); res.StatusCode != want {
			t.Errorf("%s: %s, want %d", query, res.Status, want)
		}
	}
}
