package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	checker "example.com/ledger/verify"
)

// byValue compacts orders by their only field. Values below 3 are tombstones, and expire with the next pass.
var byValue = stream.Compaction{Key: "n", Tombstone: "n < 3", TombstoneLifetime: time.Nanosecond, Manual: true}

// A churn appends batches of few different values.
type churn struct {
	*bench
	batches uint64
}

func newChurn(t *testing.T, c stream.Compaction) *churn {
	b := newSteadyBench(t)
	b.ok(b.leader().Create(b.ctx, "state", StreamOptions{Schema: orders, Capacity: 16, Compaction: c}))
	return &churn{bench: b}
}

func (c *churn) append(batches int) {
	for range batches {
		c.batches++
		c.bench.append("state", c.batches, records(int(c.batches*7%40), 10))
	}
}

func (c *churn) compact() (base stream.Base) {
	c.onLeader(func(n *Node) error {
		reports, err := n.Compact(c.ctx, "state")
		if err == nil {
			base = reports[0].Base
		}
		return err
	})
	return base
}

// files returns a node's segments, base files and drops.json.
func (c *churn) files(i int) map[string]string {
	files := map[string]string{}
	for _, pattern := range []string{"*.seg", "*.base", "drops.json"} {
		paths, err := filepath.Glob(filepath.Join(c.dirs[i], "state", pattern))
		c.ok(err)
		for _, path := range paths {
			content, _ := os.ReadFile(path) // one that has just been unlinked differs, and is read again
			files[filepath.Base(path)] = string(content)
		}
	}
	return files
}

// awaitIdentical waits until all nodes have the same bytes, and checks that every live value is among them.
func (c *churn) awaitIdentical() {
	c.t.Helper()
	for _, n := range c.nodes {
		c.ok(n.Barrier(c.ctx))
	}
	c.await("identical replicas", func() bool {
		want := c.files(0)
		for i := range c.nodes {
			if !maps.Equal(c.files(i), want) {
				return false
			}
		}
		return want["drops.json"] != ""
	})
	c.checkLive()
}

// checkLive checks that each node has the newest record of every live value.
func (c *churn) checkLive() {
	c.t.Helper()
	want := map[uint64]uint64{}
	for seq := range 10 * c.batches {
		if value := (seq/10+1)*7%40 + seq%10; value >= 3 {
			want[value] = seq
		}
	}
	for i, n := range c.nodes {
		snap, err := n.Snapshot(c.ctx, "state")
		c.ok(err)
		got := map[uint64]uint64{}
		for b, err := range snap.Range(snap.First(), snap.End()) {
			c.ok(err)
			rows, err := b.Rows(nil)
			c.ok(err)
			for row := range slices.Chunk(rows, orders.Width()) {
				if value := binary.LittleEndian.Uint64(row[16:]); value >= 3 {
					got[value] = binary.LittleEndian.Uint64(row)
				}
			}
		}
		if c.ok(snap.Close()); !maps.Equal(got, want) {
			c.t.Errorf("node %d has %v, want %v", i, got, want)
		}
	}
}

func TestCompactedReplicasAreIdentical(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	c := newChurn(t, byValue)
	c.append(12)
	c.equal(c.compact().Horizon, stream.Seq(96))
	c.awaitIdentical()

	down := c.aFollower() // it finds the passes in the log
	c.stop(down)
	c.append(3)
	if base := c.compact(); base.Purge == 0 {
		t.Errorf("no tombstone expired: %+v", base)
	}
	c.start(down)
	c.awaitIdentical()

	down = c.aFollower() // the log no longer has them
	c.stop(down)
	for gone := c.leader().Status().Last; c.leader().firstIndex() <= gone+1; {
		c.append(10)
		c.compact()
	}
	c.start(down)
	c.join()
	c.awaitIdentical()

	c.ok(c.leader().Transfer(c.ctx, 0))
	c.append(5)
	c.compact()
	c.awaitIdentical()
}

func TestClusterCompactsInTheBackground(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	settings := byValue
	settings.Manual = false
	c := newChurn(t, settings)
	c.append(12)
	c.awaitIdentical()
}

func TestCorruptBaseIsFetchedAgain(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	c := newChurn(t, byValue)
	c.append(12)
	c.compact()
	c.awaitIdentical()
	for _, offset := range []int{3, 120} { // the header, which Open reads, and a row, which the next pass reads
		i := c.aFollower()
		c.stop(i)
		paths, err := filepath.Glob(filepath.Join(c.dirs[i], "state", "*.base"))
		c.ok(err)
		content, err := os.ReadFile(paths[0])
		c.ok(err)
		content[offset] ^= 1
		c.ok(os.WriteFile(paths[0], content, 0o600))
		c.start(i)
		c.append(4)
		c.compact()
		c.awaitIdentical()
	}
}

func TestClusterCompactionRefusals(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	c := newChurn(t, byValue)
	n, o := c.leader(), StreamOptions{Schema: orders, Compaction: byValue}
	c.is(n.SetRetention(c.ctx, "state", retention.Policy{KeepRecords: 1}, ""), stream.ErrOption)
	c.is(tierAPI.SetTier(c.ctx, n, "state", c.dirBucket().String()), stream.ErrOption)
	c.is(n.CreatePartitions(c.ctx, "set", o, 2, ""), stream.ErrOption)
	c.ok(n.CreatePartitions(c.ctx, "set", o, 2, "n"))
	c.is(n.Grow(c.ctx, "set", 3, ""), stream.ErrOption)
	c.ok(n.Create(c.ctx, "plain", StreamOptions{Schema: orders}))
	_, err := n.Compact(c.ctx, "plain")
	c.is(err, stream.ErrNotCompacted)
}

func TestAdoptCompactedStream(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	s, err := stream.Create(filepath.Join(root, "state"), stream.Options{Schema: orders, Capacity: 16,
		Compaction: byValue})
	for i := 0; err == nil && i < 6; i++ {
		_, _, err = s.Append(records(i, 10))
	}
	if err != nil {
		t.Fatal(err)
	}
	report, err := s.Compact(t.Context())
	adopted := &state.State{Level: state.LevelMax}
	if err := errors.Join(err, s.Close(), adopt(disk.OS(), root, adopted)); err != nil {
		t.Fatal(err)
	}
	if st := adopted.Stream("state"); st.Compaction != byValue || st.First != 0 ||
		st.Passes.Base.Horizon != uint64(report.Base.Horizon) {
		t.Errorf("adopted %+v after %+v", st, report)
	}
}

func TestCompactionAcrossASchemaChange(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	c := newChurn(t, byValue)
	c.append(6)
	c.compact()
	down := c.aFollower()
	c.stop(down)
	c.is(c.leader().AlterSchema(c.ctx, "state", schema.Change{Retire: []string{"n"}}), stream.ErrOption)
	c.ok(c.leader().AlterSchema(c.ctx, "state", schema.Change{Rename: []schema.Rename{{From: "n", To: "value"}}}))
	c.append(6)
	c.compact()
	c.start(down)
	c.join()
	c.awaitIdentical()
}

func TestBackupOfACompactedReplica(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	c, dest := newChurn(t, byValue), filepath.Join(t.TempDir(), "copy")
	for range 2 {
		c.append(6)
		base := c.compact()
		c.awaitIdentical()
		_, err := backUp(c.ctx, c.dirs[0], dest)
		c.ok(err)
		report, err := checker.Stream(c.ctx, filepath.Join(dest, "state"))
		if c.ok(err); !report.OK || report.Records != 10*c.batches-base.Removed() {
			t.Errorf("%+v after %+v", report, base)
		}
	}
}

func TestBackupOfAnOvertakenCheckpoint(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	c, dest := newChurn(t, byValue), filepath.Join(t.TempDir(), "copy")
	c.append(3)
	c.ok(c.nodes[0].Barrier(c.ctx))
	c.ok(c.nodes[0].backups.checkpointNow(c.ctx))
	old, err := readCheckpoint(disk.OS(), c.dirs[0])
	c.ok(err)
	c.append(9)
	c.compact()
	c.awaitIdentical()
	_, err = backupSource{root: c.dirs[0], state: old}.copyTo(c.ctx, disk.OS(), dest, identity{Node: 1})
	c.is(err, errOvertaken)
	c.ok(checkFinished(disk.OS(), dest))
}

// All nodes lose power at the nth change that one of them makes to a base file, drops.json or a replaced segment.
func TestPowerCutsDuringAPass(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	rng := rand.New(rand.NewPCG(3, 34))
	c := &churn{bench: newBenchOn(t, 3, []*sim.Disk{sim.New(), sim.New(), sim.New()})}
	c.ok(c.leader().Create(c.ctx, "state", StreamOptions{Schema: orders, Capacity: 16, Compaction: byValue}))
	for n := int32(1); n < 40; n += longtest.Short[int32](15, 5) {
		c.append(5)
		var changes atomic.Int32
		disks, leader := slices.Clone(c.disks), c.leader()
		ctx, cancel := context.WithCancel(c.ctx)
		cut := func() {
			for _, d := range disks {
				d.Crash()
			}
			cancel()
		}
		for _, d := range disks {
			d.SetHook(func(op sim.Op) error {
				ofPass := strings.Contains(op.Path, ".base") || strings.Contains(op.Path, "drops.json") ||
					op.Kind == sim.OpRemove && strings.HasSuffix(op.Path, ".seg")
				if ofPass && op.Kind.Changes() && changes.Add(1) == n {
					cut()
				}
				return nil
			})
		}
		_, _ = leader.Compact(ctx, "state") // the cut may interrupt it
		cut()
		for i, node := range c.nodes {
			_ = node.Close() // its disk is gone
			c.disks[i] = disks[i].CutRandom(rng, rng.Float64())
			c.start(i)
		}
		base := c.compact()
		for i, node := range c.nodes {
			c.ok(node.Barrier(c.ctx))
			_, st, err := node.open(c.ctx, "state")
			c.ok(err)
			if got, _, err := compactedPart(st); err != nil || got.Horizon != base.Horizon || got.Horizon == 0 {
				t.Fatalf("change %d: node %d has %+v, want %+v: %v", n, i, got, base, err)
			}
		}
		c.checkLive()
	}
}
