package httpapi

import (
	"errors"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/ledger/internal/remote/protocol"
)

// clusterFacts are what the server's node knows of its cluster. Their names are those of
// ledgerctl cluster status.
type clusterFacts struct {
	ID         string        `json:"id"`
	Node       uint64        `json:"node,string"`   // this one
	Leader     uint64        `json:"leader,string"` // 0: none is known
	Term       uint64        `json:"term,string"`
	Healthy    bool          `json:"healthy"`
	TakingOver bool          `json:"taking_over"`
	Applied    uint64        `json:"applied,string"`
	Committed  uint64        `json:"committed,string"`
	Last       uint64        `json:"last,string"`      // entry of its log
	LastTerm   uint64        `json:"last_term,string"` // of that
	Staleness  *int64        `json:"staleness_ms"`     // it lacks nothing acknowledged longer ago; null: not known
	Diverged   []string      `json:"diverged"`         // streams that it doesn't serve
	Damaged    int           `json:"damaged"`          // files that it is to fetch
	Members    []memberFacts `json:"members"`
	Refused    string        `json:"refused,omitempty"` // why a recent connection to its node address failed
	Release    string        `json:"release"`           // of this node
	Level      uint32        `json:"cluster_level"`
}

type memberFacts struct {
	Node        uint64  `json:"node,string"`
	Role        string  `json:"role"`
	State       string  `json:"state"`
	Lag         *uint64 `json:"lag,string"` // null unless the member is up
	NodeAddress string  `json:"node_address"`
	Address     string  `json:"address"`
	FreeBytes   *int64  `json:"free_bytes,string"` // null if it isn't known
	Error       string  `json:"error,omitempty"`   // why this node cannot connect to it
	Applied     *uint64 `json:"applied,string"`    // null if it isn't known
}

var errNoCluster = errors.New("this server is no node of a cluster")

// cluster answers with the nodes of the server's cluster.
func (c *call) cluster() error {
	now := c.h.registry.Cluster()
	if now == nil {
		return &statusError{http.StatusNotFound, "no_cluster", errNoCluster}
	}
	f := clusterFacts{ID: now.ID, Node: now.Node, Leader: now.Leader, Term: now.Term, Healthy: now.Healthy,
		TakingOver: now.TakingOver, Applied: now.Applied, Committed: now.Committed,
		Last: now.Last, LastTerm: now.LastTerm, Diverged: append([]string{}, now.Diverged...),
		Damaged: now.Damaged, Members: []memberFacts{}, Refused: now.Refused, Release: now.Release, Level: now.Level}
	if now.Staleness >= 0 {
		f.Staleness = &now.Staleness
	}
	for _, m := range now.Members {
		one := memberFacts{Node: m.ID, Role: now.Role(m), NodeAddress: m.Address, Address: m.Service, Error: m.Error,
			Applied: m.Applied}
		state, lag := now.State(m)
		if one.State = state; state == "up" {
			one.Lag = &lag
		}
		if m.Free >= 0 {
			one.FreeBytes = &m.Free
		}
		f.Members = append(f.Members, one)
	}
	return c.json(f)
}

// clusterMetrics has the figures of the server's node; nothing if it is none.
type clusterMetrics struct{ now *protocol.Cluster }

// Describe is for the registry.
func (m clusterMetrics) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, ch) }

// Collect is for the registry.
func (m clusterMetrics) Collect(ch chan<- prometheus.Metric) {
	if m.now == nil {
		return
	}
	out := nodeSamples(ch)
	out.gauge("ledger_cluster_leader_known", oneIf(m.now.Leader != 0), "1 if the node knows the leader.")
	out.gauge("ledger_cluster_leads", oneIf(m.now.Leader == m.now.Node), "1 if the node is the leader.")
	out.gauge("ledger_cluster_term", float64(m.now.Term), "The node's Raft term.")
	out.gauge("ledger_cluster_applied_entries", float64(m.now.Applied), "Raft log entries that the node has applied.")
	out.gauge("ledger_cluster_diverged_streams", float64(len(m.now.Diverged)),
		"Streams that the node does not serve because they differ from the quorum's.")
	out.gauge("ledger_cluster_damaged_files", float64(m.now.Damaged),
		"Sealed files that must be fetched from another node.")
	out.counter("ledger_cluster_replaced_files_total", m.now.Replaced, "Corrupt files replaced from another node.")
	out.counter("ledger_cluster_scrubbed_bytes_total", m.now.Scrubbed, "Bytes of sealed files read by the scrubber.")
	out.gauge("ledger_cluster_lag_entries", float64(m.now.Committed-min(m.now.Committed, m.now.Applied)),
		"Committed Raft log entries that the node has not applied.")
	if m.now.Staleness >= 0 {
		out.gauge("ledger_cluster_staleness_seconds", float64(m.now.Staleness)/1000,
			"Upper bound on the staleness of reads at this node.")
	}
	if m.now.Free >= 0 {
		out.gauge("ledger_cluster_free_bytes", float64(m.now.Free), "Free bytes on the node's disk.")
	}
	out.gauge("ledger_cluster_full", oneIf(m.now.Full), "1 if free space is below the reserve for the Raft log.")
}
