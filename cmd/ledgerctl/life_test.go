//go:build unix

package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/tier/bucket"
)

var life = flag.Bool("life", false, "run TestLifeOfAJournal; see make demo-archive")

const (
	lifeBucket = "s3://locked/venue"
	lateOrders = 500 // are acknowledged just before the nodes are destroyed
)

func say(format string, args ...any) { fmt.Printf("== "+format+"\n", args...) }

// TestLifeOfAJournal follows a trading day from a cluster into a locked bucket, through the loss of
// every node, to an audit with other engines.
func TestLifeOfAJournal(t *testing.T) {
	if !*life {
		t.Skip("run make demo-archive")
	}
	for _, program := range []string{"minio", "duckdb"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Fatalf("%v; conda-forge has minio-server, duckdb-cli and pyspark", err)
		}
	}
	processTimeout = 8 * time.Minute
	s3 := storetest.Server(t)
	where := []string{"--endpoint", s3.Endpoint, "--region", s3.Region, "--path-style"}
	orders, fills := tradingDay(t)
	want := totalsOf(t, fills)

	say("Three nodes, and a MinIO bucket with versioning and object lock.")
	v := newVenue(t, t.TempDir())
	v.ctl("", "create", v.url("orders"), "--capacity", "16384", "--keep-records", "1",
		"--field", "px:i32:2", "--field", "qty:i32", "--field", "order:u32", "--field", "sym:u16")
	v.ctl("", "create", v.url("fills"), "--capacity", "4096", "--keep-records", "1", "--partitions", "2", "--key", "sym",
		"--field", "px:i32:2", "--field", "qty:i32", "--field", "sym:u16")
	for _, name := range []string{"orders", "fills"} {
		v.ctl("", "stat", "ledger://"+v.wires[2]+"/"+name, "--max-staleness", "0") // the follower has it then
		v.ctl("", append([]string{"tier", "set", v.dir(2, name), lifeBucket, "--tail-every", "5s",
			"--lock", "compliance", "--lock-days", "1"}, where...)...)
	}

	say("The day: %d orders and %d fills.", len(orders)-1, len(fills)-1)
	early := orders[:len(orders)-lateOrders]
	v.trade(map[string][]string{"orders": early, "fills": fills})
	poll.Until(v.t, "old segments leave every disk", func() bool {
		files, _ := filepath.Glob(filepath.Join(v.root, "*", "*", "*.seg"))
		more, _ := filepath.Glob(filepath.Join(v.root, "*", "*", "*", "*.seg"))
		return len(files)+len(more) == 0
	})
	say("Every sealed segment has left the disks. Each node still answers for the whole day.")
	for _, address := range v.wires {
		agree(t, "the node at "+address, v.totals("ledger://"+address+"/fills"), want)
	}
	poll.Until(v.t, "the newest records are in the bucket", func() bool {
		return v.recoveryPoint("fills") == len(fills)-1 && v.recoveryPoint("orders") == len(early)-1
	})

	v.append("orders", orders[0], orders[len(early):])
	for i := range v.nodes {
		v.kill(i)
	}
	stated := v.recoveryPoint("orders")
	if err := os.RemoveAll(v.root); err != nil {
		t.Fatal(err)
	}
	say("All three nodes are destroyed. %d orders were acknowledged; the recovery point is %d.", len(orders)-1, stated)

	root := t.TempDir()
	v.ctl("", append([]string{"tier", "restore", lifeBucket, filepath.Join(root, "0")}, where...)...)
	v = newVenue(t, root)
	agree(t, "the restored orders", v.orders(), orders[:1+stated])
	say("A new cluster has exactly the orders below that point. It adopts the bucket, and the rest is sent again.")
	v.append("orders", orders[0], orders[1+stated:])
	for _, name := range []string{"orders", "fills"} {
		v.ctl("", "tier", "adopt", v.dir(1, name), "--yes")
		v.ctl("", "seal", v.url(name))
		v.ctl("", "tier", "upload", v.dir(1, name))
		v.ctl("", "tier", "verify", v.dir(1, name), "--deep")
	}
	agree(t, "all orders", v.orders(), orders)

	say("Volume and notional by symbol:\n%s", strings.Join(want, "\n"))
	agree(t, "Ledger", v.totals(v.url("fills")), want)
	say("Ledger agrees.")
	v.ctl("", "tier", "tables", v.dir(0, "fills"), "--remainder")
	audit(t, downloadTables(t, s3), want)
}

// tradingDay returns the CSV lines of examples/exchange's day, with names for its symbols.
func tradingDay(t *testing.T) (orders, fills []string) {
	dir := filepath.Join(t.TempDir(), "day")
	cmd := exec.CommandContext(t.Context(), "go", "run", "../../examples/exchange", "--dir", dir, "--keep", "0", "-q")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	dump := func(name, columns string) []string {
		lines := linesOf(run(t, "dump", filepath.Join(dir, name), "--columns", columns))
		for i, line := range lines[1:] {
			last := len(line) - 1
			lines[i+1] = line[:last] + strings.Fields("ALDR BRCH CEDR ELM FIR HAZL LRCH OAK")[line[last]-'0']
		}
		return lines
	}
	return dump("orders", "ts,px,qty,order,sym"), dump("fills", "ts,px,qty,sym")
}

func linesOf(text string) []string { return strings.Split(strings.TrimSpace(text), "\n") }

// totalsOf adds up volume and notional from the input, without Ledger.
func totalsOf(t *testing.T, fills []string) (rows []string) {
	volume, cents := map[string]int{}, map[string]int{}
	for _, line := range fills[1:] {
		f := strings.Split(line, ",")
		px, qty := number(t, strings.Replace(f[1], ".", "", 1)), number(t, f[2])
		volume[f[3]] += qty
		cents[f[3]] += px * qty
	}
	for _, sym := range slices.Sorted(maps.Keys(volume)) {
		rows = append(rows, fmt.Sprintf("%s,%d,%d.%02d", sym, volume[sym], cents[sym]/100, cents[sym]%100))
	}
	return rows
}

func number(t *testing.T, text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func agree(t *testing.T, who string, got, want []string) {
	t.Helper()
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("%s: row %d is %s, want %s", who, i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("%s: %d rows, want %d", who, len(got), len(want))
	}
}

// downloadTables copies the Parquet objects to a directory, because neither engine reads S3 without
// an extension. It returns the directory, which has the folders "parquet" and "names".
func downloadTables(t *testing.T, o bucket.Options) string {
	b, err := bucket.Open(lifeBucket, o)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for x, err := range b.List(t.Context(), "") {
		if err == nil && filepath.Ext(x.Key) != ".parquet" {
			continue
		}
		var body []byte
		path := filepath.Join(dir, filepath.Base(filepath.Dir(x.Key)), filepath.Base(x.Key))
		if err == nil {
			body, err = b.Get(t.Context(), x.Key, 0, x.Size)
		}
		if err == nil {
			err = os.MkdirAll(filepath.Dir(path), 0o750)
		}
		if err == nil {
			err = os.WriteFile(path, body, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

const sparkQuery = `
import sys
from pyspark.sql import SparkSession
spark = SparkSession.builder.master("local[1]").config(map={"spark.ui.enabled": "false",
    "spark.driver.host": "127.0.0.1", "spark.driver.bindAddress": "127.0.0.1"}).getOrCreate()
for row in spark.sql(sys.argv[1]).collect():
    print(*row, sep=",")
`

// audit compares the totals of DuckDB and Spark.
func audit(t *testing.T, dir string, want []string) {
	const query = "select sym_name, sum(qty), sum(px * qty) from %s left join %s using (sym) group by 1 order by 1"
	ask := func(engine string, args ...string) {
		var stderr strings.Builder
		cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
		cmd.Dir, cmd.Stderr, cmd.Env = dir, &stderr, append(os.Environ(), "SPARK_LOCAL_IP=127.0.0.1")
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v: %s", engine, err, &stderr)
		}
		agree(t, engine, linesOf(string(out)), want)
		say("%s agrees, on the bucket's Parquet files.", engine)
	}
	ask("DuckDB", "duckdb", "-csv", "-noheader", "-c", "set autoinstall_known_extensions = false; "+
		fmt.Sprintf(query, "'parquet/*.parquet'", "'names/sym.parquet'"))
	python := os.Getenv("LEDGER_SPARK_PYTHON")
	if python == "" {
		say("Spark was left out.")
		return
	}
	ask("Spark", python, "-c", sparkQuery,
		fmt.Sprintf(query, "parquet.`"+dir+"/parquet`", "parquet.`"+dir+"/names/sym.parquet`"))
}
