package cli

import (
	"context"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
)

func newMan(a *app) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "man [COMMAND | TOPIC] [flags]",
		Short: "Write man pages",
		Long: `Write the man page of ledgerctl, of one command or of one help topic to standard
output. With --dir, write all pages to a directory.`,
		Example: `  ledgerctl man append | man -l -
  ledgerctl man --dir /usr/local/share/man/man1`,
		ValidArgsFunction: completeHelp,
	}
	a.verb(cmd, func(_ context.Context, args []string) error {
		root := cmd.Root()
		root.DisableAutoGenTag = true
		addTopicPages(root)
		header := &doc.GenManHeader{Section: "1", Source: "ledgerctl", Manual: "Ledger"}
		if dir != "" {
			if len(args) > 0 {
				return usagef("--dir writes the pages of all commands: omit %q", args[0])
			}
			if err := os.MkdirAll(dir, 0o755); err != nil {
				return err
			}
			return doc.GenManTree(root, header, dir)
		}
		page, rest, err := root.Find(args)
		if err != nil || len(rest) > 0 {
			return usagef("unknown command %q", strings.Join(args, " "))
		}
		return doc.GenMan(page, header, a.out)
	})
	cmd.Flags().StringVar(&dir, "dir", "", "write all pages to this `directory`")
	if err := cmd.MarkFlagDirname("dir"); err != nil {
		panic(err) // no such flag: our own mistake
	}
	return cmd
}

// addTopicPages makes a command of each help topic, because cobra writes the pages of commands only. The pages of the
// other commands point to the topics, as their help does.
func addTopicPages(root *cobra.Command) {
	var point func(*cobra.Command)
	point = func(cmd *cobra.Command) {
		cmd.Long = asLaidOut(paragraphs(cmd.Long, topicsSection(cmd)))
		for _, sub := range cmd.Commands() {
			point(sub)
		}
	}
	point(root)
	for _, t := range topics {
		root.AddCommand(&cobra.Command{
			DisableFlagsInUseLine: true,
			Use:                   t.name, Short: t.summary, Long: asLaidOut(t.text + "\n"),
			Run: func(*cobra.Command, []string) {}, // without it, cobra leaves the page out
		})
	}
}

// asLaidOut keeps the lines and tables of a help text, which cobra would read as Markdown.
func asLaidOut(text string) string { return "```\n" + text + "```" }
