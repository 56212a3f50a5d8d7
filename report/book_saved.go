package report

import (
	"context"

	"example.com/ledger/query"
)

// useKeptBook makes the checkpoint of one stream's book the opening, if the query needs one. A book that is the sum of
// the open orders finds their checkpoint later.
func (b *bookRun) useKeptBook(ctx context.Context) error {
	if b.args.has("fills") {
		return nil
	}
	var obstacle string
	if b.args.flag("quotes") {
		obstacle = "it has no quotes"
	}
	return b.useKept(ctx, nil, obstacle, bookQuery.Name)
}

// bookAtCut returns the book before each partition's first record from the argument until on. An older record that is
// stored later is left to the next query.
func (b *bookRun) bookAtCut(ctx context.Context) (final *query.BookCheckpoint, _ error) {
	cut, err := b.view.cutAt(ctx, *b.period.until)
	if err != nil {
		return nil, err
	}
	if kept := b.keptCut(); kept != nil {
		cut = kept.ends[0]
	}
	before := &View{}
	for i, snap := range b.view.Snapshots {
		before.Snapshots = append(before.Snapshots, snapshots.Prefix(snap, cut[i]))
	}
	defer before.Close()
	q := b.own.Prepare(b.within(before)).Seqs(b.bounds()).Where(b.where.pred)
	if b.args.flag("partial") {
		q.OnMissing(b.missing)
	}
	o := b.options
	o.OnEnd = func(c *query.BookCheckpoint) { final = c }
	_, err = q.Books(ctx, o)
	return final, err
}

// saveAtCut computes the book at the cut, and saves it without printing it.
func (b *bookRun) saveAtCut(ctx context.Context) error {
	final, err := b.bookAtCut(ctx)
	if err != nil {
		return explainCheckpoint(err)
	}
	return saveBook(b.execution, final)
}

func saveBook(x *execution, c *query.BookCheckpoint) error {
	if err := x.memory.Reserve(int64(c.Size())); err != nil { // about what encoding takes
		return err
	}
	state, err := c.MarshalJSON()
	if x.kept.saving != nil {
		x.kept.saving.take(state, nil)
		return err
	}
	x.events = append(x.events, Event{State: append(state, '\n')})
	return err
}
