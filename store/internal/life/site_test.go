package life

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

var quiet = slog.New(slog.DiscardHandler)

func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	tier.SetDefaultLogger(quiet)
	m.Run()
}

// The locations.
const (
	inDirectory = "directory"
	onServer    = "server"
	inCluster   = "cluster"
)

var locations = []string{inDirectory, onServer, inCluster}

const streamName = "orders"

// A site is a location whose servers can be stopped, and come back at the same addresses.
type site struct {
	*testing.T
	ctx      context.Context
	location string
	root     string // of the directory, or of the first server
	nodes    []*node
}

type node struct {
	root, service, peer string

	member   *cluster.Node // nil for a standalone server
	registry *server.Registry
	server   *server.Server // nil while it is stopped
	listener net.Listener
	served   chan error
}

func newSite(t *testing.T, location string) *site {
	ctx, cancel := context.WithTimeout(context.Background(), 2*poll.Patience)
	t.Cleanup(cancel)
	s := &site{T: t, ctx: ctx, location: location, root: t.TempDir()}
	for i := range map[string]int{onServer: 1, inCluster: 3}[location] {
		n := &node{root: s.root, service: ports.Reserve(t), peer: ports.Reserve(t)}
		var err error
		switch {
		case i > 0:
			n.root = t.TempDir()
			n.member, err = cluster.Join(ctx, n.root, cluster.JoinOptions{Members: []string{s.nodes[0].peer}}, s.options(n))
		case location == inCluster:
			n.member, err = cluster.Create(n.root, s.options(n))
			s.check(err)
			_, err = n.member.Lead(ctx)
		}
		s.check(err)
		s.serve(n)
		s.nodes = append(s.nodes, n)
		t.Cleanup(func() { s.stop(n) })
	}
	if location == inCluster {
		poll.Until(t, "three voters", func() bool {
			members := s.leader().member.Status().Members
			return len(members) == 3 && !slices.ContainsFunc(members, func(m cluster.MemberStatus) bool { return !m.Voter })
		})
	}
	return s
}

func (s *site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// ok is check for a call whose result is not needed.
func (s *site) ok(_ any, err error) {
	s.Helper()
	s.check(err)
}

func (s *site) dir() string { return filepath.Join(s.root, streamName) }

func (s *site) listen(address string) net.Listener {
	l, err := net.Listen("tcp", address)
	s.check(err)
	return l
}

func (s *site) options(n *node) cluster.Options {
	return cluster.Options{Listener: s.listen(n.peer), Service: n.service, Logger: quiet,
		Tier: tier.ServeCluster(tier.Options{})}
}

func (s *site) serve(n *node) {
	var err error
	n.registry, err = server.OpenRegistry(n.root, server.RegistryOptions{Node: n.member,
		Stream: stream.OpenOptions{WriteStallTimeout: poll.Patience}})
	s.check(err)
	serving, l := server.New(n.registry, server.Options{Access: server.TokenAccess("secret")}), s.listen(n.service)
	n.server = serving
	n.served = make(chan error, 1)
	go func() { n.served <- serving.Serve(l) }()
	n.listener = l
}

// stop ends a server without answering anything more.
func (s *site) stop(n *node) {
	if n.server == nil {
		return
	}
	ended, cancel := context.WithCancel(s.ctx)
	cancel()
	_ = n.server.Shutdown(ended) // it returns the context's error
	_ = n.listener.Close()       // in case Serve had not begun
	<-n.served                   //nolint:errcheck // only the end of the call matters
	n.server = nil
	err := n.registry.Close()
	if n.member != nil {
		err = errors.Join(err, n.member.Close())
	}
	s.check(err)
}

func (s *site) start(n *node) {
	if n.member != nil {
		var err error
		n.member, err = cluster.Open(n.root, s.options(n))
		s.check(err)
	}
	s.serve(n)
}

// leader waits for one.
func (s *site) leader() (leader *node) {
	poll.Until(s.T, "a leader", func() bool {
		for _, n := range s.nodes {
			if n.server != nil && n.member.Leader().Node == n.member.ID() {
				leader = n
			}
		}
		return leader != nil
	})
	return leader
}

func (s *site) connect() *store.Store {
	location := s.root
	if s.location != inDirectory {
		var addresses []string
		for _, n := range s.nodes {
			addresses = append(addresses, n.service)
		}
		location = "ledger://" + strings.Join(addresses, ",")
	}
	db, err := connect.Open(s.ctx, location,
		connect.Options{Client: client.Options{Token: "secret", DeadTimeout: poll.Patience}})
	s.check(err)
	s.Cleanup(func() { _ = db.Close() }) // it repeats the errors of producers
	return db
}
