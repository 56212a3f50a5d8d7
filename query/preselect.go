package query

import (
	"slices"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/parallel"
)

// A walk passes its records on in order, so it has one goroutine. But if its condition selects few records, most of its
// time goes into testing the others, and that needs no order. A preselector tests the next parts on further goroutines,
// while the walk visits the rows that were found in earlier parts. Whatever is unusual is left to the walk itself: an
// error, a part in a bucket, or one with many selected records.
//
// In a new process, most of the remaining time goes into the checksums of the columns that the walk reads for those few
// rows. So the goroutines open them too.
//
// On two cores, that saves a third or more of `dump --where 'px * qty > 90000000'` in a running process.

const (
	// preselectedStride is the least mean distance between the rows that are listed for a part.
	preselectedStride = 16
	// partsAhead is how many parts each goroutine may test before the walk needs them. That work is wasted if the
	// walk's caller stops early.
	partsAhead = 4
	// roundPartsMax limits the search for the end of a round.
	roundPartsMax = 1 << 10
	// preselectorsMax bounds the goroutines, and with them the memory for rows.
	preselectorsMax = 16
)

// A preselector belongs to one walk. A nil one finds nothing.
type preselector struct {
	workers, share int
	opens          []int  // columns that are read for the selected rows
	leads          []lead // if not nil, the walk wants only their rows

	// A round is the walk's parts [first, end), which are all local.
	first, end int
	ahead      *parallel.Ahead // nil if the round is too short to divide
	found      []preselection  // a ring of the results
	slow       atomic.Int32    // as in an execution
}

// A preselection has the rows of a part for which the walk's condition holds.
type preselection struct {
	rows  []uint32
	known bool
}

// newPreselector returns nil for a single worker. share is the number of records that a further one is worth.
func newPreselector(workers, share int) *preselector {
	if workers <= 1 {
		return nil
	}
	return &preselector{workers: min(workers, preselectorsMax), share: share}
}

func (q *Query) preselector() *preselector { return newPreselector(q.workersNow(), q.share) }

// following returns a preselector for a walk that wants only the rows of some leads, which may be nil.
func (q *Query) following(leads []lead) *preselector {
	if leads == nil {
		return q.preselector()
	}
	return &preselector{workers: min(q.workersNow(), preselectorsMax), share: q.share, leads: leads}
}

// opening returns p, for a walk whose caller reads further columns of the selected rows. p may be nil.
func (p *preselector) opening(cols []int) *preselector {
	if p != nil {
		p.opens = cols
	}
	return p
}

// of returns what is known of part k of a walk. It is called for each part in turn, while c has that walk. fromDisk
// means that the walk asks for columns ahead.
func (p *preselector) of(c *cursor, w *walk, k int, fromDisk bool) preselection {
	if p == nil {
		return preselection{}
	}
	if fromDisk {
		p.slow.Store(slowParts)
	}
	isWorthIt := c.selectedFew || p.leads != nil
	if k >= p.end || !isWorthIt {
		p.stop()
	}
	if k >= p.end && isWorthIt {
		p.beginRound(c, w, k)
	}
	if p.ahead == nil {
		return preselection{}
	}
	p.ahead.Await(k - p.first)
	return p.found[(k-p.first)%len(p.found)]
}

// stop ends the round, and waits for its goroutines. p may be nil.
func (p *preselector) stop() {
	if p == nil {
		return
	}
	if p.ahead != nil {
		p.ahead.Stop()
	}
	p.ahead, p.end = nil, 0
}

// beginRound begins to test the parts of a walk from k on, if they are enough work to divide.
func (p *preselector) beginRound(c *cursor, way *walk, k int) {
	partAt := func(i int) *part { return &way.parts[way.place(k+i)] }
	n, records := 0, 0
	for n < min(len(way.parts)-k, roundPartsMax) && partAt(n).err == nil && !partAt(n).Remote() {
		records += partAt(n).Len()
		n++
	}
	p.first, p.end = k, k+n
	workers := min(p.workers, n, records/p.share)
	if n == 0 || (workers < 2 && p.leads == nil) {
		return
	}
	ctx, s, where, listsUnsifted := c.ctx, c.b.s, c.where, c.listsUnsifted // the walk changes its cursor
	opens := slices.Concat(way.cols, p.opens)
	p.found = make([]preselection, partsAhead*max(1, workers))
	p.ahead = parallel.StartAhead(ctx, workers, n, len(p.found), func(_, i int) {
		w := workerPool.Get().(*worker)
		defer w.finish()
		w.cursor.reset(ctx, s, where)
		w.listsUnsifted = listsUnsifted
		p.found[i%len(p.found)] = p.test(&w.cursor, partAt(i), opens)
	})
}

// test preselects one part. While parts are so slow that they may come from disk, it asks for their columns together.
func (p *preselector) test(c *cursor, pt *part, opens []int) preselection {
	if c.ctx.Err() != nil { // the walk sees the context too
		return preselection{}
	}
	began := time.Now()
	if p.slow.Load() >= slowParts {
		c.willNeed(pt, nil)
	}
	found := c.preselect(pt, opens, p.leads)
	if pt.wasSlow(began) {
		p.slow.Add(1)
	} else {
		p.slow.Store(0)
	}
	return found
}

// preselect finds the rows of a part for which the condition holds.
func (c *cursor) preselect(pt *part, opens []int, leads []lead) preselection {
	if !c.enter(pt) || c.left == always || c.acquire(nil) != nil {
		return preselection{}
	}
	defer pt.Release()
	var rows []uint32
	most := pt.Len() / preselectedStride
	err := disk.Guard(func() (err error) {
		if found := c.follow(leads); found.known {
			rows, err = c.selectAmong(found.rows)
			return err
		}
		if err := c.open(); err != nil {
			return err
		}
		for lo, hi := c.lo, 0; lo < c.hi && len(rows) <= most; lo = hi {
			hi = c.b.windowEnd(lo, c.hi)
			sel, n := c.pick(lo, hi, c.left)
			for k := range n {
				rows = append(rows, uint32(lo+selectedAt(sel, k)))
			}
		}
		return nil
	})
	if err != nil || len(rows) > most {
		return preselection{}
	}
	if len(rows) > 0 {
		_ = disk.Guard(func() error { return c.verifyVarying(opens) }) // the walk meets an error again
	}
	return preselection{rows: rows, known: true}
}

// verifyVarying opens those columns of the acquired part that have more than one value.
func (c *cursor) verifyVarying(cols []int) error {
	for _, id := range cols {
		if bounds := c.bound(id); id == colSeq || bounds.lo == bounds.hi {
			continue
		}
		if _, err := c.g.Values(id); err != nil {
			return err
		}
	}
	return nil
}

// listedWindows is windows for a part whose selected rows are known. It changes them.
func (c *cursor) listedWindows(pt *part, rows []uint32, w *walk, take func(sel []uint32, n int),
	give func() bool) (more bool, err error) {
	c.enter(pt)
	c.left, c.selectedFew = always, true
	pt.Count()
	w.pass(pt.Len())
	if len(rows) == 0 {
		return true, c.ctx.Err()
	}
	if err := c.acquire(w.cols); err != nil {
		return false, err
	}
	defer pt.Release()
	if err := disk.Guard(c.openPart); err != nil {
		return false, err
	}
	for more = true; more && len(rows) > 0; more = give() {
		if err := c.proceed(); err != nil {
			return false, err
		}
		var sel []uint32
		sel, rows = c.nextListed(rows, w)
		lo, n := sel[0], len(sel)
		c.from, c.to = int(lo), int(sel[n-1])+1
		for i := range sel {
			sel[i] -= lo
		}
		err := disk.Guard(func() error {
			c.b.load(c.from, c.to)
			take(sel, n)
			return nil
		})
		if err != nil {
			return false, err
		}
	}
	return more, nil
}

// nextListed splits off the rows of a walk's next window.
func (c *cursor) nextListed(rows []uint32, w *walk) (window, rest []uint32) {
	if w.reverse {
		n, _ := slices.BinarySearch(rows, uint32(max(0, int(rows[len(rows)-1])+1-c.b.size)))
		n = max(n, len(rows)-w.window)
		return rows[n:], rows[:n]
	}
	end := c.b.windowEnd(int(rows[0]), c.hi)
	if w.selects { // the cache misses of the Selection's reader overlap if it has many rows
		end = int(rows[0]) + min(w.window, c.hi-int(rows[0]))
	}
	n, _ := slices.BinarySearch(rows, uint32(end))
	n = min(n, w.window)
	return rows[:n], rows[n:]
}
