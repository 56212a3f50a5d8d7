package tidy

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestReadme: the README, the package comment and the example show one program. TestGuides of cmd/ledgerctl runs
// it from the README.
func TestReadme(t *testing.T) {
	_, program, _ := strings.Cut(readRoot(t, "README.md"), "```go\n")
	program, _, _ = strings.Cut(program, "```")
	_, body, found := strings.Cut(program, "func main() {\n")
	if !found {
		t.Fatal("the README shows no program")
	}
	comment := regexp.MustCompile(`(?m)^//\t?`).ReplaceAllString(readRoot(t, "doc.go"), "")
	if !strings.Contains(comment, program) {
		t.Errorf("doc.go does not show the README's program:\n%s", program)
	}
	if !strings.Contains(readRoot(t, "example_embed_test.go"), strings.TrimSuffix(body, "}\n")) {
		t.Errorf("example_embed_test.go does not run what the README shows:\n%s", body)
	}
}

// TestOverviewListsEveryPackage: doc.go puts each top-level package into one of its groups.
func TestOverviewListsEveryPackage(t *testing.T) {
	_, groups, _ := strings.Cut(readRoot(t, "doc.go"), "# Packages")
	for pkg := range importGraph(t) {
		noLibrary := pkg == "." || pkg == "bench" || pkg == "python" || pkg == "libledger"
		if noLibrary || strings.Contains(pkg, "/") {
			continue
		}
		if !regexp.MustCompile(`(?m)^//\t(\w+, )?` + pkg + `[, ]`).MatchString(groups) {
			t.Errorf("doc.go does not list package %s", pkg)
		}
	}
}

// TestGuideCodeRuns: these blocks of the guides are in programs that run. TestGuides of cmd/ledgerctl runs their
// whole programs.
func TestGuideCodeRuns(t *testing.T) {
	checkShown(t, "docs/exactly-once.md", "replay.Run(", "examples/broker/main.go")
	checkShown(t, "docs/embedding.md", ".Consume(", "store/example_test.go")
	checkShown(t, "docs/data-modelling.md", "", "store/example_test.go")
}

// checkShown expects each block of Go in a page that contains a text to be in a source file.
func checkShown(t *testing.T, name, containing, source string) {
	root := filepath.Join("..", "..", "..")
	page, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	runs, err := os.ReadFile(filepath.Join(root, source))
	if err != nil {
		t.Fatal(err)
	}
	unindented := func(s string) string { return regexp.MustCompile(`(?m)^\s+`).ReplaceAllString(s, "") }
	shown := false
	for _, b := range regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		if !strings.Contains(b[1], containing) {
			continue
		}
		shown = true
		if !strings.Contains(unindented(string(runs)), unindented(b[1])) {
			t.Errorf("%s doesn't run what %s shows:\n%s", source, name, b[1])
		}
	}
	if !shown {
		t.Errorf("%s shows no such Go", name)
	}
}

// advisoryTables lists the tables of docs/advisories.md by the part of the README's Status that counts their rows.
var advisoryTables = map[string][]string{
	"The engine":                           {"Batches and reads", "Creation", "The engine"},
	"Server and cluster":                   {"Nodes", "Servers and clusters"},
	"Access control and evidence":          {"Access", "Security"},
	"Python, Java, C, C++, Rust and Kafka": {"Python's schema", "Python, Java, C, Rust and Kafka"},
	"Go structs, consumers and replays": {"Programs and their streams", "Go structs", "Consumers",
		"Go programs, strings and migrations", "Producers, consumers and replays"},
	"Retention, backups and buckets": {"Backups and tiers", "Backups", "Retention, backups and buckets"},
	"Imports, FIX and the drop copy": {"Appended files", "Imports", "FIX logs and the drop copy",
		"Other imports, and appends of text"},
	"Queries, orders and positions": {"Sides, roles and absent values", "Orders and positions", "Nulls and words",
		"Results and saved positions"},
}

func TestReadmeCountsTheAdvisories(t *testing.T) {
	row := regexp.MustCompile(`(?m)^\| (to )?\d`)
	rows := map[string]int{}
	for _, table := range strings.Split(readRoot(t, "docs/advisories.md"), "\n### ")[1:] {
		heading, _, _ := strings.Cut(table, "\n")
		rows[heading] = len(row.FindAllString(table, -1))
	}
	readme := readRoot(t, "README.md")
	for part, headings := range advisoryTables {
		count := 0
		for _, heading := range headings {
			count += rows[heading]
			delete(rows, heading)
		}
		if !regexp.MustCompile(fmt.Sprintf(`\| %s \| \w+ \| %d \|`, regexp.QuoteMeta(part), count)).MatchString(readme) {
			t.Errorf("the README does not give %q its %d advisories", part, count)
		}
	}
	if len(rows) > 0 {
		t.Errorf("no part of the README counts these tables: %v", rows)
	}
}
