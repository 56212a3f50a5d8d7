package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

func TestPortableExportRoundTrip(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	w.write("in.csv", []byte(`ts,sym,id,px,venue_ts,ts_ns
2026-01-01T00:00:00.123456789Z,AAPL,18446744073709551615,-1.00000001,1970-01-01T00:00:00Z,7
2026-01-01T00:00:01.000000001Z,MSFT,0,92233720368.54775807,2026-01-01T00:00:00.000000999Z,8
`))
	w.run("create s --durability os --field sym:u32 --field id:u64 --field px:i64:8 " +
		"--field venue_ts:i64 --field ts_ns:u8")
	w.run("import s in.csv --preset csv --time-column ts --map sym=sym:text")
	w.tierSays(0, "for Spark, export with --portable", "export s -o default.parquet")
	w.run("export s -o s.parquet --portable")
	code, out, errs := command(t, "import", "again", "s.parquet", "--preset", "parquet", "--durability", "os")
	if code != 0 || strings.Contains(out+errs, "venue_ts_ns") {
		t.Errorf("import: exit code %d, or it calls a nanosecond column unused: %s%s", code, out, errs)
	}
	if got, want := w.run("dump again"), w.run("dump s"); got != want || !strings.Contains(got, ".123456789Z") {
		t.Errorf("imported\n%s\nwant\n%s", got, want)
	}
	w.tierSays(2, "applies only to Parquet", "export s -o s.csv --portable")
	w.tierSays(2, "leave out one", "export s -o raw.parquet --portable --raw-values")
}

func TestTierTablesOfSet(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	w.run("create s --field sym:u32 --capacity 2 --durability os --partitions 2 --key sym")
	w.feed(byAppend, "1Z,A", "2Z,B", "3Z,C", "4Z,D", "5Z,E", "6Z,F")
	w.run("seal s")
	w.setTier("s")
	w.run("tier upload s")
	w.tierSays(0, "--remainder writes them", "tier tables s")
	w.tierSays(0, "partition 1: wrote 1 file", "tier tables s --remainder")
	w.tierSays(0, "names/sym.parquet", "tier tables s --remainder")
	for pattern, want := range map[string]int{"bucket/*/parquet/*.parquet": 2, "bucket/*/names/sym.parquet": 1} {
		if found, err := filepath.Glob(pattern); err != nil || len(found) != want {
			t.Errorf("%s: %v, %v, want %d files", pattern, found, err, want)
		}
	}
	w.check(os.RemoveAll("s/000"))
	w.tierSays(1, "partition 1: wrote 0 files", "tier tables s")
}
