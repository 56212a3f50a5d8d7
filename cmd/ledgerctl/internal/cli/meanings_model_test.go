package cli

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/report"
)

// A logicalEvent is a record of an order, whatever its stream calls things. A price or a fee of 0 is absent.
type logicalEvent struct {
	n, order, px, qty, fee int
	sym, side, kind        string
}

func logicalEvents(random *rand.Rand) (events []logicalEvent) {
	var live []logicalEvent
	for n := 1; n <= 80; n++ {
		if len(live) < 4 || random.IntN(3) == 0 {
			e := logicalEvent{n: n, order: n, px: 8 + random.IntN(5), qty: 50, sym: []string{"A", "B"}[random.IntN(2)],
				side: []string{"buy", "sell"}[random.IntN(2)], kind: "limit"}
			if random.IntN(4) == 0 {
				e.px = 0
			}
			live, events = append(live, e), append(events, e)
			continue
		}
		at := random.IntN(len(live))
		e := live[at]
		e.n, e.kind, e.qty, e.fee = n, "execute", 1+random.IntN(5), random.IntN(3)
		if random.IntN(4) == 0 {
			e.kind, live = "cancel", slices.Delete(live, at, at+1)
		}
		events = append(events, e)
	}
	return events
}

// An ownEncoding has the names, the values and the nulls under which a stream stores logical events.
type ownEncoding struct {
	names  map[string]string
	values map[string][]string // by word
	flags  string
}

func standardEncoding() ownEncoding {
	return ownEncoding{values: map[string][]string{"buy": {"0"}, "sell": {"1"}, "limit": {"1"}, "cancel": {"3"},
		"execute": {"12"}},
		flags: "--field side:u8 --values side:{0=buy,1=sell} --field kind:u8 --role kind=kind --null px=0,fee=0"}
}

func randomEncoding(random *rand.Rand, form int) ownEncoding {
	e := ownEncoding{names: map[string]string{"px": "paid", "qty": "size", "sym": "ticker", "side": "way",
		"kind": "what", "order": "order_id"}, values: map[string][]string{}}
	pool, kind, learned := strings.Fields("-2 -1 0 1 2 3 4 5 6 7 12"), "i8", ""
	switch form {
	case 1:
		pool, kind, learned = strings.Fields("K V X1 X2 7 8 9 Kauf Verkauf M"), "u8", " --strings way,what"
	case 2:
		pool, kind = strings.Fields("K V X1 X2 B S M Kauf Verkaufsauftrag N"), "char16"
	}
	random.Shuffle(len(pool), func(i, j int) { pool[i], pool[j] = pool[j], pool[i] })
	statement := func(words ...string) string {
		var items []string
		for _, word := range words {
			e.values[word], pool = pool[:2], pool[2:]
			items = append(items, e.values[word][0]+"="+word, e.values[word][1]+"="+word)
		}
		return "{" + strings.Join(items, ",") + "}"
	}
	nulls := []string{"min", "-1", "999999"}
	e.flags = fmt.Sprintf("--field way:%s --field what:%[1]s%s --role price=paid,side=way,kind=what --values way:%s "+
		"--values what:%s --null paid=%s,fee=%s", kind, learned, statement("buy", "sell"),
		statement("limit", "execute", "cancel"), nulls[form], nulls[random.IntN(3)])
	return e
}

// withOneValuePerSide returns an encoding with the same statements, which stores only the first value of each side.
func (e ownEncoding) withOneValuePerSide() ownEncoding {
	e.values = maps.Clone(e.values)
	e.values["buy"], e.values["sell"] = e.values["buy"][:1], e.values["sell"][:1]
	return e
}

var groupsBySide = regexp.MustCompile(`--by \S*\$side`)

var logicalName = regexp.MustCompile(`\$\w+`)

// spell replaces each name with a dollar sign.
func (e ownEncoding) spell(text string) string {
	return logicalName.ReplaceAllStringFunc(text, func(name string) string {
		if own, ok := e.names[name[1:]]; ok {
			return own
		}
		return name[1:]
	})
}

func (e ownEncoding) store(t *testing.T, random *rand.Rand, dir string, events []logicalEvent) {
	t.Helper()
	succeeds(t, e.spell("create "+dir+" --durability os --capacity 32 --field n:u32 --field $order:u64 --field $sym:u16 "+
		"--field $px:i64:2 --field $qty:i64 --field fee:i64:2 --role account= --role tif= ")+e.flags)
	optional := func(n int) string { return strings.TrimPrefix(fmt.Sprint(n), "0") }
	value := func(word string) string { return e.values[word][random.IntN(len(e.values[word]))] }
	text := e.spell("ts,n,$order,$sym,$px,$qty,fee,$side,$kind\n")
	for _, v := range events {
		text += fmt.Sprintf("2026-10-12T10:%02d:%02dZ,%d,%d,%s,%s,%d,%s,%s,%s\n", v.n/4, v.n%4, v.n, v.order, v.sym,
			optional(v.px), v.qty, optional(v.fee), value(v.side), value(v.kind))
	}
	writeInput(t, dir+".csv", text)
	learned := e.spell("$sym")
	if strings.Contains(e.flags, "--strings") {
		learned += e.spell(",$side,$kind")
	}
	succeeds(t, "append "+dir+" "+dir+".csv --learn "+learned)
}

// ask returns the sorted rows of a command, without sequence numbers, and with words for the stream's own sides.
func (e ownEncoding) ask(t *testing.T, line string, more ...string) (rows []string) {
	t.Helper()
	code, out, errs := command(t, append(strings.Fields(e.spell(line)), more...)...)
	if code != exitOK {
		t.Fatalf("%s %q: exit code %d: %s%s", e.spell(line), more, code, out, errs)
	}
	lines := strings.Split(strings.TrimSpace(out), "\n")
	for _, line := range lines[1:] {
		cells := strings.Split(line, ",")
		for i, name := range strings.Split(lines[0], ",")[:len(cells)] {
			cells[i] = strings.TrimSuffix(cells[i], ".00") // only px has decimals by symbol
			isOwnSide := name == e.spell("$side") && !strings.HasPrefix(lines[0], "order,")
			switch {
			case strings.HasSuffix(name, "seq"), strings.HasPrefix(cells[i], "record "):
				cells[i] = ""
			case isOwnSide && slices.Contains(e.values["buy"], cells[i]):
				cells[i] = "buy"
			case isOwnSide && slices.Contains(e.values["sell"], cells[i]):
				cells[i] = "sell"
			}
		}
		rows = append(rows, strings.Join(cells, ","))
	}
	slices.Sort(rows)
	return rows
}

// questions has the arguments with which each query is tested. ORDER is an order that the filter selects.
var questions = map[string][]string{
	"query": {"-s count(),count($px),sum($px),min($px),avg(fee),median($px),sum(if($px<10,1,0)) --by $side",
		"-s max($qty*n) --by $sym,$side --top 2", "-s count() --by $px --having $px<10",
		"--asof q=standard --on $side=side,$sym=sym -s sum(q.n),count(q.px)"},
	"candles": {"--every 5m --by $sym,$side --price $px --quantity $qty",
		"--every 1d --by $sym --price $px,fee --quantity $qty"},
	"bars":      {"--ticks 3 --by $side --price $px --quantity $qty"},
	"levels":    {"--sides --by $sym"},
	"positions": {"--fees fee --partial"},
	"book":      {"--records events --partial", "--records requests"},
	"orders":    {"--partial", "--open --partial"},
	"lifecycle": {"ORDER"},
	"latest":    {"--by $order --columns n,$px,fee,$side --having fee<2"},
	"gaps":      {"--field n"},
	"reconcile": {"selected --key n --compare $px=px,fee,$side=side,$kind=kind --right-where n>0"},
}

// Each query gives the same result for a filter on a stream with its own names, values and nulls as it gives for a
// standard stream that has only the records that a model of SQL selects.
func TestEveryQueryObeysTheMeanings(t *testing.T) {
	filters := map[string]func(logicalEvent) bool{
		"n > 0":                              func(logicalEvent) bool { return true },
		"$px < 10":                           func(e logicalEvent) bool { return e.px != 0 && e.px < 10 },
		"not ($px between 9 and 10)":         func(e logicalEvent) bool { return e.px != 0 && (e.px < 9 || e.px > 10) },
		"$px * 1 != 11 and $side != buy":     func(e logicalEvent) bool { return e.px != 0 && e.px != 11 && e.side != "buy" },
		"$px is null or $side in [sell]":     func(e logicalEvent) bool { return e.px == 0 || e.side == "sell" },
		`$px is not null and $side == "buy"`: func(e logicalEvent) bool { return e.px != 0 && e.side == "buy" },
	}
	for form := range 3 {
		random := rand.New(rand.NewPCG(uint64(form), 145))
		events, standard, own := logicalEvents(random), standardEncoding(), randomEncoding(random, form)
		for i, filter := range slices.Sorted(maps.Keys(filters)) {
			if testing.Short() && i%3 != form {
				continue
			}
			holds := filters[filter]
			t.Chdir(t.TempDir())
			selected := slices.DeleteFunc(slices.Clone(events), func(e logicalEvent) bool { return !holds(e) })
			own.store(t, random, "own", events)
			own.withOneValuePerSide().store(t, random, "single", events)
			standard.store(t, random, "standard", events)
			standard.store(t, random, "selected", selected)
			for _, d := range report.Definitions() {
				if questions[d.Name] == nil {
					t.Fatalf("questions has nothing for %s", d.Name)
				}
				for _, question := range questions[d.Name] {
					question = strings.Replace(question, "ORDER", fmt.Sprint(selected[0].order), 1)
					line := d.Name + " own " + question
					if groupsBySide.MatchString(question) { // CSV has a row for each stored value
						line = d.Name + " single " + question
					}
					if strings.HasSuffix(question, "--records requests") && filter != "n > 0" {
						continue // matching cannot leave out the orders with some prices
					}
					args := strings.Fields(own.spell(line))
					if form == 2 && (d.Name == "reconcile" || slices.Contains(args, "--asof")) {
						wantRefusal(t, "cannot be matched", args...) // text with integers
						continue
					}
					got := own.ask(t, line, "--where", own.spell(filter))
					if want := standard.ask(t, d.Name+" selected "+question); !slices.Equal(got, want) {
						t.Errorf("%s %s where %s, with %s:\n got %q\nwant %q", d.Name, question, filter, own.flags, got, want)
					}
				}
			}
		}
	}
}

func wantRefusal(t *testing.T, reason string, args ...string) {
	t.Helper()
	if code, out, errs := command(t, args...); code == exitOK || !strings.Contains(errs, reason) {
		t.Errorf("%q: exit code %d, %s%s; want a refusal with %q", args, code, out, errs, reason)
	}
}
