package everywhere

import (
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

var sidedSchema = must(schema.New(schema.Nanosecond, schema.Field{Name: "price", Kind: schema.I64, Scale: 2},
	schema.Field{Name: "qty", Kind: schema.I32}, schema.Field{Name: "side", Kind: schema.U8}))

func sides(buy, sell string) *schema.Meanings {
	return &schema.Meanings{Values: map[string]map[string]string{"side": {buy: "buy", sell: "sell"}}}
}

func TestMeaningsAreStoredAtEachLocation(t *testing.T) {
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		for name, c := range map[string]store.Config{"plain": {}, "set": {Partitions: 2, Key: "qty"}} {
			c.Schema, c.Capacity, c.Meanings = sidedSchema, 16, sides("0", "1")
			s := createAndOpen(t, db, name, c)
			want := func(m *schema.Meanings, revision uint64, required bool) {
				t.Helper()
				again := must(db.Open(t.Context(), name, store.OpenOptions{}))
				defer func() { check(t, again.Close()) }()
				all := []*schema.Meanings{s.Versions().Meanings(), again.Versions().Meanings()}
				for _, d := range must(again.Describe(t.Context())) {
					all = append(all, d.Config.Meanings)
				}
				view := must(s.Source().View(t.Context()))
				defer view.Close()
				for _, snap := range view.Snapshots {
					all = append(all, snap.Versions().Meanings())
				}
				for i, got := range all {
					if !got.Equal(m) || got.Revision != revision || got.Required != required {
						t.Fatalf("%s: reading %d has %+v, want %+v in revision %d", name, i, got, m, revision)
					}
				}
			}
			want(sides("0", "1"), 1, false)
			for range 2 {
				must(s.Alter(t.Context(), stream.Change{Meanings: sides("1", "0")}))
				want(sides("1", "0"), 2, true)
			}
			wantError(t, failure(s.Alter(t.Context(), stream.Change{Meanings: &schema.Meanings{Holds: "x"}})),
				stream.ErrOption)
			must(s.Alter(t.Context(), stream.Change{Capacity: new(32)}))
			want(sides("1", "0"), 2, true)

			withFee := sides("1", "0")
			withFee.Null = map[string]int64{"fee": -1}
			fee := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I32}}
			must(s.Alter(t.Context(), stream.Change{Schema: &schema.Change{Add: []schema.NewField{fee}}, Meanings: withFee}))
			want(withFee, 3, true)
			must(s.Alter(t.Context(), stream.Change{Meanings: &schema.Meanings{}}))
			want(nil, 4, true)
			if c.Partitions > 0 {
				wantError(t, failure(must(s.Partition(1)).Alter(t.Context(), stream.Change{Meanings: withFee})),
					stream.ErrOption)
			}
		}
	})
}
