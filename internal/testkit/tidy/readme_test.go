package tidy

import (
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
