package httpapi

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/ledger/wire"
)

// peerMetrics describes how the server's node gets along with the others. It is empty without a node.
type peerMetrics struct{ now *wire.Cluster }

var (
	clusterLeaderChanges = prometheus.NewDesc("ledger_cluster_leader_changes_total",
		"Leaders that the node has seen elected.", nil, nil)
	clusterPeersLost = prometheus.NewDesc("ledger_cluster_peers_lost_total",
		"Times that another node became unreachable.", nil, nil)
	clusterTLSFailures = prometheus.NewDesc("ledger_cluster_tls_failures_total",
		"TLS failures observed on connections to and from other nodes.", nil, nil)
	clusterRollbacks = prometheus.NewDesc("ledger_cluster_rollbacks_total",
		"Times that the node found its directory older than what it had acknowledged.", nil, nil)
	clusterHealthy = prometheus.NewDesc("ledger_cluster_healthy",
		"0 while the node lacks entries that it acknowledged, or is fetching a checkpoint; otherwise 1.", nil, nil)
	clusterCertExpiry = prometheus.NewDesc("ledger_cluster_certificate_expiry_timestamp_seconds",
		"When the node certificate or its authority expires, whichever is first.", nil, nil)
	clusterPeerUp = prometheus.NewDesc("ledger_cluster_peer_up",
		"1 if the node is connected to the peer and, on the leader, the peer answers; otherwise 0.",
		[]string{"peer"}, nil)
	clusterPeerLag = prometheus.NewDesc("ledger_cluster_peer_lag_entries",
		"Committed entries that the peer has not acknowledged. Only the leader reports it.", []string{"peer"}, nil)
)

// Describe implements prometheus.Collector.
func (m peerMetrics) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, ch) }

// Collect implements prometheus.Collector.
func (m peerMetrics) Collect(ch chan<- prometheus.Metric) {
	c := m.now
	if c == nil {
		return
	}
	counter := func(d *prometheus.Desc, v uint64) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v))
	}
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	yes := map[bool]float64{true: 1}
	counter(clusterLeaderChanges, c.LeaderChanges)
	counter(clusterPeersLost, c.PeersLost)
	counter(clusterTLSFailures, c.TLSFailures)
	counter(clusterRollbacks, c.Rollbacks)
	gauge(clusterHealthy, yes[c.Healthy])
	if c.CertExpiry != 0 {
		gauge(clusterCertExpiry, float64(c.CertExpiry))
	}
	for _, peer := range c.Members {
		if peer.ID == c.Node {
			continue
		}
		id := strconv.FormatUint(peer.ID, 10)
		state, lag := c.State(peer)
		gauge(clusterPeerUp, yes[peer.Connected && state != "down"], id)
		if state == "up" {
			gauge(clusterPeerLag, float64(lag), id)
		}
	}
}
