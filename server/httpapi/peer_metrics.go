package httpapi

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/ledger/internal/remote/protocol"
)

// peerMetrics describes how the server's node gets along with the others. It is empty without a node.
type peerMetrics struct{ now *protocol.Cluster }

// Describe implements prometheus.Collector.
func (m peerMetrics) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, ch) }

// Collect implements prometheus.Collector.
func (m peerMetrics) Collect(ch chan<- prometheus.Metric) {
	c := m.now
	if c == nil {
		return
	}
	out := nodeSamples(ch)
	out.counter("ledger_cluster_leader_changes_total", c.LeaderChanges, "Leaders that the node has seen elected.")
	out.counter("ledger_cluster_peers_lost_total", c.PeersLost, "Times that another node became unreachable.")
	out.counter("ledger_cluster_tls_failures_total", c.TLSFailures,
		"TLS failures observed on connections to and from other nodes.")
	out.counter("ledger_cluster_rollbacks_total", c.Rollbacks,
		"Times that the node found its directory older than what it had acknowledged.")
	out.gauge("ledger_cluster_healthy", oneIf(c.Healthy),
		"0 while the node lacks entries that it acknowledged, or is fetching a checkpoint; otherwise 1.")
	if c.CertExpiry != 0 {
		out.gauge("ledger_cluster_certificate_expiry_timestamp_seconds", float64(c.CertExpiry),
			"When the node certificate or its authority expires, whichever is first.")
	}
	for _, peer := range c.Members {
		if peer.ID == c.Node {
			continue
		}
		id := strconv.FormatUint(peer.ID, 10)
		state, lag := c.State(peer)
		out.peerGauge("ledger_cluster_peer_up", oneIf(peer.Connected && state != "down"),
			"1 if the node is connected to the peer and, on the leader, the peer answers; otherwise 0.", id)
		if state == "up" {
			out.peerGauge("ledger_cluster_peer_lag_entries", float64(lag),
				"Committed entries that the peer has not acknowledged. Only the leader reports it.", id)
		}
	}
}

// nodeSamples takes the figures of a node. Each scrape has a registry of its own, so no description is kept.
type nodeSamples chan<- prometheus.Metric

func (s nodeSamples) counter(name string, v uint64, help string) {
	s <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, nil), prometheus.CounterValue, float64(v))
}

func (s nodeSamples) gauge(name string, v float64, help string) {
	s <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, nil), prometheus.GaugeValue, v)
}

func (s nodeSamples) peerGauge(name string, v float64, help, peer string) {
	desc := prometheus.NewDesc(name, help, []string{"peer"}, nil)
	s <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, v, peer)
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
