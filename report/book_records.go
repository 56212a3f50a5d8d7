package report

import (
	"context"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// holdsVenueEvents is false for requests, among which a cancel of an order that has just traded is ordinary.
func (b *bookRun) holdsVenueEvents() bool {
	areRequests := b.roles().Has(roles.Client) && !b.roles().Has(roles.Trade)
	return b.options.Records == query.Events || (b.options.Records == query.RecordsBySchema && !areRequests)
}

// settleRecords decides by the records whether they are to be matched. They are not if one reports a trade. Otherwise
// a stream whose fields suggest a venue's events may hold requests, whose trades only matching finds.
func (b *bookRun) settleRecords(ctx context.Context) error {
	o := &b.options
	if o.Records != query.RecordsBySchema || b.hasField("venue_seq") || b.holdsExecutions() {
		return nil
	}
	switch {
	case o.From != nil && o.From.MatchesRequests(): // the records that showed it may have been dropped
		o.Records = query.Requests
		return nil
	case !b.holdsVenueEvents():
		if o.From != nil || b.hasKind(ctx, shapes.Execute) {
			o.Records = query.Events
		}
		return nil
	case b.hasKind(ctx, shapes.Execute, shapes.Print):
		return nil
	case b.hasImmediateOrders(ctx): // no venue shows an order that never rests
		o.Records = query.Requests
		return nil
	}
	if !o.IgnoreVenue { // the sum of several books may be crossed
		if isMixed, err := b.own.Mixes(ctx, b.holds, "venue", nil); isMixed || err != nil {
			return err
		}
	}
	memory := b.memory.Step()
	defer memory.Reset()
	_, to := b.bounds()
	q := b.from(b.view).Within(memory).Seqs(0, to).Where(b.holds).OnMissing(func(*stream.DroppedError) {})
	for quote, err := range q.Quotes(ctx, *o) {
		if err != nil {
			return err
		}
		if isCrossed(quote) {
			return invalid("record %d crosses the book, and no record reports a trade; give --records requests if the "+
				"orders are to be matched, or --records events if the venue has shown them so", quote.Seq)
		}
	}
	return nil
}

// checkEntries refuses a stream that enters its orders as new. That kind does not say whether an order rests, so the
// book would stay empty. Beside limit orders, such a record is only an acknowledgement.
func (b *bookRun) checkEntries(ctx context.Context) error {
	if b.options.From != nil || b.holdsExecutions() { // executions have a refusal of their own
		return nil
	}
	if !b.hasKind(ctx, shapes.New) || b.hasKind(ctx, shapes.Limit, shapes.PostOnly) {
		return nil
	}
	return invalid("the orders have the kind new, which does not say whether they rest in the book; if they are limit " +
		"orders, state limit in place of new with ledgerctl alter DIR --values")
}

func (b *bookRun) hasKind(ctx context.Context, kinds ...shapes.Kind) bool {
	return hasAny(ctx, b, roles.Kind, kinds...)
}

// hasAny reports whether some record has one of the codes of a role. A failure refuses the query.
func hasAny[Code ~uint8](ctx context.Context, b *bookRun, role string, codes ...Code) bool {
	found, err := b.own.ExistsAnywhere(ctx, fills.HasCode(b.roles(), role, codes...))
	b.refuse(err)
	return found
}

// hasImmediateOrders reports whether some order never rests, by its kind, its type or its time in force.
func (b *bookRun) hasImmediateOrders(ctx context.Context) bool {
	if b.hasKind(ctx, shapes.IOC, shapes.FOK, shapes.Market) {
		return true
	}
	if types := b.own.OrderTypes(); types.Field.Name != "" {
		immediate := types.Literals(uint8(shapes.IOC), uint8(shapes.FOK), uint8(shapes.Market))
		found, err := b.own.ExistsAnywhere(ctx, query.In(types.Field.Name, immediate...))
		b.refuse(err)
		if found {
			return true
		}
	}
	tif := b.roles().Codes(roles.TimeInForce)
	if tif.Field.Name == "" {
		return false
	}
	ioc, _ := tif.Lookup(shapes.IOC.String())
	fok, _ := tif.Lookup(shapes.FOK.String())
	return hasAny(ctx, b, roles.TimeInForce, ioc, fok)
}

func isCrossed(q query.BestQuote) bool {
	return !q.Bid.Price.IsNull() && !q.Ask.Price.IsNull() && q.Bid.Price.Cmp(q.Ask.Price) >= 0
}
