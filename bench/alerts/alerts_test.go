// Package alerts holds the alerts in docs/operations against Prometheus' own engine. It is in
// this module for what that engine depends on.
package alerts

import (
	"errors"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/tsdb/chunks"
	"github.com/prometheus/prometheus/util/annotations"
	"go.yaml.in/yaml/v3"

	"example.com/ledger/metrics"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const (
	scrapes = 60               // in a scenario
	every   = 30 * time.Second // they are apart
)

var show = (*metrics.Collector).AddSource

// A told is a source whose figures a scenario sets. Having Seal, it counts as a writer.
type told struct {
	figures
	durability stream.Durability
	tier       string
	evidence   bool
	err        error
}

type figures = struct{ stream.Stats }

func (s *told) Info() stream.Info {
	return stream.Info{Durability: s.durability, Tier: s.tier, Evidence: s.evidence}
}
func (s *told) Schema() *schema.Schema       { return shapes.FillSchema() }
func (s *told) Stats() (stream.Stats, error) { return s.figures.Stats, s.err }
func (s *told) Seal() error                  { return nil }

// A rule is one alert of the rule file.
type rule struct{ Alert, Expr, For string }

func alerts(t *testing.T) (all []rule) {
	t.Helper()
	b, err := os.ReadFile("../../docs/operations/ledger-alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var f struct {
		Groups []struct{ Rules []rule }
	}
	if err := yaml.Unmarshal(b, &f); err != nil {
		t.Fatal(err)
	}
	for _, g := range f.Groups {
		all = append(all, g.Rules...)
	}
	return all
}

// healthy sets the figures of a Commit stream at work, after its nth scrape.
func (s *told) healthy(n int, at time.Time) {
	end := stream.Seq(1000 * (n + 1))
	*s = told{figures: figures{stream.Stats{Records: uint64(end), NextSeq: end, DurableSeq: end,
		Tier: &stream.TierStats{EndSeq: end},
		Consumers: []stream.ConsumerInfo{{Name: "risk", Lag: 10, LagTime: 1e9, Hold: 100,
			At: at.Add(-every)}}}}}
	s.Appends, s.Syncs = uint64(end), uint64(end)
	s.evidence = true
	s.Evidence = &stream.EvidenceStats{SignedSeq: end - 10, AnchoredSeq: end - 10, AnchoredAt: at, Anchors: 1}
}

// scenarios are states of a stream, as a change of a healthy one at its nth scrape, and the
// alert that fires in the end. Next to each state stands the one that only resembles it.
var scenarios = []struct {
	name, want string
	set        func(s *told, n int)
}{
	{"healthy", "", func(*told, int) {}},
	{"poisoned", "LedgerPoisoned", func(s *told, _ int) { s.Poisoned = true }},
	{"closed reader", "LedgerUnreadable", func(s *told, _ int) { *s = told{err: errors.New("closed")} }},
	{"damaged file", "LedgerUnreadable", func(s *told, _ int) { s.FilesErr = errors.New("damage") }},
	{"seals fail", "LedgerSealFailing", func(s *told, n int) { s.SealErrors = uint64(n / 10) }},
	{"the state fails", "LedgerStateFailing", func(s *told, n int) { s.StateErrors = uint64(n / 10) }},
	{"a seal failed long ago", "", func(s *told, n int) { s.SealErrors = uint64(min(n, 1)) }},
	{"appends wait", "LedgerAppendsWait", func(s *told, n int) { s.Waits, s.Sealing = uint64(n), 2 }},
	{"a seal under way", "", func(s *told, n int) { s.Waits, s.Sealing = uint64(n), 1 }},
	{"a backlog that nobody waits for", "", func(s *told, _ int) { s.Waits, s.Sealing = 7, 2 }},
	{"syncs hang", "LedgerNotDurable", func(s *told, _ int) {
		s.Syncs, s.DurableSeq = min(s.Syncs, 50_000), min(s.DurableSeq, 50_000)
	}},
	{"nothing to sync", "", func(s *told, _ int) { s.Syncs, s.NextSeq, s.DurableSeq = 9, 9, 9 }},
	{"syncs behind", "LedgerDurableLag", func(s *told, _ int) { s.DurableSeq, s.DurableLag = s.NextSeq-9, 6e9 }},
	{"syncs behind once", "", func(s *told, n int) { s.DurableLag = int64(n / (scrapes - 1) * 6e9) }},
	{"an upload waits", "LedgerTierLag", func(s *told, _ int) { s.Tier.Waiting = time.Now().Add(-time.Hour) }},
	{"an upload begins", "", func(s *told, _ int) { s.Tier.Waiting = time.Now() }},
	{"uploads keep failing", "LedgerTierFailing", func(s *told, n int) { s.Tier.Failures = uint64(n / 3) }},
	{"an upload failed twice", "", func(s *told, n int) { s.Tier.Failures = uint64(2 * (n / 50)) }},
	{"a fenced copy retries", "LedgerTierStopped", func(s *told, n int) {
		s.Tier.Fenced, s.Tier.Failures = true, uint64(n)
	}},
	{"stale recovery point", "LedgerTierRecoveryStale", func(s *told, _ int) {
		s.tier, s.Tier.SafeAt = `{"tail_seconds":5}`, time.Now().Add(-time.Hour)
	}},
	{"an hourly recovery point", "", func(s *told, _ int) {
		s.tier, s.Tier.SafeAt = `{"tail_seconds":3600}`, time.Now().Add(-time.Hour)
	}},
	{"an expiry is held back", "LedgerTierExpiryHeld", func(s *told, _ int) { s.Tier.ExpiryHeld = "a lock" }},
	{"records expire", "", func(s *told, n int) { s.Tier.Expired = uint64(n) }},
	{"fenced", "LedgerTierStopped", func(s *told, _ int) { s.Tier.Fenced = true }},
	{"forked", "LedgerTierStopped", func(s *told, _ int) { s.Tier.Forked = true }},
	{"a rollback", "LedgerEvidenceTampered", func(s *told, n int) {
		s.Evidence.Tampered, s.Evidence.Failures = true, uint64(n)
	}},
	{"no signing key", "LedgerEvidenceNoSigner", func(s *told, _ int) { s.Evidence = nil }},
	{"no evidence", "", func(s *told, _ int) { s.evidence, s.Evidence = false, nil }},
	{"signing keeps failing", "LedgerEvidenceFailing", func(s *told, n int) { s.Evidence.Failures = uint64(n / 2) }},
	{"signing failed twice", "", func(s *told, n int) { s.Evidence.Failures = uint64(2 * (n / 50)) }},
	{"anchoring stalls", "LedgerEvidenceUnanchored", func(s *told, _ int) { s.Evidence.AnchoredAt = time.Time{} }},
	{"no anchor", "", func(s *told, _ int) { s.Evidence.AnchoredAt, s.Evidence.Anchors = time.Time{}, 0 }},
	{"nothing to anchor", "", func(s *told, _ int) {
		s.Evidence.AnchoredAt, s.Evidence.AnchoredSeq = time.Time{}, s.NextSeq
	}},
	{"slow syncs", "LedgerSyncSlow", nil},
	{"consumer stopped", "LedgerConsumerStopped", func(s *told, n int) {
		s.Consumers[0].At = s.Consumers[0].At.Add(-time.Duration(n) * every)
	}},
	{"consumer of a quiet stream", "", func(s *told, _ int) {
		s.Consumers[0].At, s.Consumers[0].Lag = time.Unix(0, 0), 0
	}},
	{"consumer late", "LedgerConsumerLate", func(s *told, _ int) { s.Consumers[0].LagTime = 301e9 }},
	{"the hold of a replay", "", func(s *told, _ int) {
		s.Consumers[0].LagTime, s.Consumers[0].Hold, s.Consumers[0].At = 301e9, math.MaxInt64, time.Unix(-3600, 0)
	}},
	{"consumer overtaken", "LedgerConsumerFallsBehind", func(s *told, _ int) { s.Consumers[0].Lag = 81 }},
	{"consumer without a hold", "", func(s *told, _ int) { s.Consumers[0].Lag, s.Consumers[0].Hold = 81, 0 }},
	{"a server is dead", "LedgerDown", func(*told, int) {}},
	{"all targets have vanished", "LedgerAllDown", func(*told, int) {}},
	{"the server's certificate expires", "LedgerCertificateExpires", func(*told, int) {}},
	{"a limit is reached", "LedgerRefusesRequests", func(*told, int) {}},
	{"a client has an old token", "LedgerRefusesCredentials", func(*told, int) {}},
	{"scans wait", "LedgerScansWait", func(*told, int) {}},
	{"nobody reads the log", "LedgerLogDropped", func(*told, int) {}},
	{"the disk fills", "LedgerDiskFills", func(*told, int) {}},
	{"backups have stopped", "LedgerBackupOld", func(*told, int) {}},
	{"no leader", "LedgerNoLeader", func(*told, int) {}},
	{"a node's disk stands still", "LedgerNodeLags", func(*told, int) {}},
	{"a peer is down", "LedgerPeerDown", func(*told, int) {}},
	{"a peer lags", "LedgerPeerLags", func(*told, int) {}},
	{"elections repeat", "LedgerLeaderFlapping", func(*told, int) {}},
	{"handshakes fail", "LedgerNodeTLSFailing", func(*told, int) {}},
	{"a certificate expires", "LedgerNodeCertificateExpires", func(*told, int) {}},
	{"a node was restored", "LedgerNodeRolledBack", func(*told, int) {}},
	{"a node differs", "LedgerDiverged", func(*told, int) {}},
	{"damage that nobody repairs", "LedgerFileDamaged", func(*told, int) {}},
	{"a node's disk is full", "LedgerNodeFull", func(*told, int) {}},
	{"a large window", "LedgerUniqueWindowLarge", func(s *told, _ int) { s.UniqueWindow = 1 << 20 }},
	{"snapshots leak", "LedgerSnapshotsLeak", func(s *told, n int) { s.Leaked = int64(n / 10) }},
}

// TestAlertsFire: Prometheus' own engine evaluates each rule on what the collector shows of a
// stream: the alert for its state fires, and no other. On another machine there is a stream
// of the same name that never syncs, as it is Os: it is well, and hides or raises nothing.
func TestAlertsFire(t *testing.T) {
	engine := promql.NewEngine(promql.EngineOpts{MaxSamples: 1e6, Timeout: time.Minute,
		Parser: parser.NewParser(parser.Options{})})
	start := time.Unix(1e9, 0)
	fired := map[string]bool{}
	for _, sc := range scenarios {
		here, there := &told{}, &told{}
		a, b := metrics.NewCollector(), metrics.NewCollector()
		show(a, "fills", here)
		show(b, "fills", there)
		db := scraped{}
		for n := range scrapes {
			at := start.Add(time.Duration(n) * every)
			if sc.want == "LedgerAllDown" && n == scrapes/2 {
				break
			}
			here.healthy(n, at)
			there.healthy(n, at)
			there.durability, there.DurableSeq, there.DurableLag, there.Syncs = stream.Os, 0, 1e12, 0
			took := time.Millisecond
			if sc.set == nil {
				took = 200 * time.Millisecond
			} else {
				sc.set(here, n)
			}
			a.SyncObserver("fills")(took)
			for _, of := range nodeAlerts {
				name, reason, _ := strings.Cut(of.metric, " ")
				opts := prometheus.GaugeOpts{Name: name}
				if reason != "" {
					opts.ConstLabels = prometheus.Labels{"reason": reason}
				}
				g := prometheus.NewGauge(opts)
				g.Set(of.healthy)
				if sc.want == of.alert {
					g.Set(of.ill)
				}
				if sc.want == of.alert && of.ill == growing {
					g.Set(float64(n))
				}
				if sc.want == of.alert && of.ill == shrinking {
					g.Set(of.healthy - 1e9*float64(n))
				}
				db.scrape(t, g, "here", at)
			}
			db.scrape(t, a, "here", at)
			db.scrape(t, b, "there", at)
		}
		var got []string
		for _, r := range alerts(t) {
			if db.fires(t, engine, r, start.Add((scrapes-1)*every)) {
				got = append(got, r.Alert)
				fired[r.Alert] = true
			}
		}
		var want []string
		if sc.want != "" {
			want = []string{sc.want}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q fire, want %q", sc.name, got, want)
		}
	}
	for _, r := range alerts(t) {
		if !fired[r.Alert] {
			t.Errorf("%s fires in no scenario", r.Alert)
		}
	}
}

// TestAlertsThatMustHold has the states in which a rule could clear, although the trouble continues.
func TestAlertsThatMustHold(t *testing.T) {
	engine := promql.NewEngine(promql.EngineOpts{MaxSamples: 1e6, Timeout: time.Minute,
		Parser: parser.NewParser(parser.Options{})})
	start := time.Unix(1e9, 0)
	for alert, series := range map[string]struct {
		name, reason string
		growth       float64
	}{
		"LedgerDiskFills":          {"ledger_server_free_bytes", "", 0},
		"LedgerRefusesRequests":    {"ledger_server_refusals_total", "busy", 1},
		"LedgerRefusesCredentials": {"ledger_server_refusals_total", "access", 1},
	} {
		db := scraped{}
		for minute := range 90 {
			if minute == 87 { // one scrape fails
				continue
			}
			g := prometheus.NewGauge(prometheus.GaugeOpts{Name: series.name,
				ConstLabels: prometheus.Labels{"reason": series.reason}})
			g.Set(4096 + series.growth*float64(minute))
			db.scrape(t, g, "here", start.Add(time.Duration(minute)*time.Minute))
		}
		rules := alerts(t)
		r := rules[slices.IndexFunc(rules, func(r rule) bool { return r.Alert == alert })]
		if !db.fires(t, engine, r, start.Add(89*time.Minute)) {
			t.Errorf("%s does not fire", alert)
		}
	}
}

// nodeAlerts are those of a server or node, whose metrics are package httpapi's or Prometheus' own.
var nodeAlerts = []struct {
	alert, metric string // a reason may follow the metric
	healthy, ill  float64
}{
	{"LedgerDown", "up", 1, 0},
	{"LedgerCertificateExpires", "ledger_certificate_expiry_timestamp_seconds", 1e9 + 15*86400, 1e9 + 13*86400},
	{"LedgerRefusesRequests", "ledger_server_refusals_total too_many_scans", 9, growing},
	{"LedgerRefusesCredentials", "ledger_server_refusals_total unauthenticated", 9, growing},
	{"LedgerScansWait", "ledger_server_waiting_scans", 0, 1},
	{"LedgerLogDropped", "ledger_server_dropped_log_lines_total", 9, growing},
	{"LedgerDiskFills", "ledger_server_free_bytes", 600e9, shrinking},
	{"LedgerBackupOld", "ledger_server_backup_timestamp_seconds", 1e9 - 25*3600, 1e9 - 26*3600},
	{"LedgerNoLeader", "ledger_cluster_leader_known", 1, 0},
	{"LedgerNodeLags", "ledger_cluster_lag_entries", 1000, 1001},
	{"LedgerDiverged", "ledger_cluster_diverged_streams", 0, 1},
	{"LedgerFileDamaged", "ledger_cluster_damaged_files", 0, 1},
	{"LedgerNodeFull", "ledger_cluster_full", 0, 1},
	{"LedgerPeerDown", "ledger_cluster_peer_up", 1, 0},
	{"LedgerPeerLags", "ledger_cluster_peer_lag_entries", 1000, 1001},
	{"LedgerLeaderFlapping", "ledger_cluster_leader_changes_total", 9, growing},
	{"LedgerNodeTLSFailing", "ledger_cluster_tls_failures_total", 9, growing},
	{"LedgerNodeCertificateExpires", "ledger_cluster_certificate_expiry_timestamp_seconds",
		1e9 + 15*86400, 1e9 + 13*86400},
	{"LedgerNodeRolledBack", "ledger_cluster_rollbacks_total", 0, 1},
}

// growing stands for a counter that rises by one with each scrape.
const growing = -1

// shrinking stands for a gauge that falls by a gigabyte with each scrape.
const shrinking = -2

// scraped has the samples of each series, by its labels.
type scraped map[string]*scrapedSeries

type scrapedSeries struct {
	labels  labels.Labels
	samples []chunks.Sample
}

// A sample is a number at a time; the engine asks for nothing else of it.
type sample struct {
	chunks.Sample
	at    int64
	value float64
}

func (s sample) T() int64                 { return s.at }
func (s sample) ST() int64                { return 0 }
func (s sample) F() float64               { return s.value }
func (s sample) Type() chunkenc.ValueType { return chunkenc.ValFloat }

// scrape adds what a registry shows, as Prometheus would keep it.
func (db scraped) scrape(t *testing.T, c prometheus.Collector, instance string, at time.Time) {
	reg := prometheus.NewPedanticRegistry()
	reg.MustRegister(c)
	families, err := reg.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		for _, m := range f.Metric {
			with := map[string]string{"instance": instance}
			for _, l := range m.Label {
				with[l.GetName()] = l.GetValue()
			}
			add := func(name string, value float64) {
				with[model.MetricNameLabel] = name
				ls := labels.FromMap(with)
				s := db[ls.String()]
				if s == nil {
					s = &scrapedSeries{labels: ls}
					db[ls.String()] = s
				}
				s.samples = append(s.samples, sample{at: at.UnixMilli(), value: value})
			}
			if f.GetType() != dto.MetricType_HISTOGRAM {
				add(f.GetName(), m.GetCounter().GetValue()+m.GetGauge().GetValue())
				continue
			}
			for _, b := range m.Histogram.Bucket {
				with["le"] = strconv.FormatFloat(b.GetUpperBound(), 'g', -1, 64)
				add(f.GetName()+"_bucket", float64(b.GetCumulativeCount()))
			}
			with["le"] = "+Inf"
			add(f.GetName()+"_bucket", float64(m.Histogram.GetSampleCount()))
		}
	}
}

// fires reports whether the rule has held for as long as it must.
func (db scraped) fires(t *testing.T, engine *promql.Engine, r rule, end time.Time) bool {
	var wait time.Duration
	if r.For != "" {
		d, err := model.ParseDuration(r.For)
		if err != nil {
			t.Fatalf("%s: for: %v", r.Alert, err)
		}
		wait = time.Duration(d)
	}
	for at := end.Add(-wait); !at.After(end); at = at.Add(every) {
		q, err := engine.NewInstantQuery(t.Context(), db, nil, r.Expr, at)
		if err != nil {
			t.Fatalf("%s: %v", r.Alert, err)
		}
		v, err := q.Exec(t.Context()).Vector()
		if err != nil {
			t.Fatalf("%s: %v", r.Alert, err)
		}
		holds := len(v) > 0
		q.Close()
		if !holds {
			return false
		}
	}
	return true
}

// Querier is for the engine.
func (db scraped) Querier(_, _ int64) (storage.Querier, error) {
	return &storage.MockQuerier{SelectMockFunction: func(_ bool, _ *storage.SelectHints,
		matchers ...*labels.Matcher) storage.SeriesSet {
		set := &found{}
		for _, key := range slices.Sorted(maps.Keys(db)) {
			s := db[key]
			if !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool {
				return !m.Matches(s.labels.Get(m.Name))
			}) {
				set.series = append(set.series, storage.NewListSeries(s.labels, s.samples))
			}
		}
		return set
	}}, nil
}

// found are the series that a selector has.
type found struct {
	series []storage.Series
	next   int
}

func (f *found) Next() bool                        { f.next++; return f.next <= len(f.series) }
func (f *found) At() storage.Series                { return f.series[f.next-1] }
func (f *found) Err() error                        { return nil }
func (f *found) Warnings() annotations.Annotations { return nil }
