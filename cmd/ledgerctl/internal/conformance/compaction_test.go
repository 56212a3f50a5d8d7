package conformance

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/apache/arrow-go/v18/arrow/ipc"

	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const compactGroup = "`create --compact-by`, `compact`"

// compactions use a stream of their own, whose records set the quantity of an order. 0 closes it.
var compactions = []operation{
	{name: "compact", group: compactGroup, plainOnly: true,
		cli: func(c *cell) result {
			if r := c.createOpen("by-cli", "1h"); r.err != nil {
				return r
			}
			c.must("compact $ROOT/by-cli")
			c.readCompacted("by-cli")
			return result{}
		},
		api: inGo(func(p program) result {
			if r := p.createOpen("by-go", "1ns"); r.err != nil {
				return r
			}
			p.expireTombstones("by-go")
			return result{}
		}),
		python: (*cell).compactInPython,
		check:  func(c *cell, r result) { c.ok(r.err) }},
	{name: "compact-restart", group: compactGroup, plainOnly: true,
		api:    inGo(func(p program) result { return p.restartConsumers("restart-go", p.consumeOpen) }),
		python: func(c *cell) result { return c.restartConsumers("restart-python", c.consumeOpenInPython) },
		check:  func(c *cell, r result) { c.ok(r.err) }},
}

const updates = 300

// update returns the order and the quantity of update i. The first orders are never updated again.
func update(i int) (order, qty int) {
	if i < 12 {
		return 100 + i, i % 3
	}
	return i * 7 % 23, i % 5
}

func (c *cell) createOpen(name, lifetime string) result {
	line := "create $ROOT/" + name + " --field order:u32 --field qty:i64 --field px:i64 --field sym:u16 " +
		"--field side:u8" + sides + " --capacity 8 --compact-by order --tombstone qty==0 --tombstone-lifetime " + lifetime
	if c.set {
		c.refused(c.command(line+" --partitions 2 --key sym"), "")
		line += " --partitions 2 --key order"
	}
	r := c.command(line)
	if r.err == nil {
		c.appendUpdates(name, 0, updates)
	}
	return r
}

func (c *cell) appendUpdates(name string, from, to int) {
	text := "ts,order,qty,px,sym,side\n"
	for i := from; i < to; i++ {
		order, qty := update(i)
		text += fmt.Sprintf("%d,%d,%d,1,1,1\n", i+1, order, qty)
	}
	c.ok(c.pipe(text, "append $ROOT/"+name+" --raw-values --batch 16").err)
}

// openOrders returns the quantities after n updates.
func openOrders(n int) map[string]string {
	var t table
	for i := range n {
		order, qty := update(i)
		t.rows = append(t.rows, row{"order": fmt.Sprint(order), "qty": fmt.Sprint(qty)})
	}
	return replay(t.rows)
}

func replay(rows []row) map[string]string {
	open := map[string]string{}
	for _, r := range rows {
		if open[r["order"]] = r["qty"]; r["qty"] == "0" {
			delete(open, r["order"])
		}
	}
	return open
}

func (c *cell) replays(r result, n int) {
	c.Helper()
	if c.ok(r.err); fmt.Sprint(replay(r.rows)) != fmt.Sprint(openOrders(n)) || len(r.gaps) > 0 {
		c.Errorf("got %v and the gaps %v, want %v", replay(r.rows), r.gaps, openOrders(n))
	}
}

func (c *cell) readCompacted(name string) {
	target := " $ROOT/" + name + " "
	all := c.command("dump" + target + "$FRESH")
	c.replays(all, updates)
	if len(all.rows) > updates/2 {
		c.Errorf("%d of %d records remain", len(all.rows), updates)
	}
	c.replays(c.command("dump"+target+"$FRESH --latest-by order"), updates)
	c.replays(c.command("dump"+target+"$FRESH --latest-by order --having qty>0"), updates)
	backward := c.command("dump" + target + "$FRESH --reverse")
	slices.Reverse(backward.rows)
	c.replays(backward, updates)
	count := c.must("query" + target + "$FRESH --select count()")
	records := 0
	for _, r := range c.must("stat" + target + "$FRESH").rows {
		records += c.number(r["records"])
	}
	if got := c.number(count.rows[0][count.columns[0]]); got != len(all.rows) || records != len(all.rows) {
		c.Errorf("query counts %d records, stat %d and dump %d", got, records, len(all.rows))
	}
	c.must("verify" + target)
	if !c.set {
		c.exportsSame(target, all)
	}
	c.refused(c.command("dump"+target+"$FRESH --latest-by sym"), "compacted")
	c.refused(c.command("dump"+target+"$FRESH --latest-by order --where qty>0"), "compacted")
	c.refused(c.command("get"+target+"${ID}20"), "compacted")
	c.refused(c.command("alter"+target+"--keep-records 5"), "live keys")
	c.refused(c.command("retain"+target+"--keep-records 5 --yes"), "live keys")
	if c.set {
		c.refused(c.command("alter"+target+"--partitions 3"), "cannot grow")
	}
	c.appendUpdates(name, updates, 2*updates)
	c.must("compact" + target)
	c.replays(c.command("dump"+target+"$FRESH --latest-by order"), 2*updates)
	c.must("verify" + target)
}

// expireTombstones checks the readers that overlap with passes.
func (p program) expireTombstones(name string) {
	s, err := p.db.Open(p.ctx, name, store.OpenOptions{MaxStaleness: new(time.Duration)})
	p.ok(err)
	p.compactTwice(s)
	first, cursor, err := p.page(s, nil, 3)
	p.ok(err)
	rest, _, err := p.page(s, cursor, 0) // in the same base
	p.replays(result{rows: append(first, rest...), err: err}, updates)

	_, err = s.Alter(p.ctx, stream.Change{Schema: &schema.Change{Retire: []string{"qty"}}})
	p.refused(result{err: err}, "compaction")
	_, err = s.Alter(p.ctx,
		stream.Change{Schema: &schema.Change{Widen: []schema.Field{{Name: "order", Kind: schema.U64}}}})
	p.ok(err)
	p.appendUpdates(name, updates, 2*updates)
	p.compactTwice(s)
	if _, _, err := p.page(s, cursor, 0); !errors.Is(err, stream.ErrCompacted) {
		p.Errorf("a cursor from before the tombstones expired: %v", err)
	}
	var consumed []row
	for records, err := range s.Consume(p.ctx, "new", store.ConsumeOptions{}) {
		p.ok(err)
		consumed = append(consumed, rowsOf(records)...)
		if fmt.Sprint(replay(consumed)) == fmt.Sprint(openOrders(2*updates)) {
			break
		}
	}
	view, err := s.Source().View(p.ctx) // a remote one is a download
	p.ok(err)
	defer view.Close()
	var viewed []row
	for rows, err := range query.From(view.Snapshots...).Rows(p.ctx, "order", "qty") {
		p.ok(err)
		for i := range rows.Len() {
			viewed = append(viewed, row{"order": fmt.Sprint(rows.Bits(0)[i]), "qty": fmt.Sprint(rows.Bits(1)[i])})
		}
	}
	p.replays(result{rows: viewed}, 2*updates)
}

func (p program) compactTwice(s *store.Stream) {
	for range 2 {
		_, err := s.Compact(p.ctx)
		p.ok(err)
	}
}

func (p program) page(s *store.Stream, from store.Cursor, limit uint64) (rows []row, next store.Cursor, _ error) {
	for records, err := range s.Scan(p.ctx, store.ScanRequest{Resume: from, Limit: limit}) {
		if err != nil {
			return nil, nil, err
		}
		rows, next = append(rows, rowsOf(records)...), slices.Clone(records.Cursor)
	}
	return rows, next, nil
}

func rowsOf(records store.Records) (rows []row) {
	s := records.Segment.Schema()
	b, _ := records.AppendRows(nil) // an error shows as missing records
	for rec := range slices.Chunk(b, s.Width()) {
		rows = append(rows, row{"order": fmt.Sprint(s.Int(rec, 0)), "qty": fmt.Sprint(s.Int(rec, 1))})
	}
	return rows
}

// exportsSame compares the sequence numbers in an Arrow export with a dump.
func (c *cell) exportsSame(target string, dump result) {
	c.must("export" + target + "$FRESH -o $TMP/compacted.arrows")
	file, err := os.ReadFile(filepath.Join(c.base, "compacted.arrows"))
	c.ok(err)
	r, err := ipc.NewReader(bytes.NewReader(file))
	c.ok(err)
	defer r.Release()
	var exported []string
	for r.Next() {
		for i := range int(r.RecordBatch().NumRows()) {
			exported = append(exported, r.RecordBatch().Column(0).ValueStr(i))
		}
	}
	if c.ok(r.Err()); !slices.Equal(exported, dump.lines([]string{"seq"})) {
		c.Errorf("exported %v, want %v", exported, dump.lines([]string{"seq"}))
	}
}
