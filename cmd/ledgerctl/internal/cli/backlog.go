package cli

import (
	"time"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/text/units"
	"example.com/ledger/stream"
)

// backlogFlags say when appends wait for named consumers.
type backlogFlags struct {
	records flagValue[uint64]
	wait    *flagValue[time.Duration]
}

func (f *backlogFlags) add(cmd *cobra.Command) {
	f.records = flagValue[uint64]{name: "n", parse: parseSeq}
	f.wait = durationFlag()
	cmd.Flags().Var(&f.records, "max-lag",
		"delay appends while a named consumer lags by more than `n` records; 0 disables this")
	cmd.Flags().Var(f.wait, "max-lag-wait", "maximum delay caused by --max-lag (10s)")
}

func (f *backlogFlags) given() bool { return f.records.set() || f.wait.set() }

func (f *backlogFlags) value() (stream.Backlog, error) {
	if f.wait.set() && f.records.v == 0 {
		return stream.Backlog{}, usagef("--max-lag-wait needs --max-lag")
	}
	return stream.Backlog{Records: f.records.v, Wait: f.wait.v}, nil
}

// backlogText writes what the flags say.
func backlogText(b stream.Backlog) string {
	wait := b.Wait
	if wait == 0 {
		wait = stream.BacklogWaitDefault
	}
	return "over " + plural(b.Records, "record") + " behind, at most " + units.FormatDuration(wait)
}
