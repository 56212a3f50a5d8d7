package cli

import (
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/query"
	"example.com/ledger/report"
)

// point shows the text that an error is about, with a caret below the place.
func (a *app) point(err error) {
	var e *report.ArgumentError
	if errors.As(err, &e) && e.Text != "" && uint(e.Pos) <= uint(len(e.Text)) {
		line, cells := excerpt(e.Text, e.Pos)
		fmt.Fprintf(a.errs, "  %s\n  %s^\n", line, strings.Repeat(" ", cells))
	}
}

// What is shown before and after the place of a mistake, in characters.
const (
	excerptBefore = 50
	excerptAfter  = 26
)

// excerpt returns what is around a place in a text, on one line, and how many
// cells of a terminal are before the place.
func excerpt(s string, pos int) (line string, cells int) {
	plain := func(s string) []rune {
		return []rune(terminal.Printable(strings.Map(func(r rune) rune {
			if unicode.IsSpace(r) {
				return ' '
			}
			return r
		}, s)))
	}
	before, after := plain(s[:pos]), plain(s[pos:])
	if n := len(before) - excerptBefore; n > 0 {
		before = append([]rune("…"), before[n+1:]...)
	}
	if len(after) > excerptAfter {
		after = append(after[:excerptAfter-1:excerptAfter-1], '…')
	}
	return string(before) + string(after), text.StringWidth(string(before))
}

// whereParams is the flag --param.
type whereParams []any

// String implements pflag.Value.
func (p *whereParams) String() string { return "" }

// Type implements pflag.Value.
func (p *whereParams) Type() string { return "stringArray" }

// Set implements pflag.Value.
func (p *whereParams) Set(text string) error {
	*p = append(*p, text)
	return nil
}

// fillWhere puts the values of --param into --where.
func fillWhere(cmd *cobra.Command) error {
	if !cmd.Flags().Changed("param") {
		return nil
	}
	where := cmd.Flag("where").Value.(paramValue)
	filled, err := query.Fill(where.String(), *cmd.Flag("param").Value.(*whereParams)...)
	if err != nil {
		return usagef("--param: %w", err)
	}
	where.args[where.Name] = filled
	return nil
}
