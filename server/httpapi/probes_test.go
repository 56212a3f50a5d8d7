package httpapi

import (
	"net/http"
	"testing"

	"example.com/ledger/server"
)

func TestProbesOfStandaloneServers(t *testing.T) {
	a := newAPI(t, 1)
	a.awaitStatus(pathReady, http.StatusOK)
	a.awaitStatus(pathLeader, http.StatusOK)
	reader := serveRoot(t, newRoot(t, 1), server.RegistryOptions{ReadOnly: true}, Options{})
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
