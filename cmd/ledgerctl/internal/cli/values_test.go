package cli

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/longtest"
)

// pipeText runs a command with text on standard input and in the file in.csv.
func (w workspace) pipeText(text, line string) (code int, output string) {
	w.Helper()
	w.write("in.csv", []byte(text))
	in, err := os.Open("in.csv")
	w.check(err)
	var out bytes.Buffer
	code = (&app{in: in, out: newOutput(&out), errs: &out}).run(w.Context(), fields(strings.TrimSpace(line)))
	w.check(in.Close())
	return code, out.String()
}

// wantPiped requires an output that contains want. A leading "!" in want requires a failure.
func (w workspace) wantPiped(text, line, want string) {
	w.Helper()
	want, fails := strings.CutPrefix(want, "!")
	if code, out := w.pipeText(text, line); fails != (code != 0) || !strings.Contains(out, want) {
		w.Errorf("%s: exit code %d, want %q in:\n%s", line, code, want, out)
	}
}

const (
	fillFields = " --durability os --capacity 64 --field taker_acct:u32" +
		" --field side:u8 --field qty:i64 --field px:i64:2 --values side:{0=buy,1=sell}"
	fillHeader = "ts,taker_acct,side,qty,px\n"
	importSame = " in.csv --preset csv --time-column ts "
)

func TestEntrancesReadTheSameValues(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	for i, c := range []struct{ flags, row, want string }{
		{"", "2024-03-04 14:30:05+00:00,1,SELL,1200.0,1e-02", "2024-03-04T14:30:05.000000000Z,1,1,1200,0.01"},
		{"--tz America/New_York --currency", "03/14/2024 10:00:05 EDT,1,Cover,+5,($12.50)",
			"14:00:05.000000000Z,1,0,5,-12.50"},
		{"--decimal , --thousands . --time-format dmy", `01/02/2024,1,B,1.000,"1,5"`,
			"02-01T00:00:00.000000000Z,1,0,1000,1.50"},
		{"--round", "1709562605,1,sell,-40,0.30000000000000004", ",1,1,40,0.30"},
		{"--signed-qty", "1709562605,1,1,(40),1", ",1,1,40,1.00"},
		{"--signed-qty", "1709562605,1,,-40,1", ",1,1,40,1.00"},
		{"", "1709562605,1,1,-40,1", ",1,1,-40,1.00"},
		{"", "1709562605,1,BUY,-40,1", "!negative quantity"},
		{"", "1709562605,1,buy,1,0.30000000000000004", "!--round"},
		{"--decimal ,", "1709562605,1,buy,1.000,1", "!--thousands ."},
		{"", "1709562605,1.23457E+15,buy,1,1", "!spreadsheet"},
	} {
		for k, line := range []string{"append %s ", "import %s" + importSame} {
			name := fmt.Sprintf("s%d%d", i, k)
			w.run("create " + name + fillFields)
			text, line := fillHeader+c.row+"\n", fmt.Sprintf(line, name)+c.flags
			if c.want[0] == '!' {
				w.wantPiped(text, line, c.want)
				continue
			}
			w.wantPiped(text, line, "")
			w.wantPiped("", "dump "+name, c.want)
		}
	}
	noisy := fillHeader + "1709562605,1,buy,1.0000001,2.999\n"
	w.wantPiped(noisy, "append s00 --round", "rounded 2 values")
	w.wantPiped(noisy, "import s01"+importSame+"--round", ",2\n")
	w.wantPiped(noisy, "append s00 --round --raw-values", "!round")
}

func TestSidesAreRightOrRefused(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	const (
		words  = fillHeader + "1709562605,1,BUY,100,10\n1709562606,1,Short,40,12\n"
		fix    = fillHeader + "1709562605,1,1,100,10\n1709562606,1,2,40,12\n"
		signed = "ts,taker_acct,qty,px\n1709562605,1,100,10\n1709562606,1,-40,12\n"
		right  = "1,60,600.00,80.00,100,40,2"
	)
	for i, c := range []struct{ text, line, stored, positions string }{
		{words, "append %s --learn side", "", right},
		{words, "import %s" + importSame + "--map side=side:text", "", right},
		{fix, "import %s" + importSame + "--map side=side:{1=buy,2=sell}", "", right},
		{fix, "import %s" + importSame, "!{1=buy,2=sell}", ""},
		{fix, "append %s", "", "!may not mean sell"},
		{signed, "append %s --signed-qty", "", right},
		{signed, "import %s" + importSame + "--signed-qty", "", right},
		{signed, "import %s" + importSame + "--map side=qty:sign", "", right},
		{fillHeader + "1709562605,1,0,100,10\n1709562606,1,1,-40,12\n", "append %s", "", right},
		{fillHeader + "1709562605,1,0,-100,10\n", "append %s", "", "!negative quantity"},
	} {
		name := fmt.Sprint("s", i)
		w.run("create " + name + fillFields)
		w.wantPiped(c.text, fmt.Sprintf(c.line, name), c.stored)
		w.wantPiped("", "positions "+name, c.positions)
	}
	w.wantPiped("", "candles s8 --every 1h", "!--signed-qty")
	w.wantPiped("", `dump s0 --where 'side == "SELL"' --columns qty`, "qty\n40\n")
	w.wantPiped(signed, "import bare"+importSame+"--map taker_acct=taker_acct --map qty=qty --map px=px:2", "")
	w.wantPiped("", "positions bare", right)
	w.wantPiped(words, "import other"+importSame+"--map taker_acct=taker_acct --map qty=qty --map px=px:2"+
		" --map action=side:text", "")
	w.wantPiped("", "positions other --role symbol=", "!no field side")

	w.run("create old" + fillFields + " --field kind:u8 --field order:u64 --holds fills")
	d, err := dictionarytest.Open("old")
	w.check(err)
	_, err = d.Learn("old", "side", "BUY")
	w.check(err)
	w.wantPiped(words, "append old --learn side --defaults", "")
	w.wantPiped("", "positions old", right)
	w.wantPiped("", "levels old --sides", "price,volume,buy,sell,count\n10.00,100,100,0,1\n12.00,40,0,40,1\n")
	w.wantPiped(fix, "import old"+importSame+"--map side=side:{1=buy,2=sell}", "!as strings")
	w.run("create new --like old")
	_, listing := w.pipeText("", "dump old")
	w.wantPiped(listing, "append new", "")
	w.wantPiped("", "positions new", right)
}

func TestDigitsAreNeverCodes(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	const create = " --durability os --capacity 64 --field sym:u32"
	w.run("create s" + create)
	w.wantPiped("ts,sym\n1s,0700\n", "append s", "!--learn sym")
	w.wantPiped("ts,sym\n1s,0700\n1s,0001\n1s,0\n1s,99\n1s,1e3\n", "append s --learn sym", "")
	w.wantPiped("ts,sym\n1,0\n1,99\n1,77\n", "append s --raw-values", "")
	w.wantPiped("ts,sym\n1s,1\n", "append s", `!no "1"`)
	w.wantPiped("", "dump s --columns sym", "0700\n0001\n0\n99\n1e3\n(code 0)\n(code 99)\n77\n")
	for where, want := range map[string]string{`sym == "0001"`: "seq\n1\n", `sym == "0"`: "seq\n2\n",
		`sym == "(code 0)"`: "seq\n5\n", "sym == 77": "seq\n7\n", `sym == "2"`: "!no string", "sym == 1": "!0001",
		"sym == 0002": "!quotes", "sym in [700]": "!0700"} {
		w.wantPiped("", "dump s --columns seq --where '"+where+"'", want)
	}
	const codes = "sym 1 2 3 4 5 0 99 77"
	for _, format := range []string{"csv", "jsonl", "parquet", "arrow"} {
		w.run("export s -o out." + format)
		lines := []string{"import %s out." + format + " --preset " + format}
		if format == "csv" || format == "jsonl" {
			lines = []string{lines[0] + " --time-column ts --map sym=sym:text", "append %s --learn sym"}
		}
		for i, line := range lines {
			name := fmt.Sprint(format, i)
			w.run("create " + name + create)
			w.wantPiped(string(w.read("out."+format)), fmt.Sprintf(line, name), "")
			if got := w.run("dump " + name + " --columns sym --raw-values"); got != codes ||
				w.run("dump "+name) != w.run("dump s") {
				t.Errorf("%s: %s, want %s", line, got, codes)
			}
		}
	}
	w.wantPiped("ts,ticker\n1709562605,2\n", "import s"+importSame+"--map sym=ticker", "")
	w.wantPiped("", "dump s --from 8 --columns sym", "sym\n2\n")
}

func TestPositionsInTimeOrder(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	random := rand.New(rand.NewPCG(1, 2))
	rows := make([]string, 300)
	for i := range rows { // three fills have each time
		rows[i] = fmt.Sprintf("%d,%d,%d,%d,%d\n", 1709562605+i/3, 1+random.IntN(4), random.IntN(2), 1+random.IntN(9),
			1+random.IntN(50))
	}
	reversed := func(rows []string) []string {
		rows = slices.Clone(rows)
		slices.Reverse(rows)
		return rows
	}
	add := func(name string, rows []string) { w.wantPiped(fillHeader+strings.Join(rows, ""), "append "+name, "") }
	for _, name := range []string{"sorted", "newest", "late", "saved", "set --partitions 2 --key taker_acct"} {
		w.run("create " + name + fillFields)
	}
	add("sorted", rows)
	add("newest", reversed(rows))
	add("set", reversed(rows))
	add("late", slices.Concat(rows[:30], rows[60:], rows[30:60]))
	for _, method := range []string{" --method fifo", " --method average"} {
		for _, name := range []string{"newest", "set", "late"} {
			if got, want := w.run("positions "+name+method), w.run("positions sorted"+method); got != want {
				t.Errorf("%s%s: %s, want %s", name, method, got, want)
			}
		}
	}
	want := w.run("positions sorted")
	if w.run("positions newest --order seq --save seq.json") == want {
		t.Error("--order seq changes nothing")
	}
	w.wantPiped("", "positions newest --opening seq.json", "!another order")
	w.wantPiped("", "bars newest --ticks 10", "!--reverse")
	if latest := w.run("latest newest --by taker_acct"); latest != w.run("latest newest --by taker_acct --order time") {
		t.Errorf("these are not the latest in time:\n%s", latest)
	}

	add("saved", reversed(rows[:150]))
	w.run("positions saved --save first.json")
	add("saved", reversed(rows[150:]))
	if got := w.run("positions saved --opening first.json --save second.json"); got != want {
		t.Errorf("continued: %s, want %s", got, want)
	}
	add("saved", []string{"1709562605,9,0,1,1\n"})
	w.run("positions saved --opening second.json")
	add("saved", rows[:1])
	if got, want := w.run("positions saved --opening second.json"), w.run("positions saved"); got != want {
		t.Errorf("after a late fill: %s, want %s", got, want)
	}
}

func TestPointBetweenSemicolons(t *testing.T) {
	w := newWorkspace(t)
	const text = "ts;taker_acct;side;qty;px\n1709562605;1;buy;%s;12.50\n"
	for i, c := range []struct{ qty, flags, want string }{
		{"1.000", "", "!--thousands ."},
		{"1000.000", "", ",1000,12.50"},
		{"1.000", "--decimal .", ",1,12.50"},
		{"1.000", "--delimiter ;", ",1,12.50"},
	} {
		for k, line := range []string{"append %s ", "import %s" + importSame} {
			name := fmt.Sprintf("s%d%d", i, k)
			w.run("create " + name + fillFields)
			if line = fmt.Sprintf(line, name) + c.flags; c.want[0] == '!' {
				w.wantPiped(fmt.Sprintf(text, c.qty), line, c.want)
				continue
			}
			w.wantPiped(fmt.Sprintf(text, c.qty), line, "")
			w.wantPiped("", "dump "+name, c.want)
		}
	}
	w.wantPiped(fmt.Sprintf(text, "1"), "import s01"+importSame+"--set px=1,5", "!cannot hold strings")
}

func TestSeparatorsApplyOnlyToTheFilesText(t *testing.T) {
	w := newWorkspace(t)
	const (
		rows = `{"ts":1709562605.5,"px":1.234,"qty":-2.500}` + "\n" + `{"ts":1709562606,"px":"1.234","qty":"-2,5"}` +
			"\n" + `{"ts":1709562607,"qty":"1.000"}`
		flags = " in.csv --preset jsonl --time-column ts --map px=px:3 --map qty=qty:1 --set fee=1.250 --signed-qty" +
			" --empty px=0.25 --decimal , --thousands ."
	)
	w.wantPiped(rows, "import s"+flags, "")
	w.wantPiped("", "dump s --columns px,qty,fee,side",
		"1.234,2.5,1.250,1\n1234.000,2.5,1.250,1\n0.250,1000.0,1.250,0\n")
}
