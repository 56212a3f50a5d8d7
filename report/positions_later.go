package report

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// The positions of a checkpoint have the fills before its cut. A dropped fill with a stray time counts after the cut,
// so the checkpoint saves its record, and also each dropped amendment of such a fill. A query puts those records back
// at the end of their gap, and books them like any stored record.

// laterRecords has such records of one partition.
type laterRecords struct {
	Partition int          `json:"partition"`
	Schema    int          `json:"schema"` // the number of the version that Rows have
	Seqs      []stream.Seq `json:"seqs"`   // ascending; each is within the record's gap
	Rows      []byte       `json:"rows"`
}

// laterToSave returns the included records that the positions at a cut do not stand for.
func (r *positionsRun) laterToSave(ctx context.Context, cut *keptCut) (all []laterRecords, err error) {
	included, found := cut.included[0], make([]map[stream.Seq][]byte, len(r.view.Snapshots))
	var anywhere []query.Pred
	var end stream.Seq
	for i, ranges := range included {
		found[i], end = map[stream.Seq][]byte{}, max(end, endOfRanges(ranges))
		for _, part := range ranges {
			anywhere = append(anywhere, query.Between("seq", part.From, part.To-1))
		}
	}
	after := func(p query.Pred) *query.Query {
		return r.from(r.view).Where(query.And(query.Ge("ts", cut.until), p)).OnMissing(func(*stream.DroppedError) {})
	}
	q := after(query.Or(anywhere...))
	if r.own.NetsReports() { // no later edit reaches a record that is put back
		q = r.own.Amended(q.Where(r.isFill()))
	}
	for rows, err := range q.Rows(ctx, "ts") {
		for i := 0; err == nil && i < rows.Len(); i++ {
			if included[rows.Stream(i)].Has(uint64(rows.Seq(i))) {
				found[rows.Stream(i)][rows.Seq(i)], err = rows.Record(nil, i)
			}
		}
		if err != nil {
			return nil, err
		}
	}
	if r.state.Amended {
		if err := r.addLaterAmendments(ctx, after(query.Lt("seq", end)), cut, found); err != nil {
			return nil, err
		}
	}
	for i, records := range found {
		_, version := r.view.Snapshots[i].Versions().Find(r.schema)
		later := laterRecords{Partition: i, Schema: version, Seqs: slices.Sorted(maps.Keys(records))}
		for _, seq := range later.Seqs {
			later.Rows = append(later.Rows, records[seq]...)
		}
		if len(records) > 0 {
			all = append(all, later)
		}
	}
	return all, nil
}

// addLaterAmendments adds the included amendments of the fills that q selects.
func (r *positionsRun) addLaterAmendments(ctx context.Context, q *query.Query, cut *keptCut,
	found []map[stream.Seq][]byte) (err error) {
	var amendments []query.Amendment
	err = r.own.EachAmendment(ctx, q, func(a query.Amendment) {
		isOwn := a.Stream < len(found) && cut.included[0][a.Stream].Has(uint64(a.Seq))
		if isOwn && a.Matched && a.TradeTime >= cut.until {
			amendments = append(amendments, a)
		}
	})
	if err != nil {
		return err
	}
	for _, a := range amendments {
		if found[a.Stream][a.Seq], err = r.view.Snapshots[a.Stream].Get(nil, a.Seq); err != nil {
			return err
		}
	}
	return nil
}

// showLater puts the saved amendments, the saved fills or both back into their gaps.
func (v *View) showLater(all []laterRecords, amendments, fills bool) error {
	for _, later := range all {
		if later.Partition < 0 || later.Partition >= len(v.Snapshots) {
			return errLaterRecords
		}
		if err := later.showIn(v.Snapshots[later.Partition], amendments, fills); err != nil {
			return err
		}
	}
	return nil
}

var errLaterRecords = fmt.Errorf("%w has records that do not fit the stream", ErrState)

func (l laterRecords) showIn(snap *stream.Snapshot, amendments, fills bool) error {
	if l.Schema < 1 || l.Schema > snap.Versions().Len() {
		return errLaterRecords
	}
	s := snap.Versions().Version(l.Schema).Schema
	if len(l.Rows) != len(l.Seqs)*s.Width() {
		return errLaterRecords
	}
	flags, hasFlags := s.Member("flags")
	for _, gap := range snap.Dropped() {
		var rows []byte
		for i, seq := range l.Seqs {
			row := l.Rows[i*s.Width():][:s.Width()]
			isWanted := fills
			if hasFlags && !flags.Kind.IsID() && flags.Kind.Int(flags.Bytes(row))&(shapes.FlagBust|shapes.FlagCorrect) != 0 {
				isWanted = amendments
			}
			if isWanted && gap.From <= seq && seq < gap.To {
				rows = append(rows, row...)
			}
		}
		if rows == nil {
			continue
		}
		if err := snap.Substitute(gap.To-stream.Seq(len(rows)/s.Width()), gap.To, s, rows); err != nil {
			return err
		}
	}
	return nil
}
