package iceberg

import (
	"errors"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/array"
	icebergio "github.com/apache/iceberg-go/io"
	"github.com/apache/iceberg-go/table"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

var fills = mustSchema()

func mustSchema() *schema.Schema {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I64, Scale: 4},
		schema.Field{Name: "qty", Kind: schema.U32}, schema.Field{Name: "id", Kind: schema.U64},
		schema.Field{Name: "side", Kind: schema.U8})
	if err != nil {
		panic(err)
	}
	return s
}

// grow appends n records to the stream in dir, which is made if it isn't there, and seals them.
func grow(t *testing.T, dir string, n int) {
	t.Helper()
	s, err := stream.Open(dir, stream.OpenOptions{Schema: fills})
	if errors.Is(err, stream.ErrNotFound) {
		s, err = stream.Create(dir, stream.Options{Schema: fills, Capacity: 64, Durability: stream.Os})
	}
	if err != nil {
		t.Fatal(err)
	}
	from := int64(s.Cursors().Appended)
	rows := make([]byte, n*fills.Width())
	for i := range n {
		rec, k := rows[i*fills.Width():], from+int64(i)
		schema.PutTime(rec, 1_790_000_000_000_000_000+k*1e9+k)
		err := errors.Join(fills.PutInt(rec, 0, k*7919%50_021-25_000), fills.PutUint(rec, 1, uint64(1+k*31%997)),
			fills.PutUint(rec, 2, ^uint64(0)-uint64(k)), fills.PutUint(rec, 3, uint64(k%2)))
		if err != nil {
			t.Fatal(err)
		}
	}
	for part := range slices.Chunk(rows, 100*fills.Width()) {
		if _, _, err := s.Append(part); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(s.Seal(), s.Close()); err != nil {
		t.Fatal(err)
	}
}

// upload brings the stream to the bucket, with Parquet files of 256 records.
func upload(t *testing.T, dir string, tr *tier.Tier) {
	t.Helper()
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	r, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if _, err := tables.Update(t.Context(), tr, r, tables.Options{Records: 256}); err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, dir string, b bucket.Bucket, o tier.Options) *tier.Tier {
	t.Helper()
	tr, err := tier.Open(dir, b, o)
	if err != nil {
		t.Fatal(err)
	}
	return tr
}

// ledgerSums returns notional, volume and count of records, as Ledger has them.
func ledgerSums(t *testing.T, dir string, from, to stream.Seq) string {
	t.Helper()
	r, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	snap, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	res, err := query.From(snap).Seqs(from, to).Run(t.Context(), query.Notional("px", "qty"), query.Sum("qty"),
		query.Count())
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%s %s %s", res.At(0, 0), res.At(0, 1), res.At(0, 2))
}

// scanSums returns the same of what a scan of the table finds.
func scanSums(t *testing.T, tbl *table.Table) string {
	t.Helper()
	_, records, err := tbl.Scan(table.WithSelectedFields("px", "qty")).ToArrowRecords(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var notional big.Int
	volume, n := int64(0), 0
	for rec, err := range records {
		if err != nil {
			t.Fatal(err)
		}
		px, qty := rec.Column(0).(*array.Decimal128), rec.Column(1).(*array.Int64)
		for i := range px.Len() {
			x := px.Value(i).BigInt()
			notional.Add(&notional, x.Mul(x, big.NewInt(qty.Value(i))))
			volume += qty.Value(i)
			n++
		}
		rec.Release()
	}
	sign, digits := "", fmt.Sprintf("%05s", new(big.Int).Abs(&notional))
	if notional.Sign() < 0 {
		sign = "-"
	}
	at := len(digits) - 4
	return fmt.Sprintf("%s%s.%s %d %d", sign, digits[:at], digits[at:], volume, n)
}

// planned returns the files that a scan would read, sorted.
func planned(t *testing.T, tbl *table.Table) (urls []string) {
	t.Helper()
	tasks, err := tbl.Scan().PlanFiles(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, task := range tasks {
		urls = append(urls, task.File.FilePath())
	}
	slices.Sort(urls)
	return urls
}

// TestUpdate: the table has the records of the Parquet files, grows with them and lets go of what
// expires. Iceberg's library, which finds the files by itself, and DuckDB on the files that it
// plans have Ledger's sums to the last digit.
func TestUpdate(t *testing.T) {
	home := filepath.ToSlash(t.TempDir())
	b, err := bucket.Open("file:///"+strings.TrimPrefix(home, "/"), bucket.Options{})
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "fills")
	grow(t, dir, 600)
	tr := open(t, dir, b, tier.Options{})
	update := func(added, removed int, first, end stream.Seq) *table.Table {
		t.Helper()
		upload(t, dir, tr)
		for _, files := range []int{added, 0} { // the second time there is nothing to do
			r, err := Update(t.Context(), tr, fills, "fills")
			if err != nil || r.Added != files || r.First != first || r.End != end || files > 0 && r.Removed != removed {
				t.Fatalf("%+v, %v, want %d files more, [%d, %d)", r, err, files, first, end)
			}
			if files == 0 {
				tbl, err := table.NewFromLocation(t.Context(), table.Identifier{"x", "fills"}, r.Metadata,
					icebergio.LoadFSFunc(nil, r.Metadata), nil)
				if err != nil {
					t.Fatal(err)
				}
				if got, want := scanSums(t, tbl), ledgerSums(t, dir, first, end); got != want {
					t.Fatalf("a scan has notional, volume and count %s, want %s", got, want)
				}
				return tbl
			}
		}
		return nil
	}
	update(2, 0, 0, 512)
	grow(t, dir, 600)
	update(2, 0, 0, 1024)
	grow(t, dir, 600)
	if _, err := tr.Expire(t.Context(), tier.ExpireOptions{Before: 1_790_000_000_000_000_000 + 300*1e9}); err != nil {
		t.Fatal(err)
	}
	tbl := update(3, 1, 256, 1792)
	duckdb, err := exec.LookPath("duckdb")
	if err != nil {
		t.Skip("what DuckDB reads isn't compared: it isn't on the PATH")
	}
	list := strings.ReplaceAll(strings.Join(planned(t, tbl), "','"), "file://", "")
	out, err := exec.Command(duckdb, "-noheader", "-list", "-separator", " ", "-c",
		"select sum(px*qty), sum(qty), count(*) from read_parquet(['"+list+"'])").CombinedOutput()
	if want := ledgerSums(t, dir, 256, 1792); err != nil || strings.TrimSpace(string(out)) != want {
		t.Errorf("DuckDB reads %s, %v, want %s", out, err, want)
	}
}

// TestKilled: whoever keeps the table dies at each request in turn, before the request arrives or
// before its answer does. The next one finishes, and no file is there twice, or missing.
func TestKilled(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "fills")
	grow(t, dir, 600)
	for _, fate := range []storetest.Fate{storetest.Lost, storetest.Done} {
		for k := 0; ; k++ {
			if err := os.RemoveAll(filepath.Join(dir, "tier")); err != nil {
				t.Fatal(err)
			}
			m := new(storetest.Memory)
			tr := open(t, dir, m, tier.Options{Patience: -1})
			upload(t, dir, tr)
			begun := m.Requests()
			m.Decide = func(n int, _, _ string) storetest.Fate {
				switch {
				case n < begun+k:
					return storetest.Fine
				case n == begun+k:
					return fate
				}
				return storetest.Lost
			}
			_, err := Update(t.Context(), tr, fills, "fills")
			m.Decide = nil
			if err == nil && m.Requests() <= begun+k {
				if k < 10 {
					t.Fatalf("an update of %d requests", k)
				}
				break
			}
			r, err := Update(t.Context(), tr, fills, "fills")
			if err != nil || r.End != 512 {
				t.Fatalf("after a death at request %d: %+v, %v", k, r, err)
			}
			c := catalogOf(tr)
			tbl, err := c.load(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			list, _, _, err := tr.Tables(t.Context())
			var want []string
			for _, b := range list {
				want = append(want, c.o.URL(b.Key()))
			}
			if got := planned(t, tbl); err != nil || !slices.Equal(got, want) {
				t.Fatalf("after a death at request %d: files %v, want %v, %v", k, got, want, err)
			}
		}
	}
}

// TestOneWriter: of two that append at the same time one succeeds, and a copy of the stream that
// doesn't own the bucket changes nothing.
func TestOneWriter(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "fills")
	grow(t, dir, 600)
	m := new(storetest.Memory)
	tr := open(t, dir, m, tier.Options{})
	upload(t, dir, tr)
	c := catalogOf(tr)
	base, err := c.open(t.Context(), schemaOf(fills, false))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Update(t.Context(), tr, fills, "fills"); err != nil {
		t.Fatal(err)
	}
	late := &draft{c: c, base: base, updates: []table.Update{allowCleanup()}}
	if _, err := late.commit(t.Context()); !errors.Is(err, table.ErrCommitFailed) {
		t.Errorf("on a base that is old: %v, want ErrCommitFailed", err)
	}
	copied := filepath.Join(t.TempDir(), "copy")
	if _, err := stream.Backup(t.Context(), dir, copied); err != nil {
		t.Fatal(err)
	}
	grow(t, dir, 600)
	upload(t, dir, tr)
	if _, err := Update(t.Context(), open(t, copied, m, tier.Options{}), fills, "fills"); !errors.Is(err, tier.ErrFenced) {
		t.Errorf("another copy: %v, want ErrFenced", err)
	}
}
