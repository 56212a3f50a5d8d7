package query

import (
	"math/rand/v2"
	"slices"
	"unsafe"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A history is the rows of a stream, with what its queries need to know.
type history struct {
	schema     *schema.Schema
	rows       [][]byte
	meanings   *schema.Meanings
	nullable   string // a field in which the value 1 matters
	fillFields []string
	amendments *AmendmentOptions
	words      Dictionary
}

func (x *tableOf) history(nullable string) history {
	s, rows := x.encode()
	return history{schema: s, rows: slices.Collect(slices.Chunk(rows, s.Width())), nullable: nullable}
}

const markedOrders = 150

// markedHistories return a stream, and perhaps one of its fills.
var markedHistories = []func(*rand.Rand) (own, fills history){
	oddProgramReports, oddExecutions, oddRequests, oddTrades,
	func(r *rand.Rand) (own, fills history) {
		return accountReports(r, markedOrders).history("account"), fills
	},
}

// oddProgramReports has repeats, busts, missing and late reports, and IDs that come again.
func oddProgramReports(r *rand.Rand) (own, fills history) {
	x := newTableOf("order:text sym side:code order_qty cum_qty last_px last_qty")
	x.fields[6].Kind = schema.I32
	eachStep(r, markedOrders, func(ts, order, done int) bool {
		id := 1 + order%(markedOrders-10)
		if r.IntN(40) > 0 {
			x.add(ts, id, id%3, id%2, 3, done, (10+ts%3)*min(done, 1), min(done, 1))
		}
		if earlier := slices.Clone(x.rows[max(0, len(x.rows)-1-r.IntN(150)):]); len(earlier) > 0 && r.IntN(15) == 0 {
			odd := slices.Clone(earlier[0])
			if odd[7] > 0 && r.IntN(2) == 0 {
				odd[0], odd[5], odd[7] = int64(ts), odd[5]-1, -1
			}
			x.rows = append(x.rows, odd)
		}
		return done < 3
	})
	x.delay(r, r.IntN(2))
	return x.history("last_qty"), fills
}

// oddExecutions has day orders, missing fills, and busts of which some name no order.
func oddExecutions(r *rand.Rand) (own, fills history) {
	var list, trades []shapes.Execution
	perDay := pickOne(r, 100, 10_000)
	eachStep(r, markedOrders, func(ts, order, done int) bool {
		e := shapes.Execution{TS: int64(ts), Px: 10, Qty: 1, Kind: shapes.Execute, Exec: id40("E%d", ts),
			Order: id40("O%d", order), Client: id40("C%d", order), Account: uint32(order % 3), Sym: uint32(order % 4),
			Session: uint32(1 + order%2), Day: uint32(20261001 + ts/perDay)}
		totals := fixrecord.Totals{CumQty: int64(done), Leaves: int64(2 - done), HasLeaves: true}
		copy(e.Ref[:], totals.Append(nil, 8))
		if done == 0 {
			e.Kind, e.Qty, e.Flags = shapes.New, 2, pickOne[uint32](r, 0, shapes.FlagDay)
		} else {
			trades = append(trades, e)
		}
		if r.IntN(40) > 0 {
			list = append(list, e)
		}
		if len(trades) > 0 && r.IntN(25) == 0 {
			bust := trades[r.IntN(len(trades))]
			bust.TS, bust.Ref, bust.Exec, bust.Flags = int64(ts), bust.Exec, id40("B%d", ts), shapes.FlagBust
			switch r.IntN(4) {
			case 0, 1:
				bust.Order, bust.Client = [40]byte{}, [40]byte{}
			case 2:
				bust.Ref = id40("LOST%d", ts)
			}
			list = append(list, bust)
		}
		return done < 2
	})
	s := shapes.ExecutionSchema()
	rows := unsafe.Slice((*byte)(unsafe.Pointer(&list[0])), len(list)*s.Width())
	return history{schema: s, rows: slices.Collect(slices.Chunk(rows, s.Width())), nullable: "qty"}, fills
}

// oddRequests has trades between two orders, which are named by their IDs or by their records, and a few busts.
func oddRequests(r *rand.Rand) (own, fills history) {
	x, trades := newTableOf("order sym kind:code side:code px qty"), newTableOf("taker maker sym px qty trade flags")
	isBySeq, names := r.IntN(2) == 0, map[int]int{}
	previous := 0
	eachStep(r, markedOrders, func(ts, order, done int) bool {
		id := 1 + order%(markedOrders-10)
		switch {
		case done == 0:
			names[order] = map[bool]int{true: len(x.rows), false: id}[isBySeq]
			x.add(ts, id, 1, int(shapes.Limit), order%2, 10, 3)
		case r.IntN(300) == 0:
			x.add(ts, 0, 1, int(shapes.Clear), 0, 0, 0)
		case done == 2 && r.IntN(4) > 0:
			x.add(ts, id, 1, int(shapes.Cancel), order%2, 0, 0)
		case r.IntN(10) == 0 && len(trades.rows) > 0:
			trades.add(ts, 0, 0, 1, 10, 1, int(trades.rows[r.IntN(len(trades.rows))][6]), shapes.FlagBust)
		default:
			trades.add(ts, names[previous], names[order], 1, 10, 1+2*r.IntN(2), ts, 0)
		}
		previous = order
		return done < 2
	})
	own, fills = x.history("qty"), trades.history("qty")
	own.fillFields, own.amendments = []string{"taker", "maker"}, &AmendmentOptions{Mode: ApplyAmendments}
	own.meanings = &schema.Meanings{Roles: map[string]string{"kind": "kind"}}
	suffix := map[bool]string{true: "_seq", false: "_order"}[isBySeq]
	fills.meanings = &schema.Meanings{Roles: map[string]string{"taker" + suffix: "taker", "maker" + suffix: "maker"}}
	return own, fills
}

// oddTrades has a few trades that are reported to both parties, some of them late, or equal only by a correction.
func oddTrades(r *rand.Rand) (own, fills history) {
	x := newTableOf("trade sym side:code account px qty flags")
	for ts := 1; ts < 3*markedOrders; ts++ {
		id, other := ts*7919%1009, max(1, ts-r.IntN(100))*7919%1009
		x.add(ts, id, id%3, 0, 1, 10, 1+id%5, 0)
		switch r.IntN(30) {
		case 0:
			x.add(ts, other, other%3, 1, 2, 10, 1+other%5, 0)
		case 1:
			x.add(ts, other, other%3, 1, 2, 11, 1+other%5, 0)
			x.add(ts, other, other%3, 1, 2, 10, 1+other%5, shapes.FlagCorrect)
		}
	}
	own = x.history("qty")
	own.amendments = &AmendmentOptions{Mode: ApplyAmendments}
	return own, fills
}
