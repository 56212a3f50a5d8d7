package replay

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func newMixer() *mixer { return new(mixer) }

// An indented state is a mixer with another encoding, and with a part that it does not save.
type indented struct {
	mixer
	notify func()
}

func (s *indented) MarshalBinary() ([]byte, error) { return json.MarshalIndent(&s.mixer, "", "\t") }

func TestVerifyComparesWithTheSnapshots(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, o Options) {
		ctx := t.Context()
		w.add(1, 2, 0, 0)
		w.finish(o)
		check(Verify(ctx, w.in, w.out, func() *indented { return &indented{notify: func() {}} }, o))
		check(Verify(ctx, w.in, w.out, newMixer, inVersion(o, 1, unchanged)))
		wantError(t, Verify(ctx, w.in, w.out, newMixer, inVersion(o, 1, forget)), ErrDiverged, "before input 4", "Hash")
		miscounting := func() *mixer {
			m := new(mixer)
			m.tamper = func(_ *shapes.Order, out []shapes.Fill) []shapes.Fill {
				m.Orders++
				return out
			}
			return m
		}
		wantError(t, Verify(ctx, w.in, w.out, miscounting, o), ErrDiverged, "state.Orders")

		eager := func() *mixer {
			return &mixer{tamper: func(order *shapes.Order, out []shapes.Fill) []shapes.Fill {
				return append(out, make([]shapes.Fill, order.Seq/3)...)
			}}
		}
		wantError(t, Verify(ctx, w.in, w.out, eager, inVersion(o, 1, nil)), ErrDiverged, "end at record 3", "reached 4")
		w.logged("not compared without Options.Convert")
		check(Verify(ctx, w.in, w.out, eager, Options{Logger: o.Logger}))
		w.logged("outputs after the last stored one", "outputs=1")

		// An abandoned state is no evidence.
		must(w.run(inVersion(o, 1, forget)))
		wantError(t, Verify(ctx, w.in, w.out, newMixer, inVersion(o, 2, unchanged)), ErrDiverged)
		w.finish(o)
		check(Verify(ctx, w.in, w.out, newMixer, inVersion(o, 2, unchanged)))
	})
}

func TestVerifyComparesSnapshotsWithoutTheFirstInputs(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, o Options) {
		for range 3 {
			w.add(0, 0, 0)
			w.advance(o, 0)
		}
		check(Verify(t.Context(), w.in, w.out, newMixer, inVersion(o, 1, unchanged)))
		wantError(t, Verify(t.Context(), w.in, w.out, newMixer, inVersion(o, 1, forget)), ErrDiverged, "before input 9")
	})
}

type (
	plainFill struct {
		TS  int64
		Qty int64
	}
	chargedFill struct {
		TS    int64
		Qty   int64
		Fee   int64
		Venue string `ledger:"venue,dict=u16"`
	}
)

// A mapping is a state that makes one output of each input, and remembers nothing.
type mapping[In, Out any] func(*In) Out

func (m mapping[In, Out]) Apply(in *In, out []Out) []Out { return append(out, m(in)) }
func (mapping[In, Out]) MarshalBinary() ([]byte, error)  { return nil, nil }
func (mapping[In, Out]) UnmarshalBinary([]byte) error    { return nil }

func TestAddedOutputFieldIsNoDivergence(t *testing.T) {
	w, ctx := newWorld(t, store.Config{}, store.Config{}), t.Context()
	o := Options{Logger: w.options().Logger}
	plain := must(store.Ensure[plainFill](ctx, w.db, "charges", store.Config{}))
	old := mapping[shapes.Order, plainFill](func(o *shapes.Order) plainFill { return plainFill{o.TS, int64(o.Qty)} })
	w.add(1, 2)
	check(Run(ctx, w.in, plain, old, o))
	change := schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.I64}, Default: -1},
		{Field: schema.Field{Name: "venue", Kind: schema.U16}}}}
	must(plain.Stream().Alter(ctx, stream.Change{Schema: &change}))
	w.add(3)
	check(Run(ctx, w.in, plain, old, o)) // the old program runs on after the change

	charged := must(store.Ensure[chargedFill](ctx, w.db, "charges", store.Config{}))
	charging := func(factor, fee int64) func() mapping[shapes.Order, chargedFill] {
		return func() mapping[shapes.Order, chargedFill] {
			return func(o *shapes.Order) chargedFill { return chargedFill{o.TS, factor * int64(o.Qty), fee, "XNAS"} }
		}
	}
	check(Verify(ctx, w.in, charged, charging(1, 7), o))
	w.logged("field=fee", "field=venue")
	wantError(t, Verify(ctx, w.in, charged, charging(2, 7), o), ErrDiverged, "qty")
	w.add(4)
	check(Run(ctx, w.in, charged, charging(1, 7)(), o))
	check(Verify(ctx, w.in, charged, charging(1, 7), o))
	wantError(t, Verify(ctx, w.in, charged, charging(1, 8), o), ErrDiverged, "record 3", "fee 7")
}

func TestDifference(t *testing.T) {
	type state struct {
		Self  *state
		List  []float64
		Sums  map[string]*big.Int
		Other any
		f     func()
	}
	build := func(sum int64, list ...float64) *state {
		s := &state{List: list, Sums: map[string]*big.Int{"a": big.NewInt(sum)}, f: func() {}}
		s.Self = s
		return s
	}
	for _, c := range []struct {
		a, b any
		want string
	}{
		{build(1), build(1, []float64{}...), "false"},
		{build(1, math.NaN()), build(1, math.NaN()), "false"},
		{build(1, 2), build(1, 3), "true state.List[0]"},
		{build(1), build(2), "true state.Sums[a]"},
		{map[string]int{"a": 0}, map[string]int{"b": 0}, "true state[a]"},
		{state{Other: 1}, state{Other: "1"}, "true state.Other"},
		{state{}, state{Self: new(state)}, "true state.Self"},
	} {
		place, different := difference(c.a, c.b)
		if got := fmt.Sprint(different, " ", place); !strings.HasPrefix(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
