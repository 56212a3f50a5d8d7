package schema_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/schema"
)

func startHistory(t testing.TB) *schema.History {
	t.Helper()
	s, err := schema.New(0, schema.Field{Name: "px", Kind: schema.I32, Scale: 2},
		schema.Field{Name: "qty", Kind: schema.U32}, schema.Field{Name: "venue_ts", Kind: schema.I32},
		schema.Field{Name: "old", Kind: schema.U8})
	if err != nil {
		t.Fatal(err)
	}
	c := schema.Change{Retire: []string{"old"}, Rename: []schema.Rename{{From: "qty", To: "size"}}}
	h, err := schema.NewHistory(s).With(c, 10)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestRefusedChanges(t *testing.T) {
	widen := func(name string, k schema.Kind, scale uint8) schema.Change {
		return schema.Change{Widen: []schema.Field{{Name: name, Kind: k, Scale: scale}}}
	}
	rename := func(from, to string) schema.Change {
		return schema.Change{Rename: []schema.Rename{{From: from, To: to}}}
	}
	add := func(name string, k schema.Kind, value int64) schema.Change {
		return schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: name, Kind: k}, Default: value}}}
	}
	var many schema.Change
	for i := range 13 {
		many.Add = append(many.Add, add(fmt.Sprint("f", i), schema.U8, 0).Add...)
	}
	for want, changes := range map[error][]schema.Change{
		schema.ErrNeedsMigration: {widen("px", schema.I16, 2), widen("px", schema.U64, 2), widen("px", schema.I64, 4),
			widen("size", schema.I32, 0), widen("venue_ts", schema.I64, 0), rename("px", "px_ts"),
			rename("venue_ts", "venue"), rename("size", "qty"), add("qty", schema.U8, 0), add("old", schema.U8, 0), many},
		schema.ErrSchema: {widen("none", schema.I64, 0), widen("qty", schema.U64, 0), widen("px", 0, 2),
			rename("old", "new"), rename("px", "size"), rename("px", "seq"), add("px", schema.U8, 0), add("x", 9, 0),
			{Retire: []string{"px", "px"}}},
		schema.ErrRange: {add("x", schema.U8, 256), add("x", schema.U32, -1), add("x", schema.I8, -129)},
	} {
		for _, c := range changes {
			_, err := startHistory(t).With(c, 10)
			if !errors.Is(err, want) || want == schema.ErrSchema && errors.Is(err, schema.ErrNeedsMigration) {
				t.Errorf("%+v: %v, want %v", c, err, want)
			}
		}
	}
}

func TestHistoryRoundTripAndRetry(t *testing.T) {
	for seed := range uint64(30) {
		rng := rand.New(rand.NewPCG(seed, 0))
		first := startHistory(t).Version(1).Stored
		first, _ = schema.New(0, first.Field(0), first.Field(1))
		m, h := schematest.New(first), schema.NewHistory(first)
		for n := 2; n < 12; n++ {
			c := m.RandomChange(rng)
			var err error
			if h, err = h.With(c, uint64(10*n)); err != nil || !h.Newest().Schema.Equal(m.Newest().Schema) {
				t.Fatalf("%+v: %v", c, err)
			}
			if again, err := h.With(c, 1000); again != h {
				t.Fatalf("a retry of %+v changed the history: %v", c, err)
			}
			if h.At(uint64(10*n)) != n || h.At(uint64(10*n-1)) != n-1 {
				t.Fatalf("version %d does not start at %d", n, 10*n)
			}
		}
		b, err := json.Marshal(h)
		var back schema.History
		if err = errors.Join(err, json.Unmarshal(b, &back)); err != nil || !back.Extends(h) || back.At(55) != 5 {
			t.Fatalf("%s: %v", b, err)
		}
	}
}

func FuzzHistoryJSON(f *testing.F) {
	b, err := json.Marshal(startHistory(f))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(b)
	f.Add([]byte(`[{"from":"0","schema":{"unit":"ns","fields":[]}},{"from":"0","schema":null}]`))
	f.Fuzz(func(t *testing.T, b []byte) {
		var h, back schema.History
		if h.UnmarshalJSON(b) != nil {
			return
		}
		again, err := json.Marshal(&h)
		if err = errors.Join(err, json.Unmarshal(again, &back)); err != nil || !back.Extends(&h) {
			t.Fatalf("%s: %v", again, err)
		}
	})
}
