package cli

import (
	"github.com/spf13/cobra"

	"example.com/ledger/internal/text/textio"
)

// addDelimiter adds --delimiter to a command that reads CSV or, with --raw, record bytes.
func addDelimiter(cmd *cobra.Command, to *string) {
	const usage = "CSV delimiter `text`; \\t is a tab (detected)"
	cmd.Flags().Func("delimiter", usage, func(text string) (err error) {
		*to, err = textio.ParseDelimiter(text)
		return err
	})
	cmd.MarkFlagsMutuallyExclusive("raw", "delimiter")
}
