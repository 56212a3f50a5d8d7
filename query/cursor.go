package query

import (
	"context"
	"errors"
	"math"
	"slices"
	"sort"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A cursor reads the parts of a snapshot, one at a time: it knows which records
// of the part a condition may hold for, and has a window on their columns. All
// that reads records of a snapshot does it through a cursor.
type cursor struct {
	ctx   context.Context
	pace  *parallel.Pace // of ctx; may be nil
	use   *memo.Use      // of ctx
	where *tree
	b     *block
	zone  []zone   // of each column of the part, when first asked for
	sel   []uint32 // scratch: selected positions
	long  []uint32 // scratch: the same of a window longer than a block
	cols  []int    // scratch: columns to open

	sparse        bool // few records of the last window were selected
	selectedFew   bool // the same for the last part that a walk has read
	listsUnsifted bool // see walk.spreadIDs

	found Selection // the one that Filter.Scan yields

	// The part that is read, its records [lo, hi) outside of which the condition
	// can't hold, and what is left of the condition for them.
	part     *part
	g        segment.Segment
	lo, hi   int
	from, to int // the window at hand, which may be longer than a block
	left     *tree

	// Methods as functions, made once.
	knownOf, cheapOf func(col int) (span, bool)
	openPart         func() error
}

// A zone is what is known of a column's values in a part.
type zone struct {
	span  span
	known bool
	asked bool
}

// init makes the cursor's functions; its address must not change afterwards.
func (c *cursor) init() {
	c.knownOf, c.cheapOf, c.openPart = c.known, c.cheap, c.open
}

// reset gets the cursor ready for a condition on records of schema s.
func (c *cursor) reset(ctx context.Context, s *schema.Schema, where *tree) {
	c.ctx, c.pace, c.use, c.where = ctx, parallel.PaceOf(ctx), memo.From(ctx), where
	c.sparse, c.selectedFew, c.listsUnsifted = false, false, false
	if c.b == nil || c.b.s != s {
		c.b = newBlock(s)
	}
	clear(c.b.estimated)
	c.b.most = where.window()
	c.zone = slices.Grow(c.zone[:0], len(c.b.cols))[:len(c.b.cols)]
}

// clear forgets the query; the memory stays for the next one.
func (c *cursor) clear() {
	c.b.close()
	c.ctx, c.use, c.where, c.part, c.left = nil, nil, nil, nil, nil
	c.g, c.found = segment.Segment{}, Selection{}
}

// known returns the order numbers between which a column's values in the part are.
func (c *cursor) known(id int) (span, bool) {
	z := &c.zone[id+2]
	if id == midColumn(c.b.s) {
		return span{}, false
	}
	if z.asked {
		return z.span, z.known
	}
	z.asked = true
	z.span, z.known = c.part.bounds(id, c.b.col(id).kind)
	return z.span, z.known
}

// bound is known, or all of the kind.
func (c *cursor) bound(id int) span {
	if s, ok := c.known(id); ok {
		return s
	}
	return domain(c.b.col(id).kind)
}

// cheap is known, for what costs no read of a footer.
func (c *cursor) cheap(id int) (span, bool) {
	if id < 0 {
		return c.known(id)
	}
	return span{}, false
}

// enter makes pt the part that is read, and finds what is left of the condition
// for it. It reports whether the part has to be read.
func (c *cursor) enter(pt *part) bool {
	c.part = pt
	clear(c.zone)
	if c.left = c.where.under(c.cheapOf); c.left != never {
		c.left = c.left.under(c.knownOf)
	}
	return c.left != never && pt.Len() > 0
}

// ruledOut reports whether the headers alone rule the part out.
func (c *cursor) ruledOut(pt *part) bool {
	c.part = pt
	clear(c.zone)
	return pt.Len() == 0 || c.where.under(c.cheapOf) == never
}

// acquire acquires the part that was entered, to read cols and the condition's
// columns. Release it unless there is an error.
func (c *cursor) acquire(cols []int) (err error) {
	if c.g, err = c.part.Acquire(); err != nil {
		return within(err, uint64(c.part.First), uint64(c.part.End))
	}
	c.use.NoteScan(c.part.Len())
	c.b.part = c.part
	c.cols = append(c.cols[:0], cols...)
	return nil
}

// open finds lo, hi and left of the acquired part, by the records' numbers and,
// where times are sorted, by time, and opens the columns. It may fault.
func (c *cursor) open() error {
	c.lo, c.hi = 0, c.g.Len()
	if s, ok := c.left.conjunct(colSeq); ok {
		h := s.hull()
		c.lo = c.g.RowOf(h.lo)
		if h.hi < math.MaxUint64 {
			c.hi = c.g.RowOf(h.hi + 1)
		}
		if c.lo == c.hi {
			return nil
		}
		if len(s) == 1 {
			c.left = c.left.without(colSeq)
		}
	}
	if s, ok := c.left.conjunct(colTime); ok && c.part.sorted() {
		if err := c.b.open(c.g, timeOnly); err != nil {
			return err
		}
		h := s.hull()
		c.lo = c.byTime(c.lo, c.hi, h.lo)
		if h.hi < math.MaxUint64 {
			c.hi = c.byTime(c.lo, c.hi, h.hi+1)
		}
		if len(s) == 1 {
			c.left = c.left.without(colTime)
		}
	}
	if err := c.sift(); err != nil {
		return err
	}
	if c.lo == c.hi {
		return nil
	}
	c.cols = c.left.columns(c.cols)
	if err := c.b.open(c.g, c.cols); err != nil {
		return err
	}
	for _, id := range c.cols {
		col := c.b.col(id)
		col.bounds = c.bound(id)
		col.largest = float64(magnitude(col.bounds, col.kind.Signed()))
	}
	return nil
}

// byTime returns the first of records [lo, hi) of a sorted part whose time has at least
// the order number t; hi if there is none. Times mostly grow evenly, so it looks first
// where t would then be: a search by halves waits for memory at nearly each step.
func (c *cursor) byTime(lo, hi int, t uint64) int {
	h := &c.part.h
	first, last := order(uint64(h.MinTime), true), order(uint64(h.MaxTime), true)
	switch {
	case t <= first || lo == hi:
		return lo
	case t > last:
		return hi
	}
	before := func(i int) bool { return order(c.b.at(colTime, i), true) < t }
	even := float64(t-first) / float64(last-first) * float64(h.Count-1)
	guess := min(max(int(even)-int(c.g.First()-h.First), lo), hi-1)
	gap := 1
	if before(guess) {
		for lo = guess + 1; lo+gap < hi && before(lo+gap); gap *= 4 {
			lo += gap + 1
		}
		hi = min(hi, lo+gap)
	} else {
		for hi = guess; hi-gap >= lo && !before(hi-gap); gap *= 4 {
			hi -= gap
		}
		lo = max(lo, hi-gap)
	}
	return lo + sort.Search(hi-lo, func(i int) bool { return !before(lo + i) })
}

var timeOnly = []int{colTime}

// willNeed asks for the columns of a part ahead: those of the condition, and cols.
func (c *cursor) willNeed(pt *part, cols []int) {
	if !c.enter(pt) {
		return
	}
	g, err := pt.Acquire()
	if err != nil {
		return // acquire reports it
	}
	c.cols = c.left.columns(append(c.cols[:0], cols...))
	c.cols = slices.DeleteFunc(c.cols, func(id int) bool { return id == colSeq || id == midColumn(c.b.s) })
	g.Ahead(c.cols)
	pt.Release()
}

// width returns the bytes of a record's values in columns, those of the condition left out.
func (c *cursor) width(cols []int) (n int) {
	for _, id := range cols {
		n += c.b.col(id).kind.Size()
	}
	return n
}

// pick loads the window [lo, hi) and returns the selected positions in it, nil
// for all, and their number.
func (c *cursor) pick(lo, hi int, t *tree) (sel []uint32, n int) {
	b := c.b
	b.load(lo, hi)
	if t == always {
		c.sparse = false
		return nil, b.n
	}
	mask := b.eval(t)
	n = kernel.Count(mask, b.n)
	c.sparse = n <= b.n/sparseStride
	if n == b.n {
		return nil, n
	}
	c.sel = kernel.Select(c.sel[:0], mask, b.n)
	return c.sel, n
}

// selectedAt returns the kth of the positions that pick has returned.
func selectedAt(sel []uint32, k int) int {
	if sel == nil {
		return k
	}
	return int(sel[k])
}

// windowFor returns how many records to pick next, for a caller that wants up to n at a time. Where few are
// selected, a longer window lets the cache misses of fetching their values overlap.
func (c *cursor) windowFor(n int) int {
	if c.sparse {
		return max(n, c.b.size)
	}
	return n
}

// A walk is a way through the parts of a snapshot.
type walk struct {
	parts    []part
	edits    editList      // for eachIn to apply
	lookup   *index.Lookup // for eachIn, if the caller has begun one
	reverse  bool
	window   int   // records that are picked at a time, at most
	stretch  bool  // window limits only the selected records
	cols     []int // that take needs
	ahead    bool  // ask for the next part's columns while one is read
	missing  func(*stream.DroppedError) error
	damaged  func(error) error // may be nil
	passed   func(records int) // may be nil
	needless func() bool       // rules out the part that the cursor has entered; may be nil
	threads  *preselector      // may be nil

	// spreadIDs says that the condition lists IDs from all over a period. With an index, most listed parts then have
	// one, and it is cheaper to test the narrow columns first than to sift.
	spreadIDs bool
	unindexed bool // eachIn begins no lookup
	readsOnce bool // it is a scan, which can report a gap that has come about since the snapshot
	selects   bool // take reads no value, so a window may be longer than a block
}

// each goes through the windows that have records for which the condition
// holds: take gets the positions in the window (nil for all) and their number,
// and may fault; then give reports whether to continue. Gaps are passed to missing.
func (c *cursor) each(w *walk, take func(sel []uint32, n int), give func() bool) error {
	asked := 0 // the last part that was
	slow := 0  // as in an execution
	defer w.threads.stop()
	for k := range w.parts {
		i := w.place(k)
		if k == 0 && w.ahead || k > 0 && (slow >= slowParts || w.parts[i].Remote()) {
			asked = c.askAhead(w, k, asked)
		}
		more, err := true, w.parts[i].err
		if found := w.threads.of(c, w, k, slow >= slowParts); found.known {
			began := time.Now()
			more, err = c.listedWindows(&w.parts[i], found.rows, w, take, give)
			slow = countSlow(slow, began, &w.parts[i], len(found.rows) == 0)
		} else if err == nil {
			began := time.Now()
			more, err = c.windows(&w.parts[i], w, take, give)
			slow = countSlow(slow, began, &w.parts[i], c.left == never)
		}
		if _, failure := w.parts[i].gapOf(err); !w.readsOnce && errors.Is(failure, ErrOvertaken) {
			return failure
		}
		if d, ok := errors.AsType[*stream.DroppedError](err); ok && w.missing != nil {
			more, err = true, w.missing(d)
		}
		if w.damaged != nil && (errors.Is(err, stream.ErrCorrupt) || errors.Is(err, stream.ErrFault)) {
			more, err = true, w.damaged(err)
		}
		if err != nil || !more {
			return err
		}
	}
	return nil
}

// countSlow returns how many parts in a row were slow, after one more that was read or skipped.
func countSlow(slow int, began time.Time, pt *part, skipped bool) int {
	switch {
	case skipped || slow >= slowParts:
		return slow
	case pt.wasSlow(began):
		return slow + 1
	}
	return 0
}

// place returns the index of the kth part of the walk.
func (w *walk) place(k int) int {
	if w.reverse {
		return len(w.parts) - 1 - k
	}
	return k
}

// askAhead asks for the part after the kth, and where they are in a bucket for more: the further the
// walk has come, the more it will need. It returns the last one that was asked for.
func (c *cursor) askAhead(w *walk, k, asked int) int {
	most, bytes := 1, 0
	if w.parts[w.place(k)].Remote() {
		most = min(1+2*k, farParts)
	}
	for n := k + 1; n <= k+most && n < len(w.parts); n++ {
		pt := &w.parts[w.place(n)]
		if bytes += pt.Len() * c.width(w.cols); n > k+1 && bytes > farBytes {
			break
		}
		if n > asked {
			c.willNeed(pt, w.cols)
			asked = n
		}
	}
	return asked
}

// windows goes through the windows of one part. more is false if give was.
func (c *cursor) windows(pt *part, w *walk, take func(sel []uint32, n int),
	give func() bool) (more bool, err error) {
	skipped := !c.enter(pt)
	if !skipped && w.needless != nil && w.needless() {
		c.left, skipped = never, true
	}
	if skipped {
		pt.Skip()
		w.pass(pt.Len())
		return true, nil
	}
	if err := c.acquire(w.cols); err != nil {
		return false, err
	}
	defer pt.Release()
	pt.Count()
	if err := disk.Guard(c.openPart); err != nil {
		return false, err
	}
	lo, hi, selected := c.lo, c.hi, 0
	w.pass(pt.Len() - (hi - lo))
	for more = true; more && lo < hi; {
		if err := c.proceed(); err != nil {
			return false, err
		}
		size := w.window
		if w.stretch {
			size = c.windowFor(size)
		}
		i, j := lo, lo+min(size, hi-lo)
		if w.reverse {
			i, j = max(lo, hi-size), hi
		}
		n := 0
		c.from, c.to = i, j
		err := disk.Guard(func() error {
			var sel []uint32
			if sel, n = c.pickLong(i, j); n > 0 && n <= w.window {
				take(sel, n)
			}
			return nil
		})
		if err != nil {
			return false, err
		}
		if n > w.window {
			c.sparse = false
			continue // with a shorter window
		}
		if n > 0 {
			more = give()
		}
		selected += n
		w.pass(j - i)
		if w.reverse {
			hi = i
		} else {
			lo = j
		}
	}
	c.selectedFew = selected <= pt.Len()/preselectedStride
	return more, nil
}

// pickLong is pick with what is left of the condition, for windows of any length.
func (c *cursor) pickLong(lo, hi int) (sel []uint32, n int) {
	if c.left == always || hi-lo <= blockColumns {
		return c.pick(lo, hi, c.left)
	}
	c.long = c.long[:0]
	for i, end := lo, 0; i < hi; i = end {
		end = c.b.windowEnd(i, hi)
		sel, n := c.pick(i, end, c.left)
		for k := range n {
			c.long = append(c.long, uint32(i-lo+selectedAt(sel, k)))
		}
	}
	if len(c.long) == hi-lo {
		return nil, hi - lo
	}
	return c.long, len(c.long)
}

// pass reports records that the walk is done with.
func (w *walk) pass(records int) {
	if w.passed != nil && records > 0 {
		w.passed(records)
	}
}
