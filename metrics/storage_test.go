package metrics_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/ledger/metrics"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

func TestEmbeddedWriterHasFreeSpaceAndBackupTime(t *testing.T) {
	type fill struct {
		TS  time.Time
		Qty int64
	}
	dir := t.TempDir()
	db, err := local.Open(dir, local.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	fills, err := store.Ensure[fill](t.Context(), db, "fills", store.Config{Capacity: 16})
	if err == nil {
		_, err = fills.Append(t.Context(), []fill{{time.Now(), 1}})
	}
	c, registry := metrics.NewCollector(), prometheus.NewPedanticRegistry()
	if err == nil {
		err = c.AddStore(db)
	}
	if err != nil {
		t.Fatal(err)
	}
	registry.MustRegister(c)
	gauge := func(name string) float64 {
		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range families {
			if f.GetName() == name {
				return f.GetMetric()[0].GetGauge().GetValue()
			}
		}
		return 0
	}
	const backup = "ledger_server_backup_timestamp_seconds"
	if free, last := gauge("ledger_server_free_bytes"), gauge(backup); free <= 0 || last != 0 {
		t.Errorf("before a backup: %v bytes are free, and the last backup was at %v", free, last)
	}
	start := time.Now().Add(-time.Minute)
	if err := local.Backup(t.Context(), dir, filepath.Join(t.TempDir(), "backup"), local.BackupOptions{}); err != nil {
		t.Fatal(err)
	}
	if last := gauge(backup); last < float64(start.Unix()) {
		t.Errorf("the last backup was at %v", last)
	}
}
