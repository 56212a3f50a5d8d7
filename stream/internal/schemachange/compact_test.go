package schemachange

import (
	"errors"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func alterSchema(dir string, c schema.Change) error {
	_, err := stream.Alter(dir, stream.Change{Schema: &c}, stream.OpenOptions{})
	return err
}

// latestOf returns what LatestBy finds by the first field in a version of the schema.
func latestOf(t *testing.T, dir string, version int) (all [][3]int64) {
	r, err := stream.OpenReader(dir)
	succeed(t, err)
	s := r.Info().Versions().Version(version).Schema
	r, err = r.WithSchema(s)
	succeed(t, err)
	snap, err := r.Snapshot()
	succeed(t, err)
	latest, err := query.From(snap).LatestBy(t.Context(), query.LatestOptions{Keys: []string{s.Field(0).Name}})
	succeed(t, errors.Join(err, snap.Close(), r.Close()))
	for i := range latest.Len() {
		row := latest.Record(i)
		all = append(all, [3]int64{int64(schema.Seq(row)), s.Int(row, 0), s.Int(row, 1)})
	}
	return all
}

func TestCompactionAcrossSchemaChanges(t *testing.T) {
	longtest.Sequential(t)
	changed, unchanged := compacttest.Create(t), compacttest.Create(t)
	for i, c := range []schema.Change{
		{Add: []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.I16}, Default: 3}}},
		{Widen: []schema.Field{{Name: "key", Kind: schema.I64}, {Name: "qty", Kind: schema.I64}}},
		{Rename: []schema.Rename{{From: "key", To: "id"}, {From: "qty", To: "size"}}},
		{Retire: []string{"fee"}},
	} {
		for step, n := range []int{4 * compacttest.Capacity, compacttest.Capacity, 3 * compacttest.Capacity} {
			if step == 1 {
				succeed(t, alterSchema(changed, c))
			}
			compacttest.Churn(t, changed, n)
			compacttest.Churn(t, unchanged, n)
			got, err := compacttest.Records(t, changed)
			want, wantErr := compacttest.Records(t, unchanged)
			if succeed(t, errors.Join(err, wantErr)); !slices.Equal(got, want) {
				t.Fatalf("change %d, step %d: %d records, want %d", i, step, len(got), len(want))
			}
			newest := map[int64]int64{}
			for _, r := range want {
				newest[r[1]] = r[0]
			}
			want = slices.DeleteFunc(want, func(r [3]int64) bool { return newest[r[1]] != r[0] })
			for _, version := range []int{1, i + 1 + min(step, 1)} {
				if got := latestOf(t, changed, version); !slices.Equal(got, want) {
					t.Fatalf("change %d, version %d: %d keys, want %d", i, version, len(got), len(want))
				}
			}
		}
	}
	for _, name := range []string{"id", "size"} {
		if err := alterSchema(changed, schema.Change{Retire: []string{name}}); !errors.Is(err, stream.ErrOption) {
			t.Errorf("retiring %s: %v", name, err)
		}
	}
}

func TestCompactionKeyCannotOutgrowItsLimit(t *testing.T) {
	dir := t.TempDir()
	s, err := stream.Create(dir, stream.Options{Schema: parseSchema(t, "a:u64", "b:u32", "c:u32"), Capacity: 8,
		Compaction: stream.Compaction{Key: "a,b,c"}})
	succeed(t, err)
	succeed(t, s.Close())
	err = alterSchema(dir, schema.Change{Widen: []schema.Field{{Name: "c", Kind: schema.U64}}})
	if !errors.Is(err, stream.ErrOption) {
		t.Errorf("a key of 20 bytes: %v", err)
	}
}
