package httpapi

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// sample returns the value of a series, or −1.
func (a *api) sample(series string) float64 {
	a.t.Helper()
	_, rest, found := strings.Cut(a.get(pathMetrics), "\n"+series+" ")
	if !found {
		return -1
	}
	text, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(text, 64)
	if err != nil {
		a.t.Fatal(err)
	}
	return value
}

func TestRequestMetrics(t *testing.T) {
	a := newAPI(t, 1)
	a.get(pathHealth)
	a.refused(http.StatusNotFound, "not_found", http.MethodGet, "/api/v1/streams/missing", "")
	a.refused(http.StatusUnauthorized, "unauthenticated", http.MethodGet, pathMetrics, "", "Authorization", "")
	a.h.Drain()
	a.refused(http.StatusServiceUnavailable, "closing", http.MethodGet, pathReady, "")
	for _, want := range []struct {
		series string
		value  float64
	}{
		{`ledger_server_requests_total{protocol="http"}`, 2},
		{`ledger_server_refusals_total{protocol="http",reason="not_found"}`, 1},
		{`ledger_server_refusals_total{protocol="http",reason="unauthenticated"}`, 1},
		{`ledger_server_refusals_total{protocol="http",reason="closing"}`, -1},
		{`ledger_server_refusals_total{protocol="wire",reason="overloaded"}`, 0},
		{`ledger_server_waiting_scans{lane="lookups"}`, 0},
	} {
		if got := a.sample(want.series); got != want.value {
			t.Errorf("%s is %v, want %v", want.series, got, want.value)
		}
	}
	if free := a.sample("ledger_server_free_bytes"); free <= 0 {
		t.Errorf("%v bytes are free", free)
	}
}

func TestBackupMetric(t *testing.T) {
	alone, node := newAPI(t, 1), newNode(t)
	dir, root, dest := filepath.Join(alone.h.registry.Root(), "trades"), node.h.registry.Root(), t.TempDir()
	checkBackupMetric(t, alone, "trades", filepath.Join(dir, metafile.Consumers), func() error {
		_, err := stream.Backup(t.Context(), dir, filepath.Join(dest, "trades"))
		return err
	})
	checkBackupMetric(t, node, "orders", filepath.Join(root, metafile.NodeDir), func() error {
		_, err := cluster.BackupWith(t.Context(), root, filepath.Join(dest, "node"), cluster.BackupOptions{})
		return err
	})
}

// checkBackupMetric backs up twice to the same place.
func checkBackupMetric(t *testing.T, a *api, name, folder string, backUp func() error) {
	backupSeries := `ledger_server_backup_timestamp_seconds{stream="` + name + `"}`
	if got := a.sample(backupSeries); got != -1 {
		t.Errorf("before any backup: %v", got)
	}
	for range 2 {
		began := time.Now().Add(-2 * time.Second) // file times are coarse
		if err := backUp(); err != nil {
			t.Fatal(err)
		}
		if got := a.sample(backupSeries); got < float64(began.Unix()) {
			t.Errorf("a backup after %d has the time %v", began.Unix(), got)
		}
		checkServerNames(t, a.get(pathMetrics))
		old := time.Unix(1e9, 0)
		if err := os.Chtimes(filepath.Join(folder, backuplog.File), old, old); err != nil {
			t.Fatal(err)
		}
		want := float64(old.Unix())
		if a.h.registry.Cluster() != nil {
			want = -1 // a node's backup lacks a stream that was created later
		}
		if got := a.sample(backupSeries); got != want {
			t.Errorf("an old backup has the time %v, want %v", got, want)
		}
	}
}

// checkServerNames compares the server's metrics with those of the alerts and the manual.
func checkServerNames(t *testing.T, served string) {
	names := regexp.MustCompile(`ledger_server_[a-z_]+`)
	read := func(file string) string {
		b, err := os.ReadFile(filepath.Join("..", "..", "docs", file))
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	manual := read("reference/operations.md")
	for _, name := range names.FindAllString(manual+read("operations/ledger-alerts.yaml"), -1) {
		if !strings.Contains(served, "# TYPE "+name+" ") {
			t.Errorf("%s is not served", name)
		}
	}
	for _, name := range names.FindAllString(served, -1) {
		if !strings.Contains(manual, "`"+name+"`") {
			t.Errorf("docs/reference/operations.md lacks %s", name)
		}
	}
}
