package reader

import (
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func TestIDsAndLongNames(t *testing.T) {
	longtest.SlowSequential(t)
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	change := schema.Change{Retire: []string{"id"}, Rename: []schema.Rename{{From: "a", To: "execution_report_id"}}}
	for _, m := range schematest.Widest().Members()[4:] {
		change.Add = append(change.Add, schema.NewField{Field: m.Field})
	}
	first := schematest.Parse(schematest.LongName + ":u16 id:uuid trade:uuid client_order_id:char8 a:char64")
	for _, layout := range []segment.Layout{segment.Columns, segment.Packed, segment.Rows} {
		dir, rng := t.TempDir(), rand.New(rand.NewPCG(49, 0))
		s, err := stream.Create(dir, stream.Options{Schema: first, Capacity: 300, Layout: layout})
		ok(err)
		_, _, err = s.Append(schematest.IDRows(first, rng, 0, 400))
		ok(err)
		info, err := s.Alter(stream.Change{Schema: &change})
		ok(err)
		newest, err := s.WithSchema(info.Schema)
		ok(err)
		_, _, err = newest.Append(schematest.IDRows(info.Schema, rng, 400, 400))
		ok(err)
		ok(s.Close())
		same(t, dir, 800)
	}
}
