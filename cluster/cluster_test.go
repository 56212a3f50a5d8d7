package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A bench is some nodes in this process, each with a directory, on loopback.
type bench struct {
	t     *testing.T
	ctx   context.Context
	root  string
	nodes []*Node // nil: stopped
	dirs  []string
	addr  []string
	o     Options
	disks []*sim.Disk // the nodes' model disks; nil: real ones

	ignoresCase map[int]bool // by node
}

var orders = func() *schema.Schema {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.I64})
	if err != nil {
		panic(err)
	}
	return s
}()

// newBench makes a cluster of n nodes that all vote.
func newBench(t *testing.T, n int) *bench { return newBenchOn(t, n, nil) }

func newBenchOn(t *testing.T, n int, disks []*sim.Disk) *bench {
	return newBenchWith(t, n, disks, func(*Options) {})
}

func newBenchWith(t *testing.T, n int, disks []*sim.Disk, set func(*Options)) *bench {
	o := Options{Logger: testLogger(t), ElectionTimeout: 150 * time.Millisecond, logBytes: 1 << 20,
		CheckpointBytes: 8 << 10, keepEntries: 8}
	set(&o)
	ctx, cancel := context.WithTimeout(t.Context(), poll.Patience)
	b := &bench{t: t, ctx: ctx, o: o, root: t.TempDir(), disks: disks}
	if disks != nil {
		b.root = "/"
	}
	t.Cleanup(func() {
		for i, n := range b.nodes {
			if n != nil && t.Failed() {
				t.Logf("node %d: %+v, %v", i, n.Leader(), n.Err())
			}
		}
		for i := range b.nodes {
			b.stop(i)
		}
		cancel()
	})
	for range n {
		b.join()
	}
	if n == 0 {
		return b
	}
	defer func(began time.Time) { t.Logf("%v: all vote", time.Since(began)) }(time.Now())
	b.await("all vote, and know it", func() bool { // who doesn't can't elect another leader with the third
		return !slices.ContainsFunc(b.nodes, func(x *Node) bool {
			c := x.members().Conf
			return len(c.Voters) != n || c.Joint() // the first one's vote alone counts until then
		})
	})
	return b
}

func (b *bench) options(i int) Options {
	o := b.o
	poll.UntilNil(b.t, "the port's last user has closed it", func() (err error) {
		o.Listener, err = net.Listen("tcp", b.addr[i])
		return err
	})
	b.addr[i] = o.Listener.Addr().String()
	return o
}

// join adds a node with an empty directory.
func (b *bench) join() int { return b.addNode(JoinOptions{}) }

func (b *bench) addNode(j JoinOptions) int {
	i := len(b.nodes)
	b.dirs = append(b.dirs, filepath.Join(b.root, fmt.Sprint("node", i)))
	b.addr = append(b.addr, "127.0.0.1:0")
	b.nodes = append(b.nodes, nil)
	var err error
	if i == 0 {
		b.nodes[i], err = createOn(b.fs(i), b.dirs[i], b.options(i))
	} else {
		j.Members = b.addr[:i]
		b.nodes[i], err = joinOn(b.ctx, b.fs(i), b.dirs[i], j, b.options(i))
	}
	if err != nil {
		b.t.Fatalf("node %d: %v", i, err)
	}
	return i
}

func (b *bench) fs(i int) disk.FS {
	if b.ignoresCase[i] {
		return volumetest.IgnoreCase(disk.OS())
	}
	if b.disks == nil {
		return disk.OS()
	}
	return b.disks[i].FS()
}

func (b *bench) stop(i int) {
	if n := b.nodes[i]; n != nil {
		b.nodes[i] = nil
		if err := n.Close(); err != nil {
			b.t.Errorf("close node %d: %v", i, err)
		}
	}
}

func (b *bench) start(i int) {
	n, err := openOn(b.fs(i), b.dirs[i], b.options(i))
	if err != nil {
		b.t.Fatalf("open node %d: %v", i, err)
	}
	b.nodes[i] = n
}

func (b *bench) await(what string, done func() bool) {
	b.t.Helper()
	poll.Until(b.t, what, done)
}

// leader returns a node that leads and is ready.
func (b *bench) leader() (leader *Node) {
	b.t.Helper()
	b.await("somebody leads", func() bool {
		for _, n := range b.nodes {
			if n == nil {
				continue
			}
			if now, _ := n.roles.get(); now.Here && now.ready {
				leader = n
				return true
			}
		}
		return false
	})
	return leader
}

// records returns n records with values from v on.
func records(v, n int) []byte {
	b := make([]byte, n*orders.Width())
	for i := range n {
		r := b[i*orders.Width():]
		schema.PutTime(r, int64(v+i)*1000)
		binary.LittleEndian.PutUint64(r[16:], uint64(v+i))
	}
	return b
}

// append appends at whoever leads, as often as it takes. The batch is numbered.
func (b *bench) append(name string, number uint64, recs []byte) {
	b.t.Helper()
	for b.ctx.Err() == nil {
		leader := b.leader()
		ctx, cancel := context.WithTimeout(b.ctx, 2*time.Second)
		_, _, err := leader.AppendWith(ctx, name, recs, AppendOptions{Producer: stream.ProducerID{1}, Number: number})
		cancel()
		switch {
		case err == nil:
			return
		case errors.Is(err, ErrNotLeader), errors.Is(err, ErrUnknown), errors.Is(err, ErrClosed), errors.Is(err, ErrBusy):
		case errors.Is(err, context.DeadlineExceeded): // before the batch was proposed
		default:
			b.t.Fatalf("batch %d: %v", number, err)
		}
	}
	b.t.Fatal("an append takes too long")
}

// values reads a stream of a node.
func (b *bench) values(n *Node, name string) []int {
	b.t.Helper()
	snap, err := n.Snapshot(b.ctx, name)
	if err != nil {
		b.t.Fatal(err)
	}
	defer snap.Close()
	var all []int
	for batch, err := range snap.Range(0, snap.End()) {
		var rows []byte
		if err == nil {
			rows, err = batch.Rows(nil)
		}
		if err != nil {
			b.t.Fatal(err)
		}
		for i := 0; i < len(rows); i += orders.Width() {
			all = append(all, int(binary.LittleEndian.Uint64(rows[i+16:])))
		}
	}
	return all
}

// seal ends a stream's segment, at whoever leads.
func (b *bench) seal(name string) {
	b.t.Helper()
	for {
		err := b.leader().Seal(b.ctx, name)
		switch {
		case err == nil:
			return
		case b.ctx.Err() != nil || !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrUnknown) && !errors.Is(err, ErrClosed):
			b.t.Fatal(err)
		}
	}
}

// check waits until all nodes have the same, and compares their sealed files.
func (b *bench) check(name string, want int) {
	b.t.Helper()
	b.seal(name)
	var files map[string][]byte
	for i, n := range b.nodes {
		if n == nil {
			continue
		}
		if err := n.Barrier(b.ctx); err != nil {
			b.t.Fatal(err)
		}
		all := b.values(n, name)
		if len(all) != want {
			b.t.Fatalf("node %d has %d records, want %d", i, len(all), want)
		}
		for k, v := range all {
			if k != v {
				b.t.Fatalf("node %d: record %d is %d", i, k, v)
			}
		}
		got := sealedFiles(b.t, filepath.Join(b.dirs[i], name))
		if files == nil {
			files = got
		}
		for name, bytes0 := range files {
			if !bytes.Equal(got[name], bytes0) {
				b.t.Errorf("node %d: %s differs", i, name)
			}
		}
		if len(got) != len(files) || len(got) < 2 {
			b.t.Errorf("node %d has %d files, the first one %d", i, len(got), len(files))
		}
	}
}

func sealedFiles(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	files := make(map[string][]byte)
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".seg") || e.Name() == "stream.json" {
			b, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if errors.Is(err, os.ErrNotExist) {
				continue // the node has just set it aside
			}
			if files[e.Name()] = b; err != nil {
				t.Fatal(err)
			}
		}
	}
	return files
}

// TestRestarts: three nodes, each stopped and begun again while appends go on, the leader in
// the middle of them, then all at once. Nothing acknowledged is missing or there twice, and
// all have the same files.
func TestRestarts(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	next, number := 0, uint64(0)
	began := time.Now()
	some := func(batches int) {
		defer func() { t.Logf("%v: %d batches", time.Since(began), batches) }()
		for range batches {
			number++
			n := 1 + next%40
			b.append("orders", number, records(next, n))
			next += n
		}
	}
	some(20)
	for i := range b.nodes {
		b.stop(i)
		some(10)
		b.start(i)
		some(10)
	}
	b.check("orders", next)
	for i := range b.nodes {
		b.stop(i)
	}
	for i := range b.nodes {
		b.start(i)
	}
	some(10)
	b.check("orders", next)
	if testing.Verbose() {
		fmt.Println(next, "records")
	}
}
