package cluster

import (
	"errors"
	"testing"

	"example.com/ledger/cluster/internal/core"
)

// TestFlights: whoever proposed an entry hears what became of it, also if the log ends before its
// index under the next leader, or this node leads again and gives the index to another one.
func TestFlights(t *testing.T) {
	t.Parallel()
	fly := func(f *flights, term, index uint64) *request {
		r := &request{done: make(chan result, 1)}
		f.add(core.Position{Term: term, Index: index}, []*request{r})
		return r
	}
	type at = core.Position
	for _, c := range []struct {
		name    string
		then    func(f *flights)
		want    error // of an entry 12 of term 2
		waiting bool
	}{
		{name: "an entry before it", then: func(f *flights) { f.take(at{Term: 2, Index: 11}) }, waiting: true},
		{name: "another one has its index", then: func(f *flights) { f.take(at{Term: 3, Index: 12}) }, want: ErrNotLeader},
		{name: "another term begins before it", then: func(f *flights) { f.take(at{Term: 3, Index: 10}) }, want: ErrNotLeader},
		{name: "its index is proposed again", then: func(f *flights) { fly(f, 4, 12) }, want: ErrUnknown},
	} {
		t.Run(c.name, func(t *testing.T) {
			var f flights
			r := fly(&f, 2, 12)
			c.then(&f)
			select {
			case x := <-r.done:
				if c.waiting || !errors.Is(x.err, c.want) {
					t.Errorf("it hears %v", x.err)
				}
			default:
				if !c.waiting {
					t.Error("it waits for ever")
				}
			}
		})
	}
}
