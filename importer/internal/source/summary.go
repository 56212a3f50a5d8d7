package source

import (
	"fmt"

	"example.com/ledger/internal/text/importing"
)

// A Summary is what a reader has counted and noticed in its file.
type Summary struct {
	Skipped, Rejected, Rounded uint64
	Composed                   bool
	Unused, Unfilled           []string // columns and fields
	UsedDate, UsedZone         bool     // a time had none of its own
	Notes                      []string
	LeftOut                    string                  // the skipped rows, by their kind
	Groups                     []importing.SkippedRows // the same, with samples
}

// Finish is called once, when the reading has ended. It may change the reader's fingerprint.
func (r *Reader) Finish() Summary {
	r.reviseFingerprint()
	s := Summary{Skipped: r.skipped, Rejected: r.rejected, Rounded: r.env.rounded, Composed: r.env.composed,
		Unused: r.unused, Unfilled: r.unfilled, Notes: r.env.notes, Groups: r.left.groups(r.skipped)}
	if t, ok := r.table.(*csvTable); ok {
		s.Notes = append(s.Notes, t.notes()...)
	}
	if len(r.left.kinds) > 0 && !r.wantedAny {
		s.Notes = append(s.Notes, "warning: the filters keep no row; they leave out "+r.left.describe(r.skipped))
	} else if len(r.filters) > 0 && r.decoder == nil {
		s.LeftOut = r.left.describe(r.skipped)
	}
	for _, c := range r.env.clocks {
		date, zone := c.Used()
		s.UsedDate = s.UsedDate || date
		s.UsedZone = s.UsedZone || zone
	}
	return s
}

// CheckType refuses a file that has only records of other types: the preset is another's. good is the number of
// records that it has given.
func (r *Reader) CheckType(good uint64) error {
	if _, ok := r.table.(*dbnTable); ok && good == 0 && r.skipped > 0 && r.rejected == 0 {
		return fmt.Errorf("%s: none of its %d records is of the type that the preset reads", r.in.Name, r.skipped)
	}
	return nil
}
