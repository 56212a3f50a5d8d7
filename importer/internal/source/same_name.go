package source

import (
	"slices"

	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// sameConv is the conversion of a column that has a name of its field.
func (b *binder) sameConv(column string, f schema.Field) Conv {
	r := b.r
	if f.Kind.IsID() {
		return Decimal() // the default, which leaves the meaning of a value to its field
	}
	if f.IsTime() && !b.hasTimes(column) {
		return timeLike(b.ts)
	}
	if t, ok := r.table.(*columnarTable); ok {
		if i := slices.Index(t.columns(), column); i >= 0 {
			return t.sameConv(&t.fields[i], f, r.env.dict.Has(f.Name))
		}
		return t.folderConv(r.folderOf(column), f, r.env.dict.Has(f.Name))
	}
	if r.env.dict.Has(f.Name) {
		return Text()
	}
	return Decimal()
}

// folderConv is sameConv for a folder, whose type is only a guess from its text.
func (t *columnarTable) folderConv(from *Folder, f schema.Field, strings bool) Conv {
	raw := t.exported != nil && t.hasType("ts", columnar.Int) // an export that another program has partitioned
	meant, _ := t.meaning(from.asColumn())
	switch {
	case raw && strings && t.exportedField(from.Key).Name != "":
		return Conv{about: "code", bind: plainly(refuseCodes(f, from.Key))}
	case raw && meant.Type == columnar.Decimal:
		return Scaled(uint8(meant.Scale))
	case !strings && f.Kind == schema.I64: // a field that was created for numbers does not start to hold strings
		return Decimal()
	}
	return t.sameConv(from.asColumn(), f, strings)
}

// sameConv chooses by the column's type. strings reports whether the field holds dictionary codes.
func (t *columnarTable) sameConv(c *fileColumn, f schema.Field, strings bool) Conv {
	text, own := c.isText(), t.stream != ""
	switch {
	case f.IsTime():
		return timeConv(c)
	case text && !strings && f.Name == "side":
		return Side()
	case text && !strings && (f.Scale > 0 || isAmount(f.Name) && !own):
		return Decimal()
	case text && own: // an export writes "0" for no string
		return Text()
	case text, strings && !own && shapes.NamesOf(f.Name) == nil: // another program's numbers are not our codes
		return Text()
	}
	return Decimal()
}
