package conformance

import (
	"cmp"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

func (f *fixture) importFlags() string {
	flags := " $TMP/import.csv --preset csv --time-column ts --map sym=sym:text --map order=order " +
		"--map px=px --map qty=qty --map fee=fee --map account=account --map side=side --map kind=kind"
	if f.hasIDs {
		flags += " --map uid=uid --map client_order_id=client_order_id"
	}
	return flags
}

// The rows between two seals append fewer records than a segment holds, so nothing is sealed in the background.
var changes = []operation{
	consumer("oldest", "oldest", 0),
	consumer("time", since, 60),
	consumer("end", "end", math.MaxInt32),
	{name: "consume", group: consumerGroup, changes: true, api: inGo(program.consume),
		python: inPython("consume_twice(stream())"),
		check:  everything},
	{name: "consume-exclusive", group: consumerGroup, changes: true, api: inGo(program.consumeExclusively),
		check: everything},
	{name: "append", group: appendGroup, changes: true,
		api:    inGo(func(p program) result { return p.append(p.model.upcoming(4)) }),
		python: func(c *cell) result { return c.appendInPython(c.model.upcoming(4)) },
		check:  appended(4),
		cli:    func(c *cell) result { return c.pipe(input(c.model.upcoming(4)), "append $S") },
		http:   func(c *cell) result { return c.request(http.MethodPost, "/records", input(c.model.upcoming(4))) }},
	{name: "append-producer", group: appendGroup, changes: true, check: appended(2),
		api: inGo(func(p program) result {
			p.pipelined = true
			return p.append(p.model.upcoming(2))
		})},
	{name: "follow-tail", group: followGroup, changes: true,
		api:    inGo(program.follow),
		python: followInPython,
		check:  newest(1), http: followEvents,
		cli: func(c *cell) result {
			r := c.follow("tail $S $FRESH -f -n 2", 2)
			newest(3)(c, r)
			r.rows = r.rows[2:]
			return r
		}},
	{name: "follow-candles", group: followGroup, changes: true,
		cli: func(c *cell) result {
			return c.follow("candles $S $FRESH -f --every 1s --role symbol= --where kind==1", len(c.model.live())-1)
		},
		check: func(c *cell, r result) {
			rs := c.model.live()
			c.equal(r, candles(rs[:len(rs)-1], 1))
		}},
	{name: "follow-spin", group: spinGroup, changes: true, check: newest(1),
		cli: func(c *cell) result { return c.follow("tail $S $FRESH -f --spin -n 0", 0) }},
	{name: "seal", group: adminGroup, changes: true, cli: command("seal $S"),
		api: inGo(func(p program) result { return outcome(p.s.Seal(p.ctx)) }),
		check: func(c *cell, r result) {
			c.ok(r.err)
			c.model.seal()
			c.holdsModel()
			checkSegments(c, c.command("segments $S $FRESH"))
		}},
	{name: "append-learn", group: appendGroup, changes: true,
		cli:    func(c *cell) result { return c.pipe(input(c.newSymbol()), "append $S --learn sym") },
		api:    inGo(func(p program) result { return p.append(p.newSymbol()) }),
		python: func(c *cell) result { return c.appendInPython(c.newSymbol()) },
		check: func(c *cell, r result) {
			c.ok(r.err)
			c.model.append(c.newSymbol())
			c.holdsModel()
		}},
	{name: "import-twice", group: appendGroup, changes: true, check: appended(4),
		cli: func(c *cell) result {
			c.write("import.csv", input(c.model.upcoming(4)))
			if r := c.command("import $S" + c.importFlags()); r.err != nil {
				return r
			}
			return c.command("import $S" + c.importFlags())
		}},
	{name: "import-after-directory", group: appendGroup, changes: true, check: appended(0),
		cli: func(c *cell) result {
			c.write("import.csv", input(c.model.records[4*phase:][:symbols])) // as imported by seed
			return c.command("import $S" + c.importFlags())
		}},
	{name: "import-dedupe", group: appendGroup, changes: true, check: appended(4),
		cli: func(c *cell) result {
			c.write("import.csv", input(slices.Concat(c.model.live()[:4], c.model.upcoming(4))))
			return c.command("import $S --dedupe --key order" + c.importFlags())
		}},
	{name: "create", group: adminGroup,
		api:   inGo(program.create),
		check: checkCreate,
		cli:   func(c *cell) result { return c.command("create $ROOT/new " + c.createFlags()) }},
	{name: "retain", group: adminGroup, changes: true, cli: command("retain $S --yes --before " + timestamp(2*phase)),
		api: inGo(program.retain),
		check: func(c *cell, r result) {
			c.ok(r.err)
			c.model.retain(2*phase, c.data == tiered)
			c.holdsModel()
		}},
	{name: "alter", group: adminGroup, changes: true, cli: command("alter $S --capacity 64 --keep-records 900"),
		api:   inGo(program.alter),
		check: checkAlter},
	{name: "alter-partitions", group: growGroup, changes: true, cli: command("alter $S --partitions 4"),
		api: inGo(func(p program) result { return result{err: p.s.Grow(p.ctx, 4)} }),
		check: func(c *cell, r result) {
			c.ok(r.err)
			c.model.next, c.model.active = append(c.model.next, 0), append(c.model.active, 0)
			c.add("$S", c.model.upcoming(symbols))
			c.holdsModel()
			want := newTable("partition next_seq")
			for p, next := range c.model.next {
				want.add(p, next)
			}
			c.equal(c.command("stat $S $FRESH"), want)
		}},
}

var removal = []operation{
	{name: "rm", group: adminGroup, changes: true, last: true, cli: command("rm $S --yes"),
		api: inGo(func(p program) result { return result{err: p.db.Remove(p.ctx, "s")} }),
		check: func(c *cell, r result) {
			c.ok(r.err)
			c.must("create $S " + c.createFlags())
			c.equal(c.command("dump $S $FRESH"), recordTable(nil, c.set))
		}},
}

func appended(n int) func(*cell, result) {
	return func(c *cell, r result) {
		c.ok(r.err)
		c.model.append(c.model.upcoming(n))
		c.holdsModel()
	}
}

func (c *cell) newSymbol() []record {
	rs := c.model.upcoming(2)
	rs[0].sym, rs[0].cents = symbols+1, 11125
	return rs
}

// consumer sets a position, which must be that of the first record at or after second.
// HTTP cannot set such a position, so it only lists it.
func consumer(name, position string, second int) operation {
	setThen := func(list action) action {
		return func(c *cell) result {
			if r := c.command("consumers $S --name " + name + " --position " + position); r.err != nil {
				return r
			}
			return list(c)
		}
	}
	return operation{name: "consumers-" + name, group: consumerGroup,
		cli: setThen(command("consumers $S $FRESH")), http: setThen(get("/consumers")),
		check: func(c *cell, r result) {
			want := newTable("position")
			for p, seq := range c.model.next {
				rs := filter(c.model.live(), func(r record) bool { return r.part == p && r.second >= second })
				if len(rs) > 0 {
					seq = rs[0].seq
				}
				want.add(seq)
			}
			r.rows = filter(r.rows, func(r row) bool { return r["consumer"] == name })
			c.equal(r, want)
			for p, got := range r.rows { // the CLI names the partition in its stream column
				if c.set && !strings.HasSuffix(cmp.Or(got["partition"], got["stream"]), strconv.Itoa(p)) {
					c.Errorf("%v does not name partition %d", got, p)
				}
			}
		}}
}

func checkCreate(c *cell, r result) {
	c.ok(r.err)
	want := newTable("partition records capacity schema")
	for p := range c.model.next {
		want.add(p, 0, capacity, strings.NewReplacer("--unit ", "", "--field ", "", sides, "").Replace(c.fields()))
	}
	c.equal(c.command("stat $ROOT/new $FRESH"), want.partitioned(c.set))
}

func checkAlter(c *cell, r result) {
	c.ok(r.err)
	c.reference("stat $REF")
	c.must("alter $REF --keep-records 900 --no-state")
	policy := c.reference("stat $REF").rows[0]["retention"]
	want := newTable("capacity retention")
	for range c.model.next {
		want.add(64, policy)
	}
	c.equal(c.command("stat $S $FRESH"), want)
}
