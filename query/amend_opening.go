package query

import (
	"errors"
	"fmt"

	"example.com/ledger/stream"
)

// ErrOpeningAmended means that a bust or correction after an Opening changes a trade that the
// opening includes, or may include. Use an earlier opening, or none.
var ErrOpeningAmended = errors.New("query: the opening is out of date")

// An Outdated is a record after an Opening that changes what the opening includes.
type Outdated struct {
	Amendment        // only its Stream, Seq and Bust are set for a late fill, and for the bust of a report
	Fill      []byte // the needed fields of the record that is amended, if that was found

	IsLate              bool
	Account, Instrument uint64 // of the late fill's position
}

// outdated reports a record to Environment.OnOutdated, or else returns its error.
func (q *Query) outdated(o Outdated, err error) error {
	if q.env.OnOutdated == nil {
		return err
	}
	q.env.OnOutdated(o)
	return nil
}

// openingEnds has the first sequence number of each snapshot that an opening does not include. It is nil without an
// opening, and may be shorter than the list of snapshots.
type openingEnds []stream.Seq

func (o openingEnds) end(snapshot int) stream.Seq {
	if snapshot >= len(o) {
		return 0
	}
	return o[snapshot]
}

func (a *amender) inOpening(r *tradeRecord) bool { return r.seq < a.opening.end(r.stream) }

// checkOpening fails if an amendment after the opening invalidates it.
func (a *amender) checkOpening(m Amendment, trade *tradeRecord) error {
	if err := a.amendsOpening(m, trade); err != nil {
		o := Outdated{Amendment: m}
		if trade != nil {
			o.Fill = trade.rec
		}
		return a.q.outdated(o, err)
	}
	return nil
}

func (a *amender) amendsOpening(m Amendment, trade *tradeRecord) error {
	if trade != nil && m.Selected && a.inOpening(trade) {
		return fmt.Errorf("%w: record %d amends trade %s of record %d",
			ErrOpeningAmended, m.Seq, m.tradeName(), trade.seq)
	}
	if trade != nil || a.opening == nil {
		return nil
	}
	// A query that accepts a gap gives the result without its records. But an opening includes those.
	matters := func(gap *stream.DroppedError) bool { return a.q.env.OnOutdated != nil || a.q.miss(gap) != nil }
	for i, v := range a.q.snapshots()[:a.own] {
		if gap, ok := v.Compacted(); ok && gap.From < a.opening.end(i) && matters(&gap) {
			return fmt.Errorf("%w: record %d amends trade %s, which compaction may have removed",
				ErrOpeningAmended, m.Seq, m.tradeName())
		}
		for _, err := range v.Parts(0, a.opening.end(i)) {
			if gap, ok := errors.AsType[*stream.DroppedError](err); ok && matters(gap) {
				return fmt.Errorf("%w: record %d amends trade %s, which may be among the missing records [%d, %d)",
					ErrOpeningAmended, m.Seq, m.tradeName(), gap.From, gap.To)
			}
		}
	}
	return nil
}

// checkOpened fails if a record after the opening changes which of its fills one of its amendments applies to.
func (c *executionChains) checkOpened(ends map[*chainLink]chainEnd) error {
	if c.opening == nil {
		return nil
	}
	before := c.follow(func(l *chainLink) choice { return l.opened })
	c.ruleOutBusts(before, func(l *chainLink) bool { return c.inOpening(&l.tradeRecord) })
	for _, l := range c.amendments {
		was, now := before[l].fill, ends[l].fill
		if c.inOpening(&l.tradeRecord) && was != now && (was != nil || c.inOpening(&now.tradeRecord)) {
			err := fmt.Errorf("%w: newer records change the fill that record %d amends", ErrOpeningAmended, l.seq)
			if err := c.q.outdated(Outdated{Stream: l.stream, Seq: l.seq}, err); err != nil {
				return err
			}
		}
	}
	return nil
}
