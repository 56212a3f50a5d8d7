package conformance

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/server"
)

// Weeks that are rolled day by day, with the command of the manual, equal a single run and the truth.
func TestSimulatedWeeks(t *testing.T) {
	longtest.Slow(t)
	path := filepath.Join(t.TempDir(), "token")
	if err := server.SaveToken(path, token); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", path)
	for i := range longtest.Short(1, 2*len(locations)) {
		s := site{locations[i/2], i%2 == 1}
		t.Run(s.name(), func(t *testing.T) {
			f := &fixture{site: s, data: plain, base: t.TempDir()}
			defer f.close(t)
			(&cell{t, f}).start()
			t.Run("dates", func(t *testing.T) { (&cell{t, f}).importDatedFiles() })
			for week := range longtest.Pick(1, 2, 7) {
				seed := uint64(102*i + week)
				t.Run(fmt.Sprint(seed), func(t *testing.T) { (&cell{t, f}).rollWeek(seed) })
			}
		})
	}
}

func (c *cell) withNotes(line string) (result, string) {
	c.Helper()
	p := c.spawn(os.DevNull, line)
	r := c.finish(p)
	c.ok(r.err)
	return r, p.stderr.text()
}

const trueColumns = "quantity cost realised bought sold fees"

func amountsOf(r result, columns string) amounts {
	all := amounts{}
	for _, row := range r.rows {
		for column := range strings.FieldsSeq(columns) {
			n, _ := new(big.Rat).SetString(row[column])
			all.add(row["account"]+" "+row["sym"]+" "+column, n)
		}
	}
	return all
}

func (c *cell) hasAmounts(what string, r result, columns string, want amounts) {
	c.Helper()
	c.ok(r.err)
	if got := amountsOf(r, columns); fmt.Sprint(got) != fmt.Sprint(want) {
		c.Fatalf("%s:\n got %v\nwant %v", what, got, want)
	}
}

// The sender loses nothing, so any other note of an import is false.
var trueNote = regexp.MustCompile(`--instruments|symbol,multiplier|ESZ6,50|its copy is stored as a memo`)

func (c *cell) rollWeek(seed uint64) {
	s := &weekSender{Rand: rand.New(rand.NewPCG(seed, 104)), dailyIDs: seed%3 > 0, counter: map[string]int{}}
	w, name := c.writer(), fmt.Sprint("s-week", seed)
	target, layout := " $ROOT/"+name, ""
	if c.set {
		layout = " --partitions 2 --key " + []string{"sym", "account"}[s.IntN(2)]
	}
	w.must("create" + target + " --shape execution --capacity 16" + layout)
	w.must("alter" + target + " --add fee:i64:2")
	inBucket := c.location == directory && seed%4 >= 2
	if inBucket {
		w.must("tier set" + target + " file://" + filepath.ToSlash(c.TempDir()))
	}
	positions := "positions" + target + " $FRESH --fees fee --instruments " + c.write("instruments.csv", weekInstruments)
	first, mapping := "", " --map fee=12+137"
	if seed%2 == 1 {
		s.holdStatement()
		first = " --opening " + c.write("statement.csv", weekStatement)
	}
	opening, lots, net := first, "", amounts{}
	for day := monday; day <= monday+5; day++ {
		if day < monday+5 { // the last day has only Friday's evening
			_, notes := w.withNotes("import" + target + " -p fix " + c.write("day.log", s.logOf(day)) + mapping)
			for note := range strings.Lines(notes) {
				if !trueNote.MatchString(note) {
					c.Errorf("%d: a false note: %s", day, note)
				}
			}
		}
		if inBucket {
			w.must("tier upload" + target)
			w.must("retain" + target + " --keep-records 1 --yes")
		}
		daily, want := fmt.Sprint(positions, " --day ", day), s.truth(day-1, day)
		rolled, notes := c.withNotes(daily + opening + " --save $TMP/saved.json")
		c.hasAmounts(fmt.Sprint(day, notes), rolled, trueColumns, want)
		for key, n := range amountsOf(rolled, "net_realised") {
			net.add(key, n)
		}
		for _, row := range rolled.rows {
			for _, column := range []string{"net_revised", "net_skipped"} { // present only if not zero
				if n, ok := new(big.Rat).SetString(row[column]); ok {
					net.add(row["account"]+" "+row["sym"]+" net_realised", n)
				}
			}
		}
		if first == "" {
			// Only an opening can be revised.
			rolled.columns = slices.DeleteFunc(rolled.columns, func(column string) bool {
				return strings.HasSuffix(column, "revised") || strings.HasSuffix(column, "skipped")
			})
			c.equal(c.must(daily), rolled.table)
			printed, err := parseCSV(c.save("lots.csv", daily+lots+" --lots"))
			c.hasAmounts("by lots", result{table: printed, err: err}, trueColumns, want)
		}
		opening, lots, mapping = " --opening $TMP/saved.json", " --opening $TMP/lots.csv", ""
	}
	single := c.must(positions + first)
	c.hasAmounts("a single run", single, trueColumns, s.truth(0, monday+5))
	c.hasAmounts("the sum of the days", single, "net_realised", net)
	c.hasAmounts("an earlier day", c.must(fmt.Sprint(positions, opening, " --day ", monday+3)), trueColumns,
		s.truth(monday+2, monday+3))
	if first == "" {
		c.askForTuesday(name, s.truth(monday, monday+1))
	}
	count := "query" + target + " $FRESH -s count()"
	before := c.must(count)
	w.must("import" + target + " -p fix --again " + c.write("week.log", strings.Join(s.lines, "")))
	c.equal(c.must(count), before.table)
}

func (c *cell) askForTuesday(name string, want amounts) {
	args := map[string]string{"day": "2026-10-13", "fees": "fee", "instruments": weekInstruments}
	c.hasAmounts("Go", c.inGoOn(name, func(p program) result { return p.ask("positions", args) }), trueColumns, want)
	if c.location == directory {
		return
	}
	route, call := name[1:]+"/positions?format=json", fmt.Sprintf(`stream(%q).query("positions"`, name)
	for key, value := range args {
		route += "&" + key + "=" + url.QueryEscape(value)
		call += fmt.Sprintf(", %s=%q", key, value)
	}
	c.hasAmounts("HTTP", c.request(http.MethodGet, route, ""), trueColumns, want)
	if c.hasPython() {
		c.hasAmounts("Python", c.python(call+")"), trueColumns, want)
	}
}

// importDatedFiles imports Tuesday before Monday. Only the end of the file shows that Tuesday is oldest first.
func (c *cell) importDatedFiles() {
	w := c.writer()
	name, err := w.createOwn("--field account:u32 --field sym:u32 --field side:u8 --field qty:i64 --field px:i64", "sym")
	c.ok(err)
	tuesday := "2026-10-13,1,1,buy,10,20\n2026-10-13,1,1,buy,10,25\n2026-10-13,1,1,sell,20,30\n"
	for _, rows := range []string{tuesday, "2026-10-12,1,1,buy,10,10\n"} {
		w.must("import $ROOT/" + name + " -p csv --time-column date --time-format date " +
			c.write("dated.csv", "date,account,sym,side,qty,px\n"+rows))
	}
	for _, flags := range []string{"", " --day 2026-10-13"} {
		c.hasColumn("positions $ROOT/"+name+" $FRESH"+flags, "realised", "300")
	}
}
