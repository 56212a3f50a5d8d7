package query

import (
	"context"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/internal/trading/plain"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// This file gives the rows of each form of stream to an orderPass. It reads them as orderSource.read does, but makes a
// record odd in place of any further step.

// oddQuantity makes the order of a record odd.
const oddQuantity = -1

func kindOfColumn(kind int64) shapes.Kind { return shapes.Kind(min(uint64(kind), math.MaxUint8)) }

// takeStates takes a batch of records that hold the state of their order.
func (p *orderPass) takeStates(rows *Rows) error {
	s, v, states := p.own, &p.own.columns, p.own.states
	states.begin(rows)
	quantities, totals := scalerOf(s.qtyFactor), scalerOf(states.filled.factor)
	fills, leaves := scalerOf(states.lastQty.factor), scalerOf(states.leaves.factor)
	// Most streams state each total, and then need nothing else of stateSource.read.
	hasTotals := states.filled.at != 0 && rows.nulls[states.filled.at] == nil &&
		(states.leaves.at == 0 || rows.nulls[states.leaves.at] == nil)
	hasRequests := slices.Contains(states.isRequest, true)
	ids := s.hashedIDs()
	var r plain.State
	var e orders.Event
	for i := range rows.n {
		ids.read(&r.IDs, i)
		r.Account, r.Symbol, r.Side = v[ofAccount][i], v[ofSymbol][i], v[ofSide][i]
		e.Qty = quantities.scale(v[ofQuantity][i])
		isReadable := e.Qty >= 0
		if hasTotals {
			r.Filled, r.Leaves = totals.scale(rows.vals[states.filled.at][i]), orders.Unreported
			r.Status = roles.StatusOpen
			if states.leaves.at != 0 {
				r.Leaves = leaves.scale(rows.vals[states.leaves.at][i])
				isReadable = isReadable && r.Leaves >= 0
			}
			isReadable = isReadable && r.Filled >= 0
			if states.keys != nil {
				r.Status = uint8(states.status.Of(states.keys[i]))
				r.IsRequest = hasRequests && r.Status == roles.StatusOpen &&
					states.isRequest[states.status.Place(states.keys[i])-1]
			}
			r.Complete(e.Qty, states.keys != nil)
		} else if err := states.read(&e, rows, i, &p.run.Rules); err == nil {
			r.Report = *e.Report
		} else {
			return err
		}
		if states.lastQty.at != 0 {
			r.LastFill.Qty = fills.scale(rows.vals[states.lastQty.at][i])
		}
		if !isReadable {
			r.Status = 0
		}
		s.taken[i] = p.TakeState(&r)
	}
	return nil
}

// takeReports takes a batch of execution reports.
func (p *orderPass) takeReports(rows *Rows) error {
	s, v, quantities := p.own, &p.own.columns, scalerOf(p.own.qtyFactor)
	ref := s.usualRefs(rows)
	ids := s.hashedIDs()
	var r plain.Report
	for i, ts := range rows.Bits(0) {
		ids.read(&r.IDs, i)
		r.Time, r.Account, r.Symbol, r.Side = ts, v[ofAccount][i], v[ofSymbol][i], v[ofSide][i]
		r.Day, r.Flags, r.Kind = uint32(v[ofDay][i]), uint32(v[ofFlags][i]), kindOfColumn(v[ofKind][i])
		r.Quantity = quantities.scale(v[ofQuantity][i])
		var isUsual bool
		r.CumQty, r.Leaves, r.HasLeaves, isUsual = fixrecord.UsualTotals(
			uint64(ref[0][i]), uint64(ref[1][i]), uint64(ref[2][i]), uint64(ref[3][i]), p.run.qtyScale)
		if !isUsual {
			var e orders.Event
			s.readTotals(&e, rows, i)
			r.CumQty, r.Leaves, r.HasLeaves = e.CumQty, e.Leaves, e.HasLeaves
			if e.Quantity != 0 || e.SpreadQty != 0 {
				r.Quantity = oddQuantity
			}
		}
		s.taken[i] = p.TakeReport(&r)
	}
	p.keepPlaceholders(rows)
	orders, _ := p.Counts()
	p.clock.observe(rows.Bits(0), orders)
	return nil
}

// keepPlaceholders keeps the orders of the reports with an ID such as NONE.
func (p *orderPass) keepPlaceholders(rows *Rows) {
	for _, name := range p.own.names {
		if name.words == 0 {
			continue
		}
		for i, word := range rows.Bits(name.at) {
			if !mayBePlaceholder(word) {
				continue
			}
			if text := binary.LittleEndian.AppendUint64(nil, uint64(word)); isPlaceholder(trimPadding(text)) {
				p.Keep(p.own.taken[i])
			}
		}
	}
}

func trimPadding(stored []byte) string { return strings.TrimRight(string(stored), "\x00 ") }

// takeRequests takes a batch of requests or events. Before each, it takes the earlier fills.
func (p *orderPass) takeRequests(rows *Rows) error {
	s, v, quantities := p.own, &p.own.columns, scalerOf(p.own.qtyFactor)
	fillTime := int64(math.MaxInt64) // no later than the next fill
	if p.fills != nil {
		fillTime = math.MinInt64
	}
	ids := s.hashedIDs()
	var r plain.Request
	for i, ts := range rows.Bits(0) {
		if fillTime < ts {
			err := s.recordUpTo(p.mem, i)
			if err == nil {
				fillTime, err = p.takeFills(ts - 1)
			}
			if err != nil {
				return err
			}
		}
		ids.read(&r.IDs, i)
		r.Time, r.Account, r.Symbol = ts, v[ofAccount][i], v[ofSymbol][i]
		r.Kind, r.Side = kindOfColumn(v[ofKind][i]), s.sideOf(v[ofSide][i])
		r.Quantity = quantities.scale(v[ofQuantity][i])
		hasOwnTerms := r.Kind == shapes.New && s.hasTerms()
		mayBeTop := p.run.IsFeed && slices.Contains([]uint64{shapes.TopBid, shapes.TopAsk},
			uint64(rows.vals[s.names[0].at][i]))
		if v[ofFlags][i]&amendmentBits != 0 || hasOwnTerms || mayBeTop || ts >= p.unsettled {
			r.Quantity = oddQuantity
		}
		s.taken[i] = p.TakeRequest(&r)
	}
	return nil
}

// takeAllWithFills passes over both streams, in the order of orderRun.replay.
func (p *orderPass) takeAllWithFills(ctx context.Context) error {
	next, stop := parallel.Pull(p.fills.rows(ctx, p.fills.fields...))
	defer stop()
	p.nextFills = next
	if err := p.takeAll(ctx); err != nil {
		return err
	}
	if _, err := p.takeFills(math.MaxInt64); err != nil {
		return err
	}
	hasFills := slices.ContainsFunc(p.fills.numbers, func(n recordNumbers) bool { return n.count > 0 })
	if p.fills.hasGap || (hasFills && !p.hasMatched) { // the list must tell that no fill has an order
		return errNotPlain
	}
	return nil
}

// takeFills takes the fills up to a time, and returns the time of the next one.
func (p *orderPass) takeFills(last int64) (next int64, _ error) {
	s := p.fills
	for p.nextFills != nil {
		if s.batch == nil {
			if err := p.loadFills(); err != nil {
				return 0, err
			}
			continue
		}
		for times := s.batch.Bits(0); p.nextFill < len(times); p.nextFill++ {
			if times[p.nextFill] > last {
				return times[p.nextFill], nil
			}
			if err := p.takeFill(p.nextFill); err != nil {
				return 0, err
			}
		}
		if err := s.recordUpTo(p.mem, s.batch.n); err != nil {
			return 0, err
		}
		s.batch = nil
	}
	return math.MaxInt64, nil
}

// loadFills reads the next batch of fills. At the end, it sets nextFills to nil.
func (p *orderPass) loadFills() error {
	rows, err, more := p.nextFills()
	if !more {
		p.nextFills = nil
	}
	if !more || err != nil {
		return err
	}
	p.nextFill = 0
	return p.fills.load(rows)
}

// takeFill gives a row of the fills to the orders that orderSource.appendParties would name.
func (p *orderPass) takeFill(i int) error {
	s, v, rows := p.fills, &p.fills.columns, p.fills.batch
	f := plain.Fill{Time: rows.vals[0][i], Symbol: v[ofSymbol][i], Kind: kindOfColumn(v[ofKind][i]),
		Quantity: scalerOf(s.qtyFactor).scale(v[ofQuantity][i])}
	if f.Kind == shapes.Print {
		f.Kind = shapes.Execute
	}
	isTrade := f.Kind == shapes.Execute
	if isTrade && s.amends && v[ofFlags][i]&amendmentBits != 0 {
		return nil
	}
	if f.Quantity < 0 || f.Kind == shapes.Clear || (f.Kind == shapes.Replace && !s.namesAny(rows, i)) {
		return errNotPlain // the replay may refuse the record
	}
	if !p.run.BySeq { // each party may begin an order, beside the requests of the current batch
		if err := p.Reserve(len(s.names) + rowsWindow); err != nil {
			return err
		}
	}
	decided := slices.IndexFunc(s.names, func(n nameColumn) bool { return n.party == decidedParty && n.isSet(rows, i) })
	if decided >= 0 && isTrade && s.namesParty(rows, i) {
		decided = -1
	}
	taken := s.taken[i*len(s.names):][:len(s.names)]
	for k := range s.names {
		n := &s.names[k]
		if (decided >= 0 || n.party == decidedParty) && k != decided {
			continue
		}
		f.Side = n.party.sideIn(s.sideOf(v[ofSide][i]))
		mayNameFirst := p.run.BySeq && n.party == makerParty && v[ofFlags][i]&shapes.FlagHidden == 0 &&
			(isTrade || !s.namesAny(rows, i))
		if s.ids[k][i] == 0 && !mayNameFirst {
			continue
		}
		number, isFound := p.takeParty(&f, k, i)
		p.hasMatched = p.hasMatched || (isFound && isTrade)
		if f.Time >= p.unsettled || slices.Contains(taken[:k], number) {
			p.Keep(number)
		}
		taken[k] = number
	}
	return nil
}

// takeParty gives a fill to the order that its field k names in row i.
func (p *orderPass) takeParty(f *plain.Fill, k, i int) (_ plain.Number, isFound bool) {
	s := p.fills
	if !p.run.BySeq {
		return p.TakeFill(f, s.scopes[i], s.ids[k][i])
	}
	seq := uint64(s.batch.vals[s.names[k].at][i])
	if saved := p.run.opening.part(orders.Origin{}); saved != nil && saved.includes.Has(seq) {
		return plain.Kept, true // a saved record has another number now, and its order is kept in any case
	}
	requests := &p.own.numbers[0]
	at, found := requests.find(seq)
	if !found {
		p.named = append(p.named, recordPlace{0, stream.Seq(seq)})
		return plain.Kept, false
	}
	number := *requests.list.At(at)
	p.TakeFillOf(f, number)
	return number, true
}
