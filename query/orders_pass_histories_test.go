package query

import (
	"math/rand/v2"
	"slices"
	"unsafe"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A lifeStep is one event of a plain order.
type lifeStep struct {
	ts, order     int
	kind          shapes.Kind
	size          int // the order's whole quantity
	filled, fill  int
	client, prior int
	isLate        bool // the order has ended
}

// plainLives yields the steps of orders with replacements, pending states and late cancellations. A few stay open.
func plainLives(r *rand.Rand, orders int, visit func(lifeStep)) {
	lives := map[int]*lifeStep{}
	eachStep(r, orders, func(ts, order, done int) bool {
		if done == 0 {
			lives[order] = &lifeStep{order: order, kind: pickOne(r, shapes.New, shapes.Pending), size: 2 + r.IntN(4),
				client: ts}
		}
		s := lives[order]
		s.ts, s.fill = ts, 0
		switch isRequested := s.kind == shapes.Pending && s.prior != 0; {
		case done == 0:
		case s.isLate:
			s.kind, s.prior, s.client = pickOne(r, shapes.Pending, shapes.Reject), s.client, ts
			visit(*s)
			return false
		case s.kind == shapes.Pending && !isRequested:
			s.kind = shapes.New
		case isRequested && r.IntN(2) == 0:
			s.kind, s.size = shapes.Replace, s.filled+1+r.IntN(4)
		case isRequested:
			s.kind = shapes.Cancel
		case r.IntN(3) == 0:
			s.kind, s.prior, s.client = shapes.Pending, s.client, ts
		default:
			s.kind, s.prior, s.fill = shapes.Execute, 0, 1+r.IntN(s.size-s.filled)
			s.filled += s.fill
		}
		visit(*s)
		s.isLate = s.kind == shapes.Cancel || s.filled == s.size
		return !s.isLate || r.IntN(3) == 0
	})
}

// A spoiler changes one record in so many. 0 means none.
type spoiler struct {
	*rand.Rand
	oneIn int
}

func (s spoiler) strikes() bool { return s.oneIn > 0 && s.IntN(s.oneIn) == 0 }

func (s spoiler) strikesSeldom() bool {
	first := s.strikes()
	return first && s.strikes()
}

// spoil loses, repeats and swaps rows, and gives one column of some rows a nearby value or that of a nearby row.
func (s spoiler) spoil(x *tableOf) {
	var rows [][]int64
	for i, row := range x.rows {
		if !s.strikes() {
			rows = append(rows, row)
			continue
		}
		column, other := 1+s.IntN(len(row)-1), x.rows[max(0, i-s.IntN(pickOne(s.Rand, 30, 300)))]
		changed := slices.Clone(pickOne(s.Rand, row, other))
		changed[0] = row[0]
		changed[column] = pickOne(s.Rand, 0, changed[column]+1, max(0, changed[column]-1), other[column], row[column])
		switch s.IntN(4) {
		case 0:
		case 1:
			rows = append(rows, changed)
		case 2:
			rows = append(rows, row, changed)
		default:
			rows = append(rows, changed, row)
		}
	}
	x.rows = rows
}

// livelyStates returns a program's reports, with or without their fills and their ClOrdIDs.
func livelyStates(s spoiler, orders int) (own, fills history) {
	const isNew, partial, filled, cancelled, pendingCancel, rejected = 1, 2, 3, 4, 5, 6
	fields := pickOne(s.Rand, "cum_qty last_qty client", "cum_qty last_qty note", "cum_qty memo note",
		"memo leaves_qty note")
	x := newTableOf("order:text sym side:code status:text order_qty last_px " + fields)
	omitsTotal := s.IntN(2) == 0
	plainLives(s.Rand, orders, func(e lifeStep) {
		status, total, second := isNew, e.filled, e.fill
		switch {
		case e.kind == shapes.Pending && e.prior != 0:
			status = pendingCancel
		case e.kind == shapes.Cancel:
			status = cancelled
		case e.kind == shapes.Reject:
			status = rejected
		case e.filled == e.size:
			status = filled
		case e.filled > 0:
			status = partial
		}
		if x.fields[7].Name == "leaves_qty" {
			second = e.size - e.filled
		}
		if e.isLate && (omitsTotal || x.fields[7].Name == "leaves_qty") && s.oneIn == 0 {
			return // it is plain only after an end that has stated its total
		}
		if status == cancelled && omitsTotal {
			total = 0
		}
		x.add(e.ts, e.order, 1+e.order%3, e.order%2, status, e.size, 10, total, second, e.client)
	})
	s.spoil(x)
	own = x.history("")
	words := []string{"", "NEW", "PARTIALLY_FILLED", "FILLED", "CANCELED", "PENDING_CANCEL", "REJECTED", "EXPIRED"}
	status, _ := own.schema.Member("status")
	for i, row := range own.rows {
		clear(status.Bytes(row))
		copy(status.Bytes(row), words[x.rows[i][4]])
	}
	return own, fills
}

// livelyExecutions returns a FIX log, whose reports have both totals, only CumQty, or none.
func livelyExecutions(s spoiler, orders int) (own, fills history) {
	x, totals := newTableOf("order client prior account side session day flags kind qty total leaves"), s.IntN(3)
	plainLives(s.Rand, orders, func(e lifeStep) {
		qty, leaves := e.size, 1+e.size-e.filled // 0 is for none
		if e.kind == shapes.Execute {
			qty = e.fill
		}
		if totals < 2 || e.kind == shapes.Cancel || e.kind == shapes.Pending || e.kind == shapes.Reject {
			leaves = 0
		}
		flags := 0
		if s.strikesSeldom() {
			flags = 1 << s.IntN(31) &^ amendmentBits
		}
		x.add(e.ts, e.order, e.client, e.prior, 1+e.order%3, e.order%2, 1+e.order%2, 20261001, flags, int(e.kind), qty,
			e.filled*min(totals, 1), leaves)
	})
	s.spoil(x)
	id := func(prefix string, n int64) (text [40]byte) {
		if n != 0 {
			text = id40(prefix+"%d", int(n))
		}
		return text
	}
	var list []shapes.Execution
	for i, v := range x.rows {
		const unit = 1e8
		e := shapes.Execution{TS: v[0], Px: 10, Exec: id40("E%d", i), Order: id("O", v[1]), Client: id("C", v[2]),
			Prior: id("C", v[3]), Account: uint32(v[4]), Sym: 1, Side: shapes.Side(v[5]), Session: uint32(v[6]),
			Day: uint32(v[7]), Flags: uint32(v[8]), Kind: shapes.Kind(v[9]), Qty: v[10] * unit}
		if stated := (fixrecord.Totals{CumQty: v[11] * unit, Leaves: (v[12] - 1) * unit, HasLeaves: v[12] > 0}); totals > 0 {
			copy(e.Ref[:], stated.Append(nil, 8))
		}
		list = append(list, e)
	}
	shape := shapes.ExecutionSchema()
	rows := unsafe.Slice((*byte)(unsafe.Pointer(&list[0])), len(list)*shape.Width())
	return history{schema: shape, rows: slices.Collect(slices.Chunk(rows, shape.Width()))}, fills
}

// livelyRequests returns an engine's requests, and its trades and rejections. A replacement may change the ID.
func livelyRequests(s spoiler, orders int) (own, fills history) {
	x, outputs := newTableOf("order prior sym kind:code side:code px qty"), newTableOf("taker maker sym kind:code px qty")
	isBySeq, renames, tick := s.IntN(2) == 0, s.IntN(2) == 0, 1
	if s.oneIn > 0 {
		tick = pickOne(s.Rand, 1, 8)
	}
	ids, names := map[int]int{}, map[int]int{}
	x.add(0, 3*orders, 0, 1, int(shapes.IOC), 0, 10, 1) // no fill can name record 0 as a taker
	plainLives(s.Rand, orders, func(e lifeStep) {
		ts, sym := e.ts/tick, 1+e.order%2
		ask := func(kind shapes.Kind, prior, qty int) {
			if kind != shapes.Cancel {
				names[e.order] = map[bool]int{true: len(x.rows), false: ids[e.order]}[isBySeq]
			}
			x.add(ts, ids[e.order], prior, sym, int(kind), 0, 10, qty)
		}
		switch prior := ids[e.order]; {
		case prior == 0:
			ids[e.order] = e.order
			ask(shapes.Limit, 0, e.size)
		case e.isLate:
			ask(shapes.Cancel, 0, 0)
			outputs.add(ts, 0, names[e.order], sym, int(shapes.Reject), 0, 0)
		case e.kind == shapes.Cancel:
			ask(shapes.Cancel, 0, 0)
		case e.kind == shapes.Replace:
			if renames {
				ids[e.order] = 4*orders + e.ts
			}
			ask(shapes.Replace, prior, e.size-e.filled)
		case e.kind == shapes.Execute:
			outputs.add(ts, 0, names[e.order], sym, int(shapes.Execute), 10, e.fill)
		}
		if s.strikesSeldom() {
			outputs.add(ts, 0, names[e.order], sym, int(shapes.Reject), 0, 0)
		}
	})
	if !isBySeq { // otherwise nearly all fills would name other records
		s.spoil(x)
	}
	s.spoil(outputs)
	outputs.rows = slices.DeleteFunc(outputs.rows, func(row []int64) bool { return row[4] == int64(shapes.Clear) })
	for _, row := range outputs.rows { // the two streams have other codes for a symbol
		row[3] = map[int64]int64{1: 2, 2: 1}[row[3]]
	}
	own, fills = x.history(""), outputs.history("")
	own.words, fills.words = wordLists{"sym": {"A", "B"}}, wordLists{"sym": {"B", "A"}}
	own.fillFields = []string{"taker", "maker"}
	own.meanings = &schema.Meanings{Roles: map[string]string{"kind": "kind"}}
	suffix := map[bool]string{true: "_seq", false: "_order"}[isBySeq]
	fills.meanings = &schema.Meanings{Roles: map[string]string{"taker" + suffix: "taker", "maker" + suffix: "maker",
		"kind": "kind"}}
	return own, fills
}
