package query

import (
	"cmp"
	"strings"

	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// This file is for streams in which each record has the whole state of an order. The last report decides.

// unreported is a quantity that a record does not tell.
const unreported = -1

// A stateReport is what a record says about its order.
type stateReport struct {
	ts             int64
	filled, leaves int64 // or unreported
	status         uint8 // of package roles; 0 if the value has no word
}

func (r stateReport) hasEnded() bool { return r.status > roles.StatusOpen }

// supersedes reports whether r, which is stored later, is also the later state. Clocks are often too coarse to tell.
func (r stateReport) supersedes(old stateReport) bool {
	if r.ts != old.ts {
		return r.ts > old.ts
	}
	isComparable := r.filled != unreported && old.filled != unreported
	if isComparable && r.filled != old.filled {
		return r.filled > old.filled
	}
	return r.hasEnded() || !old.hasEnded()
}

// A stateSource reads the columns of an orderSource that only states have.
type stateSource struct {
	status         codeColumn // without a Field if the stream has none
	filled, leaves amountColumn
	reports        [rowsWindow]stateReport
	hasFillSize    bool // the stream has the quantity of the last fill beside that of the order
}

type amountColumn struct {
	at     int   // in orderSource.fields; 0 if the stream lacks the field
	factor int64 // to the decimals of the result
}

func (s *orderSource) bindStates(q *Query) error {
	s.states = &stateSource{hasFillSize: q.hasRole(roles.Quantity) && q.hasRole(roles.OrderQuantity)}
	from := len(s.fields)
	s.states.filled = s.addAmount(q.role(roles.Filled))
	s.states.leaves = s.addAmount(q.role(roles.Leaves))
	if err := q.refuseIDs(s.fields[from:]...); err != nil {
		return err
	}
	status := q.role(roles.Status)
	if status.Name == "" {
		return nil
	}
	if status.Kind == schema.UUID {
		return q.refuseIDs(status.Name)
	}
	s.fields = append(s.fields, status.Name)
	s.states.status = q.codeColumn(roles.Status, &s.fields, len(s.fields)-1)
	return nil
}

func (s *orderSource) addAmount(m schema.Member) amountColumn {
	if m.Name == "" {
		return amountColumn{}
	}
	s.fields = append(s.fields, m.Name)
	factor, _ := powersOfTen[s.run.qtyScale-m.Scale].int64()
	return amountColumn{at: len(s.fields) - 1, factor: factor}
}

// columns returns the places of the columns in which 0 is a value, so that a null must not become 0.
func (s *stateSource) columns() []int {
	if s == nil {
		return nil
	}
	return []int{s.status.at, s.filled.at, s.leaves.at}
}

func (c amountColumn) read(rows *Rows, i int, seq stream.Seq) (int64, error) {
	if c.at == 0 {
		return unreported, nil
	}
	amount := rows.Bits(c.at)[i]
	if null := rows.nulls[c.at]; null != nil && *null == amount {
		return unreported, nil
	}
	err := rescale(&amount, c.factor, seq)
	return amount, err
}

// read gives each event its report. There is one event for each row.
func (s *stateSource) read(events []orderEvent, rows *Rows) (err error) {
	var keys []int64
	if s.status.Field.Name != "" {
		keys = s.status.keys(rows)
	}
	for i := range events {
		e := &events[i]
		r := stateReport{ts: e.ts, status: roles.StatusOpen}
		if keys != nil {
			r.status = uint8(s.status.Of(keys[i]))
		}
		if r.filled, err = s.filled.read(rows, i, e.seq); err != nil {
			return err
		}
		if r.leaves, err = s.leaves.read(rows, i, e.seq); err != nil {
			return err
		}
		isBare := s.filled.at == 0 && s.leaves.at == 0 && r.status == roles.StatusOpen
		if isBare && !s.hasFillSize && !s.isPartial(keys[i]) { // such orders fill whole
			r.filled = 0
		}
		r.complete(e.qty, keys != nil)
		s.reports[i] = r
		e.report = &s.reports[i]
	}
	return nil
}

func (s *stateSource) isPartial(key int64) bool {
	const word = "partial"
	text := s.status.Values[s.status.Place(key)-1].Text
	return len(text) >= len(word) && strings.EqualFold(text[:len(word)], word)
}

// complete derives what the record leaves out from the quantity of the order, which is 0 if that is unknown.
func (r *stateReport) complete(qty int64, hasStatus bool) {
	if r.status == roles.StatusOpen && r.leaves == unreported && r.filled != unreported && qty > 0 {
		r.leaves = max(0, qty-r.filled)
	}
	if r.status == roles.StatusOpen && r.leaves == 0 {
		r.status = r.statusWithoutLeaves(qty, hasStatus)
	}
	switch {
	case r.filled != unreported:
	case r.status == roles.StatusRejected:
		r.filled = 0
	case r.status == roles.StatusFilled && qty > 0:
		r.filled = qty
	case r.status == roles.StatusOpen && r.leaves != unreported && qty >= r.leaves:
		r.filled = qty - r.leaves
	}
}

// statusWithoutLeaves returns the status of an order that has nothing left, and that no status has closed.
func (r stateReport) statusWithoutLeaves(qty int64, hasStatus bool) uint8 {
	isShort := r.filled != unreported && r.filled < qty
	switch {
	case isShort && hasStatus: // the record contradicts itself
		return 0
	case isShort:
		return roles.StatusCancelled
	case r.filled == unreported && !hasStatus:
		return statusEnded
	}
	return roles.StatusFilled
}

// statusEnded is the status of an order that may have been filled or cancelled.
const statusEnded = roles.StatusExpired + 1

// orderOfState follows an order to a new ID where the record names the one before.
func (t *orderTable) orderOfState(e *orderEvent) *orderState {
	s, _ := t.owner(t.ids, e.order)
	before, _ := t.owner(t.ids, e.prior)
	if s == nil && before != nil && !before.more.report.hasEnded() {
		s = before
	}
	if s == nil {
		s = t.add(e)
	}
	t.ids.assign(e.order, s, 0)
	return s
}

func (t *orderTable) applyState(s *orderState, e *orderEvent) {
	if e.isFill {
		t.applyTrade(s, e)
		return
	}
	more := t.rare(s)
	s.entry = min(s.entry, e.ts)
	s.hasStart = s.hasStart || e.report.filled == 0
	if e.report.hasEnded() { // settle keeps this note only if the order is open again
		s.notes |= noteRenewed
	}
	if s.isAccepted && !e.report.supersedes(more.report) {
		return
	}
	s.accept(e)
	s.qty, more.report = cmp.Or(e.qty, s.qty), *e.report
}

// settleState compares the last report with the stored fills. Those beyond its total have come after it.
func (t *orderTable) settleState(s *orderState) {
	r := &s.more.report
	s.left = r.leaves
	switch {
	case !t.fillsApart:
		s.filled = r.filled
	case r.filled > s.filled:
		s.filled = r.filled
		s.notes |= noteUnstored
	case r.leaves == unreported && s.qty > 0:
		s.left = max(0, s.qty-s.filled)
	case r.leaves != unreported && r.filled != unreported:
		s.left = max(0, r.leaves-(s.filled-r.filled))
	}
	if r.status == roles.StatusOpen && s.left == 0 {
		r.status = roles.StatusFilled
	}
	if s.qty > 0 && s.filled > s.qty {
		s.notes |= noteOverfilled
	}
	if r.status == 0 {
		s.notes |= noteUnclear
	}
	if r.hasEnded() {
		s.notes &^= noteRenewed
	} else if s.number <= t.beforeGap {
		s.notes |= noteGap
	}
}

// reportedStatus is orderState.status for a stream of states.
func (s *orderState) reportedStatus() (status string, open int64) {
	r := s.more.report
	switch {
	case r.status == statusEnded:
		return "unknown", 0
	case r.hasEnded():
		return roles.StatusWord(r.status), 0
	case s.notes&notesUnknown != 0:
		return "unknown", openUnknown
	}
	status, open = "open", s.left
	if s.filled > 0 {
		status = "partial"
	}
	if open == unreported {
		open = openUnstated
	}
	return status, open
}

// stateScale returns the most decimals among the quantities of a stream of states.
func stateScale(q *Query) uint8 {
	return max(q.role(roles.Filled).Scale, q.role(roles.Leaves).Scale, q.role(roles.OrderQuantity).Scale)
}
