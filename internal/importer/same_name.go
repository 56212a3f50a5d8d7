package importer

import (
	"fmt"
	"slices"

	"example.com/ledger/internal/walltime"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// sameConv is the conversion of a column that has a name of its field.
func (r *rowReader) sameConv(column string, f schema.Field) Conv {
	if t, ok := r.table.(*columnarTable); ok {
		if i := slices.Index(t.columns(), column); i >= 0 {
			return t.sameConv(&t.fields[i], f, r.env.dict.Has(f.Name))
		}
	}
	switch {
	case f.IsTime():
		return Time(walltime.Format{})
	case r.env.dict.Has(f.Name):
		return TextOrNone()
	}
	return Decimal()
}

// sameConv chooses by the column's type. strings reports whether the field holds dictionary codes.
func (t *columnarTable) sameConv(c *fileColumn, f schema.Field, strings bool) Conv {
	text, own := t.isText(c.Name), t.stream != ""
	switch {
	case f.IsTime():
		return timeConv(c)
	case t.coded && strings:
		return Conv{about: "number", bind: func(*env, schema.Field) (convert, error) {
			return nil, fmt.Errorf("its codes in %s stand for strings that a segment does not store: "+
				"export Parquet, or leave the field out with --map %[1]s=", f.Name)
		}}
	case text && !strings && f.Name == "side":
		return Side()
	case text && !strings && (f.Scale > 0 || isAmount(f.Name) && !own):
		return Decimal()
	case text && own: // an export writes "0" for no string
		return TextOrNone()
	case text, strings && !own && shapes.NamesOf(f.Name) == nil: // another program's numbers are not our codes
		return Text()
	}
	return Decimal()
}
