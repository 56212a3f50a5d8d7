package conformance

import (
	"slices"
	"strconv"
)

// The model adds up all records, whatever their kinds are.
const (
	totalsCommand = "query $S $FRESH --select count(),sum(qty),vwap(px,qty) --by sym --role kind="
	totalsRoute   = "/query?" + totalsArgs
	totalsArgs    = "select=count(),sum(qty),vwap(px,qty)&by=sym&role=kind="
)

var queries = slices.Concat([]operation{
	{name: "query", group: queryGroup, cli: command(totalsCommand), http: get(totalsRoute),
		api:    ask("query", totalsArgs),
		python: askPython("query", totalsArgs),
		check:  computed(totals)},
	{name: "query-filter", group: queryGroup,
		cli:    command(totalsCommand + " --where qty!=3 --since " + since + " --until " + until),
		http:   get(totalsRoute + "&where=qty!=3&since=" + since + "&until=" + until),
		api:    ask("query", totalsArgs+"&where=qty!=3&since="+since+"&until="+until),
		python: askPython("query", totalsArgs+"&where=qty!=3&since="+since+"&until="+until),
		check: func(c *cell, r result) {
			c.equal(r, totals(filter(c.model.live(), func(r record) bool { return inWindow(r) && r.qty != 3 })))
		}},
	{name: "query-range", group: rangeGroup, cli: command(totalsCommand + " --from 50 --to 160"),
		http:   get(totalsRoute + "&from=50&to=160"),
		api:    ask("query", totalsArgs+"&from=50&to=160"),
		python: askPython("query", totalsArgs+"&from=50&to=160"),
		check: func(c *cell, r result) {
			c.equal(r, totals(filter(c.model.live(), func(r record) bool { return r.seq >= 50 && r.seq < 160 })))
		}},
	{name: "query-csv", group: queryGroup, http: get(totalsRoute + "&format=csv"),
		check: unlessGapped("status 410", computed(totals))},
	{name: "query-jsonl", group: queryGroup, http: get(totalsRoute + "&format=jsonl"),
		check: unlessGapped("status 410", computed(totals))},
	{name: "refused-gap", group: queryGroup, http: get(totalsRoute + "&format=json&since=2000-01-01"),
		api:   ask("query", totalsArgs+"&since=2000-01-01&partial=0"),
		check: unlessGapped("are gone", computed(totals))},
	{name: "query-csv-skip", group: queryGroup, http: get(totalsRoute + "&format=csv&gaps=skip"),
		check: computed(totals)},
	{name: "candles", group: queryGroup, cli: command("candles $S $FRESH --every 1m --role symbol= --where kind==1"),
		http:   get("/candles?every=1m&" + allTrades),
		api:    ask("candles", "every=1m&"+allTrades),
		python: askPython("candles", "every=1m&"+allTrades),
		check:  computed(func(rs []record) table { return candles(rs, 60) })},
	{name: "levels", group: queryGroup, cli: command("levels $S $FRESH --role symbol= --where kind==1"),
		http:   get("/levels?" + allTrades),
		api:    ask("levels", allTrades),
		python: askPython("levels", allTrades),
		check:  computed(levels)},
},
	history("positions", "--taker account --where kind==1", "/positions?taker=account&where=kind%3D%3D1",
		"taker=account&where=kind==1"),
	history("book", "--levels 3 --records events", "/book?levels=3&records=events", "levels=3&records=events"),
	history("lifecycle", "60", "/orders/60?format=json", "order=60"),
)

// allTrades makes a query take the records of all symbols as trades, as the model does.
const allTrades = "role=symbol=&where=kind==1"

func computed(want func([]record) table) func(*cell, result) {
	return func(c *cell, r result) {
		c.equal(r, want(c.model.live()))
		c.namesGaps(r, false)
	}
}

func unlessGapped(reason string, check func(*cell, result)) func(*cell, result) {
	return func(c *cell, r result) {
		if len(c.model.gaps(true)) > 0 {
			c.refused(r, reason)
		} else {
			check(c, r)
		}
	}
}

// history returns the rows of a query that needs every record unless it is partial.
func history(name, args, route, encoded string) []operation {
	check := func(c *cell, r result) {
		want := c.reference(name + " $REF " + args)
		for _, w := range want.rows {
			if seq, ok := w["seq"]; ok { // the reference has no gaps and no partitions
				w["seq"] = strconv.Itoa(c.model.live()[c.number(seq)].seq)
			}
		}
		c.equal(r, want)
		c.namesGaps(r, true)
	}
	line := name + " $S $FRESH " + args
	return []operation{
		{name: name, group: queryGroup, cli: command(line), http: get(route), api: ask(name, encoded),
			python: askPython(name, encoded),
			check:  unlessGapped("are gone", check)},
		{name: name + "-partial", group: queryGroup, cli: command(line + " --partial"),
			http: get(route + "&partial=1"), api: ask(name, encoded+"&partial=1"),
			python: askPython(name, encoded+"&partial=1"),
			check:  check},
	}
}
