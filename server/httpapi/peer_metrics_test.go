package httpapi

import (
	"maps"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/ledger/internal/remote/protocol"
)

func TestPeerMetrics(t *testing.T) {
	now := &protocol.Cluster{Node: 1, Committed: 50, Healthy: true, LeaderChanges: 2, PeersLost: 3, TLSFailures: 4,
		Rollbacks: 5, CertExpiry: 6, Members: []protocol.Member{{ID: 1}, {ID: 2, Connected: true, Active: true, Has: 43},
			{ID: 3, Connected: true}, {ID: 4}}}
	for leader, want := range map[uint64]map[string]float64{
		1: {"peer_up2": 1, "peer_up3": 0, "peer_up4": 0, "peer_lag_entries2": 7},
		2: {"peer_up2": 1, "peer_up3": 1, "peer_up4": 0},
	} {
		maps.Copy(want, map[string]float64{"healthy": 1, "leader_changes_total": 2, "peers_lost_total": 3,
			"tls_failures_total": 4, "rollbacks_total": 5, "certificate_expiry_timestamp_seconds": 6})
		now.Leader = leader
		registry := prometheus.NewPedanticRegistry()
		registry.MustRegister(peerMetrics{now})
		families, err := registry.Gather()
		got := make(map[string]float64)
		for _, f := range families {
			for _, m := range f.Metric {
				name := strings.TrimPrefix(f.GetName(), "ledger_cluster_")
				for _, l := range m.Label {
					name += l.GetValue()
				}
				got[name] = m.GetGauge().GetValue() + m.GetCounter().GetValue()
			}
		}
		if err != nil || !maps.Equal(got, want) {
			t.Errorf("leader %d: %v, %v; want %v", leader, got, err, want)
		}
		for _, name := range clusterNames(t) {
			name = strings.TrimPrefix(name, "ledger_cluster_")
			if leader == 1 && (strings.HasPrefix(name, "peer_") || strings.HasPrefix(name, "certificate_")) &&
				got[name]+got[name+"2"] == 0 {
				t.Errorf("the alerts or the manual name %s, which is not served", name)
			}
		}
	}
}
