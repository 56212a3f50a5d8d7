package cli

import (
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/internal/text/walltime"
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

// addValueFlags adds the flags that say how text spells values, and returns their names.
func addValueFlags(cmd *cobra.Command, o *values.Options) (names []string) {
	for _, p := range o.Params() {
		if names = append(names, p.Name); p.Switch != nil {
			cmd.Flags().BoolVar(p.Switch, p.Name, false, p.Help)
		} else {
			cmd.Flags().StringVar(p.Text, p.Name, "", p.Help)
		}
	}
	// An empty option means its default. Flags keep the defaults and type names that they were released with.
	cmd.Flag("decimal").DefValue, cmd.Flag("time-format").DefValue = ".", "auto"
	cmd.Flag("fold").Value = foldValue{cmd.Flag("fold").Value}
	complete(cmd, "time-format", walltime.Names()...)
	complete(cmd, "fold", "earlier", "later")
	return names
}

type foldValue struct{ pflag.Value }

// Type implements pflag.Value.
func (foldValue) Type() string { return "which" }
