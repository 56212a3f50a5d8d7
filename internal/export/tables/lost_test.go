package tables_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/export/parquet"
	"example.com/ledger/internal/export/tables"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/schema"
	"example.com/ledger/tier/bucket"
)

func TestHiddenFileIsCopied(t *testing.T) {
	b, err := bucket.Open("s3://locked/venue", storetest.Server(t))
	check(t, err)
	f := newFixture(t, b)
	f.grow(20)
	// Other options stand for the encoder of another release.
	f.update(tables.Options{Remainder: true, Parquet: parquet.Options{Columns: []string{"seq"}}})
	list, _, _, err := f.tier.Tables(t.Context())
	check(t, err)
	o := f.tier.Objects("parquet")
	check(t, b.Delete(t.Context(), strings.TrimPrefix(o.URL(list[0].Key()), o.Bucket()+"/"), ""))
	f.wantRecords(0)
	if r := f.update(whole); r.Files != 1 {
		t.Errorf("%d files were written, want 1", r.Files)
	}
	f.wantRecords(20)
}

func TestDeletedFirstFileWithDisplacedColumn(t *testing.T) {
	f := newFixture(t, nil, schema.Field{Name: "ts_ns", Kind: schema.U8})
	f.grow(20)
	f.update(remainder)
	list, _, _, err := f.tier.Tables(t.Context())
	check(t, err)
	check(t, f.tier.Objects("parquet").Delete(t.Context(), list[0].Key()))
	f.update(whole)
	f.wantRecords(20)
}

// A follower may apply a name and its records between a run's reads of the dictionary and of the records.
func TestNamesOfTheBucket(t *testing.T) {
	f := newFixture(t, nil)
	path := filepath.Join(f.dir, dictionary.File)
	older, err := os.ReadFile(path)
	check(t, err)
	f.learn("sym", "MSFT")
	f.grow(20)
	check(t, os.WriteFile(path, older, 0o600))
	f.update(remainder)
	f.wantNames("names/sym.parquet", "1=AAPL 2=Zürich 3=MSFT")

	// A damaged dictionary in the bucket does not keep the local names from being published.
	for key := range f.memory.Objects() {
		if strings.Contains(key, "/files/") {
			f.memory.Set(key, []byte("damaged"))
		}
	}
	f.learn("id", "first")
	f.update(whole)
	f.wantNames("names/id.parquet", "1=first")
}

// A racing bucket calls race before the first write of a name file.
type racing struct {
	storetest.Memory
	race func()
}

func (r *racing) Put(ctx context.Context, key string, body bucket.Content, o bucket.PutOptions) error {
	if strings.Contains(key, "/names/") && r.race != nil {
		race := r.race
		r.race = nil
		race()
	}
	return r.Memory.Put(ctx, key, body, o)
}

func TestNamesSurviveConcurrentRun(t *testing.T) {
	b := new(racing)
	f := newFixture(t, b)
	f.grow(3)
	b.race = func() {
		f.learn("sym", "MSFT")
		f.grow(20)
		f.update(remainder)
	}
	f.update(whole)
	f.wantRecords(23)
	f.wantNames("names/sym.parquet", "1=AAPL 2=Zürich 3=MSFT")
}
