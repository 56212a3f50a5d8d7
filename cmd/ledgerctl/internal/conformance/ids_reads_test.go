package conformance

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"example.com/ledger/store"
)

// withIDs marks rows that need the ID fields.
func withIDs(rows ...operation) []operation {
	for i := range rows {
		rows[i].needsIDs = true
	}
	return rows
}

// someClients has IDs whose words can be combined into an ID that it does not have.
var (
	someClients      = []string{clientIDs[2], clientIDs[3], clientIDs[6], clientIDs[7]}
	someClientsWhere = `client_order_id in ["` + strings.Join(someClients, `","`) + `"]`
)

func ofSomeClients(r record) bool { return slices.Contains(someClients, r.ids.client) }

// oneArgument keeps a condition together in a command line.
func oneArgument(where string) string { return strings.ReplaceAll(where, " ", "${SPACE}") }

var idReads = withIDs(
	dumpWhere("ids-equal", `client_order_id == "`+clientIDs[1]+`"`,
		matching(func(r record) bool { return r.ids.client == clientIDs[1] })),
	dumpWhere("ids-in", someClientsWhere, matching(ofSomeClients)),
	dumpWhere("ids-uuid", fmt.Sprintf(`uid in [%q,%q] || uid == %q`, uidOf(60), uidOf(151), strings.ToUpper(uidOf(74))),
		matching(func(r record) bool { return slices.Contains([]int{60, 74, 151}, r.order-1) })),
	dumpWhere("ids-none", `uid == "" && client_order_id != ""`,
		matching(func(r record) bool { return r.ids.uid == "" && r.ids.client != "" })),
	dumpWhere("ids-less", `client_order_id < "A"`, refusesID("client_order_id")),
	dumpWhere("ids-bad-uuid", `uid == "12"`, refusesID("not a UUID")),
	operation{name: "ids-columns", group: readGroup,
		cli:    command("dump $S $FRESH --columns client_order_id,qty --where uid!=''"),
		http:   get("/records?format=csv&gaps=skip&columns=client_order_id,qty&where=uid!=''"),
		python: inPython(`stream().read(where="uid != ''", on_gap=gap)`),
		check: func(c *cell, r result) {
			want := recordTable(having(c.model.live(), byUID), false)
			c.equal(r, table{[]string{"client_order_id", "qty"}, want.rows})
		}},
	operation{name: "ids-tail", group: readGroup,
		cli:    command("tail $S $FRESH -n 40 --where " + oneArgument(someClientsWhere)),
		http:   get("/records?last=40&where=" + url.QueryEscape(someClientsWhere)),
		api:    scan(store.ScanRequest{Last: new(uint64(40)), Where: someClientsWhere}),
		python: inPython(fmt.Sprintf("stream().read(last=40, where=%q, on_gap=gap)", someClientsWhere)),
		check: func(c *cell, r result) {
			rs := filter(c.model.live(), ofSomeClients)
			c.equal(r, recordTable(rs[len(rs)-40:], c.set))
		}},
)

func dumpWhere(name, where string, check func(*cell, result)) operation {
	return operation{name: name, group: readGroup, cli: command("dump $S $FRESH --where " + oneArgument(where)),
		http:   get("/records?where=" + url.QueryEscape(where)),
		api:    scan(store.ScanRequest{Where: where}),
		python: inPython(fmt.Sprintf("stream().read(where=%q, on_gap=gap)", where)),
		check:  check}
}

var wordName = regexp.MustCompile(`\.(\dof\d|hi|lo)\b`)

// refusesID requires a refusal that shows none of the words in which an ID is stored.
func refusesID(reason string) func(*cell, result) {
	return func(c *cell, r result) {
		c.Helper()
		c.refused(r, reason)
		if wordName.MatchString(r.err.Error()) {
			c.Errorf("the error shows a word: %v", r.err)
		}
	}
}

var idQueries = withIDs(
	asked("ids-by", "query", "by=client_order_id&select=count(),distinct(uid),first(uid),last(uid)",
		computed(clientTotals)),
	asked("ids-by-uuid", "query", "role=kind=&by=uid&select=sum(qty),distinct(client_order_id)", computed(uidTotals)),
	asked("ids-latest", "latest", "by=client_order_id&partial=1",
		latestOf(func(r record) int { return slices.Index(clientIDs, r.ids.client) }, 0)),
	asked("ids-asof", "query", "asof=q=s&on=client_order_id&asof_offset=-1ms&asof_partial=1&by=client_order_id"+
		"&select=sum(q.qty),last(q.uid)", previousOfClient),
	asked("ids-reconcile", "reconcile", "right=s&key=uid&where=uid!=''&partial=1&right_where=uid!=''"+
		"&&uid!='"+uidOf(159)+"'", func(c *cell, r result) {
		t := newTable("difference uid left_seq right_seq")
		t.add("missing", uidOf(159), c.model.records[159].seq, "")
		c.equal(r, t)
	}),
	operation{name: "ids-order-field", group: queryGroup,
		cli:    command("lifecycle $S $FRESH --partial --order-field client_order_id " + clientIDs[1]),
		http:   get("/orders/" + clientIDs[1] + "?format=json&partial=1&order_field=client_order_id"),
		api:    ask("lifecycle", "partial=1&order_field=client_order_id&order="+clientIDs[1]),
		python: askPython("lifecycle", "partial=1&order_field=client_order_id&order="+clientIDs[1]),
		check: func(c *cell, r result) {
			rs := filter(c.model.live(), func(r record) bool { return r.ids.client == clientIDs[1] })
			c.equal(r, table{[]string{"seq", "ts", "qty"}, recordTable(rs, false).rows})
		}},
	asked("ids-sum", "query", "select=sum(client_order_id)", refusesID("char24")),
	asked("ids-other-kind", "query", "select=count()&where=uid==client_order_id", refusesID("uuid")),
)

var argumentStart = regexp.MustCompile(`(?:^|&)([a-z_]+)=`)

// asked returns the row of a query on "s". Its arguments are written as in a URL, but a value may contain "&&".
func asked(name, query, encoded string, check func(*cell, result)) operation {
	values, args := argumentStart.Split(encoded, -1)[1:], map[string]string{}
	for i, m := range argumentStart.FindAllStringSubmatch(encoded, -1) {
		args[m[1]] = values[i]
	}
	line, route := query+" $S $FRESH", url.Values{}
	for name, value := range args {
		route.Set(name, value)
		switch name {
		case "right":
			line += " $S"
		case "asof":
			line += " --asof q=$S"
		default:
			line += " --" + strings.ReplaceAll(name, "_", "-") + "=" + value
		}
	}
	group := queryGroup
	if query != "query" {
		group = recordGroup
	}
	return operation{name: name, group: group, http: get("/" + query + "?" + route.Encode()),
		api: askWith(query, args), python: askPythonWith(query, args), check: check,
		cli: func(c *cell) result {
			r := c.command(line)
			if query == "reconcile" { // which found its difference
				c.refused(r, "exit code 4")
				r.err = nil
			}
			return r
		}}
}

func clientTotals(rs []record) table {
	t := newTable("client_order_id count distinct(uid) first(uid) last(uid)")
	for _, g := range groupByID(rs, byClient) {
		known := having(g, byUID)
		t.add(g[0].ids.client, len(g), len(groupByID(known, byUID)), known[0].ids.uid, known[len(known)-1].ids.uid)
	}
	return t
}

func uidTotals(rs []record) table {
	t := newTable("uid sum(qty) distinct(client_order_id)")
	for _, g := range groupByID(rs, byUID) {
		t.add(g[0].ids.uid, volume(g), len(groupByID(having(g, byClient), byClient)))
	}
	return t
}

func previousOfClient(c *cell, r result) {
	t := newTable("client_order_id sum(q.qty) last(q.uid)")
	for _, g := range groupByID(c.model.live(), byClient) {
		matches, last := having(g[:len(g)-1], byClient), ""
		for _, r := range having(matches, byUID) {
			last = r.ids.uid
		}
		t.add(g[0].ids.client, volume(matches), last)
	}
	c.equal(r, t)
}
