package cli

import (
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func allCommands() []*cobra.Command {
	root := newRoot(&app{errs: io.Discard, out: newOutput(io.Discard)})
	root.InitDefaultHelpCmd()
	return visibleCommands(root)
}

// helpOf runs a command line that prints help, and checks the width of the lines.
func helpOf(t *testing.T, line string) string {
	t.Helper()
	code, out, errs := command(t, strings.Fields(line)...)
	if code != 0 || errs != "" {
		t.Errorf("%s: exit code %d and %q", line, code, errs)
	}
	for text := range strings.SplitSeq(out, "\n") {
		if n := utf8.RuneCountInString(text); n > 80 {
			t.Errorf("%s: a line has %d columns: %s", line, n, text)
		}
	}
	return out
}

func TestShortHelpFitsOneScreen(t *testing.T) {
	for _, cmd := range allCommands() {
		name := commandName(cmd)
		help := helpOf(t, name+" -h")
		if lines := strings.Count(help, "\n"); lines > 24 {
			t.Errorf("%s -h has %d lines:\n%s", name, lines, help)
		}
		if !strings.HasSuffix(help, cmd.CommandPath()+" --help has the rest.\n") {
			t.Errorf("%s -h does not end with --help:\n%s", name, help)
		}
		for _, sub := range cmd.Commands() {
			if !strings.Contains(help, " "+sub.Name()) {
				t.Errorf("%s -h lacks the command %s", name, sub.Name())
			}
		}
	}
}

func TestHelpBeginsWithUsageAndExamples(t *testing.T) {
	for _, cmd := range allCommands() {
		name := commandName(cmd)
		short, full := helpOf(t, name+" -h"), helpOf(t, name+" --help")
		for _, help := range []string{short, full} {
			parts := strings.Split(help, "\n\n") // the first is the summary, of one line
			if !strings.HasPrefix(parts[1], "Usage:\n  "+cmd.CommandPath()) || parts[2] != "Examples:\n"+cmd.Example {
				t.Errorf("the help of %q begins otherwise:\n%s", name, help)
			}
		}
		if !strings.Contains(full, cmd.Long) || full != helpOf(t, "help "+name) {
			t.Errorf("%s --help lacks the description, or differs from help %[1]s", name)
		}
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !strings.Contains(full, "--"+f.Name+" ") {
				t.Errorf("%s --help lacks --%s", name, f.Name)
			}
		})
	}
}

// TestHelpNamesPagesThatExist keeps the paths in the help right when pages of the manual move.
func TestHelpNamesPagesThatExist(t *testing.T) {
	pages := regexp.MustCompile(`docs/[\w/-]+\.md`).FindAllString(reference(allCommands()[0]), -1)
	if len(pages) == 0 {
		t.Fatal("the help names no page")
	}
	for _, page := range pages {
		if _, err := os.Stat("../../../../" + page); err != nil {
			t.Error(err)
		}
	}
}

func TestTopicsStandOnce(t *testing.T) {
	const grammar = "between 1 and 5"
	for _, line := range []string{"help filters", "man filters"} {
		if _, out, _ := command(t, strings.Fields(line)...); !strings.Contains(out, grammar) {
			t.Errorf("%s lacks the grammar:\n%s", line, out)
		}
	}
	for _, topic := range topics {
		helpOf(t, "help "+topic.name)
	}
	for _, cmd := range allCommands() {
		name := commandName(cmd)
		for _, help := range []string{helpOf(t, name+" -h"), helpOf(t, name+" --help")} {
			if strings.Contains(help, grammar) {
				t.Errorf("the help of %s repeats the grammar", name)
			}
			if cmd.Flags().Lookup("where") != nil && !strings.Contains(help, "ledgerctl help filters") {
				t.Errorf("the help of %s does not point to the grammar", name)
			}
		}
	}
}
