package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/internal/text/values"
	"example.com/ledger/internal/text/walltime"
)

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
