package views

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// This file generates plain fills, and the execution reports of a FIX drop copy.

type feeFill struct {
	TS      time.Time
	Trade   uint64
	Flags   uint32
	Account string `ledger:"account,dict"`
	Sym     string `ledger:"sym,dict"`
	Side    shapes.Side
	Px      int64 `ledger:"px,scale=2"`
	Qty     int64
	Fee     int64 `ledger:"fee,scale=2"`
}

type signedFill struct {
	TS      time.Time
	Trade   uint64
	Flags   uint32
	Account string `ledger:"account,dict"`
	Sym     string `ledger:"sym,dict"`
	Px      int64  `ledger:"px,scale=2"`
	Qty     int64
}

func withSign(f feeFill) signedFill {
	return signedFill{f.TS, f.Trade, f.Flags, f.Account, f.Sym, f.Px, f.Qty * (1 - 2*int64(f.Side))}
}

// newFills returns a function that stores some fills in a form.
func newFills[T any](c *liveCheck, m market, inForm func(feeFill) T) func(steps int) {
	fills := ensure[T](c, "fills")
	c.orders, c.fills, c.hasOnlyFills, c.clock = fills.Stream(), fills.Stream(), true, &m.now
	var past []feeFill
	return func(steps int) {
		var all []T
		for range steps {
			m.tick()
			m.ids++
			f := feeFill{TS: m.now, Trade: m.ids, Side: shapes.Side(m.IntN(2)), Px: 1000 + m.Int64N(50),
				Qty: 1 + m.Int64N(90), Fee: m.Int64N(100) - 10}
			f.Account, f.Sym = m.names()
			switch {
			case m.isOdd() && len(past) > 0:
				f = past[max(0, len(past)-1-m.IntN(40))]
				f.TS, f.Flags, f.Px = m.now, []uint32{shapes.FlagBust, shapes.FlagCorrect}[m.IntN(2)], f.Px+1
				if m.IntN(3) == 0 {
					f.Account, _ = m.names()
				}
			case m.isOdd():
				f.TS = f.TS.Add(-time.Duration(m.IntN(100)) * time.Millisecond)
			case m.isOdd() && m.IntN(4) == 0: // only a fee
				f.Qty = 0
			}
			if f.Flags == 0 {
				past = append(past, f)
			}
			all = append(all, inForm(f))
		}
		appendAll(c, fills, all)
	}
}

type execution struct {
	TS      time.Time
	Px      int64 `ledger:"px,scale=2"`
	Qty     int64
	Exec    string `ledger:"exec,char16"`
	Ref     string `ledger:"ref,char40"`
	Order   string `ledger:"order,char16"`
	Client  string `ledger:"client,char16"`
	Prior   string `ledger:"prior,char16"`
	Account string `ledger:"account,dict"`
	Sym     string `ledger:"sym,dict"`
	Session string `ledger:"session,dict"`
	Day     uint32
	Flags   uint32
	Kind    shapes.Kind
	Side    shapes.Side
}

type fixOrder struct {
	execution
	totals fixrecord.Totals
}

type dropCopy struct {
	market
	open           []*fixOrder
	fills, missing []execution
}

// newDropCopy returns a function that stores some steps of two FIX sessions.
func (c *liveCheck) newDropCopy(m market) func(steps int) {
	executions, d := ensure[execution](c, "executions"), &dropCopy{market: m}
	c.orders, c.fills, c.clock = executions.Stream(), executions.Stream(), &d.now
	return func(steps int) {
		var all []execution
		for range steps {
			all = append(all, d.step()...)
		}
		appendAll(c, executions, all)
	}
}

func (d *dropCopy) step() []execution {
	d.tick()
	d.ids++
	if d.isOdd() && len(d.fills) > 0 {
		return d.oddStep()
	}
	if d.IntN(12) >= len(d.open) {
		return d.enter()
	}
	at := d.IntN(len(d.open))
	o := d.open[at]
	var r execution
	switch choice := d.IntN(8); choice {
	case 0:
		o.totals.Leaves = 0
		r = d.report(o, shapes.Cancel)
	case 1:
		prior := o.Client
		o.Client, o.Px = fmt.Sprint("C", d.ids), o.Px+1
		r = d.report(o, shapes.Replace)
		r.Prior = prior
	default:
		qty := min(o.totals.Leaves, 1+d.Int64N(o.Qty))
		o.totals.CumQty, o.totals.Leaves = o.totals.CumQty+qty, o.totals.Leaves-qty
		r = d.report(o, shapes.Execute)
		r.Px, r.Qty = o.Px-d.Int64N(3), qty
		d.fills = append(d.fills, r)
	}
	if o.totals.Leaves == 0 {
		d.open = slices.Delete(d.open, at, at+1)
	}
	if d.isOdd() && d.IntN(3) == 0 {
		d.missing = append(d.missing, r)
		return nil
	}
	return []execution{r}
}

// enter begins an order, which may be pending first, and may end with its day or at a time.
func (d *dropCopy) enter() (reports []execution) {
	o := &fixOrder{Client: fmt.Sprint("C", d.ids), Side: shapes.Side(d.IntN(2)),
		Px: 1000 + d.Int64N(50), Qty: 10 + 10*d.Int64N(9), Session: []string{"A->B", "C->B"}[d.IntN(2)]}
	o.Account, o.Sym = d.names()
	o.totals = fixrecord.Totals{Leaves: o.Qty, HasLeaves: true,
		Duration: []byte{fixrecord.ForTheDay, fixrecord.Lasting}[d.IntN(2)]}
	if d.isOdd() {
		o.totals.Duration, o.totals.ExpiresAt = 0, uint32(d.now.Unix()+1)
	}
	if d.oddity > 0 { // such a placeholder links too many records for marks
		o.Order = "NONE"
	}
	if d.IntN(4) == 0 {
		reports = append(reports, d.report(o, shapes.Pending))
	}
	o.Order, d.open = fmt.Sprint("O", d.ids), append(d.open, o)
	return append(reports, d.report(o, shapes.New))
}

func (d *dropCopy) report(o *fixOrder, kind shapes.Kind) execution {
	r := o.execution
	day, _ := strconv.Atoi(d.now.Format("20060102"))
	r.TS, r.Day, r.Kind, r.Exec = d.now, uint32(day), kind, fmt.Sprint("E", d.ids, kind)
	r.Ref = string(o.totals.Append(nil, 0))
	if len(r.Ref) > 40 {
		r.Ref = string(fixrecord.Totals{CumQty: o.totals.CumQty, ExpiresAt: o.totals.ExpiresAt}.Append(nil, 0))
	}
	return r
}

func (d *dropCopy) oddStep() (reports []execution) {
	switch choice := d.IntN(10); {
	case choice < 2 && len(d.missing) > 0:
		reports, d.missing = d.missing, nil
	case choice < 4:
		r := d.fills[max(0, len(d.fills)-1-d.IntN(10))]
		r.TS, r.Ref, r.Exec, r.Px = d.now, r.Exec, fmt.Sprint("E", d.ids), r.Px+1
		r.Flags = []uint32{shapes.FlagBust, shapes.FlagCorrect}[d.IntN(2)]
		reports = append(reports, r)
	case choice < 7:
		d.now = d.now.Add(time.Second)
	default:
		d.now = d.now.Add(24 * time.Hour)
	}
	return reports
}
