package iceberg

import (
	"errors"
	"strings"
	"testing"

	"example.com/ledger/tier"
)

// deleteAll deletes the objects below prefix whose keys end with suffix.
func deleteAll(t *testing.T, o *tier.Objects, prefix, suffix string) {
	keys, err := o.List(t.Context(), prefix)
	check(t, err)
	for _, key := range keys {
		if strings.HasSuffix(key, suffix) {
			check(t, o.Delete(t.Context(), key))
		}
	}
}

func TestMissingManifests(t *testing.T) {
	f := newFixture(t)
	deleteAll(t, f.mirror.c.o, folder, ".avro")
	if _, err := f.mirror.update(t.Context()); !errors.Is(err, ErrChanged) {
		t.Errorf("got %v, want ErrChanged", err)
	}
	f.mirror.rebuild = true
	f.update()
	f.mirror.rebuild, f.mirror.keep = false, 0 // the damaged snapshots expire
	f.grow()
	f.update()
	f.wantRecords(0, 768)
}

func TestTableOfNamesIsRepaired(t *testing.T) {
	a := growSet(t, newSet(t, fileBucket(t)), "sell")
	_, err := UpdateArchive(t.Context(), a, Options{})
	check(t, err)
	c := &catalog{o: a.Objects("names"), folder: "names/side"}
	for _, suffix := range []string{".parquet", "-m1.avro", ".avro"} {
		deleteAll(t, c.o, c.folder+"/", suffix)
		_, err := UpdateArchive(t.Context(), a, Options{})
		check(t, err)
		tbl, err := c.load(t.Context())
		check(t, err)
		all, err := tbl.Scan().ToArrowTable(t.Context())
		check(t, err)
		if all.NumRows() != 1 {
			t.Errorf("after the loss of *%s: %d names, want 1", suffix, all.NumRows())
		}
		all.Release()
	}
}
