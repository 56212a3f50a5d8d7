package importer

import (
	"fmt"

	"example.com/ledger/internal/walltime"
	"example.com/ledger/schema"
)

// sameConv is the conversion of a column that has the name of its field.
func (r *rowReader) sameConv(f schema.Field) Conv {
	t, columnar := r.table.(*columnarTable)
	switch {
	case f.IsTime():
		return Time(walltime.Format{})
	case columnar && t.coded && r.env.dict.Has(f.Name):
		return Conv{about: "number", bind: func(*env, schema.Field) (convert, error) {
			return nil, fmt.Errorf("its numbers in %s stand for texts that a segment doesn't have: export Parquet, or leave the field out with --map %[1]s=", f.Name)
		}}
	case columnar && t.isText(f.Name), !columnar && r.env.dict.Has(f.Name):
		return TextOrNone()
	}
	return Decimal()
}
