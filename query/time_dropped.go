package query

import (
	"fmt"
	"math"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// DroppedInRange returns a warning if p limits ts to a range in which retention has dropped records, or "". It covers
// the records before each snapshot's oldest, since readers report every later gap by its sequence numbers.
func (internalAPI) DroppedInRange(p Pred, snapshots []*stream.Snapshot) string {
	s := snapshots[0].Schema()
	first, isRange := p.node().firstTime(s)
	if !isRange {
		return ""
	}
	latest := int64(math.MinInt64)
	for _, snap := range snapshots {
		latest = max(latest, streamAPI.DroppedSince(snap, first))
	}
	if latest == math.MinInt64 {
		return ""
	}
	perSecond := s.Unit().PerSecond()
	at := time.Unix(latest/perSecond, latest%perSecond*(int64(time.Second)/perSecond)).UTC()
	return fmt.Sprintf("the time range is incomplete: records up to %s were dropped", at.Format(time.RFC3339Nano))
}

// firstTime returns the earliest ts that a condition may accept, and whether it limits ts at either end.
func (n *node) firstTime(s *schema.Schema) (first int64, isRange bool) {
	switch n.op {
	case opAnd:
		first = math.MinInt64
		for _, kid := range n.kids {
			own, limits := kid.firstTime(s)
			first, isRange = max(first, own), isRange || limits
		}
		return first, isRange
	case opOr:
		first, isRange = math.MaxInt64, len(n.kids) > 0
		for _, kid := range n.kids {
			own, limits := kid.firstTime(s)
			first, isRange = min(first, own), isRange && limits
		}
		return first, isRange
	case opLt, opLe:
		return math.MinInt64, n.field == "ts"
	case opEq, opIn, opBetween, opGe, opGt:
		return n.firstValue(s)
	}
	return math.MinInt64, false
}

// firstValue is firstTime for a comparison that accepts nothing below its values.
func (n *node) firstValue(s *schema.Schema) (first int64, isRange bool) {
	c, err := lookupAny(s, n.field, 0)
	if n.field != "ts" || err != nil || len(n.vals) == 0 {
		return math.MinInt64, false
	}
	first = math.MaxInt64
	for _, value := range n.vals {
		bound, _ := value.bind(c) // the query reports an error
		switch {
		case bound.out < 0:
			first = math.MinInt64
		case bound.out == 0:
			first = min(first, int64(order(bound.order, true)))
		}
	}
	if n.op == opGt && first < math.MaxInt64 {
		first++
	}
	return first, true
}
