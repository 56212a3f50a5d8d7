//go:build unix

package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/itchfile"
)

const (
	makeIDs = `ledgerctl create data/requests --field client_order_id:char24 --field px:i32 --field qty:i32 &&
		printf 'ts,client_order_id,px,qty\n1s,DESK-1,10,5\n' | ledgerctl append data/requests &&
		ledgerctl create data/executions --field order_id:char24 --field exec_id:char8 --field px:i32 --field qty:i32 &&
		printf 'ts,order_id,exec_id,px,qty\n2s,DESK-1,EX-7,10,5\n' | ledgerctl append data/executions`
	makeReports = ` && ledgerctl create data/reports --shape execution &&
		printf '%s\n' ts,px,qty,exec,ref,order,client,prior,account,sym,session,day,flags,kind,side \
			1s,10,5,E1,,O1,C2,C1,1,1,1,20261012,0,replace,buy 2s,10,5,E2,,O1,C2,,1,1,1,20261012,0,execute,buy |
		ledgerctl append data/reports && ledgerctl create data/broker --field exec_id:char8 --field qty:i32 &&
		printf 'ts,exec_id,qty\n2s,E2,5\n' | ledgerctl append data/broker`
	exportFills = `ledgerctl export data/fills -o fills.parquet && ledgerctl dump data/fills > fills.csv`
	// The columns have the names that binary-formats.md maps.
	exportTicks = `ledgerctl create venue --field time:i64 --field price:i64:2 --field ticker:u16 &&
		printf 'ts,time,price,ticker\n2020-01-01T00:00:00Z,1577836800000000000,1.25,ACME\n' |
		ledgerctl append venue --learn ticker && ledgerctl export venue -o ticks.arrow`
)

// guides lists the pages whose commands run on the demo's day. Other pages have tests of their own.
var guides = []struct {
	page    string
	prepare string
	replace []string // pairs, for what needs a network or runs until it is stopped
	want    map[string]string
}{
	{"queries.md", makeIDs, nil, map[string]string{"ledgerctl query data/fills -s 'sum(px*qty)": "HALO",
		"ledgerctl query data/executions": "DESK-1,5,10.0000,EX-7"}},
	{"records.md", "true", nil, map[string]string{"ledgerctl dump data/quotes": "ACME"}},
	{"trading.md", makeIDs + makeReports + " && cp -R data/orders data/aapl",
		[]string{" --follow", "", "19169737", "4711"},
		map[string]string{"ledgerctl bars data/fills --ticks": "HALO", "ledgerctl book data/aapl --levels": "ACME",
			"ledgerctl lifecycle data/reports": "O1,C2,E2"}},
	{"partitions.md", exportFills + " && rm -r data/fills", []string{"3:1042", "3:104"},
		map[string]string{"ledgerctl candles": "HALO"}},
	{"compaction.md", "true", nil, map[string]string{"ledgerctl dump": "seq,ts"}},
	{"operations.md", "for n in risk old; do ledgerctl consumers data/fills --name $n --position 0; done", nil, nil},
	{"restore.md", "true", []string{"/mnt/", ""}, nil},
	{"engines.md", "mkdir bucket && ledgerctl tier set data/fills file://$PWD/bucket && ledgerctl tier upload data/fills",
		[]string{"duckdb ", "true ", "bin/ledger-iceberg ", "true "}, nil},
	{"evidence.md", "mkdir auditor", []string{"/mnt/", "", "ledgerctl serve data", "exec ledgerctl serve data --check"},
		map[string]string{
			"ledgerctl evidence check fill.proof": "covers record 700", "ledgerctl evidence check week.proof": "extends",
			"ledgerctl verify": "0 not covered", "ledgerctl evidence new-generation": "generation 2",
		}},
	{"tier.md", "mkdir bucket", []string{
		"s3://archive/venue", "file://$PWD/bucket", " --region eu-central-1", "", "adopt data/fills", "adopt data/fills --yes",
		"ledgerctl tier restore", "ledgerctl tier upload data/fills && rm -r data && ledgerctl tier restore",
		"ledgerctl create layout", "mv data/fills 000 && mkdir data/fills && mv 000 data/fills && ledgerctl create layout",
	}, map[string]string{"ledgerctl verify": "ok: ", "ledgerctl tier adopt": "owns its bucket"}},
	{"binary-formats.md", exportFills + " && rm -r data/fills && " + exportTicks, nil,
		map[string]string{"ledgerctl import data/fills": "px:i32:2", "ledgerctl import data/ticks": "2020-01-01",
			"ledgerctl candles data/nasdaq": "2019-01-31T14:30:00"}},
}

// writeITCH writes a compressed file with an order and its execution.
func writeITCH(t *testing.T, path string, shares uint32) {
	t.Helper()
	var file bytes.Buffer
	z := gzip.NewWriter(&file)
	_, err := z.Write(slices.Concat(
		itchfile.Message('A', 1, 34200e9, uint64(1), "S", uint32(100), "AAPL    ", uint32(1_632_500)),
		itchfile.Message('E', 1, 34201e9, uint64(1), shares, uint64(1))))
	if err := errors.Join(err, z.Close(), os.WriteFile(path, file.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
}

func TestGuides(t *testing.T) {
	day, bin := t.TempDir(), t.TempDir()
	goBuild(t, filepath.Join(bin, "exchange"), "../../examples/exchange")
	runPageCommand(t, day, filepath.Join(bin, "exchange")+
		" --dir data --keep 0 --trades --quotes --names ACME,BOLT,CRUX,DYNA,ECHO,FLUX,GRID,HALO --orders 40000")
	writeITCH(t, filepath.Join(day, "01302019.NASDAQ_ITCH50.gz"), 40)
	writeITCH(t, filepath.Join(day, "S013119-v50.txt.gz"), 60)
	// Code blocks, and sessions with their output, are not commands to run.
	notCommands := regexp.MustCompile("(?s)```.*?```|\n    \\$ .*?\n\n")
	for _, g := range guides {
		t.Run(g.page, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(day)); err != nil {
				t.Fatal(err)
			}
			runPageCommand(t, dir, g.prepare)
			page := notCommands.ReplaceAllString(readPage(t, "docs/"+g.page), "\n")
			if !strings.Contains(page, "\n    ledgerctl ") {
				t.Fatal("the page has no commands")
			}
			runPage(t, dir, strings.NewReplacer(append(g.replace, "\\\n", "")...).Replace(page), g.want)
		})
	}
}

// TestGuidePrograms runs each whole program of a page that is followed by its output.
func TestGuidePrograms(t *testing.T) {
	for _, page := range []string{"embedding.md", "exactly-once.md", "latency.md"} {
		ran := false
		blocks := strings.Split(readPage(t, "docs/"+page), "```")
		for i := 1; i+2 < len(blocks); i += 2 {
			program, isGo := strings.CutPrefix(blocks[i], "go\n")
			want, isOutput := strings.CutPrefix(blocks[i+2], "text\n")
			if !isGo || !isOutput || !strings.HasPrefix(program, "package main") {
				continue
			}
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(program), 0o600); err != nil {
				t.Fatal(err)
			}
			goBuild(t, filepath.Join(dir, "program"), filepath.Join(dir, "main.go"))
			if got := runPageCommand(t, dir, "./program"); got != want {
				t.Errorf("the program of %s prints\n%s", page, got)
			}
			ran = true
		}
		if !ran {
			t.Errorf("%s has no program", page)
		}
	}
}
