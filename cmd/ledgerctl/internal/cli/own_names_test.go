package cli

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// typed runs a command whose arguments are separated by spaces, and after the first | only by that.
func (w workspace) typed(line string) (code int, out, errs string) {
	parts := strings.Split(line, "|")
	return command(w.T, append(strings.Fields(parts[0]), parts[1:]...)...)
}

// load creates a stream from fields such as px:i64:2, and from rows that begin with ts.
func (w workspace) load(name, fields, flags string, rows ...string) {
	w.Helper()
	header := "ts"
	for field := range strings.FieldsSeq(fields) {
		header += "," + strings.Split(field, ":")[0]
		flags += " --field " + field
	}
	w.run("create " + name + " --capacity 64 " + flags)
	w.write("rows.csv", []byte(header+"\n"+strings.Join(rows, "\n")+"\n"))
	learn := ""
	if _, list, ok := strings.Cut(flags, "--strings "); ok {
		learn = " --learn " + strings.Fields(list)[0]
	}
	w.run("append " + name + " rows.csv" + learn)
}

func TestRenamedFieldsGiveEqualResults(t *testing.T) {
	const fields = "PX:i64 QTY:i64 SYM:u16 ACCOUNT:u32 SIDE:u8 ORDER:u64 TRADE:u64 kind:u8 flags:u32"
	usual := [][]string{{"px", "price", "fill_price"}, {"qty", "size", "shares"}, {"sym", "ticker", "instrument"},
		{"account", "acct", "account_id"}, {"side", "direction", "buy_sell"}, {"order", "order_id", "oid"},
		{"trade", "trade_id", "fill_id"}}
	lines := []string{"candles @ --every 10s --by SYM", "bars @ --volume 20 --by SYM", "levels @ --sides --by SYM",
		"positions @", "positions @ --method average --order time", "positions @ --day 2026-10-13",
		"positions @ --where SYM=='S1' --to 20 --save @.json", "positions @ --where SYM=='S1' --opening @.json",
		"positions @ --opening held.csv --instruments worth.csv", "book @", "book @ --quotes", "lifecycle @ 3 --history",
		"orders @"}
	for seed := range uint64(longtest.Pick(1, 12, 100)) {
		w, random := newWorkspace(t), rand.New(rand.NewPCG(seed, 1))
		w.write("held.csv", []byte("account,symbol,quantity,cost\nA1,S1,5,500\nA1,NEW,1,8\n"))
		w.write("worth.csv", []byte("symbol,multiplier\nS0,1\nS1,50\nNEW,2\n"))
		var rows, standard, own, stated []string
		for i := range 40 {
			trade, flags := i/2+1, 0 // both symbols use each ID
			if i%10 == 9 {
				trade, flags = trade-1, 512
			}
			rows = append(rows, fmt.Sprintf("2026-10-%dT10:00:%02dZ,%d,%d,S%d,A%d,%d,%d,%d,%d,%d", 12+i/20, i,
				10+random.IntN(5), 1+random.IntN(9), i%2, random.IntN(2), random.IntN(2), 1+i%16, trade, 1+i/30*11, flags))
		}
		for _, names := range usual {
			name := names[1+random.IntN(2)]
			if random.IntN(3) == 0 {
				name = "my_" + name
				stated = append(stated, " --role "+names[0]+"="+name)
			}
			mark := strings.ToUpper(names[0])
			standard, own = append(standard, mark, names[0]), append(own, mark, name)
		}
		asStandard := strings.NewReplacer(append(standard, "@", "a")...).Replace
		asOwn := strings.NewReplacer(append(own, "@", "b")...).Replace
		for _, as := range []func(string) string{asStandard, asOwn} {
			w.load(as("@"), as(fields), as("--strings SYM,ACCOUNT --values SIDE:{0=buy,1=sell} --holds fills"), rows...)
		}
		for _, line := range lines {
			line += " --amendments apply --partial"
			want, got := w.run(asStandard(line)), w.run(asOwn(line)+strings.Join(stated, ""))
			if strings.Contains(line, "--by") { // a key is named as it was given
				want = strings.Replace(want, "sym", asOwn("SYM"), 1)
			}
			if got != want || !strings.Contains(want, " ") {
				t.Errorf("seed %d: %s %s:\n got %s\nwant %s", seed, asOwn(line), stated, got, want)
			}
		}
	}
}

func TestRolesAreAskedFor(t *testing.T) {
	w := newWorkspace(t)
	w.load("s", "price:i64 fill_price:i64 size:i64 ticker:u16 product:u16 side:u8", "--values side:{0=buy,1=sell}",
		"1s,1,10,5,1,1,0", "2s,1,12,2,1,2,1")
	for _, line := range []string{"positions s", "candles s --every 1d", "bars s --ticks 1", "levels s", "book s",
		"lifecycle s 1"} {
		w.exits(2, "the price may be the field price or fill_price", line)
		w.exits(2, `no field "paid"`, line+" --role price=paid")
	}
	w.exits(2, "ticker or product", "positions s --role price=fill_price")
	w.exits(2, "name different fields", "levels s --role price=fill_price --price price")
	w.exits(0, "\n0,1,3,30,4,5,2,2\n", "positions s --role price=fill_price --role symbol=ticker")
	w.run("alter s --drop price --drop fill_price")
	w.exits(2, "--role price=FIELD", "positions s")
}

func TestOneAccountRolls(t *testing.T) {
	w := newWorkspace(t)
	w.load("s", "px:i64 qty:i64 symbol:u16 direction:i8", "--strings symbol",
		"2026-10-13T11:00:00Z,13,-2,A,-1", "2026-10-12T10:00:00Z,10,5,A,1", "2026-10-13T10:00:00Z,99,-1,B,-1")
	const tuesday = "\n0,A,3,30,6,0,2,1\n0,B,-1,-99,0,0,1,1\n"
	w.save("lots.csv", "positions s --day 2026-10-12 --lots --save day.json")
	w.write("held.csv", []byte("symbol,quantity,cost\nA,5,50\n"))
	for _, opening := range []string{"lots.csv", "day.json"} {
		w.exits(0, tuesday, "positions s --day 2026-10-13 --opening "+opening)
	}
	w.exits(exitIncomplete, "record 1 is from before the period", "positions s --day 2026-10-13 --opening held.csv")
	w.run("positions s --role symbol= --save netted.json") // as release 7 has saved it
	w.exits(1, "--role symbol= takes", "positions s --opening netted.json")
	w.run("positions s --opening netted.json --role symbol=")
	w.exits(1, "fills count differently", "positions s --opening netted.json --role symbol=symbol")
}

func TestUnlikeThingsAreNotMixed(t *testing.T) {
	w := newWorkspace(t)
	w.load("s", "price:i64 size:i64 ticker:u16 name:u16 desk:u8", "--strings ticker,name",
		"1s,10,5,A,a,1", "2s,99,1,B,b,1", "3s,98,-1,B,b,2")
	w.load("nameless", "px:i64 qty:i64 name:u16 side:u8", "--strings name --values side:{0=buy,1=sell}",
		"1s,10,5,a,0", "2s,99,5,b,1")
	w.load("ids", "px:i64 qty:i64 symbol:char8 side:u8", "--values side:{0=buy,1=sell}",
		"1s,10,5,a,0", "2s,99,5,b,1")
	for _, line := range []string{"candles s --every 1d", "bars s --ticks 2", "levels s --by desk",
		"query s -s max(price)-min(price)"} {
		w.exits(0, "ticker,", line)
	}
	w.exits(0, "B,98.5", "query s -s vwap(price,size) --by ticker")
	w.exits(0, "ts,symbol,", "candles ids --every 1d")
	w.exits(exitUsage, "--role symbol=name", "positions nameless --role account=")
	w.exits(exitUsage, "a different symbol", "positions ids")
	w.wantNotes(map[string]string{
		"positions nameless --role symbol=,account=":   "",
		"positions nameless --where name=='a'":         "",
		"query s -s vwap(price,size) --by name,desk":   "",
		"query s -s vwap(price,abs(size)) --by ticker": "",
		"query s -s sum(size),notional(price,size)":    "",
		"candles s --every 1d --where ticker=='A'":     "",
	})
}

// wantNotes requires each command to succeed with a note that contains a text, or silently if that is empty.
func (w workspace) wantNotes(notes map[string]string) {
	w.Helper()
	for line, want := range notes {
		code, _, errs := w.typed(line)
		if code != 0 || !strings.Contains(errs, want) || (want == "") != (errs == "") {
			w.Errorf("%s: exit code %d and %q, want %q", line, code, errs, want)
		}
	}
}
