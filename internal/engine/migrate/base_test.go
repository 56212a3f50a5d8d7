package migrate_test

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

func TestMigrateCompactedStream(t *testing.T) {
	dir, dest := compacttest.Create(t), filepath.Join(t.TempDir(), "new")
	_, err := stream.Alter(dir, stream.Change{Schema: &schema.Change{Rename: []schema.Rename{{From: "qty", To: "size"}}}},
		stream.OpenOptions{})
	compacttest.Check(t, err)
	to, err := schema.New(0, schema.Field{Name: "id", Kind: schema.U16}, schema.Field{Name: "size", Kind: schema.I64})
	compacttest.Check(t, err)
	o := migrate.Options{Schema: to, Renamed: map[string]string{"id": "key"}, Capacity: 100}
	for _, n := range []int{300, 3000, 700} { // the first run finds no base, and later ones replace it
		compacttest.Churn(t, dir, n)
		report, err := migrate.Run(t.Context(), dir, dest, o)
		compacttest.Check(t, err)
		want, wantErr := compacttest.Records(t, dir)
		got, gotErr := compacttest.Records(t, dest)
		checked, err := verify.Stream(t.Context(), dest)
		compacttest.Check(t, errors.Join(wantErr, gotErr, err))
		if c := report.Info.Compaction; !slices.Equal(got, want) || !checked.OK || len(checked.Notes) > 0 ||
			c.Key != "id" || c.Tombstone != "size == 0" {
			t.Fatalf("%d records of %d, %+v, %+v", len(got), len(want), c, checked)
		}
	}
	if base := compacttest.Churn(t, dest, 500); base.Horizon < 4000 || base.Records > 1500 {
		t.Errorf("the new stream's next base: %+v", base)
	}
	o.Renamed = nil // the key would be 0 in every record
	if _, err := migrate.Run(t.Context(), dir, filepath.Join(t.TempDir(), "x"), o); !errors.Is(err, stream.ErrOption) {
		t.Errorf("without the key: %v", err)
	}
}
