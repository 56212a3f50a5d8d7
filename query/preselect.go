package query

import (
	"slices"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/parallel"
)

// A walk passes its records on in order, so it has one goroutine. But if its condition selects few records, most of its
// time goes into testing the others, and that needs no order. A preselector tests the next parts on several goroutines,
// and the walk then visits only the rows that they have found. Whatever is unusual is left to the walk itself: an
// error, a part in a bucket, or one with many selected records.
//
// In a new process, most of the remaining time goes into the checksums of the columns that the walk reads for those few
// rows. So the goroutines open them too.
//
// On two cores, that saves a third or more of `dump --where 'px * qty > 90000000'` in a running process.

const (
	// preselectedStride is the least mean distance between the rows that are listed for a part.
	preselectedStride = 16
	// roundShares is the work of each goroutine in a round. It is wasted if the walk's caller stops early.
	roundShares = 8
	// preselectorsMax bounds the goroutines, and with them the memory for rows.
	preselectorsMax = 16
)

// A preselector belongs to one walk. A nil one finds nothing.
type preselector struct {
	workers, share int
	opens          []int  // columns that are read for the selected rows
	leads          []lead // if not nil, the walk wants only their rows
	fromDisk       bool   // the parts may not be in memory, so their columns are asked for together

	first int            // the walk's part for round[0]
	round []preselection // of consecutive parts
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
	if k == 0 || k >= p.first+len(p.round) {
		p.first, p.round = k, nil
		p.fromDisk = p.fromDisk || fromDisk
		if c.selectedFew || p.leads != nil {
			p.runRound(c, w, k)
		}
	}
	if p.round == nil {
		return preselection{}
	}
	return p.round[k-p.first]
}

// runRound tests the parts of a walk from k on, if they are enough work to divide.
func (p *preselector) runRound(c *cursor, way *walk, k int) {
	partAt := func(i int) *part { return &way.parts[way.place(k+i)] }
	n, records := 0, 0
	for k+n < len(way.parts) && partAt(n).err == nil && !partAt(n).Remote() {
		if n >= p.workers && records >= p.workers*roundShares*p.share {
			break
		}
		records += partAt(n).Len()
		n++
	}
	p.round = make([]preselection, max(1, n))
	workers := min(p.workers, n, records/p.share)
	if workers < 2 && p.leads == nil {
		return
	}
	began, opens := time.Now(), slices.Concat(way.cols, p.opens)
	_ = parallel.Each(c.ctx, workers, n, func(_ parallel.Worker, i int) error { // the walk sees the context too
		w := workerPool.Get().(*worker)
		defer w.finish()
		w.cursor.reset(c.ctx, c.b.s, c.where)
		w.listsUnsifted = c.listsUnsifted
		if p.fromDisk {
			w.willNeed(partAt(i), nil)
		}
		p.round[i] = w.preselect(partAt(i), opens, p.leads)
		return c.ctx.Err()
	})
	p.fromDisk = time.Since(began) > time.Duration(n)*slowPart+time.Duration(records)*slowRecord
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
	n, _ := slices.BinarySearch(rows, uint32(c.b.windowEnd(int(rows[0]), c.hi)))
	n = min(n, w.window)
	return rows[:n], rows[n:]
}
