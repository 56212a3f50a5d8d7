package httpapi

import (
	"encoding/json"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/schema"
	"example.com/ledger/server"
)

// newNode serves a cluster of one node, which leads.
func newNode(t testing.TB) *api {
	t.Helper()
	a, _ := newNodeIn(t)
	return a
}

// newNodeIn also returns the node's directory.
func newNodeIn(t testing.TB) (*api, string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	node, err := cluster.Create(root, cluster.Options{Listener: l, Service: "127.0.0.1:7481"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := node.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := node.Barrier(t.Context()); err != nil {
		t.Fatal(err)
	}
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U64})
	if err == nil {
		err = node.Create(t.Context(), "orders", cluster.StreamOptions{Schema: sch})
	}
	if err != nil {
		t.Fatal(err)
	}
	return serveRoot(t, root, server.RegistryOptions{Node: node}, Options{Access: server.TokenAccess(token)}), root
}

// TestStaleness: an answer of a node says how old it may be, and a server that can't know refuses who
// bounds that.
func TestStaleness(t *testing.T) {
	a, root := newNodeIn(t)
	const path = pathAPI + "/streams/orders/records"
	for _, most := range []string{"", "?max_staleness=1h", "?max_staleness=0"} {
		age, err := strconv.ParseFloat(a.do(http.MethodGet, path+most, "").Header.Get("Ledger-Staleness"), 64)
		if err != nil || age < 0 || age > 60 {
			t.Errorf("%s: an answer that may be %v s old, %v", most, age, err)
		}
	}
	a.refused(http.StatusBadRequest, "invalid", http.MethodGet, path+"?max_staleness=soon", "")
	reader := serveRoot(t, root, server.RegistryOptions{ReadOnly: true}, Options{Access: server.TokenAccess(token)})
	reader.get(path + "?max_staleness=any")
	reader.refused(http.StatusServiceUnavailable, "stale", http.MethodGet, path, "")
	reader.refused(http.StatusServiceUnavailable, "stale", http.MethodGet, path+"?max_staleness=1h", "")
}

// TestCluster: a node tells of its cluster, and another server that it has none.
func TestCluster(t *testing.T) {
	a := newNode(t)
	var got clusterFacts
	if err := json.Unmarshal([]byte(a.get(pathCluster)), &got); err != nil {
		t.Fatal(err)
	}
	if len(got.Members) != 1 {
		t.Fatalf("%+v", got)
	}
	if m := got.Members[0]; got.Node != 1 || got.Leader != 1 || got.Term == 0 || !got.Healthy || m.Node != 1 ||
		m.Role != "leader" || m.State != "up" || m.Lag == nil || m.Address != "127.0.0.1:7481" ||
		m.NodeAddress == "" {
		t.Errorf("%+v", got)
	}
	if got.LastTerm != got.Term || got.Last < got.Applied { // by which a node is chosen when a majority is lost
		t.Errorf("the log ends at entry %d of term %d; %+v", got.Last, got.LastTerm, got)
	}
	metrics := a.get("/metrics")
	for _, want := range []string{"ledger_cluster_leader_known 1", "ledger_cluster_leads 1"} {
		if !strings.Contains(metrics, "\n"+want+"\n") {
			t.Errorf("%s is missing in %s", want, metrics)
		}
	}
	for _, name := range clusterNames(t) {
		needsPeersOrTLS := strings.Contains(name, "_peer_") || strings.Contains(name, "_certificate_")
		if !strings.Contains(metrics, "\n"+name+" ") && !needsPeersOrTLS { // see TestPeerMetrics
			t.Errorf("the alerts or docs/reference/operations.md have %s, which isn't served", name)
		}
	}

	a.token = "wrong"
	a.refused(http.StatusUnauthorized, "unauthenticated", http.MethodGet, pathCluster, "")
	alone := newAPI(t, 1)
	alone.refused(http.StatusNotFound, "no_cluster", http.MethodGet, pathCluster, "")
	if metrics := alone.get("/metrics"); strings.Contains(metrics, "ledger_cluster") {
		t.Error("a server that is no node has metrics of one")
	}
}

// clusterNames returns the metrics of nodes that the alerts and the documentation name.
func clusterNames(t *testing.T) []string {
	t.Helper()
	var names []string
	for _, file := range []string{"operations/ledger-alerts.yaml", "reference/operations.md"} {
		b, err := os.ReadFile(filepath.Join("..", "..", "docs", file))
		if err != nil {
			t.Fatal(err)
		}
		found := regexp.MustCompile(`ledger_cluster_[a-z_]+`).FindAllString(string(b), -1)
		if len(found) == 0 {
			t.Errorf("%s names no metric of a node", file)
		}
		names = append(names, found...)
	}
	return names
}
