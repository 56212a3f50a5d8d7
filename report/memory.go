package report

import (
	"cmp"
	"context"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// memoryParam is a parameter of every query.
var memoryParam = Param{Name: "memory", check: parsedBy(units.ParseMemory),
	Help: "fail if the query needs more than this `size` of memory (4GiB; a server has its own limit)"}

// newBudget returns the memory budget of a request. Its argument can only lower the limit of o.
func newBudget(a Args, o Options) *query.Budget {
	limit := cmp.Or(parsed(a["memory"], units.ParseSize), o.MaxMemory, query.MemoryDefault)
	return query.NewBudget(o.SharedMemory, min(limit, cmp.Or(o.MaxMemory, limit)))
}

// spareMemory ends the scan if it stalls with memory while over half of the shared budget is taken. So queries
// that wait for a bucket cannot keep more than half.
func (x *execution) spareMemory() {
	ctx, cancel := context.WithCancelCause(x.scan)
	own, shared, leave := x.memory, x.o.SharedMemory, x.leave
	x.scan = wait.OnStall(ctx, budget.Stall, func() func() {
		if own.Used() > 0 && shared.Used() > shared.Limit()/2 {
			cancel(query.ErrMemoryBusy)
		}
		return nil
	})
	done := budget.Work(shared)
	x.leave = func() {
		done()
		cancel(nil)
		leave()
	}
}

// from starts a query of one of the query's views, which reads it as the request does.
func (x *execution) from(v *View) *query.Query { return x.streams[v].Query() }

// ofPartition starts a query of one snapshot of the query's own view.
func (x *execution) ofPartition(snap *stream.Snapshot) *query.Query {
	return x.own.Prepare(x.within(&View{Snapshots: []*stream.Snapshot{snap}}))
}

// within starts a query of a view, within the request's limits.
func (x *execution) within(v *View) *query.Query {
	workers := int(x.args.number("workers"))
	if x.workers > 0 && (workers == 0 || workers > x.workers) {
		workers = x.workers
	}
	q := query.From(v.Snapshots...).Workers(workers).Within(x.memory)
	if x.o.MaxGroups > 0 {
		q.MaxGroups(x.o.MaxGroups)
	}
	if others := x.around[streamOf(v)].others; others != nil {
		q.Environment().Others = others.Snapshots
	}
	return q
}

// printerBytes is about what a further worker needs to format rows.
const printerBytes = 4 << 20

// printers returns how many workers may format the result, in what is left of the budget. A query that needs admission
// has given up its slot by then, so it takes only a few, and pays for what a slow client keeps alive.
func (x *execution) printers() int {
	const most, mostAdmitted = 16, 4 // one goroutine writes their text
	wanted := cmp.Or(int(x.args.number("workers")), parallel.Processors())
	room := (x.memory.Limit() - x.memory.Used()) / printerBytes
	if x.o.Admit == nil {
		return min(wanted, 1+int(min(room, most-1)))
	}
	sender, sends := x.w.(listing.Sender)
	divides := sends && sender.Listing() != nil
	isLarge, isScarce := x.memory.Used() > printerBytes/16, budget.Room(x.memory) < x.memory.Limit()
	n := max(1, min(wanted, x.workers, mostAdmitted))
	if !divides || !isLarge || isScarce || x.memory.Reserve(int64(n-1)*printerBytes) != nil {
		return 1
	}
	return n
}
