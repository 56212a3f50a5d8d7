package report

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
)

// ErrUndecided means that a query has written all its rows, and that the records do not decide some cells. Those are
// empty, and the last column, note, says why. The error also matches query.ErrIncomplete. A request with the argument
// partial gets the same rows and no error.
var ErrUndecided = errors.New("the records do not decide some cells")

// A doubt says why the records do not decide a cell. Unlike a note, a doubt makes the query fail: see conclude.
type doubt string

func doubtf(format string, args ...any) doubt { return doubt(fmt.Sprintf(format, args...)) }

// noteColumn returns the last column of a result whose rows may have doubts.
func noteColumn() printing.ResultColumn { return textColumn("note") }

// A doubtLog has the doubts of the rows that a query has printed. Several workers may print at once.
type doubtLog struct {
	mu      sync.Mutex
	rows    uint64
	reasons []doubt // the first few that differ
}

// reasonsMax is the number of reasons that the error quotes. The rows have them all.
const reasonsMax = 3

// cell records the doubts of one row, and returns the text of the row's note. Without doubts it returns "".
func (l *doubtLog) cell(doubts ...doubt) string {
	if len(doubts) == 0 {
		return ""
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rows++
	for _, d := range doubts {
		if len(l.reasons) < reasonsMax && !slices.Contains(l.reasons, d) {
			l.reasons = append(l.reasons, d)
		}
	}
	return joinDoubts(doubts)
}

func joinDoubts(doubts []doubt) string {
	texts := make([]string, len(doubts))
	for i, d := range doubts {
		texts[i] = string(d)
	}
	return strings.Join(slices.Compact(texts), "; ")
}

// conclude ends a query that has written all its rows.
func (x *execution) conclude() error {
	if x.doubts.rows == 0 {
		return nil
	}
	if x.args.flag(partialParam.Name) {
		return x.w.Event(Event{Note: x.doubts.summary(), Kind: NoteIncomplete})
	}
	return x.doubts.failure()
}

func (l *doubtLog) summary() string {
	return fmt.Sprintf("the result is incomplete in %s: %s", units.Plural(l.rows, "row"), joinDoubts(l.reasons))
}

// failure returns the error of a result with these doubts, or nil if there are none.
func (l *doubtLog) failure() error {
	if l.rows == 0 {
		return nil
	}
	return undecidedError(l.summary())
}

type undecidedError string

func (e undecidedError) Error() string {
	return string(e) + "; the column note has each row's cause, and --partial accepts the empty cells"
}

func (undecidedError) Unwrap() []error { return []error{ErrUndecided, query.ErrIncomplete} }
