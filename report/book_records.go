package report

import (
	"context"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// settleRecords examines a stream whose fields suggest a venue's events, if no record reports a trade. Its orders may
// be requests, whose trades only matching finds.
func (x *execution) settleRecords(ctx context.Context, o *query.BookOptions) error {
	if o.Records != query.RecordsBySchema || !x.holdsVenueEvents(*o) || x.hasField("venue_seq") {
		return nil
	}
	if o.From != nil && o.From.MatchesRequests() { // the records that showed it may have been dropped
		o.Records = query.Requests
		return nil
	}
	if x.hasKind(ctx, shapes.Execute, shapes.Print) {
		return nil
	}
	if x.hasKind(ctx, shapes.IOC, shapes.FOK, shapes.Market) { // no venue shows an order that never rests
		o.Records = query.Requests
		return nil
	}
	if !o.IgnoreVenue && x.mixes(ctx, "venue", nil) { // the sum of several books may be crossed
		return nil
	}
	memory := x.memory.Step()
	defer memory.Reset()
	_, to := x.bounds()
	q := x.from(x.view).Within(memory).Seqs(0, to).Where(x.holds).OnMissing(func(*stream.DroppedError) {})
	for quote, err := range q.Quotes(ctx, *o) {
		if err != nil { // the query reports it
			return nil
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
func (x *execution) checkEntries(ctx context.Context, o query.BookOptions) error {
	if o.From != nil || x.holdsExecutions() { // executions have a refusal of their own
		return nil
	}
	if !x.hasKind(ctx, shapes.New) || x.hasKind(ctx, shapes.Limit, shapes.PostOnly) {
		return nil
	}
	return invalid("the orders have the kind new, which does not say whether they rest in the book; if they are limit " +
		"orders, state limit in place of new with ledgerctl alter DIR --values")
}

func (x *execution) hasKind(ctx context.Context, kinds ...shapes.Kind) bool {
	_, _, found := x.findAnywhere(ctx, hasCode(x.roles(), roles.Kind, kinds...), "ts")
	return found
}

func isCrossed(q query.BestQuote) bool {
	return !q.Bid.Price.IsNull() && !q.Ask.Price.IsNull() && q.Bid.Price.Cmp(q.Ask.Price) >= 0
}
