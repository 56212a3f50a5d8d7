//go:build unix

package live

import (
	"bufio"
	"context"
	"encoding/gob"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// A check asks for one position and for the open orders of its account. This file measures the checks that follow the
// rarer events, in a stream whose oldest records were dropped:
//
//	go test ./live -run - -bench Dropped -benchtime 1x -retained 10000000

var retained = flag.Int("retained", 1_000_000, "the reports that BenchmarkDropped keeps")

const (
	segmentReports = 1 << 16
	rounds         = 5 // of each event; the median counts
	plainChecks    = 2000
	// killedReports are appended by a program that is killed, so that no upkeep has seen them.
	killedReports = 12_000
	// settling is the pause after which the writer has done its upkeep, so that a check is not charged for that.
	settling = 5 * time.Second
)

// A spent is the time of a check. cpu is that of the whole process.
type spent struct{ wall, cpu time.Duration }

func processorTime() time.Duration {
	var usage syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// A program has the stream open.
type program struct {
	db      *store.Store
	reports store.Typed[report]
	live    *store.Live
}

func startProgram(ctx context.Context, root string) program {
	db := must(connect.Open(ctx, root, connect.Options{}))
	reports := must(store.Ensure[report](ctx, db, "reports", store.Config{Durability: stream.Os}))
	return program{db, reports, must(reports.Stream().Live(ctx))}
}

func (p program) append(ctx context.Context, reports ...report) {
	for batch := range slices.Chunk(reports, 1000) {
		must(p.reports.Append(ctx, batch))
	}
}

// check returns the quantity of a report's position too.
func (p program) check(ctx context.Context, r report) (spent, int64) {
	began, used := time.Now(), processorTime()
	quantity, _ := must(p.live.Position(ctx, r.Account, r.Market)).Quantity.Int64()
	must(p.live.OpenOrders(ctx, r.Account))
	return spent{time.Since(began), processorTime() - used}, quantity
}

// childVariable has the directory of a program that TestChild runs.
const childVariable = "LEDGER_BENCH_LIVE_CHILD"

// TestChild is a program in a process of its own. It checks the account of the first report of its input, appends
// the others, prints the time and the result of the check, and ends with its input.
func TestChild(t *testing.T) {
	root := os.Getenv(childVariable)
	if root == "" {
		t.Skip("BenchmarkDropped starts it")
	}
	var reports []report
	input := bufio.NewReader(os.Stdin)
	must(0, gob.NewDecoder(input).Decode(&reports))
	p := startProgram(t.Context(), root)
	took, quantity := p.check(t.Context(), reports[0])
	p.append(t.Context(), reports[1:]...)
	fmt.Println("checked", int64(took.wall), int64(took.cpu), quantity)
	must(io.Copy(io.Discard, input))
	must(0, p.db.Close())
}

// runChild starts a program that checks one report's account, and then appends further reports.
func runChild(root string, checked report, appended []report, isKilled bool) (took spent, quantity int64) {
	child := exec.Command(must(os.Executable()), "-test.run", "^TestChild$")
	child.Env, child.Stderr = append(os.Environ(), childVariable+"="+root), os.Stderr
	input, output := must(child.StdinPipe()), must(child.StdoutPipe())
	must(0, child.Start())
	must(0, gob.NewEncoder(input).Encode(append([]report{checked}, appended...)))
	must(fmt.Fscanf(output, "checked %d %d %d\n", &took.wall, &took.cpu, &quantity))
	if isKilled {
		must(0, child.Process.Kill())
		_ = child.Wait() // it reports the signal
		return took, quantity
	}
	must(0, input.Close())
	must(io.Copy(io.Discard, output))
	must(0, child.Wait())
	return took, quantity
}

// A droppedRun measures the events in one stream.
type droppedRun struct {
	*testing.B
	*desk
	program
	root    string
	times   map[string][]spent
	dropped int // segments
}

func (r *droppedRun) generate(count int) []report {
	reports := make([]report, count)
	for i := range reports {
		reports[i] = r.next()
	}
	return reports
}

func (r *droppedRun) dropSegment() {
	r.dropped++
	before := uint64(r.dropped * segmentReports)
	if len(must(r.reports.Stream().Retain(r.Context(), retention.Policy{BeforeSeq: before}, false))[0]) == 0 {
		r.Fatal("no segment was dropped")
	}
}

func (r *droppedRun) note(event string, asked report, took spent, quantity int64) {
	if want := r.quantities[[2]string{asked.Account, asked.Market}]; quantity != want {
		r.Fatalf("%s: %s has %d of %s, want %d", event, asked.Account, quantity, asked.Market, want)
	}
	r.times[event] = append(r.times[event], took)
}

func (r *droppedRun) measure(event string, appended report) {
	r.append(r.Context(), appended)
	took, quantity := r.check(r.Context(), appended)
	r.note(event, appended, took, quantity)
}

// nextFill appends reports up to a fill that leaves its order open, and returns that fill.
func (r *droppedRun) nextFill() report {
	for {
		next := r.next()
		if next.Status == "PARTIALLY_FILLED" {
			return next
		}
		r.append(r.Context(), next)
	}
}

// bust returns the report that takes back a fill of an open order.
func (d *desk) bust(fill report) report {
	o := &d.open[slices.IndexFunc(d.open, func(o report) bool { return o.OrderID == fill.OrderID })]
	d.now = d.now.Add(time.Millisecond)
	o.Time, o.CumQty, o.LastQty = d.now, o.CumQty-fill.LastQty, -fill.LastQty
	if o.Buys {
		d.quantities[[2]string{o.Account, o.Market}] -= fill.LastQty
	} else {
		d.quantities[[2]string{o.Account, o.Market}] += fill.LastQty
	}
	return *o
}

func (r *droppedRun) measureInProgram() {
	r.measure("first", r.next())
	for range plainChecks {
		r.measure("plain", r.next())
	}
	for range rounds {
		r.dropSegment()
		time.Sleep(settling)
		r.measure("drop", r.next())
		fill := r.nextFill()
		r.measure("plain", fill)
		r.measure("bust", r.bust(fill))

		// The fill is late if its position has a later one.
		late := r.nextFill()
		r.now = r.now.Add(time.Millisecond)
		r.orders++
		later := report{Time: r.now, OrderID: fmt.Sprint("ORDER-", r.orders), Account: late.Account, Market: late.Market,
			Buys: true, Status: "FILLED", OrderPx: 1000, OrderQty: 1, CumQty: 1, LastPx: 1000, LastQty: 1}
		r.quantities[[2]string{late.Account, late.Market}]++
		r.append(r.Context(), later)
		r.check(r.Context(), later)
		r.measure("late", late)
	}
	for range rounds {
		r.now = r.now.Add(24 * time.Hour)
		r.measure("day", r.next())
		for range 100 {
			r.measure("plain", r.next())
		}
	}
}

func (r *droppedRun) measureRestarts() {
	for range rounds {
		asked := r.open[0]
		took, quantity := runChild(r.root, asked, nil, false)
		r.note("restart", asked, took, quantity)
		runChild(r.root, asked, r.generate(killedReports), true)
		took, quantity = runChild(r.root, asked, nil, false)
		r.note("kill", asked, took, quantity)
	}
}

// BenchmarkDropped reports the median wall time and processor time of a check after each event. The targets for the
// processor time are 200 ms after a restart, 1 s after kill -9, 10 ms after a drop, 1 ms for the first check of a day,
// and 25 ms after a bust or a late fill. A plain check should take as long as the two of BenchmarkLive.
func BenchmarkDropped(b *testing.B) {
	r := &droppedRun{B: b, desk: newDesk(), root: b.TempDir(), times: map[string][]spent{}}
	r.program = startProgram(b.Context(), r.root)
	for left := *retained + (1+rounds)*segmentReports; left > 0; left -= segmentReports {
		r.append(b.Context(), r.generate(min(left, segmentReports))...)
	}
	r.dropSegment()
	r.measureInProgram()
	time.Sleep(settling)
	must(0, r.db.Close())
	r.measureRestarts()
	b.ReportMetric(0, "ns/op")
	for event, times := range r.times {
		median := func(of func(spent) time.Duration) float64 {
			slices.SortFunc(times, func(x, y spent) int { return int(of(x) - of(y)) })
			return float64(of(times[len(times)/2])) / float64(time.Millisecond)
		}
		b.ReportMetric(median(func(s spent) time.Duration { return s.wall }), event+"-ms")
		b.ReportMetric(median(func(s spent) time.Duration { return s.cpu }), event+"-cpu-ms")
	}
}
