//go:build unix

package compat

import (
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
	p.expectTable("orders executions", "client,filled,open\nO1,0,100\nO2,40,0\nO3,30,0\n")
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
