package cli

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// manualPage returns a page of the manual.
func manualPage(t *testing.T, name string) string {
	t.Helper()
	page, err := os.ReadFile("../../../../docs/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// TestImportPage runs the examples of the page: each file that it shows, and each
// command, prints what the page says.
func TestImportPage(t *testing.T) {
	longtest.SlowSequential(t)
	page := manualPage(t, "reference/presets.md")
	t.Chdir(t.TempDir())
	shown := []string{"csv", "jsonl", "fix", "itch"} // presets; TestGuides runs these in their guides
	for _, block := range strings.Split(page, "```console\n")[1:] {
		block, _, _ = strings.Cut(block, "```")
		for _, step := range strings.Split("\n"+block, "\n$ ")[1:] {
			line, rest, _ := strings.Cut(strings.TrimSuffix(step, "\n")+"\n", "\n")
			if name, ok := strings.CutPrefix(line, "cat "); ok {
				if err := os.WriteFile(name, []byte(rest), 0o640); err != nil {
					t.Fatal(err)
				}
				continue
			}
			args := fields(strings.TrimPrefix(line, "ledgerctl "))
			if i := slices.Index(args, "--preset"); i > 0 {
				shown = append(shown, args[i+1])
				args = append(args, "--durability", "os")
			}
			code, out, errs := command(t, args...)
			if code != 0 || rest != "" && out != rest {
				t.Errorf("%s: exit code %d, %s\n%s\nwant\n%s", line, code, errs, out, rest)
			}
		}
	}
	for _, name := range presetNames() {
		binary := strings.HasPrefix(name, "dbn-") || name == presetOriginal // which a page can't show
		if !binary && !slices.Contains(shown, name) {
			t.Errorf("no example for --preset %s", name)
		}
	}
}

// TestImportPageTimes reads the table of times in the page about values.
func TestImportPageTimes(t *testing.T) {
	page := manualPage(t, "reference/values.md")
	rows := regexp.MustCompile("(?m)^\\| `(.+)` \\| `(.+)` \\| (\\d.+) \\|$").FindAllStringSubmatch(page, -1)
	var shown []string
	for _, row := range rows {
		format, err := walltime.ParseFormat(row[2])
		if err != nil {
			t.Fatal(err)
		}
		r, err := walltime.NewReader(format, walltime.Options{Unit: schema.Nanosecond, Date: "2024-12-31"})
		if err != nil {
			t.Fatal(err)
		}
		ts, err := r.Read(row[1], "")
		if got := time.Unix(0, ts).UTC().Format(time.RFC3339Nano); err != nil || got != row[3] {
			t.Errorf("%s as %s is %s, %v, want %s", row[1], row[2], got, err, row[3])
		}
		shown = append(shown, row[2])
	}
	for _, name := range walltime.Names() {
		if !slices.Contains(shown, name) {
			t.Errorf("no example for --time-format %s", name)
		}
	}
}
