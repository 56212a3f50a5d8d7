package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/stream"
)

var (
	damageRounds = flag.Int("damage.rounds", 3, "how often files of a node are damaged")
	damageSeed   = flag.Uint64("damage.seed", 1, "seed of what is damaged")
)

// A rotting cluster is one whose nodes' files change under them, one node's at a time.
type rotting struct {
	*bench
	rng    *rand.Rand
	next   int // values [0, next) are acknowledged, in this order
	number uint64
	did    map[string]int

	old [3][]byte // checkpoints, where the logs go back to them
}

// TestDamage: bits flip in files of a node, or old ones are put back, one node after the other, while it runs and
// while it is stopped. All nodes show all acknowledged records in the end, and no other, to new readers and old.
func TestDamage(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	r := &rotting{rng: rand.New(rand.NewPCG(*damageSeed, 1)), did: make(map[string]int)}
	keeps := r.rng.IntN(2) == 0
	r.bench = newBenchWith(t, 3, nil, func(o *Options) {
		o.scrubRest, o.trust = 30*time.Millisecond, 20*time.Millisecond
		if keeps {
			o.keepEntries = 1 << 20
		}
	})
	if err := r.leader().Create(r.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	r.some(20)
	readers := make([]*stream.Reader, len(r.nodes))
	for i, dir := range r.dirs { // as a server has them, over all that a node does
		var err error
		r.await("the stream is there", func() bool {
			readers[i], err = stream.OpenReader(filepath.Join(dir, "orders"))
			return err == nil
		})
		defer readers[i].Close()
	}
	for round := range longtest.Flag("damage.rounds", 1, *damageRounds) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		r.ctx = ctx
		r.damage(r.rng.IntN(len(r.nodes)))
		r.some(r.rng.IntN(20))
		for i := range r.nodes {
			r.right(round, i, "its node", func() (*stream.Snapshot, error) { return r.nodes[i].Snapshot(ctx, "orders") })
			r.right(round, i, "a reader", readers[i].Snapshot)
		}
		cancel()
	}
	t.Log(r.next, "records,", r.did)
}

func (r *rotting) some(batches int) { r.next = r.fill("orders", r.next, &r.number, batches) }

// damage does something to files of a node.
func (r *rotting) damage(node int) {
	patterns := []string{"orders/*.seg", "orders/*.seg", "orders/journal.*", ".cluster/log/*", "orders/cursors", "orders/stream.json"}
	stopped := r.rng.IntN(2) == 0
	if stopped {
		patterns = append(patterns, "orders/*.json", "orders/*", "")
		r.stop(node)
		defer r.start(node)
		if r.o.keepEntries > 1000 {
			r.goBack(node)
		}
	}
	pattern := patterns[r.rng.IntN(len(patterns))]
	r.did[fmt.Sprintf("%q, stopped: %v", pattern, stopped)]++
	if pattern == "" {
		r.putBack(node)
		return
	}
	if stopped {
		r.some(r.rng.IntN(40))
	}
	files, err := filepath.Glob(filepath.Join(r.dirs[node], pattern))
	if err != nil || len(files) == 0 {
		r.t.Fatalf("no files %s, %v", pattern, err)
	}
	for range 1 + r.rng.IntN(3) {
		r.flip(files[r.rng.IntN(len(files))])
	}
}

// goBack gives a stopped node the checkpoint that it had when it was last stopped, as if it had been killed before
// it made another one: the log comes again from there.
func (r *rotting) goBack(node int) {
	path := filepath.Join(r.dirs[node], nodeDir, checkpointFile)
	now, err := os.ReadFile(path)
	if was := r.old[node]; err == nil && was != nil && r.rng.IntN(4) > 0 {
		r.did["older checkpoint"]++
		err = os.WriteFile(path, was, 0o640)
	}
	if r.old[node] = now; err != nil {
		r.t.Fatal(err)
	}
}

// putBack gives a stopped node a copy of its stream that was made before it had the newest records.
func (r *rotting) putBack(node int) {
	dir := filepath.Join(r.dirs[node], "orders")
	copied := filepath.Join(r.t.TempDir(), "orders")
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		r.t.Fatal(err)
	}
	r.start(node)
	r.some(r.rng.IntN(40))
	if err := r.nodes[node].Barrier(r.ctx); err != nil {
		r.t.Fatal(err)
	}
	r.stop(node)
	if err := errors.Join(os.RemoveAll(dir), os.Rename(copied, dir)); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rotting) flip(path string) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return // a directory, or gone meanwhile
	}
	defer f.Close()
	s, err := f.Stat()
	if err != nil || s.Size() == 0 {
		return
	}
	at, b := r.rng.Int64N(s.Size()), make([]byte, 1)
	if _, err := f.ReadAt(b, at); err == nil {
		b[0] ^= 1 << r.rng.IntN(8)
		_, _ = f.WriteAt(b, at)
	}
	r.t.Logf("%s: a bit at %d", path, at)
}

// right waits until a view has all records and no other. What was read before a file rotted is trusted for a
// while, and may be wrong.
func (r *rotting) right(round, node int, view string, take func() (*stream.Snapshot, error)) {
	r.t.Helper()
	what := fmt.Sprintf("seed %d, round %d: node %d is right for %s", *damageSeed, round, node, view)
	poll.UntilNil(r.t, what, func() error {
		values, err := valuesOf(take)
		if err != nil {
			r.did["errors while reading"]++
			return err
		}
		for i, v := range values {
			if v != i {
				r.did["wrong for a while in "+view]++
				return fmt.Errorf("record %d is %d", i, v)
			}
		}
		if len(values) != r.next {
			return fmt.Errorf("%d records of %d", len(values), r.next)
		}
		return nil
	})
}

func valuesOf(take func() (*stream.Snapshot, error)) (all []int, err error) {
	snap, err := take()
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	for batch, err := range snap.Range(0, snap.End()) {
		var rows []byte
		if err == nil {
			rows, err = batch.Rows(nil)
		}
		if err != nil {
			return nil, err
		}
		for i := 0; i < len(rows); i += orders.Width() {
			all = append(all, int(binary.LittleEndian.Uint64(rows[i+16:])))
		}
	}
	return all, nil
}

// TestOwnFilesRot: a node doesn't start with a damaged checkpoint, or if it isn't certain who it is.
func TestOwnFilesRot(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	o := Options{Listen: "127.0.0.1:0"}
	n, err := Create(root, o)
	if err == nil {
		err = n.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{identityFile, checkpointFile} {
		path := filepath.Join(root, nodeDir, name)
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for bit := 0; bit < 8*len(b); bit += 37 {
			b[bit/8] ^= 1 << (bit % 8)
			err := os.WriteFile(path, b, 0o640)
			b[bit/8] ^= 1 << (bit % 8)
			if err != nil {
				t.Fatal(err)
			}
			if n, err := Open(root, o); err == nil {
				_ = n.Close()
				t.Fatalf("%s: bit %d of byte %d is nothing to the node", name, bit%8, bit/8)
			}
		}
		if err := os.WriteFile(path, b, 0o640); err != nil {
			t.Fatal(err)
		}
	}
	if n, err = Open(root, o); err != nil {
		t.Fatal(err)
	}
	_ = n.Close()
}
