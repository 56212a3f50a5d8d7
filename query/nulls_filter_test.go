package query

import (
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
