package orders_test

import (
	"slices"
	"testing"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/shapes"
)

func TestDecisionsOfAnEngine(t *testing.T) {
	ask := func(kind shapes.Kind, qty int64) orders.Event { return orders.Event{Kind: kind, Px: 10, Qty: qty} }
	decide := func(kind shapes.Kind, qty int64) orders.Event {
		return orders.Event{IsFill: true, Kind: kind, Px: 10, Qty: qty}
	}
	atOnce := func(e orders.Event) orders.Event {
		e.TS = 1
		return e
	}
	entry, fill, reject := ask(shapes.Limit, 100), decide(shapes.Execute, 30), decide(shapes.Reject, 0)
	amend, cancel := ask(shapes.Replace, 60), ask(shapes.Cancel, 0)
	for name, c := range map[string]struct {
		events []orders.Event
		want   []string
	}{
		"cancelled":          {[]orders.Event{entry, fill, decide(shapes.Cancel, 70)}, []string{"1 cancelled 30 0"}},
		"expired":            {[]orders.Event{entry, decide(shapes.Expire, 0), cancel}, []string{"1 expired 0 0"}},
		"reduced":            {[]orders.Event{entry, decide(shapes.Reduce, 40)}, []string{"1 open 0 60"}},
		"replaced":           {[]orders.Event{entry, fill, decide(shapes.Replace, 5)}, []string{"1 partial 30 5"}},
		"acknowledged":       {[]orders.Event{entry, decide(shapes.New, 100)}, []string{"1 open 0 100"}},
		"post-only":          {[]orders.Event{ask(shapes.PostOnly, 100)}, []string{"1 open 0 100"}},
		"an unknown kind":    {[]orders.Event{entry, decide(0, 0)}, []string{"1 unknown 0 -1 unclear event"}},
		"rejected":           {[]orders.Event{entry, reject}, []string{"1 rejected 0 0"}},
		"immediate rejected": {[]orders.Event{ask(shapes.IOC, 5), reject}, []string{"1 rejected 0 0"}},
		"rest rejected":      {[]orders.Event{entry, fill, reject}, []string{"1 cancelled 30 0"}},
		"amendment rejected": {[]orders.Event{entry, amend, fill, reject}, []string{"1 partial 30 70"}},
		"cancel rejected":    {[]orders.Event{entry, cancel, reject}, []string{"1 open 0 100"}},
		"too late":           {[]orders.Event{entry, cancel, amend, reject}, []string{"1 cancelled 0 0"}},
		"both rejected":      {[]orders.Event{entry, amend, reject, reject}, []string{"1 rejected 0 0"}},
		"no such order":      {[]orders.Event{amend, reject}, []string{"1 rejected 0 0 start missing"}},
		"either rejected": {[]orders.Event{entry, atOnce(amend), atOnce(reject)},
			[]string{"1 unknown 0 -1 unclear event"}},
		"a fill at a replacement": {[]orders.Event{entry, atOnce(amend), atOnce(fill)},
			[]string{"1 unknown 30 -1 fill or replacement first"}},
		"and a later replacement": {[]orders.Event{entry, atOnce(ask(shapes.Replace, 30)), atOnce(fill), amend},
			[]string{"1 partial 30 60"}},
		"duplicate rejected": {[]orders.Event{entry, ask(shapes.Limit, 5), reject, fill},
			[]string{"1 partial 30 70", "1 rejected 0 0"}},
		"duplicate accepted": {[]orders.Event{entry, ask(shapes.Limit, 5)},
			[]string{"1 unknown 0 -1 unclear event", "1 open 0 5"}},
	} {
		d := newDesk(t, orders.Rules{HasKinds: true, FillsApart: true, HasDecisions: true})
		for _, e := range c.events {
			if err := d.send(1, e); err != nil {
				t.Fatal(err)
			}
		}
		if got := d.rows(false); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
