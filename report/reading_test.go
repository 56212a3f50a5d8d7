package report

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// generatedForms has the fields of a stream of each form, after those that all have.
var generatedForms = map[string]string{
	"fills":   "px:i32 qty:i32 trade_id:u64",
	"events":  "px:i32 qty:i32 kind:u8",
	"states":  "px:i32 qty:i32 filled:i32",
	"reports": "last_px:i32 last_qty:i32 cum_qty:i32",
}

// generated returns a stream of some orders in one form. rename gives the fields other names.
func generated(t *testing.T, form string, seed uint64, orders int, rename *strings.Replacer) *journal {
	rng := rand.New(rand.NewPCG(seed, 180))
	var rows [][]int64
	for n := range int64(orders) {
		account, sym, side, px, qty := 1+rng.Int64N(3), 1+rng.Int64N(2), rng.Int64N(2), 10+rng.Int64N(5), 1+rng.Int64N(9)
		add := func(side, qty, last int64) {
			rows = append(rows, []int64{n, account, sym, side, 1 + n*7919, px, qty, last})
		}
		switch form {
		case "fills":
			add(side, qty, 1+n)
			if account = 4; seed%2 == 0 {
				add(1-side, qty, 1+n)
			}
		case "events":
			add(side, qty+1, int64(shapes.Limit))
			add(side, qty, int64(shapes.Execute))
		case "states": // each has the order's quantity, so no sum is a volume
			add(side, qty+1, qty)
			add(side, qty+1, qty+1)
		case "reports":
			add(side, qty, qty)
			add(side, qty, qty) // a repeat
			add(side, 1, qty+1)
		}
	}
	j := fillTimed(t, rename.Replace("account:u8 sym:u8 side:u8 order_id:u64 "+generatedForms[form]), rows...)
	values := map[string]map[string]string{"side": {"0": "buy", "1": "sell"}}
	if _, hasKind := j.Schema().Member("kind"); hasKind {
		values["kind"] = map[string]string{fmt.Sprint(uint8(shapes.Limit)): "limit",
			fmt.Sprint(uint8(shapes.Execute)): "execute"}
	}
	if _, err := j.Alter(stream.Change{Meanings: &schema.Meanings{Values: values}}); err != nil {
		t.Fatal(err)
	}
	return j
}

// An outcome is the cells of a query, or its error.
type outcome struct {
	cells string
	err   error
}

func (j *journal) outcome(t *testing.T, r Request, o Options) outcome {
	var table Table
	args := maps.Clone(r.Args)
	if _, isReport := j.Schema().Member("last_qty"); isReport {
		for name, text := range args {
			args[name] = strings.NewReplacer("qty", "last_qty", "px", "last_px").Replace(text)
		}
	}
	err := Run(t.Context(), j, Request{r.Name, args}, &table, o)
	return outcome{fmt.Sprint(table.Rows), err}
}

func TestSpellingChangesNoCell(t *testing.T) {
	lists := [][]string{{"sum(qty)"}, {"vwap(px, qty)", "count()"}, {"sum(px * qty)", "max(px)"}, {"sum(abs(qty))"},
		{"avg(px)", "last(qty)"}}
	aliases := []string{"kind", "flags", "filled", "volume", "sum_qty", "status", "vwap", "x"}
	function, rng := regexp.MustCompile(`\w+\(`), rand.New(rand.NewPCG(1, 180))
	respell := func(text string) string {
		text = function.ReplaceAllStringFunc(text, []func(string) string{strings.ToUpper, strings.ToLower}[rng.IntN(2)])
		space := strings.Repeat(" ", rng.IntN(3))
		return strings.NewReplacer("(", space+"("+space, ")", space+")", " ", space).Replace(text)
	}
	answers := 0
	for form := range generatedForms {
		j := generated(t, form, 0, 30, strings.NewReplacer())
		for _, list := range lists {
			want := j.outcome(t, Request{"query", Args{"select": strings.Join(list, ", "), "by": "sym"}}, Options{})
			if want.err == nil {
				answers++
			}
			for range 8 {
				var other []string
				for i, at := range rng.Perm(len(aliases))[:len(list)] {
					alias := []string{"", " as " + aliases[at], " AS " + aliases[at]}[rng.IntN(3)]
					other = append(other, respell(list[i])+alias)
				}
				got := j.outcome(t, Request{"query", Args{"select": strings.Join(other, ","), "by": "sym"}}, Options{})
				if got.cells != want.cells || (got.err == nil) != (want.err == nil) {
					t.Errorf("%s, %q: got %v, want %v", form, other, got, want)
				}
			}
		}
	}
	if answers < 15 {
		t.Errorf("only %d queries have an answer", answers)
	}
}

var tradingRequests = []Request{
	{"positions", Args{}},
	{"candles", Args{"every": "1h"}},
	{"levels", Args{}},
	{"bars", Args{"ticks": "10000"}},
}

func TestMemoryChangesNoRow(t *testing.T) {
	requests := append(slices.Clone(tradingRequests), Request{"query", Args{"select": "sum(qty), vwap(px, qty)"}})
	for form := range generatedForms {
		j := generated(t, form, 0, longtest.Short(20_000, 80_000), strings.NewReplacer())
		for _, r := range requests {
			want := j.outcome(t, r, Options{})
			if (want.err != nil) != (form == "states") {
				t.Fatalf("%s, %v: %v", form, r, want.err)
			}
			for memory := int64(1 << 20); memory <= 16<<20; memory *= 4 {
				got := j.outcome(t, r, Options{MaxMemory: memory})
				if got.err == nil && (want.err != nil || got.cells != want.cells) {
					t.Errorf("%s, %v in %d bytes: got %.200v, want %.200v", form, r, memory, got, want)
				}
			}
		}
	}
}

// The test answers as a user would, who knows the field's role and takes the flag's form from the message.
func TestUnknownNameIsHarmlessOrRefused(t *testing.T) {
	remedy := regexp.MustCompile(`as in ledgerctl alter DIR --role (\w+=\w+);`)
	for seed := range uint64(4) {
		name := fmt.Sprintf("x%x", rand.New(rand.NewPCG(seed, 0)).Uint32())
		for _, c := range [][2]string{{"fills", "account"}, {"fills", "sym"}, {"reports", "account"}, {"reports", "sym"},
			{"events", "account"}, {"events", "sym"}, {"events", "kind"}} {
			form, field := c[0], c[1]
			usual := generated(t, form, seed, 30, strings.NewReplacer())
			renamed := generated(t, form, seed, 30, strings.NewReplacer(field+":", name+":"))
			for _, r := range tradingRequests {
				want, got := usual.outcome(t, r, Options{}), renamed.outcome(t, r, Options{})
				if flag := remedy.FindStringSubmatch(fmt.Sprint(got.err)); flag != nil {
					r = Request{r.Name, maps.Clone(r.Args)}
					r.Args["role"] = flag[1]
					got = renamed.outcome(t, r, Options{})
				}
				if want.err != nil || got.err != nil || got.cells != want.cells {
					t.Errorf("%s with %s as %s, %v: got %v, want %v", form, field, name, r, got, want)
				}
			}
		}
	}
}

func TestKindInAnyExpressionGetsAllKinds(t *testing.T) {
	j := generated(t, "events", 0, 1, strings.NewReplacer())
	for list, want := range map[string]string{"count(), max(qty) - min(qty)": "[[1 0]]",
		"count(), max(qty) - min(qty), distinct(kind)": "[[2 1 2]]"} {
		if got := j.outcome(t, Request{"query", Args{"select": list}}, Options{}); got.cells != want {
			t.Errorf("%s: got %v, want %s", list, got, want)
		}
	}
}

func TestEveryInterfaceWithholdsAMissingFill(t *testing.T) {
	const second = int64(1e9)
	j := fillTimed(t, "order_id:u8 last_px:i32 last_qty:i32 cum_qty:i32 side:u8", []int64{0, 1, 10, 3, 3, 0},
		[]int64{1, 1, 10, 2, 9, 0}, []int64{5 * second, 2, 10, 1, 1, 0}, []int64{9 * second, 3, 10, 1, 1, 0})
	for follow, want := range map[string][]string{"false": {"", "1", "1"}, "true": {"", "1"}} {
		var got Table
		err := Run(t.Context(), idleJournal{j, query.SharedBudget(1)}, Request{"candles", Args{"every": "1s",
			"follow": follow}}, &got, Options{})
		if volumes := cells(&got, "volume"); !slices.Equal(volumes, want) {
			t.Errorf("follow %s: the volumes are %q, %v", follow, volumes, err)
		}
	}
	snap, err := j.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	if _, err := query.From(snap).Positions(t.Context(), query.PositionOptions{}); !errors.Is(err, query.ErrIncomplete) {
		t.Errorf("the positions of package query give %v", err)
	}
}
