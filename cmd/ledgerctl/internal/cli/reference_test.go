package cli

import (
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var updateReference = flag.Bool("update-reference", false, "rewrite docs/reference/cli.md from the command tree")

const referencePath = "../../../../docs/reference/cli.md"

const referenceHeader = `# Command reference

<!-- Generated from the help of ledgerctl. Do not edit: change the help and run "make docs". -->

This page has the same text as ` + "`ledgerctl COMMAND --help`" + `, and ` + "`-h`" + ` prints one screen of it.
Flags that several commands share are described [once, at the end](#shared-flags).

`

// TestReference fails if docs/reference/cli.md differs from the help. "make docs" regenerates the page.
func TestReference(t *testing.T) {
	t.Setenv("LEDGER_CONFIG", "") // the default of serve --config
	want := reference(newRoot(&app{errs: io.Discard, out: newOutput(io.Discard)}))
	if strings.Contains(want, "(default [])") {
		t.Error("the help shows an empty list as a default")
	}
	if *updateReference {
		if err := os.WriteFile(referencePath, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(referencePath)
	if err != nil {
		t.Fatal(err)
	}
	if strings.ReplaceAll(string(got), "\r\n", "\n") != want {
		t.Error(`docs/reference/cli.md is out of date: run "make docs"`)
	}
}

// sharedMin is the number of commands from which a flag is described only once.
const sharedMin = 3

// reference renders an index, one section per command, and the shared flags as Markdown.
func reference(root *cobra.Command) string {
	root.InitDefaultHelpCmd()
	commands := visibleCommands(root)
	shared := sharedFlags(commands)
	var sections strings.Builder
	for _, cmd := range commands {
		sections.WriteString(referenceSection(cmd, shared))
	}
	for _, t := range topics {
		fmt.Fprintf(&sections, "\n## Help on %s\n\n%s.\n%s", t.name, t.summary, textBlock(t.text))
	}
	sections.WriteString("\n## Shared flags\n\nA command has these flags only if its section names them.\n")
	sections.WriteString(textBlock(labelDefaults(shared).FlagUsagesWrapped(100)))
	return referenceHeader + referenceIndex(root) + sections.String()
}

// referenceIndex links to the root's commands, by their groups. A command's subcommands follow its section.
func referenceIndex(root *cobra.Command) string {
	var index strings.Builder
	for _, group := range root.Groups() {
		var links []string
		for _, cmd := range commandsIn(root, group) {
			links = append(links, fmt.Sprintf("[%s](#ledgerctl-%[1]s)", cmd.Name()))
		}
		fmt.Fprintf(&index, "- %s %s\n", group.Title, joinInLines(links, 3, "\n  "))
	}
	return index.String()
}

// joinInLines joins items with commas, and breaks the line after every n of them.
func joinInLines(items []string, n int, lineBreak string) string {
	var lines []string
	for line := range slices.Chunk(items, n) {
		lines = append(lines, strings.Join(line, ", "))
	}
	return strings.Join(lines, ","+lineBreak)
}

func visibleCommands(cmd *cobra.Command) []*cobra.Command {
	commands := []*cobra.Command{cmd}
	for _, sub := range cmd.Commands() {
		if !sub.Hidden {
			commands = append(commands, visibleCommands(sub)...)
		}
	}
	return commands
}

// helpOfFlag returns all that the help says of a flag. Commands share a flag only if this text is the same.
func helpOfFlag(f *pflag.Flag) string {
	alone := pflag.NewFlagSet("", pflag.ContinueOnError)
	alone.AddFlag(f)
	return labelDefaults(alone).FlagUsages()
}

// sharedFlags returns the flags that at least sharedMin commands have. Of two with one name, it takes the commoner.
func sharedFlags(commands []*cobra.Command) *pflag.FlagSet {
	uses := map[string][]*pflag.Flag{}
	for _, cmd := range commands {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				help := helpOfFlag(f)
				uses[help] = append(uses[help], f)
			}
		})
	}
	helps := slices.Sorted(maps.Keys(uses))
	slices.SortStableFunc(helps, func(a, b string) int { return len(uses[b]) - len(uses[a]) })

	shared := pflag.NewFlagSet("", pflag.ContinueOnError)
	for _, help := range helps {
		f := uses[help][0]
		if len(uses[help]) >= sharedMin && shared.Lookup(f.Name) == nil {
			shared.AddFlag(f)
		}
	}
	return shared
}

// splitFlags returns the help of a command's own flags, and the names of its shared ones.
func splitFlags(cmd *cobra.Command, shared *pflag.FlagSet) (help string, names []string) {
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	own.SortFlags = cmd.LocalFlags().SortFlags
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		common := shared.Lookup(f.Name)
		if common != nil && helpOfFlag(common) == helpOfFlag(f) {
			names = append(names, "`--"+f.Name+"`")
		} else {
			own.AddFlag(f)
		}
	})
	return labelDefaults(own).FlagUsagesWrapped(100), names
}

// sharedLine names a command's shared flags, six to a line.
func sharedLine(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "\n[Shared flags](#shared-flags): " + joinInLines(names, 6, "\n") + ".\n"
}

// topicsLine links to the help topics that concern a command.
func topicsLine(cmd *cobra.Command) string {
	var links []string
	for _, t := range topicsOf(cmd) {
		links = append(links, fmt.Sprintf("[%s](#help-on-%[1]s)", t.name))
	}
	if len(links) == 0 {
		return ""
	}
	return "\nTopics: " + joinInLines(links, 3, "\n") + ".\n"
}

// textBlock puts help in a code block, because it is laid out for a terminal and is not Markdown.
func textBlock(help string) string {
	help = strings.TrimRight(help, " \n")
	if help == "" {
		return ""
	}
	return "\n```text\n" + help + "\n```\n"
}

func referenceSection(cmd *cobra.Command, shared *pflag.FlagSet) string {
	usage := "Usage: " + usageLine(cmd)
	if len(cmd.Aliases) > 0 {
		usage += "\nAliases: " + strings.Join(cmd.Aliases, ", ")
	}
	text := fmt.Sprintf("\n## %s\n\n%s.\n", cmd.CommandPath(), cmd.Short)
	ownHelp, sharedNames := splitFlags(cmd, shared)
	text += textBlock(paragraphs(usage, cmd.Example, cmd.Long, ownHelp))
	text += sharedLine(sharedNames)
	text += topicsLine(cmd)
	return text
}
