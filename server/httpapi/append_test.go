package httpapi

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/server"
)

func keep(records uint64) retention.Policy { return retention.Policy{KeepRecords: records} }

const oneTrade = "ts,px,qty,id,sym\n2026-10-12T09:30:00Z,64000.05,3,18446744073709551615,1\n"

// TestAppend: records arrive as they were sent, as a batch or not at all, and once
// for each number of a producer.
func TestAppend(t *testing.T) {
	a := newAPI(t, 10)
	post := func(body string, header ...string) appended {
		t.Helper()
		res := a.do(http.MethodPost, recordsPath, body, header...)
		var got appended
		if err := json.NewDecoder(res.Body).Decode(&got); err != nil || res.StatusCode != http.StatusOK {
			t.Fatalf("%s: %+v, %v", res.Status, got, err)
		}
		return got
	}
	if got := post(oneTrade, "Content-Type", "text/csv"); got.First != 10 || got.Count != 1 {
		t.Errorf("appended %+v", got)
	}
	line := `{"ts":"2026-10-12T09:30:00Z","px":"1.25","qty":1,"id":"7","sym":2}` + "\n"
	if got := post(line+line, "Content-Type", typeLines); got.First != 11 || got.Count != 2 {
		t.Errorf("appended %+v", got)
	}
	producer := "0102030405060708-090a0b0c0d0e0f10/1"
	once := post(oneTrade, "Content-Type", "text/csv", "Ledger-Producer", producer)
	if again := post(oneTrade, "Content-Type", "text/csv", "Ledger-Producer", producer); again != once {
		t.Errorf("a batch sent again is %+v, was %+v", again, once)
	}
	a.refused(http.StatusConflict, "producer", http.MethodPost, recordsPath, line, "Content-Type", typeLines,
		"Ledger-Producer", producer)
	gap := a.refused(http.StatusConflict, "producer_gap", http.MethodPost, recordsPath, line, "Content-Type",
		typeLines, "Ledger-Producer", producer[:len(producer)-1]+"3")
	if gap.Newest != "1" {
		t.Errorf("a number that leaves one out: %+v", gap)
	}
	a.refused(http.StatusPreconditionFailed, "seq_mismatch", http.MethodPost, recordsPath, oneTrade,
		"Content-Type", "text/csv", "Ledger-First", "3")

	bad := a.refused(http.StatusUnprocessableEntity, "record", http.MethodPost, recordsPath,
		line+strings.Replace(line, "1.25", "1.255", 1), "Content-Type", typeLines)
	if bad.Line != 2 || !strings.Contains(bad.Detail, "px") {
		t.Errorf("a bad second line is %+v", bad)
	}
	for _, c := range []struct {
		status     int
		code, body string
		header     []string
	}{
		{http.StatusUnsupportedMediaType, "content_type", oneTrade, []string{"Content-Type", "text/plain"}},
		{http.StatusUnsupportedMediaType, "content_encoding", oneTrade,
			[]string{"Content-Type", "text/csv", "Content-Encoding", "gzip"}},
		{http.StatusUnprocessableEntity, "empty", "ts,px,qty,id,sym\n", []string{"Content-Type", "text/csv"}},
		{http.StatusRequestEntityTooLarge, "batch_too_large",
			strings.Repeat(line, 2*capacity+1), []string{"Content-Type", typeLines}},
		{http.StatusBadRequest, "invalid", oneTrade, []string{"Content-Type", "text/csv",
			"Ledger-Producer", "me/1"}},
	} {
		a.refused(c.status, c.code, http.MethodPost, recordsPath, c.body, c.header...)
	}
	if got := a.rows(recordsPath + "?from=13"); len(got.Rows) != 1 || got.Rows[0]["px"] != "64000.05" ||
		got.Rows[0]["id"] != "18446744073709551615" {
		t.Errorf("after the refused appends there is %v", got.Rows)
	}
}

// TestAppendRefused: neither a reader's server nor one without tokens appends.
func TestAppendRefused(t *testing.T) {
	root := newRoot(t, 1)
	reader := serveRoot(t, root, server.RegistryOptions{ReadOnly: true},
		Options{Access: server.TokenAccess(token)})
	reader.refused(http.StatusForbidden, "read_only", http.MethodPost, recordsPath, oneTrade, "Content-Type",
		"text/csv")
	open := serveRoot(t, root, server.RegistryOptions{ReadOnly: true}, Options{Access: server.NoAuth()})
	open.refused(http.StatusForbidden, "access", http.MethodPost, recordsPath, oneTrade, "Content-Type",
		"text/csv")
}
