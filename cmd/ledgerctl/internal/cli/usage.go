package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// The size of the screen that the help of -h fits.
const (
	screenLines   = 24
	screenColumns = 80
)

// The help is not made from templates, because a program that can execute one keeps every exported method of every
// type. That would make ledgerctl a sixth larger.

// printHelp prints the whole help for --help, and otherwise the short one.
func (a *app) printHelp(cmd *cobra.Command, _ []string) {
	text := shortHelp
	if slices.Contains(a.args, "--help") {
		text = fullHelp
	}
	fmt.Fprint(cmd.OutOrStdout(), text(cmd)) // the output keeps its error until it is flushed
}

// printUsage replaces cobra's template.
func printUsage(cmd *cobra.Command) error {
	_, err := io.WriteString(cmd.OutOrStderr(), fullHelp(cmd))
	return err
}

// fullHelp returns all that there is to say about a command.
func fullHelp(cmd *cobra.Command) string {
	describeHelpFlag(cmd)
	closing := ""
	if cmd.HasAvailableSubCommands() {
		closing = cmd.CommandPath() + " COMMAND --help shows the help of a command."
	}
	return paragraphs(opening(cmd), cmd.Long, commandsSection(cmd),
		section("Flags:", flagUsages(cmd.LocalFlags())),
		section("Global flags:", flagUsages(cmd.InheritedFlags())),
		topicsSection(cmd), closing)
}

// shortHelp returns one screen. It describes the subcommands or the flags if they fit, and otherwise names them.
func shortHelp(cmd *cobra.Command) string {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SortFlags = cmd.Flags().SortFlags
	var names []string
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			flags.AddFlag(f)
			names = append(names, "--"+f.Name)
		}
	})
	described, named := section("Flags:", flagUsages(flags)), section("Flags:", wrapWords("  ", names))
	closing := cmd.CommandPath() + " --help has the rest."
	switch {
	case cmd.HasAvailableSubCommands():
		described, named = commandsSection(cmd), commandNames(cmd)
		closing = cmd.CommandPath() + " COMMAND -h shows how to use a command.\n" + closing
	case cmd.Flags().Lookup("where") != nil:
		closing = "ledgerctl help filters has the syntax of --where.\n" + closing
	}
	text := paragraphs(opening(cmd), described, closing)
	if strings.Count(text, "\n") > screenLines {
		text = paragraphs(opening(cmd), named, closing)
	}
	return text
}

// opening returns the start of every help: what the command does, how it is called, and examples.
func opening(cmd *cobra.Command) string {
	return cmd.Short + ".\n\nUsage:\n  " + usageLine(cmd) + "\n\n" + section("Examples:", cmd.Example)
}

func usageLine(cmd *cobra.Command) string {
	if cmd.HasAvailableSubCommands() {
		return cmd.CommandPath() + " COMMAND [flags]"
	}
	return cmd.UseLine()
}

func describeHelpFlag(cmd *cobra.Command) {
	cmd.InitDefaultHelpFlag()
	cmd.Flags().Lookup("help").Usage = "print this help; -h prints one screen of it"
}

// section returns a title above a body, or "" without a body.
func section(title, body string) string {
	if body == "" {
		return ""
	}
	return title + "\n" + body
}

// paragraphs puts empty lines between the texts that are not empty, and ends the last line.
func paragraphs(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), "\n\n") + "\n"
}

// wrapWords fills lines of the screen with words. The first line begins with lead, and the others are indented as far.
func wrapWords(lead string, words []string) string {
	var lines []string
	for _, word := range words {
		last := len(lines) - 1
		switch {
		case last < 0:
			lines = append(lines, lead+word)
		case len(lines[last])+len(" ")+len(word) > screenColumns:
			lines = append(lines, strings.Repeat(" ", len(lead))+word)
		default:
			lines[last] += " " + word
		}
	}
	return strings.Join(lines, "\n")
}

// groupsOf returns the groups of a command's subcommands. Only the root has several.
func groupsOf(cmd *cobra.Command) []*cobra.Group {
	if cmd.HasParent() {
		return []*cobra.Group{{Title: "Commands:"}}
	}
	return cmd.Groups()
}

func commandsIn(cmd *cobra.Command, group *cobra.Group) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool {
		return c.Hidden || c.GroupID != group.ID
	})
}

// commandsSection lists the subcommands with their summaries.
func commandsSection(cmd *cobra.Command) string {
	var sections []string
	for _, group := range groupsOf(cmd) {
		var lines []string
		for _, c := range commandsIn(cmd, group) {
			lines = append(lines, fmt.Sprintf("  %-*s %s", c.NamePadding(), c.Name(), c.Short))
		}
		sections = append(sections, section(group.Title, strings.Join(lines, "\n")))
	}
	return strings.TrimSuffix(paragraphs(sections...), "\n")
}

// commandNames lists only the names of the subcommands.
func commandNames(cmd *cobra.Command) string {
	var lines []string
	for _, group := range groupsOf(cmd) {
		var names []string
		for _, c := range commandsIn(cmd, group) {
			names = append(names, c.Name())
		}
		lines = append(lines, wrapWords(fmt.Sprintf("%-14s", group.Title), names))
	}
	return strings.Join(lines, "\n")
}

func flagUsages(flags *pflag.FlagSet) string {
	return strings.TrimRight(labelDefaults(flags).FlagUsagesWrapped(screenColumns), " \n")
}

// labelDefaults returns a copy of flags for printing. A flag's usage ends with its default in brackets, such as "(ns)",
// which becomes "(default: ns)".
func labelDefaults(flags *pflag.FlagSet) *pflag.FlagSet {
	labelled := pflag.NewFlagSet("", pflag.ContinueOnError)
	labelled.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		shown := *f
		if f.Value.Type() == "bool" { // this hides the method for which pflag prints [=true|false] after every switch
			shown.Value = struct{ pflag.Value }{f.Value}
		}
		at := strings.LastIndex(f.Usage, " (")
		if at >= 0 && strings.HasSuffix(f.Usage, ")") && !strings.HasPrefix(f.Usage[at:], " (default") {
			label := " (default: "
			if strings.HasPrefix(f.Usage[at:], " (0: ") {
				label = " (default "
			}
			shown.Usage = f.Usage[:at] + label + f.Usage[at+len(" ("):]
		}
		labelled.AddFlag(&shown)
	})
	return labelled
}
