package months

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/internal/host/dirbackup"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	m.Run()
}

// A served is a node of a cluster, with its server.
type served struct {
	*cluster.Node
	root, service string
	stop          func() error
}

// A replicated is a site whose store is a client of a cluster.
type replicated struct {
	*site
	size  int
	nodes []served
	// questions are also put to the directory of each node.
	questions []question
}

// newReplicated makes a cluster of the site's directory.
func newReplicated(s *site, size int) *replicated {
	r := &replicated{site: s, size: size}
	s.t.Cleanup(r.stopAll)
	s.check(s.db.Close())
	r.begin(s.dir)
	return r
}

func (r *replicated) begin(root string) {
	r.start(root, cluster.Create)
	for len(r.nodes) < r.size {
		r.join(0)
	}
	r.connect()
}

func (r *replicated) start(root string, open func(string, cluster.Options) (*cluster.Node, error)) {
	log, l := slog.New(slog.DiscardHandler), must(net.Listen("tcp", "127.0.0.1:0"))
	o := cluster.Options{Listener: must(net.Listen("tcp", "127.0.0.1:0")), Service: l.Addr().String(),
		Tier: tier.ServeCluster(tier.Options{}), ElectionTimeout: 3 * time.Second} // a busy machine causes no election
	if r.size == 1 {
		o.ElectionTimeout = 50 * time.Millisecond // which is also how long an upload waits for checksums
	}
	node := must(open(root, o))
	registry := must(server.OpenRegistry(root, server.RegistryOptions{Node: node}))
	s := server.New(registry, server.Options{Access: server.TokenAccess(token), Logger: log})
	go func() { _ = s.Serve(l) }() // a failure shows in the requests
	stop := func() error { return errors.Join(s.Shutdown(context.Background()), registry.Close(), node.Close()) }
	r.nodes = append(r.nodes, served{node, root, o.Service, stop})
	poll.UntilNil(r.t, "the node has caught up", func() error { return node.Barrier(r.t.Context()) })
}

// join adds a voter with an empty directory, which installs a checkpoint of the log.
func (r *replicated) join(replaces uint64) {
	j := cluster.JoinOptions{Members: []string{must(cluster.Address(r.nodes[0].root))}, Replaces: replaces}
	r.start(r.t.TempDir(), func(root string, o cluster.Options) (*cluster.Node, error) {
		return cluster.Join(r.t.Context(), root, j, o)
	})
	isUnsettled := func(m cluster.MemberStatus) bool { return !m.Voter || m.Leaving || m.ID == replaces }
	poll.Until(r.t, "all members vote", func() bool {
		return !slices.ContainsFunc(r.nodes[len(r.nodes)-1].Status().Members, isUnsettled)
	})
}

// connect lists the leader last, so that the client must find it.
func (r *replicated) connect() {
	var addresses []string
	for _, n := range r.nodes {
		addresses = append(addresses, n.service)
	}
	leader := r.leader()
	r.open("ledger://" + strings.Join(slices.Concat(addresses[leader+1:], addresses[:leader+1]), ","))
}

func (r *replicated) leader() (index int) {
	poll.Until(r.t, "a node leads", func() bool {
		index = slices.IndexFunc(r.nodes, func(n served) bool { return n.Leader().Here })
		return index >= 0
	})
	return index
}

func (r *replicated) stopAll() {
	for _, n := range r.nodes {
		r.check(n.stop())
	}
	r.nodes = nil
}

func (r *replicated) retain(name string, p retention.Policy) int {
	segments := r.site.retain(name, p)
	r.compareNodes()
	return segments
}

func (r *replicated) compareNodes() {
	for _, n := range r.nodes {
		r.check(n.Barrier(r.t.Context()))
		own := &site{t: r.t}
		own.open(n.root)
		for _, q := range r.questions {
			table, err := must(own.db.Open(r.t.Context(), q.stream, store.OpenOptions{})).Query(r.t.Context(), q.query, q.args)
			if want := rowsOf(r.ask(q)); table == nil || !slices.Equal(rowsOf(table), want) {
				r.t.Fatalf("%v: node %d has %v and the error %v, want %q", q, n.ID(), table, err, want)
			}
		}
		r.check(own.db.Close())
	}
}

// killInRetention replaces the leader by a new node after the drop, and lets that one lead.
func (r *replicated) killInRetention(name string, p retention.Policy) {
	r.site.retain(name, p)
	at := r.leader()
	old, next := r.nodes[at], r.nodes[(at+1)%r.size]
	r.check(old.Transfer(r.t.Context(), next.ID()))
	r.check(old.stop())
	r.nodes = slices.Delete(r.nodes, at, at+1)
	r.join(old.ID())
	r.check(r.nodes[r.leader()].Transfer(r.t.Context(), r.nodes[r.size-1].ID()))
	r.connect()
	r.compareNodes()
}

func (r *replicated) backUpAndRestore() {
	backup, restored := filepath.Join(r.t.TempDir(), "backup"), filepath.Join(r.t.TempDir(), "restored")
	must(cluster.BackupWith(r.t.Context(), r.nodes[r.size-1].root, backup, cluster.BackupOptions{}))
	r.stopAll()
	r.check(dirbackup.Restore(r.t.Context(), backup, restored))
	r.begin(restored)
	r.compareNodes()
}

// A replicatedArchive is a cluster of one node whose streams have a bucket.
type replicatedArchive struct {
	*replicated
	url   string
	names []string
}

func (a *replicatedArchive) request(name string, q cluster.TierRequest) cluster.TierReport {
	a.t.Helper()
	report, err := a.nodes[0].Tier(a.t.Context(), name, q)
	a.check(err)
	return report
}

func (a *replicatedArchive) retain(name string, p retention.Policy) int {
	a.request(name, cluster.TierRequest{Action: cluster.UploadTier})
	a.site.retain(name, p)
	days := int(time.Since(time.Unix(0, *p.BeforeTime))/(24*time.Hour)) + 1
	return a.request(name, cluster.TierRequest{Action: cluster.ExpireTier, KeepDays: days}).Segments
}

// killInRetention restarts the node after the expiry.
func (a *replicatedArchive) killInRetention(name string, p retention.Policy) {
	a.retain(name, p)
	root := a.nodes[0].root
	a.stopAll()
	a.start(root, cluster.Open)
	a.connect()
}

// backUpAndRestore makes a new cluster of the bucket.
func (a *replicatedArchive) backUpAndRestore() {
	for _, name := range a.names {
		must(a.stream(name).Seal(a.t.Context()))
		a.request(name, cluster.TierRequest{Action: cluster.UploadTier})
	}
	a.stopAll()
	root := a.t.TempDir()
	restoreBucket(a.site, a.url, root)
	a.begin(root)
	for _, name := range a.names {
		a.request(name, cluster.TierRequest{Action: cluster.AdoptTier})
	}
}

func TestThirtyDaysInACluster(t *testing.T) {
	longtest.Slow(t)
	runMonths(t, longtest.Pick(1, 1, 8), longtest.Pick(5, 5, 15), func(m *month, c store.Config) place {
		r := newReplicated(m.pruned, 3)
		c.Durability, r.questions = stream.Commit, m.market.questions()
		m.market.create(m.pruned, c)
		return r
	})
}

func TestThirtyDaysInAClusterWithABucket(t *testing.T) {
	longtest.Slow(t)
	runMonths(t, longtest.Pick(1, 1, 8), longtest.Pick(6, 6, 15), func(m *month, c store.Config) place {
		a := &replicatedArchive{newReplicated(m.pruned, 1), "file://" + filepath.ToSlash(m.t.TempDir()), m.market.streams()}
		c.Durability = stream.Commit
		m.market.create(m.pruned, c)
		for _, name := range a.names {
			a.request(name, cluster.TierRequest{Action: cluster.SetTier, Settings: tier.Settings{URL: a.url}.String()})
		}
		return a
	})
}

func TestStateMovesIntoACluster(t *testing.T) {
	s := withFills(t)
	s.dropAll("fills")
	r := newReplicated(s, 1)
	appendTo(s, "fills", []fill{{on(13), "alice", "ACME", shapes.Sell, 12, 30, 0}})
	s.dropAll("fills")
	s.expect(positions(nil), "alice,ACME,70,700,60", "bob,ACME,7,77")

	change := stream.Change{Meanings: s.stream("fills").Versions().Meanings().Clone()}
	change.Meanings.Roles = map[string]string{"px": "fee"}
	if _, err := s.stream("fills").Alter(t.Context(), change); !errors.Is(err, stream.ErrOption) {
		t.Errorf("another price: %v", err)
	}
	must(s.stream("fills").Alter(t.Context(), stream.Change{NoState: true}))
	s.expectError(positions(nil), stream.ErrDropped, "")
	if content := must(os.ReadFile(filepath.Join(r.nodes[0].root, "fills", "kept.json"))); len(content) > 200 {
		t.Errorf("the erased state is %s", content)
	}
	statement := "account,symbol,quantity,cost\nalice,ACME,10,80\n"
	s.ask(positions(report.Args{"opening": statement, "since": "2026-10-14", "keep": "true"}))
	s.expect(positions(nil), "alice,ACME,10,80")
	change.NoState = true
	must(s.stream("fills").Alter(t.Context(), change))
	s.expectError(positions(nil), stream.ErrDropped, "")
}

func TestClientLearnsWhatTheStateServes(t *testing.T) {
	s := withFills(t)
	newReplicated(s, 1)
	outlook, isKnown := report.KeptQueries(t.Context(), s.stream("fills").Source())
	if !isKnown || !slices.Equal(outlook, []report.Outlook{{Query: "positions"}}) {
		t.Errorf("the outlook is %v, %v", outlook, isKnown)
	}
	s.dropAll("fills")
	_, err := s.stream("fills").Query(t.Context(), "positions", report.Args{"fees": "qty"})
	if unserved, _ := errors.AsType[report.UnservedError](err); !strings.Contains(string(unserved), "other flags") {
		t.Errorf("positions with fees: %v", err)
	}
}
