package query

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/base/exact"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// withdrawalBits are those of the bust by which a FIX import makes a copy of a stored fill.
const withdrawalBits = shapes.FlagBust | fixrecord.Doubted

type dayExec struct {
	day  uint32
	exec string
}

// The indexes of the numeric columns that an orderSource reads. The first five are in the same order as rowRoles.
const (
	ofAccount = iota
	ofSymbol
	ofSide
	ofPrice
	ofQuantity
	ofKind
	ofFlags
	ofDay
	ofSource
	orderNumbers
)

// An orderSource reads a stream of orders or a stream of fills, and turns its records into orderEvents.
type orderSource struct {
	run        *orderRun
	q          *Query
	strings    Dictionary
	fields     []string
	members    [orderNumbers]schema.Member // the field of each column; Name is empty if the stream lacks it
	names      []nameColumn                // the order, client and prior ID fields; for fills, the FillFields
	ref        nameColumn                  // the field "ref", in which the FIX import packs CumQty and LeavesQty
	places     [orderNumbers]int           // the index of each member in fields
	side, kind codeColumn
	states     *stateSource // nil unless the records hold order states
	qtyFactor  int64        // the multiplier that converts a quantity to the result's decimal scale
	amends     bool
	amended    map[orderPlace]*netFill
	amendedIDs []string                  // the stored OrderID of each bust in executions
	byExec     map[dayExec]*netFill      // amended fills by day and ExecID, so that a re-sent fill is amended too
	texts      [orderNumbers]*textColumn // the code tables of account, symbol and source, if stored as text or UUIDs

	onMissing func(*stream.DroppedError)
	hasGap    bool                // records were dropped since the last event
	afterGaps map[orderPlace]bool // if not nil, the first record after each gap; used instead of hasGap
}

// fork returns a copy of s for a new scan by the run r.
func (s *orderSource) fork(r *orderRun) *orderSource {
	f := *s
	f.run, f.q, f.hasGap = r, new(*s.q), false
	return &f
}

// noValues is a column of zeros, used in place of a field that the stream lacks.
var noValues [rowsWindow]int64

func (r *orderRun) openSources(ctx context.Context, fills *Query) (err error) {
	r.qtyScale = quantityScale(r.q, fills)
	if r.own, err = r.newSource(r.q, Pred{}, r.o.OrderDictionary); err != nil {
		return err
	}
	amendments := r.o.Amendments
	if fills != nil {
		if r.fills, err = r.newSource(fills, fills.trades().pred, r.o.FillDictionary); err != nil {
			return fmt.Errorf("fills: %w", err)
		}
	}
	if err := r.bindNames(ctx); err != nil {
		return err
	}
	if r.hasKinds && !r.isReports {
		r.tradesInOrders, err = r.hasRecord(ctx, r.isTradeRecord())
	}
	r.fillsApart, r.isFeed = fills != nil, r.q.hasRole(roles.Trade) && r.hasKinds
	traded := cmp.Or(fills, r.q)
	_, r.hasNullPrices = traded.nulls[traded.field(roles.Price)]
	r.fillsHaveSymbols = fills != nil && r.own.members[ofSymbol].Name != "" && r.fills.members[ofSymbol].Name != ""
	r.hasImportKinds = hasField(r.q.s, "venue_seq")
	if r.o.Events != nil {
		r.narrow()
	}
	if err == nil && fills != nil {
		err = r.fills.findAmendments(ctx, amendments)
		amendments = nil
	}
	if err != nil {
		return err
	}
	return r.own.findAmendments(ctx, amendments)
}

func (r *orderRun) isTradeRecord() Pred {
	return oneOf(r.own.kind.Codes, uint8(shapes.Execute), shapes.KindFilled, shapes.KindLeft)
}

// quantityScale returns the largest number of decimals among the quantity fields of both streams. fills may be nil.
func quantityScale(orders, fills *Query) uint8 {
	scale := max(orders.role(roles.Quantity).Scale, cmp.Or(fills, orders).role(roles.Quantity).Scale)
	if r := orders.resolver(); r.ReportsStates() {
		for _, role := range []string{roles.Filled, roles.Leaves, r.OfOrder(roles.Quantity)} {
			scale = max(scale, orders.role(role).Scale)
		}
	}
	return scale
}

// upToEnd returns an unfiltered query on q's snapshots, limited only by OrderOptions.Until and OrderOptions.To.
func (r *orderRun) upToEnd(q *Query) *Query {
	all := From(q.snapshots()...).Workers(q.workers).Within(r.q.budget)
	all.surroundings = q.surroundings
	if r.o.Until != nil {
		all.Where(Lt("ts", *r.o.Until))
	}
	if r.o.To != nil {
		all.Where(Lt("seq", *r.o.To))
	}
	return all
}

func (r *orderRun) newSource(q *Query, holds Pred, d Dictionary) (*orderSource, error) {
	s := &orderSource{run: r, q: r.upToEnd(q).Where(holds), strings: d, fields: []string{"ts"},
		onMissing: r.o.OnMissing}
	more := []string{"kind", "flags", "", "venue"}
	if r.isReports {
		more = []string{"kind", "flags", "day", "session"}
	}
	var texts []int
	for i, role := range slices.Concat(rowRoles, more) {
		s.members[i] = q.role(role)
		if q == r.q {
			s.members[i] = q.role(q.resolver().OfOrder(role))
		}
		switch isKey := i == ofAccount || i == ofSymbol || i == ofSource; {
		case isKey && s.isText(i):
			texts = append(texts, i)
		case s.members[i].Name != "":
			s.places[i], s.fields = len(s.fields), append(s.fields, s.members[i].Name)
		case q == r.q && r.holdsStates: // a stream of order states needs no price or quantity field
		case (i == ofPrice || i == ofQuantity) && !r.isSearch:
			return nil, noField(q.s, role, 0)
		}
	}
	s.qtyFactor, _ = exact.PowersOfTen[r.qtyScale-s.members[ofQuantity].Scale].Int64()
	if err := q.refuseIDsBeside(s.fields, s.places[ofSide], s.places[ofKind]); err != nil {
		return nil, err
	}
	s.side = q.codeColumn(roles.Side, &s.fields, s.places[ofSide]) // the index is 0 (ts) if the stream has no side
	s.kind = q.codeColumn(roles.Kind, &s.fields, s.places[ofKind])
	for _, column := range texts {
		s.addText(column)
	}
	if q == r.q && q.resolver().ReportsStates() {
		return s, s.bindStates(q)
	}
	return s, nil
}

// findAmendments finds the busts and corrections, and stores each amended fill's final price and quantity in s.amended.
// Events keep the original values too, because it was the original fill that reduced the order in the book.
func (s *orderSource) findAmendments(ctx context.Context, o *AmendmentOptions) (tooLarge error) {
	options, until := *cmp.Or(o, new(AmendmentOptions)), s.run.o.Until
	counts := func(m Amendment) bool { return until == nil || m.Time < *until }
	if options.OnAmendment != nil {
		options.OnAmendment = func(m Amendment) {
			if counts(m) {
				o.OnAmendment(m)
			}
		}
	}
	if s.states != nil && s.run.holdsStates { // later state records already reflect any correction
		return nil
	}
	s.amends = options.Mode != IgnoreAmendments && (s.q.holdsExecutions() || s.q.applies(options.Mode))
	s.amended, s.byExec = map[orderPlace]*netFill{}, map[dayExec]*netFill{}
	s.amendedIDs = nil
	px, qty, exec := s.members[ofPrice], s.members[ofQuantity], s.q.role("exec")
	a := &amender{q: s.q}
	for _, v := range s.q.snapshots() {
		a.pinned = append(a.pinned, *cmp.Or(s.run.o.To, new(v.End())))
	}
	a.onMatched = func(m Amendment, rec []byte, trade *tradeRecord) {
		if !counts(m) {
			return
		}
		net := &netFill{moment: moment{orderPlace: placeOf(recordPlace{m.Stream, m.Seq}), ts: m.Time}, lacksTime: m.Time <= m.TradeTime,
			flags: uint32(numberOf(s.members[ofFlags], rec)), before: s.amended[placeOf(trade.place())]}
		net.earliest = m.Time - 60*s.run.perSecond
		if !m.Bust {
			net.px, net.qty = storedBits(s.q.s, rec, px.Index), storedBits(s.q.s, rec, qty.Index)
			tooLarge = cmp.Or(tooLarge, rescale(&net.qty, s.qtyFactor, uint64(m.Seq)))
		}
		s.amended[placeOf(trade.place())] = net
		if order := s.names[0].Member; s.run.isReports && m.Bust && order.Kind.IsID() {
			s.amendedIDs = append(s.amendedIDs, string(order.Bytes(rec)))
		}
		s.byExec[dayExec{uint32(numberOf(s.members[ofDay], trade.rec)), textOf(exec, trade.rec)}] = net
	}
	_, err := a.run(ctx, &options, []string{px.Name, qty.Name})
	return cmp.Or(err, tooLarge)
}

func rescale(qty *int64, factor int64, seq uint64) error {
	switch {
	case *qty < 0:
		return fmt.Errorf("%w: record %d: a quantity is negative; if its sign means a sale, store quantities without "+
			"their signs, and the side in a field of its own", ErrInvalid, seq)
	case factor > 1 && *qty > math.MaxInt64/factor:
		return fmt.Errorf("%w: record %d: a quantity is too large for the decimals of another one", ErrInvalid, seq)
	}
	*qty *= factor
	return nil
}

// read converts rows to events, and appends them to events.
func (s *orderSource) read(events []orderEvent, rows *Rows) ([]orderEvent, error) {
	v, err := s.readNumbers(rows)
	if err != nil {
		return nil, err
	}
	s.states.begin(rows)
	isFill := s == s.run.fills
	events = slices.Grow(events, rows.n)
	for i, ts := range rows.Bits(0) {
		events = append(events, orderEvent{})
		e := &events[len(events)-1] // build the event in place: copying it would take a tenth of the replay time
		e.ts, e.px, e.qty = ts, v[ofPrice][i], v[ofQuantity][i]
		e.account, e.sym, e.source = v[ofAccount][i], v[ofSymbol][i], v[ofSource][i]
		e.day, e.flags = uint32(v[ofDay][i]), uint32(v[ofFlags][i])
		e.kind, e.side = shapes.Kind(min(uint64(v[ofKind][i]), math.MaxUint8)), shapes.Side(v[ofSide][i])
		if !s.side.IsStandard {
			e.side, e.sidePlace = shapes.Side(s.side.Of(v[ofSide][i])), s.side.Place(v[ofSide][i])
		}
		e.orderPlace, e.isFill = placeIn(rows, i), isFill
		if isFill {
			e.kind = shapes.Execute
		} else if !s.run.hasKinds {
			e.kind = shapes.Limit
		}
		if s.amends && e.flags&amendmentBits != 0 && (e.isTrade() || e.isCopy()) {
			events = events[:len(events)-1]
			continue
		}
		if err := s.scaleQuantity(e); err != nil && !s.run.isSearch {
			return nil, err
		}
		if len(s.amended) > 0 && e.isTrade() {
			e.net = s.amended[e.orderPlace]
		}
		if e.net != nil && s.run.isReports && e.net.flags&withdrawalBits == withdrawalBits {
			if e.net.flags&fixrecord.Confirms != 0 { // its session has reported that fill already
				events = events[:len(events)-1]
				continue
			}
			e.kind, e.flags, e.net = shapes.Memo, e.flags&^fixrecord.Duplicate|shapes.FlagReplay, nil
		}
		if isFill {
			events = s.appendParties(events[:len(events)-1], *e, rows, i)
			continue
		}
		s.name(e, rows, i)
		if s.run.bySeq {
			e.entrySeq = s.run.opening.part(e.eventPlace).original(e.seq)
		}
		if s.ref.words > 0 && rows.vals[s.ref.at][i] != 0 {
			s.readTotals(e, rows, i)
		}
		if s.states == nil {
			continue
		}
		if err := s.states.read(e, rows, i, &s.run.orderRules); err != nil {
			return nil, err
		}
	}
	return events, nil
}

// scaleQuantity converts the quantity of e to the decimals of the result.
func (s *orderSource) scaleQuantity(e *orderEvent) error {
	if e.qty >= 0 && s.qtyFactor == 1 {
		return nil
	}
	if s.run.isCheck { // a check needs only the size, and a negative quantity may mean a sale
		e.qty = max(e.qty, -e.qty)
	}
	return rescale(&e.qty, s.qtyFactor, e.seq)
}

// readNumbers returns the values of each column in s.members, and assigns numbers to the IDs in rows.
func (s *orderSource) readNumbers(rows *Rows) (v [orderNumbers][]int64, err error) {
	kept := append(s.states.columns(), s.side.at, s.kind.at)
	for _, key := range []int{ofAccount, ofSymbol, ofSource} {
		if null := s.q.nulls[s.members[key].Name]; null != 0 && s == s.run.own {
			kept = append(kept, s.places[key])
			values := rows.Bits(s.places[key])
			for i, v := range values {
				values[i] = exchanged(v, null)
			}
		}
	}
	rows.zeroNullsBeside(kept...)
	for i, m := range s.members {
		switch {
		case m.Name == "":
			v[i] = noValues[:]
		case s.texts[i] != nil:
			if v[i], err = s.texts[i].read(rows); err != nil {
				return v, err
			}
		case i == ofKind:
			v[i] = s.kind.read(rows)
		case i == ofSide:
			v[i] = s.side.keys(rows)
		default:
			v[i] = rows.Bits(s.places[i])
		}
	}
	if s == s.run.fills {
		s.recodeKeys(rows, &v)
	}
	err = s.numberNames(rows, &v)
	return v, err
}

// readTotals sets CumQty, LeavesQty and the other values in e that the FIX import packed into the field "ref".
func (s *orderSource) readTotals(e *orderEvent, rows *Rows, i int) {
	var ref [idSizeMax]byte
	for w, column := range rows.vals[s.ref.at:][:s.ref.words] {
		binary.LittleEndian.PutUint64(ref[wordSize*w:], uint64(column[i]))
	}
	e.Read(ref[:], s.run.qtyScale)
}

// appendParties appends one copy of the fill e for each order that it refers to, such as the maker and the taker. Each
// has the side that its order should have.
func (s *orderSource) appendParties(events []orderEvent, e orderEvent, rows *Rows, i int) []orderEvent {
	ofTaker := e.side
	for k := range s.names {
		n := &s.names[k]
		previous := e.order
		e.order, e.entrySeq = n.id(rows, i), uint64(rows.vals[n.at][i])
		// A sequence number of 0 usually means no order. But a visible trade always has a maker, so a maker of 0
		// refers to record 0.
		isFirstOrder := n.isOfMaker && e.flags&shapes.FlagHidden == 0
		isNamed := e.order != 0 && e.order != previous
		if s.run.bySeq {
			isNamed = e.entrySeq != 0 || isFirstOrder
		}
		e.side = ofTaker
		if n.isOfMaker && ofTaker <= shapes.Sell {
			e.side = ofTaker.Opposite()
		}
		if isNamed {
			events = append(events, e)
		}
	}
	return events
}
