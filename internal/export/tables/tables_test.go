package tables_test

import (
	"bytes"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/export/tables"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"github.com/parquet-go/parquet-go"
)

const records = 1000

// newStream makes a sealed stream of fills.
func newStream(t *testing.T) string {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I64, Scale: 4},
		schema.Field{Name: "qty", Kind: schema.U32})
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "fills")
	st, err := stream.Create(dir, stream.Options{Schema: s, Capacity: 64, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	rows := make([]byte, 100*s.Width())
	for at := 0; at < records; at += 100 {
		for i := range 100 {
			rec, n := rows[i*s.Width():], int64(at+i)
			schema.PutTime(rec, n*1e9)
			if err := s.PutInt(rec, 0, 1_000_000+n*7919%50_021); err != nil {
				t.Fatal(err)
			}
			if err := s.PutUint(rec, 1, uint64(1+n*31%997)); err != nil {
				t.Fatal(err)
			}
		}
		if _, _, err := st.Append(rows); err != nil {
			t.Fatal(err)
		}
	}
	if err := st.Seal(); err != nil {
		t.Fatal(err)
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
	return dir
}

// signed is the number in the bytes of a decimal: two's complement, the largest first.
func signed(b []byte) *big.Int {
	n := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0]&0x80 != 0 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return n
}

// TestUpdate: the files have all records of whole ranges, once, and give Ledger's mean price to
// the last digit: read by parquet-go, and by DuckDB where it is installed.
func TestUpdate(t *testing.T) {
	dir := newStream(t)
	m := new(storetest.Memory)
	tr, err := tier.Open(dir, m, tier.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	r, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	o := tables.Options{Records: 256}
	report, err := tables.Update(t.Context(), tr, r, o)
	if err != nil || report.Files != 3 || report.End != 768 {
		t.Fatalf("%+v, %v", report, err)
	}
	if again, err := tables.Update(t.Context(), tr, r, o); err != nil || again.Files != 0 {
		t.Errorf("a second time: %+v, %v", again, err)
	}
	if v, err := tr.Verify(t.Context(), tier.VerifyOptions{Deep: true, Orphans: true}); err != nil ||
		len(v.Problems) > 0 || len(v.Orphans) > 0 {
		t.Errorf("%+v, %v", v, err)
	}
	folder := t.TempDir()
	var notional, volume big.Int
	seen := int64(0)
	for key, body := range m.Objects() {
		if !strings.HasSuffix(key, ".parquet") {
			continue
		}
		if err := os.WriteFile(filepath.Join(folder, filepath.Base(key)), body, 0o640); err != nil {
			t.Fatal(err)
		}
		f, err := parquet.OpenFile(bytes.NewReader(body), int64(len(body)))
		if err != nil {
			t.Fatal(err)
		}
		for _, g := range f.RowGroups() {
			rows := make([]parquet.Row, g.NumRows())
			r := g.Rows()
			if n, err := r.ReadRows(rows); n != len(rows) {
				t.Fatalf("%d rows of %d, %v", n, len(rows), err)
			}
			for _, row := range rows { // seq, ts, ts_ns, px, qty
				qty := big.NewInt(row[4].Int64())
				notional.Add(&notional, new(big.Int).Mul(signed(row[3].ByteArray()), qty))
				volume.Add(&volume, qty)
				seen++
			}
			if err := r.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
	snap, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	res, err := query.From(snap).Seqs(0, 768).Run(t.Context(), query.Notional("px", "qty"), query.Sum("qty"))
	if err != nil {
		t.Fatal(err)
	}
	want := res.At(0, 0).String() + " " + res.At(0, 1).String()
	digits := fmt.Sprintf("%05s", notional.String())
	got := digits[:len(digits)-4] + "." + digits[len(digits)-4:] + " " + volume.String()
	if got != want || seen != 768 {
		t.Errorf("parquet-go reads %d records with notional and volume %s, want %s", seen, got, want)
	}
	t.Run("duckdb", func(t *testing.T) {
		longtest.SlowSequential(t)
		duckdb, err := exec.LookPath("duckdb")
		if err != nil {
			t.Skip("what DuckDB reads isn't compared: it isn't on the PATH")
		}
		out, err := exec.Command(duckdb, "-noheader", "-list", "-separator", " ", "-c",
			"select sum(px*qty), sum(qty) from read_parquet('"+filepath.ToSlash(folder)+"/*.parquet')").CombinedOutput()
		if err != nil || strings.TrimSpace(string(out)) != want {
			t.Errorf("DuckDB reads %s, %v, want %s", out, err, want)
		}
	})
}

func TestRecordsThatComeBackHaveFilesAgain(t *testing.T) {
	for _, grace := range []time.Duration{0, 48 * time.Hour} {
		f := newFixture(t, nil)
		keep := func(days int) {
			settings := tier.Settings{URL: "file:///unused", KeepDays: days}.String()
			_, err := stream.Alter(f.dir, stream.Change{Tier: &settings}, stream.OpenOptions{})
			check(t, err)
		}
		f.grow(256)
		f.update(tables.Options{Records: 64})
		keep(1)
		for range 2 {
			_, err := f.tier.Expire(t.Context(), tier.ExpireOptions{BySettings: true})
			check(t, err)
			f.memory.Tick(grace)
		}
		f.grow(64)
		f.update(tables.Options{Records: 64})
		keep(0)
		f.grow(0)
		if report := f.update(tables.Options{Records: 64}); (report.Files == 0) != (grace == 0) {
			t.Errorf("after %v: %+v", grace, report)
		}
		f.wantRecords(320)
	}
}
