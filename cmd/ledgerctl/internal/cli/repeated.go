package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/report"
)

// joinExpressions returns what two values of one flag mean together.
func joinExpressions(param, earlier, text string) string {
	switch {
	case strings.TrimSpace(earlier) == "", earlier == text && !strings.Contains(text, "?"):
		return text
	case strings.TrimSpace(text) == "":
		return earlier
	case param == "select":
		return earlier + ", " + text
	}
	return "(" + earlier + ") && (" + text + ")"
}

// A listValue is a string with commas, to which each use of its flag adds.
type listValue struct{ pflag.Value }

// Set implements pflag.Value.
func (v listValue) Set(text string) error {
	if earlier := v.String(); earlier != "" && earlier != text && text != "" {
		text = earlier + "," + text
	}
	return v.Value.Set(text)
}

// accumulates reports whether a flag keeps all of its values.
func accumulates(f *pflag.Flag) bool {
	if p, ok := f.Value.(paramValue); ok && p.Param.Type == report.Expression {
		return true
	}
	_, isList := f.Value.(listValue)
	return isList || f.Value.Type() == "stringSlice" || f.Value.Type() == "stringArray"
}

// noteRepeated warns of each flag whose last value has replaced another.
func (a *app) noteRepeated(cmd *cobra.Command) {
	flags := pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	flags.AddFlagSet(cmd.Flags())
	given := map[string][]string{}
	_ = flags.ParseAll(a.args, func(f *pflag.Flag, value string) error { // they have been parsed once already
		given[f.Name] = append(given[f.Name], value)
		return nil
	})
	flags.VisitAll(func(f *pflag.Flag) {
		if values := slices.Compact(given[f.Name]); len(values) > 1 && !accumulates(f) {
			a.note("ledgerctl: --%s is given with different values; only the last one counts", f.Name)
		}
	})
}
