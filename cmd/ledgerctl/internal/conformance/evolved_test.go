package conformance

import (
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// evolved reports whether the fixture reaches the suite's fields through two changes of its schema. All rows
// then run on segments of three versions, with a dictionary and a key whose field was renamed.
func (f *fixture) evolved() bool {
	return f.data == tiered && f.set || f.data == gapped && !f.set
}

func (f *fixture) firstFlags() string {
	if !f.evolved() {
		return f.createFlags()
	}
	return strings.NewReplacer("order:u32", "order:u16", "px:i64", "px:i32", "qty:i64", "size:i32",
		"sym:u16", "junk:u8 --field ticker:u16", " --field kind:u8", "", "--key sym", "--key ticker",
		"client_order_id", "desk_reference",
	).Replace(f.createFlags())
}

// addPhase appends one phase of the initial data.
func (c *cell) addPhase(phase int, rs []record) {
	if c.evolved() && phase == 1 {
		c.must("alter $S --change order:u32 --change px:i64:2 --change size:i64 --rename size=qty --rename ticker=sym")
	} else if c.evolved() && phase == 3 {
		line := "alter $S --drop junk --add kind:u8=1"
		if c.hasIDs {
			line += " --rename desk_reference=client_order_id"
		}
		c.must(line)
	}
	if !c.evolved() || phase == 3 {
		c.add("$S", rs)
		return
	}
	text := strings.NewReplacer("qty", "size", "sym", "ticker", "kind", "junk",
		"client_order_id", "desk_reference").Replace(input(rs))
	c.ok(c.pipe(text, "append --learn ticker --batch 64 $S").err)
	c.model.append(rs)
}

// schemaChanges add a field and retire it again, so that later rows see the suite's fields.
var schemaChanges = []operation{
	{name: "alter-schema", group: schemaGroup, changes: true,
		cli: command("alter $S --add by_cli:i32:2=0.25"),
		api: inGo(func(p program) result {
			added := schema.NewField{Field: schema.Field{Name: "by_go", Kind: schema.I32, Scale: 2}, Default: 25}
			return outcome(p.s.Alter(p.ctx, stream.Change{Schema: &schema.Change{Add: []schema.NewField{added}}}))
		}),
		check: func(c *cell, r result) {
			c.ok(r.err)
			c.model.seal()
			got := c.must("dump $S $FRESH")
			name := got.columns[len(got.columns)-1]
			want := newTable(name)
			for range c.model.live() {
				want.add("0.25")
			}
			c.equal(got, want)
			c.must("alter $S --drop " + name)
			c.holdsModel()
		}},
}
