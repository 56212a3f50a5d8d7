package conformance

import (
	"math"
	"slices"
	"strconv"
)

var trading = []operation{
	{name: "bars", group: queryGroup,
		cli:    command("bars $S $FRESH --ticks 25 --amendments ignore --role symbol= --where kind==1"),
		http:   get("/bars?ticks=25&amendments=ignore&" + allTrades),
		api:    ask("bars", "ticks=25&amendments=ignore&"+allTrades),
		python: askPython("bars", "ticks=25&amendments=ignore&"+allTrades),
		check:  computed(tickBars)},
	{name: "book-opening", group: queryGroup,
		cli: func(c *cell) result {
			file := c.write("book.json", "")
			if r := c.command("book $S $FRESH --records events --partial --levels 1 --save " + file); r.err != nil {
				return r
			}
			return c.command("book $S $FRESH --records events --partial --opening " + file)
		},
		python: inPython("book_from_opening(stream())"),
		check: func(c *cell, r result) {
			c.equal(r, c.reference("book $REF --records events"))
			c.namesGaps(r, true)
		}},
	{name: "orders-opening", group: queryGroup,
		cli: func(c *cell) result {
			file := c.write("orders.json", "")
			if r := c.command("orders $S $FRESH --partial --limit 1 --save " + file); r.err != nil {
				return r
			}
			return c.command("orders $S $FRESH --partial --open --opening " + file)
		},
		python: inPython("orders_from_opening(stream())"),
		check:  func(c *cell, r result) { c.equal(r, c.must("orders $S $FRESH --partial --open").table) }},
}

func tickBars(rs []record) table {
	t := newTable("ts open high low close volume vwap count end_ts complete")
	for g := range slices.Chunk(rs, 25) {
		bar := candles(g, math.MaxInt32).rows[0]
		bar["ts"], bar["end_ts"] = timestamp(g[0].second), timestamp(g[len(g)-1].second)
		bar["complete"] = strconv.Itoa(len(g) / 25)
		t.rows = append(t.rows, bar)
	}
	return t
}
