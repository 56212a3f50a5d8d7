package query

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/stream"
)

// A period may begin between the two reports of a trade. The earlier period has counted the first report, so the search
// for pairs also reads the records before the period that may have their second report in it.

// A periodStart has the lower bounds of a query's condition.
type periodStart struct {
	ts  int64
	seq stream.Seq
}

func (p periodStart) includes(ts int64, seq stream.Seq) bool { return ts >= p.ts && seq >= p.seq }

// picksRecords reports whether a condition lists sequence numbers or times, which are then no period.
func (t *tree) picksRecords() bool {
	return slices.ContainsFunc([]int{colSeq, colTime}, func(col int) bool {
		allowed, isBounded := t.conjunct(col)
		return isBounded && !slices.ContainsFunc(allowed, func(r span) bool { return r.lo < r.hi })
	})
}

// beforePeriod returns the condition for the records that q would select if its period began some seconds earlier.
// ok is false if q has no such start, or selects nothing.
func (q *Query) beforePeriod(ctx context.Context, seconds int64) (start periodStart, earlier Pred, ok bool, _ error) {
	p, err := q.recordPlan()
	if err != nil {
		return start, earlier, false, err
	}
	where := &Filter{s: q.s, t: p.where}
	from, _ := p.seqs()
	start = periodStart{ts: where.FirstTime(), seq: stream.Seq(from)}
	cut := where.CutStart(nil, "ts", "seq")
	if !cut.HasStart || p.where.picksRecords() {
		return start, earlier, false, nil
	}
	result, err := q.Run(ctx, Min("ts"))
	if err != nil || result.Len() == 0 {
		return start, earlier, false, err
	}
	first, ok := result.At(0, 0).Int64()
	reach := seconds * q.s.Unit().PerSecond()
	return start, And(cut.Widened, cut.Earlier, Ge("ts", max(first, math.MinInt64+reach)-reach)), ok, nil
}

// withEarlier returns a query of the amended records that q or another condition selects, or q if that selects none.
func (q *Query) withEarlier(ctx context.Context, earlier Pred, mode AmendmentMode) (*Query, error) {
	wide := *q
	wide.pred, wide.edits, wide.watched, wide.env.Unselected, wide.env.reports = earlier, nil, nil, nil, nil
	if hasAny, err := wide.selectsAny(ctx); !hasAny {
		return q, err
	}
	wide.pred = Or(q.pred, earlier)
	return wide.amended(ctx, &AmendmentOptions{Mode: mode}, memberNames(q.s), nil)
}

// selectsAny reports whether q selects a stored record. Limit would keep the search on one thread.
func (q *Query) selectsAny(ctx context.Context) (bool, error) {
	for _, err := range q.storedRows(ctx, "seq") {
		return err == nil, err
	}
	return false, nil
}

// lookBack adds the records before the period whose trade may have a record in it.
func (s *pairSearch) lookBack(ctx context.Context, mode AmendmentMode) error {
	start, earlier, ok, err := s.q.beforePeriod(ctx, twoAccountsApartMax)
	if !ok {
		return err
	}
	ofTrades, err := s.ofSelectedTrades(ctx)
	if err != nil {
		return err
	}
	s.start = start
	s.q, err = s.q.withEarlier(ctx, And(earlier, ofTrades), mode)
	return err
}

// ofSelectedTrades returns a condition that holds for each record with the ID of a selected trade. The bounds of the
// segments, or the index, usually decide it.
func (s *pairSearch) ofSelectedTrades(ctx context.Context) (Pred, error) {
	trade := s.q.role(roles.Trade)
	if !trade.Kind.IsID() {
		result, err := s.q.Run(ctx, Min(trade.Name), Max(trade.Name))
		if err != nil {
			return Pred{}, err
		}
		return Between(trade.Name, result.At(0, 0).String(), result.At(0, 1).String()), nil
	}
	const listedMax = 4096 // for more, a scan of the earlier hours costs no more than the index
	var ids []string
	for rows, err := range s.q.Rows(ctx, trade.Name) {
		if err != nil || len(ids)+rows.n > listedMax {
			return And(), err
		}
		for i := range rows.n {
			ids = append(ids, string(rows.AppendID(nil, i, 0)))
		}
	}
	return In(trade.Name, ids...), nil
}
