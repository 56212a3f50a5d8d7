package query

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// withdrawalBits are those of the bust by which a FIX import makes a copy of a stored fill.
const withdrawalBits = shapes.FlagBust | fixrecord.Doubted

type dayExec struct {
	day  uint32
	exec string
}

// An orderSource reads a stream of orders or a stream of fills, and turns its records into orderEvents.
type orderSource struct {
	eventReader
	run        *orderRun
	q          *Query
	strings    Dictionary
	names      []nameColumn // the order, client and prior ID fields; for fills, the FillFields
	ref        nameColumn   // the field "ref", in which the FIX import packs CumQty and LeavesQty
	states     *stateSource // nil unless the records hold order states
	qtyFactor  int64        // the multiplier that converts a quantity to the result's decimal scale
	amends     bool
	amended    map[orders.Place]*orders.NetFill
	reported   []recordPlace               // the amendments that AmendmentOptions.OnAmendment has got
	amendedIDs []string                    // the stored OrderID of each bust in executions
	byExec     map[dayExec]*orders.NetFill // amended fills by day and ExecID, so that a re-sent fill is amended too

	onMissing func(*stream.DroppedError)
	hasGap    bool                  // records were dropped since the last event
	afterGaps map[orders.Place]bool // if not nil, the first record after each gap; used instead of hasGap
}

// fork returns a copy of s for a new scan by the run r.
func (s *orderSource) fork(r *orderRun) *orderSource {
	f := *s
	f.run, f.q, f.hasGap = r, new(*s.q), false
	return &f
}

func (r *orderRun) openSources(ctx context.Context, fills *Query) (err error) {
	r.qtyScale = quantityScale(r.q, fills)
	if r.own, err = r.newSource(r.q, Pred{}, r.o.OrderDictionary); err != nil {
		return err
	}
	amendments := r.o.Amendments
	if fills != nil {
		r.HasDecisions = roles.Read(fills.resolver()).HasDecisions()
		if r.fills, err = r.newSource(fills, fills.trades().pred, r.o.FillDictionary); err != nil {
			return fmt.Errorf("fills: %w", err)
		}
	}
	if err := r.bindNames(ctx); err != nil {
		return err
	}
	r.SidesAgree = r.SidesAgree || (fills != nil && r.fills.namesBySide())
	if r.HasKinds && !r.IsReports {
		r.TradesInOrders, err = r.hasRecord(ctx, r.isTradeRecord())
	}
	r.FillsApart, r.IsFeed = fills != nil, r.q.hasRole(roles.Trade) && r.HasKinds
	traded := cmp.Or(fills, r.q)
	_, r.HasNullPrices = traded.nulls[traded.field(roles.Price)]
	r.FillsHaveSymbols = fills != nil && r.own.members[ofSymbol].Name != "" && r.fills.members[ofSymbol].Name != ""
	r.HasImportKinds = hasField(r.q.s, "venue_seq")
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
	all.env = q.env
	if r.o.Until != nil {
		all.Where(Lt("ts", *r.o.Until))
	}
	if r.o.To != nil {
		all.Where(Lt("seq", *r.o.To))
	}
	return all
}

func (r *orderRun) newSource(q *Query, holds Pred, d Dictionary) (*orderSource, error) {
	s := &orderSource{run: r, q: r.upToEnd(q).Where(holds), strings: d, onMissing: r.o.OnMissing}
	more := []string{"kind", "flags", "", "venue"}
	if r.IsReports {
		more = []string{"kind", "flags", "day", "session"}
	}
	for i, role := range slices.Concat(rowRoles, more) {
		s.members[i] = q.role(role)
		if q == r.q {
			s.members[i] = q.role(q.resolver().OfOrder(role))
		}
		switch {
		case isKeyColumn(i) && s.isText(i):
			s.addText(i)
		case isKeyColumn(i) && q == r.q:
			s.keyNulls[i] = q.nulls[s.members[i].Name]
		case s.members[i].Name != "":
		case q == r.q && r.HoldsStates: // a stream of order states needs no price or quantity field
		case (i == ofPrice || i == ofQuantity) && !r.isSearch:
			return nil, noField(q.s, role, 0)
		}
	}
	s.qtyFactor, _ = exact.PowersOfTen[r.qtyScale-s.members[ofQuantity].Scale].Int64()
	if err := s.bind(q); err != nil {
		return nil, err
	}
	if err := s.bindKinds(q); err != nil {
		return nil, err
	}
	if q == r.q && q.resolver().ReportsStates() {
		return s, s.bindStates(q)
	}
	return s, nil
}

// bindKinds decides where the kind of each event comes from.
func (s *orderSource) bindKinds(q *Query) error {
	r := s.run
	switch {
	case q != r.q && r.HasDecisions:
		return checkCodes(s.kind.Codes)
	case q != r.q:
		s.defaultKind = shapes.Execute
		return nil
	case !r.HasKinds:
		s.defaultKind = shapes.Limit
	}
	if r.IsReports || r.HoldsStates || r.isCheck { // such records say by themselves when an order has ended
		return nil
	}
	return s.bindTerms(q)
}

// findAmendments finds the busts and corrections, and stores each amended fill's final price and quantity in s.amended.
// Events keep the original values too, because it was the original fill that reduced the order in the book.
func (s *orderSource) findAmendments(ctx context.Context, o *AmendmentOptions) (tooLarge error) {
	options, until := *cmp.Or(o, new(AmendmentOptions)), s.run.o.Until
	counts := func(m Amendment) bool { return until == nil || m.Time < *until }
	if options.OnAmendment != nil {
		options.OnAmendment = func(m Amendment) {
			if counts(m) {
				s.reported = append(s.reported, recordPlace{m.Stream, m.Seq})
				o.OnAmendment(m)
			}
		}
	}
	if s.states != nil && s.run.HoldsStates { // later state records already reflect any correction
		return nil
	}
	s.amends = options.Mode != IgnoreAmendments && (s.q.holdsExecutions() || s.q.applies(options.Mode))
	s.amended, s.byExec = map[orders.Place]*orders.NetFill{}, map[dayExec]*orders.NetFill{}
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
		at := orders.Moment{Place: placeOf(recordPlace{m.Stream, m.Seq}), TS: m.Time}
		net := &orders.NetFill{Moment: at, LacksTime: m.Time <= m.TradeTime,
			Flags: uint32(numberOf(s.members[ofFlags], rec)), Before: s.amended[placeOf(trade.place())]}
		net.Earliest = m.Time - 60*s.run.PerSecond
		if !m.Bust {
			net.Px, net.Qty = storedBits(s.q.s, rec, px.Index), storedBits(s.q.s, rec, qty.Index)
			tooLarge = cmp.Or(tooLarge, rescale(&net.Qty, s.qtyFactor, uint64(m.Seq)))
		}
		s.amended[placeOf(trade.place())] = net
		if order := s.names[0].Member; s.run.IsReports && m.Bust && order.Kind.IsID() {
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
func (s *orderSource) read(events []orders.Event, rows *Rows) ([]orders.Event, error) {
	v, err := s.readNumbers(rows)
	if err != nil {
		return nil, err
	}
	s.states.begin(rows)
	isFill := s == s.run.fills
	events = slices.Grow(events, rows.n)
	for i, ts := range rows.Bits(0) {
		events = append(events, orders.Event{})
		e := &events[len(events)-1] // build the event in place: copying it would take a tenth of the replay time
		e.TS, e.Px, e.Qty = ts, v[ofPrice][i], v[ofQuantity][i]
		e.Account, e.Sym, e.Source = v[ofAccount][i], v[ofSymbol][i], v[ofSource][i]
		e.Day, e.Flags = uint32(v[ofDay][i]), uint32(v[ofFlags][i])
		e.Kind, e.Side = shapes.Kind(min(uint64(v[ofKind][i]), math.MaxUint8)), s.sideOf(v[ofSide][i])
		if !s.side.IsStandard {
			e.SidePlace = s.side.Place(v[ofSide][i])
		}
		e.Place, e.IsFill = placeIn(rows, i), isFill
		if isFill && e.Kind != shapes.Execute {
			if e.Kind, err = s.outputKind(e); err != nil {
				return nil, err
			}
		}
		if s.amends && e.Flags&amendmentBits != 0 && (e.IsTrade() || e.IsCopy()) {
			events = events[:len(events)-1]
			continue
		}
		if err := s.scaleQuantity(e); err != nil && !s.run.isSearch {
			return nil, err
		}
		if len(s.amended) > 0 && e.IsTrade() {
			e.Net = s.amended[e.Place]
		}
		if e.Net != nil && s.run.IsReports && e.Net.Flags&withdrawalBits == withdrawalBits {
			if e.Net.Flags&fixrecord.Confirms != 0 { // its session has reported that fill already
				events = events[:len(events)-1]
				continue
			}
			e.Kind, e.Flags, e.Net = shapes.Memo, e.Flags&^fixrecord.Duplicate|shapes.FlagReplay, nil
		}
		if isFill {
			events = s.appendParties(events[:len(events)-1], *e, rows, i)
			continue
		}
		s.name(e, rows, i)
		if s.hasTerms() {
			s.readTerms(e, rows, i)
		}
		if s.run.BySeq {
			e.EntrySeq = s.run.opening.part(e.Origin).original(e.Seq)
		}
		if s.ref.words > 0 && rows.vals[s.ref.at][i] != 0 {
			s.readTotals(e, rows, i)
		}
		if s.states == nil {
			continue
		}
		if err := s.states.read(e, rows, i, &s.run.Rules); err != nil {
			return nil, err
		}
	}
	return events, nil
}

// readTerms completes the entry of a stop order, and an event of the kind New. That event keeps its kind, because it
// may only acknowledge an order.
func (s *orderSource) readTerms(e *orders.Event, rows *Rows, i int) {
	e.IsStop = s.isStop(e.Kind, rows, i)
	if e.Kind != shapes.New && !e.IsStop {
		return
	}
	kind, _ := s.termsOf(rows, i)
	e.NeverRests = kind == shapes.IOC || kind == shapes.FOK || kind == shapes.Market
	e.HasUnknownTerms = kind == 0
}

// scaleQuantity converts the quantity of e to the decimals of the result.
func (s *orderSource) scaleQuantity(e *orders.Event) error {
	if e.Qty >= 0 && s.qtyFactor == 1 {
		return nil
	}
	if s.run.isCheck { // a check needs only the size, and a negative quantity may mean a sale
		e.Qty = max(e.Qty, -e.Qty)
	}
	return rescale(&e.Qty, s.qtyFactor, e.Seq)
}

// readNumbers returns the values of each column in s.members, and assigns numbers to the IDs in rows.
func (s *orderSource) readNumbers(rows *Rows) (v [orderNumbers][]int64, err error) {
	if v, err = s.readColumns(rows, s.states.columns()...); err != nil {
		return v, err
	}
	if s == s.run.fills {
		s.recodeKeys(rows, &v)
	}
	err = s.numberNames(rows, &v)
	return v, err
}

// readTotals sets CumQty, LeavesQty and the other values in e that the FIX import packed into the field "ref".
func (s *orderSource) readTotals(e *orders.Event, rows *Rows, i int) {
	var ref [idSizeMax]byte
	s.readRef(&ref, rows, i)
	e.Read(ref[:], s.run.qtyScale)
}

func (s *orderSource) readRef(ref *[idSizeMax]byte, rows *Rows, i int) {
	for w, column := range rows.vals[s.ref.at:][:s.ref.words] {
		binary.LittleEndian.PutUint64(ref[wordSize*w:], uint64(column[i]))
	}
}

// usualRefs returns the first words of the field "ref", as many as fixrecord.UsualTotals reads.
func (s *orderSource) usualRefs(rows *Rows) (ref [fixrecord.UsualWords][]int64) {
	for word := range ref {
		ref[word] = noValues[:]
		if word < s.ref.words {
			ref[word] = rows.Bits(s.ref.at + word)
		}
	}
	return ref
}
