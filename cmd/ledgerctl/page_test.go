//go:build unix

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestMigrationPage: the commands of docs/migration.md print what the page says.
func TestMigrationPage(t *testing.T) { checkPageOutput(t, "migration.md") }

func TestIdentifiersPage(t *testing.T) { checkPageOutput(t, "identifiers.md") }

func TestFIXPage(t *testing.T) { checkPageOutput(t, "fix.md") }

func TestSchemaChangesPage(t *testing.T) { checkPageOutput(t, "schema-changes.md") }

// checkPageOutput runs the commands of a page in docs, and compares their output with the page.
func checkPageOutput(t *testing.T, name string) {
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", name))
	if err != nil {
		t.Fatal(err)
	}
	dir, steps := t.TempDir(), 0
	var command, want string
	check := func() {
		if command == "" {
			return
		}
		cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
		cmd.Dir = dir
		if got, err := cmd.CombinedOutput(); err != nil || string(got) != want {
			t.Errorf("%s\nprints (%v)\n%s\nand the page says\n%s", command, err, got, want)
		}
		steps++
	}
	for line := range strings.Lines(string(page)) {
		text, shown := strings.CutPrefix(line, "    ")
		next, isCommand := strings.CutPrefix(text, "$ ")
		switch {
		case shown && isCommand:
			check()
			command, want = next, ""
		case shown:
			want += text
		}
	}
	check()
	if steps < 4 {
		t.Errorf("the page has only %d commands", steps)
	}
}
