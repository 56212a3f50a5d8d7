package query

import (
	"context"
	"maps"
	"math"
	"slices"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// orderPeriodsMax limits how many time ranges are scanned in parallel for orders that may be open. An order that opens
// in one range and closes in another looks open at first; a second pass over its records corrects that.
const orderPeriodsMax = 4

// divideTime splits the stream into time ranges with about equal numbers of records, and returns their start times.
func (r *orderRun) divideTime(ctx context.Context) ([]int64, error) {
	starts := []int64{math.MinInt64}
	if r.fills != nil || r.o.OnMissing != nil { // only a sequential scan can merge in fills or report dropped records
		return starts, nil
	}
	v := r.q.snapshots()[0]
	records := uint64(v.End() - v.Oldest())
	periods := min(uint64(r.q.workersNow()), orderPeriodsMax, records/uint64(r.q.share))
	for i := uint64(1); i < periods; i++ {
		from := v.Oldest() + stream.Seq(records/periods*i)
		for rows, err := range From(v).Where(Ge("seq", from)).Limit(1).storedRows(ctx, "ts") {
			if err != nil {
				return nil, err
			}
			starts = append(starts, rows.Bits(0)[0])
		}
	}
	slices.Sort(starts)
	return slices.Compact(starts), nil
}

// firstPasses runs the first pass for open orders on each time range in parallel, and returns one run per range.
func (r *orderRun) firstPasses(ctx context.Context, starts []int64,
	onEviction func(orders uint32) error) ([]*orderRun, error) {
	firsts := make([]*orderRun, len(starts))
	runs := []*orderRun{r}
	if len(starts) > 1 {
		runs = nil
		for range starts {
			runs = append(runs, r.detach(len(starts)))
		}
	}
	err := parallel.Each(ctx, len(starts), len(starts), func(_ parallel.Worker, i int) (err error) {
		firsts[i], err = runs[i].pass(ctx, func(f *orderRun) error {
			if len(starts) > 1 {
				f.own.q.Where(Between("ts", starts[i], endOfPeriod(starts, i))).Workers(1)
			}
			checkAt := min(f.softLimit()/candidateBytes, candidatesMost)
			replay := func(c *orders.Candidates) (*orders.Table, error) {
				second, err := f.prepared.replayCandidates(ctx, c)
				return second.table, err
			}
			f.table.EvictClosed(f.generation(), uint32(checkAt), nil, replay)
			f.table.DelayEvictions(onEviction)
			return nil
		})
		return err
	})
	r.isUnordered = slices.ContainsFunc(runs, func(run *orderRun) bool { return run.isUnordered })
	return firsts, err
}

func endOfPeriod(starts []int64, i int) int64 {
	if i+1 == len(starts) {
		return math.MaxInt64
	}
	return starts[i+1] - 1
}

// detach returns a copy of r that shares no mutable state with r, so that several time ranges can be scanned at once.
func (r *orderRun) detach(periods int) *orderRun {
	d := *r
	d.prepared, d.periods, d.Days = &d, int64(periods), maps.Clone(r.Days)
	d.witnesses = map[int64][]orders.Place{} // the second pass finds them again
	s := r.own.fork(&d)
	d.own = s
	s.detachScratch()
	s.names = slices.Clone(s.names)
	for i := range s.names {
		s.names[i].ids = make([]uint32, rowsWindow)
	}
	if s.states != nil {
		s.states = new(*s.states)
		s.states.status.scratch = nil
	}
	for i, texts := range s.texts {
		if texts != nil {
			s.texts[i] = &textColumn{field: texts.field, at: texts.at}
			s.texts[i].table = keytable.New(wordCount(texts.field.Kind), nil, r.mem)
		}
	}
	return &d
}
