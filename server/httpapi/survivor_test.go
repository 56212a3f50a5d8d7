package httpapi

import (
	"bufio"
	"net"
	"net/http"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// TestRestartWithoutQuorum checks that such a node serves what it has, and says that it may be behind.
func TestRestartWithoutQuorum(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	f := newFleet(t, 1)
	leader, learner := f.nodes[0], f.add(newGate(t), true)
	writer, root := f.dial(0, 1), learner.h.registry.Root()
	f.put(writer, 0)
	must(t, learner.node.Barrier(f.ctx))
	must(t, learner.node.Close())
	must(t, leader.node.Close())

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	node, err := cluster.Open(root, cluster.Options{Listener: l})
	must(t, err)
	t.Cleanup(func() { _ = node.Close() })
	a := serveRoot(t, root, server.RegistryOptions{Node: node}, Options{Access: server.NoAuth()})
	awaitLine(t, bufio.NewScanner(a.do(http.MethodGet, tradesPath+"/tail", "").Body), `{"staleness_ms":null}`)
	together(func() {
		if list := a.get(pathAPI + "/streams"); !strings.Contains(list, `"trades"`) {
			t.Errorf("the node lists %s", list)
		}
	}, func() {
		a.refused(http.StatusServiceUnavailable, "stale", http.MethodGet, pathAPI+"/streams/none", "")
	}, func() {
		// A real scan would first wait five seconds for the cursor's records.
		p := page{output: &output{call: &call{h: a.h}, ctx: f.ctx}, request: store.ScanRequest{Resume: store.Cursor{{}}}}
		if got := toProblem(p.take(store.Records{}, stream.ErrRange)); got.Code != "stale" {
			t.Errorf("a cursor that is ahead of the node: %+v", got)
		}
	})
}
