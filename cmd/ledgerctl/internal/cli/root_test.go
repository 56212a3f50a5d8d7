package cli

import (
	"io"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/testkit/longtest"
)

// verbs returns every verb of a fresh command tree.
func verbs() []*cobra.Command {
	root := newRoot(&app{errs: io.Discard, out: newOutput(io.Discard)})
	all := append([]*cobra.Command{root}, root.Commands()...)
	for _, v := range root.Commands() {
		all = append(all, v.Commands()...)
	}
	return all
}

// TestOneCommand: a command that is built alone is the same as among all.
func TestOneCommand(t *testing.T) {
	for _, want := range newRoot(&app{}).Commands() {
		got := newRootFor(&app{}, []string{want.Name()}).Commands()
		if want.GroupID != groupHelp && (len(got) != 1 || got[0].UsageString() != want.UsageString()) {
			t.Errorf("%s alone is another command, or one of %d", want.Name(), len(got))
		}
	}
}

// TestHelp: every verb tells what it does, by example, within 80 columns, and
// each of its flags does.
func TestHelp(t *testing.T) {
	for _, v := range verbs() {
		if v.Short == "" || v.Example == "" || (v.Long == "" && v.Name() != "help") {
			t.Errorf("%s lacks a short or long help or an example", v.Name())
		}
		if strings.HasSuffix(v.Short, ".") {
			t.Errorf("%s: short help ends with a full stop", v.Name())
		}
		files := v.Name() == "inspect" || v.Name() == "import" // which the shell completes
		if v.HasParent() && v.ValidArgsFunction == nil && !files {
			t.Errorf("%s doesn't complete its arguments", v.Name())
		}
		for line := range strings.Lines(fullHelp(v)) {
			if n := utf8.RuneCountInString(strings.TrimRight(line, "\n")); n > 80 {
				t.Errorf("%s: a line of its help has %d columns: %s", v.Name(), n, line)
			}
		}
	}
}

// TestExamples: what the help shows is accepted.
func TestExamples(t *testing.T) {
	longtest.SlowSequential(t)
	shown, quoted := 0, regexp.MustCompile(`'[^'\n]*'`)
	for _, v := range verbs() {
		example := quoted.ReplaceAllStringFunc(v.Example, strings.NewReplacer(" ", "", "&", "", "|", "").Replace)
		for _, line := range strings.FieldsFunc(strings.ReplaceAll(example, "\\\n", " "),
			func(r rune) bool { return strings.ContainsRune("\n|&;()", r) }) {
			words := strings.Fields(line)
			if len(words) == 0 || words[0] != "ledgerctl" {
				continue
			}
			for i, w := range words {
				if w == "<" || w == ">" {
					words = words[:i]
					break
				}
			}
			shown++
			root := newRoot(&app{errs: io.Discard, out: newOutput(io.Discard)})
			cmd, args, err := root.Find(words[1:])
			if err == nil {
				err = cmd.ParseFlags(args)
			}
			if err == nil {
				err = cmd.ValidateArgs(cmd.Flags().Args())
			}
			if err == nil {
				err = cmd.ValidateFlagGroups()
			}
			if err != nil {
				t.Errorf("%s: example %q: %v", v.Name(), line, err)
			}
		}
	}
	if shown < 20 {
		t.Fatalf("only %d examples were tried", shown)
	}
}

// FuzzArguments: no command line makes the command panic or end with another code
// than its own. No verb runs: flags and arguments are read, that is all.
func FuzzArguments(f *testing.F) {
	for _, v := range verbs() {
		for line := range strings.Lines(v.Example) {
			f.Add(strings.TrimPrefix(strings.TrimSpace(line), "ledgerctl "))
		}
	}
	f.Add("dump a --from=-1 --columns ,,\x00 --limit 99999999999999999999")
	f.Fuzz(func(t *testing.T, line string) {
		a := &app{errs: io.Discard, out: newOutput(io.Discard)}
		root := newRoot(a)
		run := func(*cobra.Command, []string) error { a.began = true; return nil }
		var disarm func(of *cobra.Command)
		disarm = func(of *cobra.Command) {
			for _, v := range of.Commands() {
				if v.Name() != "help" {
					v.RunE = run
				}
				disarm(v)
			}
		}
		disarm(root)
		root.SetArgs(strings.Split(line, " "))
		root.SetOut(io.Discard)
		root.SetErr(io.Discard)
		cmd, err := root.ExecuteC()
		if code := a.exit(cmd, err); code != exitOK && code != exitUsage {
			t.Fatalf("%q: exit code %d, %v", line, code, err)
		}
	})
}

func TestHelpDividesTheReadingCommands(t *testing.T) {
	usage := verbs()[0].UsageString()
	for _, want := range []string{"Read records:\n  dump ", "Analyse:\n  query ", "Inspect:\n  ls ", "Import FIX"} {
		if !strings.Contains(usage, want) {
			t.Errorf("the help lacks %q", want)
		}
	}
}
