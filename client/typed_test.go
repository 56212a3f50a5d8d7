package client

import (
	"errors"
	"slices"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func TestExpectedSchema(t *testing.T) {
	c, fill := newHost(t, newRoot(t, stream.Os, "a"), server.Options{}).dial(Options{}), shapes.FillSchema()
	owner, err := c.OpenWith(t.Context(), "a", StreamOptions{Schema: fill, Producer: stream.ProducerID{1}})
	wider, widerErr := schema.New(fill.Unit(), append(fill.Fields(), schema.Field{Name: "fee", Kind: schema.I64})...)
	scaled, scaledErr := fill.WithScale("px", 4)
	micros, microsErr := fill.WithUnit(schema.Microsecond)
	if err := errors.Join(err, widerErr, scaledErr, microsErr); err != nil {
		t.Fatal(err)
	}
	for _, other := range []*schema.Schema{wider, scaled, micros} {
		for _, o := range []StreamOptions{{Schema: other}, {Schema: other, Producer: stream.ProducerID{1}, Takeover: true}} {
			if _, err := c.OpenWith(t.Context(), "a", o); !errors.Is(err, stream.ErrSchemaMismatch) {
				t.Errorf("%v: %v", other, err)
			}
		}
	}
	if _, _, err := owner.Append(t.Context(), rows(fill, 0, 1)); err != nil {
		t.Errorf("after a refused takeover: %v", err)
	}
}

func TestBind(t *testing.T) {
	c := newHost(t, newRoot(t, stream.Os, "a", "b"), server.Options{}).dial(Options{})
	s := open(t, c, "a")
	if _, err := Bind[shapes.Trade](s); !errors.Is(err, stream.ErrSchemaMismatch) {
		t.Errorf("a struct of another width: %v", err)
	}
	fills, err := Bind[shapes.Fill](s)
	other, otherErr := Bind[shapes.Fill](open(t, c, "b"))
	if err := errors.Join(err, otherErr); err != nil {
		t.Fatal(err)
	}
	want := []shapes.Fill{{TS: 5, Px: 100, Qty: 7}, {Seq: 1, Px: -3, Sym: 9}, {Seq: 2, Flags: 1}}
	_, asyncErr := fills.AppendAsync(t.Context(), want[:1])
	_, _, atErr := fills.AppendAt(t.Context(), 1, want[1:2])
	_, end, err := fills.Append(t.Context(), want[2:])
	if err := errors.Join(asyncErr, atErr, err); err != nil {
		t.Fatal(err)
	}
	var got []shapes.Fill
	batches := s.Range(t.Context(), 0, end)
	for range 2 { // each loop starts at the beginning
		for b, err := range batches {
			if err == nil {
				got, err = fills.Records(got, b)
			}
			if err != nil {
				t.Fatal(err)
			}
			if _, err := other.Records(nil, b); !errors.Is(err, stream.ErrStreamChanged) {
				t.Errorf("a batch of another stream: %v", err)
			}
		}
	}
	if !slices.Equal(got, slices.Repeat(want, 2)) {
		t.Errorf("got %v, want %v twice", got, want)
	}
}
