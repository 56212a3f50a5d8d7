package server

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"testing"

	"example.com/ledger/report"
	"example.com/ledger/store"
)

// A hookedTable calls a function when the result begins.
type hookedTable struct {
	report.Table
	onBegin func()
}

func (w *hookedTable) Begin(columns []report.Column) error {
	w.onBegin()
	return w.Table.Begin(columns)
}

func TestResultEndsWithRoleOnSecondStream(t *testing.T) {
	ctx, registry := bounded(t), newRegistry(t, newRoot(t, "a", "b"), RegistryOptions{})
	file := filepath.Join(t.TempDir(), "access")
	grant := func(streams string) {
		writeAccess(t, file, fmt.Sprintf("desk sha256:%x read %s\n", sha256.Sum256([]byte("secret")), streams))
	}
	for _, r := range []report.Request{
		{Name: "query", Args: report.Args{"asof": "q=b"}},
		{Name: "reconcile", Args: report.Args{"right": "b", "key": "seq", "right_where": "seq > 0"}},
	} {
		grant("a b")
		access, err := OpenAccess(file)
		check(t, err)
		who, _ := access.Token("secret")
		a, err := registry.Store(who).Open(ctx, "a", store.OpenOptions{})
		check(t, err)
		w := &hookedTable{onBegin: func() { grant("a"); check(t, access.Reload()) }}
		wantError(t, r.Name, a.QueryWith(ctx, r, w, store.QueryOptions{}), ErrAccess)
		check(t, a.Close())
	}
}
