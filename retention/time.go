package retention

import (
	"fmt"
	"time"

	"example.com/ledger/schema"
)

const secondsOf1970 = 365 * 24 * 60 * 60

// CheckTimes returns schema.ErrRange if a batch has times in 1970, which MaxAge would drop at once. Such a time is unset,
// or counts a larger unit than the stream does. CheckTimes calls now only for such a time.
//
// Retention drops a segment by its latest time, and a batch has at most the records of two segments. So the batch's
// share of any segment includes its first, its middle or its last record, and no other needs a look.
func (p Policy) CheckTimes(batch []byte, s *schema.Schema, now func() time.Time) error {
	width := s.Width()
	if len(batch) <= width {
		return p.checkTime(schema.Time(batch), s.Unit(), now)
	}
	count := len(batch) / width
	for _, i := range [...]int{0, count / 2, count - 1} {
		if err := p.checkTime(schema.Time(batch[i*width:]), s.Unit(), now); err != nil {
			return err
		}
	}
	return nil
}

func (p Policy) checkTime(ts int64, unit schema.Unit, now func() time.Time) error {
	if uint64(ts) >= secondsOf1970*uint64(unit.PerSecond()) || p.MaxAge == 0 {
		return nil
	}
	if now().Add(-p.MaxAge).Unix() < secondsOf1970 {
		return nil
	}
	return fmt.Errorf("%w: the ts %d is in 1970, because the stream counts %v, and its %s of %v would drop the record "+
		"at once; convert the time to %v", schema.ErrRange, ts, unit, ReasonMaxAge, p.MaxAge, unit)
}
