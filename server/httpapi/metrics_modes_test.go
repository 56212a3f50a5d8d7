package httpapi

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

func succeed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// quietRoot has the stream "quiet", with nine records that the consumer "risk" has not read.
func quietRoot(t *testing.T) string {
	root, s := t.TempDir(), tradeSchema(t)
	dir := filepath.Join(root, "quiet")
	w, err := stream.Create(dir, stream.Options{Schema: s, Capacity: 16})
	succeed(t, err)
	_, _, err = w.Append(trades(t, s, 0, 9))
	succeed(t, err, w.Close())
	commitRisk(t, dir, 0)
	return root
}

func commitRisk(t *testing.T, dir string, seq stream.Seq) {
	c, err := stream.OpenConsumer(dir, "risk")
	succeed(t, err)
	succeed(t, c.Reset(seq))
}

func wantSamples(t *testing.T, scrape string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)^" + pattern + "$").MatchString(scrape) {
			t.Errorf("no sample matches %s", pattern)
		}
	}
}

// commonMetrics returns the names and types of a scrape, without those of clusters.
func commonMetrics(scrape string) []string {
	types := regexp.MustCompile(`# TYPE .*`).FindAllString(scrape, -1)
	return slices.DeleteFunc(types, func(line string) bool { return strings.Contains(line, "ledger_cluster_") })
}

const riskLag = `ledger_consumer_lag_records{consumer="risk",stream="quiet"} `

func TestMetricsOfAQuietStream(t *testing.T) {
	for _, o := range []server.RegistryOptions{{}, {BackgroundInterval: -1}, {ReadOnly: true}} {
		root := quietRoot(t)
		dir := filepath.Join(root, "quiet")
		a := serveRoot(t, root, o, Options{Access: server.TokenAccess(token)})
		scrape := a.get("/metrics")
		wantSamples(t, scrape, riskLag+"9", `go_goroutines \d+`)
		if strings.Contains(scrape, "ledger_poisoned") == o.ReadOnly {
			t.Errorf("read-only %v: only a writer knows whether it is poisoned", o.ReadOnly)
		}
		commitRisk(t, dir, 4)
		wantSamples(t, a.get("/metrics"), riskLag+"5")
		succeed(t, os.WriteFile(filepath.Join(dir, metafile.StreamFile), []byte("garbage"), 0o600))
		wantSamples(t, a.get("/metrics"), `ledger_up{stream="quiet"} 0`)
		succeed(t, os.RemoveAll(dir))
		if strings.Contains(a.get("/metrics"), "quiet") {
			t.Error("a removed stream has metrics")
		}
		if open := a.h.registry.Open(); len(open) > 0 {
			t.Errorf("a scrape opened %v", open)
		}
	}
}

func TestANodeHasTheMetricsOfAServer(t *testing.T) {
	root, ctx, o := quietRoot(t), t.Context(), Options{Access: server.TokenAccess(token)}
	node, err := cluster.Create(root, cluster.Options{Listen: "127.0.0.1:0", ElectionTimeout: cluster.ElectionTimeoutMin})
	succeed(t, err)
	t.Cleanup(func() { succeed(t, node.Close()) })
	succeed(t, node.Barrier(ctx))
	a := serveRoot(t, root, server.RegistryOptions{Node: node}, o)
	alone := serveRoot(t, quietRoot(t), server.RegistryOptions{}, o)
	_, _, err = node.Append(ctx, "quiet", trades(t, tradeSchema(t), 9, 3))
	succeed(t, err)
	_, err = node.Retain(ctx, "quiet", retention.Policy{MaxBytes: 1}, false, "")
	succeed(t, err)
	for _, state := range []string{"closed", "open"} {
		scrape := a.get("/metrics")
		wantSamples(t, scrape, riskLag+"12", `ledger_appended_records_total{stream="quiet"} 3`,
			`ledger_durable_lag_records{stream="quiet"} 0`, `ledger_unread_dropped_records_total{stream="quiet"} 9`,
			`ledger_sync_duration_seconds_count{stream="quiet"} [1-9]\d*`)
		if got, want := commonMetrics(scrape), commonMetrics(alone.get("/metrics")); !slices.Equal(got, want) {
			t.Errorf("%s: a node has %q, and a server %q", state, got, want)
		}
		a.get(pathAPI + "/streams/quiet")
		alone.get(pathAPI + "/streams/quiet")
	}
}

// An alert cannot fire for a consumer that a scrape leaves out.
func TestMetricsOfEveryConsumer(t *testing.T) {
	longtest.Slow(t)
	const others = 1000
	root := quietRoot(t)
	for i := range others {
		c, err := stream.OpenConsumer(filepath.Join(root, "quiet"), "audit"+strconv.Itoa(i))
		succeed(t, err)
		succeed(t, c.Reset(9))
	}
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	scrape := a.get("/metrics")
	wantSamples(t, scrape, riskLag+"9")
	if got := strings.Count(scrape, "ledger_consumer_lag_records{"); got != others+1 {
		t.Errorf("%d consumers are reported, want %d", got, others+1)
	}
}
