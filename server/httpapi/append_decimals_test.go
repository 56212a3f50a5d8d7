package httpapi

import (
	"errors"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/server"
)

func TestAppendStoresDecimals(t *testing.T) {
	root := newRoot(t, 0)
	dir := filepath.Join(root, "trades")
	d, err := dictionarytest.Open(dir)
	if err == nil {
		err = errors.Join(d.SetTick("sym", "A", "0.25"), d.Save(dir))
	}
	if err != nil {
		t.Fatal(err)
	}
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	const path = "/api/v1/streams/trades/records"
	for px, onTick := range map[string]bool{"111.25": true, "111.5": true, "111.3": false} {
		res := a.do(http.MethodPost, path, "ts,px,qty,id,sym\n1,"+px+",1,1,A\n", "Content-Type", typeCSV)
		if (res.StatusCode == http.StatusOK) != onTick {
			t.Errorf("price %s: %s", px, res.Status)
		}
	}
	if got := a.get(path); !strings.Contains(got, "111.50") {
		t.Errorf("no price 111.50 in %s", got)
	}
	if d, err = dictionarytest.Open(dir); err != nil || d.Entry("sym", 1).PxScale != 2 {
		t.Errorf("dictionary %+v, %v; want 2 decimals", d, err)
	}
}
