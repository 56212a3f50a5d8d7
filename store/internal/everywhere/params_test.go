package everywhere

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// These types have a text for JSON or for people. A struct stores their values, not their texts.
type (
	printedCents   int64
	printedDollars uint32
	printedTicker  string
	parsedCents    int64
)

func (c printedCents) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%d.%02d", c/100, c%100), nil
}

func (d printedDollars) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "$%d.%02d", d/100, d%100), nil
}

func (s printedTicker) MarshalText() ([]byte, error) { return []byte(strings.ToLower(string(s))), nil }

func (c parsedCents) MarshalText() ([]byte, error) { return printedCents(c).MarshalText() }

func (c *parsedCents) UnmarshalText(text []byte) error {
	return errorOf(fmt.Sscan(strings.Replace(string(text), ".", "", 1), (*int64)(c)))
}

func TestTypesWithATextFindTheirRecords(t *testing.T) {
	type tagged struct {
		TS     time.Time
		Px     printedCents   `ledger:"px,scale=2"`
		Narrow printedCents   `ledger:"narrow,i32,scale=2"`
		Fee    printedDollars `ledger:"fee,scale=2"`
		Limit  parsedCents    `ledger:"limit,scale=2"`
		Sym    printedTicker  `ledger:"sym,dict"`
	}
	type untagged struct { // the schema has the scales
		TS     time.Time
		Px     printedCents
		Narrow printedCents `ledger:"narrow,i32"`
		Fee    printedDollars
		Limit  parsedCents
		Sym    printedTicker `ledger:"sym,dict"`
	}
	withWarnings(t, func(t *testing.T, db *store.Store, warned func(...string)) {
		ctx, now := t.Context(), time.Now()
		first := must(store.Ensure[tagged](ctx, db, "s", store.Config{Capacity: 16}))
		second := must(store.Ensure[untagged](ctx, db, "s", store.Config{Schema: first.Stream().Schema()}))
		own := tagged{now, 101_25, 101_25, 101_25, 101_25, "BOLT"}
		must(first.Append(ctx, []tagged{{now, 100_00, 100_00, 100_00, 100_00, "ACME"}, own}))
		params := map[string]any{"px": own.Px, "narrow": own.Narrow, "fee": own.Fee, "limit": own.Limit, "sym": own.Sym}
		for _, s := range []*store.Stream{first.Stream(), second.Stream()} {
			for field, param := range params {
				where := must(s.Fill(ctx, field+" == ? && "+field+" in ?", param, []any{param}))
				table := must(s.Query(ctx, "query", map[string]string{"select": "count(), min(seq)", "where": where}))
				if got := fmt.Sprint(table.Rows); got != "[[1 1]]" {
					t.Errorf("%s finds %s, want record 1 alone", where, got)
				}
			}
		}
		warned()
	})
}

// findsOnly checks that a filter with parameters selects one record.
func findsOnly(t *testing.T, s *store.Stream, want uint64, where string, params ...any) {
	t.Helper()
	var got []uint64
	for batch, err := range s.Scan(t.Context(), store.ScanRequest{Where: where, Params: params}) {
		for _, at := range must(batch, err).At {
			got = append(got, schema.Seq(must(batch.Segment.Record(nil, int(at)))))
		}
	}
	if !slices.Equal(got, []uint64{want}) {
		t.Errorf("%s with %v finds the records %v, want %d alone", where, params, got, want)
	}
}
