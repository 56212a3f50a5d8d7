package tables_test

import (
	"math"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func TestTablesHaveTheDeclaredNulls(t *testing.T) {
	f := newFixture(t, nil)
	meanings := &schema.Meanings{Null: map[string]int64{"px": math.MinInt64}} // that of the first record
	_, err := stream.Alter(f.dir, stream.Change{Meanings: meanings}, stream.OpenOptions{})
	check(t, err)
	f.grow(3)
	if got := f.update(remainder).NullsAsNumbers; got != nil {
		t.Errorf("%q have a number for their null", got)
	}
	const px = 4
	if _, rows := f.read("parquet/"); len(rows) != 3 || !rows[0][px].IsNull() || rows[1][px].IsNull() {
		t.Errorf("the rows are %v", rows)
	}
}

func TestFilesFromBeforeANullAreReported(t *testing.T) {
	f := newFixture(t, nil)
	f.grow(3)
	f.update(remainder)
	meanings := &schema.Meanings{Null: map[string]int64{"px": math.MinInt64}}
	_, err := stream.Alter(f.dir, stream.Change{Meanings: meanings}, stream.OpenOptions{})
	check(t, err)
	if got := f.update(remainder).NullsAsNumbers; len(got) != 1 || got[0] != "px" {
		t.Errorf("the fields with a number for their null are %q", got)
	}
}

func TestAnAbsentTimeIsNull(t *testing.T) {
	f := newFixture(t, nil, schema.Field{Name: "settled_ts", Kind: schema.I64})
	f.grow(1)
	f.update(remainder)
	_, rows := f.read("parquet/")
	const settled = 8 // after venue_ts and its nanoseconds
	if len(rows) != 1 || !rows[0][settled].IsNull() || rows[0][settled-2].IsNull() {
		t.Errorf("the rows are %v", rows)
	}
}
