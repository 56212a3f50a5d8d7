package documented

import (
	"flag"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"example.com/ledger/internal/testkit/longtest"
)

const list = "names.txt"

var update = flag.String("update", "", "write "+list+" from the release whose source is in this `directory`")

// names has entries such as "go stream.Reader.Range", "python connect" and "ledgerctl query --by".
type names map[string]bool

func TestDocumentedNamesExist(t *testing.T) {
	longtest.Sequential(t)
	promised := strings.Split(strings.TrimSpace(read(t, os.DirFS("."), list)), "\n")
	if *update != "" {
		promised = nextPromise(t, os.DirFS(*update), promised)
		if err := os.WriteFile(list, []byte(strings.Join(promised, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range broken(t, os.DirFS("../../.."), promised) {
		t.Errorf("%s is gone: restore it, or add it to the table of removals in CHANGELOG.md", name)
	}
}

// nextPromise keeps the earlier names that a release has, because a page may show a name in a way that survey misses.
func nextPromise(t *testing.T, release fs.FS, earlier []string) []string {
	declared, shown := survey(t, release)
	for _, name := range earlier {
		if declared[name] {
			shown[name] = true
		}
	}
	return slices.Sorted(maps.Keys(shown))
}

// survey returns the public names of a source tree, and those of them that its manual shows.
func survey(t *testing.T, tree fs.FS) (declared, shown names) {
	declared, shown = names{}, names{}
	surveyGo(t, tree, declared, shown)
	for _, l := range languages {
		l.survey(t, tree, declared, shown)
	}
	for _, name := range commandsAndFlags(read(t, tree, "docs/reference/cli.md")) {
		declared[name], shown[name] = true, true
	}
	return declared, shown
}

// broken returns the promised names that the tree lacks without an upgrade step.
func broken(t *testing.T, tree fs.FS, promised []string) []string {
	declared, _ := survey(t, tree)
	removals := removals(read(t, tree, "CHANGELOG.md"))
	return slices.DeleteFunc(slices.Clone(promised), func(name string) bool {
		return declared[name] || slices.ContainsFunc(removals, func(removal string) bool { return covers(removal, name) })
	})
}

var (
	firstCell = regexp.MustCompile(`(?m)^\| (.*?) \| .+ \|$`)
	codeSpan  = regexp.MustCompile("`([^`]+)`")
)

// removals returns the names in the first column of the next release's table of removals.
func removals(changelog string) (found []string) {
	_, unreleased, _ := strings.Cut(changelog, "\n## Unreleased\n")
	unreleased, _, _ = strings.Cut(unreleased, "\n## ")
	_, table, _ := strings.Cut(unreleased, "\n| Removed | Step |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	for _, cell := range submatches(firstCell, table) {
		found = append(found, submatches(codeSpan, cell)...)
	}
	return found
}

// covers reports whether a removal stands for a name. A type includes its members, and a command its flags.
func covers(removal, name string) bool {
	return regexp.MustCompile(` ` + regexp.QuoteMeta(removal) + `($|[. ])`).MatchString(name)
}

func read(t *testing.T, tree fs.FS, name string) string {
	t.Helper()
	content, err := fs.ReadFile(tree, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// submatches returns the first group of each match.
func submatches(pattern *regexp.Regexp, text string) (found []string) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}

func TestOnlyAnUpgradeStepExcusesARemoval(t *testing.T) {
	tree := fstest.MapFS{}
	write := func(name, text string) { tree[name] = &fstest.MapFile{Data: []byte(text)} }
	write("README.md", "Call `stream.Open`, and `Close`.")
	write("docs/python.md", "Call `connect`.")
	write("docs/reference/cli.md", "\n## ledgerctl seal\n\n```text\n  -y, --yes   agree\n```\n")
	write("python/src/ledger_client/_client.py", "def connect(): ...\ndef unseen(): ...\n")
	write("stream/open.go", "package stream\ntype Stream struct{}\nfunc Open() *Stream\nfunc Unseen()\n"+
		"func (s *Stream) Close()\n")
	_, shown := survey(t, tree)
	promised := slices.Sorted(maps.Keys(shown))
	want := []string{"go stream.Open", "go stream.Stream", "go stream.Stream.Close", "ledgerctl seal",
		"ledgerctl seal --yes", "python connect"}
	if !slices.Equal(promised, want) {
		t.Fatalf("the manual shows %q, want %q", promised, want)
	}

	write("docs/reference/cli.md", "\n## ledgerctl seal\n")
	write("python/src/ledger_client/_client.py", "")
	write("stream/open.go", "package stream\n")
	write("CHANGELOG.md", "\n## Unreleased\n\n| Removed | Step |\n| --- | --- |\n"+
		"| `stream.Stream`, `--yes` | Use `stream.Open`. |\n\n## Release 1\n\n| Removed | Step |\n| `connect` | Stop. |\n")
	want = []string{"go stream.Open", "python connect"}
	if got := broken(t, tree, promised); !slices.Equal(got, want) {
		t.Errorf("broken names: %q, want %q", got, want)
	}
}
