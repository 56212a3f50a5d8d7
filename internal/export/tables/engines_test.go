package tables_test

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/export/parquet"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/tier/bucket"
)

const engineRecords = 300

// engineFiles returns a portable export, the folder of an archive, and its file of symbol names.
func engineFiles(t *testing.T) (export, folder, names string) {
	b, err := bucket.Open("file:///"+strings.TrimPrefix(filepath.ToSlash(t.TempDir()), "/"), bucket.Options{})
	check(t, err)
	f := newFixture(t, b)
	f.grow(engineRecords / 2)
	f.update(remainder)
	f.grow(engineRecords / 2)
	folder = strings.TrimPrefix(f.update(remainder).Folder, "file://")
	d, err := dictionarytest.Open(f.dir)
	check(t, err)
	export = filepath.Join(t.TempDir(), "fills.parquet")
	check(t, os.WriteFile(export, f.export(parquet.Options{Portable: true, Texts: d.Texts()}), 0o600))
	return export, folder, filepath.Join(folder, "..", "names", "sym.parquet")
}

// wantRows runs an engine that prints every record twice: from the export, and from the archive.
func wantRows(t *testing.T, cmd *exec.Cmd) {
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = t.TempDir(), &stderr
	out, err := cmd.Output()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(lines) != 2*engineRecords {
		t.Fatalf("%d lines, %v: %s", len(lines), err, &stderr)
	}
	for i, got := range lines {
		n := int64(i % engineRecords)
		px := uint64(math.MaxInt64) + 1 - uint64(n)
		want := fmt.Sprintf("%d %d %d %s -%d.%04d %d -1 %d", n, timeOf(n)/1000, timeOf(n),
			[]string{"0", "AAPL", "Zürich", "3"}[n%4], px/1e4, px%1e4, math.MaxUint64-uint64(n), -1-n)
		if got != want {
			t.Fatalf("line %d is %s, want %s", i, got, want)
		}
	}
}

// engineQueries returns the two queries for an engine's function for microseconds and its table names.
func engineQueries(micros, export, folder, names string) []string {
	const query = "select concat_ws(' ', seq, %[1]s(ts), ts_ns, %s, px, id, %[1]s(venue_ts), venue_ts_ns) " +
		"from %[3]s order by seq"
	return []string{fmt.Sprintf(query, micros, "sym", export), fmt.Sprintf(query, micros,
		"coalesce(sym_name, cast(sym as string))", folder+" left join "+names+" using (sym)")}
}

func TestDuckDBReadsTimesAndNames(t *testing.T) {
	longtest.SlowSequential(t)
	duckdb, err := exec.LookPath("duckdb")
	if err != nil {
		t.Skip("duckdb is not on the PATH")
	}
	export, folder, names := engineFiles(t)
	queries := engineQueries("epoch_us", "'"+export+"'", "'"+folder+"/*.parquet'", "'"+names+"'")
	wantRows(t, exec.CommandContext(t.Context(), duckdb, "-noheader", "-list", "-c",
		"set autoinstall_known_extensions = false; "+strings.Join(queries, "; ")))
}

const sparkScript = `
import sys
from pyspark.sql import SparkSession
spark = SparkSession.builder.master("local[1]").config(map={
    "spark.ui.enabled": "false", "spark.driver.host": "127.0.0.1", "spark.driver.bindAddress": "127.0.0.1",
    "spark.sql.shuffle.partitions": "1"}).getOrCreate()
for query in sys.argv[1:]:
    for row in spark.sql(query).collect():
        print(row[0])
spark.stop()
`

func TestSparkReadsTimesAndNames(t *testing.T) {
	longtest.SlowSequential(t)
	python := os.Getenv("LEDGER_SPARK_PYTHON")
	if python == "" {
		t.Skip("set LEDGER_SPARK_PYTHON to a Python with pyspark, or run make test-spark")
	}
	export, folder, names := engineFiles(t)
	table := func(path string) string { return "parquet.`" + path + "`" }
	queries := engineQueries("unix_micros", table(export), table(folder), table(names))
	cmd := exec.CommandContext(t.Context(), python, append([]string{"-c", sparkScript}, queries...)...)
	cmd.Env = append(os.Environ(), "SPARK_LOCAL_IP=127.0.0.1", "PYSPARK_PYTHON="+python, "PYTHONUTF8=1")
	wantRows(t, cmd)
}
