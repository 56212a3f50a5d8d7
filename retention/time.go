package retention

import (
	"fmt"
	"time"

	"example.com/ledger/schema"
)

const secondsOf1970 = 365 * 24 * 60 * 60

// CheckTime returns schema.ErrRange if ts is in 1970, and MaxAge would drop its record at once. Such a time is unset, or
// counts a larger unit than the stream does. CheckTime calls now only for such a time.
func (p Policy) CheckTime(ts int64, unit schema.Unit, now func() time.Time) error {
	if uint64(ts) >= secondsOf1970*uint64(unit.PerSecond()) || p.MaxAge == 0 {
		return nil
	}
	if now().Add(-p.MaxAge).Unix() < secondsOf1970 {
		return nil
	}
	return fmt.Errorf("%w: the ts %d is in 1970, because the stream counts %v, and its %s of %v would drop the record "+
		"at once; convert the time to %v", schema.ErrRange, ts, unit, ReasonMaxAge, p.MaxAge, unit)
}
