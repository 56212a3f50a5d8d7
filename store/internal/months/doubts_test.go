package months

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// An amendable is a fill, or with a flag the bust or the correction of one.
type amendable struct {
	Time    time.Time `ledger:"ts"`
	Trade   uint64
	Account string `ledger:"account,dict"`
	Sym     string `ledger:"sym,dict"`
	Side    shapes.Side
	Px, Qty int64
	Flags   uint32
}

func purchase(at time.Time, trade uint64, account string, qty int64) amendable {
	return amendable{Time: at, Trade: trade, Account: account, Sym: "ACME", Side: shapes.Buy, Px: 10, Qty: qty}
}

func (a amendable) amended(at time.Time, flag uint32) amendable {
	a.Time, a.Flags = at, flag
	return a
}

func withAmendables(t *testing.T, fills ...amendable) *site {
	s := newSite(t, true)
	must(store.Ensure[amendable](t.Context(), s.db, "fills", store.Config{Capacity: capacity}))
	appendTo(s, "fills", fills)
	return s
}

func TestOldAmendmentDoubtsOnlyWhatItCanChange(t *testing.T) {
	ofAlice := purchase(on(12), 1, "alice", 100)
	for flag, ofBob := range map[uint32]string{shapes.FlagBust: "bob,ACME,50", shapes.FlagCorrect: "bob,ACME,"} {
		s := withAmendables(t, ofAlice, purchase(on(12), 2, "bob", 50))
		s.dropAll("fills")
		appendTo(s, "fills", []amendable{ofAlice.amended(on(13), flag), purchase(on(14), 3, "dave", 1)})
		for range 2 {
			s.expect(positions(nil), "alice,ACME,", ofBob, "dave,ACME,1")
			s.expect(positions(report.Args{"partial": "true"}), "alice,ACME,", ofBob, "dave,ACME,1")
			s.expect(positions(report.Args{"account": "bob"}), ofBob)
			appendTo(s, "fills", []amendable{purchase(on(15), 9, "bob", 0)})
			s.dropAll("fills")
		}
	}
}

func TestStatementReplacesOnlyItsRows(t *testing.T) {
	ofAlice, sale := purchase(on(12), 1, "alice", 100), purchase(on(12), 3, "bob", 20)
	sale.Side, sale.Px = shapes.Sell, 13
	s := withAmendables(t, ofAlice, purchase(on(12), 2, "bob", 50), sale)
	s.dropAll("fills")
	appendTo(s, "fills", []amendable{ofAlice.amended(on(13), shapes.FlagBust), purchase(on(15), 4, "alice", 1)})
	statement := "account,symbol,quantity,cost\nalice,ACME,40,360\nerin,BOLT,2,2\n"
	want := []string{"alice,ACME,41,370,0", "bob,ACME,30,300,60,50,20,2", "erin,BOLT,2,2"}
	s.expect(positions(report.Args{"opening": statement, "since": "2026-10-14", "keep": "true"}), want...)
	for range 2 {
		s.expect(positions(nil), want...)
		s.expect(positions(report.Args{"method": "average"}), want...)
		appendTo(s, "fills", []amendable{purchase(on(16), 9, "bob", 0)})
		s.dropAll("fills")
	}
	appendTo(s, "fills", []amendable{purchase(on(13), 5, "alice", 7)}) // which the statement may include
	s.expect(positions(report.Args{"account": "alice"}), "alice,ACME,")
}

// A fill with a wrong year counts last, whether its record is stored or dropped, and a dropped bust still ends it.
func TestStrayTimesChangeNoRow(t *testing.T) {
	stray, sale := purchase(on(12).AddDate(36, 0, 0), 1, "alice", 5), purchase(on(14), 4, "alice", 100)
	stray.Px, sale.Side, sale.Px = 99, shapes.Sell, 12
	line := on(13).Add(time.Hour).UnixNano()
	for _, isBusted := range []bool{false, true} {
		for _, policy := range []retention.Policy{{BeforeTime: &line}, {KeepRecords: 1}} {
			first := []amendable{stray, purchase(on(12), 2, "alice", 60)}
			second := []amendable{purchase(on(13), 3, "alice", 70)}
			if isBusted {
				second = append(second, stray.amended(on(13), shapes.FlagBust))
			}
			whole, pruned := withAmendables(t, slices.Concat(first, second, []amendable{sale})...), withAmendables(t)
			for _, records := range [][]amendable{first, second} {
				appendTo(pruned, "fills", records)
				must(pruned.stream("fills").Seal(t.Context()))
			}
			appendTo(pruned, "fills", []amendable{sale})
			if pruned.retain("fills", policy) == 0 {
				t.Fatal("nothing was dropped")
			}
			for _, args := range []report.Args{nil, {"method": "average"}, {"day": "2026-10-14"}} {
				pruned.expect(positions(args), rowsOf(whole.ask(positions(args)))...)
			}
			if total := (question{"fills", "query", report.Args{"select": "max(px)"}}); isBusted {
				pruned.expect(total, "12")
			}
		}
	}
}

// lose replaces a sealed segment by a gap, as a repair does after damage.
func (s *site) lose(name string, first uint64) {
	s.open(s.dir)
	dir := filepath.Join(s.dir, name)
	s.check(os.WriteFile(filepath.Join(dir, segment.Name(first)), []byte("garbage"), 0o600))
	must(verify.Repair(s.t.Context(), dir, verify.RepairOptions{Apply: true}))
}

func TestLostRecordsDoNotEndTheState(t *testing.T) {
	s := withAmendables(t, purchase(on(1), 1, "alice", 1000), purchase(on(1), 2, "bob", 5))
	s.dropAll("fills")
	for day := 2; day <= 4; day++ {
		appendTo(s, "fills", []amendable{purchase(on(day), uint64(day+1), "alice", 1)})
		must(s.stream("fills").Seal(t.Context()))
	}
	s.lose("fills", 3)
	for _, before := range []uint64{3, 5} {
		s.expectError(positions(nil), stream.ErrDropped, "[3, 4)")
		s.expect(positions(report.Args{"partial": "true"}), "alice,ACME,1002", "bob,ACME,5")
		s.retain("fills", retention.Policy{BeforeSeq: before})
	}
	s.expectError(positions(nil), stream.ErrDropped, "[3, 4)")
	statement := "account,symbol,quantity,cost\nalice,ACME,1003,10030\n"
	s.ask(positions(report.Args{"opening": statement, "since": "2026-10-05", "keep": "true"}))
	s.expect(positions(nil), "alice,ACME,1003", "bob,ACME,")
}

func TestMissedReportKeepsItsQuantity(t *testing.T) {
	s := newSite(t, true)
	new(broker).create(s, store.Config{Capacity: capacity})
	entry := execReport{Time: on(12), OrderID: "A", Account: "alice", Sym: "ACME", Buys: true, Status: "NEW",
		OrderPx: 1000, OrderQty: 100}
	missed, last, other := entry, entry, entry
	missed.Time, missed.Status, missed.CumQty, missed.LastPx, missed.LastQty = on(13), "PARTIALLY_FILLED", 60, 1000, 60
	last.Time, last.Status, last.CumQty, last.LastPx, last.LastQty = on(14), "FILLED", 100, 1000, 40
	appendTo(s, "reports", []execReport{entry, last})
	held := question{"reports", "positions", nil}
	for day := range 3 {
		s.expect(held, "alice,ACME,100,")
		other.Time, other.OrderID = on(15+day), other.OrderID+"B"
		appendTo(s, "reports", []execReport{other})
		s.dropAll("reports")
	}
}

func TestTotalsCountTheRepeatOfADroppedFillOnce(t *testing.T) {
	s := newSite(t, true)
	new(broker).create(s, store.Config{Capacity: capacity})
	first := execReport{Time: on(12), OrderID: "A", Account: "alice", Sym: "ACME", Buys: true,
		Status: "PARTIALLY_FILLED", OrderPx: 1000, OrderQty: 100, CumQty: 70, LastPx: 1000, LastQty: 70}
	appendTo(s, "reports", []execReport{first})
	s.dropAll("reports")
	again, second := first, first
	again.Time, second.Time, second.CumQty, second.LastQty = on(13), on(14), 75, 5
	appendTo(s, "reports", []execReport{again, second})
	s.expect(question{"reports", "query", report.Args{"select": "sum(last_qty)", "since": "2026-10-13"}}, "5")
	var scanned int
	request := store.ScanRequest{Where: "last_qty != 0", Amendments: "apply"}
	for records, err := range s.stream("reports").Scan(t.Context(), request) {
		s.check(err)
		scanned += records.Len()
	}
	if scanned != 1 {
		t.Errorf("a scan of the net fills has %d records", scanned)
	}
}

func TestBustWithoutATradeStaysInDoubt(t *testing.T) {
	s := withAmendables(t, purchase(on(12), 1, "alice", 100))
	must(s.stream("fills").Seal(t.Context()))
	appendTo(s, "fills", []amendable{purchase(on(13), 7, "alice", 5).amended(on(13), shapes.FlagBust)})
	want := rowsOf(s.ask(positions(nil)))
	s.expect(positions(nil), "alice,ACME,")
	s.retain("fills", retention.Policy{BeforeSeq: 1})
	s.expect(positions(nil), want...)
}

func TestStatementLeavesTheOtherRowsBeforeAndAfterADrop(t *testing.T) {
	for _, drops := range []bool{false, true} {
		ofAlice := purchase(on(12), 1, "alice", 100)
		s := withAmendables(t, ofAlice, purchase(on(12), 2, "bob", 50), purchase(on(12), 3, "carol", 7))
		args := report.Args{"opening": "account,symbol,quantity,cost\nalice,ACME,40,360\ncarol,ACME,0,0\n", "keep": "true"}
		if drops {
			s.dropAll("fills")
			s.expectError(positions(args), query.ErrInvalid, "must be 2026-10-12T10:00:00.000000001Z or later")
		}
		args["since"] = on(13).Format(time.RFC3339)
		s.ask(positions(args))
		appendTo(s, "fills", []amendable{purchase(on(13), 4, "alice", 1)})
		s.expect(positions(nil), "alice,ACME,41,370", "bob,ACME,50,500", "carol,ACME,0,0")
	}
}

func TestStatementBeforeABustDoubtsOnlyItsOwnRows(t *testing.T) {
	ofAlice := purchase(on(12), 1, "alice", 100)
	s := withAmendables(t, ofAlice, purchase(on(12), 2, "bob", 50))
	s.dropAll("fills")
	appendTo(s, "fills", []amendable{ofAlice.amended(on(14), shapes.FlagBust)})
	s.ask(positions(report.Args{"opening": "account,symbol,quantity,cost\nalice,ACME,40,360\n", "keep": "true",
		"since": "2026-10-13"}))
	s.expect(positions(nil), "alice,ACME,", "bob,ACME,50,500")
}

// Such a stream may continue another one, so its positions are as incomplete after a drop as before it.
func TestStreamWithALaterFirstRecordDrops(t *testing.T) {
	s := newSite(t, true)
	must(store.Ensure[amendable](t.Context(), s.db, "fills", store.Config{Capacity: capacity, FirstSeq: 100}))
	for _, want := range []string{"alice,ACME,5", "alice,ACME,10"} {
		appendTo(s, "fills", []amendable{purchase(on(12), 1, "alice", 5)})
		s.dropAll("fills")
		s.expectError(positions(nil), stream.ErrDropped, "[0, 100)")
		s.expect(positions(report.Args{"partial": "true"}), want)
	}
}
