package query

import (
	"cmp"
	"slices"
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

	p     *plan
	g     *groups
	extra [][]Value // of each aggregate, by group; nil where the groups have it
	rows  []int
}

func (q *Query) result(p *plan, g *groups, extra [][]Value, stats Stats) (*Result, error) {
	stats.Gone = stats.Missing
	r := &Result{Stats: stats, p: p, g: g, extra: extra}
	r.Columns = make([]Column, 0, g.width+len(p.aggs))
	if p.cut != nil {
		t := columnAt(p.s, colTime)
		r.Columns = append(r.Columns, Column{Name: t.name, Kind: t.kind, Time: true})
	}
	for _, k := range p.keys {
		r.Columns = append(r.Columns, Column{Name: k.name, Kind: k.kind, Scale: k.scale, Time: k.id == colTime})
	}
	r.Keys = len(r.Columns)
	for _, a := range p.aggs {
		r.Columns = append(r.Columns, a.col)
	}
	r.rows = g.sorted()
	if q.top > 0 {
		r.rows = r.largest(q.top, q.topBy)
	}
	return r, nil
}

// agg returns the value of an aggregate in a group.
func (r *Result) agg(group, k int) Value {
	if r.extra != nil && r.extra[k] != nil {
		return r.extra[k][group]
	}
	return r.p.aggs[k].value(r.g.at(group))
}

// largest returns the n rows whose value of aggregate k is largest, of equal ones the
// earlier ones.
func (r *Result) largest(n, k int) []int {
	type entry struct {
		at int // in rows
		v  Value
	}
	best := top[entry]{n: n, cmp: func(x, y entry) int {
		return cmp.Or(y.v.Cmp(x.v), cmp.Compare(x.at, y.at))
	}}
	for at, row := range r.rows {
		best.add(entry{at, r.agg(row, k)})
	}
	var rows []int
	for _, e := range best.sorted() {
		rows = append(rows, r.rows[e.at])
	}
	return rows
}

// Len returns the number of rows.
func (r *Result) Len() int { return len(r.rows) }

// At returns the value in a row and a column, both from 0. It panics outside.
func (r *Result) At(row, column int) Value {
	i := r.rows[row]
	if column >= r.Keys {
		return r.agg(i, column-r.Keys)
	}
	word := r.g.key(i)[column]
	if r.p.cut != nil && column == 0 {
		from, _ := r.p.cut.bounds(int64(word))
		return intValue(int192Of(from), 0)
	}
	c := r.Columns[column]
	return fieldValue(word, c.Kind, c.Scale)
}

// Column returns the number of the column of a name; ok is false if there is none.
func (r *Result) Column(name string) (i int, ok bool) {
	i = slices.IndexFunc(r.Columns, func(c Column) bool { return c.Name == name })
	return i, i >= 0
}
