package cli

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// A puzzle adds rows of a symbol of its own to a file, and so raises one question.
type puzzle struct {
	symbol   string
	rows     []map[string]string // the cells that differ from those of plainRow
	question string
	// stores has what an answer promises, by its label and the value of its placeholder: each record of the symbol as
	// its side and quantity. Any other label fails the test.
	stores map[string]string
}

type cells = map[string]string

var plainRow = cells{"Action": "Buy", "Qty": "5", "Price": "10", "Status": "Filled", "Currency": "USD",
	"user_id": "ada", "Fee": "0.5", "Fee Coin": "USD", "event": "T", "Trade ID": ""}

const (
	unpriced  = "store them without a price "
	leftAlone = "leave them out"
)

var puzzles = []puzzle{
	{"COPY", []cells{{"Trade ID": "T1"}, {"Trade ID": "T1"}}, "repeats the ID", cells{
		"leave out the copies": "COPY +5", "store each row as a trade": "COPY +5, COPY +5"}},
	{"FX", []cells{{}, {"Action": "Sell", "Currency": "EUR"}}, "several currencies", cells{
		`keep them apart, as "FX USD", "FX EUR"`: "FX EUR -5, FX USD +5",
		"make them one position":                 "FX +5, FX -5"}},
	{"USER", []cells{{}, {"Action": "Sell", "user_id": "bob"}}, "may be accounts", cells{
		"give each its own positions": "USER +5 ada, USER -5 bob", "store all trades in one account": "USER +5, USER -5"}},
	{"SPLIT", []cells{{}, {"Action": "Split", "Qty": "2", "Price": ""}, {"Action": "Expired", "Qty": "1", "Price": ""}},
		"may change a holding", cells{
			unpriced + "in": "SPLIT +1, SPLIT +2, SPLIT +5", unpriced + "out": "SPLIT +5, SPLIT -1, SPLIT -2",
			unpriced + "signed": "SPLIT +1, SPLIT +2, SPLIT +5", unpriced + "close": "SPLIT +5, SPLIT -1, SPLIT -2",
			leftAlone: "SPLIT +5"}},
	{"WORD", []cells{{}, {"Action": "XQ", "Qty": "2"}}, `"XQ" in "Action"`, cells{
		"store them as trades buy": "WORD +2, WORD +5", "store them as trades sell": "WORD +5, WORD -2",
		unpriced + "in": "WORD +2, WORD +5", unpriced + "out": "WORD +5, WORD -2",
		unpriced + "signed": "WORD +2, WORD +5", unpriced + "close": "WORD +5, WORD -2", leftAlone: "WORD +5"}},
	{"STATE", []cells{{}, {"Status": "Booked", "Qty": "2"}}, `"Booked" in "Status"`, cells{
		"store them as trades": "STATE +2, STATE +5", unpriced + "side": "STATE +2, STATE +5",
		unpriced + "in": "STATE +2, STATE +5", unpriced + "out": "STATE +5, STATE -2",
		unpriced + "signed": "STATE +2, STATE +5", unpriced + "close": "STATE +5, STATE -2", leftAlone: "STATE +5"}},
	{"EVENT", []cells{{"event": "A", "Qty": "9"}, {}}, "look like trades", cells{
		"leave out some of them, with commas between those, and store the others A": "EVENT +5",
		"store them as trades": "EVENT +5, EVENT +9"}},
	{"COINUSD", []cells{{"Fee": "0.005", "Fee Coin": "COIN"}}, "changes the holding", cells{
		`store "Qty" after the fees, the first as 4.995`:                          "COINUSD +4.995",
		"store the quantities as written, so that holdings are off by those fees": "COINUSD +5"}},
	{"SIGN", []cells{{"Action": "Sell"}, {"Action": "Sell", "Qty": "-2"}}, "both signs", cells{
		"store all of them as sales": "SIGN -2, SIGN -5"}},
	{"MINUS", []cells{{"Price": "-3"}}, "negative values", cells{
		"drop their signs": "MINUS +5 at 3", "store negative prices": "MINUS +5 at -3"}},
	{"ODD", []cells{{"Qty": "1.123456789012345678"}}, "decimals", cells{"round them": "ODD +1.12345679"}},
}

// puzzlingFile has the columns that some puzzles need, in any order. Its times have no zone.
func puzzlingFile(r *rand.Rand, chosen []puzzle) string {
	header := []string{"Time", "Symbol", "Action", "Qty", "Price"}
	for _, p := range chosen {
		for _, row := range p.rows {
			for name := range row {
				header = append(header, name)
			}
		}
	}
	header = slices.Compact(slices.Sorted(slices.Values(header)))
	r.Shuffle(len(header), func(i, j int) { header[i], header[j] = header[j], header[i] })
	lines := []string{strings.Join(header, ",")}
	for _, p := range chosen {
		for _, row := range p.rows {
			var line []string
			for _, name := range header {
				cell, isOwn := row[name]
				if !isOwn {
					cell = plainRow[name] + cells{"Time": "2026-01-13 10:00:00", "Symbol": p.symbol}[name]
				}
				line = append(line, cell)
			}
			lines = append(lines, strings.Join(line, ","))
		}
	}
	return strings.Join(lines, "\n")
}

// A way completes one part of a printed command.
type way struct{ promise, flags string }

var (
	answerLine   = regexp.MustCompile(`^    --[^:]*: ([^;]*)`)
	usualValues  = regexp.MustCompile(`; ([A-Z]+) may be (.*)`)
	choicePart   = regexp.MustCompile(`\(([^()]*)\)|--tz ZONE|--round`)
	explanations = regexp.MustCompile(` \([^()]*\)`)
)

// offeredWays reads a refusal as its user would. It returns each question with the ways that settle it.
func offeredWays(t *testing.T, refusal string) (questions []string, ways [][]way) {
	t.Helper()
	lines := strings.Split(strings.TrimSpace(refusal), "\n")
	completion, ok := strings.CutPrefix(lines[len(lines)-1], "Complete this command: ledgerctl import s a.csv")
	if !ok {
		t.Fatalf("no command ends\n%s", refusal)
	}
	choices, values := choicePart.FindAllString(completion, -1), map[string][]string{}
	var open []string // the alternatives of the current question that no line has explained yet
	for _, line := range lines[1 : len(lines)-1] {
		if m := usualValues.FindStringSubmatch(line); m != nil {
			values[m[1]] = strings.Split(strings.Replace(explanations.ReplaceAllString(m[2], ""), " or ", ", ", 1), ", ")
		}
		label := answerLine.FindStringSubmatch(line)
		if strings.HasPrefix(line, "(") {
			open = strings.Split(strings.Trim(choices[len(questions)], "()"), " | ")
			questions, ways = append(questions, line), append(ways, nil)
			if !strings.HasPrefix(choices[len(questions)-1], "(") {
				label = []string{"", cells{"--round": "round them", "--tz ZONE": "zone"}[open[0]]}
			}
		}
		if label == nil {
			continue
		}
		filled := []way{{label[1], open[0]}}
		for placeholder, usual := range values {
			if strings.Contains(open[0], placeholder) {
				filled = nil
				for _, value := range usual {
					filled = append(filled, way{label[1] + " " + value, strings.ReplaceAll(open[0], placeholder, value)})
				}
			}
		}
		// T is the event of all other rows.
		filled = slices.DeleteFunc(filled, func(w way) bool {
			return strings.Contains(w.flags, "--skip event=T") || strings.Contains(w.flags, "--change event=")
		})
		ways[len(ways)-1], open = append(ways[len(ways)-1], filled...), open[1:]
	}
	return questions, ways
}

var hoursInUTC = cells{"zone UTC": "T10", "zone America/New_York": "T15", "zone Europe/London": "T10",
	"zone Europe/Berlin": "T09"}

// storedTrades returns the records of a symbol as a puzzle spells them, without a currency that they all share.
func storedTrades(dump, symbol string) string {
	lines := strings.Split(strings.TrimSpace(dump), "\n")
	header := strings.Split(lines[0], ",")
	var records []string
	for _, line := range lines[1:] {
		record := cells{}
		for i, cell := range strings.Split(line, ",") {
			record[header[i]] = cell
		}
		if strings.Fields(record["sym"])[0] != symbol {
			continue
		}
		if symbol != "FX" {
			record["sym"] = symbol
		}
		if symbol != "USER" {
			record["account"] = ""
		}
		text := record["sym"] + " " + cells{"0": "+", "1": "-"}[record["side"]] + record["qty"] + " " + record["account"]
		if symbol == "MINUS" {
			text += "at " + record["px"]
		}
		records = append(records, strings.TrimSpace(text))
	}
	slices.Sort(records)
	return strings.Join(records, ", ")
}

// One refusal has all questions. Each way to complete its command stores what its line says, and no query asks again.
func TestEveryOfferedAnswerStoresWhatItSays(t *testing.T) {
	for seed := range longtest.Pick(2, 2*len(puzzles), 200) {
		t.Chdir(t.TempDir())
		r := rand.New(rand.NewPCG(uint64(seed), 184))
		chosen := []puzzle{puzzles[seed%len(puzzles)]}
		for _, i := range r.Perm(len(puzzles))[:r.IntN(4)] {
			if i != seed%len(puzzles) {
				chosen = append(chosen, puzzles[i])
			}
		}
		file := puzzlingFile(r, chosen)
		writeInput(t, "a.csv", file)
		_, _, refusal := command(t, "import", "s", "a.csv")
		questions, ways := offeredWays(t, refusal)
		if len(questions) != len(chosen)+1 {
			t.Fatalf("%s\nhas other questions than its puzzles and the zone:\n%s", file, refusal)
		}
		for round := range len(slices.MaxFunc(ways, func(a, b []way) int { return len(a) - len(b) })) {
			name := fmt.Sprint("s", round)
			line, promises := "import "+name+" a.csv --durability os", cells{}
			for i, question := range questions {
				w := ways[i][round%len(ways[i])]
				line, promises[question] = line+" "+w.flags, w.promise
			}
			args := slices.DeleteFunc(fields(line), func(word string) bool { return word == "" })
			if code, _, notes := command(t, args...); code != 0 {
				t.Fatalf("%s\n%s\ngives\n%s", file, line, notes)
			}
			wantPromises(t, name, chosen, promises, file+"\n"+line)
		}
	}
}

func wantPromises(t *testing.T, name string, chosen []puzzle, promises cells, input string) {
	t.Helper()
	dump, _ := succeeds(t, "dump "+name)
	for question, promise := range promises {
		i := slices.IndexFunc(chosen, func(p puzzle) bool { return strings.Contains(question, p.question) })
		if i < 0 {
			if !strings.Contains(dump, "2026-01-13"+hoursInUTC[promise]+":00") {
				t.Errorf("%s\npromises %s, and stores\n%s", input, promise, dump)
			}
			continue
		}
		want, isKnown := chosen[i].stores[promise]
		if got := storedTrades(dump, chosen[i].symbol); !isKnown || got != want {
			t.Errorf("%s\npromises %q, and stores %s, want %s", input, promise, got, want)
		}
	}
	succeeds(t, "positions "+name+" --partial")
	succeeds(t, "candles "+name+" --every 1d --partial")
}

func TestQueriesAskNothingAfterAnImport(t *testing.T) {
	t.Chdir(t.TempDir())
	const head = "Time,Symbol,Side,Qty,Price,Order ID,Desk\n"
	writeInput(t, "a.csv", head+"1791903600,OIL,Buy,10,70,1,x\n1791903601,OIL,Sell,4,71,2,x\n")
	succeeds(t, "import s a.csv --map desk=Desk")
	if out, _ := succeeds(t, "stat s --reading"); !strings.HasSuffix(out, ",desk,\n") {
		t.Errorf("the reading is %s", out)
	}
	prints(t, "positions s", "0,OIL,6,420,4,10,4,2")

	// The stream states that it has no accounts, so the advice for a later column of them must withdraw that.
	writeInput(t, "b.csv", "Time,Symbol,Side,Qty,Price,user\n1791903700,GAS,Buy,1,3,ada\n1791903701,GAS,Sell,1,4,bob\n")
	_, _, refusal := command(t, "import", "s", "b.csv")
	for line := range strings.Lines(refusal) {
		if _, step, ok := strings.Cut(line, "first run: ledgerctl "); ok {
			succeeds(t, step)
		}
	}
	wantShown(t, refusal, "(--map account=user:text | ")
	succeeds(t, "import s b.csv --map account=user:text")
	out, _ := succeeds(t, "positions s")
	wantShown(t, out, "ada,GAS,1,", "bob,GAS,-1,")
}

func TestPaymentsKeepTheirSides(t *testing.T) {
	t.Chdir(t.TempDir())
	const asText = "--map side=side:text"
	for i, flags := range []string{"", asText, asText + " -p csv --time-column ts --map amount=amount:2"} {
		name := fmt.Sprint("s", i)
		writeInput(t, "a.csv", "ts,side,amount\n1791903600,debit,1.50\n1791903601,credit,2.25\n")
		succeeds(t, "import "+name+" a.csv "+flags)
		writeInput(t, "a.csv", "ts,side,amount\n1791903700,buy,4.00\n")
		succeeds(t, "import "+name+" a.csv "+flags)
		prints(t, "dump "+name+" --columns side", "debit credit buy")
	}
}

func TestTableBelowTheTradesCanBeSetAside(t *testing.T) {
	const file = "Time,Symbol,Side,Qty,Price\n1791903600,OIL,Buy,10,70\n\nDate,Fund,Side,Units\n1791903700,VTI,Buy,1\n"
	t.Chdir(t.TempDir())
	writeInput(t, "a.csv", file)
	isRefused(t, "import s a.csv", "(--accept table=Date --accept rejects --rejects FILE)")
	if code, screen := importTyping(t, "bad.jsonl\n\n", "", importPatience); code != 0 {
		t.Fatalf("exit code %d:\n%s", code, screen)
	}
	prints(t, "dump s --columns sym", "OIL")
}
