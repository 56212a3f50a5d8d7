package query

import (
	"context"
	"slices"

	"example.com/ledger/schema"
)

// This file decides where the search for an order of executions begins.

// query returns the records of the searched days for which p holds, whatever the caller's condition.
func (s *orderSearch) query(p Pred) *Query {
	return From(s.q.snapshots()...).Workers(s.q.workers).Within(s.q.budget).Where(And(s.days, p))
}

// namesakeDays is how many other days with the ID are searched on each side of the selected ones.
const namesakeDays = 4

// narrowDays limits the search for an ID that many days have used, if the condition selects some days. Only records
// of those are listed. The days around them show whether an order there has the ID under which it began or ended.
func (s *orderSearch) narrowDays(ctx context.Context, asked Pred) error {
	p, err := s.q.recordPlan()
	if err != nil {
		return err
	}
	day := s.roles.day.Name
	selected := p.where.on(append(s.q.columnsOf(s.roles.day), colSeq, colTime))
	if seqs, ok := selected.conjunct(colSeq); ok && len(seqs) == 1 && seqs[0].lo == 0 {
		selected = selected.without(colSeq) // a report always has such a range, and its days would cost a whole scan
	}
	if selected == always {
		return nil
	}
	r, err := s.query(selected.pred()).Run(ctx, Min(day), Max(day))
	if err != nil {
		return err
	}
	first, _ := r.At(0, 0).Int64()
	last, _ := r.At(0, 1).Int64()
	before, err := firstDays(ctx, s.query(And(asked, Lt(day, first))).Reverse(), day)
	if err != nil {
		return err
	}
	after, err := firstDays(ctx, s.query(And(asked, Gt(day, last))), day)
	var days Pred
	if len(before) > namesakeDays {
		days = Ge(day, slices.Min(before))
	}
	if len(after) > namesakeDays {
		days = And(days, Le(day, slices.Max(after)))
	}
	if err != nil {
		return err
	}
	stored, err := bindStored(s.q.s, days)
	if err != nil {
		return err
	}
	s.days = stored.pred()
	return nil
}

// firstDays returns the different days of the first records of q, until it has more than namesakeDays.
func firstDays(ctx context.Context, q *Query, field string) (days []int64, _ error) {
	for rows, err := range q.storedRows(ctx, field) {
		if err != nil {
			return nil, err
		}
		for _, day := range rows.Bits(0) {
			if !slices.Contains(days, day) {
				days = append(days, day)
			}
			if len(days) > namesakeDays {
				return days, nil
			}
		}
	}
	return days, nil
}

// withAmendedFills extends a condition to the fills that the amendments with the searched exec apply to. A bust need
// not name its order, and may come days later.
func (s *orderSearch) withAmendedFills(ctx context.Context, asked Pred) (Pred, error) {
	r := s.roles
	execs := map[sessionDay][]string{}
	a := &amender{q: s.query(s.holding([]schema.Member{r.exec}, []string{s.name}))}
	a.onMatched = func(_ Amendment, rec []byte, trade *tradeRecord) {
		if textOf(r.exec, rec) == s.name {
			at := sessionDay{numberOf(r.session, trade.rec), numberOf(r.day, trade.rec)}
			execs[at] = append(execs[at], textOf(r.exec, trade.rec))
		}
	}
	_, err := a.run(ctx, nil, nil)
	terms := []Pred{asked}
	var days []uint64
	for at, ids := range execs {
		terms = append(terms, And(In(r.exec.Name, ids...), s.within(at)))
		days = append(days, at.day)
	}
	if s.days.n != nil && len(days) > 0 {
		s.days = Or(s.days, In(r.day.Name, days...))
	}
	return Or(terms...), err
}

type sessionDay struct{ session, day uint64 }

func (s *orderSearch) within(at sessionDay) Pred {
	return And(Eq(s.roles.day.Name, at.day), Eq(s.roles.session.Name, at.session))
}
