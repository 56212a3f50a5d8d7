package cli

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// A modelEngine is a naive matching engine. It writes three journals as CSV: its requests, its output, and the events
// of a venue that keeps both in one stream.
type modelEngine struct {
	rng        *rand.Rand
	idFormat   string
	selfTrades string // what prevents one: "resting" or "incoming" is cancelled, or "both" are reduced

	now       int
	entered   int
	resting   []*engineOrder // by priority in time
	positions map[string]int
	happened  map[string]int // how often each kind of output was written

	requests, outputs, events []string
}

type engineOrder struct {
	id, account, symbol, side string
	px, open, filled          int
	expiry                    int // 0 if the order has none
}

func pickOne[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

// line returns a row of CSV with the time of the current request.
func (e *modelEngine) line(format string, args ...any) string {
	ts := time.Date(2026, 10, 12, 14, 30, e.now, 0, time.UTC).Format(time.RFC3339)
	return ts + "," + fmt.Sprintf(format, args...)
}

const (
	modelRequests = "ts,action,validity,participant,instrument,side,order_id,price,quantity"
	modelOutputs  = "ts,what,instrument,side,order_id,taker_order_id,maker_order_id," +
		"taker_acct,maker_acct,price,quantity"
)

// decide writes a decision about an order. It names no symbol and no side.
func (e *modelEngine) decide(what, id string, qty int) {
	e.happened[what]++
	none := fmt.Sprintf(e.idFormat, 0)
	if e.idFormat != "%d" {
		none = ""
	}
	e.outputs = append(e.outputs, e.line("%s,,,%s,%s,%[3]s,,,0,%d", what, id, none, qty))
}

func (e *modelEngine) event(action, id string, px, qty int) {
	e.events = append(e.events, e.line("%s,,,,,%s,%d,%d", action, id, px, qty))
}

func (e *modelEngine) end(o *engineOrder, what string) {
	e.decide(what, o.id, o.open)
	e.event("PULL", o.id, 0, 0)
	o.open = 0
}

func (e *modelEngine) find(id string) *engineOrder {
	if i := slices.IndexFunc(e.resting, func(o *engineOrder) bool { return o.id == id }); i >= 0 {
		return e.resting[i]
	}
	return nil
}

// step takes one random request.
func (e *modelEngine) step() {
	e.now++
	id := fmt.Sprintf(e.idFormat, 1+e.rng.IntN(e.entered+2)) // of an order that may have ended, or may never have been
	if len(e.resting) > 0 && e.rng.IntN(3) > 0 {
		id = pickOne(e.rng, e.resting...).id
	}
	switch n := e.rng.IntN(20); {
	case n < 3:
		e.cancel(id)
	case n < 7:
		e.amend(id, 95+e.rng.IntN(11), 1+e.rng.IntN(60))
	case n < 8:
		e.enter(id)
	default:
		e.entered++
		e.enter(fmt.Sprintf(e.idFormat, e.entered))
	}
	for _, o := range e.resting {
		if o.open > 0 && o.expiry != 0 && o.expiry <= e.now {
			e.end(o, "EXPIRED")
		}
	}
	e.resting = slices.DeleteFunc(e.resting, func(o *engineOrder) bool { return o.open == 0 })
}

// isHalted is true now and then, and makes the engine reject any request.
func (e *modelEngine) isHalted() bool { return e.rng.IntN(15) == 0 }

func (e *modelEngine) cancel(id string) {
	e.requests = append(e.requests, e.line("PULL,,,,,%s,0,0", id))
	if o := e.find(id); o == nil || e.isHalted() {
		e.decide("REFUSED", id, 0)
	} else {
		e.end(o, "KILLED")
	}
}

func (e *modelEngine) amend(id string, px, qty int) {
	e.requests = append(e.requests, e.line("AMEND,,,,,%s,%d,%d", id, px, qty))
	o := e.find(id)
	if o == nil || e.isHalted() {
		e.decide("REFUSED", id, 0)
		return
	}
	e.event("AMEND", id, px, qty)
	e.resting = slices.DeleteFunc(e.resting, func(other *engineOrder) bool { return other == o })
	o.px, o.open = px, qty
	e.match(o)
	e.resting = append(e.resting, o)
}

func (e *modelEngine) enter(id string) {
	o := &engineOrder{id: id, account: pickOne(e.rng, "alice", "bob", "carol"), symbol: pickOne(e.rng, "ACME", "BOLT"),
		side: pickOne(e.rng, "BUY", "SELL"), px: 94 + e.rng.IntN(9), open: 1 + e.rng.IntN(60)}
	if o.side == "SELL" {
		o.px += 4
	}
	validity := pickOne(e.rng, "GTC", "GTC", "GTC", "GTD", "IOC", "FOK", "MAKER")
	entry := e.line("PLACE,%s,%s,%s,%s,%s,%d,%d", validity, o.account, o.symbol, o.side, id, o.px, o.open)
	e.requests = append(e.requests, entry)
	if e.find(id) != nil || e.isHalted() || (validity == "MAKER" && e.crossed(o) != nil) {
		e.decide("REFUSED", id, 0)
		if e.find(id) == nil {
			e.events = append(e.events, entry)
			e.event("REFUSED", id, 0, 0)
		}
		return
	}
	e.events = append(e.events, entry)
	if validity == "GTD" {
		o.expiry = e.now + 1 + e.rng.IntN(40)
	}
	available := 0
	for _, maker := range e.crossed(o) {
		available += maker.open
	}
	if validity != "FOK" || available >= o.open {
		e.match(o)
	}
	if o.open > 0 && (validity == "IOC" || validity == "FOK") {
		o.open = 0 // the engine writes nothing for that, so only the time in force tells
	}
	e.resting = append(e.resting, o)
}

// crossed returns the orders that an order may trade with, by price and then by time.
func (e *modelEngine) crossed(o *engineOrder) (makers []*engineOrder) {
	sign := map[string]int{"BUY": 1, "SELL": -1}[o.side]
	for _, maker := range e.resting {
		if maker.symbol == o.symbol && maker.side != o.side && sign*maker.px <= sign*o.px {
			makers = append(makers, maker)
		}
	}
	slices.SortStableFunc(makers, func(a, b *engineOrder) int { return sign * (a.px - b.px) })
	return makers
}

func (e *modelEngine) match(o *engineOrder) {
	for _, maker := range e.crossed(o) {
		qty := min(o.open, maker.open)
		switch {
		case qty == 0:
		case maker.account != o.account:
			e.trade(o, maker, qty)
		case e.selfTrades == "resting":
			e.end(maker, "KILLED")
		case e.selfTrades == "incoming":
			e.end(o, "KILLED")
		default:
			for _, own := range []*engineOrder{o, maker} {
				own.open -= qty
				e.decide("CUT", own.id, qty)
				e.event("CUT", own.id, 0, qty)
			}
		}
	}
}

func (e *modelEngine) trade(taker, maker *engineOrder, qty int) {
	e.happened["TRADE"]++
	none := map[bool]string{true: "0"}[e.idFormat == "%d"]
	e.outputs = append(e.outputs, e.line("TRADE,%s,%s,%s,%s,%s,%s,%s,%d,%d", taker.symbol, taker.side, none, taker.id,
		maker.id, taker.account, maker.account, maker.px, qty))
	for _, o := range []*engineOrder{taker, maker} {
		o.open, o.filled = o.open-qty, o.filled+qty
		e.positions[o.account+" "+o.symbol] += qty * map[string]int{"BUY": 1, "SELL": -1}[o.side]
		e.event("TRADE", o.id, maker.px, qty)
	}
}

// openOrders returns the cells order, account, sym, side, px, filled and open of each resting order.
func (e *modelEngine) openOrders() (rows []string) {
	for _, o := range e.resting {
		side := map[string]string{"BUY": "0", "SELL": "1"}[o.side]
		rows = append(rows, fmt.Sprint(o.id, " ", o.account, " ", o.symbol, " ", side, " ", o.px, o.filled, o.open))
	}
	return rows
}

// levels returns the symbol, the side, the price, the quantity and the number of orders of each level. account is ""
// for all.
func (e *modelEngine) levels(account string) (rows []string) {
	sums := map[string][2]int{}
	for _, o := range e.resting {
		if key := fmt.Sprint(o.symbol, " ", o.side, " ", o.px); account == "" || o.account == account {
			sums[key] = [2]int{sums[key][0] + o.open, sums[key][1] + 1}
		}
	}
	for key, sum := range sums {
		rows = append(rows, fmt.Sprint(key, " ", sum[0], sum[1]))
	}
	return rows
}

// holdings returns the cells account, sym and quantity of each position.
func (e *modelEngine) holdings() (rows []string) {
	for _, key := range slices.Sorted(maps.Keys(e.positions)) {
		rows = append(rows, fmt.Sprint(key, " ", e.positions[key]))
	}
	return rows
}
