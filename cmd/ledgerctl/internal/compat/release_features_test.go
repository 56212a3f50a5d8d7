//go:build compat && unix

package compat

import (
	"cmp"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The tests of this file use features that a7945b9 lacks.

const (
	// Trade 2 is busted, and the venue's number 3 is missing.
	trades = "ts,sym,px,qty,trade,venue_seq,flags\n1s,AAA,100,1,1,1,0\n2s,AAA,999,2,2,2,0\n" +
		"3s,AAA,999,2,2,4,512\n4s,BBB,50,3,3,5,0\n"
	keyed = "ts,sym,qty\n1,AAA,1\n2,BBB,2\n3,AAA,3\n4,CCC,4\n5,BBB,0\n"
)

// observeQueries runs the queries that read two streams or keep state.
func (p program) observeQueries(root string, f facts) {
	for name, input := range map[string]string{"/trades": trades, "/copy": strings.Replace(trades, "50", "51", 1)} {
		p.run("create " + root + name + " --shape trade")
		p.pipe(input, "append --defaults --learn sym "+root+name, 0)
	}
	f.addListings(p, root, []listing{
		{line: "bars ROOT/trades --ticks 1 --by sym", detail: values},
		{line: "candles ROOT/trades --every 1m --by sym --amendments ignore", detail: values},
		{line: "latest ROOT/trades --by sym", detail: values},
		{line: "gaps ROOT/trades", detail: values},
		{line: "reconcile ROOT/trades ROOT/copy --key trade", detail: values, code: 4},
		{line: "query ROOT/trades -s median(px),twap(px),sum(px*qty) --by sym --having count()>1", detail: values},
		{line: "query ROOT/trades --asof c=ROOT/copy --on sym -s sum(c.px-px)", detail: values},
	})
}

// observeStorage uses partitions, schema versions and compaction.
func (p program) observeStorage(root string, f facts) {
	const keyedFields = " --field sym:u16 --field qty:i32"
	p.run("create " + root + "/set --field sym:u16 --field px:i64:2 --field qty:i32 --partitions 2 --key sym")
	p.run("create " + root + "/altered" + keyedFields)
	p.run("create " + root + "/state --compact-by sym --tombstone qty==0" + keyedFields)
	for _, name := range []string{"/set", "/altered", "/state"} {
		p.pipe(keyed, "append --defaults --learn sym "+root+name, 0)
	}
	p.run("alter " + root + "/set --partitions 3")
	p.run("alter " + root + "/altered --change qty:i64 --rename qty=size" + addFee)
	p.pipe("ts,sym,size,fee\n6,AAA,6,1\n", "append "+root+"/altered", 0)
	p.run("seal " + root + "/state")
	// Compaction leaves the newest segment alone.
	p.pipe("ts,sym,qty\n6,DDD,6\n", "append --learn sym "+root+"/state", 0)
	p.run("seal " + root + "/state")
	p.run("compact " + root + "/state")
	p.expect("dump --columns seq "+root+"/state", "seq\n2\n3\n4\n5\n")
	f.addListings(p, root, []listing{
		{line: "dump ROOT/set", detail: values},
		{line: "dump ROOT/set@1", detail: values},
		{line: "stat ROOT/set"},
		{line: "dump ROOT/altered", detail: values},
		{line: "stat ROOT/altered --versions"},
		{line: "dump ROOT/state", detail: values},
		{line: "dump ROOT/state --latest-by sym --having qty>0", detail: values},
		{line: "segments ROOT/state"},
		{line: "verify ROOT/state"},
		{line: "retain ROOT/altered --keep-records 1 --dry-run"},
	})
}

// observeEvidence signs a stream and checks its proofs. keys is the path of a key pair without its extension.
func (p program) observeEvidence(root, keys string, f facts) {
	location, key, public := root+"/signed", "", " --pubkey "+keys+".pub"
	if !strings.Contains(root, "://") { // a server signs with its own key
		key = " --key " + keys + ".key"
	}
	p.run("create " + location + " --field sym:u16 --field qty:i32")
	p.pipe(keyed, "append --learn sym "+location, 0)
	p.run("evidence init " + location + key)
	p.write("first.checkpoint", p.run("evidence checkpoint "+location+key))
	p.pipe(keyed, "append "+location, 0)
	p.run("evidence checkpoint " + location + key)
	p.write("record.proof", p.run("evidence prove "+location+" 1 --against first.checkpoint"))
	p.write("since.proof", p.run("evidence prove "+location+" --since first.checkpoint"))
	p.run("evidence check since.proof --against first.checkpoint" + public)
	f.addListings(p, root, []listing{
		{line: "evidence status ROOT/signed"},
		{line: "evidence log ROOT/signed"},
	})
	// These lines have a temporary path, which must not become part of a fact.
	f.addCSV(p.t, "evidence check", p.run("evidence check record.proof --format csv"+public), values)
	f.addJSON(p.t, "verify --against", p.run("verify --format json --against first.checkpoint "+location+public), shape)
}

func (p program) observeFeatures(root, keys string, f facts) {
	p.observeQueries(root, f)
	p.observeStorage(root, f)
	p.observeEvidence(root, keys, f)
	if atLeast("4aa0460") {
		p.observeExecutions(root, f)
		p.observeIDs(root, f)
	}
	if atLeast("c68f28e3") {
		p.observeBackOffice(root, f)
	}
	if atLeast("745f641c") {
		p.observeLots(root, f)
		p.observeStructs(root, f)
	}
	if atLeast("6968b905") {
		f.addListings(p, root, []listing{{line: "positions ROOT/charged --fees fee --day 2026-10-13", detail: values}})
	}
	if atLeast("1c7f03e6") {
		f.addListings(p, root, []listing{
			{line: "orders ROOT/executions", detail: values},
			{line: "lifecycle ROOT/executions C2 --state", detail: values},
			{line: "candles ROOT/charged --every 1h --by sym --running", detail: values},
			{line: "positions ROOT/charged --day 2026-10-13 --tz America/New_York --offset 17h", detail: values},
			{line: "query ROOT/charged --select count() --where qty=100", detail: values},
		})
	}
	if atLeast("14d280ed") {
		p.observeMeanings(root, f)
	}
	if atLeast("9d6d0e16") {
		f.addListings(p, root, []listing{
			{line: "orders ROOT/states --where status==filled", detail: values},
			{line: "query ROOT/coded --select count() --where paid<11", detail: values},
			{line: "query ROOT/coded --select sum(qty) --by way", detail: values},
			{line: "reconcile ROOT/coded ROOT/coded --key ts", detail: values},
		})
	}
}

// observeMeanings uses a stream with its own sides and a null, and one with the states of orders.
func (p program) observeMeanings(root string, f facts) {
	p.run("create " + root + "/coded --field sym:u16 --field paid:i64:2 --field qty:i32 --field way:i8" +
		" --role price=paid --values way:{1=buy,-1=sell} --null paid=min --holds fills")
	p.pipe("ts,sym,paid,qty,way\n1s,AAA,10,100,buy\n2s,AAA,12,30,-1\n3s,AAA,,0,1\n",
		"append --learn sym "+root+"/coded", 0)
	p.run("create " + root + "/states --field order:u64 --field qty:i32 --field filled:i32 --field status:u8" +
		" --field px:i64:2 --field side:u8 --values status:{1=open,2=filled}")
	p.pipe("ts,order,qty,filled,status,px,side\n1s,1,10,0,1,5,buy\n2s,2,20,5,1,6,sell\n3s,1,10,10,2,5,buy\n",
		"append "+root+"/states", 0)
	f.addListings(p, root, []listing{
		{line: "dump ROOT/coded", detail: values},
		{line: "stat ROOT/coded"},
		{line: "positions ROOT/coded", detail: values},
		{line: "query ROOT/coded --select count(),avg(paid) --where way==buy", detail: values},
		{line: "orders ROOT/states --open", detail: values},
	})
}

// keygen returns the path of a new key pair without its extension.
func (p program) keygen() string {
	p.run("evidence keygen venue")
	return filepath.Join(p.dir, "venue")
}

func TestReleaseFeatureOutput(t *testing.T) {
	lastReleaseOnly(t)
	compare(t, func(p program, f facts) { p.observeFeatures("data", p.keygen(), f) })
}

func TestReleaseFeatureResponses(t *testing.T) {
	lastReleaseOnly(t)
	compare(t, func(p program, f facts) {
		keys := p.keygen()
		p.observeFeatures("data", keys, facts{})
		s := p.serve("data --evidence-key " + keys + ".key")
		for path, d := range map[string]detail{
			"/trades/bars?ticks=1": values, "/trades/latest?by=sym": values, "/trades/gaps?by=venue": values,
			"/trades/reconcile?right=copy&key=trade": values, "/trades/query?asof=c=copy&select=sum(c.px)": values,
			"/set/records?limit=5": values, "/altered/records?limit=5": values, "/state/records?limit=5": values,
			"/ids/records?limit=5": values, "/ids/latest?by=client_order_id": values,
			"/executions/records?limit=30": values, "/executions/candles?every=1d&by=sym": values,
			"/executions/orders/C2?raw=0": values,
		} {
			line := "GET /api/v1/streams" + path + "&format="
			f.addJSON(t, line+"json", s.request(t, line+"json", "", http.StatusOK), shape)
			f.addCSV(t, line+"csv", s.request(t, line+"csv", "", http.StatusOK), d)
		}
		for _, path := range []string{"/set", "/altered", "/state", "/ids", "/executions",
			"/signed/evidence", "/signed/evidence/proof?seq=1"} {
			f.addJSON(t, path, s.request(t, "GET /api/v1/streams"+path, "", http.StatusOK), shape)
		}
		f.addJSON(t, "append of IDs", s.request(t, "POST /api/v1/streams/ids/records", withIDs, http.StatusOK), shape)
		f.addJSON(t, "verify", s.request(t, "POST /api/v1/streams/signed/verify", "", http.StatusOK), shape)
		f.addBackOffice(t, s)
		f.addLots(t, s)
		f.addMetrics(t, s)
	})
}

// python runs scripts of testdata/client with the Python package of the program's version. They share one process,
// because importing pyarrow takes longer than they do.
func (p program) python(location string, names ...string) string {
	var script []byte
	for _, name := range names {
		part, err := os.ReadFile("testdata/client/" + name)
		check(p.t, err)
		script = append(script, part...)
	}
	p.env = append(p.env, "PYTHONPATH="+p.sibling("python").path)
	p.path = cmp.Or(os.Getenv("PYTHON"), "python3")
	return p.pipe(string(script), "- "+location, 0)
}

// observeClients uses a server with ledgerctl, and then with the libraries of the same version.
func (p program) observeClients(s server, keys string) facts {
	f, url := facts{}, "ledger://"+s.wire
	p.observeFeatures(url, keys, f)
	printed := p.sibling("client").run(url + " " + keys + ".pub")
	scripts := []string{"client.py"}
	if atLeast("4aa0460") {
		printed += p.sibling("service").run(url)
		scripts = append(scripts, "service.py")
	}
	if atLeast("c68f28e3") {
		printed += p.sibling("service").run(url + " c68f28e3")
		scripts = append(scripts, "lookups.py")
	}
	if atLeast("745f641c") {
		printed += p.sibling("service").run(url + " 745f641c")
		scripts = append(scripts, "tables.py")
		f.addListings(p, url, []listing{{line: "snapshots list ROOT/go-managed", detail: values}})
	}
	if atLeast("6968b905") {
		printed += p.sibling("service").run(url + " 6968b905")
		scripts = append(scripts, "dataframes.py")
	}
	if atLeast("1c7f03e6") {
		printed += p.sibling("service").run(url + " 1c7f03e6")
		scripts = append(scripts, "statements.py")
	}
	if atLeast("14d280ed") {
		printed += p.sibling("service").run(url + " 14d280ed")
		scripts = append(scripts, "meanings.py")
	}
	printed += p.python(s.wire, scripts...)
	for line := range strings.Lines(printed) {
		f.add("a library printed %s", pythonTotals.ReplaceAllString(line, "None"))
	}
	return f
}

// pythonTotals matches the totals of a report in a printed ref. Releases keep them in different records.
var pythonTotals = regexp.MustCompile(`'CumQty: [^']*'`)

func TestReleaseFeatureClients(t *testing.T) {
	since(t, "d54550d")
	t.Run("server", func(t *testing.T) {
		t.Parallel()
		crossed(t, func(t *testing.T, client, server string) facts {
			p, host := newProgram(t, client), newProgram(t, server)
			keys := host.keygen()
			check(t, os.Mkdir(filepath.Join(host.dir, "data"), 0o700))
			return p.observeClients(host.serve("data --evidence-key "+keys+".key"), keys)
		})
	})
	t.Run("cluster", func(t *testing.T) {
		t.Parallel()
		observe := func(t *testing.T, client string, servers ...string) facts {
			p := newProgram(t, client)
			keys := p.keygen()
			nodes, url := startCluster(t, servers, " --evidence-key "+keys+".key")
			p.awaitVoters(url, len(nodes))
			return p.observeClients(nodes[0], keys)
		}
		want := crossed(t, func(t *testing.T, client, server string) facts {
			return observe(t, client, server, server, server)
		})
		t.Run("mixed nodes", func(t *testing.T) {
			t.Parallel()
			want.requireIn(t, observe(t, *newPath, *oldPath, *newPath, *oldPath))
		})
	})
}

// A server reports the true size of a directory or none, whatever its release.
func TestReleaseServerDirectoryBytes(t *testing.T) {
	since(t, "a7945b9")
	p, host := newProgram(t, *newPath), newProgram(t, *oldPath)
	host.createStreams("data", "")
	url := "ledger://" + host.serve("data").wire
	reports := strings.Contains(host.run("stat data/fills"), "directory_bytes")
	for _, line := range []string{"stat " + url + "/fills", "ls " + url} {
		out := p.run(line + " --format jsonl")
		if strings.Contains(out, `"directory_bytes":null`) == reports || strings.Contains(out, `"directory_bytes":0`) {
			t.Errorf("%s: %s", line, out)
		}
	}
}
