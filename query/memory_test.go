package query

import (
	"errors"
	"testing"

	"example.com/ledger/stream"
)

func TestMemoryBudget(t *testing.T) {
	v, done := snapshot(t, allKinds, makeRows(allKinds, 0, 5000, "any", "jitter", 1),
		stream.Options{Capacity: 500}, false)
	defer done()
	for selected, q := range map[string]*Query{
		"sum(px)": From(v).By("h"), "distinct(h)": From(v), "twap(px)": From(v), "median(g + h)": From(v),
		"sum(q.px)": From(v).AsOf(Join{Name: "q", Right: From(v)}),
	} {
		shared := SharedBudget(4 << 20)
		q.share, q.workers = 1, 3
		_, err := runText(q.Within(NewBudget(shared, 64<<10)), selected, "", "")
		if !errors.Is(err, ErrMemory) || !errors.Is(err, ErrTooMany) || shared.Used() != 0 {
			t.Errorf("%s in 64 KiB: %v, with %d bytes left", selected, err, shared.Used())
		}
		request := NewBudget(shared, 4<<20)
		if _, err := runText(q.Within(request), selected, "", ""); err != nil || shared.Used() == 0 {
			t.Errorf("%s in 4 MiB: %v, with %d bytes for the result", selected, err, shared.Used())
		}
		request.Reset()
		if err := shared.Reserve(4 << 20); err != nil {
			t.Fatal(err)
		}
		if _, err := runText(q, selected, "", ""); !errors.Is(err, ErrMemoryBusy) {
			t.Errorf("%s beside another query: %v", selected, err)
		}
	}
}
