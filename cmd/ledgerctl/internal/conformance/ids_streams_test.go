package conformance

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// idStreams make streams of their own.
var idStreams = withIDs(
	operation{name: "ids-refused-settings", group: adminGroup, plainOnly: true, check: succeeded,
		cli: refuseIDSettings, api: inGo(program.refuseIDSettings)},
	operation{name: "ids-lifecycle", group: queryGroup, plainOnly: true, check: checkIDLifecycle,
		cli: onOrders(func(c *cell, name string) result {
			return c.command("lifecycle $ROOT/" + name + " $FRESH " + clientIDs[1])
		}),
		http: onOrders(func(c *cell, name string) result {
			return c.request(http.MethodGet, name[1:]+"/orders/"+clientIDs[1]+"?format=json", "")
		}),
		python: onOrders(func(c *cell, name string) result {
			return c.python(fmt.Sprintf("stream(%q).query('lifecycle', order=%q)", name, clientIDs[1]))
		}),
		api: onOrders(func(c *cell, name string) result {
			return c.inGoOn(name, func(p program) result {
				return p.ask("lifecycle", map[string]string{"order": clientIDs[1]})
			})
		})},
	operation{name: "ids-compact", group: recordGroup, plainOnly: true, check: checkCompactedByID,
		cli: onCompacted(func(c *cell, name string) result {
			return c.command("dump $ROOT/" + name + " $FRESH --latest-by order")
		}),
		http: onCompacted(func(c *cell, name string) result {
			return c.request(http.MethodGet, name[1:]+"/latest?by=order", "")
		}),
		python: onCompacted(func(c *cell, name string) result {
			return c.python(fmt.Sprintf("stream(%q).query('latest', by='order')", name))
		}),
		api: onCompacted(func(c *cell, name string) result {
			return c.inGoOn(name, func(p program) result { return p.ask("latest", map[string]string{"by": "order"}) })
		})},
	operation{name: "alter-ids", group: schemaGroup, plainOnly: true, check: succeeded, api: inGo(program.alterIDs)},
)

// createOwn creates a stream whose name begins with "s", as the paths of HTTP requests do.
func (c *cell) createOwn(flags, key string) (string, error) {
	if c.set && key != "" {
		flags += " --partitions 2 --key " + key
	}
	name := "s-" + c.ownName()
	return name, c.command("create $ROOT/" + name + " --unit ms --capacity 8 " + flags).err
}

// writer returns a cell that can write to the site. A read-only server's writer uses the directory.
func (c *cell) writer() *cell {
	if c.location != readOnly {
		return c
	}
	local := *c.fixture
	local.root = filepath.Dir(c.dir())
	return &cell{c.T, &local}
}

func (c *cell) inGoOn(name string, f func(program) result) result {
	return inGo(func(p program) result {
		p.s = p.open(name, nil)
		return f(p)
	})(c)
}

func refuseIDSettings(c *cell) result {
	if _, err := c.createOwn(idFields, ""); err != nil {
		return result{err: err}
	}
	refusesID("partition key")(c, c.command("create $ROOT/keyed --partitions 2 --key uid "+idFields))
	refusesID("16")(c, c.command("create $ROOT/keyed --compact-by client_order_id "+idFields))
	refusesID("client_order_id")(c, c.pipe(input(c.model.upcoming(1)), "append $S --learn client_order_id"))
	refusesID("migrate")(c, c.command("alter $S --change client_order_id:char32"))
	if c.location != directory {
		refusesID("uid")(c, c.request(http.MethodPost, "/records?learn=uid", input(c.model.upcoming(1))))
	}
	c.holdsModel()
	return result{}
}

func (p program) refuseIDSettings() result {
	config := store.Config{Schema: p.s.Schema(), Capacity: capacity}
	if err := p.db.Create(p.ctx, p.ownName(), config); err != nil {
		return result{err: err}
	}
	config.Partitions, config.Key = 2, "uid"
	refusesID("partition key")(p.cell, result{err: p.db.Create(p.ctx, "keyed", config)})
	refusesID("client_order_id")(p.cell, outcome(p.s.Intern(p.ctx, "client_order_id", "A")))
	return result{}
}

const orderEvents = 24

// onOrders gives ask a stream in which order is an ID, and event i has the quantity i+1.
func onOrders(ask func(c *cell, name string) result) action {
	return func(c *cell) result {
		w := c.writer()
		name, err := w.createOwn("--field order:char24 --field px:i64 --field qty:i64 --field sym:u16", "sym")
		c.ok(err)
		text := "ts,order,px,qty,sym\n"
		for i := range orderEvents {
			text += fmt.Sprintf("%s,%s,1,%d,1\n", timestamp(i), clientIDs[i%len(clientIDs)], i+1)
		}
		c.ok(w.pipe(text, "append $ROOT/"+name).err)
		return ask(c, name)
	}
}

func checkIDLifecycle(c *cell, r result) {
	want := newTable("ts qty")
	for i := 1; i < orderEvents; i += len(clientIDs) {
		want.add(timestamp(i), i+1)
	}
	c.equal(r, want)
}

const idUpdates = 60

// onCompacted gives read a stream that was compacted by a UUID.
func onCompacted(read func(c *cell, name string) result) action {
	return func(c *cell) result {
		w := c.writer()
		name, err := w.createOwn("--field order:uuid --field qty:i64 --compact-by order --tombstone qty==0", "")
		c.ok(err)
		text := "ts,order,qty\n"
		for i := range idUpdates {
			order, qty := update(i)
			text += fmt.Sprintf("%s,%s,%d\n", timestamp(i), uidOf(order), qty)
		}
		c.ok(w.pipe(text, "append $ROOT/"+name).err)
		w.must("compact $ROOT/" + name)
		all := c.command("dump $ROOT/" + name + " $FRESH")
		checkCompactedByID(c, all)
		if len(all.rows) == idUpdates {
			c.Error("compaction removed no record")
		}
		return read(c, name)
	}
}

func checkCompactedByID(c *cell, r result) {
	c.ok(r.err)
	want := newTable("order qty")
	for i := range idUpdates {
		order, qty := update(i)
		want.add(uidOf(order), qty)
	}
	if got, want := fmt.Sprint(replay(r.rows)), fmt.Sprint(replay(want.rows)); got != want {
		c.Errorf("got %s, want %s", got, want)
	}
}

// The two versions of the stream of alterIDs have the same width, so only their schemas tell them apart.
type (
	withOldID struct {
		Seq  uint64
		TS   int64
		N    int64
		Kept [16]byte
		Old  [16]byte
	}
	withNewID struct {
		Seq   uint64
		TS    int64
		N     int64
		Kept  [16]byte
		Added [16]byte
	}
)

// alterIDs adds, renames and retires an ID while readers and writers of the first version stay open.
func (p program) alterIDs() result {
	name, err := p.createOwn("--field n:i64 --field kept:uuid --field old:char16", "n")
	if err != nil {
		return result{err: err}
	}
	p.s = p.open(name, nil)
	first := p.s.Schema()
	old, err := store.Bind[withOldID](p.s)
	p.ok(err)
	appendOld := func(n int) {
		record := withOldID{TS: *millis(n), N: int64(n), Kept: p.uuidBytes(uidOf(n))}
		copy(record.Old[:], fmt.Sprint("old-order-", n))
		p.ok(outcome(old.Append(p.ctx, []withOldID{record})).err)
	}
	appendOld(0)
	inPython := p.hasPython()
	if inPython {
		p.ok(p.python(fmt.Sprintf("islice((older := stream(%q)).read(), 0)", name)).err)
	}

	change := schema.Change{Retire: []string{"old"},
		Add: []schema.NewField{{Field: schema.Field{Name: "added", Kind: schema.Char16}}}}
	now, err := p.open(name, nil).Alter(p.ctx, stream.Change{Schema: &change})
	p.ok(err)
	newer, err := store.Bind[withNewID](p.open(name, now.Schema))
	p.ok(err)
	p.ok(outcome(newer.Append(p.ctx, []withNewID{{TS: *millis(1), N: 1, Added: [16]byte{'A'}}})).err)
	p.must("alter $ROOT/" + name + " --rename kept=exchange_order_id")
	appendOld(2)

	inFirst, inNewest := newTable("n kept old"), newTable("n exchange_order_id added")
	inFirst.add(0, uidOf(0), "old-order-0")
	inFirst.add(1, "", "")
	inFirst.add(2, uidOf(2), "old-order-2")
	inNewest.add(0, uidOf(0), "")
	inNewest.add(1, "", "A")
	inNewest.add(2, uidOf(2), "")
	if inPython {
		p.ok(p.python(fmt.Sprintf("append(older, [dict(ts=second(4), n=4, kept=%q, old='py')], False)", uidOf(4))).err)
		inFirst.add(4, uidOf(4), "py")
		inNewest.add(4, uidOf(4), "")
		p.equal(p.python("older.read()"), inFirst)
		p.equal(p.python(fmt.Sprintf("stream(%q).read()", name)), inNewest)
		p.equal(p.request(http.MethodGet, name[1:]+"/records", ""), inNewest)
	}
	p.equal(p.command("dump $ROOT/"+name+" $FRESH"), inNewest)
	p.equal(p.command("dump $ROOT/"+name+" $FRESH --schema-version 1"), inFirst)
	p.equal(scanOldIDs(p.ctx, old, `old != "none"`), inFirst)
	p.equal(scanOldIDs(p.ctx, old, fmt.Sprintf("kept == %q", uidOf(2))), table{inFirst.columns, inFirst.rows[2:3]})
	p.s = p.open(name, first)
	p.equal(p.ask("latest", map[string]string{"by": "old"}), inFirst)
	p.must("verify $ROOT/" + name)
	return result{}
}

func scanOldIDs(ctx context.Context, typed store.Typed[withOldID], where string) result {
	t := newTable("n kept old")
	for batch, err := range typed.Scan(ctx, store.ScanRequest{Where: where}) {
		if err != nil {
			return result{err: err}
		}
		for _, r := range batch {
			t.add(r.N, uuidText(r.Kept), strings.TrimRight(string(r.Old[:]), "\x00"))
		}
	}
	return result{table: t}
}
