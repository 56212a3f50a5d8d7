package httpapi

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/server"
)

// serveAsDesk serves "trades" to the principal "desk". grant replaces its roles and patterns.
func serveAsDesk(t *testing.T) (a *api, grant func(string)) {
	file := filepath.Join(t.TempDir(), "access")
	var access *server.Access
	grant = func(rule string) {
		err := os.WriteFile(file, fmt.Appendf(nil, "desk sha256:%x %s\n", sha256.Sum256([]byte(token)), rule), 0o600)
		if err == nil && access == nil {
			access, err = server.OpenAccess(file)
		} else if err == nil {
			err = access.Reload()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	grant("admin *")
	return serveRoot(t, newRoot(t, 3), server.RegistryOptions{}, Options{Access: access}), grant
}

const tradesURL = pathAPI + "/streams/trades"

func TestEveryRoleOnEveryRoute(t *testing.T) {
	needs := map[string]string{
		"POST /records": "append", "POST /verify": "admin", "POST /consumers/desk.x": "read",
		"POST /consumers/desk.x?commit=1": "read", "POST /consumers/desk.x?reset=1": "read",
		"POST /consumers/desk.x?remove=1": "read", "POST /consumers/desk.x?hold=1": "admin",
		"GET /consumers/ops.x": "admin", "POST /consumers/ops.x?reset=1": "admin",
		"POST /consumers/desk2.x?remove=1": "admin",
	}
	for _, r := range routes() {
		path, ofStream := strings.CutPrefix(r.path, pathStream)
		request := r.method + " " + strings.NewReplacer("{consumer}", "desk.x", "{order}", "1").Replace(path)
		if ofStream && r.method == http.MethodGet {
			needs[request] = "read"
		} else if ofStream && needs[request] == "" {
			t.Errorf("the role of %s is not listed", request)
		}
	}
	a, grant := serveAsDesk(t)
	for rule, has := range map[string]string{"read *": "read", "append *": "append", "read,append tr*": "read append",
		"admin trades": "read append admin", "admin other": ""} {
		grant(rule)
		for request, role := range needs {
			method, path, _ := strings.Cut(request, " ")
			res := a.do(method, tradesURL+path, "")
			_ = res.Body.Close()
			if denied := res.StatusCode == http.StatusForbidden; denied == strings.Contains(has, role) {
				t.Errorf("%s with %q: %s", request, rule, res.Status)
			}
		}
		for _, path := range []string{"/metrics", pathAPI + "/streams"} {
			if shown := strings.Contains(a.get(path), `"trades"`); shown && !strings.Contains(has, "read") {
				t.Errorf("%s with %q shows the stream", path, rule)
			}
		}
	}
}

func TestNarrowedRoleEndsResponses(t *testing.T) {
	a, grant := serveAsDesk(t)
	events := a.do(http.MethodGet, tradesURL+"/tail", "")
	lines := a.do(http.MethodGet, tradesURL+"/records?follow=1&format=jsonl", "")
	grant("append *")
	res := a.do(http.MethodPost, tradesURL+"/records", "ts,px,qty,id,sym\n1,1,777777,1,1\n", "Content-Type", typeCSV)
	if res.StatusCode != http.StatusOK {
		t.Fatal(res.Status)
	}
	b, _ := io.ReadAll(events.Body)
	if strings.Contains(string(b), "event: records") || !strings.Contains(string(b), `"code":"access"`) {
		t.Errorf("the tail sent %s", b)
	}
	if b, err := io.ReadAll(lines.Body); strings.Contains(string(b), "777777") || err == nil {
		t.Errorf("follow=1 sent %s and ended with %v", b, err)
	}
}

func TestExpectedStreamAndSchema(t *testing.T) {
	a, url := newAPI(t, 3), tradesURL+"/records"
	body, other := string(trades(t, tradeSchema(t), 3, 1)), strings.Repeat("ab", 16)
	a.refused(http.StatusConflict, "stream_changed", http.MethodGet, url, "", "Ledger-Stream", other)
	a.refused(http.StatusConflict, "stream_changed", http.MethodPost, url, body, "Content-Type", typeRows,
		"Ledger-Stream", other)
	a.refused(http.StatusBadRequest, "invalid", http.MethodGet, url, "", "Ledger-Stream", "trades")
	for _, empty := range []string{"Ledger-Stream", "Ledger-Schema"} {
		a.refused(http.StatusBadRequest, "invalid", http.MethodPost, url, body, "Content-Type", typeRows, empty, "")
	}
	a.refused(http.StatusPreconditionFailed, "schema_mismatch", http.MethodPost, url, body, "Content-Type", typeRows,
		"Ledger-Schema", "ns px:i64:4 qty:i32 id:u64 sym:u16")
	res := a.do(http.MethodPost, url, body, "Content-Type", typeRows, "Ledger-Stream", a.rows(url).ID,
		"Ledger-Schema", "ns px:i64:2 qty:i32 id:u64 sym:u16")
	if first := res.Header.Get("Ledger-First"); first != "3" {
		t.Errorf("%s, first record %q, want 3", res.Status, first)
	}
}
