package client

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// patience bounds what these tests wait for: it is reached only by a hang.
const patience = poll.Patience

func newRoot(t *testing.T, d stream.Durability, names ...string) string {
	t.Helper()
	root := t.TempDir()
	for _, name := range names {
		s, err := stream.Create(filepath.Join(root, name),
			stream.Options{Schema: shapes.FillSchema(), Capacity: 8192, Durability: d})
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// A host is a server that a test can stop and start again at the same address.
type host struct {
	t        *testing.T
	root     string
	o        server.Options
	address  string
	registry *server.Registry
	server   *server.Server
	served   chan error
}

func newHost(t *testing.T, root string, o server.Options) *host {
	t.Helper()
	if o.Access == nil {
		o.Access = server.TokenAccess("secret")
	}
	o.Limits.HandshakeTimeout, o.Limits.DeadTimeout = patience, patience // a busy machine is no slow client
	h := &host{t: t, root: root, o: o, address: "127.0.0.1:0"}
	h.start()
	t.Cleanup(func() {
		if h.server != nil {
			h.stop(context.Background())
		}
	})
	return h
}

func (h *host) start() {
	h.t.Helper()
	var l net.Listener
	var err error
	poll.UntilNil(h.t, "the port is free", func() error {
		l, err = net.Listen("tcp", h.address)
		return err
	})
	h.address = l.Addr().String()
	o := server.RegistryOptions{LockTimeout: patience, Stream: stream.OpenOptions{WriteStallTimeout: patience}}
	if h.registry, err = server.OpenRegistry(h.root, o); err != nil {
		h.t.Fatal(err)
	}
	h.server, h.served = server.New(h.registry, h.o), make(chan error, 1)
	s, served := h.server, h.served
	go func() { served <- s.Serve(l) }()
}

func (h *host) stop(ctx context.Context) {
	h.t.Helper()
	_ = h.server.Shutdown(ctx)
	if err := <-h.served; !errors.Is(err, wire.ErrShutdown) {
		h.t.Errorf("Serve: %v, want ErrShutdown", err)
	}
	if err := h.registry.Close(); err != nil {
		h.t.Error(err)
	}
	h.server = nil
}

func (h *host) dial(o Options) *Client {
	h.t.Helper()
	if o.Token == "" {
		o.Token = "secret"
	}
	o.DeadTimeout = patience
	c, err := Dial(h.t.Context(), h.address, o)
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _ = c.Close() })
	return c
}

func open(t *testing.T, c *Client, name string) *store.Stream {
	t.Helper()
	s, err := c.Store().Open(t.Context(), name, store.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// openWriter returns the handle on which store.Stream.Append would append, which has a random producer.
func openWriter(t *testing.T, c *Client, name string) *wireStream {
	t.Helper()
	return must(c.open(t.Context(), name, streamOptions{ID: open(t, c, name).ID()}, true))
}

// scanAll returns the records of a scan, and its last cursor.
func scanAll(t *testing.T, s *store.Stream, r store.ScanRequest) (all []byte, cursor store.Cursor) {
	t.Helper()
	for step, err := range s.Scan(t.Context(), r) {
		wantError(t, err, nil)
		all, cursor = must(step.AppendRows(all)), slices.Clone(step.Cursor)
	}
	return all, cursor
}

// rows are records whose times count from first.
func rows(s *schema.Schema, first, n int) []byte {
	b := make([]byte, n*s.Width())
	for i := range n {
		schema.PutTime(b[i*s.Width():], int64(first+i))
	}
	return b
}

// times reads the times of records.
func times(s *schema.Schema, b []byte) (list []int64) {
	for ; len(b) > 0; b = b[s.Width():] {
		list = append(list, schema.Time(b))
	}
	return list
}
