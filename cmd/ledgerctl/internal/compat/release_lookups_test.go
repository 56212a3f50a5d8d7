//go:build compat && unix

package compat

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// This file uses features that 4aa0460 lacks.

const (
	instruments = "symbol,multiplier,price_factor,currency\nESZ6,50,1,USD\n"
	custodian   = "account,symbol,quantity,cost\nA1,ESZ6,10,50000\n"
)

// observeBackOffice imports FIX logs with rules, and reads their net fills and their positions in money.
func (p program) observeBackOffice(root string, f facts) {
	for _, name := range []string{"first.fix", "second.fix", "senders.rules"} {
		content, err := os.ReadFile("testdata/fix/rules/" + name)
		check(p.t, err)
		p.write(name, string(content))
	}
	p.write("instruments.csv", instruments)
	p.write("custodian.csv", custodian)
	p.run("create " + root + "/ruled --shape execution --capacity 64")
	p.run("import " + root + "/ruled first.fix second.fix --preset fix --rules senders.rules")
	p.run("create " + root + "/declared --capacity 64 --field account:u16 --strings account")
	// One format is enough here, because other tests list the same commands in all of them.
	for _, line := range []string{
		"dump " + root + "/declared --where account==? --param A1",
		"dump " + root + "/ruled --amendments apply",
		"query " + root + "/ruled --select sum(qty) --by sym --amendments apply --where account==? --param A2",
		"latest " + root + "/ruled --by sym --amendments apply",
		"lifecycle " + root + "/ruled V4 --exec --history",
		"positions " + root + "/ruled --since 2026-10-13 --carry --instruments instruments.csv",
		"positions " + root + "/ruled --since 2026-10-13 --opening custodian.csv",
	} {
		f.addCSV(p.t, strings.Replace(line, root, "ROOT", 1), p.run(line+" --format csv"), values)
	}
}

// addBackOffice requests the streams of observeBackOffice over HTTP.
func (f facts) addBackOffice(t *testing.T, s server) {
	for _, path := range []string{
		"records?amendments=apply",
		"query?select=sum(qty)&by=sym&amendments=apply",
		"orders/V4?exec=1&history=1",
		"positions?since=2026-10-13&carry=1&instruments=" + url.QueryEscape(instruments),
		"positions?since=2026-10-13&opening=" + url.QueryEscape(custodian),
	} {
		line := "GET /api/v1/streams/ruled/" + path + "&format="
		f.addJSON(t, line+"json", s.request(t, line+"json", "", http.StatusOK), shape)
		f.addCSV(t, line+"csv", s.request(t, line+"csv", "", http.StatusOK), values)
	}
}

func TestReleaseArchiveOutput(t *testing.T) {
	lastReleaseOnly(t)
	compare(t, func(p program, f facts) {
		check(t, os.Mkdir(filepath.Join(p.dir, "bucket"), 0o700))
		p.run("create data/fills --capacity 256" + fields)
		p.appendRecords("data/fills", 0, stored)
		p.run("index data/fills --integers px")
		p.expectTable("stat data/fills", "indexed_records\n512\n")
		p.run("backup data copy --order fills")
		p.expectRecords("copy/fills", 0, stored)
		p.run("tier set data/fills file://$PWD/bucket --compress")
		p.run("tier upload data/fills")
		p.run("retain data/fills --before-seq 256 --yes")
		p.run("tier upload data/fills")
		p.run("tier restore file://$PWD/bucket thin --stream fills --thin")
		p.expectTable("stat thin", "records,tiered_records\n512,256\n")
		f.addListings(p, "data", []listing{
			{line: "stat ROOT/fills"},
			{line: "tier status ROOT/fills"},
			{line: "dump thin --where px==? --param 100.01", detail: values},
		})
		s := p.serve("data")
		f.addJSON(t, "an indexed stream", s.request(t, "GET /api/v1/streams/fills", "", http.StatusOK), shape)
		f.addMetrics(t, s) // with those of a bucket
	})
}

// The Python package starts a server of either version, and reads its address and token.
func TestReleasePrivateServer(t *testing.T) {
	since(t, "c68f28e3")
	for client, server := range map[string]string{*oldPath: *newPath, *newPath: *oldPath} {
		host := newProgram(t, server)
		host.run("create data/names --capacity 8 --field sym:u16")
		host.pipe("ts,sym\n1,BTC\n2,ETH\n", "append data/names --learn sym", 0)
		p := host
		p.path = client
		p.env = []string{"LEDGERCTL=" + server}
		if got := p.python("data", "directory.py"); got != "['BTC', 'ETH']\n" {
			t.Errorf("the package of %s read %s", client, got)
		}
	}
}

// 4aa0460 does not know manifest version 6.
func TestReleaseRefusesCompressedBucket(t *testing.T) {
	between(t, "4aa0460", "c68f28e3")
	p := unpack(t, frozenExpired)
	p.path = *oldPath
	p.expectUpgrade("tier restore file://$PWD/bucket restored --stream unsigned")
}
