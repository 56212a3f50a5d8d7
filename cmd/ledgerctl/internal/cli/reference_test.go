package cli

import (
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

var updateReference = flag.Bool("update-reference", false, "rewrite docs/reference/cli.md from the command tree")

const referencePath = "../../../../docs/reference/cli.md"

const referenceHeader = `# Command reference

<!-- Generated from the help of ledgerctl. Do not edit: change the help and run "make docs". -->

This page has the same text as ` + "`ledgerctl COMMAND --help`" + `. A value in parentheses at the end of a
flag's description is its default.

| Command | Purpose |
| --- | --- |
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

// reference renders an index and one section per command as Markdown.
func reference(root *cobra.Command) string {
	root.InitDefaultHelpCmd()
	var index, sections strings.Builder
	var visit func(cmd *cobra.Command)
	visit = func(cmd *cobra.Command) {
		if cmd.HasParent() {
			anchor := strings.ReplaceAll(cmd.CommandPath(), " ", "-")
			fmt.Fprintf(&index, "| [%s](#%s) | %s |\n", commandName(cmd), anchor, cmd.Short)
		}
		sections.WriteString(referenceSection(cmd))
		for _, sub := range cmd.Commands() {
			if !sub.Hidden {
				visit(sub)
			}
		}
	}
	visit(root)
	return referenceHeader + index.String() + sections.String()
}

// referenceSection puts the help in code blocks, because it is laid out for a terminal and is not Markdown.
func referenceSection(cmd *cobra.Command) string {
	usage := cmd.UseLine()
	if cmd.HasAvailableSubCommands() {
		usage = cmd.CommandPath() + " COMMAND [flags]"
	}
	description := "Usage: " + usage
	if len(cmd.Aliases) > 0 {
		description += "\nAliases: " + strings.Join(cmd.Aliases, ", ")
	}
	text := fmt.Sprintf("\n## %s\n\n%s.\n", cmd.CommandPath(), cmd.Short)
	for _, block := range []struct{ title, body string }{
		{"", description + "\n\n" + cmd.Long},
		{"Flags:\n\n", cmd.LocalFlags().FlagUsagesWrapped(100)},
		{"Examples:\n\n", cmd.Example},
	} {
		if body := strings.TrimRight(block.body, " \n"); body != "" {
			text += "\n" + block.title + "```text\n" + body + "\n```\n"
		}
	}
	return text
}
