package httpapi

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/server"
)

func TestCSVEscapesFormulas(t *testing.T) {
	root := newRoot(t, 0)
	dir := filepath.Join(root, "trades")
	d, err := dictionarytest.Open(dir)
	for _, text := range []string{"=1+1", "@ES#", "'=1+1"} {
		if err == nil {
			_, err = d.Learn(dir, "sym", text)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	for _, c := range [][2]string{{"", "'=1+1"}, {"", "'@ES#"}, {"?no_escape=1", "'=1+1"}} {
		body := "ts,px,qty,id,sym\n2026-10-12T09:30:00Z,1,-3,1," + c[1]
		res := a.do(http.MethodPost, recordsPath+c[0], body, "Content-Type", typeCSV)
		if res.StatusCode != http.StatusOK {
			t.Fatalf("%q: %s", c, res.Status)
		}
	}
	records := recordsPath + "?columns=sym,qty&format="
	groups := strings.Replace(recordsPath, "records", "query", 1) + "?by=sym&format="
	for path, want := range map[string]string{
		records + "csv":             "sym,qty\n'=1+1,-3\n@ES#,-3\n''=1+1,-3\n",
		records + "csv&no_escape=1": "sym,qty\n=1+1,-3\n@ES#,-3\n'=1+1,-3\n",
		groups + "csv":              "sym,count\n'=1+1,1\n@ES#,1\n''=1+1,1\n",
		groups + "csv&no_escape=1":  "sym,count\n=1+1,1\n@ES#,1\n'=1+1,1\n",
	} {
		if got := a.get(path); got != want {
			t.Errorf("%s: %q, want %q", path, got, want)
		}
	}
	if got := a.rows(records + "json").Rows[0]["sym"]; got != "=1+1" {
		t.Errorf("JSON has %q", got)
	}
}
