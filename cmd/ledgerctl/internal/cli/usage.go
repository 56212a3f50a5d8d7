package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// printUsage is cobra's usage, in this tool's words and order: how it is called, examples, then what there is.
//
// It is not a template, because a program that can execute one keeps every exported method of every type. That would
// make ledgerctl a sixth larger.
func printUsage(cmd *cobra.Command) error {
	line := cmd.UseLine()
	if cmd.HasAvailableSubCommands() {
		line = cmd.CommandPath() + " COMMAND [flags]"
	}
	sections := []string{"Usage:\n  " + line}
	if cmd.HasExample() {
		sections = append(sections, "Examples:\n"+cmd.Example)
	}
	if cmd.HasAvailableSubCommands() {
		for _, group := range cmd.Groups() {
			sections = append(sections, group.Title+"\n"+listCommands(cmd, group.ID))
		}
		if !cmd.AllChildCommandsHaveGroup() {
			sections = append(sections, listCommands(cmd, ""))
		}
	}
	if cmd.HasAvailableLocalFlags() {
		sections = append(sections, "Flags:\n"+flagUsages(cmd.LocalFlags()))
	}
	if cmd.HasAvailableInheritedFlags() {
		sections = append(sections, "Global flags:\n"+flagUsages(cmd.InheritedFlags()))
	}
	if cmd.HasAvailableSubCommands() {
		sections = append(sections, cmd.CommandPath()+" COMMAND --help shows the help of a command.")
	}
	_, err := io.WriteString(cmd.OutOrStderr(), strings.Join(sections, "\n\n")+"\n")
	return err
}

func listCommands(cmd *cobra.Command, group string) string {
	var lines []string
	for _, c := range cmd.Commands() {
		if c.GroupID == group && (c.IsAvailableCommand() || group == groupHelp && c.Name() == "help") {
			lines = append(lines, fmt.Sprintf("  %-*s %s", c.NamePadding(), c.Name(), c.Short))
		}
	}
	return strings.Join(lines, "\n")
}

func flagUsages(flags *pflag.FlagSet) string {
	return strings.TrimRight(labelDefaults(flags).FlagUsagesWrapped(80), " \n")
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
