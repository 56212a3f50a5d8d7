package query

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/schema"
)

// A Result is a table of exact values: a row for each group, its key first. Any
// number of goroutines may read it.
type Result struct {
	// Columns describes the columns: the interval's begin, named ts, if the query
	// has intervals, then the fields it groups by, then the aggregates.
	Columns []Column
	// Keys is the number of columns before the aggregates.
	Keys  int
	Stats Stats

	p      *plan
	g      *groups
	rows   []uint32
	signed []bool // of the words of a key
}

func (p *plan) keyColumns() []Column {
	columns := make([]Column, 0, 1+len(p.keys)+len(p.aggs))
	if p.cut != nil {
		t := columnAt(p.s, colTime)
		columns = append(columns, Column{Name: t.name, Kind: t.kind, Time: true})
	}
	for _, k := range p.by {
		if k.kind.IsID() {
			k.kind = p.s.MemberOf(k.id).Kind
		}
		columns = append(columns, k.head())
	}
	return columns
}

// keyWord returns where one of keyColumns begins in a group's key.
func (p *plan) keyWord(column int) int {
	word := column
	if len(p.keys) > len(p.by) {
		for _, k := range p.by[:max(0, column-int(bit(p.cut != nil)))] {
			word += wordCount(k.kind) - 1
		}
	}
	return word
}

// result chooses and orders the rows. The plan's first selected aggregates are its columns.
func (q *Query) result(ctx context.Context, g *groups, selected int, stats Stats) (*Result, error) {
	r := &Result{Columns: g.p.keyColumns(), Stats: stats, p: g.p, g: g}
	r.Keys = len(r.Columns)
	keys := g.p.by
	if g.p.cut != nil {
		keys = append([]column{columnAt(g.p.s, colTime)}, keys...)
	}
	for i := range selected {
		r.Columns = append(r.Columns, g.p.aggs[i].col)
	}
	r.signed = swapIDs(g.table, keys)
	err := r.choose(ctx, selected)
	switch {
	case err != nil:
	case q.top > 0:
		err = r.keepLargest(q.top, q.topBy)
	case len(r.rows) > 1:
		err = g.table.Sort(r.rows, r.signed)
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

// choose lists the groups that pass having. It also tries their formulas, because At cannot fail.
func (r *Result) choose(ctx context.Context, selected int) error {
	rows, err := budget.Make[uint32](r.g.mem, r.g.table.Len())
	r.rows = rows[:0]
	c := calculation{r: r}
	for next := uint32(0); next < r.g.len() && err == nil; {
		ids := rows[len(r.rows):][:min(keytable.Batch, r.g.len()-next)]
		for i := range ids {
			ids[i] = next
			next++
		}
		if r.p.having != nil {
			ids = c.filter(r.p.having, ids)
		}
		for k := range selected {
			if r.p.aggs[k].fn == fnFormula {
				c.try(k, ids)
			}
		}
		if r.rows, err = rows[:len(r.rows)+len(ids)], ctx.Err(); c.overflow {
			err = fmt.Errorf("%w: use round on the operands", ErrOverflow)
		}
	}
	return err
}

// try sets overflow if a formula has no exact value for one of the groups.
func (c *calculation) try(k int, ids []uint32) {
	if a := &c.r.p.aggs[k]; a.digits <= schema.ScaleMax && a.rounded(c.r.g, ids, make([]int64, len(ids))) {
		return
	}
	for _, c.group = range ids {
		c.aggregate(k)
	}
}

// keepLargest keeps the n rows whose aggregate k is largest; of equal ones, those with lower keys.
func (r *Result) keepLargest(n, k int) error {
	type entry struct {
		group uint32
		v     Value
	}
	items, err := budget.Make[entry](r.g.mem, min(n, len(r.rows)))
	if err != nil {
		return err
	}
	best := top[entry]{n: n, items: items[:0], cmp: func(x, y entry) int {
		if c := y.v.Cmp(x.v); c != 0 {
			return c
		}
		return r.g.table.Compare(x.group, y.group, r.signed)
	}}
	c := calculation{r: r}
	var values [keytable.Batch]int64
	for ids := range slices.Chunk(r.rows, len(values)) {
		least, quick := int64(0), false
		if len(best.items) == n && r.p.aggs[k].rounded(r.g, []uint32{best.items[0].group}, values[:]) {
			least = values[0]
			quick = r.p.aggs[k].rounded(r.g, ids, values[:])
		}
		if len(best.items) == n && !quick {
			ids = r.withoutSmaller(ids, k, best.items[0].group)
		}
		for i, id := range ids {
			if c.group = id; !quick || values[i] >= least {
				best.add(entry{id, c.aggregate(k)})
			}
		}
	}
	r.rows = r.rows[:0]
	for _, e := range best.sorted() {
		r.rows = append(r.rows, e.group)
	}
	return nil
}

// Len returns the number of rows.
func (r *Result) Len() int { return len(r.rows) }

// At returns the value in a row and a column, both from 0. It panics outside.
// An ID is not a number: At returns null for it, and AppendID its text.
func (r *Result) At(row, column int) Value {
	if column == 0 {
		r.readAhead(row)
	}
	if _ = r.Columns[column]; column < r.Keys {
		return r.key(r.rows[row], column)
	}
	c := calculation{r: r, group: r.rows[row]}
	return c.aggregate(column - r.Keys)
}

// readAhead loads the next rows into the cache. They are usually read in order, but lie scattered.
func (r *Result) readAhead(row int) {
	const ahead = 64
	if row%ahead == 0 {
		r.g.prefetch(r.rows[row:min(row+ahead, len(r.rows))])
	}
}

func (r *Result) key(group uint32, column int) Value {
	word := r.g.table.Key(group)[r.p.keyWord(column)]
	if r.p.cut != nil && column == 0 {
		from, _ := r.p.cut.bounds(int64(word))
		return intValue(exact.Of(from), 0)
	}
	c := r.Columns[column]
	if c.Kind.IsID() {
		return Value{}
	}
	return fieldValue(word, c.Kind, c.Scale)
}

// Column returns the number of the column of a name; ok is false if there is none.
func (r *Result) Column(name string) (i int, ok bool) {
	i = slices.IndexFunc(r.Columns, func(c Column) bool { return c.Name == name })
	return i, i >= 0
}
