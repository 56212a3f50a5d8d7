package restart

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// A syncStall holds one sync, after the disk has its data and before the stream announces that.
type syncStall struct {
	armed   atomic.Bool
	stalled chan struct{}
	resumed chan struct{}
	resume  func()
}

func newSyncStall() *syncStall {
	s := &syncStall{stalled: make(chan struct{}), resumed: make(chan struct{})}
	s.resume = sync.OnceFunc(func() { close(s.resumed) })
	return s
}

func (s *syncStall) onSync(time.Duration) {
	if s.armed.Swap(false) {
		close(s.stalled)
		<-s.resumed
	}
}

// stallFourth appends three orders, and returns when a fourth is in its sync. The channel gets that one's outcome.
func (s *syncStall) stallFourth(ctx context.Context, db *store.Store, c store.Config) <-chan error {
	orders := must(store.Ensure[order](ctx, db, "orders", c))
	for id := range uint64(3) {
		must(orders.Append(ctx, []order{{TS: 1, ID: 1 + id, Sym: "A"}}))
	}
	s.armed.Store(true)
	outcome := make(chan error, 1)
	go func() {
		_, err := orders.Append(ctx, []order{{TS: 1, ID: 4, Sym: "A"}})
		outcome <- err
	}()
	<-s.stalled
	return outcome
}

// noControl keeps a writer from making its socket, which cannot be copied.
func noControl(*stream.Stream) (io.Closer, error) { return nil, errors.ErrUnsupported }

func copyLive(t *testing.T, image, live string) {
	t.Helper()
	// The writer is still preparing files in the background, so one that was listed may be gone.
	poll.Until(t, "the directory is copied", func() bool {
		check(t, os.RemoveAll(image))
		return os.CopyFS(image, os.DirFS(live)) == nil
	})
}

// crashed returns a directory as a crash in the sync of the fourth order leaves it.
func crashed(t *testing.T, c store.Config) string {
	t.Helper()
	live, image, stall := t.TempDir(), t.TempDir(), newSyncStall()
	db := must(local.Open(live, local.Options{Stream: stream.OpenOptions{OnSync: stall.onSync, Control: noControl}}))
	outcome := stall.stallFourth(t.Context(), db, c)
	copyLive(t, image, live)
	stall.resume()
	check(t, errors.Join(<-outcome, db.Close()))
	return image
}

func countOrders(t *testing.T, location, name string) int {
	t.Helper()
	db := open(t.Context(), location, nil)
	defer func() { check(t, db.Close()) }()
	var n int
	for batch, err := range must(store.Ensure[order](t.Context(), db, name, store.Config{})).Scan(t.Context(),
		store.ScanRequest{}) {
		n += len(must(batch, err))
	}
	return n
}

func TestCrashedDirectoryIsCopiedWhole(t *testing.T) {
	needMarks(t)
	if n := countOrders(t, crashed(t, store.Config{Capacity: 64, Partitions: 2, Key: "sym"}), "orders"); n != 4 {
		t.Errorf("a set has %d orders, want 4", n)
	}
	root := crashed(t, store.Config{Capacity: 64})
	dir := filepath.Join(root, "orders")
	must(stream.Backup(t.Context(), dir, filepath.Join(root, "backup")))
	must(migrate.Run(t.Context(), dir, filepath.Join(root, "migrated"), migrate.Options{}))
	for _, name := range []string{"orders", "backup", "migrated"} {
		if n := countOrders(t, root, name); n != 4 {
			t.Errorf("%s has %d orders, want 4", name, n)
		}
	}
}

func TestLossIsAGapInEveryCopy(t *testing.T) {
	ctx, live, root := t.Context(), t.TempDir(), t.TempDir()
	db := must(local.Open(live, local.Options{Stream: stream.OpenOptions{Control: noControl}}))
	orders := must(store.Ensure[order](ctx, db, "orders", store.Config{Capacity: 4, Durability: stream.Os}))
	for range 60 {
		must(orders.Append(ctx, []order{{TS: 1, Sym: "A"}}))
	}
	poll.Until(t, "all is sealed", func() bool {
		return len(must(filepath.Glob(filepath.Join(live, "orders", "*.seg")))) == 15
	})
	copyLive(t, root, live)
	check(t, db.Close())
	dir := filepath.Join(root, "orders")
	check(t, os.Truncate(filepath.Join(dir, segment.Name(8)), 0))

	must(stream.Backup(ctx, dir, filepath.Join(root, "backup")))
	must(migrate.Run(ctx, dir, filepath.Join(root, "migrated"), migrate.Options{}))
	want := []stream.DroppedError{{From: 8, To: 12, Reason: "loss"}}
	for _, name := range []string{"orders", "backup", "migrated"} {
		r := must(stream.OpenReader(filepath.Join(root, name)))
		snap := must(r.Snapshot())
		if gaps := snap.Dropped(); snap.End() != 60 || !slices.Equal(gaps, want) {
			t.Errorf("%s ends at %d without %v, want 60 without %v", name, snap.End(), gaps, want)
		}
		check(t, errors.Join(snap.Close(), r.Close()))
	}
}

func TestFirstAppendWarnsOfUnreadRecords(t *testing.T) {
	needMarks(t)
	for _, writesFirst := range []bool{false, true} {
		ctx, root := t.Context(), crashed(t, store.Config{Capacity: 64})
		dir := filepath.Join(root, "orders")
		writer := must(disk.OS().Open(filepath.Join(dir, "cursors")))
		check(t, writer.Mark()) // the reader takes it for a writer that has not synced yet
		var warnings []string
		db := open(ctx, root, func(text string) { warnings = append(warnings, text) })
		orders := must(store.Ensure[order](ctx, db, "orders", store.Config{}))
		if n := len(scan(t, orders, 0)); n != 3 {
			t.Fatalf("beside a writer the scan has %d orders, want 3", n)
		}
		check(t, writer.Close())
		if writesFirst {
			must(db.Open(ctx, "orders", store.OpenOptions{Write: true}))
			scan(t, orders, 3)
		}
		for range 2 {
			must(orders.Append(ctx, []order{{TS: 1, Sym: "A"}}))
		}
		check(t, db.Close())
		warned := len(warnings) == 1 && strings.Contains(warnings[0], "kept the records [3, 4)")
		if writesFirst && len(warnings) > 0 {
			t.Errorf("a program that became the writer is warned: %q", warnings)
		}
		if !writesFirst && !warned {
			t.Errorf("the warnings are %q", warnings)
		}
	}
}

// An old instance appends and stops cleanly, while its successor is already running.
func TestSuccessorIsWarnedOfRecordsThatCameBetween(t *testing.T) {
	for steps, warns := range map[string]bool{
		"read old append":            true,
		"read old write append":      true,
		"read old write read append": false,
		"read old read append":       false,
		"old append":                 false,
		"read append grow append":    false,
	} {
		ctx, root, config := t.Context(), t.TempDir(), store.Config{Capacity: 64, Partitions: 2, Key: "sym"}
		var warnings []string
		db := open(ctx, root, func(text string) { warnings = append(warnings, text) })
		oldInstance := func() {
			old := open(ctx, root, nil)
			must(must(store.Ensure[order](ctx, old, "orders", config)).Append(ctx, []order{{TS: 1, Sym: "A"}}))
			check(t, old.Close())
		}
		oldInstance()
		orders := must(store.Ensure[order](ctx, db, "orders", config))
		for step := range strings.FieldsSeq(steps) {
			switch step {
			case "read":
				for _, err := range orders.Scan(ctx, store.ScanRequest{}) {
					check(t, err)
				}
			case "old":
				oldInstance()
			case "write":
				must(db.Open(ctx, "orders", store.OpenOptions{Write: true}))
			case "grow":
				check(t, orders.Stream().Grow(ctx, 3))
			case "append":
				must(orders.Append(ctx, []order{{TS: 1, Sym: "A"}}))
			}
		}
		check(t, db.Close())
		if warned := strings.Contains(strings.Join(warnings, "\n"), "has not read"); warned != warns {
			t.Errorf("%s: the warnings are %q", steps, warnings)
		}
	}
}

func TestNoWriterStartsOnHalfARestore(t *testing.T) {
	ctx, root := t.Context(), t.TempDir()
	db := open(ctx, root, nil)
	defer func() { check(t, db.Close()) }()
	set := store.Config{Partitions: 2, Key: "sym"}
	plain := must(store.Ensure[order](ctx, db, "plain", store.Config{}))
	must(store.Ensure[order](ctx, db, "set", set))
	work := filepath.Join(root, backup.Restoring)
	check(t, os.Mkdir(work, 0o750))

	options := stream.Options{Schema: plain.Stream().Schema()}
	for door, err := range map[string]error{
		"Ensure":          errorOf(store.Ensure[order](ctx, db, "new", store.Config{})),
		"Ensure of a set": errorOf(store.Ensure[order](ctx, db, "new", set)),
		"Append":          errorOf(plain.Append(ctx, []order{{TS: 1, Sym: "A"}})),
		"Write on a set":  errorOf(db.Open(ctx, "set", store.OpenOptions{Write: true})),
		"stream.Create":   errorOf(stream.Create(filepath.Join(root, "new"), options)),
		"a partition":     errorOf(stream.Open(filepath.Join(root, "set", "001"), stream.OpenOptions{})),
		"a migration": errorOf(migrate.Run(ctx, filepath.Join(root, "plain"), filepath.Join(root, "new"),
			migrate.Options{})),
	} {
		if err == nil || !strings.Contains(err.Error(), "is unfinished") {
			t.Errorf("%s: got %v", door, err)
		}
	}
	if _, err := os.Stat(filepath.Join(root, "new")); err == nil {
		t.Error("a refused stream is in the restore's way")
	}
	check(t, must(stream.Create(filepath.Join(work, "own"), options)).Close())
	check(t, os.RemoveAll(work))
	must(plain.Append(ctx, []order{{TS: 1, Sym: "A"}}))
}

func errorOf[T any](_ T, err error) error { return err }

func TestFirstReadWaitsForReceivedAppends(t *testing.T) {
	stall := newSyncStall()
	location := serve(t, t.TempDir(), stream.OpenOptions{OnSync: stall.onSync})
	t.Cleanup(stall.resume)
	ctx := t.Context()
	killed, successor := open(ctx, location, nil), open(ctx, location, nil)
	defer func() { check(t, successor.Close()) }()
	orders := must(store.Ensure[order](ctx, successor, "orders", store.Config{}))
	life, kill := context.WithCancel(ctx)
	outcome := stall.stallFourth(life, killed, store.Config{})
	kill()
	<-outcome          //nolint:errcheck // only the end of the call matters
	_ = killed.Close() // of a dead client
	time.AfterFunc(50*time.Millisecond, stall.resume)
	if n := len(scan(t, orders, 0)); n != 4 {
		t.Errorf("the first read has %d orders, want 4", n)
	}
}
