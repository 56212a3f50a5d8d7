package conformance

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

var since, until = timestamp(60), timestamp(170)

func inWindow(r record) bool { return r.second >= 60 && r.second < 170 }

var reads = []operation{
	{name: "dump", group: readGroup, cli: command("dump $S $FRESH"), http: get("/records"),
		api:    scan(store.ScanRequest{}),
		python: inPython("stream().read(on_gap=gap)"),
		check:  everything},
	{name: "dump-pages", group: readGroup, api: inGo(program.scanPages),
		python: inPython("pages(stream(), 25)"),
		check:  everything},
	{name: "dump-where", group: readGroup, cli: command(`dump $S $FRESH --where sym=="S3"&&px>=111.50`),
		http:   get("/records?where=" + url.QueryEscape(`sym=="S3"&&px>=111.50`)),
		api:    scan(store.ScanRequest{Where: `sym == "S3" && px >= 111.50`}),
		python: inPython(`stream().read(where='sym == "S3" && px >= 111.50', on_gap=gap)`),
		check:  matching(func(r record) bool { return r.sym == 3 && r.cents >= 11150 })},
	{name: "dump-times", group: readGroup, cli: command("dump $S $FRESH --since " + since + " --until " + until),
		http:   get("/records?format=csv&gaps=skip&since=" + since + "&until=" + until),
		api:    scan(store.ScanRequest{Since: millis(60), Until: millis(170)}),
		python: inPython("stream().read(since=second(60), until=second(170), on_gap=gap)"),
		check:  matching(inWindow)},
	{name: "dump-range", group: rangeGroup, cli: command("dump $S $FRESH --from 50 --to 160"),
		http:   get("/records?from=50&to=160"),
		api:    scan(store.ScanRequest{From: new(stream.Seq(50)), To: new(stream.Seq(160))}),
		python: inPython("stream().read(50, 160, on_gap=gap)"),
		check:  matching(func(r record) bool { return r.seq >= 50 && r.seq < 160 })},
	{name: "dump-from-zero", group: rangeGroup, cli: command("dump $S $FRESH --from 0"),
		api:    scan(store.ScanRequest{From: new(stream.Seq)}),
		python: inPython("stream().read(0, on_gap=gap)"),
		check: func(c *cell, r result) {
			c.equal(r, recordTable(c.model.live(), c.set))
			c.namesGaps(r, true)
		}},
	{name: "dump-limit", group: readGroup, cli: command("dump $S $FRESH --limit 70"), http: get("/records?limit=70"),
		api:    scan(store.ScanRequest{Limit: 70}),
		python: inPython("islice(stream().read(on_gap=gap), 70)"),
		check:  func(c *cell, r result) { c.equal(r, recordTable(c.model.live()[:70], c.set)) }},
	{name: "dump-reverse", group: readGroup, cli: command("dump $S $FRESH --reverse --limit 90"),
		api: scan(store.ScanRequest{Reverse: true, Limit: 90}),
		check: func(c *cell, r result) {
			rs := c.model.live()
			slices.Reverse(rs)
			c.equal(r, recordTable(rs[:90], c.set))
		}},
	{name: "dump-partition", group: readGroup, cli: command("dump $S$PART $FRESH"), http: get("$PART/records"),
		api:    inGo(program.scanPartition),
		python: inPython("stream('s$PART').read(on_gap=gap)"),
		check:  func(c *cell, r result) { c.equal(r, recordTable(c.onePartition(), false)) }},
	{name: "decimals", group: readGroup, cli: command("dump $S $FRESH --columns fee"),
		http:   get("/records?columns=fee"),
		python: inPython("stream().read(on_gap=gap)"),
		check:  func(c *cell, r result) { c.equal(r, c.reference("dump $REF --columns fee")) }},
	{name: "tail", group: readGroup, cli: command("tail $S $FRESH -n 90"), http: get("/records?last=90"),
		api:    scan(store.ScanRequest{Last: new(uint64(90))}),
		python: inPython("stream().read(last=90, on_gap=gap)"),
		check:  newest(90)},
	{name: "get", group: readGroup,
		cli:    func(c *cell) result { return c.command(fmt.Sprint("get $S $FRESH ${ID}", c.onePartition()[5].seq)) },
		api:    inGo(program.get),
		python: getInPython,
		check:  func(c *cell, r result) { c.equal(r, recordTable(c.onePartition()[5:6], false)) }},
	{name: "dump-arrow", group: readGroup, plainOnly: true, // importing pyarrow takes a second
		python: inPython("arrow(stream().read(on_gap=gap))"), check: everything},
	{name: "export", group: readGroup, cli: command("export $S $FRESH -o $TMP/export.csv"), check: checkExport},
	{name: "stat", group: statGroup, cli: command("stat $S $FRESH"), http: statOverHTTP,
		api:   inGo(program.stat),
		check: checkStat},
	{name: "segments", group: statGroup, cli: command("segments $S $FRESH"), http: get("/segments"),
		api:   inGo(program.segments),
		check: checkSegments},
	{name: "retain-dry-run", group: statGroup, cli: command("retain $S --dry-run --max-age 1d"), check: checkDryRun},
	{name: "verify", group: statGroup, cli: command("verify $S"),
		api:   inGo(program.verify),
		check: func(c *cell, r result) { c.equal(r, newTable("file kind detail")) }},
}

// onePartition returns the records of the partition that $PART and $ID name.
func (c *cell) onePartition() []record {
	return inPartition(c.model.live(), min(1, len(c.model.next)-1))
}

func everything(c *cell, r result) {
	c.equal(r, recordTable(c.model.live(), c.set))
	c.namesGaps(r, false)
}

func matching(keep func(record) bool) func(*cell, result) {
	return func(c *cell, r result) { c.equal(r, recordTable(filter(c.model.live(), keep), c.set)) }
}

func newest(n int) func(*cell, result) {
	return func(c *cell, r result) {
		rs := c.model.live()
		c.equal(r, recordTable(rs[len(rs)-n:], c.set))
	}
}

func checkExport(c *cell, r result) {
	c.ok(r.err)
	c.namesGaps(r, false)
	for p := range c.model.next {
		name := "export.csv"
		if c.set {
			name = fmt.Sprintf("export-%03d.csv", p)
		}
		b, err := os.ReadFile(filepath.Join(c.base, name))
		c.ok(err)
		r.table, r.err = parseCSV(string(b))
		c.equal(r, recordTable(inPartition(c.model.live(), p), false))
	}
}

func statOverHTTP(c *cell) (all result) {
	if !c.set {
		return get("")(c)
	}
	for p := range c.model.next {
		r := get(fmt.Sprint("@", p))(c)
		c.ok(r.err)
		r.rows[0]["partition"] = strconv.Itoa(p)
		all.rows = append(all.rows, r.rows...)
	}
	return all
}

func checkStat(c *cell, r result) {
	c.equal(r, c.model.stat())
	for _, got := range r.rows {
		if c.number(got["directory_bytes"]) < 4096 { // the cursors page alone has that many
			c.Errorf("got a directory of %q bytes", got["directory_bytes"])
		}
	}
	if c.data != tiered {
		return
	}
	want := newTable("tiered_records")
	for p := range c.model.next {
		want.add(len(filter(c.model.live(), func(r record) bool { return r.part == p && r.tiered })))
	}
	c.equal(r, want)
	for _, got := range r.rows {
		if !strings.HasPrefix(got["tier"], c.bucket()) || c.number(got["tiered_bytes"]) == 0 {
			c.Errorf("got %s bytes in %q, want some in %s", got["tiered_bytes"], got["tier"], c.bucket())
		}
	}
}

func checkDryRun(c *cell, r result) {
	want := newTable("partition first_seq count").partitioned(c.set)
	want.rows = filter(c.model.segments().rows, func(r row) bool { return r["state"] == "sealed" })
	c.equal(r, want)
	c.holdsModel()
}

func checkSegments(c *cell, r result) {
	r.rows = filter(r.rows, func(r row) bool { return r["count"] != "0" })
	c.equal(r, c.model.segments())
}
