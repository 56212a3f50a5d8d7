package server

import (
	"cmp"
	"errors"
	"fmt"

	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// queryMemoryDefault lets a node with 1 GiB survive its queries: together they get twice this, and
// the garbage collector may double that.
const queryMemoryDefault = 128 << 20

// queryMemoryMin is the smallest budget that may be configured.
const queryMemoryMin = 1 << 20

// setQueryMemory fills in the default budgets and checks the result.
func (o *RegistryOptions) setQueryMemory() error {
	o.QueryMemory = cmp.Or(o.QueryMemory, min(queryMemoryDefault, cmp.Or(o.TotalQueryMemory, queryMemoryDefault)))
	o.TotalQueryMemory = cmp.Or(o.TotalQueryMemory, max(o.QueryMemory, 2*o.QueryMemory))
	if o.QueryMemory < queryMemoryMin || o.TotalQueryMemory < o.QueryMemory {
		return fmt.Errorf("%w: the memory of one query must be from 1 MiB to that of all queries: got %d and %d bytes",
			stream.ErrOption, o.QueryMemory, o.TotalQueryMemory)
	}
	return nil
}

// An ownLimitError means that a query exceeded the budget that its request set. It would also fail on
// downloaded records.
type ownLimitError struct{ error }

// Unwrap returns the cause.
func (e ownLimitError) Unwrap() error { return e.error }

// memoryFailure marks a query's error so that a client knows whether to retry, download or give up.
func (r *Registry) memoryFailure(args report.Args, err error) error {
	if errors.Is(err, query.ErrMemoryBusy) {
		return fmt.Errorf("%w: %w", wire.ErrOverloaded, err)
	}
	if errors.Is(err, query.ErrMemory) {
		if own, unset := units.ParseMemory(args["memory"]); unset == nil && own <= r.o.QueryMemory {
			return ownLimitError{err}
		}
	}
	return err
}
