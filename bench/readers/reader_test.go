package readers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"
	_ "unsafe" // for nanotime

	"golang.org/x/sys/unix"

	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// nanotime is the monotonic clock that all processes share, without a system call.
//
//go:linkname nanotime runtime.nanotime
func nanotime() int64

// A job tells the reading process what to do. It is passed in the environment variable jobVariable.
type job struct {
	Through string // "ring", "stream" or "store"
	Spin    bool
	Dir     string
	Records int // including record 0, after which the reader says that it is ready
}

const jobVariable = "LEDGER_BENCH_READER"

// A result is what the reading process measured.
type result struct {
	P50, P99    float64 // microseconds, without the first tenth of the records
	Allocations float64 // per record
	CPU         float64 // percent of a core
}

// TestMain is also the reading process.
func TestMain(m *testing.M) {
	encoded := os.Getenv(jobVariable)
	if encoded == "" {
		os.Exit(m.Run())
	}
	if err := runReader(encoded); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// A meter notes how old each record is when it arrives.
type meter struct {
	delays []int64
	began  usage
}

type usage struct {
	at          time.Time
	cpu         time.Duration
	allocations uint64
}

func usageNow() usage {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	var used unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &used) // cannot fail with these arguments
	return usage{time.Now(), time.Duration(used.Utime.Nano() + used.Stime.Nano()), memory.Mallocs}
}

// note reports whether more records are expected.
func (m *meter) note(sent int64) bool {
	m.delays = append(m.delays, nanotime()-sent)
	if len(m.delays) == 1 {
		m.began = usageNow()
		fmt.Println("{}")
	}
	return len(m.delays) < cap(m.delays)
}

func (m *meter) noteAll(g segment.Segment) (more bool, err error) {
	times, err := segment.ColumnAt[int64](g, segment.TimeField)
	more = true
	for i := range times.Len() {
		more = m.note(times.At(i))
	}
	return more, err
}

func runReader(encoded string) (err error) {
	var j job
	if err := json.Unmarshal([]byte(encoded), &j); err != nil {
		return err
	}
	touched := slices.Repeat([]int64{1}, j.Records)
	m := &meter{delays: touched[:0:j.Records]}
	read := map[string]func(job, *meter) error{"ring": readRing, "stream": readStream, "store": readStore}[j.Through]
	if err := read(j, m); err != nil {
		return err
	}
	end := usageNow()
	counted := m.delays[1+j.Records/10:]
	slices.Sort(counted)
	return json.NewEncoder(os.Stdout).Encode(result{
		P50:         float64(counted[len(counted)/2]) / 1000,
		P99:         float64(counted[len(counted)*99/100]) / 1000,
		Allocations: float64(end.allocations-m.began.allocations) / float64(j.Records),
		CPU:         100 * float64(end.cpu-m.began.cpu) / float64(end.at.Sub(m.began.at)),
	})
}

func readRing(j job, m *meter) error {
	r, unmap, err := mapRing(filepath.Join(j.Dir, "ring"))
	if err != nil {
		return err
	}
	for n := uint32(0); m.note(r.get(n, j.Spin).TS); n++ {
	}
	return unmap()
}

func readStream(j job, m *meter) (err error) {
	r, err := stream.OpenReaderWith(filepath.Join(j.Dir, "fills"), stream.ReadOptions{Spin: j.Spin})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	for b, err := range r.Tail(context.Background(), 0) {
		if err != nil {
			return err
		}
		if more, err := m.noteAll(b.Segment()); err != nil || !more {
			return err
		}
	}
	return nil
}

func readStore(j job, m *meter) (err error) {
	ctx := context.Background()
	root, err := local.Open(j.Dir, local.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, root.Close()) }()
	fills, err := root.Open(ctx, "fills", store.OpenOptions{})
	if err != nil {
		return err
	}
	for step, err := range fills.Scan(ctx, store.ScanRequest{Follow: true, Spin: j.Spin}) {
		if err != nil {
			return err
		}
		// Without a condition, the records of a step are neighbours.
		g := step.Segment.Slice(int(step.At[0]), int(step.At[0])+step.Len())
		if more, err := m.noteAll(g); err != nil || !more {
			return err
		}
	}
	return nil
}
