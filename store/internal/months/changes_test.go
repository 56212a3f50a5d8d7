package months

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func adding(name string, kind schema.Kind, value int64) stream.Change {
	added := schema.NewField{Field: schema.Field{Name: name, Kind: kind}, Default: value}
	return stream.Change{Schema: &schema.Change{Add: []schema.NewField{added}}}
}

func renaming(from, to string) stream.Change {
	return stream.Change{Schema: &schema.Change{Rename: []schema.Rename{{From: from, To: to}}}}
}

func withStatuses(words map[string]string) stream.Change {
	return stream.Change{Meanings: &schema.Meanings{Values: map[string]map[string]string{"status": words}}}
}

// alter adds the values of a change to those that the stream states.
func (s *site) alter(name string, c stream.Change) error {
	if c.Meanings != nil {
		merged := s.stream(name).Versions().Meanings().Clone()
		maps.Copy(merged.Values, c.Meanings.Values)
		c.Meanings = merged
	}
	_, err := s.stream(name).Alter(s.t.Context(), c)
	return err
}

// A changedStream is a stream that has two sealed segments when it is changed.
type changedStream struct {
	name      string
	fill      func(*site)
	questions []question
}

var changedFills = changedStream{"fills", func(s *site) {
	must(store.Ensure[fill](s.t.Context(), s.db, "fills", store.Config{Capacity: capacity}))
	appendTo(s, "fills", []fill{{on(12), "alice", "ACME", shapes.Buy, 10, 100, 5},
		{on(12), "bob", "BOLT", shapes.Sell, 11, 7, 1}})
	must(s.stream("fills").Seal(s.t.Context()))
	appendTo(s, "fills", []fill{{on(13), "alice", "ACME", shapes.Sell, 12, 30, 1}})
	s.ask(positions(report.Args{"fees": "fee", "keep": "true"}))
}, []question{positions(nil), positions(report.Args{"method": "average"}), positions(report.Args{"fees": "fee"})}}

var changedReports = changedStream{"reports", func(s *site) {
	of := func(at time.Time, id, status string, total, last int64) execReport {
		return execReport{at, id, "alice", "ACME", true, status, 1000, 100, total, 1000 * min(last, 1), last}
	}
	(&broker{}).create(s, store.Config{Capacity: capacity})
	appendTo(s, "reports", []execReport{of(on(12), "A", "FILLED", 100, 100), of(on(12), "B", "NEW", 0, 0),
		of(on(12), "B", "PARTIALLY_FILLED", 60, 60), of(on(12), "C", "WEIRD", 0, 0), of(on(12), "D", "NEW", 0, 0)})
	must(s.stream("reports").Seal(s.t.Context()))
	appendTo(s, "reports", []execReport{of(on(13), "B", "PARTIALLY_FILLED", 60, 60),
		of(on(13), "B", "PARTIALLY_FILLED", 70, 10)})
}, []question{{"reports", "positions", nil}, {"reports", "orders", report.Args{"open": "true"}}}}

// afterDrop returns a site that has dropped the first segment, if it drops any.
func (c changedStream) afterDrop(t *testing.T, drops bool) *site {
	s := newSite(t, drops)
	c.fill(s)
	must(s.stream(c.name).Seal(t.Context()))
	if drops && s.retain(c.name, retention.Policy{BeforeTime: new(on(13).UnixNano())}) != 1 {
		t.Fatal("the first segment was not dropped")
	}
	return s
}

func TestHarmlessChangesKeepTheRows(t *testing.T) {
	ofBoth := []stream.Change{adding("venue", schema.U16, 0), adding("trade", schema.U64, 0),
		adding("flags", schema.U32, 0), adding("exec_id", schema.U64, 0), adding("tif", schema.U8, 0),
		renaming("account", "acct"), renaming("sym", "symbol")}
	weirdAs := func(word string) stream.Change {
		return withStatuses(map[string]string{"NEW": "open", "PARTIALLY_FILLED": "open", "FILLED": "filled", "WEIRD": word})
	}
	for c, changes := range map[*changedStream][]stream.Change{
		&changedFills: {adding("order_id", schema.U64, 0), renaming("px", "price"), renaming("qty", "quantity"),
			renaming("side", "direction")},
		&changedReports: {weirdAs("open"), weirdAs("cancelled"), renaming("last_qty", "last_shares"),
			renaming("order_id", "oid"), renaming("status", "order_status"),
			adding("client_order_id", schema.U64, 0)},
	} {
		for i, change := range slices.Concat(ofBoth, changes) {
			whole, pruned := c.afterDrop(t, false), c.afterDrop(t, true)
			for _, s := range []*site{whole, pruned} {
				s.check(s.alter(c.name, change))
				s.open(s.dir)
			}
			for drops := range 2 {
				for _, q := range c.questions {
					if got, want := rowsOf(pruned.ask(q)), rowsOf(whole.ask(q)); !slices.Equal(got, want) || want == nil {
						t.Errorf("change %d, %d further drops, %v: got %q, want %q", i, drops, q, got, want)
					}
				}
				pruned.retain(c.name, retention.Policy{MaxBytes: 1})
			}
		}
	}
}

func TestChangesOfDroppedRecordsAreRefused(t *testing.T) {
	retiring := func(name string) stream.Change { return stream.Change{Schema: &schema.Change{Retire: []string{name}}} }
	for c, changes := range map[*changedStream][]stream.Change{
		&changedFills: {adding("flags", schema.U32, shapes.FlagBust), adding("trade", schema.U64, 7),
			renaming("fee", "trade"), retiring("fee"), retiring("sym"), adding("status", schema.U8, 0)},
		&changedReports: {withStatuses(map[string]string{"NEW": "open", "FILLED": "open"})},
	} {
		s := c.afterDrop(t, true)
		for i, change := range changes {
			if err := s.alter(c.name, change); !errors.Is(err, stream.ErrOption) {
				t.Errorf("%s, change %d: %v", c.name, i, err)
			}
		}
	}
}
