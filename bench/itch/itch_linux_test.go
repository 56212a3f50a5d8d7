// Package itch measures the import of Nasdaq TotalView-ITCH: against a bare decoding loop that appends the same
// records, and at ten times the input.
//
//	go test ./itch -run - -bench . -benchtime 5x
package itch

import (
	"bufio"
	"encoding/binary"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/bench/internal/venue"
	"example.com/ledger/internal/testkit/itchfile"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const (
	date     = "2019-01-30"
	midnight = 1_548_824_400e9 // of date in New York
	batch    = 8192
)

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// generate writes a day whose open orders reach their maximum within 1.5 million messages.
func generate(b *testing.B, messages int) string {
	f, err := os.Create(filepath.Join(b.TempDir(), "day"))
	check(b, err)
	d := itchfile.Day{Messages: messages, Stocks: 2000, OpenMax: 200_000}
	check(b, d.Write(f))
	check(b, f.Close())
	return f.Name()
}

func cpuOf(u *syscall.Rusage) float64 {
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()).Seconds()
}

// A cost is what a run has used.
type cost struct {
	wall, cpu float64 // seconds
	mib       float64 // peak resident memory
	records   uint64
}

func bareCost(b *testing.B, path string) (c cost) {
	dir := b.TempDir()
	var before, after syscall.Rusage
	check(b, syscall.Getrusage(syscall.RUSAGE_SELF, &before))
	start := time.Now()
	c.records = bare(b, path, dir)
	c.wall = time.Since(start).Seconds()
	check(b, syscall.Getrusage(syscall.RUSAGE_SELF, &after))
	c.cpu = cpuOf(&after) - cpuOf(&before)
	check(b, os.RemoveAll(dir))
	return c
}

func importCost(b *testing.B, tool, path string) (c cost) {
	// Linux starts a child's peak memory at that of its parent.
	debug.FreeOSMemory()
	check(b, os.WriteFile("/proc/self/clear_refs", []byte("5"), 0))
	dir := filepath.Join(b.TempDir(), "s")
	cmd := exec.CommandContext(b.Context(), tool, "import", dir, path, "--preset=itch", "--date="+date)
	start := time.Now()
	if said, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, said)
	}
	c.wall = time.Since(start).Seconds()
	used := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	c.cpu, c.mib = cpuOf(used), float64(used.Maxrss)/1024
	s, err := stream.Open(dir, stream.OpenOptions{})
	check(b, err)
	c.records = uint64(s.Cursors().Appended)
	check(b, s.Close())
	check(b, os.RemoveAll(dir))
	return c
}

func ledgerctl(b *testing.B) string {
	tool, err := venue.Tool(b.Context(), b.TempDir())
	check(b, err)
	return tool
}

// BenchmarkImport reports the import's rate as a share of the bare loop's. The target is a ratio of 0.5.
func BenchmarkImport(b *testing.B) {
	const messages = 4_000_000
	tool, path := ledgerctl(b), generate(b, messages)
	var rates, ratios, cpuRatios measure.Series
	for b.Loop() {
		floor, c := bareCost(b, path), importCost(b, tool, path)
		if c.records != floor.records {
			b.Fatalf("the import has appended %d records, and the loop %d", c.records, floor.records)
		}
		rates = append(rates, messages/c.wall)
		ratios = append(ratios, floor.wall/c.wall)
		cpuRatios = append(cpuRatios, floor.cpu/c.cpu)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(rates.Median(), "messages/s")
	b.ReportMetric(ratios.Median(), "ratio")
	b.ReportMetric(cpuRatios.Median(), "cpu-ratio")
}

// bare trusts the file, uses locate codes as symbols, and syncs once, as the import does.
func bare(b *testing.B, path, dir string) (records uint64) {
	f, err := os.Open(path)
	check(b, err)
	defer f.Close()
	mbo, err := shapes.Scaled("mbo", 4, 0)
	check(b, err)
	s, err := stream.Create(filepath.Join(dir, "s"), stream.Options{Schema: mbo})
	check(b, err)
	d := decoder{orders: map[uint64]order{}}
	flush := func() {
		rows := unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(d.events))), len(d.events)*mbo.Width())
		_, _, err := s.AppendWith(rows, stream.AppendOptions{Async: true})
		check(b, err)
		records += uint64(len(d.events))
		d.events = d.events[:0]
	}
	for in := bufio.NewReaderSize(f, 256<<10); ; {
		m, err := in.Peek(64)
		if len(m) == 0 {
			if err != io.EOF {
				b.Fatal(err)
			}
			break
		}
		d.decode(m[2:])
		_, _ = in.Discard(2 + int(binary.BigEndian.Uint16(m)))
		if len(d.events) >= batch {
			flush()
		}
	}
	flush()
	check(b, s.Sync())
	check(b, s.Close())
	return records
}

type order struct {
	px, qty uint32
	side    shapes.Side
}

type decoder struct {
	orders map[uint64]order
	events []shapes.OrderEvent
}

func u32(m []byte) int64  { return int64(binary.BigEndian.Uint32(m)) }
func u64(m []byte) uint64 { return binary.BigEndian.Uint64(m) }

func (d *decoder) decode(m []byte) {
	ts := midnight + int64(u64(m[3:])&(1<<48-1))
	e := shapes.OrderEvent{TS: ts, VenueTS: ts, Sym: uint32(binary.BigEndian.Uint16(m[1:])), Side: shapes.NoSide}
	switch m[0] {
	case 'A', 'F':
		e.Kind, e.Order, e.Qty, e.Px, e.Side = shapes.Limit, u64(m[11:]), u32(m[20:]), u32(m[32:]), shapes.Side(m[19]&1)
		d.orders[e.Order] = order{uint32(e.Px), uint32(e.Qty), e.Side}
	case 'D':
		e.Kind, e.Order = shapes.Cancel, u64(m[11:])
		o := d.orders[e.Order]
		e.Px, e.Qty, e.Side = int64(o.px), int64(o.qty), o.side
		delete(d.orders, e.Order)
	case 'U':
		e.Kind, e.Prior, e.Order, e.Qty, e.Px = shapes.Replace, u64(m[11:]), u64(m[19:]), u32(m[27:]), u32(m[31:])
		e.Side = d.orders[e.Prior].side
		delete(d.orders, e.Prior)
		d.orders[e.Order] = order{uint32(e.Px), uint32(e.Qty), e.Side}
	case 'X', 'E', 'C':
		d.reduce(m, &e)
	case 'P':
		e.Kind, e.Flags, e.Qty, e.Px, e.Trade = shapes.Print, shapes.FlagHidden, u32(m[20:]), u32(m[32:]), u64(m[36:])
	case 'Q':
		e.Kind, e.Flags = shapes.Print, shapes.FlagAuction
		e.Qty, e.Px, e.Trade = int64(u64(m[11:])), u32(m[27:]), u64(m[31:])
		if e.Qty == 0 {
			return
		}
	case 'B':
		e.Kind, e.Flags, e.Trade = shapes.Print, shapes.FlagBust, u64(m[11:])
	case 'R':
		e.Kind = shapes.Clear
	default:
		return
	}
	d.events = append(d.events, e)
}

func (d *decoder) reduce(m []byte, e *shapes.OrderEvent) {
	e.Kind, e.Order, e.Qty = shapes.Reduce, u64(m[11:]), u32(m[19:])
	o := d.orders[e.Order]
	e.Px, e.Side = int64(o.px), o.side
	if o.qty -= uint32(e.Qty); o.qty == 0 {
		delete(d.orders, e.Order)
	} else {
		d.orders[e.Order] = o
	}
	switch {
	case m[0] == 'E':
		e.Kind, e.Trade = shapes.Execute, u64(m[23:])
	case m[0] == 'C' && m[31] == 'Y':
		e.Kind, e.Trade, e.Px = shapes.Execute, u64(m[23:]), u32(m[32:])
	case m[0] == 'C':
		fill := *e
		fill.Kind, fill.Flags, fill.Trade, fill.Px = shapes.KindFilled, shapes.FlagMore, u64(m[23:]), u32(m[32:])
		d.events = append(d.events, fill)
	}
}

// BenchmarkTenfold compares 20 million messages with 2 million. The targets are a cpu-ratio of 10 and a
// memory-ratio of 1.
func BenchmarkTenfold(b *testing.B) {
	tool := ledgerctl(b)
	b.Setenv("GOGC", "10") // by default, garbage may double the heap, and the short run ends before it has
	paths := [2]string{generate(b, 2_000_000), generate(b, 20_000_000)}
	var cpu, mib [2]measure.Series
	for b.Loop() {
		for i, path := range paths {
			c := importCost(b, tool, path)
			cpu[i] = append(cpu[i], c.cpu)
			mib[i] = append(mib[i], c.mib)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(measure.Ratios(cpu[1], cpu[0]).Median(), "cpu-ratio")
	b.ReportMetric(mib[0].Median(), "first-MiB")
	b.ReportMetric(measure.Ratios(mib[1], mib[0]).Median(), "memory-ratio")
}
