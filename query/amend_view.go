package query

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Every query applies amendments in the same way: as edits to the list of parts that it scans. A removed record
// becomes a hole between two parts, and a corrected one a part of its own. Conditions, aggregates, joins and limits
// then see the amended records in their usual order, and need not know of amendments.

// Amend makes Run, Rows and LatestBy apply busts and corrections, also to the right query of a Join. The amendments
// and the busted trades are left out, and a corrected trade keeps its seq and ts. Other records stay, such as the
// order events of executions. For the trading queries, o is the default of their own AmendmentOptions.
func (q *Query) Amend(o AmendmentOptions) *Query {
	q.pending = &o
	return q
}

// A tradeEdit removes or replaces a stored record.
type tradeEdit struct {
	seq stream.Seq
	rec []byte // nil removes it
}

// An editList has the edits of one snapshot, by sequence number. It covers only the records that the query's
// condition selects before or after the edit, so that condition may become narrower, but not wider.
type editList []tradeEdit

// from returns the edits from a sequence number on.
func (l editList) from(seq stream.Seq) editList {
	return l[sort.Search(len(l), func(i int) bool { return l[i].seq >= seq }):]
}

// apply returns the edited parts of [from, to). A corrected record is added even if the list lacks its segment,
// which may have been ruled out by its stored values.
func (l editList) apply(s *schema.Schema, list []part, from, to uint64) []part {
	l = l.from(stream.Seq(from))
	l = l[:len(l)-len(l.from(stream.Seq(to)))]
	if len(l) == 0 {
		return list
	}
	out := make([]part, 0, len(list)+2*len(l))
	takeEdit := func() {
		if e := l[0]; e.rec != nil {
			g := segment.FromRows(s, uint64(e.seq), e.rec)
			out = append(out, part{First: e.seq, End: e.seq + 1, corrected: &g})
		}
		l = l[1:]
	}
	for _, p := range list {
		if gap, ok := errors.AsType[*stream.DroppedError](p.err); ok {
			for len(l) > 0 && l[0].seq < gap.From {
				takeEdit()
			}
			l = l.from(gap.To)
		}
		for len(l) > 0 && l[0].seq < p.End {
			if seq := l[0].seq; seq >= p.First {
				if seq > p.First {
					out = append(out, p.cut(p.First, seq))
				}
				p = p.cut(seq+1, p.End)
			}
			takeEdit()
		}
		if p.err != nil || p.Len() > 0 {
			out = append(out, p)
		}
	}
	for len(l) > 0 {
		takeEdit()
	}
	return out
}

// cut returns the records [first, end) of a stored part.
func (p part) cut(first, end stream.Seq) part {
	p.cutOff += int(first - p.First)
	p.First, p.End = first, end
	return p
}

// Acquire is that of stream.Part, for a part that may be edited.
func (p *part) Acquire() (segment.Segment, error) {
	if p.corrected != nil {
		return *p.corrected, nil
	}
	stored := p.Part
	stored.First -= stream.Seq(p.cutOff) // a run of a base file is found by its first record
	g, err := stored.Acquire()
	if err != nil || p.cutOff == 0 {
		return g, err
	}
	return g.Slice(p.cutOff, g.Len()), nil
}

// Skip is that of stream.Part, and counts a segment once.
func (p *part) Skip() {
	if p.corrected == nil && p.cutOff == 0 {
		p.Part.Skip()
	}
}

// Count is that of stream.Part, and counts a segment once.
func (p *part) Count() {
	if p.corrected == nil && p.cutOff == 0 {
		p.Part.Count()
	}
}

// editedParts is candidateParts for the query's snapshot, with its edits.
func (q *Query) editedParts(from, to uint64, where *tree) []part {
	return q.edits[q.v].apply(q.s, candidateParts(nil, q.v, from, to, where, indexLookup(q.v, where)), from, to)
}

// amendedWhole returns q with the edits that Amend asks for, for a caller that may read any field.
func (q *Query) amendedWhole(ctx context.Context) (*Query, error) {
	if q.pending == nil || q.err != nil {
		return q, q.err
	}
	return q.oneBudget().amended(ctx, nil, memberNames(q.s), nil)
}

func memberNames(s *schema.Schema) (names []string) {
	for _, m := range s.Members() {
		names = append(names, m.Name)
	}
	return names
}

// amendedFor returns q with the edits that Amend asks for on either side of its join. Only the fields that the
// aggregates need are corrected, because reading one record of a column checks all of it.
func (q *Query) amendedFor(ctx context.Context, aggs []Agg) (*Query, error) {
	joinPending := q.join != nil && q.join.Right.pending != nil
	if q.pending == nil && !joinPending {
		return q, nil
	}
	p, err := q.bind(aggs, false)
	if err != nil {
		return nil, err
	}
	out := q.oneBudget()
	if joinPending {
		narrowed, err := p.join.right.Within(out.budget).amended(ctx, nil, declaredSet(p.join.fields), nil)
		if err != nil {
			return nil, fmt.Errorf("the joined stream: %w", err)
		}
		join, right := *q.join, *q.join.Right
		right.pending, right.edits = nil, narrowed.edits
		join.Right = &right
		out.join = &join
	}
	if q.pending == nil {
		return out, nil
	}
	cols := p.where.columns(slices.Clone(p.cols))
	for _, a := range p.aggs { // further passes read columns that the first does not
		cols = a.term.columns(cols)
	}
	var fields []string
	for _, id := range cols {
		if id >= 0 && id < q.s.NumFields() {
			fields = append(fields, q.s.MemberOf(id).Name)
		}
	}
	own := p.where.relaxed(func(t *tree) bool { return !t.readsJoin() })
	stored := From(q.snapshots()...).Workers(q.workers).Within(out.budget).Where(own.pred())
	stored.env = q.env
	left, err := stored.amended(ctx, q.pending, fields, nil)
	if err != nil {
		return nil, err
	}
	out.pending, out.edits = nil, left.edits
	return out, nil
}
