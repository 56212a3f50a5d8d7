package orders

import "example.com/ledger/shapes"

// At equal times, the requests apply before the fills of the other stream. That is right for a fill that a replacement
// has caused. But if several requests have one time, an earlier one may have caused the fill. The replacement has then
// set the open quantity after the fill, and the two streams do not show which of the two is so.

// A replacementTie says how an order's last replacement relates to its other events of the same time.
type replacementTie uint8

const (
	notReplacedNow replacementTie = iota
	replacedNow                   // the order's latest events have the time of a replacement
	askedTwiceNow                 // and an earlier request for the order has that time too
	fillIsUnplaced                // a fill may precede the replacement; the next replacement ends the doubt
)

// followTie must precede the other changes that e makes to its order.
func (s *orderState) followTie(e *Event) {
	isTied := s.notes&flagBegun != 0 && e.TS == s.last
	switch {
	case e.Kind == shapes.Replace && !e.IsFill && !s.hasEnded():
		if s.replacement == fillIsUnplaced {
			s.left = max(s.left, 1) // the order is not known to be used up, so the replacement applies
			s.qty = s.filled + s.left
		}
		s.replacement = replacedNow
		if isTied {
			s.replacement = askedTwiceNow
		}
	case s.replacement == notReplacedNow, s.replacement == fillIsUnplaced:
	case !isTied:
		s.replacement = notReplacedNow
	case e.IsFill && e.IsTrade() && (e.IsMaker || s.replacement == askedTwiceNow):
		s.replacement = fillIsUnplaced
	}
}

// hasUnplacedFill reports whether the open quantity depends on such a fill.
func (s *orderState) hasUnplacedFill() bool { return s.replacement == fillIsUnplaced && s.ending == 0 }
