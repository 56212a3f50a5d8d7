package conformance

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/server"
)

// TestOwnMeanings stores the same events in one of Ledger's shapes, and with random names, codes, words and nulls that
// the stream states. Every query must give the same rows for both.
func TestOwnMeanings(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	if err := server.SaveToken(path, token); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", path)
	sites := []site{{directory, false}, {directory, true}, {served, false}, {served, true}, {replicated, false}}
	for i, s := range sites {
		t.Run(s.name(), func(t *testing.T) {
			t.Parallel()
			if s.location == replicated {
				longtest.Slow(t)
			}
			f := &fixture{site: s, data: plain, base: t.TempDir()}
			defer f.close(t)
			(&cell{t, f}).start()
			for form := range valueForms {
				seed := i*valueForms + form
				t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
					if form != i%valueForms && s != sites[0] {
						longtest.MoreCases(t)
					}
					c := &cell{t, f}
					c.compareMeanings(venueEvents(seed))
					c.compareMeanings(ownExecutions(seed))
				})
			}
		})
	}
}

// The ways to store a side or a kind.
const (
	smallIntegers = iota
	wideIntegers
	dictionaryStrings
	charStrings
	valueForms
)

// An encoding is a user's own way to store the events of a shape.
type encoding struct {
	rng       *rand.Rand
	name      string // of the streams, after "s"
	shape     string
	columns   []string                       // the standard names of the fields that have values
	types     map[string]string              // of the own stream's fields, by standard name
	names     map[string]string              // of those that have another name
	values    map[string]map[string][]string // by standard name and word
	learned   []string
	statement string
	events    []row
	queries   []string // with {px} and so on for the fields
	position  int      // the sum of all accounts' quantities
}

func newEncoding(seed int, shape, fields string) *encoding {
	e := &encoding{rng: rand.New(rand.NewPCG(uint64(seed), 132)), name: fmt.Sprint("_", shape, seed), shape: shape,
		types: map[string]string{}, names: map[string]string{}, values: map[string]map[string][]string{},
		learned: []string{"sym", "account"}}
	for field := range strings.FieldsSeq(fields) {
		name, kind, _ := strings.Cut(field, ":")
		e.columns, e.types[name], e.names[name] = append(e.columns, name), kind, name
	}
	return e
}

func (e *encoding) rename(roles ...string) {
	for i, role := range roles {
		e.names[role] = fmt.Sprintf("f%d_%x", i, e.rng.Uint32())
		e.statement += fmt.Sprintf(" --role %s=%s", role, e.names[role])
	}
}

// encode gives each word of a field one or two values.
func (e *encoding) encode(field string, form int, words ...string) {
	e.types[field] = []string{"i8", "i64", "u16", "char24"}[form]
	if form == dictionaryStrings {
		e.learned = append(e.learned, field)
	}
	e.values[field] = map[string][]string{}
	var pairs []string
	numbers := e.rng.Perm(2 * len(words)) // which overlap the standard codes
	for i, n := range numbers[:len(words)+1+e.rng.IntN(len(words))] {
		word := words[i%len(words)]
		value := []string{strconv.Itoa(n - 1), fmt.Sprint(int64(n-2) << 40), fmt.Sprint("V", n),
			fmt.Sprint("SAME_BEGINNING_", n)}[form]
		e.values[field][word], pairs = append(e.values[field][word], value), append(pairs, value+"="+word)
	}
	e.statement += fmt.Sprintf(" --values %s:{%s}", e.names[field], strings.Join(pairs, ","))
}

func (e *encoding) add(r row) {
	r["ts"] = timestamp(len(e.events))
	e.events = append(e.events, r)
}

func (e *encoding) trade(r row, quantity int) {
	e.position += map[string]int{"buy": quantity, "sell": -quantity}[r["side"]]
	r["qty"] = strconv.Itoa(quantity)
	e.add(r)
}

// newOrder returns the fields that all events of an order share. No bid reaches an offer.
func (e *encoding) newOrder(id int) func(kind string) row {
	side, px := "buy", 90+e.rng.IntN(5)
	if id%2 == 0 || e.rng.IntN(4) == 0 {
		side, px = "sell", px+10
	}
	sym, account := fmt.Sprint("S", e.rng.IntN(3)), fmt.Sprint("A", e.rng.IntN(2))
	return func(kind string) row {
		return row{"order": strconv.Itoa(id), "kind": kind, "side": side, "sym": sym, "account": account,
			"px": strconv.Itoa(px), "qty": "100", "exec": fmt.Sprint("E", len(e.events)), "day": "20261012",
			"trade": strconv.Itoa(len(e.events) + 1)}
	}
}

var tradingQueries = []string{
	`positions where={kind}=="execute"`,
	`positions method=average where={kind}==execute&&{side}!=sell`,
	`candles every=10s by={sym} where={kind}=="execute"`,
	`bars ticks=4 by={sym} where={kind}=="execute"&&{side}=="buy"`,
	`levels by={sym} sides=true where={kind}in["execute","print"]`,
	`orders`,
	`orders where={side}=="sell"`,
	`orders open=true where={side}==buy||{px}>102`,
	`query by={sym} select=sum(if({side}=="buy",{qty},0)) where={kind}in[execute,cancel]`,
	`query select=count() where={side}!="buy"&&!({kind}=="cancel")`,
	`query select=count() where={kind}=="halt"`,
	`latest by={sym} columns=ts,{qty} where={side}==sell`,
	`dump columns=ts,{order} where={kind}!="execute"&&{side}=="sell"`,
	`lifecycle order=3`,
	`lifecycle order=4 state=true`,
}

// venueEvents has a cancel without a price for some orders.
func venueEvents(seed int) *encoding {
	e := newEncoding(seed, "mbo", "px:i64:8 qty:i64:8 order:u64 trade:u64 account:u32 sym:u32 venue:u16 kind side")
	e.rename("px", "qty", "order", "trade", "account", "sym", "kind", "side")
	e.encode("side", seed%valueForms, "buy", "sell")
	e.encode("kind", (seed+seed/valueForms)%valueForms, "limit", "execute", "reduce", "cancel")
	e.statement += fmt.Sprintf(" --null %s=%d", e.names["px"], -1-e.rng.IntN(1000))
	for id := 1; id <= 30; id++ {
		event := e.newOrder(id)
		e.add(event("limit"))
		for range 1 + e.rng.IntN(3) {
			e.trade(event("execute"), 1+e.rng.IntN(20))
		}
		last := event([]string{"reduce", "cancel"}[e.rng.IntN(2)])
		last["px"], last["qty"] = "", "5"
		e.add(last)
	}
	e.queries = append(slices.Clone(tradingQueries), `book levels=0`, `book quotes=true`,
		// Without the kinds, query takes only the fills where they are stated, and all events of the shape.
		`query by={sym} select=avg({px}),min({px}),count({px}) where={kind}in[limit,execute,reduce,cancel]`,
		`dump columns=ts,{px}`)
	return e
}

// ownExecutions has busts, and needs no condition to select its fills.
func ownExecutions(seed int) *encoding {
	e := newEncoding(seed, "execution", "px:i64:8 qty:i64:8 exec:char40 ref:char40 order:char40 client:char40 "+
		"prior:char40 account:u32 sym:u32 session:u32 day:u32 flags:u32 kind side")
	e.rename("px", "qty", "account", "sym", "side")
	e.encode("side", (seed+1)%valueForms, "buy", "sell")
	e.encode("kind", seed%charStrings, "new", "execute", "cancel")
	for id := 1; id <= 30; id++ {
		event := e.newOrder(id)
		e.add(event("new"))
		e.trade(event("execute"), 1+e.rng.IntN(20))
		if id%5 == 0 {
			busted := event("execute")
			e.add(busted)
			bust := event("execute")
			bust["ref"], bust["flags"] = busted["exec"], "512"
			e.add(bust)
		}
		if id%3 == 0 {
			e.add(event("cancel"))
		}
	}
	e.queries = append(slices.Clone(tradingQueries), `positions`, `candles every=10s by={sym}`, `lifecycle order=5`,
		`dump columns=ts,{qty} amendments=apply where={side}==sell`)
	return e
}

// input returns the events as CSV. The own stream gets stored values, and sometimes the word if it has only one.
func (e *encoding) input(isOwn bool) string {
	lines := []string{"ts," + e.fields("{"+strings.Join(e.columns, "},{")+"}", isOwn)}
	for _, r := range e.events {
		cells := []string{r["ts"]}
		for _, column := range e.columns {
			cell := r[column]
			values := e.values[column][cell]
			if isOwn && (len(values) > 1 || (len(values) == 1 && e.rng.IntN(2) == 0)) {
				cell = values[e.rng.IntN(len(values))]
			}
			cells = append(cells, cell)
		}
		lines = append(lines, strings.Join(cells, ","))
	}
	return strings.Join(lines, "\n") + "\n"
}

var placeholder = regexp.MustCompile(`\{(\w+)\}(in\[)?`)

// fields replaces each {role} with the name of its field.
func (e *encoding) fields(text string, isOwn bool) string {
	return placeholder.ReplaceAllStringFunc(text, func(found string) string {
		match := placeholder.FindStringSubmatch(found)
		name := match[1]
		if isOwn {
			name = e.names[name]
		}
		if match[2] != "" {
			name += "${SPACE}in["
		}
		return name
	})
}

func (c *cell) compareMeanings(e *encoding) {
	own := ""
	for _, column := range e.columns {
		own += fmt.Sprintf(" --field %s:%s", e.names[column], e.types[column])
	}
	for isOwn, flags := range map[bool]string{false: " --null px=0 --shape " + e.shape, true: own + e.statement} {
		target, learned := fmt.Sprint("${S}", e.name, "_", isOwn), "{sym},{account}"
		if isOwn {
			learned = "{" + strings.Join(e.learned, "},{") + "}"
		}
		if c.set {
			flags += e.fields(" --partitions 2 --key {sym}", isOwn)
		}
		if c.location != replicated {
			flags += " --durability os"
		}
		c.must("create " + target + " --capacity 64" + flags)
		c.ok(c.pipe(e.input(isOwn), "append --defaults --batch 32 "+target+" --learn "+e.fields(learned, isOwn)).err)
	}
	for i, query := range e.queries {
		want := c.askBy(e, query, false, false)
		if len(want) == 0 {
			c.Errorf("%s: the shape has no rows", query)
		}
		if i == 0 && sumOfColumn(want, 2) != e.position {
			c.Errorf("the positions add up to %d, want %d", sumOfColumn(want, 2), e.position)
		}
		for _, overHTTP := range []bool{false, true}[:min(2, 1+len(c.apis))] {
			if got := c.askBy(e, query, true, overHTTP); !slices.EqualFunc(got, want, slices.Equal) {
				c.Errorf("%s%s, HTTP %t:\n got %v\nwant %v", query, e.statement, overHTTP, got, want)
			}
		}
	}
}

func sumOfColumn(rows [][]string, column int) (sum int) {
	for _, cells := range rows {
		n, _ := strconv.Atoi(cells[column])
		sum += n
	}
	return sum
}

var trailingZeros = regexp.MustCompile(`^(-?\d+)(?:\.0*|(\.\d*[1-9])0*)$`)

// askBy returns the cells of a query without trailing zeros, which only Ledger's names trim by symbol.
func (c *cell) askBy(e *encoding, query string, isOwn, overHTTP bool) (rows [][]string) {
	c.Helper()
	words := strings.Fields(e.fields(query, isOwn))
	name := fmt.Sprint(e.name, "_", isOwn)
	line, route, params := words[0]+" ${S}"+name+" $FRESH", words[0], url.Values{"format": {"csv"}}
	if route == "dump" {
		route = "records"
	}
	for _, word := range words[1:] {
		param, value, _ := strings.Cut(word, "=")
		if param == "order" {
			line, route = line+" "+value, "orders/"+value
			continue
		}
		line += " --" + word
		params.Set(param, c.expand(value))
	}
	var r result
	if overHTTP {
		r = c.request(http.MethodGet, name+"/"+route+"?"+params.Encode(), "")
	} else {
		r = c.command(line)
	}
	c.ok(r.err)
	for _, values := range r.rows {
		var cells []string
		for _, column := range r.columns {
			cells = append(cells, trailingZeros.ReplaceAllString(values[column], "$1$2"))
		}
		rows = append(rows, cells)
	}
	return rows
}
