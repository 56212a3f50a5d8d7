package client

import (
	"errors"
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
	first := open(t, c, "fills")
	second, err := c.OpenWith(ctx, "fills", StreamOptions{Schema: add("x", 7), Producer: stream.ProducerID{1}})
	ok(err)
	newest := add("y", 8)
	h.stop(ctx)
	h.start()
	third, err := c.OpenWith(ctx, "fills", StreamOptions{Schema: newest})
	ok(err)
	if late := open(t, c, "fills"); !late.Schema().Equal(first.Schema()) || late.Versions().Len() != 3 {
		t.Errorf("a stream that names no version has %v, of %d", late.Schema(), late.Versions().Len())
	}
	for i, s := range []*Stream{first, second, third} {
		_, _, err := s.Append(ctx, rows(s.Schema(), i, 1))
		ok(err)
	}
	for s, want := range map[*Stream][]int64{second: {7, 0, 0}, third: {8, 8, 0}} {
		var got []int64
		for b, err := range s.Range(ctx, 0, 3) {
			ok(err)
			for record := range slices.Chunk(b.Rows, s.Schema().Width()) {
				got = append(got, s.Schema().Int(record, s.Schema().NumFields()-1))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("the last field of %v is %v, want %v", s.Schema(), got, want)
		}
	}
	other, err := newest.WithUnit(schema.Millisecond)
	ok(err)
	if _, err := c.OpenWith(ctx, "fills", StreamOptions{Schema: other}); !errors.Is(err, stream.ErrSchemaMismatch) {
		t.Errorf("an unknown version: %v", err)
	}
}
