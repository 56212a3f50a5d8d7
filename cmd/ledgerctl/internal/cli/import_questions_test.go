package cli

import (
	"io"
	"os"
	"strings"
	"testing"
	"time"
)

// importTyping imports a.csv into s for a user who types some lines, and then nothing more.
func importTyping(t *testing.T, lines, flags string, patience time.Duration) (code int, screen string) {
	t.Helper()
	in, keys, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	defer keys.Close()
	if _, err := keys.WriteString(strings.ReplaceAll(lines, "\n", "\r")); err != nil {
		t.Fatal(err)
	}
	var said sharedBuffer
	a := &app{in: in, out: newOutput(io.Discard), errs: &said, inTerminal: true, errTerminal: true, patience: patience}
	code = a.run(t.Context(), strings.Fields("import s a.csv --durability os "+flags))
	return code, said.String()
}

func TestImportAsksOnATerminal(t *testing.T) {
	const unclear = "Date,Symbol,Side,Qty,Price A,Price B\n" +
		"02/03/2026 10:00,ACME,XQ,3,10.5,10.4\n04/03/2026 10:00,ACME,YQ,2,11.5,11.4\n"
	const futures = "Time,Symbol,Grade,Side,Qty,Price,Debit,Venue\n" +
		"1791903600,OIL,sour,Buy,10,70,-1.5,NYM\n1791903601,OIL,sweet,Sell,10,72,-1.6,TEST\n"
	const plain = "Time,Symbol,Side,Qty,Price\n1791903600,OIL,Buy,10,70\n"
	const asked = "Press Enter to accept"
	for name, c := range map[string]struct{ file, lines, flags, shown, columns, stored string }{
		"questions": {file: unclear, lines: "9\n6\n1\n2\n1\nNowhere\nAsia/Tokyo\n\n", shown: "is 2 March 2026",
			columns: "ts,side,px", stored: "2026-03-02T01:00:00.000000000Z,0,10.4 2026-03-04T01:00:00.000000000Z,1,11.4"},
		"no answer":       {file: unclear, lines: "6\n\n", shown: "px=Price B"},
		"nobody answers":  {file: unclear, shown: "nothing of a.csv was stored"},
		"accepted":        {file: futures, lines: "\n", shown: "sour | sweet", columns: "sym", stored: "OIL OIL"},
		"nobody confirms": {file: futures, shown: "columns that are not kept:", columns: "sym", stored: "OIL OIL"},
		"stopped":         {file: futures, lines: "q\n", shown: asked},
		"contract": {file: futures, lines: "2\n2 3\n\n", shown: "OIL sweet", columns: "sym",
			stored: "OIL sour OIL sweet"},
		"months": {file: strings.NewReplacer("sour", "JUN27", "sweet", "SEP27").Replace(futures), lines: "1\n\n",
			shown: "keep them apart", columns: "sym", stored: "OIL JUN27 OIL SEP27"},
		"negative fee": {file: strings.Replace(futures, "Debit", "Commission", 1), lines: "1\n\n",
			shown: "would be left out", columns: "fee", stored: "1.50000000 1.60000000"},
		"kinds": {file: strings.Replace(futures, "Grade", "Type", 1), lines: "2\n\n", shown: "and store the others",
			columns: "px", stored: "72"},
		"constant": {file: futures, lines: "2\nCL\n\n", shown: "--symbol CL", columns: "sym", stored: "CL CL"},
		"fee":      {file: futures, lines: "6\n-7\n\n", columns: "fee", stored: "1.50000000 1.60000000"},
		"sides":    {file: futures, lines: "3\n4\n2\n\n", columns: "side", stored: "1 0"},
		"swapped":  {file: futures, lines: "4\n6\n5\n5\n\n", columns: "qty,px", stored: "70,10 72,10"},
		"rows":     {file: futures, lines: "7\n8\n2\n\n", shown: "Venue=TEST", columns: "px", stored: "70"},
		"quiet":    {file: futures, lines: "q\n", flags: "-q", columns: "px", stored: "70 72"},
		"mapped":   {file: futures, lines: "q\n", flags: "--map px=Price", columns: "px", stored: "70 72"},
		"all used": {file: plain, lines: "q\n", shown: "first purchase", columns: "px", stored: "70"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			writeInput(t, "a.csv", c.file)
			patience := time.Hour
			if c.lines == "" {
				patience = time.Millisecond
			}
			code, screen := importTyping(t, c.lines, c.flags, patience)
			_, err := os.Stat("s")
			if isStored := c.stored != ""; isStored != (code == 0) || isStored != (err == nil) {
				t.Fatalf("exit code %d, the stream: %v\n%s", code, err, screen)
			}
			if !strings.Contains(screen, c.shown) {
				t.Errorf("no %s in\n%s", c.shown, screen)
			}
			if c.stored != "" {
				prints(t, "dump s --columns "+c.columns, c.stored)
			}
		})
	}
}

func TestImportConfirmsAHeaderOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	const header = "Time,Symbol,Side,Qty,Price,Debit,Note\n"
	writeInput(t, "a.csv", header+"1791903600,OIL,Buy,10,70,-1.5,x\n")
	importTyping(t, "6\n-6\n\n", "", time.Hour)
	writeInput(t, "a.csv", header+"1791903700,OIL,Sell,10,71,-2.5,y\n")
	if code, screen := importTyping(t, "q\n", "", time.Hour); code != 0 || screen != "" {
		t.Errorf("exit code %d:\n%s", code, screen)
	}
	prints(t, "dump s --columns fee", "1.50000000 2.50000000")
}

func TestImportShowsStatedSides(t *testing.T) {
	t.Chdir(t.TempDir())
	const header = "Time,Symbol,Side,Qty,Price"
	succeeds(t, "create s --field sym:u32 --field side:u8 --field qty:i64 --field px:i64 --values side:{1=buy,2=sell}")
	writeInput(t, "a.csv", header+",Note\n1791903600,OIL,Buy,10,70,x\n")
	if _, screen := importTyping(t, "q\n", "", time.Hour); !strings.Contains(screen, "first purchase") {
		t.Errorf("no purchase in\n%s", screen)
	}
}

func TestImportFitsItsNotesToATerminal(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("COLUMNS", "80")
	writeInput(t, "a.csv", "Time,Symbol,Side,Qty,Price,Remark of the desk\n1791903600,OIL,Buy,10,70,x\n")
	_, screen := importTyping(t, "", "--map px=Price", time.Hour)
	for line := range strings.Lines(screen) {
		if len(line) > 80 || !strings.Contains(screen, "Remark") {
			t.Errorf("the line %q in\n%s", line, screen)
		}
	}
}

func TestImportNamesTheEncoding(t *testing.T) {
	t.Chdir(t.TempDir())
	writeInput(t, "a.csv", "Time,Symbol,Side,Qty,Price\n1791903600,Soci\xe9t\xe9,Buy,10,70\n")
	if code, screen := importTyping(t, "", "-q", time.Millisecond); code == 0 || !strings.Contains(screen, "iconv") {
		t.Errorf("exit code %d:\n%s", code, screen)
	}
}
