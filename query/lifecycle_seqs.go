package query

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// The shape fill lets taker and maker hold either an order's ID or the sequence number of its record, and nothing
// stores the choice. Both are small numbers, so the wrong reading finds the fills of other orders. The newest fills
// decide: only in the right reading does each agree with its orders in symbol and side.

const (
	sampledFills = 64
	// referencesMin are too many to agree by chance. With fewer, an ID must contradict its fill.
	referencesMin = 16
)

// An orderTraits is what an order has in common with its fills.
type orderTraits struct{ side, sym int64 }

// namesBySeq reports whether the fills name their orders by sequence number, and not by the field idField.
func namesBySeq(ctx context.Context, orders, fills *Query, idField string, fillFields []string, d Dictionary) bool {
	for _, name := range fillFields {
		if name != "taker" && name != "maker" || d != nil && d.Has(name) {
			return false
		}
	}
	traits, fillTraits := []string{orders.field(roles.Side)}, []string{fills.field(roles.Side)}
	if orders.hasRole(roles.Symbol) && fills.hasRole(roles.Symbol) {
		traits, fillTraits = append(traits, orders.field(roles.Symbol)), append(fillTraits, fills.field(roles.Symbol))
	}
	references := map[int64]orderTraits{}
	for _, name := range fillFields {
		newest := From(fills.v).withNames(fills.names).Reverse().Limit(sampledFills)
		for value, t := range traitsBy(ctx, newest, name, fillTraits) {
			if name == "maker" {
				t.side ^= 1
			}
			if value > 0 && t.side <= int64(shapes.Sell) {
				references[value] = t
			}
		}
	}
	bySeq, contradicted := agreement(ctx, From(orders.v).withNames(orders.names), "seq", traits, references)
	if bySeq == 0 || contradicted > 0 {
		return false
	}
	all := From(orders.snapshots()...).withNames(orders.names)
	byID, contradicted := agreement(ctx, all, idField, traits, references)
	return contradicted > 0 && byID < bySeq || bySeq >= referencesMin && byID < bySeq/2
}

// agreement counts the references for which some order with that value in a field agrees, and those for which
// there are only other orders.
func agreement(ctx context.Context, orders *Query, field string, traits []string,
	references map[int64]orderTraits) (agreed, contradicted int) {
	agrees := map[int64]bool{}
	orders.Where(In(field, slices.Collect(maps.Keys(references))...))
	for value, t := range traitsBy(ctx, orders, field, traits) {
		agrees[value] = agrees[value] || t == references[value]
	}
	for _, ok := range agrees {
		if ok {
			agreed++
		}
	}
	return agreed, len(agrees) - agreed
}

// traitsBy yields a field of each record with its traits. What cannot be read is no evidence for either reading.
func traitsBy(ctx context.Context, q *Query, field string, traits []string) iter.Seq2[int64, orderTraits] {
	return func(yield func(int64, orderTraits) bool) {
		fields := append([]string{field}, traits...)
		side := q.codeColumn(roles.Side, &fields, 1)
		for rows, err := range q.storedRows(ctx, fields...) {
			if err != nil {
				return
			}
			sides := side.read(rows)
			for i, value := range rows.Bits(0) {
				t := orderTraits{side: sides[i]}
				if len(traits) > 1 {
					t.sym = rows.Bits(2)[i]
				}
				if !yield(value, t) {
					return
				}
			}
		}
	}
}

var errSeqsInSet = fmt.Errorf("%w: they name orders by sequence number, which each partition counts by itself; "+
	"name one partition of both streams, as in NAME@0", ErrInvalid)

// seqsOfOrder returns the condition that a fill has the sequence number of one of an order's records.
func seqsOfOrder(ctx context.Context, orders *Query, named Pred, fills *schema.Schema,
	fillFields []string) (Pred, error) {
	if orders.several != nil {
		return Pred{}, errSeqsInSet
	}
	var terms []Pred
	for rows, err := range From(orders.v).Where(named).Limit(eventsMax).Rows(ctx, "seq") {
		if err != nil {
			return Pred{}, err
		}
		for _, field := range fillFields {
			terms = append(terms, And(In(field, rows.Bits(0)...), namesAnOrder(fills, field)))
		}
	}
	return Or(terms...), nil
}

// namesAnOrder tells the first record's number from the 0 that stands for no order. The first order can only be a
// maker, and an unknown maker is a hidden one.
func namesAnOrder(fills *schema.Schema, field string) Pred {
	if field == "taker" {
		return Ne(field, 0)
	}
	visible, err := ParseWhere(fills, fmt.Sprintf("flags & %d == 0", shapes.FlagHidden))
	if err != nil { // there are no flags
		return Pred{}
	}
	return Or(Ne(field, 0), visible)
}
