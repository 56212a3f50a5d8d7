package unique

import (
	"context"
	"math"
	"time"
)

// A window can have far more keys than a Table. But once retention has dropped the records that the table has
// forgotten, the writer checks their saved keys, and a lookup would find nothing. So a table that needs many lookups
// asks whether that is so. The writer answers for keys that it has lost since, but not for those that have expired, so
// each batch that is late enough to need one asks again. Otherwise an excuse ends only to notice a restore.
const (
	excuseAfter = 256 // lookups
	excuseLife  = time.Second
)

// An excuse says that the stream has no record with a ts in (after, forgotten].
type excuse struct {
	after, forgotten int64
	given            time.Time // zero if there is none
	lookups          int       // since the stream was asked
}

// isLate reports whether the saved keys that a record needs may expire at any time. They are kept for two windows, and
// half of one is left for the difference between clocks.
func isLate(r Rule, k Key, ts int64) bool { return ts < k.Now()-r.Window/2 }

// mustLookUp reports whether the stream may have forgotten records with a ts after a time.
func (t *Table) mustLookUp(ctx context.Context, s Stored, after int64, late bool) (bool, error) {
	e := &t.excuse
	if e.given.IsZero() {
		if e.lookups++; e.lookups < excuseAfter {
			return true, nil
		}
	} else if !late && after >= e.after && t.forgotten == e.forgotten && time.Since(e.given) < excuseLife {
		return false, nil
	}
	*e = excuse{}
	if t.forgotten == math.MaxInt64 {
		return true, nil
	}
	if has, err := s.Has(ctx, after, t.forgotten); has || err != nil {
		return true, err
	}
	gone, err := s.GoneUntil(ctx, after)
	if err != nil {
		return true, err
	}
	t.gone, t.missing = gone, 0
	*e = excuse{after: after, forgotten: t.forgotten, given: time.Now()}
	return false, nil
}
