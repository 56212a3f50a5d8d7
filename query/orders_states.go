package query

import (
	"math"
	"strings"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
)

// This file reads the state of an order from the columns of its record.

// A stateSource reads the columns that hold an order's state: the status, the filled and open quantities, and the fill.
type stateSource struct {
	status         codeColumn // its Field is empty if the stream has no status
	filled, leaves amountColumn
	lastQty        amountColumn
	lastPx         schema.Member // the fill price field; its Name is empty if the stream has none
	lastPxAt       int           // the index of lastPx in orderSource.fields
	reports        [rowsWindow]orders.Report
	keys           []int64 // the raw status value (orders.Report.Key) of each row in the current batch
	isRequest      []bool  // for each status value, whether it means pending cancel or replace
	hasFillSize    bool    // the stream has fields for both LastQty and OrderQty
}

type amountColumn struct {
	at        int   // the index in orderSource.fields; 0 if the stream lacks the field
	factor    int64 // the multiplier that converts an amount to the result's decimal scale
	dropsSign bool  // use the absolute value; set in a check, where a negative amount may mean a sale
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
	if s.run.HoldsStates && roles.Read(q.resolver()).Form == roles.Reports && !qty.Kind.IsID() {
		s.states.lastQty, s.run.HasLastFills = s.addAmount(qty), true
		if strings.HasPrefix(roles.Fold(px.Name), "last") && !px.Kind.IsID() {
			s.states.lastPx, s.states.lastPxAt = px, len(s.fields)
			s.fields = append(s.fields, px.Name)
		}
	}
	status := q.role(roles.Status)
	if status.Name == "" || (s.run.HasKinds && !q.resolver().HasStatusBesideKind()) {
		return nil
	}
	if status.Kind == schema.UUID {
		return q.refuseIDs(status.Name)
	}
	s.fields = append(s.fields, status.Name)
	s.states.status = q.codeColumn(roles.Status, &s.fields, len(s.fields)-1)
	for _, v := range s.states.status.Values {
		s.states.isRequest = append(s.states.isRequest, isRequestWord(v.Text))
	}
	return nil
}

func (s *orderSource) addAmount(m schema.Member) amountColumn {
	if m.Name == "" || (m.Kind.IsID() && s.run.HasKinds) {
		return amountColumn{}
	}
	s.fields = append(s.fields, m.Name)
	factor, _ := exact.PowersOfTen[s.run.qtyScale-m.Scale].Int64()
	return amountColumn{at: len(s.fields) - 1, factor: factor, dropsSign: s.run.isCheck}
}

// columns returns the indexes of the status, filled and leaves columns, whose nulls must stay distinct from 0.
func (s *stateSource) columns() []int {
	if s == nil {
		return nil
	}
	return []int{s.status.at, s.filled.at, s.leaves.at}
}

func (c amountColumn) read(rows *Rows, i int, seq uint64) (int64, error) {
	if c.at == 0 {
		return orders.Unreported, nil
	}
	amount := rows.Bits(c.at)[i]
	if null := rows.nulls[c.at]; null != nil && *null == amount {
		return orders.Unreported, nil
	}
	if c.dropsSign {
		amount = max(amount, -amount)
	}
	err := rescale(&amount, c.factor, seq)
	return amount, err
}

// begin loads the status keys of a new batch of rows.
func (s *stateSource) begin(rows *Rows) {
	if s != nil && s.status.Field.Name != "" {
		s.keys = s.status.keys(rows)
	}
}

// read parses the order state in row i, and attaches it to e.
func (s *stateSource) read(e *orders.Event, rows *Rows, i int, rules *orders.Rules) (err error) {
	r := &s.reports[i]
	*r = orders.Report{TS: e.TS, Status: roles.StatusOpen}
	if s.keys != nil {
		r.Key, r.Status = s.keys[i], uint8(s.status.Of(s.keys[i]))
	}
	if r.Filled, err = s.filled.read(rows, i, e.Seq); err != nil {
		return err
	}
	if r.Leaves, err = s.leaves.read(rows, i, e.Seq); err != nil {
		return err
	}
	if !rules.HoldsStates {
		r.BesideKind(e, rules.IsReports)
		return nil
	}
	if s.lastQty.at != 0 {
		r.LastFill = s.readLastFill(rows, i)
	}
	if s.keys != nil && r.Status == roles.StatusOpen {
		place := s.status.Place(r.Key) - 1
		r.IsPartial, r.IsRequest = isPartialWord(s.status.Values[place].Text), s.isRequest[place]
	}
	isBare := s.filled.at == 0 && s.leaves.at == 0 && r.Status == roles.StatusOpen
	if isBare && !s.hasFillSize && !r.IsPartial { // without quantities, an open order counts as unfilled
		r.Filled = 0
	}
	r.Complete(e.Qty, s.keys != nil)
	e.Report = r
	return nil
}

// readLastFill returns the fill in row i. A quantity that would overflow when scaled becomes 0. That is not an error,
// because the order's state does not need that quantity.
func (s *stateSource) readLastFill(rows *Rows, i int) (fill orders.LastFill) {
	qty, most := rows.Bits(s.lastQty.at)[i], math.MaxInt64/s.lastQty.factor
	if -most <= qty && qty <= most {
		fill.Qty = qty * s.lastQty.factor
	}
	if s.lastPxAt != 0 {
		fill.Px = rows.Bits(s.lastPxAt)[i]
	}
	return fill
}
