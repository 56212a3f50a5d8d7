package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/stream"
)

// tradeEdits are the changes that amendments make to the records that a query selects.
type tradeEdits struct {
	lists     [][]tradeEdit // for each snapshot, by sequence number
	count     int
	corrected int // edits with a record
	filter    *Filter
}

// A tradeEdit removes or replaces a stored record.
type tradeEdit struct {
	seq   stream.Seq
	rec   []byte // nil removes it
	added bool   // the condition holds for rec, but not for the stored record
}

func (e *tradeEdits) add(snapshot int, edit tradeEdit) {
	e.lists[snapshot] = append(e.lists[snapshot], edit)
	if e.count++; edit.rec != nil {
		e.corrected++
	}
}

// find returns the record that replaces a stored one, which is nil if it is removed, and whether there is an edit.
func (e *tradeEdits) find(snapshot int, seq stream.Seq) ([]byte, bool) {
	if e.count == 0 {
		return nil, false
	}
	list := e.lists[snapshot]
	i, ok := slices.BinarySearchFunc(list, seq, func(x tradeEdit, seq stream.Seq) int {
		return cmp.Compare(x.seq, seq)
	})
	if !ok {
		return nil, false
	}
	return list[i].rec, true
}

// A tradeRun is consecutive records of a Rows, or one corrected trade.
type tradeRun struct {
	q         *Query
	rows      *Rows
	first     int // in rows
	cols      [][]int64
	corrected []byte
}

func (r *tradeRun) seq(i int) stream.Seq { return r.rows.Seq(r.first + i) }

func (r *tradeRun) value(i, column int) Value {
	c, bits := r.rows.Columns[column], r.cols[column][i]
	if null, ok := r.q.nulls[c.Name]; ok && null == bits {
		return Value{scale: c.Scale, digits: c.Scale}
	}
	return fieldValue(uint64(bits), c.Kind, c.Scale)
}

func (r *tradeRun) record(i int) ([]byte, error) {
	if r.corrected != nil {
		return r.corrected, nil
	}
	return r.rows.Record(nil, r.first+i)
}

// visitStored passes rows [from, to) to visit.
func (r *tradeRun) visitStored(from, to int, visit func(*tradeRun) error) error {
	if from == to {
		return nil
	}
	r.first, r.corrected = from, nil
	for c := range r.cols {
		r.cols[c] = r.rows.Bits(c)[from:to]
	}
	return visit(r)
}

// visitCorrected passes rec to visit in place of a row, unless it is nil.
func (r *tradeRun) visitCorrected(row int, rec []byte, visit func(*tradeRun) error) error {
	if rec == nil {
		return nil
	}
	r.first, r.corrected = row, rec
	values := make([]int64, len(r.cols))
	for c := range r.cols {
		values[c] = int64(r.q.recordField(rec, r.rows.Columns[c].Name).num[0])
		r.cols[c] = values[c : c+1]
	}
	return visit(r)
}

// replay visits the amended records of q in the order of Rows.
func (e *tradeEdits) replay(ctx context.Context, q *Query, fields []string, visit func(*tradeRun) error) error {
	if e.count > 0 && (q.reverse || q.limit > 0 || q.last > 0) {
		return fmt.Errorf("%w: Limit, Last and Reverse cannot be combined with busts or corrections", ErrInvalid)
	}
	q, err := e.widen(q)
	if err != nil {
		return err
	}
	run, pending := &tradeRun{q: q, cols: make([][]int64, len(fields))}, slices.Clone(e.lists)
	for rows, err := range q.storedRows(ctx, fields...) {
		if err != nil {
			return err
		}
		run.rows = rows
		done := 0
		for i := 0; e.count > 0 && i < rows.Len(); i++ {
			list, seq := &pending[rows.Stream(i)], rows.Seq(i)
			for len(*list) > 0 && (*list)[0].seq < seq {
				*list = (*list)[1:]
			}
			if len(*list) == 0 || (*list)[0].seq != seq {
				continue
			}
			if err := run.visitStored(done, i, visit); err != nil {
				return err
			}
			if err := run.visitCorrected(i, (*list)[0].rec, visit); err != nil {
				return err
			}
			done = i + 1
		}
		if err := run.visitStored(done, rows.Len(), visit); err != nil {
			return err
		}
	}
	return nil
}

// widen makes q select the trades that satisfy its condition only after a correction. A condition
// on seq applies to every snapshot, so further edits remove what it selects in the others.
func (e *tradeEdits) widen(q *Query) (*Query, error) {
	var added []stream.Seq
	for _, list := range e.lists {
		for _, edit := range list {
			if edit.added {
				added = append(added, edit.seq)
			}
		}
	}
	if len(added) == 0 {
		return q, nil
	}
	p, err := q.recordPlan()
	if err = cmp.Or(err, q.budget.Reserve(int64(len(added))*int64(len(q.several))*footprint[tradeEdit]())); err != nil {
		return nil, err
	}
	for i, v := range q.several {
		for _, seq := range added {
			if seq < v.Oldest() || seq >= v.End() {
				continue
			}
			if rec, err := v.Get(nil, seq); err == nil && !e.filter.selects(rec) {
				e.add(i, tradeEdit{seq: seq})
			} else if err != nil && !errors.Is(err, stream.ErrDropped) {
				return nil, err
			}
		}
		// Of two edits of one record, replay takes the first.
		slices.SortStableFunc(e.lists[i], func(x, y tradeEdit) int { return cmp.Compare(x.seq, y.seq) })
	}
	wide := *q
	wide.pred = Or(q.pred, In("seq", added...))
	from, to := p.seqs()
	return wide.Seqs(stream.Seq(from), stream.Seq(to)), nil
}
