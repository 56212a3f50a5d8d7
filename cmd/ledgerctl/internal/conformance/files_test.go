package conformance

import (
	"fmt"
	"strings"
)

var fileCommands = []operation{
	{name: "backup", group: fileGroup, cli: command("backup $S $TMP/backup"), check: copied("$TMP/backup")},
	{name: "migrate", group: fileGroup, cli: command("migrate $S $TMP/migrated --capacity 64"),
		check: copied("$TMP/migrated")},
	{name: "repair", group: fileGroup, cli: command("repair $S"), check: appended(0)},
	{name: "inspect", group: fileGroup, cli: inspect,
		check: func(c *cell, r result) {
			c.ok(r.err)
			if !strings.Contains(fmt.Sprint(r.rows), "account") {
				c.Errorf("the field account is missing from %v", r.rows)
			}
		}},
	{name: "tier", group: fileGroup, cli: command("tier upload $S"),
		check: func(c *cell, r result) {
			if c.data != tiered {
				c.refused(r, "tier set")
				return
			}
			c.ok(r.err)
			c.must("tier verify $S")
		}},
}

func copied(dir string) func(*cell, result) {
	return func(c *cell, r result) {
		c.ok(r.err)
		c.equal(c.command("dump "+dir), recordTable(c.model.live(), c.set))
	}
}

func inspect(c *cell) result {
	if c.location != directory {
		return c.command("inspect $S")
	}
	dir, r := "$S", c.model.records[3*phase]
	if c.set {
		dir += fmt.Sprintf("/%03d", r.part)
	}
	return c.command(fmt.Sprintf("inspect %s/%020d.seg --format csv", dir, r.segment))
}
