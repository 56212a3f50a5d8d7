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
	opens          []int // columns that are read for the selected rows
	fromDisk       bool  // the parts may not be in memory, so their columns are asked for together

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

func (q *Query) preselector() *preselector { return newPreselector(q.workersMax(), q.share) }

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
	if p == nil || w.reverse {
		return preselection{}
	}
	if k == 0 || k >= p.first+len(p.round) {
		p.first, p.round = k, nil
		p.fromDisk = p.fromDisk || fromDisk
		if c.selectedFew {
			p.runRound(c, w.parts[k:], w.cols...)
		}
	}
	if p.round == nil {
		return preselection{}
	}
	return p.round[k-p.first]
}

// runRound tests the first parts of a list, if they are enough work to divide. The walk reads cols.
func (p *preselector) runRound(c *cursor, list []part, cols ...int) {
	n, records := 0, 0
	for n < len(list) && list[n].err == nil && !list[n].Remote() {
		if n >= p.workers && records >= p.workers*roundShares*p.share {
			break
		}
		records += list[n].Len()
		n++
	}
	p.round = make([]preselection, max(1, n))
	workers := min(p.workers, n, records/p.share)
	if workers < 2 {
		return
	}
	began, opens := time.Now(), slices.Concat(cols, p.opens)
	_ = parallel.Each(c.ctx, workers, n, func(_ parallel.Worker, i int) error { // the walk sees the context too
		w := workerPool.Get().(*worker)
		defer w.finish()
		w.cursor.reset(c.ctx, c.b.s, c.where)
		w.listsUnsifted = c.listsUnsifted
		if p.fromDisk {
			w.willNeed(&list[i], nil)
		}
		p.round[i] = w.preselect(&list[i], opens)
		return c.ctx.Err()
	})
	p.fromDisk = time.Since(began) > time.Duration(n)*slowPart+time.Duration(records)*slowRecord
}

// preselect finds the rows of a part for which the condition holds.
func (c *cursor) preselect(pt *part, opens []int) preselection {
	if !c.enter(pt) || c.left == always || c.acquire(nil) != nil {
		return preselection{}
	}
	defer pt.Release()
	var rows []uint32
	most := pt.Len() / preselectedStride
	err := disk.Guard(func() error {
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
		if err := c.ctx.Err(); err != nil {
			return false, err
		}
		lo := rows[0]
		n, _ := slices.BinarySearch(rows, uint32(c.b.windowEnd(int(lo), c.hi)))
		n = min(n, w.window)
		c.from, c.to = int(lo), int(rows[n-1])+1
		sel := rows[:n]
		rows = rows[n:]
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
