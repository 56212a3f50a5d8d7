package cli

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"example.com/ledger/report"
)

// unclearStreams have records whose numbers depend on something that nobody has declared.
var unclearStreams = []struct {
	name, fields, rows string
	cause              string // a part of the refusal
	queries            string // that need what is unclear
}{
	{"symbol", "market:u32 side:u8 px:i64 qty:i64", "1,0,60000,1 2,0,3000,1", "market may be",
		"query candles bars levels positions"},
	{"kinds", "kind:u8 sym:u32 side:u8 px:i64 qty:i64", "new,1,0,10,100 fill,1,0,9,100", "kind",
		"query candles bars levels positions"},
	{"further", "kind:u8 sym:u32 side:u8 px:i64 qty:i64", "execute,1,0,10,100 assignment,1,1,9,30", "assignment",
		"query candles bars levels positions"},
	{"spare", "order:u64 what:u8 account:u32 sym:u32 side:u8 px:i64 qty:i64", "1,0,1,1,0,10,100 1,1,1,1,0,9,100",
		"what may be", "query candles bars levels positions"},
	{"states", "order:u64 sym:u32 side:u8 px:i64 qty:i64 filled:i64", "1,1,0,10,100,0 1,1,0,10,100,100",
		"states of orders", "query candles bars levels positions"},
	{"lots", "order:u64 kind:u8 sym:u32 side:u8 px:i64 qty:u32", "1,limit,1,0,10,ten", "qty holds strings",
		"positions orders book"},
	{"type", "order:u64 kind:u8 order_type:u8 tif:u8 sym:u32 side:u8 px:i64 qty:i64", "1,limit,7,gtc,1,0,10,100",
		"order_type", "orders book"},
}

// plainForms have the flags that each query needs.
var plainForms = map[string]string{"query": "-s vwap(px,qty),sum(qty)", "candles": "--every 1d", "bars": "--ticks 5"}

// otherForms has an example of each parameter that takes a value. It is "" for one that answers a question, selects
// other records or fields, or needs further input.
var otherForms = map[string]string{
	"having": "--having count()>0", "top": "--every 1d --top 1", "every": "--every 1h", "tz": "--tz Asia/Tokyo",
	"session": "--session 09:00-18:00", "by": "--by side", "from": "--from 0", "to": "--to 9", "null": "--null px=1",
	"since": "--since 2026-10-01", "until": "--until 2026-11-01", "where": "--where px>0", "workers": "--workers 1",
	"amendments": "--amendments ignore", "memory": "--memory 64MiB", "empty": "--empty carry", "order": "--order seq",
	"tick": "--tick 5", "method": "--method average", "day": "--day 2026-10-12", "save": "--save saved.json",
	"levels": "--levels 1", "records": "--records requests", "offset": "--offset 1h", "account": "--account 0",
	"symbol": "--symbol 1", "price": "--price px", "quantity": "--quantity qty", "asof": "--asof q=SELF",
	"limit": "--limit 1",

	"select": "", "ticks": "", "volume": "", "role": "", "holds": "", "taker": "", "maker": "", "fees": "", "fills": "",
	"fill_field": "", "opening": "", "opening_account": "", "map": "", "instruments": "", "marks": "", "on": "",
	"marks_stream": "", "decimal": "", "thousands": "", "tolerance": "", "asof_offset": "", "asof_where": "",
}

// formsOf returns the flags of each form of a query. A new parameter fails the test until otherForms has it.
func formsOf(t *testing.T, d report.Definition) []string {
	forms := []string{"--format json", "--format table", "-o out.parquet", "-n 1", "--stats", "--plot"}
	for _, p := range d.Params {
		flags, isListed := otherForms[p.Name]
		switch {
		case p.Type == report.Bool && p.Flag != "":
			forms = append(forms, "--"+p.Flag)
		case p.Type == report.Bool:
			forms = append(forms, "--"+p.Name)
		case !isListed:
			t.Errorf("otherForms lacks the parameter %s of %s", p.Name, d.Name)
		case flags != "":
			forms = append(forms, flags)
		}
	}
	return forms
}

// exitCodeOf is command for a line that may follow a stream. That counts as a success after a while.
func exitCodeOf(t *testing.T, line string) int {
	in, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	var discarded bytes.Buffer
	code := (&app{in: in, out: newOutput(&discarded), errs: new(bytes.Buffer)}).run(ctx, strings.Fields(line))
	if ctx.Err() != nil {
		return exitOK
	}
	return code
}

func TestEveryFormOfAQueryHasItsRefusals(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, s := range unclearStreams {
		header, create, learned := "ts", "create "+s.name+" --durability os --values side:{0=buy,1=sell}", ""
		first := strings.Split(strings.Fields(s.rows)[0], ",")
		for i, field := range strings.Fields(s.fields) {
			name, _, _ := strings.Cut(field, ":")
			header, create = header+","+name, create+" --field "+field
			if first[i][0] > '9' {
				create, learned = create+" --strings "+name, learned+" --learn "+name
			}
		}
		succeeds(t, create)
		appendText(t, s.name+learned, header+strings.ReplaceAll(" "+s.rows, " ", " 2026-10-12T14:30:00Z,"))
		for _, d := range report.Definitions() {
			if !strings.Contains(s.queries, d.Name) {
				continue
			}
			plain := d.Name + " " + s.name + " " + plainForms[d.Name]
			failsWith(t, plain, s.cause)
			for _, flags := range formsOf(t, d) {
				if line := plain + " " + strings.ReplaceAll(flags, "SELF", s.name); exitCodeOf(t, line) == exitOK {
					t.Errorf("%s succeeds", line)
				}
			}
		}
	}
}
