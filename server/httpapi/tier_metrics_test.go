package httpapi

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// The first scrape has the lag of a stream that no client has opened, though its bucket is missing.
func TestMetricsOfAClosedTieredStream(t *testing.T) {
	root, s := t.TempDir(), tradeSchema(t)
	hourAgo := func() time.Time { return time.Now().Add(-time.Hour) }
	w, err := stream.Create(filepath.Join(root, "cold"), stream.Options{Schema: s, Capacity: 8, Now: hourAgo})
	if err != nil {
		t.Fatal(err)
	}
	settings := tier.Settings{URL: "file://" + filepath.ToSlash(root) + "/missing", TailSeconds: 7}
	if _, err := w.Alter(stream.Change{Tier: new(settings.String())}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := w.Append(trades(t, s, 0, 9)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	a := serveRoot(t, root, server.RegistryOptions{}, Options{Access: server.TokenAccess(token)})
	got := a.get("/metrics")
	for _, line := range []string{`ledger_up{stream="cold"} 1`, `ledger_tier_lag_records{stream="cold"} 9`,
		`ledger_tier_tail_interval_seconds{stream="cold"} 7`} {
		if !strings.Contains(got, line+"\n") {
			t.Errorf("no %s in:\n%s", line, got)
		}
	}
	if !regexp.MustCompile(`ledger_tier_lag_seconds{stream="cold"} \d{4}`).MatchString(got) {
		t.Errorf("no lag of an hour in:\n%s", got)
	}
	if open := a.h.registry.Open(); len(open) > 0 {
		t.Errorf("the scrape opened %v", open)
	}
}

// A node reports what the alerts need while its bucket is down, without a client.
func TestMetricsOfANodeWithoutItsBucket(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root, bucket, s, ctx := t.TempDir(), filepath.Join(t.TempDir(), "bucket"), tradeSchema(t), t.Context()
	node, err := cluster.Create(root, cluster.Options{Listen: "127.0.0.1:0",
		ElectionTimeout: cluster.ElectionTimeoutMin, Tier: tier.ServeCluster(tier.Options{Patience: -1})})
	must(err)
	t.Cleanup(func() { must(node.Close()) })
	must(errors.Join(node.Barrier(ctx), os.Mkdir(bucket, 0o750)))
	must(node.Create(ctx, "cold", cluster.StreamOptions{Schema: s, Capacity: 8}))
	settings := tier.Settings{URL: "file://" + filepath.ToSlash(bucket)}
	_, err = node.Tier(ctx, "cold", cluster.TierRequest{Action: cluster.SetTier, Settings: settings.String()})
	must(err)
	_, err = node.Tier(ctx, "cold", cluster.TierRequest{Action: cluster.UploadTier})
	must(errors.Join(err, os.Rename(bucket, bucket+".away")))
	_, _, err = node.Append(ctx, "cold", trades(t, s, 0, 9))
	must(err)

	a := serveRoot(t, root, server.RegistryOptions{Node: node}, Options{Access: server.TokenAccess(token)})
	want := regexp.MustCompile(`(?s)ledger_tier_failures_total{stream="cold"} [1-9].*` +
		`ledger_tier_lag_records{stream="cold"} 9\n.*ledger_tier_lag_seconds{stream="cold"} [\d.]*[1-9]`)
	poll.UntilNil(t, "the metrics show a failure and a lag", func() error {
		if got := a.get("/metrics"); !want.MatchString(got) {
			return errors.New(got)
		}
		return nil
	})
}
