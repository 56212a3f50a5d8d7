package conformance

import (
	"slices"
	"strings"
)

const recordGroup = "`latest`, `gaps`, `reconcile`"

var recordQueries = []operation{
	{name: "latest", group: recordGroup, cli: command("dump $S $FRESH --latest-by sym"),
		api:    ask("latest", "by=sym"),
		python: askPython("latest", "by=sym"),
		check:  unlessGapped("are gone", latestOf(func(r record) int { return r.sym }, 0))},
	{name: "latest-partial", group: recordGroup,
		cli:    command("latest $S $FRESH --by qty --having qty>2 --partial"),
		http:   get("/latest?by=qty&having=qty%3E2&partial=1"),
		python: askPython("latest", "by=qty&having=qty>2&partial=1"),
		check:  latestOf(func(r record) int { return r.qty }, 2)},
	{name: "gaps", group: recordGroup, cli: command("gaps $S $FRESH --field order --where order!=160"),
		http: get("/gaps?field=order&where=order!=160"), api: ask("gaps", "field=order&where=order!=160"),
		python: askPython("gaps", "field=order&where=order!=160"),
		check: computed(func([]record) table {
			t := newTable("ts event previous next missing")
			t.add(timestamp(160), "gap", 159, 161, 1)
			return t
		})},
	{name: "reconcile", group: recordGroup,
		cli:    reconcileWithReference,
		http:   get("/reconcile?right=s&key=order&right_where=order!=160&partial=1"),
		api:    ask("reconcile", "right=s&key=order&right_where=order!=160&partial=1"),
		python: askPython("reconcile", "right=s&key=order&right_where=order!=160&partial=1"),
		check: func(c *cell, r result) {
			t := newTable("difference order left_seq right_seq")
			t.add("missing", 160, c.model.records[159].seq, "")
			c.equal(r, t)
		}},
}

// reconcileWithReference compares the stream with a local copy.
func reconcileWithReference(c *cell) result {
	c.reference("dump $REF --limit 1")
	r := c.command("reconcile $S $REF $FRESH --key order --right-where order!=160 --partial")
	if r.err == nil || !strings.HasPrefix(r.err.Error(), "exit code 4") {
		c.Fatalf("got %v, want exit code 4", r.err)
	}
	r.err = nil
	return r
}

func latestOf(key func(record) int, qtyAbove int) func(*cell, result) {
	return func(c *cell, r result) {
		var want []record
		for _, g := range groupBy(c.model.live(), key) {
			if last := g[len(g)-1]; last.qty > qtyAbove {
				want = append(want, last)
			}
		}
		slices.SortFunc(want, func(a, b record) int { return a.second - b.second })
		c.equal(r, recordTable(want, c.set))
		c.namesGaps(r, true)
	}
}
