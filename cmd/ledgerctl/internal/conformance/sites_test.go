package conformance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/server"
	"example.com/ledger/server/httpapi"
	"example.com/ledger/tier"
)

const (
	directory, served, readOnly, replicated = "directory", "server", "readonly", "cluster"
	plain, tiered, gapped                   = "plain", "tiered", "gapped"

	token    = "conformance-0123456789abcdef0123456789abcdef"
	loopback = "127.0.0.1:0"
	phase    = 48            // records between two seals of the initial data
	patience = poll.Patience // only a failing cell waits this long
)

var locations = []string{directory, served, readOnly, replicated}

// A site is a location that holds a single stream or a set of three partitions.
type site struct {
	location string
	set      bool
}

func (s site) name() string {
	if s.set {
		return s.location + "-set"
	}
	return s.location
}

// A fixture is a running site with the stream "s" and its model.
type fixture struct {
	site
	data   string
	hasIDs bool // the stream also has idFields
	model  model
	base   string   // holds all files
	root   string   // the directory or URL that holds the stream
	apis   []string // the HTTP address of each server
	nodes  []*cluster.Node
	stops  []func() error
	ready  bool

	interpreter *interpreter // started by the first Python cell
}

func (f *fixture) dir() string    { return filepath.Join(f.base, "root", "s") }
func (f *fixture) stream() string { return f.root + "/s" }

func (f *fixture) bucket() string {
	return "file:///" + strings.TrimPrefix(filepath.ToSlash(f.base), "/") + "/bucket"
}

func (f *fixture) createFlags() string {
	flags := fmt.Sprint(f.fields(), " --capacity ", capacity)
	if f.set {
		flags += " --partitions 3 --key sym"
	}
	return flags
}

func (f *fixture) close(t *testing.T) {
	if f == nil {
		return
	}
	for _, stop := range slices.Backward(f.stops) {
		if err := stop(); err != nil {
			t.Errorf("stopping the site: %v", err)
		}
	}
}

func (c *cell) start() {
	c.seed()
	switch c.location {
	case served:
		c.serve("--evidence-key " + c.keyFile("venue"))
	case readOnly:
		c.serve("--read-only")
	case replicated:
		c.startCluster()
		c.model.seal() // adoption seals the active segments
	}
	c.ready = true
}

// seed writes four sealed phases, the first two packed, and imports a few more records. Gapped data
// loses phases 0 and 2. Tiered data has phases 0 to 2 only in the bucket.
func (c *cell) seed() {
	c.root = filepath.Dir(c.dir())
	n := 1
	if c.set {
		n = 3
	}
	c.model = model{next: make([]int, n), active: make([]int, n), hasIDs: c.hasIDs}
	c.must("create $S --durability os --sync-every 1h --layout packed " + c.firstFlags())
	c.must("alter $S --no-state") // these are requests without fills, whose drops would wait
	for i := range 4 {
		rs := c.model.upcoming(phase)
		if i == 2 {
			c.must("alter $S --layout columns")
		}
		if c.data == gapped && i%2 == 0 {
			for j := range rs {
				rs[j].second -= 3600
			}
		}
		c.addPhase(i, rs)
		c.must("seal $S")
		c.model.seal()
	}
	c.write("import.csv", input(c.model.upcoming(symbols)))
	c.must("import $S" + c.importFlags())
	c.model.append(c.model.upcoming(symbols))
	switch c.data {
	case gapped:
		c.must("retain $S --yes --before " + timestamp(0))
		c.model.retain(0, false)
	case tiered:
		c.ok(os.Mkdir(filepath.Join(c.base, "bucket"), 0o700))
		c.must("tier set $S $BUCKET")
		c.must("tier upload $S")
		c.must("retain $S --yes --before " + timestamp(3*phase))
		c.model.retain(3*phase, true)
	}
}

// add appends to the stream and to the model.
func (c *cell) add(target string, rs []record) {
	c.Helper()
	c.ok(c.pipe(input(rs), "append --learn sym --batch 64 "+target).err)
	c.model.append(rs)
}

// reference runs a command on $REF, a plain directory with the model's readable records.
func (c *cell) reference(line string) table {
	c.Helper()
	if _, err := os.Stat(c.expand("$REF")); err != nil {
		c.must("create $REF --durability os --capacity 1024 " + c.fields())
		c.ok(c.pipe(input(c.model.live()), "append $REF --learn sym").err)
	}
	t := c.must(line).table
	if len(t.rows) == 0 {
		c.Fatalf("%s: the reference has no rows", line)
	}
	return t
}

var announcement = regexp.MustCompile(`(?s)(ledger://\S+)/NAME.*(http://\S+)/api/v1/streams`)

func (c *cell) serve(flags string) {
	p := c.spawn(os.DevNull, "serve $ROOT --wire "+loopback+" --http "+loopback+" "+flags)
	c.stops = append(c.stops, p.stop)
	c.ok(p.await(&p.stderr, announcement.MatchString))
	m := announcement.FindStringSubmatch(p.stderr.text())
	c.root, c.apis = m[1], m[2:]
}

// startCluster adopts the seeded directory and adds two nodes.
func (c *cell) startCluster() {
	ctx, cancel := context.WithTimeout(c.Context(), patience)
	defer cancel()
	var addresses []string
	for i := range 3 {
		l, err := net.Listen("tcp", loopback)
		c.ok(err)
		c.stops = append(c.stops, func() error { _ = l.Close(); return nil }) // usually closed by its server
		o := cluster.Options{Listen: ports.Reserve(c.T), Service: l.Addr().String(),
			Logger: slog.New(slog.DiscardHandler), Tier: tier.ServeCluster(tier.Options{}), Evidence: c.nodeEvidence(i)}
		var node *cluster.Node
		root := c.root
		if i == 0 {
			node, err = cluster.Create(root, o)
		} else {
			member, aerr := cluster.Address(c.root)
			c.ok(aerr)
			root += strconv.Itoa(i)
			node, err = cluster.Join(ctx, root, cluster.JoinOptions{Members: []string{member}}, o)
		}
		c.ok(err)
		c.nodes, c.stops = append(c.nodes, node), append(c.stops, node.Close)
		c.ok(node.Barrier(ctx))
		c.serveNode(root, node, l)
		addresses = append(addresses, o.Service)
	}
	c.root = "ledger://" + strings.Join(addresses, ",")
	if c.data == tiered {
		c.must("tier upload " + filepath.Join(c.base, "root2", "s")) // through a follower
	}
}

func (c *cell) serveNode(root string, node *cluster.Node, l net.Listener) {
	registry, err := server.OpenRegistry(root, server.RegistryOptions{Node: node})
	c.ok(err)
	access, log := server.TokenAccess(token), slog.New(slog.DiscardHandler)
	wire := server.New(registry, server.Options{Access: access, Logger: log})
	go func() { _ = wire.Serve(l) }() // a failure shows in the cells
	api := httpapi.New(registry, httpapi.Options{Access: access, Logger: log})
	web := httptest.NewServer(api)
	c.apis = append(c.apis, web.URL)
	c.stops = append(c.stops, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		api.Close()
		web.Close()
		return errors.Join(wire.Shutdown(ctx), registry.Close())
	})
}
