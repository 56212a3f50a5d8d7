package source

import (
	"slices"

	"example.com/ledger/importer/internal/columnar"
	ledgerparquet "example.com/ledger/parquet"
	"example.com/ledger/schema"
)

// useNanos reads the times of a portable export or an archived table from their nanosecond columns,
// because the timestamps of such a file are rounded down to microseconds.
func (t *columnarTable) useNanos() {
	s := t.exported
	if s == nil || s.Unit() != schema.Nanosecond { // only Ledger's own files are known to follow the rule
		return
	}
	names := t.columns()
	for i, name := range names {
		if field, ok := s.Index(name); name != "ts" && (!ok || !s.Field(field).IsTime()) {
			continue
		}
		nanos, _ := ledgerparquet.NanosName(s, name)
		if k := slices.Index(names, nanos); k >= 0 && t.fields[k].Type == columnar.Int {
			t.fields[i].Column = columnar.Column{Name: name, Type: columnar.Timestamp, PerSecond: 1e9, Zoned: true}
			t.fields[i].source, t.fields[k].partOf = k, name
		}
	}
}

// usedWithTime reports whether column i holds the nanoseconds of a time column that is used.
func (b *binder) usedWithTime(i int) bool {
	t, ok := b.r.table.(*columnarTable)
	return ok && t.fields[i].partOf != "" && b.used[slices.Index(b.columns, t.fields[i].partOf)]
}
