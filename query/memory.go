package query

import (
	"cmp"
	"math"
	"math/bits"

	"example.com/ledger/internal/base/budget"
)

// MemoryDefault is the default of MaxMemory: 4 GiB, or 1 GiB on 32-bit systems.
const MemoryDefault int64 = 1 << (28 + bits.UintSize/16)

var (
	// ErrMemory means that a query needs more than its memory budget. It wraps ErrTooMany.
	ErrMemory = budget.ErrExceeded
	// ErrMemoryBusy means that other queries hold too much of a shared budget. A retry may succeed.
	ErrMemoryBusy = budget.ErrBusy
)

// A Budget accounts for memory. Used returns the bytes in use and Reset releases them.
// The outermost budget runs the garbage collector when live and released tables together exceed it.
type Budget = budget.Budget

// SharedBudget returns a budget for all queries of a process. Pass it to NewBudget.
func SharedBudget(bytes int64) *Budget { return budget.Shared(bytes) }

// NewBudget returns the budget of one request. shared may be nil.
func NewBudget(shared *Budget, bytes int64) *Budget { return budget.New(shared, bytes) }

// MaxMemory limits the bytes that one run takes for its tables and its result; more is ErrMemory.
// Mapped segments and the few MiB of the first worker's scan buffers are not counted. What fits with one worker
// succeeds with any number.
func (q *Query) MaxMemory(bytes int64) *Query {
	if bytes < 1 {
		q.fail("a memory budget of %d bytes", bytes)
	}
	q.maxMemory = bytes
	return q
}

// Within charges the query to a budget, whose size replaces MemoryDefault. Call the budget's Reset
// when the results are no longer needed.
func (q *Query) Within(b *Budget) *Query {
	q.budget = b
	return q
}

// memory returns the budget of one run.
func (q *Query) memory() *Budget {
	limit := MemoryDefault
	if q.budget != nil {
		limit = q.budget.Limit()
	}
	return budget.New(q.budget, min(cmp.Or(q.maxMemory, limit), math.MaxInt))
}
