package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
)

// newHelp replaces cobra's help command. It also shows topics, and an unknown name is an error.
func newHelp() *cobra.Command {
	return &cobra.Command{
		Use:   "help [COMMAND | TOPIC]",
		Short: "Show the whole help of a command, or a help topic",
		Example: `  ledgerctl help append
  ledgerctl help filters`,
		ValidArgsFunction: completeHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := helpOn(cmd.Root(), args)
			if err != nil {
				return err
			}
			_, err = io.WriteString(cmd.OutOrStdout(), text)
			return err
		},
	}
}

// helpOn returns the help of the topic or the command that some words name.
func helpOn(root *cobra.Command, words []string) (string, error) {
	subject := strings.Join(words, " ")
	if t, ok := findTopic(subject); ok {
		return paragraphs(t.summary+".", t.text), nil
	}
	cmd, rest, _ := root.Find(words) // after an error, rest has the unknown word
	if len(rest) == 0 {
		return fullHelp(cmd), nil
	}
	return "", withAdvice(fmt.Errorf("no help on %q", subject), commandAdvice(cmd, rest[0]))
}

func completeHelp(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var names []string
	for _, c := range cmd.Root().Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name()+"\t"+c.Short)
		}
	}
	for _, t := range topics {
		names = append(names, t.name+"\t"+t.summary)
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}
