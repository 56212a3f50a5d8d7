// Package budget accounts for the memory of queries. Budgets form a tree: a server, its requests,
// and the steps of a request. A reservation must fit at every level.
package budget

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
)

// Package query exports and documents these errors.
var (
	ErrTooMany        = errors.New("query: too many groups")
	ErrExceeded error = exceeded{}
	ErrBusy           = errors.New("query: other queries are using the shared memory budget")
)

type exceeded struct{}

// Error implements error.
func (exceeded) Error() string { return "query: the memory budget is exceeded" }

// Unwrap returns ErrTooMany.
func (exceeded) Unwrap() error { return ErrTooMany }

// A Budget is a number of bytes. It is safe for concurrent use.
type Budget struct {
	parent *Budget
	limit  int64
	shared bool

	working atomic.Int64  // see Work
	turn    chan struct{} // see takeTurn
	metBusy atomic.Bool   // see Crowded

	mu      sync.Mutex
	used    int64
	garbage int64 // released since the last collection that this budget forced
}

// New returns a budget within parent, which may be nil.
func New(parent *Budget, limit int64) *Budget {
	if parent != nil {
		limit = min(limit, parent.limit)
	}
	return &Budget{parent: parent, limit: limit}
}

// Shared returns a budget for several queries. It reports ErrBusy instead of ErrExceeded.
func Shared(limit int64) *Budget {
	return &Budget{limit: limit, shared: true, turn: make(chan struct{}, 1)}
}

// Step returns a budget within b whose reservations can be released together.
func (b *Budget) Step() *Budget { return New(b, b.limit) }

// Limit returns the budget's size.
func (b *Budget) Limit() int64 { return b.limit }

// Used returns the bytes that are reserved.
func (b *Budget) Used() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.used
}

// Reserve takes bytes from the budget, or nothing if they do not fit.
func (b *Budget) Reserve(bytes int64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case bytes > b.limit-b.used && b.shared:
		return fmt.Errorf("%w of %s", ErrBusy, size(b.limit))
	case bytes > b.limit-b.used:
		return fmt.Errorf("%w: more than %s is needed", ErrExceeded, size(b.limit))
	case b.parent != nil:
		if err := b.parent.Reserve(bytes); err != nil {
			b.metBusy.CompareAndSwap(false, b.parent.shared)
			return err
		}
	}
	if b.used += bytes; b.parent == nil {
		b.collect()
	}
	return nil
}

// garbageMin is the least amount of released memory that is worth a collection.
const garbageMin = 32 << 20

// collect frees released tables before new ones take their place in the budget. The runtime by
// itself would let the heap grow to twice its peak. Other reservations wait meanwhile.
func (b *Budget) collect() {
	if b.garbage > max(b.limit-b.used, b.limit/8, garbageMin) {
		b.garbage = 0
		runtime.GC()
	}
}

// Release returns bytes to the budget, at most those that are reserved.
func (b *Budget) Release(bytes int64) { b.release(bytes, true) }

// Return is Release for memory that is kept for reuse, and so is no reason for a collection.
func Return(b *Budget, bytes int64) { b.release(bytes, false) }

func (b *Budget) release(bytes int64, isGarbage bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	bytes = min(bytes, b.used)
	if isGarbage {
		b.garbage += bytes
	}
	if b.used -= bytes; b.parent != nil {
		b.parent.release(bytes, isGarbage)
	}
}

// Reset releases everything. Budgets within b must not be used afterwards.
func (b *Budget) Reset() { b.Release(b.limit) }

func size(bytes int64) string {
	if bytes%(1<<20) == 0 {
		return fmt.Sprintf("%d MiB", bytes>>20)
	}
	return fmt.Sprintf("%d bytes", bytes)
}

// Shares is a number of bytes that several users hold for long. None of them can take it all.
type Shares struct {
	limit, each int64

	mu   sync.Mutex
	used int64
	by   map[string]int64
}

// NewShares returns limit bytes, of which one user may hold each.
func NewShares(limit, each int64) *Shares {
	return &Shares{limit: limit, each: each, by: map[string]int64{}}
}

// Hold reserves bytes for a user until release is called. The error is ErrBusy.
func (s *Shares) Hold(user string, bytes int64) (release func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case bytes > s.each-s.by[user]:
		return nil, fmt.Errorf("%w: one principal may hold %s of it", ErrBusy, size(s.each))
	case bytes > s.limit-s.used:
		return nil, fmt.Errorf("%w of %s", ErrBusy, size(s.limit))
	}
	s.used += bytes
	s.by[user] += bytes
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.used -= bytes
		s.by[user] -= bytes
		if s.by[user] == 0 {
			delete(s.by, user)
		}
	}, nil
}

// Scarce reports whether more than half is held.
func (s *Shares) Scarce() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used > s.limit/2
}
