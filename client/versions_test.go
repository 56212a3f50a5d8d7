package client

import (
	"slices"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestVersionSurvivesReconnect(t *testing.T) {
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, h := t.Context(), newHost(t, newRoot(t, stream.Os, "fills"), server.Options{})
	c := h.dial(Options{})
	admin, err := c.Store().Open(ctx, "fills", store.OpenOptions{})
	ok(err)
	add := func(name string, value int64) *schema.Schema { // both fields fit in the padding
		field := schema.NewField{Field: schema.Field{Name: name, Kind: schema.U8}, Default: value}
		now, err := admin.Alter(ctx, stream.Change{Schema: &schema.Change{Add: []schema.NewField{field}}})
		ok(err)
		return now.Schema
	}
	in := func(version *schema.Schema) *store.Stream {
		s := must(c.Store().Open(ctx, "fills", store.OpenOptions{Schema: version}))
		must(s.Append(ctx, rows(version, 0, 1))) // opens the handle
		return s
	}
	first := in(admin.Schema())
	second := in(add("x", 7))
	newest := add("y", 8)
	h.stop(ctx)
	h.start()
	third := in(newest)
	for _, s := range []*store.Stream{first, second} {
		must(s.Append(ctx, rows(s.Schema(), 0, 1)))
	}
	for s, want := range map[*store.Stream][]int64{second: {7, 0, 0, 7, 0}, third: {8, 8, 0, 8, 8}} {
		var got []int64
		all, _ := scanAll(t, s, store.ScanRequest{})
		for record := range slices.Chunk(all, s.Schema().Width()) {
			got = append(got, s.Schema().Int(record, s.Schema().NumFields()-1))
		}
		if !slices.Equal(got, want) {
			t.Errorf("the last field of %v is %v, want %v", s.Schema(), got, want)
		}
	}
	scaled, micros := must(newest.WithScale("px", 4)), must(newest.WithUnit(schema.Microsecond))
	for _, other := range []*schema.Schema{scaled, micros} {
		wantError(t, failure(c.Store().Open(ctx, "fills", store.OpenOptions{Schema: other})), stream.ErrSchemaMismatch)
	}
}
