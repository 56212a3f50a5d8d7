package query

import (
	"encoding/json"
	"errors"
	"reflect"
	"testing"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// randomTrades are fills between a few accounts that open, close and turn positions.
func randomTrades(n int) []trade {
	r := rng(7)
	out := make([]trade, n)
	for i := range out {
		out[i] = trade{px: int64(r.next()%50) - 5, qty: int64(r.next() % 9), side: int64(r.next() % 2),
			sym: int64(r.next() % 3), taker: int64(r.next() % 5), maker: int64(r.next() % 5)}
	}
	return out
}

// TestOpening: positions that go on from saved ones are those of all records, with
// both methods, also where the records before were dropped meanwhile.
func TestOpening(t *testing.T) {
	s := shapes.TradeSchema()
	st, err := stream.Create(t.TempDir(), stream.Options{Schema: s, Capacity: 100, Durability: stream.Sealed})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	recs := tradeRows(t, s, randomTrades(1000))
	for at := 0; at < len(recs); at += 100 * s.Width() {
		if _, _, err := st.Append(recs[at : at+100*s.Width()]); err != nil {
			t.Fatal(err)
		}
	}
	if err := st.Seal(); err != nil {
		t.Fatal(err)
	}
	options := []PositionOptions{{Lots: true}, {Method: AverageCost}}
	ask := func(build func(*Query) *Query, o PositionOptions) ([]Position, error) {
		v, err := st.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		return build(From(v)).Positions(t.Context(), o)
	}
	all := func(q *Query) *Query { return q }
	var saved [2][]byte
	var want [2][]Position
	for i, o := range options {
		if want[i], err = ask(all, o); err != nil {
			t.Fatal(err)
		}
		half, err := ask(func(q *Query) *Query { return q.Seqs(0, 450) }, o)
		if err != nil {
			t.Fatal(err)
		}
		if saved[i], err = json.Marshal(Opening{Seq: 450, Positions: half}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := st.Retain(retention.Policy{BeforeSeq: 400}, false); err != nil {
		t.Fatal(err)
	}
	for i, o := range options {
		if _, err := ask(all, o); !errors.Is(err, ErrIncomplete) {
			t.Errorf("method %v, without the first 400 records: %v, want ErrIncomplete", o.Method, err)
		}
		named := 0
		_, err := ask(func(q *Query) *Query { return q.OnMissing(func(*stream.DroppedError) { named++ }) }, o)
		if err != nil || named == 0 {
			t.Errorf("method %v: %v, and %d ranges named", o.Method, err, named)
		}
		o.Opening = &Opening{}
		if err := json.Unmarshal(saved[i], o.Opening); err != nil {
			t.Fatal(err)
		}
		got, err := ask(all, o)
		if err != nil || !reflect.DeepEqual(got, want[i]) {
			t.Errorf("method %v, from record 450 on: %v\ngot  %v\nwant %v", o.Method, err, got, want[i])
		}
	}
	bad := Opening{Seq: 450, Positions: []Position{{Account: 1, Quantity: intValue(exact.Of(5), 0)}}}
	if _, err := ask(all, PositionOptions{Opening: &bad}); !errors.Is(err, ErrInvalid) {
		t.Errorf("an opening without its lots: %v, want ErrInvalid", err)
	}
}

// TestOpeningOfSeveral: positions go on from saved ones in several snapshots, each from its
// own number on, and in one that is new since.
func TestOpeningOfSeveral(t *testing.T) {
	s := shapes.TradeSchema()
	recs := tradeRows(t, s, randomTrades(1200))
	for i := range len(recs) / s.Width() {
		schema.PutTime(recs[i*s.Width():], int64(i))
	}
	several, _ := spread(t, s, recs, 4, true)
	o := PositionOptions{Lots: true}
	want, err := From(several...).Positions(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	opening := Opening{}
	half := From(several[:3]...).Where(Lt("ts", 700))
	if opening.Positions, err = half.Positions(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	for _, v := range several[:3] {
		n, err := From(v).Where(Lt("ts", 700)).Run(t.Context(), Count())
		if err != nil {
			t.Fatal(err)
		}
		seq, _ := n.At(0, 0).Uint64()
		opening.Seqs = append(opening.Seqs, stream.Seq(seq))
	}
	o.Opening = &opening
	got, err := From(several...).Positions(t.Context(), o)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v\ngot  %v\nwant %v", err, got, want)
	}
	for name, bad := range map[string]Opening{"one number": {Seq: 3}, "too many": {Seqs: make([]stream.Seq, 5)}} {
		if _, err := From(several...).Positions(t.Context(), PositionOptions{Opening: &bad}); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v, want ErrInvalid", name, err)
		}
	}
}

func TestParseValue(t *testing.T) {
	long := "123456789012345678901234567890.123456789012345678901234567"
	for _, text := range []string{"", "0", "-1", "12.50", "-0.001", long} {
		if v, err := ParseValue(text); err != nil || v.String() != text {
			t.Errorf("%q is %v, %v", text, v, err)
		}
	}
	for _, text := range []string{"-", ".", "1.", ".5", "1e5", "+1", " 1", long + "8"} {
		if v, err := ParseValue(text); !errors.Is(err, ErrInvalid) {
			t.Errorf("%q is %v, %v; want ErrInvalid", text, v, err)
		}
	}
}
