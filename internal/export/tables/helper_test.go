package tables_test

import (
	"bytes"
	"errors"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
	"github.com/parquet-go/parquet-go"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A fixture is a stream of fills with a bucket. Record n has the symbol code n%4, of which 1 and 2 have names.
type fixture struct {
	*testing.T
	dir    string
	schema *schema.Schema
	memory *storetest.Memory // nil with another bucket
	tier   *tier.Tier
}

func timeOf(n int64) int64 { return 1_790_000_000_123_456_789 + n*1_000_000_001 }

// newFixture uses a bucket in memory if b is nil.
func newFixture(t *testing.T, b bucket.Bucket, more ...schema.Field) *fixture {
	s, err := schema.New(schema.Nanosecond, append([]schema.Field{{Name: "sym", Kind: schema.U32},
		{Name: "px", Kind: schema.I64, Scale: 4}, {Name: "id", Kind: schema.U64},
		{Name: "venue_ts", Kind: schema.I64}}, more...)...)
	check(t, err)
	f := &fixture{T: t, dir: filepath.Join(t.TempDir(), "fills"), schema: s}
	st, err := stream.Create(f.dir, stream.Options{Schema: s, Capacity: 64, Durability: stream.Os})
	check(t, err)
	check(t, st.Close())
	f.learn("sym", "AAPL", "Zürich")
	if b == nil {
		f.memory = new(storetest.Memory)
		b = f.memory
	}
	f.tier, err = tier.Open(f.dir, b, tier.Options{Patience: -1})
	check(t, err)
	return f
}

func (f *fixture) learn(field string, names ...string) {
	d, err := dictionarytest.Open(f.dir)
	check(f.T, err)
	for _, name := range names {
		_, err := d.Learn(f.dir, field, name)
		check(f.T, err)
	}
}

// grow appends, seals and uploads n records.
func (f *fixture) grow(n int) {
	st, err := stream.Open(f.dir, stream.OpenOptions{Schema: f.schema})
	check(f.T, err)
	for s := f.schema; n > 0; n-- {
		rec, k := make([]byte, s.Width()), int64(st.Cursors().Appended)
		schema.PutTime(rec, timeOf(k))
		check(f.T, errors.Join(s.PutUint(rec, 0, uint64(k%4)), s.PutInt(rec, 1, math.MinInt64+k),
			s.PutUint(rec, 2, math.MaxUint64-uint64(k)), s.PutInt(rec, 3, -1-k)))
		_, _, err := st.Append(rec)
		check(f.T, err)
	}
	check(f.T, errors.Join(st.Seal(), st.Close()))
	_, err = f.tier.Upload(f.Context())
	check(f.T, err)
}

// try runs Update with a reader that has no Remote.
func (f *fixture) try(o tables.Options) (tables.StreamResult, error) {
	r, err := stream.OpenReader(f.dir)
	check(f.T, err)
	defer r.Close()
	result, err := tables.Of(f.tier, r).Update(f.Context(), o)
	return result.Streams[0], err
}

func (f *fixture) update(o tables.Options) tables.StreamResult {
	f.Helper()
	report, err := f.try(o)
	check(f.T, err)
	return report
}

// read returns the column names and all rows of the files whose keys start with part, as an engine would find them.
func (f *fixture) read(part string) (columns []string, rows []parquet.Row) {
	f.Helper()
	o := f.tier.Objects("any")
	keys, err := o.List(f.Context(), part)
	check(f.T, err)
	for _, key := range keys {
		b, err := o.Get(f.Context(), key, 0, 1<<20)
		check(f.T, err)
		r := parquet.NewReader(bytes.NewReader(b))
		var names []string
		for _, field := range r.Schema().Fields() {
			names = append(names, field.Name())
		}
		if columns != nil && !slices.Equal(names, columns) {
			f.Errorf("%s has the columns %v, another file %v", key, names, columns)
		}
		columns = names
		for range r.NumRows() {
			row := make([]parquet.Row, 1)
			if n, err := r.ReadRows(row); n != 1 {
				f.Fatal(key, err)
			}
			rows = append(rows, row[0].Clone())
		}
		check(f.T, r.Close())
	}
	return columns, rows
}

// wantRecords requires that the folder has each record below end once.
func (f *fixture) wantRecords(end int) {
	f.Helper()
	_, rows := f.read("parquet/")
	for i, row := range rows {
		if row[0].Int64() != int64(i) {
			f.Fatalf("row %d is record %d", i, row[0].Int64())
		}
	}
	if len(rows) != end {
		f.Fatalf("the folder has %d rows, want %d", len(rows), end)
	}
}

func (f *fixture) wantColumns(part, want string) {
	f.Helper()
	if columns, _ := f.read(part); strings.Join(columns, " ") != want {
		f.Errorf("%s has the columns %v, want %s", part, columns, want)
	}
}
