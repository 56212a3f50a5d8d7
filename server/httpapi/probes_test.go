package httpapi

import (
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/wire"
)

func TestProbesOfStandaloneServers(t *testing.T) {
	a := newAPI(t, 1)
	a.awaitStatus(pathReady, http.StatusOK)
	a.awaitStatus(pathLeader, http.StatusOK)
	reader := serveRoot(t, newRoot(t, 1), server.RegistryOptions{ReadOnly: true}, Options{Access: server.NoAuth()})
	reader.awaitStatus(pathReady, http.StatusOK)
	reader.refused(http.StatusServiceUnavailable, "read_only", http.MethodGet, pathLeader, "")

	a.h.Drain()
	a.refused(http.StatusServiceUnavailable, "closing", http.MethodGet, pathReady, "")
	a.refused(http.StatusServiceUnavailable, "closing", http.MethodGet, pathLeader, "")
	a.get(pathHealth)
	a.get(tradesPath)
}

func TestMonitoringByAddress(t *testing.T) {
	a := newAPI(t, 1)
	for _, path := range []string{pathHealth, pathReady, pathLeader, pathMetrics} {
		for _, host := range []string{"192.0.2.7", "192.0.2.7:7480", "[2001:db8::1]:7480"} {
			a.get(path, "Host", host)
		}
		a.refused(http.StatusMisdirectedRequest, "host", http.MethodGet, path, "", "Host", "192.0.2.7.example")
	}
	a.refused(http.StatusMisdirectedRequest, "host", http.MethodGet, tradesPath, "", "Host", "192.0.2.7")
	a.token = ""
	a.refused(http.StatusUnauthorized, "unauthenticated", http.MethodGet, pathMetrics, "", "Host", "192.0.2.7")
}

func TestHostsIgnorePortsAndBrackets(t *testing.T) {
	a := serveRoot(t, newRoot(t, 1), server.RegistryOptions{}, Options{Access: server.NoAuth(),
		Hosts: []string{"Node1:7480", "[2001:db8::1]"}})
	a.get(tradesPath, "Host", "node1:7480")
	a.get(tradesPath, "Host", "[2001:db8::1]:7480")
	a.refused(http.StatusMisdirectedRequest, "host", http.MethodGet, tradesPath, "", "Host", "node2:7480")
}

func TestProbesOfFullNode(t *testing.T) {
	root := t.TempDir()
	node, err := cluster.Create(root, cluster.Options{Listener: newGate(t), ReserveBytes: math.MaxInt64})
	must(t, err)
	t.Cleanup(func() { _ = node.Close() })
	a := serveRoot(t, root, server.RegistryOptions{Node: node}, Options{Access: server.NoAuth()})
	poll.Until(t, "the node is full", func() bool { return node.Status().Full })
	for _, path := range []string{pathHealth, pathReady, pathLeader} {
		a.awaitStatus(path, http.StatusOK)
	}
}

func TestProbeOfDivergedNodeNamesNoStream(t *testing.T) {
	w := httptest.NewRecorder()
	writeProblem(w, (&call{h: newAPI(t, 1).h}).probe(fmt.Errorf("trades: %w", wire.ErrDiverged)))
	if body := w.Body.String(); w.Code != http.StatusServiceUnavailable ||
		!strings.Contains(body, `"code":"diverged"`) || strings.Contains(body, "trades") {
		t.Errorf("got %d %s", w.Code, body)
	}
}
