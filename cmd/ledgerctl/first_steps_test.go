//go:build unix

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestFirstSteps runs the commands of README.md and then of docs/getting-started.md in one directory, as a new
// user would. It skips the lines that build and install; CI runs make demo itself.
func TestFirstSteps(t *testing.T) {
	dir, bin := t.TempDir(), t.TempDir()
	goBuild(t, filepath.Join(bin, "exchange"), "../../examples/exchange")
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))

	readme := readPage(t, "README.md")
	runPage(t, dir, readme, map[string]string{
		"exchange":            "fingerprint",
		"ledgerctl ls":        "trades",
		"ledgerctl query":     "HALO",
		"ledgerctl book":      "HALO",
		"ledgerctl positions": "ACME",
		"ledgerctl dump":      "first_seq,count\n0,",
		"ledgerctl serve":     "ACME",
	})

	guide := readPage(t, "docs/getting-started.md")
	runPage(t, dir, guide, map[string]string{
		"printf":           "first_seq,count\n0,2\n",
		"ledgerctl dump":   ",64124",
		"ledgerctl query":  "BTC,4,",
		"ledgerctl verify": "ok: 2 records",
	})
	program := regexp.MustCompile("(?s)```go\n(.+?)```").FindStringSubmatch(guide)
	promised := regexp.MustCompile("It prints `(.+?)` and `(.+?)`").FindStringSubmatch(guide)
	if program == nil || promised == nil {
		t.Fatal("the guide lacks its Go program or that program's output")
	}
	source := filepath.Join(dir, "main.go")
	if err := os.WriteFile(source, []byte(program[1]), 0o600); err != nil {
		t.Fatal(err)
	}
	goBuild(t, filepath.Join(bin, "guide"), source)
	if got, want := runPageCommand(t, dir, "guide"), promised[1]+"\n"+promised[2]+"\n"; got != want {
		t.Errorf("the guide's program prints %q, want %q", got, want)
	}
}

func readPage(t *testing.T, name string) string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join("..", "..", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

func goBuild(t *testing.T, output, source string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", output, source)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

// runPage runs a page's indented commands. Each key of want must be the prefix of at least one command,
// and the output of those commands must contain its value.
func runPage(t *testing.T, dir, page string, want map[string]string) {
	t.Helper()
	seen := make(map[string]bool)
	setup := regexp.MustCompile(`^(make|go|export) `)
	for _, m := range regexp.MustCompile(`(?m)^    (\S.*)$`).FindAllStringSubmatch(
		strings.ReplaceAll(page, "|\n    ", "|"), -1) {
		command := m[1]
		if setup.MatchString(command) {
			continue
		}
		out := runPageCommand(t, dir, command)
		for prefix, text := range want {
			if strings.HasPrefix(command, prefix) {
				seen[prefix] = true
				if !strings.Contains(out, text) {
					t.Errorf("%s: no %q in\n%s", command, text, out)
				}
			}
		}
	}
	for prefix := range want {
		if !seen[prefix] {
			t.Errorf("the page has no command %q", prefix)
		}
	}
}

// runPageCommand runs one shell command and returns its output. It stops commands that would run forever.
func runPageCommand(t *testing.T, dir, command string) string {
	t.Helper()
	if root, ok := strings.CutPrefix(command, "ledgerctl serve "); ok {
		s := startServe(t, filepath.Join(dir, root))
		defer s.stop()
		return s.run("", "latest", s.url+"fills", "--by", "sym")
	}
	follows := strings.Contains(command, "--follow")
	if follows {
		command = "exec " + command
	}
	if strings.HasPrefix(command, "exchange ") {
		command += " --orders 20000" // a shorter day
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir = dir
	if follows {
		firstLine(t, cmd, "seq,ts,px,qty,taker,maker,sym,side,flags")
		return ""
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}
