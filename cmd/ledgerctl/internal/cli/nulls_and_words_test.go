package cli

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/stream"
)

// fillStream appends rows, each a minute after the other, and returns the notes.
func fillStream(t *testing.T, dir, header string, rows ...string) (notes string) {
	t.Helper()
	text := "ts," + header + "\n"
	for i, row := range rows {
		text += "2026-10-12T10:0" + string(rune('0'+i)) + ":00Z," + row + "\n"
	}
	writeInput(t, "rows.csv", text)
	_, notes = succeeds(t, "append "+dir+" rows.csv")
	return notes
}

// wantNote requires a command line to succeed with a note, or without any if want is empty.
func wantNote(t *testing.T, line, want string) {
	t.Helper()
	if _, got := succeeds(t, line); !strings.Contains(got, want) || (want == "" && got != "") {
		t.Errorf("%s: the notes are %q, want %q", line, got, want)
	}
}

const tradeFields = " --durability os --field px:i64:2 --field qty:i64 "

func TestEqualityWithTheNumberOfANull(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s"+tradeFields+"--null px=-1")
	fillStream(t, "s", "px,qty", ",1", "5,2", "20,4")
	for where, want := range map[string]string{"px==-1": "1", "px!=-1": "6", "px<=-1": "0", "px!=5": "4", "px<10": "2",
		"!(px>10)": "2", "!(px!=-1)": "1"} {
		prints(t, "query s -s sum(qty) --where "+where, want)
	}
	prints(t, "query s -s sum(qty) --by px --having px==-1", ",1")
	prints(t, "query s -s sum(qty) --by px --having px!=5", "20.00,4")
}

func TestTombstonesObeyTheMeanings(t *testing.T) {
	t.Chdir(t.TempDir())
	const fields = "--durability os --capacity 2 --field id:u8 --field leaves:i32 --field status:u8 --compact-by id " +
		"--tombstone-lifetime 1ns --null leaves=min --values status:{1=open,2=filled,5=filled} --tombstone"
	create := func(dir, filter string) []string { return append(strings.Fields("create "+dir+" "+fields), filter) }
	for filter, want := range map[string]string{
		"leaves <= 0": "1 3 4", "leaves != 7": "1 3 4", "leaves is null": "2 3 4", "leaves is not null": "1",
		"status == filled": "1 4", "status != 'filled' && leaves > 0": "1 2 3", "status in [open] || id == 2": "3",
	} {
		t.Chdir(t.TempDir())
		if code, _, errs := command(t, create("s", filter)...); code != exitOK {
			t.Fatalf("%s: %s", filter, errs)
		}
		fillStream(t, "s", "id,leaves,status", "1,,1", "2,0,2", "3,7,5", "4,7,1", "9,1,1", "9,1,1", "9,1,1", "9,1,1")
		succeeds(t, "migrate s wider --change leaves:i64:1")
		for _, dir := range []string{"s", "wider"} {
			succeeds(t, "compact "+dir)
			succeeds(t, "compact "+dir)
			prints(t, "dump "+dir+" --columns id --where id<9", want)
		}
	}
	wantRefusal(t, "has no null", create("a", "id is null")...)
	wantRefusal(t, "cannot use strings", create("b", "status == expired")...)
	wantRefusal(t, "cannot use the strings", append(create("c", "status == filled"), "--strings", "status")...)
}

// The base file calls the record its oldest tombstone, so a pass is due that then deletes nothing.
func TestLaterNullSavesARecordFromCompaction(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --durability os --capacity 2 --field id:u8 --field leaves:i32 --compact-by id "+
		"--tombstone leaves<=0")
	fillStream(t, "s", "id,leaves", "1,-1", "2,1", "2,1", "2,1", "2,1", "2,1")
	succeeds(t, "compact s")
	succeeds(t, "alter s --null leaves=-1")
	s, err := stream.Open("s", stream.OpenOptions{Now: func() time.Time { return time.Now().Add(48 * time.Hour) }})
	if err != nil {
		t.Fatal(err)
	}
	report, err := s.Compact(t.Context())
	if err = errors.Join(err, s.Close()); err != nil || report.Base.Purge != 1 {
		t.Errorf("the new base file must have another name: %+v, %v", report, err)
	}
	succeeds(t, "verify s")
	prints(t, "dump s --columns seq,leaves --where id==1", "0,")
}

func TestAbsentValuesStayAbsent(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s"+tradeFields)
	fillStream(t, "s", "px,qty", "1,1")
	succeeds(t, "alter s --add fee:i32:2=-21474836.48 --null fee=min")
	writeInput(t, "a.csv", "ts,px,qty,fee\n2026-10-12T11:00:00Z,1,1,\n2026-10-12T11:00:01Z,1,1,0.5\n")
	succeeds(t, "import s a.csv")
	succeeds(t, "alter s --change fee:i64:2 --null fee=min")
	succeeds(t, "migrate s finer --change fee:i64:4")
	succeeds(t, "migrate finer finest --change fee:i64:6")
	for dir, want := range map[string]string{"s": "0.50", "finer": "0.5000", "finest": "0.500000"} {
		prints(t, "dump "+dir+" --columns seq,fee", "0, 1, 2,"+want)
	}
	wantNote(t, "alter s --null fee=0", "earlier null of fee now count with the number -21474836.48")

	succeeds(t, "create clash"+tradeFields+"--null px=min")
	fillStream(t, "clash", "px,qty", "-1.28,1")
	wantRefusal(t, "the new field's null", "migrate", "clash", "narrow", "--change", "px:i8:2")
}

func TestNullDoesNotChangeTheDefaultOfAnAddedField(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s"+tradeFields)
	fillStream(t, "s", "px,qty", "1,1")
	wantNote(t, "alter s --add fee:i32:2 --null fee=min", "the earlier records have 0 in fee")
	prints(t, "dump s --columns seq,fee", "0,0.00")
}

func TestNullsAreNeverPrinted(t *testing.T) {
	t.Chdir(t.TempDir())
	const fields = tradeFields + "--field order:u8 --field account:i8 --field side:u8 --field kind:u8 "
	succeeds(t, "create a"+fields+"--null px=min,account=-1")
	succeeds(t, "create b"+fields+"--null px=-1")
	fillStream(t, "a", "order,account,side,px,qty,kind", "1,0,buy,10,1,1", "2,,buy,,1,1", "3,0,buy,,1,1")
	fillStream(t, "b", "order,account,side,px,qty,kind", "1,1,buy,10,1,12", "2,1,buy,,1,12", "3,1,buy,7,1,12",
		"4,1,buy,,1,12")
	if _, out, _ := command(t, "reconcile", "a", "b", "--key", "order", "--compare", "px"); !strings.Contains(out,
		"right_value\ndiffers,3,2,2,px,,7.00\nextra,") {
		t.Errorf("reconcile prints %s", out)
	}
	prints(t, "book a", "1,1,1,10.00,,,")
	for where, want := range map[string]string{"account==0&&px>0": "\n1,,0,", "account==-1": "\n2,,,"} {
		out, _ := succeeds(t, "orders a --partial --where "+where)
		if !strings.Contains(out, want) || strings.Count(out, "\n") != 2 {
			t.Errorf("orders where %s: %s", where, out)
		}
	}
	fillStream(t, "a", "order,account,side,px,qty,kind", "1,0,buy,,5,replace")
	prints(t, "book a", "1,1,5,10.00,,,")
	if out, _ := succeeds(t, "positions b --marks-stream b --partial"); !strings.Contains(out, "2026-10-12T10:02:00") {
		t.Errorf("the mark has the time of a record without a price: %s", out)
	}
}

func TestTailFollowsAnAlter(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s"+tradeFields)
	fillStream(t, "s", "px,qty", "1,1")
	var out, errs sharedBuffer
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan int)
	go func() {
		ended <- (&app{out: newOutput(&out), errs: &errs}).run(ctx, strings.Fields("tail s -f --columns px,qty"))
	}()
	poll.Until(t, "the first record", func() bool { return strings.Contains(out.String(), "1.00,1") })
	succeeds(t, "alter s --null px=-1")
	fillStream(t, "s", "px,qty", ",2")
	poll.Until(t, "the second record", func() bool { return strings.Contains(out.String(), ",2\n") })
	if !strings.Contains(out.String(), "\n,2\n") {
		t.Errorf("the first record after the alter shows its null:\n%s", out.String())
	}
	cancel()
	<-ended
}

func TestWordsOfACharSide(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s"+tradeFields+"--field side:char16")
	fillStream(t, "s", "px,qty,side", "1,1,BUY", "1,2,SHORT", "1,4,Sell Short", "1,8,SELL_TO_OPEN", "1,16,cover")
	prints(t, "query s -s sum(qty) --where side==sell", "14")
	wantNote(t, "query s --where side==sell", "")
	fillStream(t, "s", "px,qty,side", "1,32,VERKAUF")
	isMisuse(t, "query s --where side==sell", `"VERKAUF", which has no word`)
	isMisuse(t, "dump s --where side==sell", `"VERKAUF", which has no word`)
	wantNote(t, "query s --where side==sell&&qty<32", "")
}

func TestFilterOnAStoredSideKeepsItsRow(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s"+tradeFields+"--field way:i8 --values way:{7=buy,8=sell,9=sell}")
	fillStream(t, "s", "px,qty,way", "1,1,7", "1,2,8", "1,4,9")
	for filter, want := range map[string]string{"--where way==9": "9,4", "--having way==9": "9,4",
		"--where way!=8": "7,1 9,4", "--where way==sell": "8,2 9,4", "--having way==sell": "8,2 9,4"} {
		prints(t, "query s -s sum(qty) --by way "+filter, want)
	}
}

func TestValueThatTheStatementLacks(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s"+tradeFields+"--field side:u8")
	if notes := fillStream(t, "s", "px,qty,side", "1,1,sell", "1,1,buy"); notes != "" {
		t.Errorf("stated values get the note %s", notes)
	}
	notes := fillStream(t, "s", "px,qty,side", "1,1,2", "1,1,2")
	if strings.Count(notes, `no word for the side "2"`) != 1 {
		t.Errorf("FIX's sale gets the notes %q", notes)
	}
	for _, flags := range []string{"--where side==buy", "-s sum(if(side==sell,qty,0))"} {
		isMisuse(t, "query s "+flags, `the side "2", which has no word`)
	}
	hasRows(t, "query s --by side", "side count", "0 1", "1 1", "2 2")
}

func TestCodesOfTwoStreams(t *testing.T) {
	t.Chdir(t.TempDir())
	for dir, values := range map[string]string{"a": "u8 --values side:{1=buy,2=sell}", "b": "u8",
		"c": "char8 --values side:{A=buy,B=sell}", "d": "char8"} {
		succeeds(t, "create "+dir+tradeFields+"--field side:"+values)
		fillStream(t, dir, "px,qty,side", "1,100,buy", "1,30,sell")
	}
	prints(t, "query a --asof q=b --on side -s sum(q.qty) --where side==sell", "30")
	for _, line := range []string{"query a --asof q=b --where side==q.side", "query c --asof q=d --on side",
		"reconcile c d --key qty"} {
		wantRefusal(t, "their values mean different things", strings.Fields(line)...)
	}
}

func TestFilterKeepsTheGuardOfStates(t *testing.T) {
	t.Chdir(t.TempDir())
	const fields, header = tradeFields + "--field order:u8 --field side:u8 --field filled:i64 --field status:u8 ",
		"order,side,px,qty,filled,status"
	succeeds(t, "create stated"+fields+"--values status:{1=open,2=filled,3=cancelled}")
	succeeds(t, "create plain"+fields+"--strings status")
	for _, dir := range []string{"stated", "plain"} {
		writeInput(t, "a.csv", "ts,"+header+"\n2026-10-12,1,buy,1,100,0,open\n2026-10-12,1,buy,1,100,1,open\n"+
			"2026-10-12,1,buy,1,100,100,filled\n2026-10-12,2,buy,1,7,0,cancelled\n")
		succeeds(t, "append "+dir+" a.csv"+map[string]string{"plain": " --learn status"}[dir])
		for _, where := range []string{"status!=cancelled", "filled>=0", "status==filled||qty>0"} {
			wantRefusal(t, "holds the states of orders", "positions", dir, "--where", where)
		}
		failsWith(t, "positions "+dir+" --where status==filled", "omits the states of partly filled orders")
		failsWith(t, "positions "+dir+" --where status==open||status==filled", "holds the states of orders")
		failsWith(t, "query "+dir+" -s sum(qty) --where status!=cancelled", "orders")
	}
	succeeds(t, "create events"+tradeFields+"--field side:u8 --field kind:u8 --values kind:{1=limit,2=execute,3=cancel}")
	fillStream(t, "events", "side,px,qty,kind", "buy,1,100,1", "buy,1,40,2", "buy,1,60,3")
	prints(t, "positions events --where kind!=cancel", "0,40,40.00,0.00,40,0,1")
	prints(t, "positions events --where kind==limit", "0,100,100.00,0.00,100,0,1")
}

func TestUnknownStatusesAreRefusedUntilDeclared(t *testing.T) {
	for _, c := range []struct{ field, first, second string }{
		{"status:u8", "settled", "pending"}, {"state:char8", "NY", "CA"}, {"status:u8", "open", "filled"},
		{"state:char8", "N", "F"},
	} {
		t.Chdir(t.TempDir())
		name, _, _ := strings.Cut(c.field, ":")
		learn := map[bool]string{true: " --learn " + name}[strings.HasSuffix(c.field, "u8")]
		succeeds(t, "create s"+tradeFields+"--field order:u8 --field side:u8 --field "+c.field)
		writeInput(t, "a.csv", "ts,order,side,px,qty,"+name+"\n2026-10-12,1,buy,1,1,"+c.first+
			"\n2026-10-12,2,buy,1,2,"+c.second+"\n")
		succeeds(t, "append s a.csv"+learn)
		for _, line := range []string{"positions s", "query s -s sum(qty)"} {
			failsWith(t, line, "may be no fill")
		}
		succeeds(t, "alter s --holds fills")
		prints(t, "positions s", "0,3,3.00,0.00,3,0,2")
	}
}

func TestRoleFollowsARenamedField(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s"+tradeFields+"--field account_id:u8 --field side:u8")
	fillStream(t, "s", "account_id,side,px,qty", "1,buy,1,5", "2,sell,1,5")
	want, _ := succeeds(t, "positions s")
	succeeds(t, "migrate s migrated --rename account_id=desk")
	succeeds(t, "alter s --rename account_id=desk")
	succeeds(t, "create like --like s --durability os")
	fillStream(t, "like", "desk,side,px,qty", "1,buy,1,5", "2,sell,1,5")
	succeeds(t, "export s -o s.parquet")
	succeeds(t, "import exported s.parquet --durability os")
	for _, dir := range []string{"s", "migrated", "like", "exported"} {
		if got, _ := succeeds(t, "positions "+dir); got != want {
			t.Errorf("%s has the positions\n%s\nwant\n%s", dir, got, want)
		}
	}
}

func TestRoleGoesToAFieldThatIsRenamedToAUsualName(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --durability os --field px:i64 --field size:i32 --field amount:i32 --field side:u8")
	fillStream(t, "s", "side,px,size,amount", "buy,1,5,7")
	succeeds(t, "alter s --rename size=shown --rename amount=quantity")
	if got, _ := succeeds(t, "positions s"); !strings.Contains(got, "\n0,7,7,") {
		t.Errorf("the position is not that of the field quantity:\n%s", got)
	}
}

func TestRetiredKeyDoesNotMergeInSilence(t *testing.T) {
	for field, role := range map[string]string{"account_id": "account", "ticker": "symbol"} {
		t.Chdir(t.TempDir())
		succeeds(t, "create s"+tradeFields+"--field account_id:u8 --field ticker:u8 --field side:u8")
		fillStream(t, "s", "account_id,ticker,side,px,qty", "1,1,buy,1,5", "2,2,sell,1,5")
		want, _ := succeeds(t, "positions s")
		succeeds(t, "alter s --drop "+field)
		isMisuse(t, "positions s", field+" was retired, so all records would count as one "+role)
		wantNote(t, "positions s --role "+role+"=", "")
		if role == "symbol" {
			isMisuse(t, "candles s --every 1h", "ticker was retired")
		}
		if got, _ := succeeds(t, "positions s --schema-version 1"); got != want {
			t.Errorf("without %s, version 1 has the positions\n%s\nwant\n%s", field, got, want)
		}
		succeeds(t, "alter s --role "+role+"=")
		wantNote(t, "positions s", "")
	}
}

func TestEmptySideOfAQuote(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --shape quote --durability os")
	writeInput(t, "a.csv", "ts,bid_px,bid_qty,ask_px,ask_qty\n2026-10-12,10,1,10.02,1\n2026-10-12,0,0,10.02,1\n")
	succeeds(t, "append s a.csv --defaults")
	const spread = "query s -s avg(ask_px-bid_px)"
	hasRows(t, spread, "avg(ask_px-bid_px)", "0.02")
	hasRows(t, "query s --asof q=s --on sym -s count(q.bid_px)", "count(q.bid_px)", "0")
	for _, line := range []string{spread + " --null bid_px=0", spread + " --where bid_px>0", "query s -s avg(ask_px)"} {
		wantNote(t, line, "")
	}
}

func TestPlainTableLearnsItsOwnSides(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --durability os --field side:u32 --field amount:i64")
	writeInput(t, "a.csv", "ts,side,amount\n2026-10-12,debit,1\n2026-10-12,sell,2\n")
	succeeds(t, "append s a.csv --learn side")
	prints(t, "query s -s sum(amount) --by side", "debit,1 sell,2")
}
