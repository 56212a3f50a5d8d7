package reader

import (
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest/evolved"
)

func TestSchemaVersions(t *testing.T) {
	longtest.SlowSequential(t)
	for seed := range uint64(4) {
		dir := t.TempDir()
		m := evolved.Create(t, dir, seed)
		same(t, dir, m.Len())
	}
}
