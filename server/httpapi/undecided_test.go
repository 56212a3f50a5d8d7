package httpapi

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

func TestUndecidedResultFailsUnlessPartial(t *testing.T) {
	root := t.TempDir()
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "qty", Kind: schema.I32},
		schema.Field{Name: "trade", Kind: schema.U64}, schema.Field{Name: "flags", Kind: schema.U32})
	if err != nil {
		t.Fatal(err)
	}
	s, err := stream.Create(filepath.Join(root, "fills"),
		stream.Options{Schema: fields, Capacity: capacity, Durability: stream.Os})
	if err == nil {
		err = s.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	const url, correction = "/api/v1/streams/fills", "ts,qty,trade,flags\n1,5,9,256\n"
	if res := a.do(http.MethodPost, url+"/records", correction, "Content-Type", typeCSV); res.StatusCode != 200 {
		t.Fatal(res.Status)
	}
	for _, format := range []string{"json", "jsonl", "csv"} {
		path := url + "/query?select=sum(qty)&format=" + format
		p := a.refused(http.StatusUnprocessableEntity, "undecided", http.MethodGet, path, "")
		if !strings.Contains(p.Detail, "finds no trade") || strings.Contains(p.Detail, "--") {
			t.Errorf("%s: %s", format, p.Detail)
		}
		res := a.do(http.MethodGet, path+"&partial=1", "")
		body, err := io.ReadAll(res.Body)
		if err != nil || res.StatusCode != http.StatusOK || !strings.Contains(string(body), "note") {
			t.Errorf("%s with partial: %s: %s, %v", format, res.Status, body, err)
		}
	}

	const later = "ts,qty,trade,flags\n1s,1,1,0\n3s,2,2,0\n11s,3,3,0\n12s,4,8,256\n"
	if res := a.do(http.MethodPost, url+"/records", later, "Content-Type", typeCSV); res.StatusCode != 200 {
		t.Fatal(res.Status)
	}
	const cut = url + "/query?select=sum(qty)&every=10s&since=1970-01-01T00:00:02Z&format=csv"
	a.refused(http.StatusUnprocessableEntity, "undecided", http.MethodGet, cut, "")
	for flag, hasCutInterval := range map[string]bool{"&empty_cells=1": false, "&partial=1": true} {
		res := a.do(http.MethodGet, cut+flag, "")
		body, err := io.ReadAll(res.Body)
		isWhole := err == nil && res.StatusCode == http.StatusOK && strings.Contains(string(body), "T00:00:10")
		if !isWhole || strings.Contains(string(body), "T00:00:00") != hasCutInterval {
			t.Errorf("%s: %s: %s, %v", flag, res.Status, body, err)
		}
	}
}
