package printing

import (
	"strings"

	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// QueryColumns returns the columns of a query's result, which has those of keys,
// the columns that it groups by, in front of the aggregates.
func QueryColumns(s *schema.Schema, keys []Column, aggs []query.Agg,
	res *query.Result) ([]ResultColumn, error) {
	columns := make([]ResultColumn, len(res.Columns))
	for i, c := range res.Columns {
		columns[i].Column = c
	}
	for i, k := range keys {
		columns[res.Keys-len(keys)+i].Fields = []Column{k}
	}
	for i, agg := range aggs {
		c := &columns[res.Keys+i]
		switch fn, fields, _ := strings.Cut(strings.TrimSuffix(agg.As("").String(), ")"), "("); fn {
		case "count":
			c.Count = true
		case "avg", "vwap", "stddev", "distinct":
		default:
			var err error
			if c.Fields, err = Columns(s, strings.Split(fields, ","), false); err != nil {
				return nil, err
			}
		}
	}
	return columns, nil
}
