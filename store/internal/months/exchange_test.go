package months

import (
	"math/rand/v2"
	"slices"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
)

type request struct {
	Time    time.Time   `ledger:"ts"`
	Kind    shapes.Kind `ledger:"kind"`
	OrderID uint64      `ledger:"order_id"`
	Account string      `ledger:"account,dict"`
	Sym     string      `ledger:"sym,dict"`
	Side    shapes.Side `ledger:"side"`
	Px      int64       `ledger:"px,scale=2"`
	Qty     int64       `ledger:"qty"`
}

type trade struct {
	Time      time.Time `ledger:"ts"`
	Trade     uint64    `ledger:"trade"`
	Flags     uint32    `ledger:"flags"`
	Sym       string    `ledger:"sym,dict"`
	Px        int64     `ledger:"px,scale=2"`
	Qty       int64     `ledger:"qty"`
	Buyer     string    `ledger:"buyer,dict"`
	Seller    string    `ledger:"seller,dict"`
	BuyOrder  uint64    `ledger:"buy_order_id"`
	SellOrder uint64    `ledger:"sell_order_id"`
}

// An exchange matches requests by price and time. It stores some trades late, and busts some.
type exchange struct {
	rng            *rand.Rand
	resting        []request // with their remaining quantities
	orders, trades uint64
	sent, delayed  []trade
}

func newExchange(rng *rand.Rand) market { return &exchange{rng: rng} }

func (*exchange) streams() []string { return []string{"requests", "trades"} }

func (*exchange) create(s *site, c store.Config) {
	ctx := s.t.Context()
	if c.Partitions > 0 {
		c.Key = "sym"
	}
	requests := must(store.Ensure[request](ctx, s.db, "requests", c)).Stream()
	c.Meanings = &schema.Meanings{Roles: map[string]string{"buyer": "buyer", "seller": "seller",
		"buyer_order": "buy_order_id", "seller_order": "sell_order_id"}}
	must(store.Ensure[trade](ctx, s.db, "trades", c))
	if s.drops {
		must(requests.Query(ctx, "orders", report.Args{"fills": "trades", "open": "true", "keep": "true"}))
		must(requests.Query(ctx, "book", report.Args{"records": "requests", "keep": "true"}))
	}
}

func (*exchange) questions() []question {
	return []question{
		{"trades", "positions", nil},
		{"trades", "positions", report.Args{"method": "average", "where": `account == "bob"`}},
		{"requests", "orders", report.Args{"fills": "trades", "open": "true"}},
		{"requests", "book", report.Args{"fills": "trades"}},
		{"requests", "book", report.Args{"records": "requests"}},
	}
}

func (x *exchange) trade(now time.Time, events, reach int) func(*site) {
	var requests []request
	trades := x.delayed
	x.delayed = nil
	for range events {
		now = now.Add(time.Second)
		switch choice := x.rng.IntN(40); {
		case choice == 0 && len(x.sent) > 0 && reach >= 3:
			at := len(x.sent) - 1 - x.rng.IntN(min(len(x.sent), reach/3))
			bust := x.sent[at]
			bust.Time, bust.Flags = now, shapes.FlagBust
			trades, x.sent = append(trades, bust), slices.Delete(x.sent, at, at+1)
		case choice < 10 && len(x.resting) > 0:
			at := x.rng.IntN(len(x.resting))
			cancel := x.resting[at]
			cancel.Time, cancel.Kind = now, shapes.Cancel
			requests, x.resting = append(requests, cancel), slices.Delete(x.resting, at, at+1)
		default:
			x.orders++
			r := request{now, shapes.Limit, x.orders, pick(x.rng, accounts), pick(x.rng, symbols), shapes.Side(x.rng.IntN(2)),
				1000 + x.rng.Int64N(6), 10 * (1 + x.rng.Int64N(5))}
			requests = append(requests, r)
			if made := x.match(r); x.rng.IntN(12) == 0 {
				x.delayed = append(x.delayed, made...)
			} else {
				trades = append(trades, made...)
			}
		}
	}
	for _, t := range trades {
		if t.Flags == 0 {
			x.sent = append(x.sent, t)
		}
	}
	return func(s *site) {
		appendTo(s, "requests", requests)
		appendTo(s, "trades", trades)
	}
}

func (x *exchange) match(taker request) (made []trade) {
	gain := func(r request) int64 { return (taker.Px - r.Px) * (1 - 2*int64(taker.Side)) }
	for taker.Qty > 0 {
		best := -1
		for i, r := range x.resting {
			crosses := r.Sym == taker.Sym && r.Side != taker.Side && gain(r) >= 0
			if crosses && (best < 0 || gain(r) > gain(x.resting[best])) {
				best = i
			}
		}
		if best < 0 {
			x.resting = append(x.resting, taker)
			break
		}
		maker := &x.resting[best]
		buy, sell := taker, *maker
		if taker.Side == shapes.Sell {
			buy, sell = sell, buy
		}
		x.trades++
		qty := min(taker.Qty, maker.Qty)
		made = append(made, trade{taker.Time, x.trades, 0, taker.Sym, maker.Px, qty, buy.Account, sell.Account,
			buy.OrderID, sell.OrderID})
		taker.Qty, maker.Qty = taker.Qty-qty, maker.Qty-qty
		if maker.Qty == 0 {
			x.resting = slices.Delete(x.resting, best, best+1)
		}
	}
	return made
}
