package cli

import (
	"io"
	"os"
	"strings"
	"testing"
	"time"
)

// wantShown requires some texts on a screen, wherever its lines break.
func wantShown(t *testing.T, screen string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(screen), " "), text) {
			t.Errorf("no %s in\n%s", text, screen)
		}
	}
}

func TestImportShowsAndTogglesWhatIsLeftOut(t *testing.T) {
	const plan = "Time,Symbol,Side,Qty,Price,Remark\n1791903600,OIL,Buy,10,70,\n1791903601,OIL,Dividend,10,1,\n" +
		"1791903602,OIL,Dividend,10,2,\n1791903603,,Deposit,,,\n"
	const orders = "Time,Symbol,Side,Qty,Price,Status\n1791903600,OIL,Buy,10,70,Filled\n" +
		"1791903601,OIL,Buy,5,71,Pending\n1791903602,OIL,Buy,4,72,Rejected\n1791903603,OIL,Buy,0,73,Filled\n"
	const fees = "Time,Symbol,Side,Qty,Price,Debit\n1791903600,OIL,Buy,10,70,-1.041234567\n"
	const list = `{"tags": [{"name": "x"}], "trades": [{"time": 1791903600, "symbol": "OIL", "side": "buy", "qty": 1,
		"price": 70}]}`
	for name, c := range map[string]struct{ file, lines, flags, shown, columns, stored string }{
		"groups":       {plan, "\n", "", `8) skip 2 with Side "Dividend" 1791903601 | OIL | Dividend`, "px", "70"},
		"split":        {plan + "1791903604,OIL,Split,10,,\n", "1\n\n", "", "without a price: they add", "qty", "10 10"},
		"empty column": {plan, "\n", "", "Remark (empty)", "px", "70"},
		"stored":       {plan, "8\n1\n1\n\n", "", `9) store 2 with Side "Dividend"`, "side,px", "0,70 0,1 0,2"},
		"and back":     {plan, "8\n1\n1\n9\n\n", "", "", "px", "70"},
		"and again":    {plan, "8\n1\n1\n9\n8\n\n", "", "", "px", "70 1 2"},
		"status":       {orders, "5\n8\n\n", "", "", "px", "70 71"},
		"two statuses": {orders, "5\n8\n8\n\n", "", "", "px", "70 71 72"},
		"given":        {orders, "5\n8\n8\n\n", "--skip Status=Pending", "", "px", "70 71"},
		"no quantity":  {orders, "5\n10\n\n", "", "cannot be stored", "px", "70"},
		"fine fee":     {fees, "6\n-6\n\n", "", "", "fee", "1.041234567"},
		"finer fee":    {strings.Replace(fees, "567", "567891", 1), "6\n-6\n1\n\n", "", "round them", "fee", "1.04123457"},
		"list":         {list, "\n", "", "tags[] name", "px", "70"},
		"purchases": {"Time,Symbol,Qty,Price,Remark\n1791903600,OIL,10,70,x\n", "2\n\n", "",
			"all are purchases unless the quantity is negative", "side", "0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			writeInput(t, "a.csv", c.file)
			code, screen := importTyping(t, c.lines+"q\n", c.flags, time.Hour)
			if code != 0 {
				t.Fatalf("exit code %d:\n%s", code, screen)
			}
			wantShown(t, screen, c.shown, "Press Enter to accept")
			prints(t, "dump s --columns "+c.columns, c.stored)
		})
	}
}

func TestImportThatWouldFailIsNotAccepted(t *testing.T) {
	t.Chdir(t.TempDir())
	writeInput(t, "a.csv", "Time,Symbol,Side,Qty,Price,Cost\n1791903600,OIL,Buy,10,70,1\n1791903601,OIL,Sell,10,71,1\n"+
		"1791903602,OIL,Sell,10,72,a lot\n")
	code, screen := importTyping(t, "6\n6\n\n", "", time.Hour)
	if _, err := os.Stat("s"); code == 0 || err == nil {
		t.Errorf("exit code %d, the stream: %v", code, err)
	}
	wantShown(t, screen, "the import would fail: a.csv: line 4", "Press Enter to stop", "--map fee=Cost")
	if code, screen := importTyping(t, "6\n6\n6\nnone\n\n", "", time.Hour); code != 0 {
		t.Errorf("after a correction, exit code %d:\n%s", code, screen)
	}
}

func TestImportAsksAgainAfterATimeout(t *testing.T) {
	t.Chdir(t.TempDir())
	const header = "Time,Symbol,Side,Qty,Price,Note\n"
	writeInput(t, "a.csv", header+"1791903600,OIL,Buy,10,70,x\n")
	importTyping(t, "", "", time.Millisecond)
	writeInput(t, "a.csv", header+"1791903601,OIL,Buy,10,71,y\n")
	succeeds(t, "import s a.csv") // a script confirms nothing
	_, screen := importTyping(t, "\n", "", time.Hour)
	wantShown(t, screen, "nobody has confirmed it", "Press Enter to accept")
	writeInput(t, "a.csv", header+"1791903602,OIL,Buy,10,72,z\n")
	if code, screen := importTyping(t, "q\n", "", time.Hour); code != 0 || screen != "" {
		t.Errorf("exit code %d:\n%s", code, screen)
	}
	prints(t, "dump s --columns px", "70 71 72")
}

func TestOnlyEnterIsConsent(t *testing.T) {
	t.Chdir(t.TempDir())
	writeInput(t, "a.csv", "Time,Symbol,Side,Qty,Price,Note\n1791903600,OIL,Buy,10,70,x\n")
	code, screen := importTyping(t, "\x1bq\nq\n", "", time.Hour)
	if _, err := os.Stat("s"); code == 0 || err == nil {
		t.Errorf("exit code %d, the stream: %v\n%s", code, err, screen)
	}
}

func TestPositionsAfterChangesAndContracts(t *testing.T) {
	t.Chdir(t.TempDir())
	writeInput(t, "a.csv", "Time,Symbol,Side,Qty,Price,Fee,Amount\n1791903600,A,Buy,100,40,0,4000\n"+
		"1791903601,A,Split,100,20,,\n1791903602,A,Sell,150,21,0,3150\n1791903603,B,Buy,1,5,0,5\n"+
		"1791903604,PUT,Buy,1,0.05,0.65,5.65\n")
	succeeds(t, "import s a.csv --change Side=Split:in")
	writeInput(t, "i.csv", "symbol,multiplier\nPUT,100\n*,1\n")
	for flags, rows := range map[string][]string{
		"":                    {",A,50,,,", "has no price", ",B,1,5,0,", ",PUT,1,,,", "100 times price times quantity"},
		"--instruments i.csv": {",A,50,,,", ",PUT,1,5"},
	} {
		code, out, _ := command(t, strings.Fields("positions s --format csv "+flags)...)
		wantShown(t, out, rows...)
		if code != 5 {
			t.Errorf("exit code %d", code)
		}
	}
}

func TestAppendDropsBlanksAroundNames(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --field sym:u32 --field account:char8 --field remark:u32 --strings sym,remark")
	writeInput(t, "a.jsonl", `{"ts": 1791903600, "sym": " A ", "account": "K  ", "remark": " x"}`)
	succeeds(t, "append s a.jsonl --learn sym,remark")
	if out, _ := succeeds(t, "dump s --columns sym,account,remark"); !strings.HasSuffix(out, "\nA,K,\" x\"\n") {
		t.Errorf("stored %q", out)
	}
}

func TestImportStoresNothingWhenItsInputEnds(t *testing.T) {
	t.Chdir(t.TempDir())
	writeInput(t, "a.csv", "Time,Symbol,Side,Qty,Price,Note\n1791903600,OIL,Buy,10,70,x\n")
	in, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	a := &app{in: in, out: newOutput(io.Discard), errs: io.Discard, inTerminal: true, errTerminal: true}
	code := a.run(t.Context(), []string{"import", "s", "a.csv"})
	if _, err := os.Stat("s"); code == 0 || err == nil {
		t.Errorf("exit code %d, the stream: %v", code, err)
	}
}
