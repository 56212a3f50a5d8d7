//go:build unix

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A step is what a page tells its reader to do: run a command, or save a file.
type step struct {
	line    int
	command string
	output  string // as the page shows it
	shown   bool   // whether it shows the output, which may be empty
	file    string // if set, the step saves content under this name
	content string
}

var (
	fencedBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")
	savedAs     = regexp.MustCompile("[Ss]ave[^`]*\\sas\\s`([\\w./]+)`")
)

func readPage(t *testing.T, name string) string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join("..", "..", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// stepsOf reads a page by the conventions in docs/internals/testing.md.
func stepsOf(page string) []step {
	var steps []step
	for _, at := range fencedBlock.FindAllStringSubmatchIndex(page, -1) {
		language := page[at[2]:at[3]]
		body := page[at[4]:at[5]]
		line := strings.Count(page[:at[4]], "\n") + 1
		paragraphs := strings.Split(strings.TrimSpace(page[:at[0]]), "\n\n")
		saved := savedAs.FindStringSubmatch(paragraphs[len(paragraphs)-1])
		switch {
		case language == "sh", language == "console":
			steps = append(steps, commandsOf(body, line, language == "console")...)
		case saved != nil:
			steps = append(steps, step{line: line, file: saved[1], content: body})
		}
	}
	return steps
}

// commandsOf splits a block. In a session, commands have a prompt and the other lines are their output.
func commandsOf(block string, first int, session bool) []step {
	var steps []step
	for i, line := range slices.Collect(strings.Lines(block)) {
		command, prompted := strings.CutPrefix(line, "$ ")
		last := len(steps) - 1
		switch {
		case last >= 0 && unfinished(steps[last].command):
			steps[last].command += line
		case last >= 0 && session && !prompted:
			steps[last].output += line
		default:
			steps = append(steps, step{line: first + i, command: command, shown: session})
		}
	}
	return steps
}

func unfinished(command string) bool {
	if strings.Contains(command, "<<") {
		return !strings.HasSuffix(command, "\nEOF\n")
	}
	return strings.HasSuffix(command, "\\\n") || strings.HasSuffix(command, "|\n")
}

// matches compares output with what a page shows, where … stands for a part of a line that varies.
func matches(output, shown string) bool {
	pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(shown)), "…", ".*")
	return regexp.MustCompile("^" + pattern + "$").MatchString(strings.TrimSpace(output))
}

func TestStepsOfAPage(t *testing.T) {
	page := "Save this as `a.csv`:\n\n```csv\nx\n```\n\n```go\nfragment\n```\n\n" +
		"```sh\ncat <<EOF\n$ 1\nEOF\nls\n```\n\n```console\n$ a |\n  b\nout\n$ c\n```\n"
	want := []step{
		{line: 4, file: "a.csv", content: "x\n"},
		{line: 12, command: "cat <<EOF\n$ 1\nEOF\n"},
		{line: 15, command: "ls\n"},
		{line: 19, command: "a |\n  b\n", output: "out\n", shown: true},
		{line: 22, command: "c\n", shown: true},
	}
	if got := stepsOf(page); !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
	for output, want := range map[string]bool{"1.5,x\n": true, "125,x\n": false, "1.5,x\nmore\n": false, "": false} {
		if matches(output, "1.5,…\n") != want {
			t.Errorf("%q: want %v", output, want)
		}
	}
}
