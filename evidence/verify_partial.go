package evidence

import (
	"errors"
	"fmt"
)

var errPartlyKept = errors.New("the audit log deletes them, and this copy keeps only some, " +
	"as when retention overtakes a backup")

// partlyMissing reports a stored subtree that has only some of its records. That is no contradiction if the
// audit log deletes all of them: a backup keeps the start of a segment that retention dropped before the next run.
func (v *verifier) partlyMissing(t *tree, from, to uint64) {
	if len(explained(t.audit.removals).Gaps(from, to)) == 0 {
		v.parts = v.parts.Add(from, to)
		return
	}
	v.findingIn(from, to, "records among %d to %d cannot be checked, because the others are missing")
}

// result returns the error of a check that ran to its end.
func (v *verifier) result() error {
	if err := v.report.Err(); err != nil || len(v.parts) == 0 {
		return err
	}
	more := ""
	if n := len(v.parts) - 1; n > 0 {
		more = fmt.Sprintf(" (and %d more)", n)
	}
	return fmt.Errorf("records among %d to %d%s cannot be checked: %w; %d other signed records match",
		v.parts[0].From, v.parts[0].To-1, more, errPartlyKept, v.report.Verified)
}
