// Package identifiers measures ID fields: appends against a dictionary, the writer's memory, and --dedupe
// against DuckDB's client. The queries on IDs are in ../queries.
//
//	go test ./identifiers -run - -bench . -benchtime 3x
package identifiers

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/bench/internal/venue"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

const (
	batch = 1000
	// compared is the number of records for which both forms are timed. A dictionary cannot hold the IDs of 5 million.
	compared = 1_000_000
	long     = 10_000_000
)

// idFields are the five IDs of an execution report, with the prefixes of their values.
var idFields = []struct{ name, prefix string }{
	{"client_order_id", "DESK-20261012-"}, {"orig_order_id", "ORIG-20261012-"}, {"order_id", "GW01-20261012-"},
	{"exec_id", "EXEC-20261012-"}, {"match_id", "MTCH-20261012-"},
}

var numbers = []string{"px", "qty", "leaves", "filled", "fee", "account", "sym", "venue", "status", "flags"}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func appendID(text []byte, field, n int) []byte {
	return strconv.AppendInt(append(text, idFields[field].prefix...), int64(1_000_000_000+n), 10)
}

// reports returns the schema of ten integers and five IDs of a kind.
func reports(b *testing.B, kind schema.Kind) *schema.Schema {
	var fields []schema.Field
	for _, name := range numbers {
		fields = append(fields, schema.Field{Name: name, Kind: schema.I32})
	}
	for _, f := range idFields {
		fields = append(fields, schema.Field{Name: f.name, Kind: kind})
	}
	s, err := schema.New(0, fields...)
	check(b, err)
	return s
}

// A cost is what a run has used.
type cost struct {
	cpu time.Duration // user and system
	mib float64       // peak resident memory
}

func costOf(u *syscall.Rusage) cost {
	return cost{time.Duration(u.Utime.Nano() + u.Stime.Nano()), float64(u.Maxrss) / 1024}
}

func ownCPU(b *testing.B) time.Duration {
	var u syscall.Rusage
	check(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return costOf(&u).cpu
}

// compare runs both in turns. It reports their costs, and the medians of second / first.
func compare(b *testing.B, first, second func() cost) {
	var seconds, mib [2]measure.Series
	for b.Loop() {
		for i, run := range []func() cost{first, second} {
			c := run()
			seconds[i] = append(seconds[i], c.cpu.Seconds())
			mib[i] = append(mib[i], c.mib)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(seconds[0].Median(), "first-s")
	b.ReportMetric(seconds[1].Median(), "second-s")
	b.ReportMetric(measure.Ratios(seconds[1], seconds[0]).Median(), "cpu-ratio")
	if mib[0].Median() > 0 {
		b.ReportMetric(mib[0].Median(), "first-MiB")
		b.ReportMetric(mib[1].Median(), "second-MiB")
		b.ReportMetric(measure.Ratios(mib[1], mib[0]).Median(), "memory-ratio")
	}
}

// embedded appends through package store, with the default durability. The cost includes making the IDs.
func embedded(b *testing.B, kind schema.Kind) cost {
	dir, s, start := b.TempDir(), reports(b, kind), ownCPU(b)
	db, err := connect.Open(b.Context(), dir, connect.Options{})
	check(b, err)
	check(b, db.Create(b.Context(), "s", store.Config{Schema: s}))
	st, err := db.Open(b.Context(), "s", store.OpenOptions{})
	check(b, err)
	rows := make([]byte, batch*s.Width())
	for at := 0; at < compared; at += batch {
		for field, f := range idFields {
			m, _ := s.Member(f.name)
			fillIDs(b, st, m, rows, func(text []byte, row int) []byte { return appendID(text, field, at+row) })
		}
		_, err = st.Append(b.Context(), rows)
		check(b, err)
	}
	check(b, db.Close())
	used := cost{cpu: ownCPU(b) - start}
	check(b, os.RemoveAll(dir))
	return used
}

// fillIDs sets one field of a batch: to the IDs, or to their codes.
func fillIDs(b *testing.B, st *store.Stream, m schema.Member, rows []byte, id func([]byte, int) []byte) {
	s := st.Schema()
	var text []byte
	var texts []string
	for row := range batch {
		text = id(text[:0], row)
		if !m.Kind.IsID() {
			texts = append(texts, string(text))
		} else if err := m.PutID(m.Bytes(rows[row*s.Width():]), text); err != nil {
			b.Fatal(err)
		}
	}
	if texts == nil {
		return
	}
	codes, err := st.Intern(b.Context(), m.Name, texts...)
	check(b, err)
	for row, code := range codes {
		if err := s.PutUint(rows[row*s.Width():], m.Index, code); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkAppend compares five IDs in a dictionary with five in the record. The target is a cpu-ratio of 0.1.
func BenchmarkAppend(b *testing.B) {
	b.Run("Go", func(b *testing.B) {
		compare(b, func() cost { return embedded(b, schema.U32) }, func() cost { return embedded(b, schema.Char24) })
	})
	b.Run("CSV", func(b *testing.B) {
		tool := ledgerctl(b)
		compare(b, func() cost { return piped(b, tool, schema.U32, compared) },
			func() cost { return piped(b, tool, schema.Char24, compared) })
	})
}

// BenchmarkMemory compares a writer of a million records with one of 10 million. The target is a memory-ratio of 1.
func BenchmarkMemory(b *testing.B) {
	tool := ledgerctl(b)
	b.Setenv("GOGC", "10") // by default, garbage may double the heap, and the short run ends before it has
	compare(b, func() cost { return piped(b, tool, schema.Char24, compared) },
		func() cost { return piped(b, tool, schema.Char24, long) })
}

func ledgerctl(b *testing.B) string {
	tool, err := venue.Tool(b.Context(), b.TempDir())
	check(b, err)
	return tool
}

// run returns the cost of a command, and its output. input may be nil.
func run(b *testing.B, input io.Reader, args ...string) (cost, string) {
	// Linux starts a child's peak memory at that of its parent.
	debug.FreeOSMemory()
	check(b, os.WriteFile("/proc/self/clear_refs", []byte("5"), 0))
	cmd := exec.CommandContext(b.Context(), args[0], args[1:]...)
	cmd.Stdin = input
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		b.Fatalf("%q: %v: %s", args, err, &said)
	}
	return costOf(cmd.ProcessState.SysUsage().(*syscall.Rusage)), string(out)
}

// piped appends n records as CSV with ledgerctl.
func piped(b *testing.B, tool string, kind schema.Kind, n int) cost {
	dir := filepath.Join(b.TempDir(), "s")
	create, appending, header := []string{tool, "create", dir}, []string{tool, "append", dir}, "ts"
	for _, m := range reports(b, kind).Members() {
		create = append(create, "--field", m.String())
		header += "," + m.Name
		if m.Kind == schema.U32 {
			appending = append(appending, "--learn", m.Name)
		}
	}
	run(b, nil, create...)
	r, w := io.Pipe()
	go func() { w.CloseWithError(writeReports(w, header, n)) }()
	used, _ := run(b, r, appending...)
	check(b, os.RemoveAll(dir))
	return used
}

func writeReports(to io.Writer, header string, n int) error {
	lines := []byte(header + "\n")
	for i := range n {
		lines = strconv.AppendInt(lines, 1_791_811_800e9+int64(i)*1000, 10)
		for field := range numbers {
			lines = strconv.AppendInt(append(lines, ','), int64(i%(100*field+100)), 10)
		}
		for field := range idFields {
			lines = appendID(append(lines, ','), field, i)
		}
		lines = append(lines, '\n')
		if len(lines) >= 1<<20 || i == n-1 {
			if _, err := to.Write(lines); err != nil {
				return err
			}
			lines = lines[:0]
		}
	}
	return nil
}

// BenchmarkDedupe stores the distinct fills of a CSV file in which a tenth are sent again, first with DuckDB and then
// with Ledger. Both ratios must be below 1.
func BenchmarkDedupe(b *testing.B) {
	duckdb, err := exec.LookPath("duckdb")
	if err != nil {
		b.Skip("duckdb, its command-line client, is not in PATH")
	}
	tool := ledgerctl(b)
	for _, c := range []struct{ name, mapping, sql string }{{"char24", "char24", "VARCHAR"},
		{"uuid", "uuid:inline", "UUID"}} {
		b.Run(c.name, func(b *testing.B) {
			dir := b.TempDir()
			file, out := filepath.Join(dir, "fills.csv"), filepath.Join(dir, "out")
			distinct := strconv.Itoa(writeFills(b, file, c.name == "uuid"))
			measured := func(args ...string) cost {
				used, said := run(b, nil, args...)
				if !strings.Contains(said, distinct) {
					b.Fatalf("%s has not stored %s records: %s", args[0], distinct, said)
				}
				check(b, os.RemoveAll(out))
				return used
			}
			sql := fmt.Sprintf("create table t as select distinct on (id) * from read_csv('%s', header=true, columns="+
				"{'ts':'BIGINT','id':'%s','px':'DECIMAL(18,2)','qty':'BIGINT'}); select count(*) from t", file, c.sql)
			compare(b, func() cost { return measured(duckdb, "-csv", out, "-c", sql) }, func() cost {
				return measured(tool, "import", out, file, "--preset=csv", "--time-column=ts", "--map=id=id:"+c.mapping,
					"--map=px=px:2", "--map=qty=qty", "--key=id", "--dedupe")
			})
		})
	}
}

// writeFills writes 10 million rows, and returns how many are distinct.
func writeFills(b *testing.B, path string, uuids bool) (distinct int) {
	f, err := os.Create(path)
	check(b, err)
	w, rng := bufio.NewWriterSize(f, 1<<20), rand.New(rand.NewPCG(1, 2))
	_, err = w.WriteString("ts,id,px,qty\n")
	for i := 0; i < long && err == nil; i++ {
		n := distinct
		if distinct > 0 && rng.IntN(10) == 0 {
			n = rng.IntN(distinct)
		} else {
			distinct++
		}
		own := rand.NewPCG(uint64(n), 3)
		id := appendID(nil, 3, n)
		if uuids {
			hex := fmt.Sprintf("%016x%016x", own.Uint64(), own.Uint64())
			id = fmt.Appendf(nil, "%s-%s-%s-%s-%s", hex[:8], hex[8:12], hex[12:16], hex[16:20], hex[20:])
		}
		ts := 1_791_811_800e9 + int64(n)*1000
		_, err = fmt.Fprintf(w, "%d,%s,%d.%02d,%d\n", ts, id, 100+n%50, n%100, 1+own.Uint64()%1000)
	}
	check(b, err)
	check(b, w.Flush())
	check(b, f.Close())
	return distinct
}
