package httpapi

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

func TestIDs(t *testing.T) {
	const path, n = "/api/v1/streams/orders/records", 100
	root, s := t.TempDir(), schematest.WithIDs(t)
	orders, err := stream.Create(filepath.Join(root, "orders"), stream.Options{Schema: s, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	if err := orders.Close(); err != nil {
		t.Fatal(err)
	}
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	post := func(format, body string) {
		if res := a.do(http.MethodPost, path, body, "Content-Type", format); res.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s", format, res.Status)
		}
	}
	records, want := schematest.RandomIDs(s, 1, n)
	post(typeRows, string(records))
	csv, lines := a.get(path+"?format=csv"), a.get(path+"?format=jsonl")
	post(typeCSV, csv)
	post(typeLines, lines)

	const bad = "ts,id,qty,client_order_id,sym\n1s,,1,A,B\n2s,,1,A,123456789\n"
	p := a.refused(http.StatusUnprocessableEntity, "record", http.MethodPost, path, bad, "Content-Type", typeCSV)
	if p.Line != 3 || !strings.Contains(p.Detail, "sym") {
		t.Errorf("a long ID: %+v", p)
	}
	got := a.rows("/api/v1/streams/orders/records?num=1").Rows
	if len(got) != 3*n {
		t.Fatalf("%d records", len(got))
	}
	for i, row := range got {
		for name, texts := range want {
			if text, _ := row[name].(string); text != texts[i%n] || text == "" && row[name] != nil {
				t.Fatalf("%s of record %d is %#v, want %q", name, i, row[name], texts[i%n])
			}
		}
	}
	facts := a.get("/api/v1/streams/orders")
	if !strings.Contains(facts, `"char24"`) || strings.Contains(facts, "1of") {
		t.Errorf("the stream is described as %s", facts)
	}
}
