//go:build compat && unix

package compat

import (
	"regexp"
	"testing"
)

const fields = " --field px:i32:2 --field qty:i32 --field taker_acct:u32 --field sym:u16 --field side:u8"

func (p program) createStreams(root, flags string) {
	p.run("create " + root + "/fills --capacity 256" + fields + flags)
	p.run("create " + root + "/orders --shape order" + flags)
	p.run("create " + root + "/names --field sym:u16" + flags)
}

// fillStreams writes to the streams of createStreams.
func (p program) fillStreams(root string, f facts) {
	p.appendRecords(root+"/fills", 0, stored)
	p.pipe("ts,kind,order,side,px,qty,sym\n1,1,1,0,10.5,3,1\n2,1,2,1,10.4,2,1\n3,1,3,1,10.9,2,1\n",
		"append --defaults "+root+"/orders", 0)
	p.write("names.csv", "ts,sym\n4,SOL\n5,BTC\n")
	f.addListings(p, root, []listing{
		{line: "append ROOT/names --learn sym", input: "ts,sym\n1,BTC\n2,ETH\n", detail: values},
		{line: "import ROOT/names names.csv --preset csv --time-column ts --time-format ns --map sym=sym:text"},
	})
	p.run("consumers " + root + "/fills --name risk --position oldest --hold 5")
}

// reads work on directories, partitions, servers and clusters.
var reads = []listing{
	{line: "dump ROOT/names", detail: values},
	{line: "dump ROOT/fills --since 1700000250s --until 1700000260s", detail: values},
	{line: "tail ROOT/fills", detail: values},
	{line: "query ROOT/fills --select count(),sum(qty),vwap(px,qty) --by sym --every 5m", detail: values},
	{line: "candles ROOT/fills --every 5m --by sym", detail: values},
	{line: "levels ROOT/fills --tick 1 --sides --by sym", detail: values},
	{line: "positions ROOT/fills", detail: values},
	{line: "lifecycle ROOT/orders 2", detail: values},
	{line: "stat ROOT/fills"},
	{line: "consumers ROOT/fills"},
	{line: "ls ROOT"},
}

// streamReads need a stream that is not partitioned.
var streamReads = []listing{
	{line: "get ROOT/fills 300", detail: values},
	{line: "book ROOT/orders", detail: values},
	{line: "book ROOT/orders --quotes", detail: values},
}

// maintenance works on directories and partitions.
var maintenance = []listing{
	{line: "segments ROOT/fills"},
	{line: "verify ROOT/fills"},
	{line: "retain ROOT/fills --keep-records 10 --dry-run"},
}

func TestReleaseOutput(t *testing.T) {
	t.Parallel()
	compare(t, func(p program, f facts) {
		p.createStreams("data", "")
		p.fillStreams("data", f)
		f.addListings(p, "data", reads)
		f.addListings(p, "data", streamReads)
		f.addListings(p, "data", maintenance)
		f.addCSV(t, "export", p.run("export data/fills --to 3 -o - --format csv"), values)
		f.addJSON(t, "defaults of create", settings(p, "data/names"), values)

		p.run("backup data/fills data/corrupt")
		p.write("data/corrupt/00000000000000000000.seg", "not a segment")
		p.run("tier set data/fills file://$PWD")
		p.run("tier upload data/fills")
		f.addListings(p, "data", []listing{
			{line: "tier status ROOT/fills"},
			{line: "inspect ROOT/fills/00000000000000000000.seg"},
			{line: "verify ROOT/corrupt", code: 3},
			{line: "repair ROOT/corrupt", code: 3},
			{line: "import --list-presets"},
			{line: "bench . --duration 10ms"},
		})
		p.pipe("", "dump data/absent", 1)
		p.pipe("", "dump --no-such-flag", 2)
	})
}

var sizes = regexp.MustCompile(`,"(directory_)?bytes":\d+`)

// settings returns the line of stat without its sizes, which a release may change.
func settings(p program, dir string) string {
	return sizes.ReplaceAllString(p.run("stat --format jsonl "+dir), "")
}

func TestReleasePartitionOutput(t *testing.T) {
	t.Parallel()
	compare(t, func(p program, f facts) {
		p.createStreams("data", " --partitions 2 --key sym")
		p.fillStreams("data", f)
		f.addListings(p, "data", reads)
		f.addListings(p, "data", maintenance)
	})
}
