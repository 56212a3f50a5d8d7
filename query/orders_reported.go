package query

import (
	"cmp"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// This file is for streams whose fields have the state of an order, alone or beside the kind of an event. The rules
// are in orders_rules.go.

// unreported is a quantity that a record does not tell.
const unreported = -1

// A stateReport is what a record says about its order.
type stateReport struct {
	ts             int64
	lastFill       lastFill
	filled, leaves int64 // or unreported
	key            int64 // of the stored status: see roles.Value
	status         uint8 // of package roles; 0 if the value has no word
}

// A lastFill is the fill that has caused a state. Its quantity is 0 if there is none.
type lastFill struct{ px, qty int64 }

func (r stateReport) hasEnded() bool { return r.status > roles.StatusOpen }

// A stateSource reads the columns of an orderSource that only states have.
type stateSource struct {
	status         codeColumn // without a Field if the stream has none
	filled, leaves amountColumn
	lastQty        amountColumn
	lastPx         schema.Member // without a Name, unless each state has its fill
	lastPxAt       int           // in orderSource.fields
	reports        [rowsWindow]stateReport
	keys           []int64 // of the status in the current rows
	hasFillSize    bool    // the stream has the quantity of the last fill beside that of the order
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
	px, qty := q.role(roles.Price), q.role(roles.Quantity)
	hasPrice := strings.HasPrefix(roles.Fold(px.Name), "last") && !px.Kind.IsID() && !qty.Kind.IsID()
	if hasPrice && s.run.holdsStates && q.resolver().Holds().HasLastFill {
		s.states.lastQty = s.addAmount(qty)
		s.states.lastPx, s.states.lastPxAt = px, len(s.fields)
		s.fields = append(s.fields, px.Name)
	}
	status := q.role(roles.Status)
	if status.Name == "" || (s.run.hasKinds && !q.resolver().HasStatusBesideKind()) {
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
	if m.Name == "" || (m.Kind.IsID() && s.run.hasKinds) {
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

// begin prepares for the next rows.
func (s *stateSource) begin(rows *Rows) {
	if s != nil && s.status.Field.Name != "" {
		s.keys = s.status.keys(rows)
	}
}

// read gives an event the report of its row.
func (s *stateSource) read(e *orderEvent, rows *Rows, i int, rules *orderRules) (err error) {
	r := &s.reports[i]
	*r = stateReport{ts: e.ts, status: roles.StatusOpen}
	if s.keys != nil {
		r.key, r.status = s.keys[i], uint8(s.status.Of(s.keys[i]))
	}
	if r.filled, err = s.filled.read(rows, i, e.seq); err != nil {
		return err
	}
	if r.leaves, err = s.leaves.read(rows, i, e.seq); err != nil {
		return err
	}
	if !rules.holdsStates {
		r.besideKind(e, rules.isReports)
		return nil
	}
	if s.lastPxAt != 0 {
		// The states do not need the fill, so a negative or too large one only leaves the average unknown.
		if qty, err := s.lastQty.read(rows, i, e.seq); err == nil {
			r.lastFill = lastFill{rows.Bits(s.lastPxAt)[i], qty}
		}
	}
	isBare := s.filled.at == 0 && s.leaves.at == 0 && r.status == roles.StatusOpen
	if isBare && !s.hasFillSize && !s.isPartial(s.keys[i]) { // such orders fill whole
		r.filled = 0
	}
	r.complete(e.qty, s.keys != nil)
	e.report = r
	return nil
}

// endingFlags has the flags of a record of executions for each final status.
var endingFlags = [...]uint32{roles.StatusFilled: fixrecord.Filled, roles.StatusCancelled: fixrecord.Cancelled,
	roles.StatusRejected: fixrecord.Rejected, roles.StatusExpired: fixrecord.Expired}

// besideKind gives an event of some kind its report. A program may leave such fields at 0 where the kind says enough.
func (r *stateReport) besideKind(e *orderEvent, isExecution bool) {
	isRequest := e.kind == shapes.Pending || e.kind == shapes.Reject
	isCaptured := isExecution && e.flags&fixrecord.Capture != 0
	if isRequest || isCaptured {
		return
	}
	isUsedUp := e.isTrade() && (r.filled != 0 || r.status == roles.StatusFilled)
	if r.leaves == 0 && !isUsedUp {
		r.leaves = unreported
	}
	if !isExecution {
		if e.kind == shapes.Cancel && r.status == roles.StatusOpen && r.leaves == unreported {
			r.status = roles.StatusCancelled
		}
		e.report = r
		return
	}
	if r.filled > 0 {
		e.CumQty = r.filled
	}
	if r.leaves != unreported {
		e.Leaves, e.HasLeaves = r.leaves, true
	}
	if e.flags&fixrecord.Endings == 0 {
		e.flags |= endingFlags[r.status]
	}
}

// takeReport joins the report that an event of a book has beside its kind.
func (t *orderTable) takeReport(s *orderState, e *orderEvent) {
	if e.net != nil {
		s.notes |= markAmended
	}
	if e.isFill && s.more != nil && e.ts > s.more.report.ts && !t.tradesInOrders {
		s.more.sinceReport += e.qty
	}
	if e.report == nil {
		return
	}
	more := t.rare(s)
	// After a bust or a replacement, filled may fall. A program may also leave it at 0 in an event that is no fill.
	startsAgain := s.notes&markAmended != 0 || e.kind == shapes.Replace || (e.report.filled == 0 && !e.enters())
	switch {
	case s.notes&markReported == 0, startsAgain && e.ts >= more.report.ts:
		more.report, more.sinceReport = *e.report, 0
	case s.joinReport(*e.report):
		more.sinceReport = 0
	}
	s.notes |= markReported
}

// settleReport lets that report overrule the arithmetic.
func (t *orderTable) settleReport(s *orderState) {
	if s.notes&markReported == 0 {
		return
	}
	r, later := s.more.report, s.more.sinceReport
	if r.filled != unreported {
		s.notes &^= noteNoFills
	}
	switch {
	case r.filled <= 0, s.notes&markAmended != 0:
	case r.filled > s.filled:
		s.left, s.filled = max(0, s.left-(r.filled-s.filled)), r.filled
		s.notes |= noteUnstored
	case r.filled < s.filled && !t.fillsApart:
		s.more.surplus, s.filled = s.filled-r.filled, r.filled
		s.notes |= noteSurplus
	case t.fillsApart: // more exact than their times
		later = s.filled - r.filled
	}
	if r.leaves != unreported && !r.hasEnded() {
		s.left, s.ending = max(0, r.leaves-later), 0
		s.notes |= markLeaves
		if s.left == 0 {
			s.ending = shapes.Execute
		} else if s.notes&noteNoFills == 0 {
			s.qty = s.filled + s.left
		}
	}
	if r.hasEnded() {
		s.ending = 0
		s.applyEnding(endingFlags[r.status])
	}
}

func (s *stateSource) isPartial(key int64) bool {
	return isPartialWord(s.status.Values[s.status.Place(key)-1].Text)
}

// complete derives what the record leaves out from the quantity of the order, which is 0 if that is unknown.
func (r *stateReport) complete(qty int64, hasStatus bool) {
	if r.status == roles.StatusOpen && r.leaves == unreported && r.filled != unreported && qty > 0 {
		r.leaves = max(0, qty-r.filled)
	}
	if r.status == roles.StatusOpen && r.leaves == 0 {
		r.status = r.statusWithoutLeaves(qty, hasStatus)
	}
	if r.status == 0 && qty > 0 && r.filled >= qty { // 100 of 100, "settled": quantities outrank words
		r.status = roles.StatusFilled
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

// isFollowedBy reports whether a state is that of another order, which has got the ID after this one has ended.
func (s *orderState) isFollowedBy(e *orderEvent) bool {
	last := s.more.report
	if !last.hasEnded() || e.ts <= last.ts {
		return false
	}
	isOpposite := e.side <= shapes.Sell && e.side == s.side.Opposite()
	hasLess := e.report.filled != unreported && e.report.filled < last.filled
	return isOpposite || (hasLess && differ(e.qty, s.qty))
}

// orderOfState follows an order to a new ID where the record names the one before.
func (t *orderTable) orderOfState(e *orderEvent) *orderState {
	s, _ := t.owner(t.ids, e.order)
	isReused := s != nil && s.isFollowedBy(e)
	mayBeLate := isReused && e.side == s.side // filled 120 of 120, new 0 of 100
	if isReused {
		s = nil
	}
	before, _ := t.owner(t.ids, e.prior)
	if s == nil && before != nil && !before.more.report.hasEnded() {
		s = before
	}
	if s == nil {
		s = t.add(e)
	}
	if mayBeLate {
		s.notes |= noteNamesake
	}
	t.give(t.ids, e.order, s, e)
	return s
}

func (t *orderTable) applyState(s *orderState, e *orderEvent) {
	if e.isFill {
		t.applyTrade(s, e)
		return
	}
	more := t.rare(s)
	if !t.fillsApart {
		s.takeLastFill(e)
	}
	s.entry = min(s.entry, e.ts)
	s.hasStart = s.hasStart || e.report.filled == 0
	if e.report.hasEnded() { // settle keeps this note only if the order is open again
		s.notes |= noteRenewed
	}
	isOtherID := e.order != s.order
	switch {
	case !s.isAccepted:
		more.report = *e.report
	case isOtherID && (e.prior == s.order || e.ts > more.report.ts): // O1 with 30, O2 for O1 with 0: the count restarts
		more.report = *e.report
	case isOtherID && e.ts < more.report.ts: // O2 for O1 at 3, O1 at 2
		return
	case !s.joinReport(*e.report):
		return
	}
	s.accept(e)
	s.qty = cmp.Or(e.qty, s.qty)
}

// takeLastFill adds up the fills in the states, as long as each continues the total of those before it. A state may
// repeat the last fill. Any other, such as a correction, leaves the average unknown.
func (s *orderState) takeLastFill(e *orderEvent) {
	fill, more := e.report.lastFill, s.more
	switch {
	case fill.qty <= 0:
	case e.report.filled == more.captured.filled && fill == more.lastFill:
	case e.report.filled-fill.qty == more.captured.filled && fill.px != 0:
		more.lastFill = fill
		s.fill(&more.captured, &orderEvent{ts: e.ts, px: fill.px, qty: fill.qty})
	default:
		s.notes |= markAmended
	}
}

// settleState compares the joined report with the stored fills. Those beyond its total have come after it.
func (t *orderTable) settleState(s *orderState) {
	r := &s.more.report
	s.left = r.leaves
	switch {
	case !t.fillsApart:
		s.filled, s.value = r.filled, s.more.captured.value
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
		s.notes &^= noteRenewed | noteNamesake
	} else if s.number <= t.beforeGap {
		s.notes |= noteGap
	}
}

// hasAllLastFills reports whether the states of a settled order have had each of its fills.
func (s *orderState) hasAllLastFills() bool {
	return s.filled > 0 && s.filled == s.more.captured.filled && s.notes&markAmended == 0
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
