package index

import (
	"context"
	"errors"
	"hash/maphash"
	"io/fs"
	"slices"
	"sync"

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
	in, err := r.open(sequential)
	if err != nil {
		return nil, err
	}
	defer in.close()
	a := &audit{run: r, seed: maphash.MakeSeed(), sums: make([]uint64, r.Segments), corrupt: map[uint64]bool{}}
	if a.list, err = in.segments(); err != nil {
		return nil, err
	}
	var pairs []pair
	for slot := range r.slots() {
		if err := pause(); err != nil {
			return nil, err
		}
		pairs, err = in.slot(pairs[:0], slot, allHashes)
		if errors.Is(err, ErrUnusable) {
			a.corrupt[slot] = true
		} else if err != nil {
			return nil, err
		}
		for _, p := range pairs {
			a.sums[positionOf(p)] += maphash.Comparable(a.seed, p)
		}
	}
	return a, nil
}

// compare returns ErrWrong unless the run has the keys of the records g for the segment at a position.
func (a *audit) compare(position int, g segment.Segment) error {
	pairs, err := a.appendPairs(nil, g, position)
	if err != nil {
		return err
	}
	sum := uint64(0)
	for _, p := range new(sorter).distinct(pairs, 0) {
		if !a.corrupt[a.slotOf(p)] {
			sum += maphash.Comparable(a.seed, p)
		}
	}
	if sum != a.sums[position] {
		return ErrWrong
	}
	return nil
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
// not at hand. The result has the error of each bad file, by name.
func (p Place) Verify(ctx context.Context, open func(Segment) *segment.File) (map[string]error, error) {
	l := p.list(nil)
	bad := map[string]error{}
	for _, name := range l.unusable {
		bad[name] = ErrUnusable
	}
	for _, r := range l.runs {
		if err := r.verify(ctx, open); err != nil && !errors.Is(err, fs.ErrNotExist) { // else it was merged
			bad[r.file.Name] = err
		}
	}
	return bad, ctx.Err()
}

func (r *run) verify(ctx context.Context, open func(Segment) *segment.File) error {
	a, err := r.audit(ctx.Err)
	if err != nil {
		return err
	}
	for position, s := range a.list {
		if err := ctx.Err(); err != nil {
			return err
		}
		f := open(s)
		if f == nil || SegmentOf(f.Header()) != s {
			continue
		}
		err := a.compareFile(position, f)
		f.Evict()
		if errors.Is(err, ErrWrong) { // other errors are the segment's
			return err
		}
	}
	if len(a.corrupt) > 0 {
		return ErrUnusable
	}
	return nil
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
		return a.compareFile(position, f)
	}
	return nil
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
