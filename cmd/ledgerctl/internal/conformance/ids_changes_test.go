package conformance

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"

	"example.com/ledger/store"
)

var idChanges = withIDs(
	refusedAppend("ids-too-long", "client_order_id", ids{client: clientIDs[1] + "0"}),
	refusedAppend("ids-malformed", "uid", ids{uid: uidOf(1)[1:]}),
	importing("ids-import-dedupe", appendGroup, importByID),
	operation{name: "ids-follow", group: followGroup, changes: true, check: newest(1),
		cli: followIDByCommand, api: inGo(program.followID),
		http: func(c *cell) result {
			return c.followRoute("/tail?where="+url.QueryEscape(c.awaitedID()), c.publishAwaited)
		},
		python: func(c *cell) result {
			c.ok(c.python(fmt.Sprintf("islice(tail := stream().tail(last=0, where=%q), 0)", c.awaitedID())).err)
			c.publishAwaited()
			return c.python("islice(tail, 1)")
		}},
	operation{name: "ids-consume", group: consumerGroup, changes: true, check: matching(ofSomeClients),
		api: inGo(func(p program) result {
			want := len(filter(p.model.live(), ofSomeClients))
			return p.collect(p.s.Consume(p.ctx, "ids", store.ConsumeOptions{Where: someClientsWhere}),
				func(n int) bool { return n < want })
		}),
		python: inPython(fmt.Sprintf("consume(stream(), 'python-ids', where=%q)", someClientsWhere))},
	operation{name: "ids-files", group: readGroup, cli: exportAndImport, check: succeeded},
	operation{name: "ids-migrate", group: fileGroup, cli: migrateIDs, check: succeeded},
)

func succeeded(c *cell, r result) { c.ok(r.err) }

// refusedAppend appends a good record and then one with a bad ID. Neither may be stored.
func refusedAppend(name, field string, bad ids) operation {
	text := func(c *cell) string {
		rs := c.model.upcoming(2)
		if c.location == readOnly { // some front ends would see the bad ID before the server refuses them
			return input(rs)
		}
		rs[1].ids = &bad
		return input(rs)
	}
	return operation{name: name, group: appendGroup, changes: true,
		cli:  func(c *cell) result { return c.pipe(text(c), "append $S") },
		http: func(c *cell) result { return c.request(http.MethodPost, "/records", text(c)) },
		api: inGo(func(p program) result {
			_, err := p.importByPackage("s", p.csvImport("bad.csv", text(p.cell)))
			return result{err: err}
		}),
		python: func(c *cell) result { return c.python(fmt.Sprintf("refused(lambda: append_csv(%q))", text(c))) },
		check: func(c *cell, r result) {
			refusesID(field)(c, r)
			c.holdsModel()
		}}
}

// importByID imports stored records, some of which have no uid, and new ones, of which one comes twice.
func importByID(c *cell, run importFunc) error {
	added := c.model.upcoming(4)
	repeated := having(added, byUID)[:1]
	o := c.csvImport("by-id.csv", input(slices.Concat(c.model.live()[:14], added, repeated)))
	o.Dedupe, o.Key = true, []string{"uid"}
	if _, err := run("s", o); err != nil {
		return err
	}
	c.model.append(added)
	c.holdsModel()
	return nil
}

// awaited returns the next records, up to the first one that has a uid and is not the first.
func (c *cell) awaited() []record {
	rs := c.model.upcoming(3)
	if rs[1].ids.uid != "" {
		return rs[:2]
	}
	return rs
}

// awaitedID returns a condition that only the last of the awaited records meets.
func (c *cell) awaitedID() string {
	rs := c.awaited()
	return fmt.Sprintf("uid==%q", rs[len(rs)-1].ids.uid)
}

func (c *cell) publishAwaited() {
	for range c.awaited() {
		c.publish()
	}
}

func followIDByCommand(c *cell) result {
	const stored = 151
	p := c.spawn(os.DevNull, fmt.Sprintf("tail $S $FRESH -f -n 1 --where uid==%q||%s", uidOf(stored),
		c.awaitedID()))
	defer func() { _ = p.stop() }() // an interrupt is the only way to end it
	c.ok(p.await(&p.stdout, func(text string) bool { return strings.Contains(text, uidOf(stored)) }))
	c.publishAwaited()
	c.ok(p.await(&p.stdout, func(text string) bool { return strings.Count(text, "\n") > 2 }))
	t, err := parseCSV(p.stdout.text())
	c.ok(err)
	return result{table: table{t.columns, t.rows[1:]}}
}

func (p program) followID() result {
	publish := sync.OnceFunc(p.publishAwaited)
	request := store.ScanRequest{Last: new(uint64), Follow: true, Checkpoints: true, Where: p.awaitedID()}
	return p.collect(p.s.Scan(p.ctx, request), func(n int) bool {
		publish()
		return n == 0
	})
}

// exportAndImport writes the newest records in every format, and reads each file into a stream with IDs.
func exportAndImport(c *cell) result {
	rs := filter(c.onePartition(), func(r record) bool { return r.order > 3*phase }) // a segment file has no gaps
	want := recordTable(rs, false)
	want.columns = slices.DeleteFunc(want.columns, func(name string) bool { return name == "seq" || name == "sym" })
	const text = " --time-column ts --map sym=sym:text"
	presets := map[string]string{"csv": "csv" + text, "jsonl": "jsonl" + text, "arrow": "arrow", "parquet": "parquet",
		"seg": "segment"}
	for format, preset := range presets {
		file, target := "$TMP/ids."+format, "$TMP/ids-"+format
		c.must(fmt.Sprint("export $S$PART $FRESH --from ", rs[0].seq, " -o ", file))
		c.must("create " + target + " --durability os --capacity 256 " + c.fields())
		c.must("import " + target + " " + file + " --preset " + preset)
		c.equal(c.command("dump "+target), want)
	}
	return result{}
}

func migrateIDs(c *cell) result {
	if r := c.command("migrate $S $TMP/wider --change client_order_id:char32"); r.err != nil {
		return r
	}
	c.equal(c.command("dump $TMP/wider"), recordTable(c.model.live(), c.set))
	refusesID("client_order_id")(c, c.command("migrate $S $TMP/narrower --change client_order_id:char16"))
	refusesID("partition key")(c, c.command("migrate $S $TMP/keyed --partitions 2 --key uid"))
	return result{}
}
