package memo

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
)

// RecordsLeast is the number of records from which reading them takes longer than remembering the result.
const RecordsLeast = 1 << 16

// A Use says how the queries of one context remember their work. Set its fields before the first query.
type Use struct {
	Memo *Memo // nil stands for Process

	IsOff        bool // the queries neither find nor save anything
	SkipsPrivate bool // the same, for private strings
	IsEager      bool // the queries remember the work on small streams too
	IsUpkeep     bool // the queries bring each string up to date, for Store

	// Searches counts the times that a query has found no string, or could not continue one, and has read all records.
	Searches atomic.Int64
	// Scanned counts the records of the segments that the queries have read, unless the context has no Use.
	Scanned atomic.Int64

	mu     sync.Mutex
	wanted map[Key]entry // nil for usual
}

// usual is the Use of a context without one.
var usual Use

type useKey struct{}

// With returns a context whose queries follow u.
func With(ctx context.Context, u *Use) context.Context {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.wanted == nil {
		u.wanted = map[Key]entry{}
	}
	return context.WithValue(ctx, useKey{}, u)
}

// From returns the Use of a context.
func From(ctx context.Context) *Use {
	u, _ := ctx.Value(useKey{}).(*Use)
	return cmp.Or(u, &usual)
}

func (u *Use) memo() *Memo { return cmp.Or(u.Memo, &Process) }

// A candidate is an entry, or the file that has one.
type candidate struct {
	entry
	path string // "" for memory
}

// Find offers the strings of a name to accept, the newest first, and reports whether it has taken one. Nobody may
// change a string.
func (u *Use) Find(name Name, accept func(value []byte) bool) bool {
	u.note(entry{name: name})
	known, _, dir := u.memo().recall(name)
	candidates := []candidate{{entry: known}}
	stored := homeFile(name.Home, name.Key)
	for _, path := range []string{dir.fileOf(name.Key), stored, stored + previousSuffix} {
		if progress, ok := progressIn(path); ok {
			candidates = append(candidates, candidate{entry{progress: progress}, path})
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int { return cmp.Compare(b.progress, a.progress) })
	for _, c := range candidates {
		if c.path != "" {
			c.entry = readEntry(c.path, name)
		}
		if c.value == nil || !accept(c.value) {
			continue
		}
		c.name = name // a copy of the stream has the same keys
		if c.path != "" {
			u.memo().remember(c.entry)
		}
		u.note(c.entry)
		return true
	}
	return false
}

// Save replaces the string of a name. progress tells it from older strings.
func (u *Use) Save(name Name, progress uint64, value []byte) {
	e := entry{name: name, progress: progress, value: slices.Clip(value)}
	_, _, dir := u.memo().recall(name)
	u.memo().remember(e)
	dir.save(e)
	u.note(e)
}

// IsWorthSaving reports whether a string that takes time to make is likely to be wanted again. Call it before Find.
func (u *Use) IsWorthSaving(name Name) bool {
	return u.memo().expects(name) || u.IsUpkeep || u.IsEager
}

// NoteScan adds to u.Scanned.
func (u *Use) NoteScan(records int) {
	if u != &usual { // whose counter all workers of the process would contend for
		u.Scanned.Add(int64(records))
	}
}

// note records that a query has wanted a string, and keeps the string for Store.
func (u *Use) note(e entry) {
	if u == &usual {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if _, isKnown := u.wanted[e.name.Key]; e.value != nil || !isKnown {
		u.wanted[e.name.Key] = e
	}
}
