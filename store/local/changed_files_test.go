package local_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// A store reads a set's layout and a stream's settings again only if their files have changed.
func TestReaderNoticesChangedSettings(t *testing.T) {
	type order struct {
		TS      int64
		ID      string `ledger:"id,char16"`
		Account uint32
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, dir := t.Context(), t.TempDir()
	open := func() (*store.Store, store.Typed[order]) {
		db, err := local.Open(dir, local.Options{})
		check(err)
		t.Cleanup(func() { check(db.Close()) })
		s, err := store.Ensure[order](ctx, db, "orders", store.Config{Partitions: 2, Key: "account"})
		check(err)
		return db, s
	}
	db, writer := open()
	_, reader := open()
	_, err := reader.Stream().Dictionary(ctx)
	check(err)

	check(writer.Stream().Grow(ctx, 4))
	var want []order
	for i := range 20 {
		want = append(want, order{TS: int64(1 + i), ID: "A", Account: uint32(i)})
	}
	_, err = writer.Append(ctx, want)
	check(err)
	if got, err := reader.Find(ctx, "id", "A"); err != nil || !slices.Equal(got, want) {
		t.Errorf("after the set has grown: got %v, %v; want %v", got, err, want)
	}
	if got := reader.Stream().Partitions(); got != 4 {
		t.Errorf("the reader sees %d partitions, want 4", got)
	}

	_, err = store.Ensure[order](ctx, db, "other", store.Config{Partitions: 4, Key: "account"})
	check(err)
	check(os.Rename(filepath.Join(dir, "orders"), filepath.Join(dir, "old")))
	check(os.Rename(filepath.Join(dir, "other"), filepath.Join(dir, "orders")))
	if _, err := reader.Stream().Dictionary(ctx); !errors.Is(err, stream.ErrStreamChanged) {
		t.Errorf("the dictionary of a replaced set: got %v", err)
	}
	if _, err := reader.Find(ctx, "id", "A"); !errors.Is(err, stream.ErrStreamChanged) {
		t.Errorf("a lookup in a replaced set: got %v", err)
	}
}
