//go:build unix

package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/itchfile"
	"example.com/ledger/internal/testkit/longtest"
)

// ownTests names the tests of the pages that need more than a terminal. TestGuides follows every other page, so a new
// page is tested without being listed.
var ownTests = map[string]string{
	"docs/c.md":                 "TestCMakeProject and TestCargoProject in libledger",
	"docs/reference/cli.md":     "TestReference in internal/cli",
	"docs/cluster.md":           "TestClusterGuide",
	"docs/drop-copy.md":         "TestGuide in importer/dropcopy",
	"docs/install.md":           ".ci/dist-test",
	"docs/java.md":              "TestInstalledClient in examples/java",
	"docs/kafka.md":             "TestConnect in internal/testkit/kafka",
	"docs/reference/presets.md": "TestImportPage in internal/cli",
}

// installing matches the commands that build and install, which .ci/run, .ci/dist-test and TestInstall in python run.
// ledger-iceberg is a module of its own, with its own TestGuide.
var installing = regexp.MustCompile(`^(make |export .*PATH=|pip install |ledger-iceberg )`)

// tidyOffline stands for go mod tidy, which would download the test dependencies of other modules.
const tidyOffline = `sed -n '/^require/,$p' "$CLONE/go.mod" >> go.mod; cp "$CLONE/go.sum" .; ` +
	`go mod edit -require example.com/ledger@v0.0.0`

// A guide has what a page leaves to its reader, and what to expect of commands whose output it does not show.
type guide struct {
	short   bool // the short tier follows the page too, so it must need no compiler
	prepare func(*terminal)
	replace []string          // pairs, for what needs a network or takes long
	want    map[string]string // by the start of a command, a part of its output
}

var guides = map[string]guide{
	"README.md": {replace: []string{" examples/", ` "$CLONE"/examples/`}},
	"docs/getting-started.md": {
		replace: []string{"exchange --dir", "exchange --orders 20000 --dir"},
		want: map[string]string{"ledgerctl verify": "ok: 2 records", "ledgerctl tail": "seq,ts,", "exchange": "fingerprint",
			"ledgerctl ls": "trades", "ledgerctl orders demo": ",open,", "ledgerctl query demo": "HALO",
			"ledgerctl book": "HALO", "ledgerctl positions demo": "ACME"},
	},
	"docs/binary-formats.md": {
		prepare: func(term *terminal) {
			saveITCH(term, "01302019.NASDAQ_ITCH50.gz", 40)
			saveITCH(term, "S013119-v50.txt.gz", 60)
		},
		want: map[string]string{"ledgerctl import data/copy": "px:i32:2", "ledgerctl import data/bids": "2026-01-05",
			"ledgerctl candles data/nasdaq": "2019-01-31T14:30:00"},
	},
	"docs/evidence.md": {want: map[string]string{"ledgerctl evidence check week.proof": "extends",
		"ledgerctl verify": "ok: 3 records", "ledgerctl evidence new-generation": "generation 2"}},
	"docs/fix.md": {short: true},
	"docs/http.md": {want: map[string]string{`curl -fs -H "$A" -N`: "event: start", `curl -fs -H "$A" -G`: "11.75",
		`curl -fs -H "$A" "$S`: "10.25", `curl -fs -H "$A" $S`: "fills"}},
	"docs/import.md":  {prepare: saveWorkbook, want: map[string]string{"ledgerctl import statement": "T08:30:00"}},
	"docs/serving.md": {want: map[string]string{"LEDGER_CA=": "10.25"}},
	"docs/sql.md":     {want: map[string]string{"duckdb": "CRUX"}},
	"docs/tier.md": {
		replace: []string{"s3://archive/venue --region eu-central-1", `"file://$PWD/archive"`},
		want:    map[string]string{"ledgerctl verify": "ok: ", "ledgerctl tier adopt": "owns its bucket"},
	},
	"docs/tuning.md": {replace: []string{"200ms", "10ms"}, want: map[string]string{"ledgerctl bench": "times_floor"}},
	"docs/advisories.md": {prepare: func(term *terminal) {
		term.run(step{command: "for n in 0 1 2 3; do ledgerctl create data/fills/00$n --shape fill; done"})
	}},
}

// manualPages lists the README and the manual, without the pages about internals and formats.
func manualPages(t *testing.T) []string {
	pages := []string{"README.md"}
	for _, pattern := range []string{"docs/*.md", "docs/reference/*.md"} {
		found, err := fs.Glob(os.DirFS("../.."), pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("%s: %v", pattern, err)
		}
		pages = append(pages, found...)
	}
	return pages
}

// TestGuides follows each page from top to bottom in an empty directory, as a new user would.
func TestGuides(t *testing.T) {
	bin := t.TempDir()
	if !testing.Short() {
		goBuild(t, filepath.Join(bin, "exchange"), "../../examples/exchange")
	}
	pages := manualPages(t)
	for name := range guides {
		if !slices.Contains(pages, name) {
			t.Errorf("there is no page %s", name)
		}
	}
	for _, name := range pages {
		if ownTests[name] != "" {
			continue
		}
		t.Run(strings.TrimPrefix(name, "docs/"), func(t *testing.T) {
			if !guides[name].short {
				longtest.MoreCases(t)
			}
			t.Parallel()
			guides[name].follow(newTerminal(t, name, bin))
		})
	}
}

func (g guide) follow(term *terminal) {
	t := term.t
	page := strings.NewReplacer(g.replace...).Replace(readPage(t, term.page))
	page = strings.ReplaceAll(page, "go mod tidy", tidyOffline)
	checkNoHiddenCommands(t, page)
	if strings.Contains(page, "`main.go`") && !strings.Contains(page, "go mod init") {
		term.run(step{command: `go mod init desk; go mod edit -replace example.com/ledger="$CLONE"; ` + tidyOffline})
	}
	if g.prepare != nil {
		g.prepare(term)
	}
	seen := map[string]bool{}
	for _, s := range stepsOf(page) {
		if installing.MatchString(s.command) {
			continue
		}
		output := term.do(s)
		if warning := doubts.FindString(output); warning != "" {
			t.Errorf("%s:%d: %sis not an example to follow: %s", term.page, s.line, s.command, warning)
		}
		for prefix, text := range g.want {
			if !strings.HasPrefix(s.command, prefix) {
				continue
			}
			seen[prefix] = true
			if !strings.Contains(output, text) {
				t.Errorf("%s:%d: %sprints no %q:\n%s", term.page, s.line, s.command, text, output)
			}
		}
	}
	for prefix := range g.want {
		if !seen[prefix] {
			t.Errorf("the page has no command %q", prefix)
		}
	}
}

// checkNoHiddenCommands refuses blocks that look like commands to a reader, but that stepsOf would pass over.
func checkNoHiddenCommands(t *testing.T, page string) {
	command := regexp.MustCompile(`(?m)^(\$|ledgerctl) `)
	for _, block := range fencedBlock.FindAllStringSubmatch(page, -1) {
		if block[1] != "sh" && block[1] != "console" && command.MatchString(block[2]) {
			t.Errorf("mark this block as sh or console:\n%s", block[0])
		}
	}
	prose := fencedBlock.ReplaceAllString(page, "")
	for _, line := range regexp.MustCompile(`\n\n    .*`).FindAllString(prose, -1) {
		t.Errorf("put this into a fenced block:%s", line)
	}
}

// TestGuidesHaveNoHistory: only the pages on upgrading name releases.
func TestGuidesHaveNoHistory(t *testing.T) {
	const releases = "4a7f566|a7945b9|d54550d|4aa0460|c68f28e3|745f641c|6968b905|1c7f03e6|14d280ed|9d6d0e16|" +
		"c4cabfac|323163ee|d7064b245"
	history := regexp.MustCompile(`(?i)` + releases + `|releases?\s+\d|(older|earlier)\s+(release|client|server)`)
	allowed := []string{"docs/upgrading.md", "docs/advisories.md", "docs/reference/guarantees.md",
		"docs/reference/cli.md"}
	for _, name := range manualPages(t) {
		found := history.FindString(readPage(t, name))
		if found != "" && !slices.Contains(allowed, name) {
			t.Errorf("%s mentions %q, which belongs in advisories.md", name, found)
		}
	}
}

// saveITCH writes a compressed file with an order and its execution.
func saveITCH(term *terminal, name string, shares uint32) {
	var file bytes.Buffer
	z := gzip.NewWriter(&file)
	_, err := z.Write(slices.Concat(
		itchfile.Message('S', 0, 10800e9, "O"),
		itchfile.Message('A', 1, 34200e9, uint64(1), "S", uint32(100), "AAPL    ", uint32(1_632_500)),
		itchfile.Message('E', 1, 34201e9, uint64(1), shares, uint64(1))))
	if err := errors.Join(err, z.Close()); err != nil {
		term.t.Fatal(err)
	}
	term.save(name, file.Bytes())
}

// saveWorkbook saves a workbook whose sheet Fills has the rows "Time", "Price" and "2026-10-12 09:30:00", 12.5.
func saveWorkbook(term *terminal) {
	book, err := os.ReadFile(filepath.Join("testdata", "statement.xlsx"))
	if err != nil {
		term.t.Fatal(err)
	}
	term.save("statement.xlsx", book)
}

// doubts matches the warnings that a command is probably not what was meant.
var doubts = regexp.MustCompile(`symbols are mixed|has both signs|no field is the symbol|may be the field|` +
	`with different values|start of 1970|means its midnight|range .*is empty|from is a sequence number`)
