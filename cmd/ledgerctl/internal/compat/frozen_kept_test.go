//go:build unix

package compat

import (
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/ports"
)

// testdata/freeze/kept.sh has the records of these stores. Each stream has dropped its first records, so only its kept
// state can give the answers.

// Account 1 has bought 100 at 10 and 100 at 12, and has sold 50 at 13 and 100 at 14. Account 2 has sold 10 at 13.
const (
	keptByFIFO    = "account,sym,quantity,cost,realised\n1,7,50,600,450\n2,7,-10,-130,0\n"
	keptByAverage = "account,sym,quantity,cost,realised\n1,7,50,550,400\n2,7,-10,-130,0\n"
)

// dropAll makes a stream carry its state past all its records.
func (p program) dropAll(location string) {
	p.t.Helper()
	p.run("seal " + location)
	p.run("retain " + location + " --before-seq 100 --yes")
}

// expectKeptPositions checks the fills of own_fills, and again after a sale of 20 at 15 and another drop.
func (p program) expectKeptPositions(location string) {
	p.t.Helper()
	p.expectTable("positions "+location, keptByFIFO)
	p.expectTable("positions --method average "+location, keptByAverage)
	p.pipe("ts,account,sym,side,px,qty,fee\n2026-10-12T11:00:00Z,1,7,sell,15,20,1\n", "append "+location, 0)
	p.dropAll(location)
	p.expectTable("positions "+location, "account,quantity,cost,realised\n1,30,360,510\n2,-10,-130,0\n")
	p.expectTable("positions --method average "+location,
		"account,quantity,cost,realised\n1,30,330,480\n2,-10,-130,0\n")
}

// expectKeptReports checks the reports of own_reports. Only the saved IDs know that O2 has ended.
func (p program) expectKeptReports(location string) {
	p.t.Helper()
	p.expectTable("orders --open "+location, "order,filled,open\nO1,40,60\nO3,0,5\n")
	p.pipe("ts,order,account,sym,side,px,qty,filled,status\n2026-10-12T11:00:00Z,O1,1,7,buy,10,100,70,partial\n"+
		"2026-10-12T11:01:00Z,O2,1,7,sell,12,30,0,new\n", "append "+location, 0)
	p.dropAll(location)
	p.expectTable("orders --open --partial "+location, "order,open,status\nO1,30,partial\nO3,5,open\nO2,,unknown\n")
}

// expectKeptRequests checks two streams with one state. A dropped fill contradicts order 2.
func (p program) expectKeptRequests(root string) {
	p.t.Helper()
	both := " --partial " + root + "/requests " + root + "/executions"
	for range 2 {
		p.expectTable("orders --open"+both, "order,filled,open,note\n1,45,55,\n2,,,contradicting fill\n4,0,20,\n")
		p.expectTable("book"+both, "sym,bid_qty,bid_px,ask_px,ask_qty\n7,55,10,13,20\n8,,,,\n")
		p.dropAll(root + "/requests")
		p.dropAll(root + "/executions")
	}
}

// expectKeptStreams checks all streams of kept_streams, and continues their states.
func (p program) expectKeptStreams(root string) {
	p.t.Helper()
	p.expectTable("positions --fees fee "+root+"/fills",
		"account,fees,open_fees,net_realised\n1,4,0.5,446.5\n2,2,2,0\n")
	p.expectKeptPositions(root + "/fills")
	p.expectTable("positions --fees fee "+root+"/fills",
		"account,fees,open_fees,net_realised\n1,5,0.3,505.3\n2,2,2,0\n")
	p.expectKeptPositions(root + "/set")
	p.expectKeptReports(root + "/reports")
	p.expectKeptRequests(root)

	for range 2 {
		// The statement has 100 at 9 for account 1, and a position without any fill.
		p.expectTable("positions "+root+"/adopted",
			"account,sym,quantity,cost,realised\n1,7,150,1700,650\n2,7,-10,-130,0\n3,8,10,50,0\n")
		p.expectTable("book "+root+"/events", "bid_orders,bid_qty,bid_px,ask_px,ask_qty\n2,65,10,12,20\n")
		p.expectFailure("positions "+root+"/stateless", "are gone")
		for _, name := range []string{"/adopted", "/events", "/stateless"} {
			p.dropAll(root + name)
		}
	}
	p.pipe("ts,order,sym,side,px,qty,kind\n2026-10-12T11:00:00Z,THIRD-ORDER,7,buy,10,5,cancel\n",
		"append "+root+"/events", 0)
	p.expectTable("book "+root+"/events", "bid_orders,bid_qty\n1,60\n")
}

// inEachVersion runs a test with a commit that writes version 1 of kept.json, and with one that writes version 2.
func inEachVersion(t *testing.T, test func(t *testing.T, commit string)) {
	longtest.SlowSequential(t)
	for _, commit := range []string{"d7064b245", "73909152c"} {
		t.Run(commit, func(t *testing.T) { test(t, commit) })
	}
}

func TestFrozenKeptState(t *testing.T) {
	inEachVersion(t, func(t *testing.T, commit string) {
		p := unpack(t, commit+"-kept")
		p.run("verify data")
		p.expectKeptStreams("data")
		p.run("verify data")
	})
}

func TestFrozenKeptStateInABackup(t *testing.T) {
	inEachVersion(t, func(t *testing.T, commit string) {
		p := unpack(t, commit+"-kept")
		p.remove("data")
		p.run("verify backup")
		p.run("restore backup restored")
		p.expectKeptStreams("restored")
		p.run("verify restored")
	})
}

// The first four records of each stream have expired in the bucket.
func TestFrozenKeptStateInABucket(t *testing.T) {
	inEachVersion(t, func(t *testing.T, commit string) {
		for _, root := range []string{"data", "restored"} {
			t.Run(root, func(t *testing.T) {
				p := unpack(t, commit+"-kept_bucket")
				if root == "restored" {
					p.remove("data")
					p.run("tier restore file://$PWD/bucket restored")
				}
				for _, dir := range []string{root + "/fills", root + "/reports"} {
					p.run("tier set " + dir + " file://$PWD/bucket") // the stored URL is an absolute path
					p.run("tier adopt --yes " + dir)
				}
				p.expectKeptPositions(root + "/fills")
				p.expectKeptReports(root + "/reports")

				p.run("tier upload " + root + "/fills")
				p.run("tier expire " + root + "/fills --keep-days 1 --yes")
				p.run("tier restore file://$PWD/bucket again --stream fills")
				p.expectTable("positions again", "account,quantity,cost,realised\n1,30,360,510\n2,-10,-130,0\n")
				p.run("verify again " + root)
			})
		}
	})
}

func TestFrozenLevel18(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "d7064b245-kept_cluster")
	for _, name := range []string{"late", "timed", "plain"} {
		p.remove("node/" + name) // the Raft log alone must restore it
	}
	s := p.serve("node --node " + ports.Reserve(t))
	root := "ledger://" + s.wire
	p.expectTable("positions "+root+"/fills", keptByFIFO)
	p.run("seal " + root + "/fills")
	p.expectFailure("retain "+root+"/fills --before-seq 100 --yes", "cluster upgrade")
	p.run("cluster upgrade " + root)
	p.expectKeptStreams(root)
	p.expectKeptPositions(root + "/late")
	p.expectTable("book "+root+"/timed", "bid_px,bid_qty\n10,100\n") // the order at 11 was immediate or cancel
	p.expectTable("query --select sum(qty) "+root+"/plain", "sum(qty)\n10\n")
	s.stop()
	p.run("verify node")
}

func TestFrozenLevel19(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "73909152c-kept_cluster")
	p.remove("node/late") // the Raft log alone must restore it
	s := p.serve("node --node " + ports.Reserve(t))
	p.expectKeptPositions("ledger://" + s.wire + "/late")
	p.expectKeptPositions("ledger://" + s.wire + "/fills")
	s.stop()
	p.run("verify node")
}

func TestFrozenKeptRanges(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "73909152c-kept_ranges")
	for range 2 {
		p.expectTable("orders --open data/backfilled", "order,filled,open\nO3,0,5\nO1,40,60\nO2,0,30\n")
		p.expectTable("positions data/stray", "quantity,cost,realised\n45,895,40\n")
		p.expectTable("positions data/lost", "quantity,cost\n63,630\n")
		p.expectTable("positions data/restated", "account,quantity,cost,realised\n1,50,600,450\n2,-8,-100,0\n")
		p.expectTable("positions data/lots", "quantity,cost\n2200,1211100\n")
		for _, name := range []string{"backfilled", "stray", "lost", "restated", "lots", "begun"} {
			p.dropAll("data/" + name)
		}
	}
}

func TestFrozenKeptLosses(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "73909152c-kept_losses")
	for range 2 {
		p.expectFailure("positions data", "[2, 4)")
		p.expectTable("positions --partial data", "quantity,cost\n18,180\n")
		p.dropAll("data")
	}
}
