package embedding

import (
	"database/sql"
	"slices"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type moment time.Time

// priced is a record whose time and price have the types T and P.
type priced[T, P any] struct {
	At T `ledger:"ts"`
	Px P `ledger:"px,scale=8,null=min"`
}

// conversion returns a function that converts a value to records and scans some, and gives the nanoseconds for each.
func conversion[T any](b *testing.B, value T, batch int) func() (encode, decode float64) {
	ctx := b.Context()
	db := must(local.Open(b.TempDir(), local.Options{}))
	b.Cleanup(func() { must(0, db.Close()) })
	typed := must(store.Ensure[T](ctx, db, "s", store.Config{}))
	values := slices.Repeat([]T{value}, batch)
	rows := must(typed.Encode(ctx, nil, values))
	const records = 1 << 18
	for range records >> 12 {
		must(typed.Append(ctx, slices.Repeat([]T{value}, 1<<12)))
	}
	return func() (encode, decode float64) {
		began := time.Now()
		for range records / batch {
			must(typed.Encode(ctx, rows[:0], values))
		}
		encoded := time.Now()
		for read, err := range typed.ScanReusing(ctx, store.ScanRequest{}) {
			must(read, err)
		}
		return float64(encoded.Sub(began)) / records, float64(time.Since(encoded)) / records
	}
}

// BenchmarkFieldCost gives what a field costs more than a time.Time or an int64, in single records and in batches.
// A float or a wrapped time should add at most 40 ns.
func BenchmarkFieldCost(b *testing.B) {
	now := time.Now()
	for name, batch := range map[string]int{"single": 1, "batch": 256} {
		plain := conversion(b, priced[time.Time, int64]{now, 64123_57000000}, batch)
		for field, other := range map[string]func() (float64, float64){
			"float":        conversion(b, priced[time.Time, float64]{now, 64123.57}, batch),
			"wrapped-time": conversion(b, priced[moment, int64]{moment(now), 64123_57000000}, batch),
			"optional-float": conversion(b,
				priced[time.Time, sql.NullFloat64]{now, sql.NullFloat64{Float64: 64123.57, Valid: true}}, batch),
		} {
			b.Run("field="+field+"/"+name, func(b *testing.B) {
				var encoding, decoding measure.Series
				for b.Loop() {
					baseEncode, baseDecode := plain()
					encode, decode := other()
					encoding, decoding = append(encoding, encode-baseEncode), append(decoding, decode-baseDecode)
				}
				b.ReportMetric(encoding.Median(), "added-encode-ns")
				b.ReportMetric(decoding.Median(), "added-decode-ns")
			})
		}
	}
}
