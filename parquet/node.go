package parquet

import (
	"cmp"
	"slices"

	"github.com/parquet-go/parquet-go"
)

// A root is a file's schema. The library's own groups are sorted by name; this one keeps
// the order of the columns.
type root struct {
	parquet.Group
	fields []parquet.Field
}

func newRoot(columns []column) root {
	g, place := parquet.Group{}, map[string]int{}
	for i := range columns {
		name := columns[i].Field.Name
		g[name], place[name] = columns[i].node, i
	}
	fields := g.Fields()
	slices.SortFunc(fields, func(a, b parquet.Field) int {
		return cmp.Compare(place[a.Name()], place[b.Name()])
	})
	return root{g, fields}
}

// Fields returns the columns in their order.
func (r root) Fields() []parquet.Field { return r.fields }
