package report

import (
	"cmp"

	"example.com/ledger/internal/units"
	"example.com/ledger/query"
)

// memoryParam is a parameter of every query.
var memoryParam = Param{Name: "memory", check: parsedBy(units.ParseMemory),
	Help: "fail if the query needs more than this `size` of memory (4GiB; a server has its own limit)"}

// newBudget returns the memory budget of a request. Its argument can only lower the limit of o.
func newBudget(a Args, o Options) *query.Budget {
	limit := cmp.Or(parsed(a["memory"], units.ParseSize), o.MaxMemory, query.MemoryDefault)
	return query.NewBudget(o.SharedMemory, min(limit, cmp.Or(o.MaxMemory, limit)))
}

// from starts a query of a view, within the request's limits.
func (x *execution) from(v *View) *query.Query {
	workers := int(x.args.number("workers"))
	if x.workers > 0 && (workers == 0 || workers > x.workers) {
		workers = x.workers
	}
	q := query.From(v.Snapshots...).Workers(workers).Within(x.memory)
	if x.o.MaxGroups > 0 {
		q.MaxGroups(x.o.MaxGroups)
	}
	return q
}
