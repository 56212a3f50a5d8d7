package query

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/disk"
)

// A walk passes its records on in order, so it has one goroutine. But if its condition selects few records, most of its
// time goes into testing the others, and that needs no order. A preselector tests the next parts on several goroutines,
// and the walk then visits only the rows that they have found. Whatever is unusual is left to the walk itself: an
// error, a part in a bucket or on a slow disk, or one with many selected records.

const (
	// preselectedStride is the least mean distance between the rows that are listed for a part.
	preselectedStride = 16
	// roundShares is the work of each goroutine in a round. It is wasted if the walk's caller stops early.
	roundShares = 8
	// preselectorsMax bounds the goroutines, and with them the memory for rows.
	preselectorsMax = 8
)

// A preselector belongs to one walk. A nil one finds nothing.
type preselector struct {
	workers, share int

	first int            // the walk's part for round[0]
	round []preselection // of consecutive parts
}

// A preselection has the rows of a part for which the walk's condition holds.
type preselection struct {
	rows  []uint32
	known bool
}

// preselector returns nil if the query has one worker.
func (q *Query) preselector() *preselector {
	workers := min(q.workersMax(), preselectorsMax)
	if workers == 1 {
		return nil
	}
	return &preselector{workers: workers, share: q.share}
}

// of returns what is known of part k of a walk. It is called for each part in turn, while c has that walk. fromDisk
// means that the walk asks for columns ahead, which the rounds do not.
func (p *preselector) of(c *cursor, w *walk, k int, fromDisk bool) preselection {
	if p == nil || w.reverse || w.passed != nil {
		return preselection{}
	}
	if k == 0 || k >= p.first+len(p.round) {
		p.first, p.round = k, nil
		if c.selectedFew && !fromDisk {
			p.runRound(c, w.parts[k:])
		}
	}
	if p.round == nil {
		return preselection{}
	}
	return p.round[k-p.first]
}

// runRound tests the first parts of a list, if they are enough work to divide.
func (p *preselector) runRound(c *cursor, list []part) {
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
	var next atomic.Int64
	work := func() {
		w := workerPool.Get().(*worker)
		defer w.finish()
		w.cursor.reset(c.ctx, c.b.s, c.where)
		w.listsUnsifted = c.listsUnsifted
		for i := int(next.Add(1) - 1); i < n && c.ctx.Err() == nil; i = int(next.Add(1) - 1) {
			p.round[i] = w.preselect(&list[i])
		}
	}
	began := time.Now()
	var wg sync.WaitGroup
	for range workers - 1 {
		wg.Go(work)
	}
	work()
	wg.Wait()
	if time.Since(began) > time.Duration(n)*slowPart+time.Duration(records)*slowRecord {
		// The walk reads the next parts itself, and so finds out whether they come from a disk.
		p.round = append(p.round, make([]preselection, slowParts)...)
	}
}

// preselect finds the rows of a part for which the condition holds.
func (c *cursor) preselect(pt *part) preselection {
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
	return preselection{rows: rows, known: true}
}

// listedWindows is windows for a part whose selected rows are known. It changes them.
func (c *cursor) listedWindows(pt *part, rows []uint32, w *walk, take func(sel []uint32, n int),
	give func() bool) (more bool, err error) {
	c.enter(pt)
	c.left, c.selectedFew = always, true
	pt.Count()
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
