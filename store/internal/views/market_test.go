package views

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"example.com/ledger/shapes"
)

// This file generates the records of a desk, which stores reports, and of an exchange with requests and trades.

type deskReport struct {
	Time     time.Time `ledger:"ts"`
	OrderID  string    `ledger:"order_id,char24"`
	Account  string    `ledger:"account,dict"`
	Market   string    `ledger:"sym,dict"`
	Buys     bool      `ledger:"side,buy=true,sell=false"`
	Status   string    `ledger:"status,dict"`
	OrderPx  int64     `ledger:"order_px,scale=2"`
	OrderQty int64     `ledger:"order_qty"`
	CumQty   int64     `ledger:"cum_qty"`
	LastPx   int64     `ledger:"last_px,scale=2"`
	LastQty  int64     `ledger:"last_qty"`
}

type request struct {
	TS      time.Time
	Kind    shapes.Kind
	OrderID uint64
	Prior   uint64 `ledger:"prior_id,role=prior"`
	Account string `ledger:"account,dict"`
	Sym     string `ledger:"sym,dict"`
	Side    shapes.Side
	Price   int64 `ledger:"price,scale=2"`
	Qty     int64
}

type output struct {
	TS          time.Time
	Kind        shapes.Kind `ledger:"kind,role=kind"`
	Trade       uint64
	Flags       uint32
	Sym         string `ledger:"sym,dict"`
	Price       int64  `ledger:"price,scale=2"`
	Qty         int64
	Buyer       string `ledger:"buyer,dict,role=buyer"`
	Seller      string `ledger:"seller,dict,role=seller"`
	BuyOrderID  uint64 `ledger:"buy_order_id,role=buyer_order"`
	SellOrderID uint64 `ledger:"sell_order_id,role=seller_order"`
}

// A market has what both models share. One step in oddity is unusual; with 0, none is.
type market struct {
	*rand.Rand
	oddity int
	now    time.Time
	ids    uint64
	// isPunctual means that no fill of an exchange is older than its order. A drop between the two loses such a fill.
	isPunctual bool
}

func newMarket(seed uint64, oddity int) market {
	return market{Rand: rand.New(rand.NewPCG(seed, 183)), oddity: oddity,
		now: time.Date(2026, 10, 12, 8, 0, 0, 0, time.UTC)}
}

func (m *market) isOdd() bool { return m.oddity > 0 && m.IntN(m.oddity) == 0 }

// tick gives a market with oddities equal times too, and now and then a new day.
func (m *market) tick() {
	if m.oddity == 0 || m.IntN(4) > 0 {
		m.now = m.now.Add(time.Duration(1+m.IntN(3)) * time.Millisecond)
	}
	if m.isOdd() && m.IntN(20) == 0 {
		m.now = m.now.Add(24 * time.Hour)
	}
}

var (
	accounts = []string{"alice", "bob", "carol, jr.", "007"}
	symbols  = []string{"ACME", "INIT", "700"}
)

// names returns an account and a symbol. The last ones appear only after a while.
func (m *market) names() (account, symbol string) {
	known := 2 + int(m.ids/30)
	return accounts[m.IntN(min(known, len(accounts)))], symbols[m.IntN(min(known, len(symbols)))]
}

type desk struct {
	market
	open    []*deskReport
	past    []deskReport
	missing []deskReport
	orderOf map[string]*deskReport
}

// step returns the reports of one event.
func (d *desk) step() []deskReport {
	d.tick()
	if d.isOdd() && len(d.past) > 0 {
		return d.oddStep()
	}
	if d.IntN(12) >= len(d.open) {
		d.ids++
		o := &deskReport{OrderID: fmt.Sprint("A-", d.ids*d.ids*d.ids), Buys: d.IntN(2) == 0, Status: "NEW",
			OrderPx: 1000 + d.Int64N(50), OrderQty: 10 + 10*d.Int64N(9)}
		o.Account, o.Market = d.names()
		if d.isOdd() && len(d.past) > 0 {
			o.OrderID = d.past[d.IntN(len(d.past))].OrderID
		}
		d.open, d.orderOf[o.OrderID] = append(d.open, o), o
		return d.report(o, 0, 0)
	}
	at := d.IntN(len(d.open))
	o, qty := d.open[at], int64(0)
	if d.IntN(4) == 0 {
		o.Status = "CANCELED"
	} else {
		qty = min(o.OrderQty-o.CumQty, 1+d.Int64N(o.OrderQty))
		o.CumQty, o.Status = o.CumQty+qty, "PARTIALLY_FILLED"
	}
	if o.CumQty == o.OrderQty {
		o.Status = "FILLED"
	}
	if o.Status != "PARTIALLY_FILLED" {
		d.open = slices.Delete(d.open, at, at+1)
	}
	reports := d.report(o, min(qty, 1)*(o.OrderPx-d.Int64N(3)), qty)
	if d.isOdd() && d.IntN(2) == 0 {
		d.missing = append(d.missing, reports...)
		return nil
	}
	if d.isOdd() {
		reports[0].Time = d.now.Add(-time.Duration(d.IntN(100)) * time.Millisecond)
	}
	return reports
}

func (d *desk) report(o *deskReport, px, qty int64) []deskReport {
	r := *o
	r.Time, r.LastPx, r.LastQty = d.now, px, qty
	d.past = append(d.past, r)
	return []deskReport{r}
}

func (d *desk) oddStep() (reports []deskReport) {
	old := d.past[d.IntN(len(d.past))]
	o := d.orderOf[old.OrderID]
	switch choice := d.IntN(20); {
	case choice < 8 && len(d.missing) > 0:
		reports, d.missing = d.missing, nil
		return reports
	case choice < 14 && old.LastQty > 0 && o.CumQty >= old.LastQty: // a bust
		if o.Status == "FILLED" {
			d.open, o.Status = append(d.open, o), "PARTIALLY_FILLED"
		}
		o.CumQty -= old.LastQty
		return d.report(o, old.LastPx, -old.LastQty)
	case choice == 14 && d.ids > 40: // a report that names only its order
		old.Account = ""
	case choice < 17: // a repeat that was stamped on arrival
		old.Time = d.now
	}
	return []deskReport{old}
}

type exchange struct {
	market
	resting []*request
	past    []request
	trades  []output
	pending []output // that the engine has not stored yet
}

// step returns a request, and any outputs that are stored now.
func (e *exchange) step() (requests []request, outputs []output) {
	e.tick()
	requests = []request{e.nextRequest()}
	if e.isOdd() {
		requests[0].TS = e.now.Add(-time.Duration(e.IntN(20)) * time.Millisecond)
	}
	e.past = append(e.past, requests...)
	if e.IntN(3) == 0 {
		outputs, e.pending = e.pending, nil
	}
	return requests, outputs
}

func (e *exchange) nextRequest() request {
	e.ids++
	r := request{TS: e.now, Kind: shapes.Limit, OrderID: e.ids, Side: shapes.Side(e.IntN(2)),
		Price: 1000 + e.Int64N(50), Qty: 10 + 10*e.Int64N(9)}
	r.Account, r.Sym = e.names()
	if e.isOdd() && len(e.past) > 0 {
		return e.oddRequest(r)
	}
	if e.IntN(12) >= len(e.resting) {
		e.resting = append(e.resting, new(r))
		return r
	}
	at := e.IntN(len(e.resting))
	o := e.resting[at]
	switch choice := e.IntN(10); {
	case choice < 2:
		r, o.Qty = *o, 0
		r.Kind, r.Qty = shapes.Cancel, 0
	case choice < 4:
		prior := o.OrderID
		o.OrderID, o.Qty = r.OrderID, r.Qty
		r = *o
		r.Kind, r.Prior = shapes.Replace, prior
	default:
		r.Kind, r.Sym, r.Side, r.Price = shapes.IOC, o.Sym, o.Side.Opposite(), o.Price
		e.trade(&r, o)
	}
	if o.Qty == 0 {
		e.resting = slices.Delete(e.resting, at, at+1)
	}
	r.TS = e.now
	return r
}

func (e *exchange) trade(taker, maker *request) {
	buyer, seller := taker, maker
	if taker.Side == shapes.Sell {
		buyer, seller = maker, taker
	}
	t := output{e.now, shapes.Execute, e.ids, 0, maker.Sym, maker.Price, min(taker.Qty, maker.Qty), buyer.Account,
		seller.Account, buyer.OrderID, seller.OrderID}
	if e.isOdd() && !e.isPunctual {
		t.TS = t.TS.Add(-time.Duration(e.IntN(100)) * time.Millisecond)
	}
	maker.Qty -= t.Qty
	e.trades, e.pending = append(e.trades, t), append(e.pending, t)
}

func (e *exchange) oddRequest(r request) request {
	old := e.past[e.IntN(len(e.past))]
	old.TS = e.now
	switch choice := e.IntN(20); {
	case choice < 3: // an ID that is used again, perhaps in another symbol
		r.OrderID = old.OrderID
		return r
	case choice < 6 && len(e.trades) > 0:
		t := e.trades[e.IntN(len(e.trades))]
		t.TS, t.Flags, t.Price = e.now, []uint32{shapes.FlagBust, shapes.FlagCorrect}[e.IntN(2)], t.Price+1
		e.pending = append(e.pending, t)
	case choice < 10:
		e.pending = append(e.pending, output{TS: e.now, Kind: shapes.Reject, Sym: old.Sym, BuyOrderID: old.OrderID})
	case choice == 10 && !e.isPunctual: // a trade whose order is still to come
		e.trade(&r, &request{OrderID: e.ids + 2, Account: r.Account, Sym: old.Sym, Price: r.Price, Qty: 5})
		return r
	case choice == 11:
		return request{TS: e.now, Kind: shapes.Clear, Sym: old.Sym}
	case choice == 12 && e.ids > 100:
		return request{TS: e.now, Kind: shapes.Cancel, OrderID: old.OrderID}
	}
	old.Kind, old.Prior, old.Qty = shapes.Cancel, 0, 0
	return old
}
