package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/shapes"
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

func (s *site) open(who, name string, o client.StreamOptions) *client.Stream {
	s.t.Helper()
	st, err := s.dial(who).OpenWith(bounded(s.t), name, o)
	check(s.t, err)
	return st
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

func appendRecord(ctx context.Context, s *client.Stream) error {
	_, _, err := s.Append(ctx, rows(s.Schema(), 0, 1))
	return err
}

var gatewayID = stream.ProducerID{1}
