package source

import (
	"fmt"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Ledger's own columnar files may hold stored integers: prices without their point, times in the unit of the
// exported stream, and codes in place of strings. The schema in the file explains all but the codes.

// meaning returns the type that the integers of an exported column stand for. ok is false for other columns.
func (t *columnarTable) meaning(c *fileColumn) (_ columnar.Column, ok bool) {
	if t.exported == nil || c.Type != columnar.Int {
		return c.Column, false
	}
	f, meant := t.exportedField(c.Name), c.Column
	switch {
	case c.Name == "ts" || f.IsTime():
		meant.Type, meant.PerSecond, meant.Zoned = columnar.Timestamp, t.exported.Unit().PerSecond(), true
	case f.Scale > 0:
		meant.Type, meant.Scale = columnar.Decimal, int(f.Scale)
	}
	return meant, meant.Type != c.Type
}

// exportedField returns a field of the exported schema, or the zero Field.
func (t *columnarTable) exportedField(name string) schema.Field {
	if t.exported == nil {
		return schema.Field{}
	}
	m, _ := t.exported.Member(name)
	return m.Field
}

// hasType reports whether the file has a column of that name and type.
func (t *columnarTable) hasType(name string, typ columnar.Type) bool {
	return slices.ContainsFunc(t.fields, func(c fileColumn) bool { return c.Name == name && c.Type == typ })
}

// explained returns the column that a binding reads. A mapping such as px=px:e2 has said what the integers mean.
func (r *Reader) explained(t *columnarTable, b *binding) (*fileColumn, error) {
	c := &t.fields[b.from]
	if err := r.checkExportedCodes(t, c, b); err != nil {
		return nil, err
	}
	meant, ok := t.meaning(c)
	if !ok || !b.rule.As.isDefault() {
		return c, nil
	}
	if meant.Type == columnar.Decimal {
		if t.hasType("ts", columnar.Timestamp) { // no export mixes them, so another program has changed a type
			return nil, fmt.Errorf("the column %q was exported with %d decimals, and now has integers: "+
				"give --map %[3]s=%[1]s:e%[2]d for stored integers, or %[3]s=%[1]s:e0 for whole numbers",
				c.Name, meant.Scale, b.rule.To)
		}
		r.Fingerprint += " raw=" + c.Name // earlier releases took the integers for whole numbers
	}
	return &fileColumn{Column: meant, source: c.source}, nil
}

// hasCodes reports whether an exported file probably has codes without their strings.
func (t *columnarTable) hasCodes() bool {
	return t.exported != nil && (t.hasType("ts", columnar.Int) || t.hasType(dictionary.SymbolField, columnar.Int))
}

// refuseCodes returns the conversion of an exported column of numbers into a field that has strings. The
// numbers must not be read through the dictionary of another stream.
func refuseCodes(f schema.Field, column string) convert {
	refusal := fmt.Errorf("its numbers in %s may stand for strings that the file does not store: import an export "+
		"with strings, or give --map %[1]s=%s:int if the stream has the same dictionary, %[1]s=%[2]s:text if they "+
		"are not codes, or %[1]s= to omit them", f.Name, column)
	return func(text, _ string) (int64, error) {
		switch {
		case text == "":
			return 0, errEmpty
		case text == "0" && shapes.NamesOf(f.Name) == nil: // no value, in every dictionary
			return 0, nil
		}
		return 0, refusal
	}
}
