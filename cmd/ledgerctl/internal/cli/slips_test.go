package cli

import (
	"regexp"
	"strings"
	"testing"
)

const slipsCSV = "ts,sym,px,qty,side\n2026-10-12T09:30:00Z,A,1.5,2,buy\n2026-10-13T09:30:00Z,A,2.5,2,sell\n"

// newSlips returns a workspace with the file f.csv, and the stream s with its rows.
func newSlips(t *testing.T) workspace {
	w := newWorkspace(t)
	w.write("f.csv", []byte(slipsCSV))
	w.run("import s f.csv")
	return w
}

// remedy runs a command that must fail, and returns the groups of a pattern in its message.
func (w workspace) remedy(line, pattern string) []string {
	w.Helper()
	code, _, errs := w.typed(line)
	match := regexp.MustCompile(pattern).FindStringSubmatch(errs)
	if code == 0 || match == nil {
		w.Fatalf("%s: exit code %d and %q, want %s", line, code, errs, pattern)
	}
	return match[1:]
}

func TestSuggestions(t *testing.T) {
	w := newWorkspace(t)
	for line, want := range map[string]string{
		"dmp s": "dump", "postions s": "positions", "candle s": "candles", "pos": "positions", "DUMP": "dump",
		"imprt s f.csv": "import", "sael s": "seal", "-q qeury s --by sym": "query", "help dupm": "dump",
		"tier stat s": "status", "cluster stauts": "status", "evidence chek": "check", "cluster members ste": "set",
		"filters": "ledgerctl help filters", "help filtres": "ledgerctl help filters",

		"dump s --limt 3": "--limit", "dump s --wehre=x": "--where", "dump s --col px": "--columns",
		"dump s -limit 3": "--limit", "tail s -format csv": "--format", "dump s --n 3": "-n", "--verison": "--version",
		"dump s --raw_values": "--raw-values", "dump s --filter x": "--where", "dump s --json": "--format json",
		"query s --group-by sym": "--by", "reconcile a b --from 2026-10-12": "--since", "dump s --quite": "--quiet",

		// These are no typos, or too weak a sign for a command that changes data.
		"head s": "", "sql s": "", "sell": "", "real s": "", "heal s": "", "mv a b": "", "run": "", "r": "",
		"report s": "", "se": "", "ret s": "", "cluster read": "", "cluster head": "", "tier get s": "", "tier deal s": "",
		"dump s --nope": "", "dump s -x": "", "rm s --y3": "", "tier set s --of": "",
	} {
		code, _, errs := w.typed(line)
		_, got, _ := strings.Cut(errs, "did you mean ")
		if got, _, _ = strings.Cut(got, "?"); code != exitUsage || got != want {
			t.Errorf("%s: exit code %d and %q, want the suggestion %q", line, code, errs, want)
		}
	}
}

func TestCommandsOfOtherTools(t *testing.T) {
	w := newSlips(t)
	w.exits(exitUsage, "ledgerctl dump DIR --limit 10", "head s -n 3")
	w.exits(exitUsage, "ledger-sql LOCATION", "sql s")
	fill := strings.NewReplacer("DIR", "s", "LEFT RIGHT", "s s", "FIELDS", "px", "FILE", "f.csv", "CONDITION", "qty>0",
		"'", "")
	proposed := regexp.MustCompile(`^ledgerctl (.*?) (prints|counts|lists|shows|checks|computes|compares|appends) `)
	for _, other := range otherCommands {
		for word := range strings.FieldsSeq(other.words) {
			w.exits(exitUsage, other.advice, word)
		}
		if strings.HasPrefix(other.advice, "ledger-sql") || strings.Contains(other.advice, "--follow") {
			continue // the one is another program, and the other does not end
		}
		w.run(fill.Replace(proposed.FindStringSubmatch(other.advice)[1]))
	}
}

func TestFileInPlaceOfStream(t *testing.T) {
	w := newSlips(t)
	const pattern = `f.csv is a file, not a stream: run ledgerctl (import \S+ f.csv), and then give (\S+)\n`
	lines := []string{"dump @", "get @ 0", "tail @", "export @ -o out.csv", "query @", "candles @ --every 1d", "ls @",
		"bars @ --ticks 1", "levels @", "positions @", "latest @ --by sym", "stat @", "segments @", "consumers @",
		"struct @", "verify @", "verify s @", "repair @", "backup @ copy", "migrate @ new --capacity 8", "index @", "seal @",
		"reconcile s @ --key px", "query s --asof q=@", "create like --like @"}
	remedy := w.remedy("dump f.csv", pattern)
	for _, line := range lines {
		w.remedy(strings.Replace(line, "@", "f.csv", 1), pattern)
	}
	for _, line := range []string{"book f.csv", "orders f.csv", "orders s f.csv", "lifecycle f.csv 1", "gaps f.csv",
		"tier status f.csv", "evidence status f.csv", "compact f.csv", "append f.csv"} {
		w.remedy(line, pattern)
	}
	w.run(remedy[0])
	for _, line := range lines {
		w.run(strings.Replace(line, "@", remedy[1], 1))
	}
	if again := w.remedy("dump f.csv", pattern); again[1] == remedy[1] {
		t.Errorf("the remedy would append to %s, which exists", again[1])
	}
	w.exits(exitFailed, "give the stream's directory, s", "dump s/stream.json")
	w.exits(exitFailed, "f.csv is a file, and rm needs a directory", "rm f.csv --yes")

	w.write("My fills.csv", []byte(slipsCSV))
	w.remedy("dump|My fills.csv", `ledgerctl import data/my-fills 'My fills.csv', and`)
}

func TestFileBeforeStream(t *testing.T) {
	for line, want := range map[string]string{
		"import f.csv new":       "import new f.csv",
		"import g.csv s":         "import s g.csv",
		"import f.csv g.csv new": "import new f.csv g.csv",
		"import f.csv":           "import data/f f.csv",
		"import f.csv g.csv":     "import data/f f.csv g.csv",
		"append own.csv own":     "append own own.csv",
	} {
		t.Run(line, func(t *testing.T) {
			w := newSlips(t)
			w.run("create own --field px:i64:2 --field qty:i64 --field side:u8")
			w.write("own.csv", []byte("ts,px,qty,side\n2026-10-12T09:30:00Z,1.5,2,buy\n"))
			w.write("g.csv", []byte(strings.ReplaceAll(slipsCSV, "2026-10", "2026-11")))
			if got := w.remedy(line, `the stream comes first: ledgerctl (.*); see`)[0]; got != want {
				t.Fatalf("the remedy is %q, want %q", got, want)
			}
			w.run(want)
		})
	}
	newSlips(t).remedy("import f.csv ledger://127.0.0.1:1/s", `ledgerctl import ledger://127.0.0.1:1/s f.csv;`)
}

func TestDateInPlaceOfSequenceNumber(t *testing.T) {
	w := newSlips(t)
	for _, test := range []struct{ command, flag, want string }{
		{"dump s --columns px", "--from", "px 2.5"},
		{"dump s --columns px", "--to", "px 1.5"},
		{"export s -o - --format csv --columns px", "--from", "px 2.5"},
		{"query s", "--from", "count 1"},
		{"query s", "--to", "count 1"},
		{"create new --shape fill", "--before-seq", ""},
	} {
		const date = " 2026-10-13"
		flag := w.remedy(test.command+" "+test.flag+date, `for a date or time, give (--\w+)`)[0]
		if got := w.run(test.command + " " + flag + date); got != test.want {
			t.Errorf("%s %s: got %q, want %q", test.command, flag, got, test.want)
		}
	}
}

func TestTypesOfOtherSystems(t *testing.T) {
	for name, value := range map[string]string{
		"string": "AAPL", "VARCHAR(20)": "AAPL", "float": "1.2345", "f64": "1.2345", "decimal(10,2)": "1.2345",
		"int32": "-7", "uint": "7", "bool": "1",
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			const pattern = `; write (.*?) for`
			w.write("v.csv", []byte("ts,v\n2026-10-12T09:30:00Z,"+value+"\n"))
			w.run("create a --field " + w.remedy("create a --field v:"+name, pattern)[0])
			w.run("create b --field n:u8")
			w.run("migrate b c --add " + w.remedy("migrate b c --add v:"+name, pattern)[0])
			w.run("alter b --add " + w.remedy("alter b --add v:"+name, pattern)[0])
			flags := " --defaults"
			if value == "AAPL" {
				flags += " " + w.remedy("append b v.csv"+flags, `(--learn v)`)[0]
			}
			for _, dir := range []string{"a", "b", "c"} {
				w.run("append " + dir + " v.csv" + flags)
			}
			const importing = "import d v.csv --preset csv --time-column ts --map "
			w.run(importing + w.remedy(importing+"v=v:"+name, pattern)[0])
			for _, dir := range []string{"a", "b", "c", "d"} {
				if got := w.run("dump " + dir + " --columns v"); got != "v "+value {
					t.Errorf("the stream %s has %q, want %s", dir, got, value)
				}
			}
		})
	}
}
