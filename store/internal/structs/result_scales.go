package structs

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/report"
	"example.com/ledger/schema"
)

// ResultWarnings warns about each integer field that gets its value from a decimal column but has no scale in its tag.
// Such a field is easy to misread: 10.00 at scale 2 gives 10 in a query result, but 1000 in a decoded record.
func (s *Struct) ResultWarnings(table *report.Table, version *schema.Schema, of report.Request) (warnings []string) {
	r := results{request: of}
	for _, f := range s.fields {
		t := f.valueType()
		at := slices.IndexFunc(table.Columns, func(c report.Column) bool { return c.Name == f.Name })
		if kind := table.Columns[at].Kind; f.scaled || f.unit != 0 || integerKind(t) == 0 || kind == report.TimeColumn ||
			kind == report.TextColumn {
			continue
		}
		hasPoint := slices.ContainsFunc(table.Rows, func(row []string) bool { return strings.Contains(row[at], ".") })
		if hasPoint || r.keepsScale(version, f.Name) {
			warnings = append(warnings, fmt.Sprintf("%s gets whole units of the decimal %s; "+
				"give its tag the scale of the record's field, or scale=0 for whole units", f.label, f.Name))
		}
	}
	return warnings
}

// tradingSources maps each result column of the trading queries to the field that it is computed from.
var tradingSources = map[string]string{
	"open": "px", "high": "px", "low": "px", "close": "px",
	"volume": "qty", "position": "qty", "bought": "qty", "sold": "qty",
}

// keepsScale reports whether a result column holds values of a decimal field. The printed cells alone cannot tell,
// because the prices of some symbols are printed without decimals.
func (r *results) keepsScale(version *schema.Schema, column string) bool {
	function, source := r.callOf(column)
	if field, ok := tradingSources[column]; ok && function == "" && r.request.Name != "query" {
		source = field
	}
	m, _ := version.Member(source)
	return m.Scale > 0 && function != "count" && function != "distinct"
}
