package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host"
	buckets "example.com/ledger/internal/host/tiering"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const lotsPerSegment = 16384 // so that a kept.json needs several pieces

var fillSchema = schematest.Parse("account:u32 sym:u32 side:u8 px:i64 qty:i64")

// createFills creates a stream with two sealed segments of purchases, and ten more.
func (b *bench) createFills() {
	sides := &schema.Meanings{Values: map[string]map[string]string{"side": {"0": "buy", "1": "sell"}}}
	b.onLeader(func(n *Node) error {
		return n.Create(b.ctx, "fills", StreamOptions{Schema: fillSchema, Capacity: lotsPerSegment, Meanings: sides})
	})
	for batch, count := range []int{lotsPerSegment, lotsPerSegment, 10} {
		rows := make([]byte, count*fillSchema.Width())
		for i := range count {
			row, n := rows[i*fillSchema.Width():], int64(batch*lotsPerSegment+i)
			schema.PutTime(row, 1+n)
			for name, value := range map[string]int64{"account": 1, "sym": 1, "px": 100 + n*n*n%(1<<40), "qty": 1} {
				field, _ := fillSchema.Index(name)
				b.ok(fillSchema.PutBits(row, field, value))
			}
		}
		b.append("fills", uint64(batch+1), rows)
	}
	for _, dir := range b.dirs { // only sealed records are ever due
		b.await("the segments are sealed", func() bool {
			segments, _ := filepath.Glob(filepath.Join(dir, "fills", "*.seg")) // the pattern is valid
			return len(segments) == 2
		})
	}
}

// quantityIn returns the one position that a directory shows.
func (b *bench) quantityIn(root string) (string, error) {
	db := store.New(host.New(root, buckets.Buckets{}, host.Options{}))
	defer db.Close()
	fills, err := db.Open(b.ctx, "fills", store.OpenOptions{})
	b.ok(err)
	table, err := fills.Query(b.ctx, "positions", nil)
	if err != nil {
		return "", err
	}
	return table.Rows[0][2], nil
}

func (b *bench) expectAllFills(root string) {
	b.t.Helper()
	quantity, err := b.quantityIn(root)
	b.ok(err)
	b.equal(quantity, fmt.Sprint(2*lotsPerSegment+10))
}

func (b *bench) expectAllFillsOnEachNode() {
	b.t.Helper()
	for i, n := range b.nodes {
		b.await("the node catches up", func() bool { return n.Barrier(b.ctx) == nil })
		b.expectAllFills(b.dirs[i])
	}
}

func (b *bench) dropFillsBelow(end uint64) {
	b.t.Helper()
	b.onLeader(func(n *Node) error {
		_, err := n.Retain(b.ctx, "fills", retention.Policy{BeforeSeq: end}, false, "")
		return err
	})
}

// carryFillsBelow logs the checkpoints, and no drop.
func (b *bench) carryFillsBelow(end uint64) {
	b.onLeader(func(n *Node) error {
		e, l, err := n.find(b.ctx, "fills")
		if err == nil {
			_, err = n.kept.carry(b.ctx, e, l, []stream.Range{{To: stream.Seq(end)}})
		}
		return err
	})
}

func TestLeaderStopsBetweenStateAndDrop(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	b.createFills()
	b.carryFillsBelow(lotsPerSegment)
	err := b.atLeader(func(n *Node) error {
		e, l, err := n.find(b.ctx, "fills")
		if err != nil {
			return err
		}
		return e.keepers.drop(b.ctx, l, state.Dropped{To: 2 * lotsPerSegment, Reason: "test"}, "")
	})
	b.is(err, state.ErrNotCarried)

	stopped := (b.aFollower() + 2) % 3
	b.stop(stopped)
	b.dropFillsBelow(lotsPerSegment)
	for _, dir := range b.dirs { // the log has the file
		b.ok(os.RemoveAll(filepath.Join(dir, "fills", metafile.StateFile)))
	}
	b.dropFillsBelow(2 * lotsPerSegment)
	b.start(stopped)
	b.join()
	b.expectAllFillsOnEachNode()
	if file, err := os.Stat(filepath.Join(b.dirs[3], "fills", metafile.StateFile)); err != nil ||
		file.Size() <= keptPieceBytes || b.hasFile(3, "fills", lotsPerSegment) {
		t.Errorf("the new node has no large state, or has the records: %v, %v", file, err)
	}
}

// A node of release 13 keeps the cluster at its level, and could not read the file.
func TestStateNeedsItsLevel(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(o *Options) { o.level = state.LevelKept })
	b.createFills()
	n := b.leader()
	b.is(n.Keep(b.ctx, "fills", nil, ""), ErrLevel)
	_, err := n.Retain(b.ctx, "fills", retention.Policy{BeforeSeq: lotsPerSegment}, false, "")
	b.is(err, ErrLevel)
	b.expectAllFillsOnEachNode()

	b.ok(n.EraseState(b.ctx, "fills", ""))
	b.dropFillsBelow(lotsPerSegment)
	_, err = b.quantityIn(b.dirs[0])
	b.is(err, stream.ErrDropped)
}

func TestFailedStateStopsTheDropOfACluster(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	b.createFills()
	b.carryFillsBelow(lotsPerSegment)
	obstacle := filepath.Join(b.dirs[0], "fills", metafile.StateFile)
	b.ok(errors.Join(os.Remove(obstacle), os.MkdirAll(filepath.Join(obstacle, "x"), 0o700)))
	n := b.leader()
	dropped, err := n.Retain(b.ctx, "fills", retention.Policy{BeforeSeq: 2 * lotsPerSegment}, false, "")
	if len(dropped) > 0 || !strings.Contains(fmt.Sprint(err), "--no-state") || n.StateErrors("fills") != 1 {
		t.Errorf("dropped %v with %d failures: %v", dropped, n.StateErrors("fills"), err)
	}
	b.ok(os.RemoveAll(obstacle))
	b.dropFillsBelow(2 * lotsPerSegment)
	b.expectAllFillsOnEachNode()
}

// The last ten fills are not sealed when the checkpoint sees them.
func TestStateOutlivesTheExpiryOfACluster(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 3, nil, withTier)
	settings := b.dirBucket()
	b.createFills()
	for _, r := range []TierRequest{{Action: SetTier, Settings: settings.String()}, {Action: UploadTier},
		{Action: ExpireTier, KeepDays: 1}} {
		b.onLeader(func(n *Node) error {
			_, err := n.Tier(b.ctx, "fills", r)
			return err
		})
	}
	root := t.TempDir()
	if restored := b.restore(settings, filepath.Join(root, "fills")); restored.First < 2*lotsPerSegment {
		t.Errorf("the bucket has the records from %d on", restored.First)
	}
	b.expectAllFills(root)
	b.dropFillsBelow(2 * lotsPerSegment)
	b.expectAllFillsOnEachNode()
}

func TestDropOvertakesAStaleBackup(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(o *Options) { o.CheckpointBytes = 1 << 30 })
	b.createFills()
	_, err := BackupWith(b.ctx, b.dirs[0], filepath.Join(t.TempDir(), "first"), BackupOptions{}) // for its checkpoint
	b.ok(err)
	b.dropFillsBelow(lotsPerSegment)
	dest := filepath.Join(t.TempDir(), "backup")
	if _, err = BackupWith(b.ctx, b.dirs[0], dest, BackupOptions{Stale: true}); err != nil {
		b.is(err, errOvertaken)
		_, err = BackupWith(b.ctx, b.dirs[0], dest, BackupOptions{})
	}
	b.ok(err)
	b.expectAllFills(dest)
}
