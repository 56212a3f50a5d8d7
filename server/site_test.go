package server

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A site is a standalone server or a one-node cluster. Each principal's token is its name.
type site struct {
	t       *testing.T
	root    string
	node    *cluster.Node // nil if standalone
	server  *Server
	address string
	access  *Access
	stop    func()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, what string, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%s: got %v, want %v", what, err, want)
	}
}

func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

// atEachSite runs f against both kinds of site, each with the streams "a" and "b" of 3 records.
func atEachSite(t *testing.T, f func(*testing.T, *site)) {
	t.Run("standalone", func(t *testing.T) { f(t, startSite(t, newRoot(t, "a", "b"), false)) })
	t.Run("cluster", func(t *testing.T) { f(t, startSite(t, newRoot(t, "a", "b"), true)) })
}

func startSite(t *testing.T, root string, clustered bool) *site {
	t.Helper()
	l := listenLocal(t)
	s := &site{t: t, root: root, address: l.Addr().String()}
	var err error
	if clustered {
		begin := cluster.Create
		if _, err := os.Stat(filepath.Join(root, ".cluster")); err == nil {
			begin = cluster.Open
		}
		s.node, err = begin(root, cluster.Options{Listener: listenLocal(t), Service: s.address})
		check(t, err)
		_, err = s.node.Lead(bounded(t))
		check(t, err)
	}
	file := filepath.Join(t.TempDir(), "access")
	writeAccess(t, file, "")
	s.access, err = OpenAccess(file)
	check(t, err)
	s.grant()
	registry := newRegistry(t, root, RegistryOptions{Node: s.node})
	s.server = New(registry, Options{Access: s.access, Limits: Limits{HandshakeTimeout: patience, DeadTimeout: patience}})
	go func() { _ = s.server.Serve(l) }()
	s.stop = sync.OnceFunc(func() {
		now, cancel := context.WithCancel(context.Background())
		cancel()
		_ = s.server.Shutdown(now)
		_ = registry.Close()
		if clustered {
			check(t, s.node.Close())
		}
	})
	t.Cleanup(s.stop)
	return s
}

// grant reloads the access file with "ops admin *" and lines of the form "NAME ROLES PATTERN…".
func (s *site) grant(lines ...string) {
	s.t.Helper()
	var text strings.Builder
	for _, line := range append(lines, "ops admin *") {
		name, rest, _ := strings.Cut(line, " ")
		fmt.Fprintln(&text, name, tokenKey(name), rest)
	}
	writeAccess(s.t, s.access.path, text.String())
	check(s.t, s.access.Reload())
}

func (s *site) raw(who string) *raw {
	s.t.Helper()
	c := dialRaw(s.t, s.address)
	check(s.t, c.hello(who))
	return c
}

func (s *site) dial(who string, others ...string) *client.Client {
	s.t.Helper()
	c, err := client.Dial(bounded(s.t), strings.Join(append([]string{s.address}, others...), ","),
		client.Options{Token: who, DeadTimeout: patience})
	check(s.t, err)
	s.t.Cleanup(func() { _ = c.Close() })
	return c
}

func (s *site) open(who, name string) *store.Stream {
	s.t.Helper()
	return openStream(s.t, s.dial(who), name)
}

func openStream(t *testing.T, c *client.Client, name string) *store.Stream {
	t.Helper()
	st, err := c.Store().Open(bounded(t), name, store.OpenOptions{})
	check(t, err)
	return st
}

// openProducer opens the producer with an ID, or an anonymous one if that is zero.
func openProducer(t *testing.T, st *store.Stream, id stream.ProducerID, o store.ProducerOptions) *store.Producer[byte] {
	t.Helper()
	name := ""
	if id != (stream.ProducerID{}) {
		name = hex.EncodeToString(id[:])
	}
	p, err := st.OpenProducer(bounded(t), name, o)
	check(t, err)
	return p
}

// gateway opens the producer gatewayID of the stream "a", on a connection of its own.
func (s *site) gateway(who string, o store.ProducerOptions) *store.Producer[byte] {
	s.t.Helper()
	return openProducer(s.t, s.open(who, "a"), gatewayID, o)
}

// allRows returns the records of a stream.
func allRows(t *testing.T, st *store.Stream) (all []byte) {
	t.Helper()
	for step, err := range st.Scan(bounded(t), store.ScanRequest{}) {
		check(t, err)
		all, err = step.AppendRows(all)
		check(t, err)
	}
	return all
}

func statsOf(t *testing.T, st *store.Stream) stream.Stats {
	t.Helper()
	all, err := st.Describe(bounded(t))
	check(t, err)
	return all[0].Stats
}

func followCall(name string) *protocol.Call {
	return &protocol.Call{JSON: fmt.Appendf(nil, `{"op":"scan","name":%q,"scan":{"follow":true}}`, name)}
}

// disconnect closes every client connection.
func (s *site) disconnect() {
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	for c := range s.server.conns {
		c.end(os.ErrClosed)
	}
}

// recreate replaces a stream with a new one of the same name and schema, with 3 records.
func (s *site) recreate(name string) {
	s.t.Helper()
	if s.node == nil {
		dir := filepath.Join(s.root, name)
		check(s.t, os.Rename(dir, filepath.Join(s.root, ".old")))
		check(s.t, os.Rename(filepath.Join(newRoot(s.t, name), name), dir))
		return
	}
	ctx := bounded(s.t)
	check(s.t, s.node.Remove(ctx, name))
	check(s.t, s.node.Create(ctx, name, cluster.StreamOptions{Schema: shapes.FillSchema(), Capacity: 4096}))
	_, _, err := s.node.Append(ctx, name, rows(shapes.FillSchema(), 0, 3))
	check(s.t, err)
}

// An appender is a stream or a producer of fills.
type appender interface {
	Append(ctx context.Context, rows []byte) ([]store.Appended, error)
}

func appendRecord(ctx context.Context, to appender) error {
	return errorOf(to.Append(ctx, rows(shapes.FillSchema(), 0, 1)))
}

var gatewayID = stream.ProducerID{1}
