package restore

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/control"
	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/partition"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	m.Run()
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// A site is a standalone server or a cluster, without the network in front of it.
type site struct {
	ctx      context.Context
	root     string
	nodes    []*cluster.Node // the first one leads; nil on a standalone server
	registry *server.Registry
	db       *store.Store
}

// start serves root, on a cluster of that many nodes unless it is 0.
func start(t *testing.T, root string, nodes int) *site {
	s := &site{ctx: t.Context(), root: root}
	t.Cleanup(s.stop)
	o := server.RegistryOptions{Stream: stream.OpenOptions{Control: control.Serve}}
	if nodes > 0 {
		// The other nodes do not vote, which keeps the leader in place on a loaded machine.
		options := func() cluster.Options {
			l := must(net.Listen("tcp", "127.0.0.1:0"))
			return cluster.Options{Listen: l.Addr().String(), Listener: l, ElectionTimeout: 100 * time.Millisecond,
				ReserveBytes: 1 << 20, Tier: tier.ServeCluster(tier.Options{})}
		}
		o.Node = must(cluster.Create(root, options()))
		s.nodes = append(s.nodes, o.Node)
		must(o.Node.Lead(s.ctx))
		for range nodes - 1 {
			join := cluster.JoinOptions{Members: []string{must(cluster.Address(root))}, Learner: true}
			s.nodes = append(s.nodes, must(cluster.Join(s.ctx, filepath.Join(t.TempDir(), "node"), join, options())))
		}
	}
	s.registry = must(server.OpenRegistry(root, o))
	admin, _ := server.TokenAccess("secret").Token("secret")
	s.db = s.registry.Store(admin)
	return s
}

func (s *site) stop() {
	if s.registry != nil {
		check(errors.Join(s.db.Close(), s.registry.Close()))
	}
	for _, n := range s.nodes {
		check(n.Close())
	}
	s.registry, s.nodes = nil, nil
}

func (s *site) backUp(dest string, adopt bool) {
	if s.nodes != nil {
		must(cluster.BackupWith(s.ctx, s.root, dest, cluster.BackupOptions{Wait: time.Minute, Adopt: adopt}))
		return
	}
	check(local.Backup(s.ctx, s.root, dest, local.BackupOptions{Adopt: adopt, OnNote: func(string) {}}))
}

// dirs returns the directory of a stream, or those of a set's partitions.
func (s *site) dirs(name string) []string {
	dirs, err := partition.Dirs(filepath.Join(s.root, name))
	if err != nil {
		return []string{filepath.Join(s.root, name)}
	}
	return dirs
}

func (s *site) setTier(name, settings string) {
	if s.nodes != nil {
		must(s.nodes[0].Tier(s.ctx, name, cluster.TierRequest{Action: cluster.SetTier, Settings: settings}))
		return
	}
	for _, dir := range s.dirs(name) {
		writer := must(control.Open(s.ctx, dir, stream.OpenOptions{}))
		must(writer.Alter(stream.Change{Tier: &settings}))
		check(writer.Close())
	}
}

// tiers returns the buckets of a standalone server's stream or set.
func (s *site) tiers(name string) (all []*tier.Tier) {
	for _, dir := range s.dirs(name) {
		t, _, err := tier.OpenStream(dir, tier.Options{})
		all = append(all, must(t, err))
	}
	return all
}

func (s *site) upload(name string) {
	if s.nodes != nil {
		must(s.nodes[0].Tier(s.ctx, name, cluster.TierRequest{Action: cluster.UploadTier}))
		return
	}
	for _, t := range s.tiers(name) {
		must(t.Upload(s.ctx))
	}
}

func (s *site) adopt(name string) {
	if s.nodes != nil {
		must(s.nodes[0].Tier(s.ctx, name, cluster.TierRequest{Action: cluster.AdoptTier}))
		return
	}
	for _, t := range s.tiers(name) {
		check(t.Adopt(s.ctx))
	}
}
