package store_test

import (
	"fmt"
	"slices"
	"testing"

	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

// An ID is in some partitions, and there in sealed and unsealed records, and in several steps of a scan.
func TestFindInASetContinuesAfterTheFirstRecords(t *testing.T) {
	type order struct {
		TS      int64
		ID      string `ledger:"id,char16"`
		Account uint32
	}
	db, err := local.Open(t.TempDir(), local.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	s, err := store.Ensure[order](t.Context(), db, "orders", store.Config{Partitions: 4, Key: "account", Capacity: 4096})
	if err != nil {
		t.Fatal(err)
	}
	var all []order
	for i := range 30_000 {
		all = append(all, order{TS: int64(1 + i), ID: fmt.Sprint("O", i%2999), Account: uint32(i % 2999 % 7 * (i % 2))})
	}
	for batch := range slices.Chunk(all, 3000) {
		if _, err := s.Append(t.Context(), batch); err != nil {
			t.Fatal(err)
		}
	}
	for n := 0; n < 3100; n += 101 {
		id := fmt.Sprint("O", n)
		want := slices.DeleteFunc(slices.Clone(all), func(o order) bool { return o.ID != id })
		if got, err := s.Find(t.Context(), "id", id); err != nil || !slices.Equal(got, want) {
			t.Fatalf("%s: got %v, %v; want %v", id, got, err, want)
		}
	}
}
