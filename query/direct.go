package query

import (
	"math"
	"unsafe"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/schema"
)

// The usual groups by small keys (an instrument, a side, an account among a few
// thousand) go through a table with a cell for every key of 16 bits: one pass
// over key, price and quantity does all that a candle needs. What the cells hold
// is flushed into the groups at the end of a run, and before a sum could overflow.

// A directPlan reports whether a query is of that kind, and which accumulators it fills: -1 is none.
type directPlan struct {
	ok      bool
	candles bool
	p, q    int // columns; p is that of candles, too; -1 is none, q in its place
	dot     int
	sum     int
	first   int
	last    int
	min     int
	max     int
}

const noColumn = -3

// planDirect finds out whether the accumulators are those of one price and one quantity.
func (p *plan) planDirect() {
	t := directPlan{ok: true, p: noColumn, q: noColumn, dot: -1, sum: -1, first: -1, last: -1, min: -1, max: -1}
	same := func(col *int, id int) {
		if *col == noColumn {
			*col = id
		}
		t.ok = t.ok && *col == id
	}
	for i, x := range p.accumulators {
		switch x.op {
		case accSum:
			same(&t.q, x.a)
			t.sum = i
		case accDot:
			same(&t.p, x.a)
			same(&t.q, x.b)
			t.dot = i
		case accEarliest, accLatest: // the table has no room for times
			t.ok = false
		case accFirst, accLast, accMin, accMax:
			same(&t.p, x.a)
			t.candles = true
			*map[accumulatorOp]*int{accFirst: &t.first, accLast: &t.last, accMin: &t.min,
				accMax: &t.max}[x.op] = i
		}
	}
	p.direct = t
}

// A directAggregation adds records to groups through a table with a cell for
// every key. It owns the table, and what is in it.
type directAggregation struct {
	c      *cursor
	p      *plan
	groups *groups
	hash   *hashAggregation // for records that the table isn't made for
	cells  *[kernel.TableSize]kernel.Pair
	prices *[kernel.TableSize]kernel.Prices // of candles
	taken  []uint16                         // scratch: places with records
	slots  []exact.Int                      // scratch
	gids   []uint16                         // scratch: keys as places in the table
	lo, hi uint16                           // the places that may be taken
	filled bool
	seq    uint64 // of the first record's block
	room   uint64 // how much more the sums of products of 64 bits can take
	roomQ  uint64 // how much more the sums of quantities can take
	left   int    // how many more records the sums of products of 128 bits can take
	narrow bool   // products are of 64 bits, in lo alone
	how    mapping
	first  int // the places that keys can have are [first, end); both 0 if that isn't known
	end    int
	bucket int64
	next   uint64 // the record after those that were added
}

// reset makes the table that a query needs.
func (d *directAggregation) reset(p *plan) {
	d.p = p
	if len(p.keys) == 0 || !p.direct.ok {
		return
	}
	if d.cells == nil {
		d.cells = new([kernel.TableSize]kernel.Pair)
	}
	if p.direct.candles && d.prices == nil {
		// Half a page on from the cells: a load may wait for a store to the same place of a page.
		const half = 2048 / unsafe.Sizeof(kernel.Prices{})
		d.prices = (*[kernel.TableSize]kernel.Prices)(make([]kernel.Prices, half+kernel.TableSize)[half:])
	}
}

// add adds the records of [lo, hi), all in interval n if there are intervals. What
// the table isn't made for goes through the hash table.
func (d *directAggregation) add(lo, hi int, t *tree, n int64) error {
	p := &d.p.direct
	how, ok := d.mapping()
	if !p.ok || !ok || d.p.general || hi-lo < shortRun {
		return d.hash.add(lo, hi, t, false, n)
	}
	if d.filled && (d.how != how || d.bucket != n || p.candles && d.next != d.c.g.SeqAt(lo)) {
		if err := d.flush(); err != nil {
			return err
		}
	}
	d.how, d.bucket = how, n
	d.first, d.end = d.bound(&how)
	for i, end := lo, 0; i < hi; i = end {
		end = d.c.b.windowEnd(i, hi)
		if err := d.c.proceed(); err != nil {
			return err
		}
		sel, count := d.c.pick(i, end, t)
		if count == 0 {
			continue
		}
		done, err := d.window(sel, count)
		if err == nil && !done {
			if err = d.flush(); err == nil { // so that what is first and last stays so
				err = d.hash.window(sel, count, false, n)
			}
		}
		if err != nil {
			return err
		}
	}
	d.next = d.c.g.SeqAt(hi)
	return nil // the next records may go on with the table: of candles only those that follow
}

// window adds the selected records of the window to the table, unless it is not
// worth it, or sums could overflow.
func (d *directAggregation) window(sel []uint32, count int) (done bool, err error) {
	p := &d.p.direct
	keys := d.places(sel)
	lo, hi := uint16(d.first), uint16(d.end-1)
	if places := d.end - d.first; places <= 0 || places > count/64 { // else not worth a scan
		if lo, hi = kernel.MinMax(keys, false); int(hi-lo) > 4*count {
			return false, nil
		}
	}
	pc, qc := p.p, p.q
	if pc == noColumn {
		pc = qc
	}
	if qc == noColumn {
		qc = pc
	}
	if pc == noColumn { // only counts
		if err := d.begin(lo, hi, claim{n: count, narrow: true}); err != nil {
			return false, err
		}
		for _, k := range keys {
			d.cells[k][0].N++
		}
		return true, nil
	}
	c, ok := d.claim(pc, qc, count)
	if !ok {
		return false, nil
	}
	if err := d.begin(lo, hi, c); err != nil {
		return false, err
	}
	d.fill(keys, sel, pc, qc, c.narrow)
	return true, nil
}

// claim returns the most that records of the window can add to a cell, with
// prices in column pc and quantities in qc; false if that is more than a cell takes.
func (d *directAggregation) claim(pc, qc, count int) (c claim, ok bool) {
	mp, mq := d.c.largest(pc, math.MaxInt64), d.c.largest(qc, math.MaxInt64)
	if mp > math.MaxInt64 && !d.c.b.col(pc).kind.Signed() || mq > math.MaxInt64 &&
		!d.c.b.col(qc).kind.Signed() {
		return c, false
	}
	if !fits(mp, mq, count) {
		mp, mq = d.c.largest(pc, 0), d.c.largest(qc, 0)
	}
	if !fits128(mp, mq, recordsMax) || !fits(mq, 1, count) {
		return c, false
	}
	c = claim{n: count, q: mq * uint64(count), narrow: fits(mp, mq, count)}
	if c.narrow {
		c.pq = mp * mq * uint64(count)
	}
	return c, true
}

// fill adds the selected records to the cells of their keys.
func (d *directAggregation) fill(keys []uint16, sel []uint32, pc, qc int, narrow bool) {
	b, candles := d.c.b, d.p.direct.candles
	vp, vq := b.packed(pc, sel), b.packed(qc, sel)
	if narrow && vp.kind == schema.I32 && vq.kind == schema.I32 {
		x, y := signed32(vp), signed32(vq)
		if candles {
			kernel.AddCandles(d.prices, d.cells, keys, x, y)
		} else {
			kernel.AddCells(d.cells, keys, x, y)
		}
		return
	}
	x, y := signed64(b.packed64(pc, sel)), signed64(b.packed64(qc, sel))
	switch {
	case narrow && candles:
		kernel.AddCandles(d.prices, d.cells, keys, x, y)
	case narrow:
		kernel.AddCells(d.cells, keys, x, y)
	case candles:
		kernel.AddCandles128(d.prices, d.cells, keys, x, y)
	default:
		kernel.AddCells128(d.cells, keys, x, y)
	}
}

// recordsMax is the number of records between flushes.
const recordsMax = 1 << 30

// A claim is the most that a block can add to a cell.
type claim struct {
	n      int
	q, pq  uint64
	narrow bool // pq is in 64 bits
}

// begin gets the table ready for a block that takes places lo to hi.
func (d *directAggregation) begin(lo, hi uint16, c claim) error {
	if d.filled && (d.narrow != c.narrow || c.pq > d.room || c.q > d.roomQ || c.n > d.left) {
		if err := d.flush(); err != nil {
			return err
		}
	}
	if !d.filled {
		d.filled, d.narrow = true, c.narrow
		d.room, d.roomQ, d.left = math.MaxInt64, math.MaxInt64, recordsMax
		d.lo, d.hi = lo, hi
		d.clear(int(lo), int(hi)+1)
		d.seq = d.c.b.rank(d.c.b.lo)
	}
	d.room -= c.pq
	d.roomQ -= c.q
	d.left -= c.n
	if lo < d.lo {
		d.clear(int(lo), int(d.lo))
		d.lo = lo
	}
	if hi > d.hi {
		d.clear(int(d.hi)+1, int(hi)+1)
		d.hi = hi
	}
	return nil
}

// flush moves what the table holds to the groups.
func (d *directAggregation) flush() error {
	p := &d.p.direct
	if !d.filled {
		return nil
	}
	d.filled = false
	d.taken = d.taken[:0]
	for i := int(d.lo); i <= int(d.hi); i++ {
		if d.cells[i][0].N+d.cells[i][1].N > 0 {
			d.taken = append(d.taken, uint16(i))
			d.groups.queue(d.placeKey(uint16(i)))
		}
	}
	ids, err := d.groups.findQueued(len(d.taken))
	slots := sized(&d.slots, len(d.p.accumulators))
	for k := 0; k < len(ids) && err == nil; k++ {
		i := d.taken[k]
		c := d.cells[i][0]
		if d.narrow {
			c = d.cells[i].Sum()
		}
		slots[0][0] = uint64(c.N)
		if p.sum >= 0 {
			slots[p.sum] = exact.Of(c.Q)
		}
		if p.dot >= 0 {
			slots[p.dot] = exact.Int{c.Lo, c.Hi, uint64(int64(c.Hi) >> 63)}
		}
		if p.candles {
			d.flushPrices(&d.prices[i], slots)
		}
		err = d.groups.merge(ids[k], slots)
	}
	return err
}

func (d *directAggregation) flushPrices(c *kernel.Prices, slots []exact.Int) {
	p := &d.p.direct
	isSigned := d.c.b.col(p.p).kind.Signed()
	if p.min >= 0 {
		slots[p.min][0] = order(uint64(c.Low), isSigned)
	}
	if p.max >= 0 {
		slots[p.max][0] = order(uint64(c.High), isSigned)
	}
	if p.first >= 0 {
		slots[p.first] = exact.Int{uint64(c.Open), d.seq}
	}
	if p.last >= 0 {
		slots[p.last] = exact.Int{uint64(c.Close), d.seq}
	}
}

// clear empties the places [lo, hi).
func (d *directAggregation) clear(lo, hi int) {
	clear(d.cells[lo:hi])
	if d.p.direct.candles {
		for i := range d.prices[lo:hi] {
			d.prices[lo+i] = kernel.NoPrices
		}
	}
}
