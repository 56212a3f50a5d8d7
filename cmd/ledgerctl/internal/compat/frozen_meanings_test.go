//go:build unix

package compat

import (
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/ports"
)

// expectMeanings checks a stream in which 1 is a purchase, -1 is a sale, and the last fill has no price.
func (p program) expectMeanings(location string) {
	p.t.Helper()
	p.expectTable("dump "+location, "paid,way\n10,1\n12,-1\n,1\n")
	p.expectTable("positions "+location, "sym,quantity,realised\nACME,70,60\n")
	p.pipe("ts,ticker,paid,size,way\n4s,ACME,13,20,sell\n", "append "+location, 0)
	p.expectTable("positions "+location, "sym,quantity,realised\nACME,50,120\n")
}

func TestFrozenMeanings(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "14d280ed-meanings")
	p.run("tier restore file://$PWD/bucket restored")
	for _, dir := range []string{"data/trades", "restored/trades"} {
		p.run("tier set " + dir + " file://$PWD/bucket") // the stored URL is an absolute path
		p.expectMeanings(dir)
		p.run("verify " + dir)
	}
}

func TestFrozenLevel15(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "14d280ed-meanings")
	p.remove("node/late") // the Raft log alone must restore it, with its meanings
	s := p.serve("node --node " + ports.Reserve(t))
	p.expectMeanings("ledger://" + s.wire + "/trades")
	p.expectMeanings("ledger://" + s.wire + "/late")
	s.stop()
	p.run("verify node/trades node/late")
}

// Order 1 has a null, whose number satisfies the tombstone filter. Only the nulls of the logged passes keep that order.
func TestFrozenLevel16(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "9d6d0e16-passes")
	p.remove("node/orders") // the Raft log alone must restore the stream, and repeat the passes
	s := p.serve("node --node " + ports.Reserve(t))
	p.run("compact ledger://" + s.wire + "/orders")
	p.expectTable("dump ledger://"+s.wire+"/orders", "order,leaves\n1,\n3,7\n4,8\n5,9\n6,1\n")
	s.stop()
	p.run("verify node/orders")
}

// eachStoreOfParties runs a test on the store of the commit that introduced its formats, and on that of the release.
func eachStoreOfParties(t *testing.T, test func(t *testing.T, p program)) {
	longtest.SlowSequential(t)
	for _, commit := range []string{"192b1211", "323163ee"} {
		t.Run(commit, func(t *testing.T) { test(t, unpack(t, commit+"-parties")) })
	}
}

func TestFrozenLevel17(t *testing.T) {
	eachStoreOfParties(t, func(t *testing.T, p program) {
		p.remove("node/trades") // the Raft log alone must restore it, with its roles
		s := p.serve("node --node " + ports.Reserve(t))
		p.expectTable("positions ledger://"+s.wire+"/trades", "account,quantity\n7,5\n8,-5\n")
		s.stop()
		p.run("verify node/trades")
	})
}

func TestFrozenSavedOrders(t *testing.T) {
	eachStoreOfParties(t, func(_ *testing.T, p program) {
		p.expectTable("orders orders --open --opening orders.json", "order,filled,open\n1,4,5\n3,0,2\n")
	})
}
