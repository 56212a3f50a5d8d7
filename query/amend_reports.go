package query

import (
	"context"
	"fmt"

	"example.com/ledger/stream"
)

// reportEdits turn a program's execution reports into its trades. A replay of the orders finds them: see
// orders_last_fills.go. They are valid only for the snapshots of that replay.
type reportEdits struct {
	omitted []recordPlace // repeated reports, and busts
	busts   []reportedBust
}

// A reportedBust is what a bust has done to one fill.
type reportedBust struct {
	bust, fill recordPlace
	left       int64  // the fill's quantity afterwards, with its stored sign
	rec        []byte // the fill's record, with that quantity unless it is 0
}

// amendReports records the edits of the query's reportEdits.
func (a *amender) amendReports(context.Context, []string) error {
	p, err := a.q.recordPlan()
	if err != nil {
		return err
	}
	filter := &Filter{s: a.q.s, t: p.where}
	_, a.to = p.seqs()
	edited := map[recordPlace][]byte{}
	for _, at := range a.q.reports.omitted {
		edited[at] = nil
	}
	isOpened := func(at recordPlace) bool { return at.seq < a.opening.end(at.stream) }
	for _, b := range a.q.reports.busts {
		if b.bust.seq >= stream.Seq(a.end(b.bust.stream)) || !filter.selects(b.rec) {
			continue
		}
		if isOpened(b.fill) && !isOpened(b.bust) {
			return fmt.Errorf("%w: record %d amends the fill of record %d", ErrOpeningAmended, b.bust.seq, b.fill.seq)
		}
		edited[b.fill] = nil
		if b.left != 0 {
			edited[b.fill] = b.rec
		}
	}
	for at, rec := range edited {
		a.edit(&tradeRecord{stream: at.stream, seq: at.seq}, rec)
	}
	return nil
}
