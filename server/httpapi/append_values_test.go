package httpapi

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"example.com/ledger/internal/text/records"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/stream"
)

func TestAppendLearnsAndReadsSpellings(t *testing.T) {
	a := newAPI(t, 0)
	const path, header = "/api/v1/streams/trades/records", "ts,px,qty,id,sym\n"
	res := a.do(http.MethodPost, path+"?learn=sym&tz=Europe/Berlin&decimal=,&round=1",
		header+`04.03.2024 15:30,"1,2999999",1,1,0700`+"\n", "Content-Type", typeCSV)
	if body, err := io.ReadAll(res.Body); err != nil || !strings.Contains(string(body), `"rounded":1`) {
		t.Fatalf("%s: %s, %v", res.Status, body, err)
	}
	for row, want := range map[string]string{
		"1,1,1,1,0001":          `line 2: sym: the stream's dictionary has no "0001"; learn=sym adds`,
		"1,1,1,1,a --round":     `"a --round"`,
		"1,1.00000001,1,1,0700": "round=1",
	} {
		p := a.refused(http.StatusUnprocessableEntity, "record", http.MethodPost, path, header+row,
			"Content-Type", typeCSV)
		if !strings.Contains(p.Detail, want) {
			t.Errorf("%s: %s, want %s", row, p.Detail, want)
		}
	}
	a.refused(http.StatusUnprocessableEntity, "record", http.MethodPost, path+"?learn=sym",
		header+"1,1,1,1,NEW\n1,x,1,1,NEW\n", "Content-Type", typeCSV)
	a.refused(http.StatusBadRequest, "invalid", http.MethodGet, path+`?where=sym=="NEW"`, "")
	for _, query := range []string{"learn=px", "learn=nope", "raw=1&learn=sym", "tz=Mars",
		"fold=order", "signed_qty=1"} {
		a.refused(http.StatusBadRequest, "invalid", http.MethodPost, path+"?"+query, header, "Content-Type", typeCSV)
	}
	a.refused(http.StatusBadRequest, "invalid", http.MethodPost, path+"?round=1", "", "Content-Type", typeRows)
	const want = "ts,px,sym\n2024-03-04T14:30:00.000000000Z,1.3,0700\n"
	if got := a.get(path + "?format=csv&columns=ts,px,sym"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAppendOfStoredValuesTakesDelimiter(t *testing.T) {
	a := newAPI(t, 0)
	const path = "/api/v1/streams/trades/records"
	a.do(http.MethodPost, path+"?raw=1&delimiter=:", "ts:px:qty:id:sym\n1:2:3:4:0\n", "Content-Type", typeCSV)
	if got := a.get(path + "?format=csv&columns=id"); got != "id\n4\n" {
		t.Errorf("got %q", got)
	}
}

func TestUnreadableDictionaryIsNoBadLine(t *testing.T) {
	err := &records.LineError{Place: "line", Line: 2, Err: &values.LookupError{Field: "sym", Err: stream.ErrCorrupt}}
	if p := toProblem(bodyError(err)); p.Status != http.StatusServiceUnavailable || p.Code != "corrupt" {
		t.Errorf("%+v", p)
	}
}
