package live

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"
)

const (
	accounts = 200
	symbols  = 20
	// Fewer orders are entered while more are open, which leaves an account about eleven.
	openMax = 22 * accounts
)

type report struct {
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

func (r *report) isOpen() bool { return r.Status == "NEW" || r.Status == "PARTIALLY_FILLED" }

// A desk generates reports, and knows what they add up to.
type desk struct {
	*rand.Rand
	now        time.Time
	orders     int
	open       []report
	quantities map[[2]string]int64
}

func newDesk() *desk {
	return &desk{Rand: rand.New(rand.NewPCG(1, 2)), now: time.Date(2026, 10, 12, 8, 0, 0, 0, time.UTC),
		quantities: map[[2]string]int64{}}
}

func (d *desk) next() report {
	d.now = d.now.Add(time.Millisecond)
	if d.IntN(openMax) >= 3*len(d.open)/2-openMax/7 || len(d.open) == 0 {
		d.orders++
		r := report{Time: d.now, OrderID: fmt.Sprint("ORDER-", d.orders), Account: fmt.Sprint("a", d.IntN(accounts)),
			Market: fmt.Sprint("S", d.IntN(symbols)), Buys: d.IntN(2) == 0, Status: "NEW",
			OrderPx: 1000 + d.Int64N(50), OrderQty: 10 + 10*d.Int64N(20)}
		d.open = append(d.open, r)
		return r
	}
	o := &d.open[d.IntN(len(d.open))]
	o.Time, o.LastPx, o.LastQty, o.Status = d.now, 0, 0, "CANCELED"
	if d.IntN(10) >= 4 {
		d.fill(o)
	}
	r := *o
	if !r.isOpen() {
		*o, d.open = d.open[len(d.open)-1], d.open[:len(d.open)-1]
	}
	return r
}

func (d *desk) fill(o *report) {
	o.LastPx, o.LastQty, o.Status = o.OrderPx-d.Int64N(3), o.OrderQty-o.CumQty, "FILLED"
	if d.IntN(2) == 0 && o.LastQty > 1 {
		o.LastQty, o.Status = 1+d.Int64N(o.LastQty-1), "PARTIALLY_FILLED"
	}
	o.CumQty += o.LastQty
	if o.Buys {
		d.quantities[[2]string{o.Account, o.Market}] += o.LastQty
	} else {
		d.quantities[[2]string{o.Account, o.Market}] -= o.LastQty
	}
}

// liveTables are what a program with SQLite would keep current in the transaction of each report. They do not depend
// on the history, so they begin with the desk's present. The program would also have to compute the cost itself.
type liveTables struct {
	d                          *desk
	db                         *sql.DB
	putPosition, put, remove   *sql.Stmt
	selectPosition, selectOpen *sql.Stmt
}

func newLiveTables(b *testing.B, d *desk) *liveTables {
	db := must(sql.Open(sqliteDriver, filepath.Join(b.TempDir(), "live.db")))
	b.Cleanup(func() { must(0, db.Close()) })
	db.SetMaxOpenConns(1)
	must(db.Exec(`pragma journal_mode=wal; pragma synchronous=off; pragma cache_size=-65536;
		create table positions(account, sym, quantity, cost, realised, bought, sold, trades,
			primary key(account, sym)) without rowid;
		create table open_orders(account, id, sym, buys, px, qty, filled, status, ts,
			primary key(account, id)) without rowid`))
	t := &liveTables{d: d, db: db,
		putPosition: must(db.Prepare("replace into positions values (?, ?, ?, 0, 0, 0, 0, 0)")),
		put:         must(db.Prepare("replace into open_orders values (?, ?, ?, ?, ?, ?, ?, ?, ?)")),
		remove:      must(db.Prepare("delete from open_orders where account = ? and id = ?")),
		selectPosition: must(db.Prepare(
			"select quantity, cost, realised, bought, sold, trades from positions where account = ? and sym = ?")),
		selectOpen: must(db.Prepare(
			"select id, sym, buys, px, qty, filled, status, ts from open_orders where account = ?")),
	}
	for key, quantity := range d.quantities {
		must(t.putPosition.Exec(key[0], key[1], quantity))
	}
	for _, r := range d.open {
		t.take(r)
	}
	return t
}

func (t *liveTables) take(r report) {
	must(t.putPosition.Exec(r.Account, r.Market, t.d.quantities[[2]string{r.Account, r.Market}]))
	if r.isOpen() {
		must(t.put.Exec(r.Account, r.OrderID, r.Market, r.Buys, r.OrderPx, r.OrderQty, r.CumQty, r.Status,
			r.Time.UnixNano()))
	} else {
		must(t.remove.Exec(r.Account, r.OrderID))
	}
}

func (t *liveTables) position(r report) (quantity int64) {
	var cost, realised, bought, sold, trades int64
	must(0, t.selectPosition.QueryRow(r.Account, r.Market).Scan(&quantity, &cost, &realised, &bought, &sold, &trades))
	return quantity
}

func (t *liveTables) openOrders(account string) (open []report) {
	rows := must(t.selectOpen.Query(account))
	for rows.Next() {
		var r report
		var ts int64
		must(0, rows.Scan(&r.OrderID, &r.Market, &r.Buys, &r.OrderPx, &r.OrderQty, &r.CumQty, &r.Status, &ts))
		r.Time = time.Unix(0, ts)
		open = append(open, r)
	}
	must(0, rows.Err())
	return open
}
