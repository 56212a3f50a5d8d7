//go:build compat && unix

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// An addition is something that ledgerctl has got since 4aa0460. On an older server, and in a cluster that has an
// older node, its commands give what they give on this release, or one is refused with the advice to upgrade.
type addition struct {
	covers   string   // commands and flags, as in "index, tier set --compress"; * is any command
	commands []string // $URL is the location, and $PWD has the files of prepareAdditions
	local    string   // why no older server can ignore it, if there are no commands
}

var additions = []addition{
	{covers: "create --strings", commands: []string{
		"create $URL/named --field acct:u16 --strings acct", `dump $URL/named --where acct=="A"`}},
	{covers: "* --param", commands: []string{"dump $URL/executions --where exec==? --param E1 --amendments ignore"}},
	{covers: "* --amendments", commands: []string{"dump $URL/executions --amendments apply"}},
	{commands: []string{"query $URL/executions --amendments apply -s sum(qty)"}},
	{commands: []string{"latest $URL/executions --by sym --amendments apply"}},
	{commands: []string{"reconcile $URL/executions $URL/executions --key exec --amendments ignore"}},
	{covers: "* --stats", commands: []string{"levels $URL/executions --stats"}},
	{covers: "positions --carry", commands: []string{"positions $URL/executions --since 2026-10-13 --carry"}},
	{covers: "positions --instruments", commands: []string{"positions $URL/executions --instruments instruments.csv"}},
	{commands: []string{"positions $URL/executions --opening opening.csv"}},
	{covers: "positions --day", commands: []string{"positions $URL/executions --day 2026-10-13"}},
	{covers: "positions --map", commands: []string{"positions $URL/executions --opening opening.csv --map cost=cost"}},
	{covers: "positions --lots, positions --fees", commands: []string{"positions $URL/executions --lots --fees qty"}},
	{covers: "positions --opening-account, positions --decimal, positions --thousands", commands: []string{
		"positions $URL/executions --opening holdings.csv --opening-account A --decimal . --thousands ,"}},
	{covers: "lifecycle --exec", commands: []string{"lifecycle $URL/executions E1 --exec"}},
	{covers: "lifecycle --history", commands: []string{"lifecycle $URL/executions O1 --history"}},
	{covers: "struct, struct --*", commands: []string{
		"struct $URL/executions --language rust --name Execution --strings session --schema-version 1"}},
	// Midnight in Tokyo is the time of the first fill.
	{covers: "* --tz", commands: []string{"dump $URL/executions --amendments ignore --since 2026-10-13 --tz Asia/Tokyo"}},
	{commands: []string{"dump $URL/executions --amendments ignore --where ts>=2026-10-13 --tz Asia/Tokyo"}},
	{commands: []string{"query $URL/executions --amendments ignore -s count() --since 2026-10-13 --tz Asia/Tokyo"}},
	{commands: []string{"query $URL/executions --amendments ignore -s count() --where ts>=2026-10-13 --tz Asia/Tokyo"}},
	{commands: []string{"levels $URL/executions --since 2026-10-13 --tz Asia/Tokyo"}},
	{covers: "* --role", commands: []string{"positions $URL/executions --role price=day"}},
	{covers: "candles --running", commands: []string{"candles $URL/executions --every 1h --running"}},
	{covers: "positions --marks", commands: []string{"positions $URL/executions --marks marks.csv"}},
	{covers: "positions --marks-stream", commands: []string{"positions $URL/executions --marks-stream $URL/executions"}},
	{covers: "positions --changes", commands: []string{
		"positions $URL/executions --day 2026-10-13 --opening opening.csv --changes"}},
	{covers: "positions --offset", commands: []string{"positions $URL/executions --day 2026-10-13 --offset 14h"}},
	{covers: "orders, orders --*", commands: []string{"orders $URL/executions"}},
	{covers: "lifecycle --state", commands: []string{"lifecycle $URL/executions O1 --state"}},
	{covers: "create --values", commands: []string{"create $URL/sides --shape fill --values side:{1=buy,0=sell}",
		"import $URL/sides sides.csv --quiet", "dump $URL/sides --columns side --raw-values"}},
	{covers: "alter --values", commands: []string{"create $URL/resided --shape fill",
		"alter $URL/resided --values side:{1=buy,0=sell}", "import $URL/resided sides.csv --quiet",
		"dump $URL/resided --columns side --raw-values"}},
	{covers: "create --null, alter --null", commands: []string{"create $URL/nulls --shape fill --null px=10",
		"alter $URL/nulls --null qty=7", "import $URL/nulls sides.csv --quiet", "query $URL/nulls -s min(px),min(qty)"}},
	{covers: "create --holds, alter --holds", commands: []string{"create $URL/held --shape fill --holds fills",
		"alter $URL/held --holds auto"}},
	{covers: "index, index --*", local: "it refuses a URL"},
	{covers: "tier set --compress", local: "a server's URL is refused, and a cluster needs level 10"},
	{covers: "snapshots, snapshots *", local: "it reads and appends the records of ordinary streams"},
	{covers: "import --rules", local: "the client maps the messages"},
	{covers: "backup --order", local: "it copies directories"},
	{covers: "restore, restore --*", local: "it writes a directory"},
	{covers: "tier restore --thin", local: "it writes a directory"},
	{covers: "serve --private, serve --log-level", local: "it is the server's own"},
	{covers: "alter --yes", local: "the client asks"},
}

// ignoring has the commands that a warning of any release advises, which must therefore work everywhere.
var ignoring = []string{"dump", "query", "latest --by sym"}

func TestReleaseAdditionsAreListed(t *testing.T) {
	since(t, "4aa0460")
	names := func(path string) (all []string) {
		for line := range strings.Lines(newProgram(t, path).run("list-flags")) {
			name, _, _ := strings.Cut(strings.TrimSpace(line), ":")
			all = append(all, strings.TrimPrefix(name, "ledgerctl "))
		}
		return all
	}
	released := names(*oldPath)
	for _, name := range names(*newPath) {
		covered := func(a addition) bool {
			return slices.ContainsFunc(strings.Split(a.covers, ", "), func(pattern string) bool {
				matches, _ := filepath.Match(pattern, name)
				return matches
			})
		}
		if !slices.Contains(released, name) && !slices.ContainsFunc(additions, covered) {
			t.Errorf("%q is new: add it to additions", name)
		}
	}
}

func (p program) prepareAdditions(url string) {
	p.write("instruments.csv", "sym,multiplier\nACME,100\n")
	p.write("sides.csv", "ts,sym,side,px,qty\n2026-10-13T15:00:00Z,ACME,buy,10,7\n")
	p.write("marks.csv", "symbol,price\nACME,13\n")
	p.write("opening.csv", "account,sym,quantity,cost\nA,ACME,5,45\n")
	p.write("holdings.csv", "sym,quantity,cost\nACME,5,45\n")
	p.run("create " + url + "/executions --shape execution --capacity 64")
	p.pipe(`ts,day,kind,exec,ref,flags,order,account,sym,side,px,qty
2026-10-12T15:00:00Z,20261012,execute,E1,,0,O1,A,ACME,buy,10,7
2026-10-12T15:00:01Z,20261012,execute,E2,,0,O1,A,ACME,buy,11,2
2026-10-12T15:00:02Z,20261012,execute,B1,E2,512,O1,A,ACME,buy,11,2
2026-10-13T15:00:00Z,20261013,execute,E3,,0,O2,A,ACME,sell,12,3
`, "append "+url+"/executions --defaults --learn account,sym", 0)
}

// lotsEnd matches the last columns of --lots, which differ between streams, and which release 6 lacks.
var lotsEnd = regexp.MustCompile(`(?m),(day,end|\d*,stream=.*)$`)

// markTime matches the last column of --marks-stream, which release 8 lacks.
var markTime = regexp.MustCompile(`(?m),[^,\n]*$`)

// try returns the output of an addition's commands, or the message of the first that fails.
func (p program) try(a addition, url string) (out string, refused bool) {
	for _, line := range a.commands {
		var stderr strings.Builder
		cmd := p.command(strings.ReplaceAll(line, "$URL", url))
		cmd.Stderr = &stderr
		text, err := cmd.Output()
		if err != nil {
			return stderr.String(), true
		}
		if strings.Contains(string(text), ",mark_ts\n") {
			text = markTime.ReplaceAll(text, nil)
		}
		out += lotsEnd.ReplaceAllString(string(text), "")
	}
	return out, false
}

func TestReleaseNeverIgnoresAnAddition(t *testing.T) {
	since(t, "4aa0460")
	client := newProgram(t, *newPath)
	check(t, os.Mkdir(filepath.Join(client.dir, "data"), 0o700))
	reference := "ledger://" + client.serve("data").wire
	client.prepareAdditions(reference)
	var want []string
	for _, a := range additions {
		out, refused := client.try(a, reference)
		if refused {
			t.Fatalf("%q: %s", a.commands, out)
		}
		want = append(want, out)
	}
	for _, location := range []string{"older server", "older leader", "older follower"} {
		p, url := newProgram(t, *newPath), startOlder(t, location)
		p.prepareAdditions(url)
		for i, a := range additions {
			out, refused := p.try(a, url)
			explained := strings.Contains(out, "upgrade") || strings.Contains(out, "needs a newer server")
			if refused && !explained || !refused && out != want[i] {
				t.Errorf("%s: %q gives\n%s\nwant a refusal, or\n%s", location, a.commands, out, want[i])
			}
		}
		for _, command := range ignoring {
			line := command + " --amendments ignore "
			if got := p.run(line + url + "/executions"); got != client.run(line+reference+"/executions") {
				t.Errorf("%s: %s gives\n%s", location, line, got)
			}
		}
	}
}

// startOlder returns the URL of a server of the release, or of the leader of a cluster that has one such node.
func startOlder(t *testing.T, location string) string {
	if location == "older server" {
		old := newProgram(t, *oldPath)
		check(t, os.Mkdir(filepath.Join(old.dir, "data"), 0o700))
		return "ledger://" + old.serve("data").wire
	}
	p := newProgram(t, *newPath)
	nodes, url := startCluster(t, []string{*oldPath, *newPath}, "")
	p.awaitVoters(url, 2)
	if location == "older leader" {
		return "ledger://" + nodes[0].wire
	}
	p.run("cluster lead " + url + " 2")
	return "ledger://" + nodes[1].wire
}
