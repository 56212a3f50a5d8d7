//go:build pqarrow

package parquet

import (
	"bytes"
	"math/big"
	"testing"

	apacheparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/metadata"

	"example.com/ledger/schema"
)

// TestBounds: the smallest and the largest value of each column are those of its records,
// also of wide decimals below zero: readers pass over row groups by them.
func TestBounds(t *testing.T) {
	s := every(t, schema.Nanosecond)
	for _, different := range []int{50, 10_000} {
		recs := records(s, 0, 10_000, different)
		b := write(t, s, recs, Options{})
		r, err := file.NewParquetReader(bytes.NewReader(b))
		if err != nil {
			t.Fatal(err)
		}
		group := r.MetaData().RowGroup(0)
		for column := range 2 + s.NumFields() {
			low, high := want(s, recs, column), want(s, recs, column)
			for at := 0; at < len(recs); at += s.Width() {
				v := want(s, recs[at:], column)
				if v.Cmp(low) < 0 {
					low = v
				}
				if v.Cmp(high) > 0 {
					high = v
				}
			}
			chunk, err := group.ColumnChunk(column)
			if err != nil {
				t.Fatal(err)
			}
			stats, err := chunk.Statistics()
			if err != nil || stats == nil || !stats.HasMinMax() {
				t.Fatalf("column %d has no statistics: %v", column, err)
			}
			unsigned := column == 0 || column > 1 && !s.Field(column-2).Kind.Signed()
			gotLow := plain(stats, stats.EncodeMin(), unsigned)
			gotHigh := plain(stats, stats.EncodeMax(), unsigned)
			if gotLow.Cmp(low) != 0 || gotHigh.Cmp(high) != 0 {
				t.Errorf("%d values, column %d: %v to %v, want %v to %v", different, column,
					gotLow, gotHigh, low, high)
			}
		}
	}
}

// plain reads a bound: little-endian integers, big-endian bytes.
func plain(s metadata.TypedStatistics, b []byte, unsigned bool) *big.Int {
	b = bytes.Clone(b)
	if s.Type() != apacheparquet.Types.FixedLenByteArray {
		for i, j := 0, len(b)-1; i < j; i, j = i+1, j-1 {
			b[i], b[j] = b[j], b[i]
		}
	}
	v := new(big.Int).SetBytes(b)
	if b[0]&0x80 != 0 && !unsigned {
		v.Sub(v, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return v
}
