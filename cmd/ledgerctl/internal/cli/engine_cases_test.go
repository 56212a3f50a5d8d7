package cli

import (
	"slices"
	"strings"
	"testing"
)

// A smallEngine has the streams R, with requests, and W, with an engine's output. Times are seconds.
type smallEngine struct{ t *testing.T }

func newSmallEngine(t *testing.T) smallEngine {
	t.Chdir(t.TempDir())
	const common = " --durability os --capacity 64 --field sym:u32 --field side:u8 --field kind:u8 --field px:i64 " +
		"--field qty:i64"
	succeeds(t, "create R --field order:u64 --field account:u32 --field tif:u32 --strings account,tif"+common)
	succeeds(t, "create W --field taker_order:u64 --field maker_order:u64"+common)
	return smallEngine{t}
}

// store appends records that begin with the name of their stream, such as W2,1,0,7,buy,reject,0,0.
func (e smallEngine) store(records string) {
	e.t.Helper()
	for record := range strings.FieldsSeq(records) {
		line := "2026-10-12T14:30:0" + record[1:2] + "Z" + record[2:]
		if record[0] == 'R' {
			appendText(e.t, "R --learn account,tif", "ts,order,account,sym,side,kind,px,qty,tif "+line)
		} else {
			appendText(e.t, "W", "ts,taker_order,maker_order,sym,side,kind,px,qty "+line)
		}
	}
}

func (e smallEngine) hasLevels(line string, want ...string) {
	e.t.Helper()
	if got := printedLevels(e.t, line); !slices.Equal(got, want) {
		e.t.Errorf("%s: got %q, want %q", line, got, want)
	}
}

// withholds expects an incomplete result with a note.
func (e smallEngine) withholds(line, note string) {
	e.t.Helper()
	if code, out, errs := command(e.t, strings.Fields(line)...); code == exitOK || !strings.Contains(out, note) {
		e.t.Errorf("%s: exit code %d, %s%s; want the note %q", line, code, out, errs, note)
	}
}

func TestEngineOpeningBetweenRequestAndDecision(t *testing.T) {
	const entry, cancel = "R1,1,a,7,buy,limit,9,5,gtc ", "R2,1,a,7,buy,cancel,0,0,gtc "
	const refusal, again = "W2,1,0,7,buy,reject,0,0 ", "R3,1,a,7,buy,limit,8,7,gtc"
	for name, c := range map[string]struct{ before, after, want string }{
		"rejected, and the ID again":  {entry + "W1,1,0,7,buy,reject,0,0", again, "7 BUY 8 7 1"},
		"cancelled, and the ID again": {entry + "W1,1,0,7,buy,cancel,0,0", again, "7 BUY 8 7 1"},
		"expired, and the ID again":   {entry + "W2,1,0,7,buy,expire,0,0", again, "7 BUY 8 7 1"},
		"a late rejection":            {entry + cancel, refusal, "7 BUY 9 5 1"},
		"a late request":              {entry + refusal, cancel, "7 BUY 9 5 1"},
		"a late rejection after a fill": {entry + "R1,2,b,7,sell,limit,9,2,ioc W1,2,1,7,sell,execute,9,2 " + cancel,
			refusal, "7 BUY 9 3 1"},
		"a late rejection of a duplicate": {entry + "R2,1,a,7,buy,limit,8,7,ioc", refusal, "7 BUY 9 5 1"},
	} {
		t.Run(name, func(t *testing.T) {
			e := newSmallEngine(t)
			e.store(c.before)
			command(t, "book", "R", "W", "--save", "first.json")
			command(t, "book", "R", "W", "--opening", "first.json", "--save", "second.json")
			e.store(c.after)
			for _, opening := range []string{"", " --opening first.json", " --opening second.json"} {
				e.hasLevels("book R W"+opening, c.want)
			}
		})
	}
}

func TestEngineOpeningHidesItsClosedOrders(t *testing.T) {
	e := newSmallEngine(t)
	e.store("R1,1,a,7,buy,limit,9,5,gtc R2,1,a,7,buy,cancel,0,0,gtc")
	succeeds(t, "orders R W --save s.json")
	if got := cellsWithoutNotes(t, "orders R W --opening s.json", "order"); got != nil {
		t.Errorf("got the orders %q", got)
	}
}

func TestEngineKindNewObeysTheTimeInForce(t *testing.T) {
	e := newSmallEngine(t)
	e.store("R1,1,a,7,sell,new,11,130,ioc R2,2,a,7,sell,new,12,5,gtc R3,3,a,7,sell,limit,13,5,fok " +
		"R3,3,a,7,sell,new,13,5,fok")
	e.hasLevels("book R W", "7 SELL 12 5 1")
	want := []string{"1 cancelled", "2 open", "3 cancelled"}
	if got := cellsWithoutNotes(t, "orders R W", "order status"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEngineRejectionAfterAReplacementInOneStream(t *testing.T) {
	e := newSmallEngine(t)
	e.store("R1,1,a,7,buy,limit,10,100,gtc R2,1,a,7,buy,replace,9,60,gtc")
	e.store("R3,1,a,7,buy,reject,9,60,gtc")
	e.withholds("book R", "the book may lack 1 order")
	e.withholds("book R --records requests", "the book is in doubt")
	e.withholds("orders R --open", "unclear event")
}

func TestEngineLifecycleOfAnUnknownAccount(t *testing.T) {
	e := newSmallEngine(t)
	e.store("R1,11,a,7,buy,limit,9,5,gtc R2,12,b,7,sell,limit,9,2,gtc W2,12,11,7,sell,execute,9,2")
	for account, want := range map[string]bool{"a": true, "b": false, "nobody": false} {
		code, out, errs := command(t, "lifecycle", "R", "W", "11", "--where", `account=="`+account+`"`)
		if code != exitOK || strings.Contains(out, "2026") != want {
			t.Errorf("%s: exit code %d, %s%s", account, code, out, errs)
		}
	}
}

func TestEngineIsSavedAtATime(t *testing.T) {
	newSmallEngine(t).store("R1,1,a,7,buy,limit,9,5,gtc R2,2,b,7,sell,ioc,9,2,gtc W2,2,1,7,sell,execute,9,2")
	for _, query := range []string{"book", "orders"} {
		wantRefusal(t, "use --until, not --to", query, "R", "W", "--to=1", "--save", "s.json")
		succeeds(t, query+" R W --until 2026-10-12T14:30:02Z --save s.json")
		hasRows(t, "orders R W --open --opening s.json --until 2026-10-12T14:30:02Z", "order open", "1 5")
		hasRows(t, "orders R W --open --opening s.json", "order open", "1 3")
	}
}

func TestEngineCancelWithoutANumericSymbol(t *testing.T) {
	e := newSmallEngine(t)
	e.store("R1,1,a,7,buy,limit,10,100,gtc R2,1,a,0,buy,cancel,0,0,gtc W3,9,0,7,buy,reject,0,0 " +
		"R4,2,a,7,buy,limit,9,1,gtc")
	for _, more := range []string{"--save s.json", "--opening s.json", "--where sym==7"} {
		e.withholds("book R W "+more, "the book may lack 1 order")
	}
}

func TestEngineOrderWithoutAPriceIsNotMissing(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create E --durability os --capacity 64 --field order:u64 --field sym:u32 --field side:u8 "+
		"--field kind:u8 --field px:i64 --field qty:i64 --null px=-1")
	appendText(t, "E", "ts,order,sym,side,kind,px,qty 2026-10-12T14:30:01Z,1,7,buy,limit,9,5 "+
		"2026-10-12T14:30:02Z,2,7,buy,limit,,5 2026-10-12T14:30:03Z,2,7,buy,execute,10,2")
	smallEngine{t}.hasLevels("book E", "7 BUY 9 5 1")
}
