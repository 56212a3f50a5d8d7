package parquet

import (
	"math"
	"math/big"
	"strings"
	"testing"

	"example.com/ledger/schema"
)

// TestIceberg: files for Iceberg have its types, and every value; nanoseconds stand next to the
// microseconds that they are rounded down to.
func TestIceberg(t *testing.T) {
	const n = 3000
	s := every(t, schema.Nanosecond)
	recs := records(s, 5, n, 100)
	all := table(t, write(t, s, recs, Options{Iceberg: true}))
	defer all.Release()
	var types, ids []string
	for column := range int(all.NumCols()) {
		field := all.Schema().Field(column)
		types = append(types, field.Type.String())
		if id, ok := field.Metadata.GetValue("PARQUET:field_id"); ok {
			ids = append(ids, id)
		}
		row := 0
		for _, chunk := range all.Column(column).Data().Chunks() {
			for i := range chunk.Len() {
				rec := recs[row*s.Width():]
				expect := want(s, rec, column-min(column, 2)/2)
				if column == 1 {
					expect = big.NewInt(int64(math.Floor(float64(schema.Time(rec)/100) / 10)))
				}
				if got := number(t, chunk, i); got.Cmp(expect) != 0 {
					t.Fatalf("row %d, %s: %v, want %v", row, field.Name, got, expect)
				}
				row++
			}
		}
	}
	const expect = "int64 timestamp[us, tz=UTC] int64 int32 int32 int32 int32 int32 int64 int64 decimal(20, 0) " +
		"decimal(5, 5) decimal(5, 1) decimal(10, 2) decimal(19, 18) decimal(20, 9)"
	if got := strings.Join(types, " "); got != expect {
		t.Errorf("types\n%s\nwant\n%s", got, expect)
	}
	if got := strings.Join(ids, " "); got != "1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16" {
		t.Errorf("field ids %s", got)
	}
}

// TestMicros: times are rounded down, and never run over.
func TestMicros(t *testing.T) {
	for _, c := range []struct{ v, factor, want int64 }{
		{1999, -1000, 1}, {-1, -1000, -1}, {-1000, -1000, -1}, {-1001, -1000, -2}, {7, 1000, 7000}, {-7, 1000, -7000},
		{math.MaxInt64 / 2, 1000, math.MaxInt64}, {math.MinInt64 / 2, 1000, math.MinInt64},
	} {
		if got := inMicros(c.v, c.factor); got != c.want {
			t.Errorf("%d by %d: %d, want %d", c.v, c.factor, got, c.want)
		}
	}
}
