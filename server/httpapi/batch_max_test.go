package httpapi

import (
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
)

// Importers and replay cut their records by BatchMax, so on a node it must respect the cluster's limit in bytes.
func TestBatchMaxOnANode(t *testing.T) {
	admin, _ := server.TokenAccess(token).Token(token)
	db, executions := newNode(t).h.registry.Store(admin), shapes.ExecutionSchema()
	if err := db.Create(t.Context(), "executions", store.Config{Schema: executions}); err != nil {
		t.Fatal(err)
	}
	s, err := db.Open(t.Context(), "executions", store.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := s.BatchMax(), cluster.BatchBytesMax/executions.Width(); got != want {
		t.Errorf("BatchMax is %d, want %d", got, want)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
