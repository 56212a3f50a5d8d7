//go:build compat && unix

package compat

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

// This file uses features that c68f28e3 lacks.

// localStatement has no account, a short position, and German numbers.
const localStatement = "symbol;direction;quantity;cost;open_fees\nZINC;short;10;1.000,50;3\n"

// observeLots reads positions with their fees and lots.
func (p program) observeLots(root string, f facts) {
	p.write("local.csv", localStatement)
	p.run("create " + root + "/charged --capacity 64 --field account:u16 --field sym:u16 --field side:u8" +
		" --field px:i64:2 --field qty:i32 --field fee:i64:2")
	p.pipe(feeColumns+savedFills, "append "+root+"/charged --learn account,sym", 0)
	f.addListings(p, root, []listing{
		{line: "positions ROOT/charged --fees fee --opening local.csv --opening-account carol" +
			" --decimal , --thousands .", detail: values},
		{line: "positions ROOT/charged --fees fee --lots", detail: values},
	})
}

// addLots requests the stream of observeLots over HTTP.
func (f facts) addLots(t *testing.T, s server) {
	for _, arguments := range []string{
		"fees=fee&lots=1",
		"fees=fee&opening_account=carol&decimal=,&thousands=.&opening=" + url.QueryEscape(localStatement),
	} {
		line := "GET /api/v1/streams/charged/positions?" + arguments + "&format="
		f.addJSON(t, line+"json", s.request(t, line+"json", "", http.StatusOK), shape)
		f.addCSV(t, line+"csv", s.request(t, line+"csv", "", http.StatusOK), values)
	}
}

// prose matches the comments and the messages of generated code.
var prose = regexp.MustCompile(`/\*.*\*/|//.*|"[^"]* [^"]*"\);`)

// observeStructs records the declarations that programs are compiled against. It needs the stream of observeLots.
func (p program) observeStructs(root string, f facts) {
	for _, flags := range []string{"", " --language rust --name Fill"} {
		for line := range strings.Lines(p.run("struct " + root + "/charged" + flags)) {
			f.add("struct%s prints %s", flags, strings.TrimSpace(prose.ReplaceAllString(line, "")))
		}
	}
}

func TestReleaseSnapshotOutput(t *testing.T) {
	lastReleaseOnly(t)
	compare(t, func(p program, f facts) {
		p.dir = unpack(t, frozenReplayed).dir
		f.addListings(p, "", []listing{
			{line: "snapshots list rolled-back/state", detail: values},
			{line: "snapshots list in-files/snapshots", detail: values},
		})
		const oldest = " in-files/snapshots 00000000000000000200.snapshot"
		f.add("snapshots read prints %s", p.run("snapshots read"+oldest))
		p.pipe("", "snapshots discard"+oldest, 2)
		p.run("snapshots discard" + oldest + " --yes")
		p.pipe("", "snapshots read"+oldest, 1)
	})
}
