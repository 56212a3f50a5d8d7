package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// A lackError is a gap that makes a command's output incomplete.
type lackError struct{ gap *stream.DroppedError }

func (e lackError) Error() string   { return e.gap.Error() }
func (e lackError) Unwrap() []error { return []error{e.gap, query.ErrIncomplete} }

// noteGone reports records that are not there any more.
func (a *app) noteGone(d *stream.DroppedError) {
	a.note("ledgerctl: %s", oneLine(d))
}

func (f *recordFlags) addPartial(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.partial, "partial", false, "skip dropped and lost records, and report them")
}

// passGap returns the error for a gap in the records that a command copies, or reports the gap if the flags accept it.
func (a *app) passGap(f *recordFlags, gap *stream.DroppedError) error {
	isUnused := metafile.KindOf(gap.Reason) == metafile.DropBefore // these numbers never had records
	if f.partial || isUnused {
		a.noteGone(gap)
		return nil
	}
	return &hintedError{lackError{gap}, "--partial leaves them out"}
}

// passIncomplete returns a scan's error, unless the flags accept the lack of a crashed writer's last records, or net
// records that a bust or correction leaves in doubt.
func (a *app) passIncomplete(f *recordFlags, err error) error {
	isUndecided := errors.Is(err, report.ErrUndecided)
	switch {
	case f.partial && (isUndecided || errors.Is(err, stream.ErrUnconfirmed)):
		a.note("ledgerctl: %s", oneLine(err))
		return nil
	case isUndecided:
		return &hintedError{err, "--partial accepts them"}
	}
	return err
}
