package importer

import (
	"slices"

	"github.com/parquet-go/parquet-go"

	ledgerparquet "example.com/ledger/parquet"
	"example.com/ledger/schema"
)

// useNanos reads the times of a portable export or an archived table from their nanosecond columns,
// because the timestamps of such a file are rounded down to microseconds.
func (p *parquetFile) useNanos(t *columnarTable) {
	s, err := parseSchema(t.stream)
	if err != nil || s.Unit() != schema.Nanosecond { // only Ledger's own files are known to follow the rule
		return
	}
	names := t.columns()
	for i, name := range names {
		if field, ok := s.Index(name); name != "ts" && (!ok || !s.Field(field).IsTime()) {
			continue
		}
		nanos, _ := ledgerparquet.NanosName(s, name)
		if k := slices.Index(names, nanos); k >= 0 {
			p.columns[i].leaf = p.columns[k].leaf
			p.columns[i].text = func(v parquet.Value) string { return timeText(v.Int64(), 1e9, true) }
			t.fields[k].partOf = name
		}
	}
}

// usedWithTime reports whether column i holds the nanoseconds of a time column that is used.
func (b *binder) usedWithTime(i int) bool {
	t, ok := b.r.table.(*columnarTable)
	return ok && t.fields[i].partOf != "" && b.used[slices.Index(b.columns, t.fields[i].partOf)]
}
