package conformance

import (
	"fmt"
	"net/http"
)

// dropCopy is partitioned by account, so the amendments, which have none, can be in another partition than their
// fills. The bust of the first correction is stored before the records that it refers to.
const dropCopy = `ts,px,qty,exec,ref,order,client,prior,account,sym,session,day,flags,kind,side
9s,0,0,E7,E6,O2,C2,,0,1,1,1,512,execute,buy
1s,20,300,E1,,O1,C1,,1,1,1,1,0,new,buy
2s,10,100,E2,,O1,C1,,1,1,1,1,0,execute,buy
3s,20,400,E3,,O2,C2,C1,1,1,1,1,0,replace,buy
4s,11,50,E4,,O2,C2,,1,1,1,1,0,execute,buy
5s,12,70,E5,,O2,C2,,1,1,1,1,0,execute,buy
6s,10,90,E6,E2,O2,C2,,0,1,1,1,256,execute,buy
7s,12,30,E8,E5,O2,C2,,0,1,1,1,256,execute,buy
`

var executions = withIDs(
	onExecutions("positions", "", "/positions?format=json", map[string]string{}, func(c *cell, r result) {
		want := newTable("account trades")
		want.add(1, 2)
		c.equal(r, want)
	}),
	onExecutions("orders", "", "/orders?format=json", map[string]string{}, func(c *cell, r result) {
		want := newTable("order filled status")
		want.add("O2", "80.00000000", "partial")
		c.equal(r, want)
	}),
	onExecutions("lifecycle", "C1", "/orders/C1?format=json", map[string]string{"order": "C1"},
		func(c *cell, r result) {
			want := newTable("event exec filled")
			want.add("new", "E1", "0.00000000")
			want.add("replace", "E3", "0.00000000")
			want.add("execute", "E4", "50.00000000")
			want.add("execute", "E5", "80.00000000")
			c.equal(r, want)
		}),
)

// onExecutions returns the row of a query on a stream of its own that holds dropCopy.
func onExecutions(query, words, route string, args map[string]string, check func(*cell, result)) operation {
	on := func(ask func(c *cell, name string) result) action {
		return func(c *cell) result {
			w := c.writer()
			name, err := w.createOwn("--shape execution", "account")
			c.ok(err)
			c.ok(w.pipe(dropCopy, "append $ROOT/"+name).err)
			return ask(c, name)
		}
	}
	keywords := ""
	for name, value := range args {
		keywords += fmt.Sprintf(", %s=%q", name, value)
	}
	return operation{name: "executions-" + query, group: queryGroup, plainOnly: true, check: check,
		cli:  on(func(c *cell, name string) result { return c.command(query + " $ROOT/" + name + " $FRESH " + words) }),
		http: on(func(c *cell, name string) result { return c.request(http.MethodGet, name[1:]+route, "") }),
		python: on(func(c *cell, name string) result {
			return c.python(fmt.Sprintf("stream(%q).query(%q%s)", name, query, keywords))
		}),
		api: on(func(c *cell, name string) result {
			return c.inGoOn(name, func(p program) result { return p.ask(query, args) })
		})}
}
