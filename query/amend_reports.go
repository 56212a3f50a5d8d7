package query

import (
	"context"
	"fmt"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/stream"
)

// reportEdits turn a program's execution reports into its trades. A replay of the orders finds them: see
// orders.Edits. They are valid only for the snapshots of that replay.
type reportEdits struct {
	omitted []recordPlace // repeated reports, and busts
	busts   []reportedBust
	doubted map[string]bool // the IDs of the orders whose fills still disagree with their totals
}

// A reportedBust is what a bust has done to one fill.
type reportedBust struct {
	bust, fill recordPlace
	left       int64  // the fill's quantity afterwards, with its stored sign
	rec        []byte // the fill's record, with that quantity unless it is 0
}

// netsReports reports whether a mode makes the query count a program's reports by their totals.
func (q *Query) netsReports(m AmendmentMode) bool {
	return m != IgnoreAmendments && !q.holdsExecutions() && !q.applies(m) && q.holdsLastFills()
}

// holdsLastFills reports whether each record is the state of an order, with the fill that caused it.
func (q *Query) holdsLastFills() bool {
	return roles.Read(q.resolver()).Form == roles.Reports && !q.role(roles.Quantity).Kind.IsID()
}

// amendReports records the edits for a stream of a program's reports.
func (a *amender) amendReports(ctx context.Context, _ []string) error {
	p, err := a.q.recordPlan()
	if err != nil {
		return err
	}
	reports := a.q.env.reports
	if reports == nil {
		if reports, err = a.q.findReportEdits(ctx); err != nil {
			return err
		}
	}
	filter := &Filter{s: a.q.s, t: p.where}
	_, a.to = p.seqs()
	edited := map[recordPlace][]byte{}
	for _, at := range reports.omitted {
		edited[at] = nil
	}
	isOpened := func(at recordPlace) bool { return at.seq < a.opening.end(at.stream) }
	isSubstitute := func(at recordPlace) bool { return a.q.env.History.isSubstitute(a.q.snapshots()[at.stream], at.seq) }
	for _, b := range reports.busts {
		if b.bust.seq >= stream.Seq(a.end(b.bust.stream)) || !filter.selects(b.rec) {
			continue
		}
		// A dropped fill with a stray time is in no opening, but no edit reaches it either.
		isOutOfReach := a.opening != nil && a.q.env.OnOutdated != nil && isSubstitute(b.fill) && !isSubstitute(b.bust)
		if (isOpened(b.fill) || isOutOfReach) && !isOpened(b.bust) {
			err := fmt.Errorf("%w: record %d amends the fill of record %d", ErrOpeningAmended, b.bust.seq, b.fill.seq)
			if err := a.q.outdated(Outdated{Stream: b.bust.stream, Seq: b.bust.seq, Bust: true, Fill: b.rec}, err); err != nil {
				return err
			}
		}
		edited[b.fill] = nil
		if b.left != 0 {
			edited[b.fill] = b.rec
		}
	}
	for at, rec := range edited {
		if !isSubstitute(at) {
			a.edit(&tradeRecord{stream: at.stream, seq: at.seq}, rec)
		}
	}
	return nil
}
