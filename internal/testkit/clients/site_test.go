//go:build unix

package clients

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// Each token is the name of its role.
const (
	adminToken  = "admin"
	appendToken = "append"
	readToken   = "read"
)

// capacity is that of the streams that the suite creates.
const capacity = 1024

// A node is a server's process, which comes back at the same address.
type node struct {
	*process
	settings serverSettings
}

func (s *suite) newNode() *node {
	var access strings.Builder
	for _, token := range []string{adminToken, appendToken, readToken} {
		fmt.Fprintf(&access, "%s sha256:%x %s *\n", token, sha256.Sum256([]byte(token)), token)
	}
	settings := serverSettings{Dir: s.TempDir(), Access: filepath.Join(s.TempDir(), "access"), Address: ports.Reserve(s)}
	s.check(os.WriteFile(settings.Access, []byte(access.String()), 0o600))
	return &node{&process{suite: s}, settings}
}

// serve starts the process, and returns once it listens.
func (n *node) serve() {
	n.Helper()
	n.process = n.run(append(self("server"), string(must(json.Marshal(n.settings)))))
	n.settings.Opened = true
	n.votersLed()
}

func (n *node) votersLed() string {
	n.Helper()
	n.write("")
	return n.read()[0]
}

// A site is a server or a cluster. The suite itself reaches it through the Go client, and never through the proxy.
type site struct {
	*suite
	nodes    []*node
	proxy    *proxy // in front of a standalone server
	location string // for the client
}

// server starts a standalone server with an empty stream of orders.
func (s *suite) server() *site {
	n := s.newNode()
	n.serve()
	p := s.newProxy(n.settings.Address)
	st := &site{suite: s, nodes: []*node{n}, proxy: p, location: "ledger://" + p.address}
	st.create("orders", orderSchema, store.Config{})
	return st
}

// cluster starts three nodes with an empty stream of orders. The leader is the last in the client's location.
func (s *suite) cluster() *site {
	st := &site{suite: s}
	for i := range 3 {
		n := s.newNode()
		n.settings.Peer = ports.Reserve(s)
		if i > 0 {
			n.settings.Member = st.nodes[0].settings.Peer
		}
		n.serve()
		st.nodes = append(st.nodes, n)
	}
	st.leader()
	slices.Reverse(st.nodes)
	st.location = st.direct()
	st.create("orders", orderSchema, store.Config{})
	return st
}

// leader waits for a leader of three voters. All nodes must be running.
func (st *site) leader() *node {
	at := -1
	poll.Until(st, "a leader", func() bool {
		at = slices.IndexFunc(st.nodes, func(n *node) bool { return n.votersLed() == "3" })
		return at >= 0
	})
	return st.nodes[at]
}

func (st *site) direct() string {
	var addresses []string
	for _, n := range st.nodes {
		addresses = append(addresses, n.settings.Address)
	}
	return "ledger://" + strings.Join(addresses, ",")
}

// with calls f on a new connection, which has no state from before a fault.
func (st *site) with(f func(context.Context, *store.Store) error) {
	st.Helper()
	ctx, cancel := context.WithTimeout(st.Context(), poll.Patience)
	defer cancel()
	db, err := connect.Open(ctx, st.direct(), connect.Options{Client: client.Options{Token: adminToken}})
	st.check(err)
	defer db.Close()
	st.check(f(ctx, db))
}

func (st *site) withStream(name string, f func(context.Context, *store.Stream) error) {
	st.Helper()
	st.with(func(ctx context.Context, db *store.Store) error {
		s, err := db.Open(ctx, name, store.OpenOptions{})
		if err != nil {
			return err
		}
		return f(ctx, s)
	})
}

func (st *site) create(name, schemaText string, c store.Config) {
	st.Helper()
	c.Schema, c.Capacity = parseSchema(schemaText), capacity
	st.with(func(ctx context.Context, db *store.Store) error { return db.Create(ctx, name, c) })
	st.withStream(name, func(ctx context.Context, created *store.Stream) error {
		_, err := created.Intern(ctx, "sym") // declares that it holds strings
		return err
	})
}

// add appends to the stream of orders as another writer.
func (st *site) add(records ...record) {
	st.Helper()
	st.with(func(ctx context.Context, db *store.Store) error {
		s, err := ensureTyped(ctx, db, "orders", orderSchema)
		for some := range slices.Chunk(records, capacity) {
			if err == nil {
				_, err = s.append(ctx, slices.Concat(some...))
			}
		}
		return err
	})
}

// stored returns all records of a stream, with their sequence numbers.
func (st *site) stored(name, schemaText string) (rows []record) {
	st.Helper()
	st.with(func(ctx context.Context, db *store.Store) error {
		s, err := ensureTyped(ctx, db, name, schemaText)
		if err != nil {
			return err
		}
		for step, err := range s.stream().Scan(ctx, store.ScanRequest{}) {
			if err != nil {
				return err
			}
			rows = append(rows, must(s.decode(ctx, step))...)
		}
		return nil
	})
	return rows
}

// holds checks all records of the stream of orders.
func (st *site) holds(want ...record) {
	st.Helper()
	st.same(st.stored("orders", orderSchema), numbered(0, want))
}

// restart kills a standalone server, calls f, and starts the server again.
func (st *site) restart(f func()) {
	st.nodes[0].kill()
	f()
	st.nodes[0].serve()
}

func (st *site) ordersDir() string { return filepath.Join(st.nodes[0].settings.Dir, "orders") }

// A setback saves the state of the stream of orders, and returns a function that takes the stream back to it.
type setback func(*site) (goBack func())

// restore puts a backup in the stream's place, which starts a lineage.
func restore(st *site) func() {
	backup := filepath.Join(st.TempDir(), "orders")
	must(stream.Backup(st.Context(), st.ordersDir(), backup))
	return func() {
		st.restart(func() {
			st.check(os.RemoveAll(st.ordersDir()))
			must(restoring.Copy(st.Context(), backup, st.ordersDir()))
		})
	}
}

// rollBack takes the volume back to a snapshot, which only a cursor's session reveals.
func rollBack(st *site) func() {
	var undo func()
	st.restart(func() { undo = volumetest.Snapshot(st, st.ordersDir()) })
	return func() { st.restart(undo) }
}

// eachSetback runs f on a new server for each way in which a stream goes back.
func (s *suite) eachSetback(f func(*site, setback)) {
	s.Log("a restore")
	f(s.server(), restore)
	s.Log("a volume that is rolled back")
	f(s.server(), rollBack)
}
