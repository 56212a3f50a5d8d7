package parquet

import (
	"errors"
	"fmt"
	"math"

	"github.com/parquet-go/parquet-go"

	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/schema"
)

// ErrTimeRange means that a time in milliseconds does not fit a timestamp in microseconds.
var ErrTimeRange = errors.New("parquet: time is out of range for a timestamp in microseconds")

// NanosName returns the name of the column that holds a time in nanoseconds: the name of ts or of the
// time field, then "_ns", then as many underscores as it takes to differ from every field of s.
// displaced reports whether an underscore was needed.
func NanosName(s *schema.Schema, time string) (name string, displaced bool) {
	for name = time + nanosSuffix; ; name, displaced = name+"_", true {
		if _, taken := s.Member(name); !taken {
			return name, displaced
		}
	}
}

// displacedNanos returns the nanosecond columns that icebergColumns omits because a field has their name.
func displacedNanos(chosen []columns.Column, s *schema.Schema, o Options) (list []column) {
	for _, from := range chosen {
		name, displaced := NanosName(s, from.Field.Name)
		if displaced && from.IsTime() && s.Unit() == schema.Nanosecond {
			list = append(list, nanosColumn(newColumn(from, s.Unit(), o), name))
		}
	}
	return list
}

// nanosColumn returns a column with the stored integers of a time.
func nanosColumn(time column, name string) column {
	time.Field.Name, time.micros = name, 0
	if time.node = parquet.Leaf(parquet.Int64Type); time.nullable {
		time.node = parquet.Optional(time.node)
	}
	return time
}

// checkTime returns ErrTimeRange if the column must be exact and v does not fit it.
func (c *column) checkTime(v int64) error {
	if c.exact && c.micros > 0 && (v > math.MaxInt64/c.micros || v < math.MinInt64/c.micros) {
		return fmt.Errorf("%w: %s is %d ms", ErrTimeRange, c.Field.Name, v)
	}
	return nil
}
