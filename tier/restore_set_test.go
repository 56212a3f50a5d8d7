package tier

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// A crashBucket copies a directory before each read, as a process killed there would leave it.
type crashBucket struct {
	bucket.Bucket
	mu      sync.Mutex
	capture func()
}

func (b *crashBucket) Get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.capture()
	return b.Bucket.Get(ctx, key, off, n)
}

// A killed restore leaves no set, and the next one finishes it.
func TestRestoreSetAfterCrash(t *testing.T) {
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := filepath.Join(t.TempDir(), "fills")
	set, err := partition.Create(dir,
		partition.Options{Schema: fills, Capacity: 8, Partitions: 2, Key: "qty"})
	check(nil, err)
	b, err := bucket.Open("file://"+filepath.ToSlash(t.TempDir()), bucket.Options{})
	check(nil, err)
	for i := range 2 { // one segment each, so that nothing writes during a capture
		_, _, err := set.Partition(i).Append(make([]byte, 3*fills.Width()))
		check(nil, errors.Join(err, set.Partition(i).Seal()))
		tr, err := Open(partition.Dir(dir, i), b, Options{})
		check(nil, err)
		check(tr.Upload(t.Context()))
	}
	check(nil, set.Close())
	list, err := Streams(t.Context(), b, Options{})
	check(nil, err)
	dest := t.TempDir()
	var crashed []string
	check(RestoreSet(t.Context(), &crashBucket{Bucket: b, capture: func() {
		crashed = append(crashed, t.TempDir())
		if err := os.CopyFS(crashed[len(crashed)-1], os.DirFS(dest)); err != nil {
			t.Error(err)
		}
	}}, Sets(list)[0], dest, Options{}))
	check(nil, os.Remove(filepath.Join(dest, partition.SettingsFile))) // killed before the last step
	for i, dir := range append(crashed, dest) {
		if _, err := partition.ReadLayout(dir); !errors.Is(err, stream.ErrNotFound) {
			t.Fatalf("crash %d: %v, want no set", i, err)
		}
		check(RestoreSet(t.Context(), b, Sets(list)[0], dir, Options{}))
		r, err := partition.OpenReader(dir)
		check(nil, err)
		snap, err := r.Snapshot()
		check(nil, err)
		count := 0
		for record, err := range snap.Records() {
			check(record, err)
			count++
		}
		check(nil, errors.Join(snap.Close(), r.Close()))
		if count != 6 {
			t.Errorf("crash %d: %d records, want 6", i, count)
		}
	}
}
