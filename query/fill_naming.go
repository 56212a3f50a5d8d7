package query

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// The fields taker and maker of a fill may hold the IDs of orders or the sequence numbers of their records. Both are
// small numbers, so the wrong reading finds the fills of other orders. Unless the stream states the reading, its fills
// prove it: only in the right one does each agree with its orders in symbol and side.

const (
	// A large stream is first judged by runs of fills from all its parts. If those leave a doubt, all fills are read.
	sampledRuns      = 16
	sampledRunLength = 16
	fillsAtOnce      = 1 << 16
)

// A fillNaming is the way in which the fills name their orders.
type fillNaming struct {
	bySeq      bool
	sidesAgree bool // as a rule, a fill has the side of its taker, so one that contradicts an order is odd
}

// An orderTraits is what an order has in common with its fills.
type orderTraits struct{ side, sym int64 }

// A reading counts the references to orders that one naming confirms, and those for which it finds only other orders.
type reading struct{ agreed, contradicted int }

func (r reading) isCredible() bool { return r.agreed > 0 && r.agreed >= 3*r.contradicted }

// A namingProof weighs the two readings.
type namingProof struct {
	orders, fills      *Query
	idField            string
	fillFields         []string
	traits, fillTraits []string
	bySeq, byID        reading
	references         int
}

// findNaming returns the naming of the fields of the fills. idField has the IDs of the orders. known may be Unstated.
func findNaming(ctx context.Context, orders, fills *Query, idField string, fillFields []string,
	known roles.Naming) (fillNaming, error) {
	stated, err := statedNaming(fills, fillFields)
	id, _ := orders.s.Member(idField)
	isProvable := !slices.ContainsFunc(fillFields, func(name string) bool {
		m, found := fills.s.Member(name)
		return !found || m.Kind.IsID() || hasStrings(fills.env.Names, name)
	})
	switch {
	case err != nil, stated == roles.ByID:
		return fillNaming{}, err
	case stated == roles.BySeq && !isProvable:
		return fillNaming{}, fmt.Errorf("%w: the fields %v hold no sequence numbers", ErrInvalid, fillFields)
	case stated == roles.Unstated && (id.Kind.IsID() || !isProvable):
		return fillNaming{}, nil
	case stated == roles.Unstated:
		stated = known
	}
	p := newNamingProof(orders, fills, idField, fillFields)
	if stated == roles.BySeq {
		p.idField = ""
	}
	isWhole := p.weighSample(ctx)
	if stated != roles.Unstated {
		isSeq := stated == roles.BySeq
		return fillNaming{bySeq: isSeq, sidesAgree: p.readingOf(isSeq).isCredible()}, ctx.Err()
	}
	if !isWhole && !p.isClear() {
		p.weighAll(ctx)
	}
	return p.verdict(ctx)
}

func statedNaming(fills *Query, fields []string) (roles.Naming, error) {
	r, found := fills.resolver(), map[roles.Naming]bool{}
	for _, field := range fields {
		found[r.NamingOf(field)] = true
	}
	switch {
	case found[roles.BySeq] && found[roles.ByID]:
		return roles.Unstated, fmt.Errorf("%w: some of the fields %v hold IDs, and some sequence numbers; "+
			"--fill-field selects those of one kind", ErrInvalid, fields)
	case found[roles.BySeq]:
		return roles.BySeq, nil
	case found[roles.Unstated] && !found[roles.ByID]:
		return roles.Unstated, nil
	}
	return roles.ByID, nil
}

func newNamingProof(orders, fills *Query, idField string, fillFields []string) *namingProof {
	p := &namingProof{orders: orders, fills: fills, idField: idField, fillFields: fillFields,
		traits: []string{orders.field(roles.Side)}, fillTraits: []string{fills.field(roles.Side)}}
	if orders.hasRole(roles.Symbol) && fills.hasRole(roles.Symbol) {
		p.traits = append(p.traits, orders.field(roles.Symbol))
		p.fillTraits = append(p.fillTraits, fills.field(roles.Symbol))
	}
	return p
}

func (p *namingProof) readingOf(isSeq bool) reading {
	if isSeq {
		return p.bySeq
	}
	return p.byID
}

// weighSample weighs some fills from all parts of the stream. It reports whether those were all.
func (p *namingProof) weighSample(ctx context.Context) (isWhole bool) {
	first, count := p.fills.v.Oldest(), p.fills.v.End()-p.fills.v.Oldest()
	if count <= 4*sampledRuns*sampledRunLength {
		p.weigh(ctx, Pred{})
		return true
	}
	var runs []Pred
	for run := range stream.Seq(sampledRuns) {
		start := first + (count-sampledRunLength)/(sampledRuns-1)*run
		runs = append(runs, Between("seq", start, start+sampledRunLength-1))
	}
	p.weigh(ctx, Or(runs...))
	return false
}

// isClear reports whether one reading fits nearly all references so far, and the other does much worse.
func (p *namingProof) isClear() bool {
	best, worst := max(p.bySeq.agreed, p.byID.agreed), min(p.bySeq.agreed, p.byID.agreed)
	return 10*best > 9*p.references && 4*worst <= 3*best
}

func (p *namingProof) weighAll(ctx context.Context) {
	p.bySeq, p.byID, p.references = reading{}, reading{}, 0
	for from := p.fills.v.Oldest(); from < p.fills.v.End() && ctx.Err() == nil; from += fillsAtOnce {
		p.weigh(ctx, Between("seq", from, from+fillsAtOnce-1))
	}
}

// weigh adds the references of some fills to both readings.
func (p *namingProof) weigh(ctx context.Context, fills Pred) {
	references, r := map[int64]orderTraits{}, p.fills.resolver()
	for _, name := range p.fillFields {
		isMaker := r.IsOfMaker(name)
		trades := p.fills.bare(p.fills.v).onlyTrades().Where(fills)
		eachTraits(ctx, trades, name, p.fillTraits, func(value int64, t orderTraits) {
			if isMaker {
				t.side ^= 1
			}
			if value > 0 && t.side <= int64(shapes.Sell) {
				references[value] = p.inOrders(t)
			}
		})
	}
	p.references += len(references)
	p.bySeq.add(ctx, p.orders.bare(p.orders.v), "seq", p.traits, references)
	if p.idField != "" {
		p.byID.add(ctx, p.orders.bare(p.orders.snapshots()...), p.idField, p.traits, references)
	}
}

// inOrders gives the symbol of a fill the code that the stream of orders has for it.
func (p *namingProof) inOrders(t orderTraits) orderTraits {
	if len(p.traits) < 2 || !hasStrings(p.fills.env.Names, p.fillTraits[1]) {
		return t
	}
	text, _ := p.fills.env.Names.Text(p.fillTraits[1], uint64(t.sym))
	if code, found := codeOfID(p.orders.env.Names, p.traits[1], text); found {
		t.sym = int64(code)
	}
	return t
}

func (r *reading) add(ctx context.Context, orders *Query, field string, traits []string,
	references map[int64]orderTraits) {
	agrees := map[int64]bool{}
	orders.Where(In(field, slices.Collect(maps.Keys(references))...))
	eachTraits(ctx, orders, field, traits, func(value int64, t orderTraits) {
		agrees[value] = agrees[value] || t == references[value]
	})
	for _, isAgreed := range agrees {
		if isAgreed {
			r.agreed++
		} else {
			r.contradicted++
		}
	}
}

func (p *namingProof) verdict(ctx context.Context) (fillNaming, error) {
	bySeq, byID := p.bySeq, p.byID
	mayBeChance := byID.contradicted == 0 && (byID.agreed > 0 || bySeq.agreed <= bySeq.contradicted)
	switch {
	case bySeq.agreed > byID.agreed && bySeq.isCredible():
		return fillNaming{bySeq: true, sidesAgree: true}, ctx.Err()
	case bySeq.agreed <= byID.agreed, mayBeChance:
		return fillNaming{sidesAgree: byID.isCredible()}, ctx.Err()
	}
	return fillNaming{}, fmt.Errorf("%w: it is not known whether taker and maker hold the IDs of orders or the numbers "+
		"of their records; state it: ledgerctl alter FILLS --role taker_order=taker,maker_order=maker, or "+
		"ledgerctl alter FILLS --role taker_seq=taker,maker_seq=maker", ErrInvalid)
}

// eachTraits visits a field of each record with its traits. What cannot be read is no evidence for either reading.
func eachTraits(ctx context.Context, q *Query, field string, traits []string, visit func(int64, orderTraits)) {
	fields := append([]string{field}, traits...)
	side := q.codeColumn(roles.Side, &fields, 1)
	_ = q.eachRows(ctx, fields, func(rows *Rows) error {
		sides := side.read(rows)
		for i, value := range rows.Bits(0) {
			t := orderTraits{side: sides[i]}
			if len(traits) > 1 {
				t.sym = rows.Bits(2)[i]
			}
			visit(value, t)
		}
		return nil
	})
}

var errSeqsInSet = fmt.Errorf("%w: they name orders by sequence number, which each partition counts by itself; "+
	"name one partition of both streams, as in NAME@0", ErrInvalid)

// seqsOfOrder returns the condition that a fill has the sequence number of one of an order's records. carried may be
// nil.
func seqsOfOrder(ctx context.Context, orders *Query, named Pred, fills *Query, fillFields []string,
	carried *carriedPart) (Pred, error) {
	if orders.several != nil {
		return Pred{}, errSeqsInSet
	}
	var seqs []uint64
	for rows, err := range From(orders.v).Where(named).storedRows(ctx, "seq") {
		if err != nil {
			return Pred{}, err
		}
		for i := range rows.Len() {
			seqs = append(seqs, carried.original(uint64(rows.Seq(i))))
		}
	}
	var terms []Pred
	for _, field := range fillFields {
		terms = append(terms, And(In(field, seqs...), namesAnOrder(fills.s, field, fills.resolver().IsOfMaker(field))))
	}
	return Or(terms...), nil
}

// namesAnOrder tells the first record's number from the 0 that stands for no order. The first order can only be a
// maker, and an unknown maker is a hidden one.
func namesAnOrder(fills *schema.Schema, field string, isMaker bool) Pred {
	if !isMaker {
		return Ne(field, 0)
	}
	visible, err := ParseWhere(fills, fmt.Sprintf("flags & %d == 0", shapes.FlagHidden))
	if err != nil { // there are no flags
		return Pred{}
	}
	return Or(Ne(field, 0), visible)
}
