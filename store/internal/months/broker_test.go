package months

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/store"
)

// An execReport is the state of an order, with the fill that caused it.
type execReport struct {
	Time     time.Time `ledger:"ts"`
	OrderID  string    `ledger:"order_id,char24"`
	Account  string    `ledger:"account,dict"`
	Sym      string    `ledger:"sym,dict"`
	Buys     bool      `ledger:"side,buy=true,sell=false"`
	Status   string    `ledger:"status,dict"`
	OrderPx  int64     `ledger:"order_px,scale=2"`
	OrderQty int64     `ledger:"order_qty"`
	CumQty   int64     `ledger:"cum_qty"`
	LastPx   int64     `ledger:"last_px,scale=2"`
	LastQty  int64     `ledger:"last_qty"`
}

var (
	accounts = []string{"alice", "bob", "carol", "dave"}
	symbols  = []string{"ACME", "BOLT", "CORE"}
)

func pick[T any](rng *rand.Rand, list []T) T { return list[rng.IntN(len(list))] }

// A broker sends a firm its reports. Some come late or twice, and some bust a fill.
type broker struct {
	rng     *rand.Rand
	orders  map[string]execReport // the last report of each
	open    []string
	sent    []execReport
	busted  map[execReport]bool
	delayed []execReport
}

func newBroker(rng *rand.Rand) market {
	return &broker{rng: rng, orders: map[string]execReport{}, busted: map[execReport]bool{}}
}

func (*broker) streams() []string { return []string{"reports"} }

func (*broker) create(s *site, c store.Config) {
	if c.Partitions > 0 {
		c.Key = "account"
	}
	must(store.Ensure[execReport](s.t.Context(), s.db, "reports", c))
}

func (*broker) questions() []question {
	return []question{
		{"reports", "positions", nil},
		{"reports", "positions", report.Args{"method": "average"}},
		{"reports", "positions", report.Args{"where": `account == "bob" && sym != "CORE"`}},
		{"reports", "orders", report.Args{"open": "true"}},
		{"reports", "orders", report.Args{"open": "true", "where": `account == "alice"`}},
		{"reports", "book", nil},
	}
}

func (b *broker) trade(now time.Time, events, reach int) func(*site) {
	batch := b.delayed
	b.delayed = nil
	for range events {
		now = now.Add(time.Second)
		r, ok := b.next(now, reach)
		switch {
		case !ok:
		case r.LastQty > 0 && b.rng.IntN(12) == 0:
			b.delayed = append(b.delayed, r)
		default:
			batch = append(batch, r)
		}
	}
	b.sent = append(b.sent, batch...)
	return func(s *site) { appendTo(s, "reports", batch) }
}

// next returns a report. A repeat or a bust is of one of the last reach reports.
func (b *broker) next(now time.Time, reach int) (r execReport, ok bool) {
	switch choice := b.rng.IntN(40); {
	case choice < 2 && len(b.sent) > 0:
		r = pick(b.rng, b.sent[max(0, len(b.sent)-reach):])
		if choice == 0 && r.LastQty > 0 && !b.busted[r] {
			return b.bust(r, now)
		}
		return r, true
	case choice < 15 || len(b.open) == 0:
		r = execReport{OrderID: fmt.Sprint("O", len(b.orders)), Account: pick(b.rng, accounts), Sym: pick(b.rng, symbols),
			Buys: b.rng.IntN(2) == 0, Status: "NEW", OrderPx: 1000 + b.rng.Int64N(50), OrderQty: 10 * (1 + b.rng.Int64N(9))}
		b.open = append(b.open, r.OrderID)
	case choice < 19:
		r = b.orders[pick(b.rng, b.open)]
		r.Status, r.LastPx, r.LastQty = "CANCELED", 0, 0
	default:
		r = b.orders[pick(b.rng, b.open)]
		r.LastPx, r.LastQty = r.OrderPx-b.rng.Int64N(5), min(r.OrderQty-r.CumQty, 10*(1+b.rng.Int64N(6)))
		r.Status, r.CumQty = "PARTIALLY_FILLED", r.CumQty+r.LastQty
		if r.CumQty == r.OrderQty {
			r.Status = "FILLED"
		}
	}
	r.Time, b.orders[r.OrderID] = now, r
	if r.Status == "FILLED" || r.Status == "CANCELED" {
		b.open = slices.DeleteFunc(b.open, func(id string) bool { return id == r.OrderID })
	}
	return r, true
}

// bust takes a fill back. The venue busts nothing of an order that it has cancelled, or whose reports are under way.
func (b *broker) bust(fill execReport, now time.Time) (r execReport, ok bool) {
	r = b.orders[fill.OrderID]
	isUnderWay := slices.ContainsFunc(b.delayed, func(d execReport) bool { return d.OrderID == r.OrderID })
	if r.Status == "CANCELED" || isUnderWay {
		return r, false
	}
	if r.Status == "FILLED" {
		b.open = append(b.open, r.OrderID)
	}
	r.Time, r.Status, r.CumQty = now, "PARTIALLY_FILLED", r.CumQty-fill.LastQty
	r.LastPx, r.LastQty = fill.LastPx, -fill.LastQty
	b.orders[r.OrderID], b.busted[fill] = r, true
	return r, true
}
