package index

import (
	"context"
	"errors"
	"hash/maphash"
	"io/fs"
	"runtime"
	"slices"
	"sync"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/format/runfile"
	"example.com/ledger/segment"
)

// ErrWrong means that a run has right checksums, but not the keys of a segment. Lookups may miss records.
var ErrWrong = errors.New("the index does not match the records")

// An audit sums up the pairs of each segment of a run, so that they can be compared with its records in little memory.
// The seed is random, so a forger cannot aim at a sum.
type audit struct {
	*run
	seed    maphash.Seed
	list    []Segment
	sums    []uint64
	corrupt map[uint64]bool // slots; they rule nothing out, but the others still do
}

func (r *run) audit(pause func() error) (*audit, error) {
	in, err := r.open(runfile.Sequential)
	if err != nil {
		return nil, err
	}
	defer in.close()
	a := &audit{run: r, seed: maphash.MakeSeed(), sums: make([]uint64, r.Segments), corrupt: map[uint64]bool{}}
	if a.list, err = in.segments(); err != nil {
		return nil, err
	}
	var pairs []pair
	var repeats repeatFilter
	for slot := range r.slots() {
		if err := pause(); err != nil {
			return nil, err
		}
		pairs, err = in.slot(pairs[:0], slot)
		if errors.Is(err, ErrUnusable) {
			a.corrupt[slot] = true
		} else if err != nil {
			return nil, err
		}
		for _, p := range repeats.distinct(pairs) {
			a.sums[positionOf(p)] += maphash.Comparable(a.seed, p)
		}
	}
	return a, nil
}

// compare returns ErrWrong unless the run has the keys of the records g for the segment at a position.
//
// It may have more. A field that was taken out of the index leaves its keys in the older runs, and a merge with newer
// ones keeps them, although its head no longer names the field.
func (a *audit) compare(position int, g segment.Segment) error {
	same, err := a.sumsAgree(a.head, position, g)
	if err != nil || same {
		return err
	}
	with := a.head
	if with.Fields, err = a.fieldsFound(position, g); err != nil {
		return err
	}
	if same, err = a.sumsAgree(with, position, g); err == nil && !same {
		return ErrWrong
	}
	return err
}

// sumsAgree reports whether the run has exactly the keys of the fields that h names.
func (a *audit) sumsAgree(h head, position int, g segment.Segment) (bool, error) {
	pairs, err := h.appendPairs(nil, g, position, awaitedPace)
	if err != nil {
		return false, err
	}
	sum := uint64(0)
	for _, p := range new(repeatFilter).distinct(pairs) {
		if !a.corrupt[a.slotOf(p)] {
			sum += maphash.Comparable(a.seed, p)
		}
	}
	return sum == a.sums[position], nil
}

// fieldsFound returns the run's fields, and the others of which it has the first key in the records g.
func (a *audit) fieldsFound(position int, g segment.Segment) (Fields, error) {
	in, err := a.open(0)
	if err != nil {
		return 0, err
	}
	defer in.close()
	found := a.Fields
	for _, m := range g.Stored().Schema().Members() {
		if found.Has(m.Index) {
			continue
		}
		only := a.head
		only.Fields = 1 << m.Index
		keys, err := only.appendPairs(nil, g, position, awaitedPace)
		if err != nil {
			return 0, err
		}
		i := slices.IndexFunc(keys, func(p pair) bool { return !a.corrupt[a.slotOf(p)] })
		if i < 0 {
			continue
		}
		stored, err := in.slot(nil, a.slotOf(keys[i]))
		if err != nil {
			return 0, err
		}
		if slices.Contains(stored, keys[i]) {
			found |= only.Fields
		}
	}
	return found, nil
}

// compareFile is compare for a file.
func (a *audit) compareFile(position int, f *segment.File) error {
	g, err := f.Acquire()
	if err != nil {
		return err
	}
	defer f.Release()
	return a.compare(position, g)
}

// Verify checks all runs, and recomputes them from the segments that open returns. open returns nil for one that is
// not at hand, and is called concurrently. The result has the error of each bad file, by name.
func (p Place) Verify(ctx context.Context, open func(Segment) *segment.File) (map[string]error, error) {
	l := p.list(nil)
	bad := map[string]error{}
	for _, name := range l.unusable {
		bad[name] = ErrUnusable
	}
	for i, err := range verifyRuns(ctx, l.runs, open) {
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // else it was merged
			bad[l.runs[i].file.Name] = err
		}
	}
	return bad, ctx.Err()
}

// verifyRuns returns the error of each run. Runs differ widely in size, so the workers divide their segments.
func verifyRuns(ctx context.Context, runs []*run, open func(Segment) *segment.File) []error {
	workers := runtime.GOMAXPROCS(0)
	audits, errs := make([]*audit, len(runs)), make([]error, len(runs))
	_ = parallel.Each(ctx, workers, len(runs), func(w parallel.Worker, i int) error {
		audits[i], errs[i] = runs[i].audit(func() error {
			w.Yield()
			return ctx.Err()
		})
		return nil
	})
	type check struct {
		run, position int
		err           error
	}
	var checks []check
	for i, a := range audits {
		for position := 0; a != nil && position < len(a.list); position++ {
			checks = append(checks, check{run: i, position: position})
		}
	}
	_ = parallel.Each(ctx, workers, len(checks), func(_ parallel.Worker, i int) error { // Verify asks the context
		c := &checks[i]
		c.err = audits[c.run].verifySegment(c.position, open)
		return ctx.Err()
	})
	for _, c := range checks {
		if errs[c.run] == nil && errors.Is(c.err, ErrWrong) { // other errors are the segment's
			errs[c.run] = c.err
		}
	}
	for i, a := range audits {
		if errs[i] == nil && len(a.corrupt) > 0 {
			errs[i] = ErrUnusable
		}
	}
	return errs
}

func (a *audit) verifySegment(position int, open func(Segment) *segment.File) error {
	f := open(a.list[position])
	if f == nil || SegmentOf(f.Header()) != a.list[position] {
		return nil
	}
	defer f.Evict()
	return a.compareFile(position, f)
}

// A Checker compares segments with the index, wherever they are stored. The zero value is ready, and safe for
// concurrent use.
type Checker struct {
	mu     sync.Mutex
	runs   []*run
	audits map[*run]*audit // nil before the first call
}

// Check returns ErrWrong if a lookup could miss a record of the file.
func (c *Checker) Check(ctx context.Context, p Place, f *segment.File) error {
	s := SegmentOf(f.Header())
	a, err := c.auditAt(ctx, p, s.First)
	if a == nil {
		return err
	}
	if position := slices.Index(a.list, s); position >= 0 {
		err = a.compareFile(position, f)
	}
	if errors.Is(err, fs.ErrNotExist) && !p.has(a.run) { // it was merged meanwhile
		return nil
	}
	return err
}

func (p Place) has(r *run) bool {
	_, err := p.FS.Stat(r.path)
	return err == nil
}

// auditAt returns nil if no readable run has the record seq.
func (c *Checker) auditAt(ctx context.Context, p Place, seq uint64) (*audit, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.audits == nil {
		c.runs, c.audits = p.list(nil).runs, map[*run]*audit{}
	}
	r := runAt(c.runs, seq)
	if r != nil && c.audits[r] == nil {
		c.audits[r], _ = r.audit(ctx.Err) // what cannot be read rules nothing out
	}
	return c.audits[r], ctx.Err()
}
