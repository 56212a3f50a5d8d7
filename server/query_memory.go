package server

import (
	"cmp"
	"fmt"

	"example.com/ledger/stream"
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
