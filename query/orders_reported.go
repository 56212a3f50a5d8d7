package query

import (
	"cmp"
	"math"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// This file is for streams whose fields have the state of an order, alone or beside the kind of an event. The rules
// are in orders_rules.go.

// unreported is a quantity that a record does not state.
const unreported = -1

// A stateReport is the state of an order according to one record.
type stateReport struct {
	ts             int64
	lastFill       lastFill
	filled, leaves int64 // or unreported
	key            int64 // the key of the stored status: see roles.Value
	status         uint8 // a status of package roles; 0 if the value has no word
	isPartial      bool  // the status says that the order is partly filled
	isRequest      bool  // the status says that a cancellation or a replacement is pending
}

func (r stateReport) hasEnded() bool { return r.status > roles.StatusOpen }

// A stateHistory holds the facts that an order keeps from its earlier states.
type stateHistory struct {
	fills        heldFills    // empty unless states include their fills
	fall         *fallenState // nil unless a state has had a lower total, whose reading is in doubt
	entryTerms   orderTerms   // the terms of the first state
	hasFallen    bool         // the order has adopted a lower total, so further lower totals are real too
	endsWithZero bool         // a state has had an end with a total of 0
	charged      int64        // bytes of the budget, which the next orders use once this order is forgotten
}

// charge adds memory to the history of an order.
func (t *orderTable) charge(s *orderState, bytes int64) {
	s.more.charged += bytes
	t.uncharged += bytes
}

// A stateSource reads the columns of an orderSource that only states have.
type stateSource struct {
	status         codeColumn // without a Field if the stream has none
	filled, leaves amountColumn
	lastQty        amountColumn
	lastPx         schema.Member // without a Name, unless each state has the price of its fill
	lastPxAt       int           // in orderSource.fields
	reports        [rowsWindow]stateReport
	keys           []int64 // the status key of each current row
	isRequest      []bool  // for each value of the status: it is a pending request
	hasFillSize    bool    // the stream has the quantity of the last fill beside that of the order
}

type amountColumn struct {
	at        int   // in orderSource.fields; 0 if the stream lacks the field
	factor    int64 // scales an amount to the decimals of the result
	dropsSign bool  // in CheckReports, where a negative amount may mean a sale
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
	if s.run.holdsStates && q.resolver().Holds().HasLastFill && !qty.Kind.IsID() {
		s.states.lastQty, s.run.hasLastFills = s.addAmount(qty), true
		if strings.HasPrefix(roles.Fold(px.Name), "last") && !px.Kind.IsID() {
			s.states.lastPx, s.states.lastPxAt = px, len(s.fields)
			s.fields = append(s.fields, px.Name)
		}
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
	for _, v := range s.states.status.Values {
		word := roles.Fold(v.Text)
		s.states.isRequest = append(s.states.isRequest, word == "pendingcancel" || word == "pendingreplace")
	}
	return nil
}

func (s *orderSource) addAmount(m schema.Member) amountColumn {
	if m.Name == "" || (m.Kind.IsID() && s.run.hasKinds) {
		return amountColumn{}
	}
	s.fields = append(s.fields, m.Name)
	factor, _ := powersOfTen[s.run.qtyScale-m.Scale].int64()
	return amountColumn{at: len(s.fields) - 1, factor: factor, dropsSign: s.run.edits != nil}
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
	if c.dropsSign {
		amount = max(amount, -amount)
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
	if s.lastQty.at != 0 {
		r.lastFill = s.readLastFill(rows, i)
	}
	if s.keys != nil && r.status == roles.StatusOpen {
		place := s.status.Place(r.key) - 1
		r.isPartial, r.isRequest = isPartialWord(s.status.Values[place].Text), s.isRequest[place]
	}
	isBare := s.filled.at == 0 && s.leaves.at == 0 && r.status == roles.StatusOpen
	if isBare && !s.hasFillSize && !r.isPartial { // such orders fill whole
		r.filled = 0
	}
	r.complete(e.qty, s.keys != nil)
	e.report = r
	return nil
}

// readLastFill returns the fill of a row. The state does not need the fill, so an oversized quantity is left out.
func (s *stateSource) readLastFill(rows *Rows, i int) (fill lastFill) {
	qty, most := rows.Bits(s.lastQty.at)[i], math.MaxInt64/s.lastQty.factor
	if -most <= qty && qty <= most {
		fill.qty = qty * s.lastQty.factor
	}
	if s.lastPxAt != 0 {
		fill.px = rows.Bits(s.lastPxAt)[i]
	}
	return fill
}

// endingFlags has the flags of a record of executions for each final status.
var endingFlags = [...]uint32{roles.StatusFilled: fixrecord.Filled, roles.StatusCancelled: fixrecord.Cancelled,
	roles.StatusRejected: fixrecord.Rejected, roles.StatusExpired: fixrecord.Expired}

// besideKind attaches the report to an event that also has a kind. A program may leave the report's fields at 0 where
// the kind suffices.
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

// takeReport merges the state in an event of a book into the state of its order.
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
	// After a bust or a replacement, filled may fall. A program may also leave filled at 0 in an event that is no fill.
	startsAgain := s.notes&markAmended != 0 || e.kind == shapes.Replace || (e.report.filled == 0 && !e.enters())
	switch {
	case s.notes&markReported == 0, startsAgain && e.ts >= more.report.ts:
		more.report, more.sinceReport = *e.report, 0
	case s.joinReport(*e.report):
		more.sinceReport = 0
	}
	s.notes |= markReported
}

// settleReport lets the merged state of takeReport override the sums of the order's events.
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
	case t.fillsApart: // the totals are more exact than the times of the fills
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

// complete derives the values that a record omits from the quantity of the order, which is 0 if unknown.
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

func (t *orderTable) applyState(s *orderState, e *orderEvent) {
	if e.isFill {
		t.applyTrade(s, e)
		return
	}
	more, r := s.more, e.report
	isOtherID := e.order != s.order
	isReplaced := s.isAccepted && isOtherID && (e.prior == s.order || e.ts > more.report.ts)
	meaning := meansNothing
	if !t.fillsApart {
		meaning = t.takeLastFill(s, e)
	}
	if r.hasEnded() { // settle keeps this note only if the order is open again
		s.notes |= noteRenewed
	}
	decides := true
	switch {
	case !s.isAccepted:
		more.report, more.entryTerms = *r, e.terms()
	case isReplaced: // O1 with 30, O2 for O1 with 0: the count restarts
		more.report, more.fall = *r, nil
	case isOtherID && e.ts < more.report.ts: // O2 for O1 at 3, O1 at 2
		decides = false
	case meaning == meansBust:
		s.applyBust(e)
		decides = false
	case t.isOutdated(s, e, meaning):
		decides = false
	default:
		t.followFall(s, e)
		decides = !s.adoptFall() && s.joinReport(*r)
	}
	s.entry = min(s.entry, e.ts)
	s.hasStart = s.hasStart || r.filled == 0
	more.endsWithZero = more.endsWithZero || (r.hasEnded() && r.filled == 0)
	if decides {
		s.accept(e)
		s.qty = cmp.Or(e.qty, s.qty)
	}
}

// isOutdated reports whether a report is known to add nothing: it is from before a bust, or it is a repeat.
func (t *orderTable) isOutdated(s *orderState, e *orderEvent, meaning fillMeaning) bool {
	state, r := s.more.report, e.report
	if s.more.fills.hasBust && e.ts < s.more.fills.bustedAt {
		return true
	}
	if r.hasEnded() { // partial 30, cancelled 0, cancelled 0
		return r.filled == 0 && s.more.endsWithZero && r.status == state.status && state.filled > 0
	}
	if meaning != meansRepeat {
		return false
	}
	wouldRenew := state.hasEnded() && !t.isOnLaterDay(s, e)
	return r.filled != state.filled || wouldRenew
}

// settleState compares the joined report with the stored fills. Fills beyond the report's total are later than the
// report.
func (t *orderTable) settleState(s *orderState) {
	r := &s.more.report
	s.left = r.leaves
	hasItsFills := t.hasLastFills && s.more.captured.filled == s.more.base+r.filled
	if s.mayHaveRestarted() && !hasItsFills {
		s.notes |= noteOverruled
	}
	if base := s.more.base; base > 0 && r.filled != unreported {
		r.filled += base
		if s.qty > 0 {
			s.qty += base
		}
	}
	switch {
	case !t.fillsApart:
		s.filled, s.value = r.filled, s.more.captured.value
		if t.hasLastFills {
			s.compareLastFills()
		}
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
