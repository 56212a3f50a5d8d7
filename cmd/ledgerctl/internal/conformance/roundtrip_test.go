package conformance

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/server"
)

const (
	tripFields = " --durability os --field sym:u32 --field note:u16 --field px:i64:8 --field qty:i32:2" +
		" --field id:u64 --field small:i8 --field venue_ts:i64"
	tripColumns = "ts,sym,note,px,qty,id,small,venue_ts"
	tripRecords = 60
)

// awkward are the pieces of strings that a format or a parser could take for something else.
var awkward = []string{"0", "1", "0001", "-5", "1e3", "1.0", "=1+1", "@ES#", "+", "'", `"`, ",", ";", "|", " ", "\\",
	"é", "東", "null", "true", "(code 7)", "(string 0)", "{", "[", "#", "ts", "sep=;", "\u00a0", "\u009b", "A"}

// A trip is a stream's content: stored integers by column, with strings in place of their codes.
type trip [][]string

func extreme(random *rand.Rand, lowest, highest int64) string {
	n := []int64{0, 1, lowest, highest, random.Int64N(highest), random.Int64N(100)}[random.IntN(6)]
	if lowest < 0 && n > 0 && random.IntN(3) == 0 {
		n = -n
	}
	return strconv.FormatInt(n, 10)
}

// seedTrip makes the stream "s" without the text parser, and returns its content.
func (c *cell) seedTrip(random *rand.Rand) (want trip) {
	c.must("create $S" + tripFields)
	d, err := dictionarytest.Open(c.dir())
	c.ok(err)
	text := func(field string, none bool) (code, text string) {
		if none {
			return "0", ""
		}
		for range 1 + random.IntN(2) {
			text += awkward[random.IntN(len(awkward))]
		}
		n, err := d.Assign(field, text)
		c.ok(err)
		return strconv.FormatUint(n, 10), text
	}
	lines := []string{tripColumns}
	for i := range tripRecords {
		const year2001, year2099 = 978_307_200e9, 4_070_908_800e9
		at := func() string { return strconv.FormatInt(year2001+random.Int64N(year2099-year2001), 10) }
		symCode, sym := text("sym", false)
		noteCode, note := text("note", i%7 == 3)
		numbers := []string{extreme(random, math.MinInt64, math.MaxInt64), extreme(random, math.MinInt32, math.MaxInt32),
			strconv.FormatUint(random.Uint64()>>random.IntN(64)|math.MaxUint64*uint64(i%9/8), 10),
			extreme(random, math.MinInt8, math.MaxInt8), []string{"0", at()}[min(1, i%5)]}
		ts := at()
		lines = append(lines, strings.Join(append([]string{ts, symCode, noteCode}, numbers...), ","))
		want = append(want, append([]string{ts, sym, note}, numbers...))
	}
	c.ok(d.Save(c.dir()))
	c.ok(c.pipe(strings.Join(lines, "\n"), "append $S --raw-values").err)
	return want
}

// holdsTrip compares a stream's stored integers and dictionary with the original's.
func (c *cell) holdsTrip(name string, want trip) {
	c.Helper()
	dir := filepath.Join(c.base, "root", name)
	rows := c.must("dump --raw-values " + dir).rows
	d, err := dictionarytest.Open(dir)
	if c.ok(err); len(rows) != len(want) {
		c.Fatalf("%d records, want %d", len(rows), len(want))
	}
	for i, row := range rows {
		for j, column := range strings.Split(tripColumns, ",") {
			got := string(row[column])
			if column == "sym" || column == "note" {
				got, _ = d.Text(column, uint64(c.number(got)))
			}
			if got != want[i][j] {
				c.Fatalf("record %d: %s is %q, want %q", i, column, got, want[i][j])
			}
		}
	}
}

// tripFiles writes the stream in every way, and returns the files' names, which end with their formats.
func (c *cell) tripFiles() (names []string) {
	for _, format := range []string{"csv", "jsonl", "parquet", "arrow", "arrows"} {
		names = append(names, "export."+format)
		c.must("export $S -o $TMP/export." + format)
	}
	c.must("export $S --portable -o $TMP/portable.parquet")
	p := c.spawn(os.DevNull, "dump $S")
	c.ok(c.finish(p).err)
	c.write("dump.csv", p.stdout.text())
	for _, format := range []string{"csv", "jsonl", "arrow"} {
		resp, err := c.send(http.MethodGet, "/records?format="+format, "")
		c.ok(err)
		b, err := io.ReadAll(resp.Body)
		c.ok(cmp.Or(err, resp.Body.Close()))
		names = append(names, filepath.Base(c.write("http."+format, string(b))))
	}
	return append(names, "portable.parquet", "dump.csv")
}

// entrances put a file into a stream that exists and has no strings yet.
var entrances = map[string]func(c *cell, name, file, format string) error{
	"append": func(c *cell, name, file, _ string) error {
		return c.finish(c.spawn(file, "append --learn sym,note $ROOT/"+name)).err
	},
	"http": func(c *cell, name, file, _ string) error {
		b, err := os.ReadFile(file)
		c.ok(err)
		return c.request(http.MethodPost, strings.TrimPrefix(name, "s")+"/records?learn=sym,note", string(b)).err
	},
	"import": func(c *cell, name, file, format string) error {
		preset := strings.TrimSuffix(format, "s")
		if format == "csv" || format == "jsonl" {
			preset += " --time-column ts --map sym=sym:text --map note=note:text"
		}
		return c.command("import $ROOT/" + name + " " + file + " -p " + preset).err
	},
}

// TestRoundTrips writes random records in every format, and reads each file back at every entrance.
func TestRoundTrips(t *testing.T) {
	longtest.Slow(t)
	path := filepath.Join(t.TempDir(), "token")
	if err := server.SaveToken(path, token); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEDGER_TOKEN_FILE", path)
	for seed := range longtest.Short[uint64](1, 2) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			c := &cell{t, &fixture{location: served, base: t.TempDir()}}
			defer c.close(t)
			c.root = filepath.Dir(c.dir())
			want, local := c.seedTrip(rand.New(rand.NewPCG(seed, 33))), c.root
			c.serve("")
			c.holdsTrip("s", want)
			for _, file := range c.tripFiles() {
				format := filepath.Ext(file)[1:]
				for entrance, read := range entrances {
					if entrance != "import" && format != "csv" && format != "jsonl" {
						continue
					}
					name := "s-" + entrance + "-" + strings.ReplaceAll(file, ".", "-")
					t.Run(name, func(t *testing.T) {
						f := *c.fixture
						if seed%2 == 0 { // the commands write to the directory
							f.root = local
						}
						c := &cell{t, &f}
						c.must("create $ROOT/" + name + tripFields)
						c.ok(read(c, name, filepath.Join(c.base, file), format))
						c.holdsTrip(name, want)
					})
				}
			}
		})
	}
}
