package query

import (
	"math"
	"slices"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func TestFilterOfASchemaScansWithTheNullsOfTheSnapshot(t *testing.T) {
	s := orPanic(schema.New(schema.Millisecond, schema.Field{Name: "px", Kind: schema.I32}))
	st := orPanic(stream.Create(t.TempDir(), stream.Options{Schema: s, Capacity: 4, Durability: stream.Os,
		Meanings: &schema.Meanings{Null: map[string]int64{"px": 0}}}))
	defer st.Close()
	rows := make([]byte, 2*s.Width())
	if err := s.PutInt(rows, 0, 5); err != nil {
		t.Fatal(err)
	}
	if _, _, err := st.Append(rows); err != nil {
		t.Fatal(err)
	}
	v := orPanic(st.Snapshot())
	defer v.Close()
	selected := 0
	for found, err := range orPanic(NewFilter(s, Lt("px", 10))).Scan(t.Context(), v, Scan{}) {
		selected += len(orPanic(found, err).At)
	}
	if selected != 1 {
		t.Errorf("%d prices are below 10, want 1", selected)
	}
}

func TestIsNullOfAFieldIsBoundAsItsStoredValue(t *testing.T) {
	for _, c := range []struct {
		kind   schema.Kind
		stored int64
		text   string
	}{
		{schema.I32, math.MinInt32, "-2147483648"},
		{schema.I64, 0, "0"},
		{schema.U8, 255, "255"},
		{schema.U64, -1, "18446744073709551615"},
	} {
		s := orPanic(schema.New(schema.Millisecond, schema.Field{Name: "px", Kind: c.kind}))
		bind := func(condition string) *tree {
			b := binder{scope: Scope{Schema: s}, nulls: map[string]int64{"px": c.stored}}
			return orPanic(orPanic(b.scope.ParseWhere(condition)).node().bind(&b, false))
		}
		for condition, same := range map[string]string{"px is null": "px == ", "px is not null": "px != "} {
			got, want := bind(condition), bind(same+c.text)
			if got.op != opIn || !slices.Equal(got.set, want.set) {
				t.Errorf("%v: %s selects %v, want %v", c.kind, condition, got.set, want.set)
			}
		}
	}
}
