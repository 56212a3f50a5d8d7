package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	doctor "example.com/ledger/verify"
)

var ordersSeed = flag.Uint64("orders.seed", 1, "seed of the first history of orders")

// A desk sends orders to three nodes on model disks, and keeps the model of what they acknowledged.
type desk struct {
	*bench
	rng     *rand.Rand
	book    orderBook
	batches [3]orderBatch // the newest one of each producer
}

type orderBatch struct {
	options AppendOptions
	rows    []byte
	numbers []int
	ids     []map[int]string
}

// Every acknowledged ID is found once, with its record, after kills, the loss of a disk and schema changes: on each
// node, in a new cluster made from a backup, and in a copy restored from a bucket.
func TestOrdersMatchModel(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for i := range longtest.Pick[uint64](1, 1, 3) {
		seed := *ordersSeed + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			d := newDesk(t, seed)
			steps := []func(){d.killLeader, d.killFollower, d.killAll, d.wipe, d.addID, d.addID, d.renameID,
				d.retireID, func() { d.seal("orders") }}
			for range longtest.Pick(1, 2, 3) {
				for _, step := range d.rng.Perm(len(steps)) {
					d.trade()
					steps[step]()
				}
			}
			d.trade()
			d.moveToRealDisks()
			d.checkNodes("the cluster")
			d.checkBucket()
			d.checkBackup()
		})
	}
}

func newDesk(t *testing.T, seed uint64) *desk {
	d := &desk{rng: rand.New(rand.NewPCG(seed, 49))}
	d.bench = newBenchOn(t, 3, []*sim.Disk{sim.New(), sim.New(), sim.New()})
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	d.ctx = ctx
	d.book = orderBook{acked: map[int]bookedOrder{}, unused: d.rng.Perm(1 << 15), fields: []schema.Field{
		{Name: "qty", Kind: schema.I64}, {Name: "client_order_id", Kind: schema.Char24},
		{Name: "id", Kind: schema.UUID}, {Name: "original_order_id", Kind: schema.Char24}}}
	d.book.addVersion(t, []int{0, 1, 2, 3})
	layouts := []segment.Layout{segment.Rows, segment.Packed, segment.Columns}
	d.createOrders(StreamOptions{Schema: d.book.newest().schema, Capacity: 100 + d.rng.IntN(200),
		Layout: layouts[seed%3]})
	return d
}

func (b *bench) createOrders(o StreamOptions) {
	err := b.atLeader(func(n *Node) error { return n.Create(b.ctx, "orders", o) })
	if !errors.Is(err, stream.ErrExists) { // an attempt with an unknown outcome may have succeeded
		b.ok(err)
	}
}

// requiredSlots counts qty, client_order_id and id, which every order has. They are never retired.
const requiredSlots = 3

// prepare gives each producer its next batch. Producer 0 has the newest schema, and the others any version.
func (d *desk) prepare() {
	for p := range d.batches {
		v := d.book.newest()
		if p > 0 {
			v = d.book.versions[d.rng.IntN(len(d.book.versions))]
		}
		count := 1 + d.rng.IntN(longtest.Short(20, 40))
		b := orderBatch{rows: make([]byte, count*v.schema.Width()), numbers: d.book.unused[:count]}
		b.options = AppendOptions{Producer: stream.ProducerID{byte(p + 1)}, Number: d.batches[p].options.Number + 1,
			Schema: v.schema}
		d.book.unused = d.book.unused[count:]
		for i, n := range b.numbers {
			ids := map[int]string{}
			for _, slot := range v.slots[1:] {
				if slot < requiredSlots || d.rng.IntN(3) > 0 {
					ids[slot] = orderID(d.book.fields[slot].Kind, n)
				}
			}
			has := func(member int) bool { return ids[v.slots[member]] != "" }
			putOrder(d.t, b.rows[i*v.schema.Width():], v.schema.Members(), n, has)
			b.ids = append(b.ids, ids)
		}
		d.batches[p] = b
	}
}

// appendOrders sends a numbered batch until it is acknowledged, and returns its first sequence number.
func (b *bench) appendOrders(rows []byte, o AppendOptions) (first stream.Seq) {
	b.t.Helper()
	var err error
	b.await("a batch is acknowledged", func() bool {
		first, _, err = b.leader().AppendWith(b.ctx, "orders", rows, o)
		return !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrUnknown) && !errors.Is(err, ErrBusy)
	})
	b.ok(err)
	return first
}

// send sends each producer's newest batch, which the cluster may already have.
func (d *desk) send() {
	for _, b := range d.batches {
		first := d.appendOrders(b.rows, b.options)
		for i, n := range b.numbers {
			order := bookedOrder{first + stream.Seq(i), b.ids[i]}
			if earlier, ok := d.book.acked[n]; ok && earlier.seq != order.seq {
				d.t.Fatalf("order %d was acknowledged as record %d, and then as %d", n, earlier.seq, order.seq)
			}
			d.book.acked[n] = order
		}
	}
}

func (d *desk) trade() {
	for range 1 + d.rng.IntN(2) {
		d.prepare()
		d.send()
	}
}

// kill stops nodes at a random disk operation while batches are in flight. It is a kill or a power cut.
func (d *desk) kill(victims ...int) {
	d.prepare()
	ctx, cancel := context.WithCancel(d.ctx)
	defer cancel()
	leader := d.leader()
	var left atomic.Int64
	left.Store(1 + d.rng.Int64N(6))
	for _, i := range victims {
		d.disks[i].SetHook(func(op sim.Op) error {
			if op.Kind.Changes() && left.Add(-1) <= 0 {
				cancel()
				return sim.ErrCrashed
			}
			return nil
		})
	}
	var sent sync.WaitGroup
	for _, b := range d.batches {
		sent.Go(func() { _, _, _ = leader.AppendWith(ctx, "orders", b.rows, b.options) }) // send repeats it
	}
	sent.Wait()
	for _, i := range victims {
		d.disks[i].Crash()
	}
	for _, i := range victims {
		_ = d.nodes[i].Close() // its disk is gone
		image := d.disks[i].Kill()
		if d.rng.IntN(2) == 0 {
			image = image.CutRandom(rand.New(rand.NewPCG(d.rng.Uint64(), 0)), 0.5)
		}
		d.nodes[i], d.disks[i] = nil, image
	}
}

// killOne lets the other two nodes continue, sometimes with a new schema, before node i returns.
func (d *desk) killOne(i int) {
	d.kill(i)
	if d.rng.IntN(2) == 0 {
		d.renameID()
	}
	d.send()
	d.trade()
	d.start(i)
}

func (d *desk) killLeader()   { d.killOne(slices.Index(d.nodes, d.leader())) }
func (d *desk) killFollower() { d.killOne(d.aFollower()) }

func (d *desk) killAll() {
	d.kill(0, 1, 2)
	for i := range d.nodes {
		d.start(i)
	}
	d.send()
}

// wipe replaces a node by one with an empty disk, which must fetch the stream.
func (d *desk) wipe() {
	i := d.rng.IntN(len(d.nodes))
	j := JoinOptions{Members: slices.Delete(slices.Clone(d.addr), i, i+1), Replaces: d.nodes[i].ID()}
	d.kill(i)
	d.send()
	d.disks[i], d.addr[i] = sim.New(), "127.0.0.1:0"
	n, err := joinOn(d.ctx, d.fs(i), d.dirs[i], j, d.options(i))
	d.ok(err)
	d.nodes[i] = n
	d.await("all know that the new node votes", func() bool {
		return !slices.ContainsFunc(d.nodes, func(x *Node) bool {
			c := x.members().Conf
			return c.Joint() || !slices.Contains(c.Voters, n.ID())
		})
	})
}

func (d *desk) addID() {
	kinds := []schema.Kind{schema.UUID, schema.Char8, schema.Char16, schema.Char40, schema.Char64}
	slot := len(d.book.fields)
	f := schema.Field{Name: fmt.Sprint("execution_id_", slot), Kind: kinds[d.rng.IntN(len(kinds))]}
	d.book.fields = append(d.book.fields, f)
	d.alter(schema.Change{Add: []schema.NewField{{Field: f}}}, append(slices.Clone(d.book.newest().slots), slot))
}

func (d *desk) renameID() {
	slots := d.book.newest().slots
	f := &d.book.fields[slots[1+d.rng.IntN(len(slots)-1)]]
	rename := schema.Rename{From: f.Name}
	f.Name = fmt.Sprint([]string{"id", "renamed_identifier_"}[d.rng.IntN(2)], len(d.book.versions))
	rename.To = f.Name
	d.alter(schema.Change{Rename: []schema.Rename{rename}}, slots)
}

func (d *desk) retireID() {
	slots := slices.Clone(d.book.newest().slots)
	i := requiredSlots + d.rng.IntN(len(slots)-requiredSlots)
	change := schema.Change{Retire: []string{d.book.fields[slots[i]].Name}}
	d.alter(change, slices.Delete(slots, i, i+1))
}

func (d *desk) alter(c schema.Change, slots []int) {
	d.book.addVersion(d.t, slots)
	d.ok(d.atLeader(func(n *Node) error {
		if err := n.Barrier(d.ctx); err != nil {
			return err
		}
		h, err := n.Versions(d.ctx, "orders")
		if err != nil || h.Len() == len(d.book.versions) { // an attempt with an unknown outcome succeeded
			return err
		}
		return n.AlterSchema(d.ctx, "orders", c)
	}))
}

// moveToRealDisks kills all nodes and starts them on copies in real directories, which backups and buckets need.
func (d *desk) moveToRealDisks() {
	d.kill(0, 1, 2)
	for i, dir := range d.dirs {
		d.dirs[i] = filepath.Join(d.t.TempDir(), "node")
		d.ok(sim.Copy(disk.OS(), d.dirs[i], d.fs(i), dir))
	}
	d.disks = nil
	withTier(&d.o)
	for i := range d.nodes {
		d.start(i)
	}
	d.send()
}

func (d *desk) checkNodes(place string) {
	for i, n := range d.nodes {
		d.ok(n.Barrier(d.ctx))
		snap, err := n.Snapshot(d.ctx, "orders")
		d.ok(err)
		d.book.check(d.t, fmt.Sprintf("node %d of %s", i, place), snap, d.rng)
		d.ok(snap.Close())
		if diverged := n.Status().Diverged; diverged != nil {
			d.t.Errorf("node %d of %s has other records of %q than the log", i, place, diverged)
		}
	}
}

func (b *bench) verified(dir string) {
	b.t.Helper()
	report, err := doctor.Stream(b.ctx, dir)
	b.ok(err)
	if !report.OK {
		b.t.Errorf("%s: %+v", dir, report.Problems)
	}
}

func (d *desk) stopAndVerify() {
	for i, dir := range d.dirs {
		d.stop(i)
		d.verified(filepath.Join(dir, "orders"))
		d.checkSecondCopyOfNames(filepath.Join(dir, "orders"))
	}
}

// checkSecondCopyOfNames repairs a copy of a stream without its stream.json. That needs a current schemas.json,
// however the stream came to be in dir.
func (d *desk) checkSecondCopyOfNames(dir string) {
	copied := d.t.TempDir()
	d.ok(os.CopyFS(copied, os.DirFS(dir)))
	d.ok(os.Remove(filepath.Join(copied, "stream.json")))
	_, err := doctor.Repair(d.ctx, copied, doctor.RepairOptions{Apply: true})
	d.ok(err)
	if got := d.info(copied).Versions().Newest().Schema; !got.Equal(d.book.newest().schema) {
		d.t.Errorf("a repair of %s gives %v, want %v", dir, got, d.book.newest().schema)
	}
}

func (d *desk) checkBucket() {
	s := d.dirBucket()
	s.TailSeconds = 5
	d.ok(d.atLeader(func(n *Node) error { return tierAPI.SetTier(d.ctx, n, "orders", s.String()) }))
	d.await("the bucket has every order", func() bool {
		stats := d.leader().TierStats("orders")
		return stats != nil && int(stats.SafeSeq) == len(d.book.acked)
	})
	dir := filepath.Join(d.t.TempDir(), "orders")
	d.restore(s, dir)
	d.verified(dir)
	d.checkSecondCopyOfNames(dir)
	restored, err := stream.Open(dir, stream.OpenOptions{})
	d.ok(err)
	snap, err := restored.Snapshot()
	d.ok(err)
	d.book.check(d.t, "the copy from the bucket", snap, d.rng)
	d.ok(snap.Close())
	d.ok(restored.Close())
}

// checkBackup moves the desk to a new cluster, which must recognize the producers' last batches and take more.
func (d *desk) checkBackup() {
	next := newBench(d.t, 0)
	next.ctx = d.ctx
	_, err := BackupWith(d.ctx, d.dirs[d.rng.IntN(len(d.dirs))], filepath.Join(next.root, "node0"),
		BackupOptions{Wait: time.Minute})
	d.ok(err)
	d.ok(restoring.InPlace(d.ctx, filepath.Join(next.root, "node0")))
	d.stopAndVerify()
	d.bench = next
	for range 3 {
		d.join()
	}
	d.send()
	d.trade()
	d.checkNodes("the restored cluster")
	d.stopAndVerify()
}
