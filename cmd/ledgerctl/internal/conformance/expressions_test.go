package conformance

import (
	"fmt"
	"slices"
)

const (
	spreadSelect = "sum(px-fee),median(qty),twap(order)"
	spreadArgs   = "role=kind=&by=sym&where=order>side&having=sym!='S2'&select=" + spreadSelect
	asOfArgs     = "asof=q=s&on=sym&asof_offset=-1ms&tolerance=8s&select=sum(q.qty),last(q.sym)&by=sym"
	asOfFlags    = " --on sym --asof-offset -1ms --tolerance 8s --select sum(q.qty),last(q.sym) --by sym"
)

var expressions = []operation{
	{name: "expressions", group: queryGroup,
		cli: command("query $S $FRESH --role kind= --by sym --where order>side --having sym!='S2' --select " +
			spreadSelect),
		http: get("/query?" + spreadArgs), api: ask("query", spreadArgs),
		python: askPython("query", spreadArgs),
		check:  computed(spreads)},
	{name: "asof", group: queryGroup, cli: command("query $S $FRESH --asof q=$S" + asOfFlags),
		api:    ask("query", asOfArgs),
		python: askPython("query", asOfArgs),
		check:  previousOfSymbol},
	{name: "asof_partial", group: queryGroup, http: get("/query?asof_partial=1&" + asOfArgs),
		python: askPython("query", "asof_partial=1&"+asOfArgs),
		check:  previousOfSymbol},
}

func spreads(rs []record) table {
	t := newTable("sym sum(px-fee) median(qty) twap(order)")
	for _, g := range groupBy(filter(rs, func(r record) bool { return r.sym != 2 }), func(r record) int { return r.sym }) {
		cents, weighted, last := 0, 0, len(g)-1
		for i, r := range g {
			cents, weighted = cents+r.cents-11150, weighted+r.order*(g[min(i+1, last)].second-r.second)
		}
		twap := float64(weighted) / float64(g[last].second-g[0].second)
		slices.SortFunc(g, func(a, b record) int { return a.qty - b.qty })
		t.add(symbol(g[0].sym), fmt.Sprintf("%.2f", float64(cents)/100),
			fmt.Sprintf("%.4f", float64(g[last/2].qty+g[len(g)/2].qty)/2), fmt.Sprintf("%.4f", twap))
	}
	return t
}

func previousOfSymbol(c *cell, r result) {
	t := newTable("sym sum(q.qty) last(q.sym)")
	for _, g := range groupBy(c.model.live(), func(r record) int { return r.sym }) {
		sum := 0
		for i, r := range g[1:] {
			if r.second-g[i].second == symbols {
				sum += g[i].qty
			}
		}
		t.add(symbol(g[0].sym), sum, symbol(g[0].sym))
	}
	c.equal(r, t)
}
