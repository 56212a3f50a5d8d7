package source

import (
	"strconv"

	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// dbnFlags turns a record's flag bits into those of package shapes; all eight are
// kept next to them, in bits 16 to 23.
func dbnFlags() Conv {
	const last, snapshot, gap = 1 << 7, 1 << 5, 1 << 2
	return Conv{about: "flags: last, snapshot and gap as shapes has them, all of them << 16",
		bind: plainly(func(text, _ string) (int64, error) {
			v, err := strconv.ParseUint(text, 10, 8)
			if err != nil {
				return 0, err
			}
			out := int64(v) << 16
			if v&last == 0 {
				out |= shapes.FlagMore
			}
			if v&snapshot != 0 {
				out |= shapes.FlagSnapshot
			}
			if v&gap != 0 {
				out |= shapes.FlagGap
			}
			return out, nil
		})}
}

// dbnPx is a price of 10^-9. Where a record has none, 0 would be the low of its day:
// only what clears a book, or changes nothing, needs no price.
func dbnPx() Conv {
	price := Scaled(9)
	return Conv{about: "integer × 10^-9; only what clears a book, or changes nothing, needs none",
		other: "action", bind: func(e *env, f schema.Field) (convert, error) {
			parse, err := price.bind(e, f)
			return func(text, action string) (int64, error) {
				if text == "" && (action == "R" || action == "N") {
					return 0, nil
				}
				return parse(text, "")
			}, err
		}}
}

// dbnKind reads an action. Its fingerprint leaves out the action that dbnLevelOf adds, so that it
// stays that of earlier releases.
func dbnKind() Conv {
	actions := map[string]int64{"A": int64(shapes.Limit), "M": int64(shapes.Replace), "C": int64(shapes.Reduce),
		"R": int64(shapes.Clear), "T": int64(shapes.Print), "F": KindFilled, "N": KindNone}
	key := Table(actions).key
	actions[dbnRemove] = int64(shapes.Cancel)
	c := Table(actions)
	c.key = key
	return c
}

func dbnRules(more ...Rule) []Rule {
	sides := map[string]int64{"B": int64(shapes.Buy), "A": int64(shapes.Sell), "N": int64(shapes.NoSide)}
	return append([]Rule{
		{To: "ts", From: "ts_recv", As: Time(walltime.Must("ns"))},
		{To: "venue_ts", From: "ts_event", As: Time(walltime.Must("ns"))},
		{To: "px", From: "price", As: dbnPx()},
		{To: "qty", From: "size", As: Integer()},
		{To: "venue_seq", From: "sequence", As: Integer()},
		{To: "flags", From: "flags", As: dbnFlags()},
		{To: "sym", From: "symbol", As: Text()},
		{To: "venue", From: "publisher_id", As: Integer()},
		{To: "side", From: "side", As: Table(sides)},
	}, more...)
}

func dbnTrades() Preset {
	return Preset{Name: "dbn-trades",
		About:  "Databento trades, DBN of version 1 to 3; records of other types are passed over",
		Format: Format{Form: DBNTrades}, Shape: "trade", Px: 9, Qty: 0, Rules: dbnRules(),
		Doc: "ts is ts_recv, venue_ts is ts_event; venue is the publisher"}
}

func dbnOrders() Preset {
	return Preset{Name: "dbn-mbo",
		About:  "Databento market by order, DBN of version 1 to 3; records of other types are passed over",
		Format: Format{Form: DBNOrders}, Shape: "mbo", Px: 9, Qty: 0,
		Rules: dbnRules(
			Rule{To: "order", From: "order_id", As: Integer()},
			Rule{To: "kind", From: "action", As: dbnKind()}),
		Doc: "ts is ts_recv, venue_ts is ts_event; venue is the publisher; F is kind 129, whose reduce follows, " +
			"and N is kind 130; a price level is one order, with an id made of its side and price"}
}

// Flags of DBN records that describe a price level instead of an order.
const (
	dbnTopOfBook = 1 << 6
	dbnByPrice   = 1 << 4
)

// dbnRemove is an action that DBN lacks: it cancels all of an order.
const dbnRemove = "remove"

// A dbnUpdate is the part of a market-by-order record that changes a book.
type dbnUpdate struct {
	order  uint64
	price  int64
	size   uint32
	action string
}

// dbnLevelOf restates an update of a price level as one of a single order, whose id is derived from the
// side and, below the top of the book, the price. ok is false for other records, including levels that
// have an order id.
func dbnLevelOf(u dbnUpdate, side, flags byte) (_ dbnUpdate, ok bool) {
	top := flags&dbnTopOfBook != 0
	if !top && (flags&dbnByPrice == 0 || u.order != 0) || side != 'A' && side != 'B' ||
		u.action != "A" && u.action != "M" && u.action != "C" {
		return u, false
	}
	if u.order = 1<<63 | uint64(u.price)<<1; top {
		u.order = shapes.TopBid
	}
	if side == 'A' {
		u.order++
	}
	switch {
	case top && u.price == dbnNoPrice: // the side is empty
		u.price, u.size, u.action = 0, 0, dbnRemove
	case u.size == 0:
		u.action = dbnRemove
	case u.action == "M":
		u.action = "A" // which replaces an order with the same id, and needs none
	}
	return u, true
}
