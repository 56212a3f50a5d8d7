package httpapi

import (
	"crypto/x509"
	"maps"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"example.com/ledger"
	"example.com/ledger/internal/base/logqueue"
)

// alertedReasons are reported from the start, because Prometheus sees no increase in the first sample of a series.
var alertedReasons = []string{"unauthenticated", "access", "overloaded", "too_many_scans", "scan_time", "query_memory",
	"busy", "no_space", "failed"}

// traffic counts HTTP requests. The zero value is ready.
type traffic struct {
	mu       sync.Mutex
	requests uint64
	refusals map[string]uint64
}

// add counts a request that was refused for a reason, or served if that is "".
func (t *traffic) add(reason string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.requests++
	if reason == "" || reason == "canceled" { // its client has given up
		return
	}
	if t.refusals == nil {
		t.refusals = make(map[string]uint64)
	}
	t.refusals[reason]++
}

func (t *traffic) read() (requests uint64, refusals map[string]uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.requests, maps.Clone(t.refusals)
}

// A scrape has metrics that were read for one request.
type scrape []prometheus.Metric

// Describe is for the registry.
func (s scrape) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(s, ch) }

// Collect is for the registry.
func (s scrape) Collect(ch chan<- prometheus.Metric) {
	for _, m := range s {
		ch <- m
	}
}

func (s *scrape) add(kind prometheus.ValueType, name string, labels prometheus.Labels, value float64, help string) {
	m, err := prometheus.NewConstMetric(prometheus.NewDesc(name, help, nil, labels), kind, value)
	if err == nil { // a directory's name need not be valid UTF-8
		*s = append(*s, m)
	}
}

// serverMetrics returns those that a standalone server and a node have alike.
func (h *Handler) serverMetrics() scrape {
	var s scrape
	a := h.registry.Activity()
	s.addTraffic("wire", a.Requests, a.Refusals)
	requests, refusals := h.traffic.read()
	s.addTraffic("http", requests, refusals)
	s.addLane("scans", a.ScansRunning, a.ScansWaiting)
	s.addLane("lookups", a.LookupsRunning, a.LookupsWaiting)
	s.add(prometheus.CounterValue, "ledger_server_dropped_log_lines_total", nil, float64(logqueue.Dropped()),
		"Lines of the log that were lost because standard error was not read in time, or failed.")
	return s
}

func (s *scrape) addTraffic(protocol string, requests uint64, refusals map[string]uint64) {
	s.add(prometheus.CounterValue, "ledger_server_requests_total", prometheus.Labels{"protocol": protocol},
		float64(requests), "Requests, other than probes.")
	all := make(map[string]uint64)
	for _, reason := range alertedReasons {
		all[reason] = 0
	}
	maps.Copy(all, refusals)
	for reason, count := range all {
		s.add(prometheus.CounterValue, "ledger_server_refusals_total",
			prometheus.Labels{"protocol": protocol, "reason": reason}, float64(count),
			"Requests that were refused or failed.")
	}
}

func (s *scrape) addLane(lane string, running, waiting int) {
	labels := prometheus.Labels{"lane": lane}
	s.add(prometheus.GaugeValue, "ledger_server_running_scans", labels, float64(running),
		"Scans and queries that have a slot. The lane lookups is that of producers.")
	s.add(prometheus.GaugeValue, "ledger_server_waiting_scans", labels, float64(waiting),
		"Scans and queries that wait for a slot.")
}

// processMetrics returns the version, which shows how far an upgrade has come, and the usual metrics of a Go process.
func processMetrics() prometheus.Gatherer {
	buildInfo := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name:        "ledger_build_info",
		Help:        "Always 1; the label is the server's version.",
		ConstLabels: prometheus.Labels{"version": ledger.Version()},
	}, func() float64 { return 1 })
	registry := prometheus.NewRegistry()
	registry.MustRegister(buildInfo, collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return registry
}

// certificateMetrics returns the expiry of each certificate of Options.Certificates.
func certificateMetrics(inUse func() map[string][]*x509.Certificate) prometheus.Collector {
	expiry := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "ledger_certificate_expiry_timestamp_seconds",
		Help: "When a certificate that the server has loaded expires.",
	}, []string{"use", "subject", "serial"})
	if inUse == nil {
		return expiry
	}
	for use, certificates := range inUse() {
		for _, c := range certificates {
			expiry.WithLabelValues(use, c.Subject.String(), c.SerialNumber.Text(16)).Set(float64(c.NotAfter.Unix()))
		}
	}
	return expiry
}
