//go:build unix

package compat

import (
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// A duplicate of O1 was rejected (bit 25 of flags), O2 was cancelled with a fill (bit 26), and only the CumQty in ref
// knows of O3's fills.
func TestFrozenOrderStates(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "1c7f03e6-states")
	p.run("import executions first.fix")
	p.expectTable("dump executions", "flags,ref\n0,\n33554432,\n0,\n67108864,\n0,\n0,CumQty: 30\n")
	p.expectTable("orders executions --partial", "client,filled,open\nO1,0,100\nO2,40,0\nO3,30,0\n")
}

// The first file was imported with --map qty=lots. An inference would take the column quantity.
func TestFrozenInferredMapping(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "1c7f03e6-inferred")
	p.write("second.csv", "time,ticker,side,price,quantity,lots\n2026-10-14T15:00:00Z,BOLT,sell,11.5,300,3\n")
	p.run("import fills first.csv")
	p.run("import fills second.csv")
	p.expectTable("dump fills", "sym,px,qty\nACME,10.25,7\nBOLT,11.5,3\n")
}

// O1 expired with a fill (bit 27 of flags), O3 is done for the day (29), and a correction filled O5 (28). The ref has
// the LeavesQty of O2 and O4, but that of O6 was too long for it (30).
func TestFrozenOrderTotals(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "14d280ed-totals")
	p.run("import executions first.fix")
	p.expectTable("dump executions --where flags>=134217728||ref!=\"\" --amendments ignore", "flags,ref\n134217728,\n"+
		"0,CumQty: 60 151=0 38=100\n536870912,\n0,CumQty: 20 151=50 38=100\n268435712,E10\n"+
		"1073741824,CumQty: 4000000000.12345678\n")
	p.expectTable("orders executions", "client,filled,status\nO1,40,expired\nO2,60,filled\nO3,10,partial\n"+
		"O4,20,partial\nO5,50,filled\nO6,4000000000.12345678,partial\n")
	p.expectTable(`orders executions --where client=="O4"`, "open\n50\n")
}

// Only the ref knows that O1 has expired, that O2 is a day order, and that O3 lasts.
func TestFrozenOrderExpiry(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "9d6d0e16-expiry")
	p.run("import executions first.fix")
	p.expectTable("dump executions", "ref\nCumQty: 0 151=100 432=20261013\nCumQty: 40 151=60 59=0\n"+
		"CumQty: 30 151=70 59=1\nCumQty: 0 151=100 432=20261020\n")
	p.expectTable("orders executions --partial", "client,note\nO1,day has passed\n"+
		"O2,start missing; day has passed\nO3,start missing\nO4,\n")
}

// The stream remembers that the column venue was constant, and the column remark empty.
func TestFrozenWatchedColumns(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "c4cabfac-watched")
	p.write("second.csv", "time,symbol,side,price,qty,venue,remark\n2026-10-15T15:00:00Z,BOLT,buy,11.25,100,X,\n")
	p.run("import fills first.csv")
	p.run("import fills second.csv")
	p.expectTable("dump fills", "sym,px,qty\nBOLT,11.5,300\nACME,10.5,200\nBOLT,11.25,100\n")
}

// Marks (bit 31 of flags) and entries keep the doubts. A bust has settled that of COPY, and a rule that of KEPT.
func TestFrozenDoubts(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "22149c5c-doubts")
	p.run("import executions first.fix --again")
	const positions = "sym,quantity,cost\nCOPY,100,1000\nTWIN,,\nBARE,100,\nHELD,,\n" +
		"ES,100,\nUNREAD,,\nKEPT,100,1000\n"
	p.expectTable("positions executions --partial", positions)
	if rows := p.run("positions executions --partial"); !strings.Contains(rows, "multiplier 50, which no") {
		t.Errorf("the stream has lost the multiplier of ES, which no amount confirms: %s", rows)
	}
}

// A fill of ACME went to --rejects in one stream. The drop copy of the other has missed messages.
func TestFrozenLostMessages(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "323163ee-lost")
	p.expectTable("positions rejected --partial", "sym,quantity\nBOLT,100\nACME,\n")
	p.run("import rejected corrected.fix")
	p.expectTable("positions rejected", "sym,quantity\nBOLT,100\nACME,200\n")

	p.expectTable("positions missing --partial", "sym,quantity\nACME,\n")
	p.write("accept.rules", "accept missing\n")
	p.run("import missing corrected.fix --again --rules accept.rules")
	p.expectTable("positions missing", "sym,quantity\nACME,200\n")
}
