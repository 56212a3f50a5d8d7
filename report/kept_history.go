package report

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/query"
)

// A total of stored fills may depend on dropped records too: a stored report may repeat a dropped one, and a dropped
// bust may concern a stored fill. The checkpoint of the positions has all such records, so every query and scan that
// takes the net fills gets them from there.

// ContinueFills lets the searches of s, which reads v, see the dropped records that the kept state has. Call the result
// after those searches, and before closing v. memory may be nil.
func (keptAPI) ContinueFills(ctx context.Context, source Source, v *View, s *fills.Stream,
	memory *query.Budget) (done func(), _ error) {
	done = func() {}
	comparesTotals := s.ComparesTotals()
	if !comparesTotals && !s.Amends(s.Mode) {
		return done, nil
	}
	if !v.hasGaps() && !v.mayHaveExpired() {
		return done, nil
	}
	k := new(keptStreams)
	err := k.read(ctx, source, v)
	defer k.closeStates()
	if err != nil || !k.hasQuery(positionsQuery.Name) {
		return done, err
	}
	if memory == nil {
		memory = query.NewBudget(nil, math.MaxInt64)
	}
	if comparesTotals {
		k.showExpired(0)
	}
	c, _, unfit := k.newest(k.wanted(positionsQuery.Name, nil))
	if errors.Is(unfit, errAhead) {
		return done, fmt.Errorf("%w: %w", query.ErrIncomplete, query.ErrOvertaken)
	}
	if !c.HasOpening() {
		return done, nil
	}
	basis, err := basisIn(c, memory)
	if err != nil {
		return done, err
	}
	if comparesTotals && basis.Orders != nil {
		saved, err := queries.Kept().OpenOrders(basis.Orders, tablesOf(c), memory)
		if err == nil {
			s.Orders, err = s.Query().History(ctx, saved, nil)
		}
		if err != nil && !errors.Is(err, query.ErrCheckpoint) { // as for a query with other meanings
			return done, err
		}
	}
	if s.Orders != nil {
		done = s.Orders.Close
	}
	return done, v.showLater(basis.Later, s.Form != roles.Reports, false)
}

// basisIn returns the basis of a checkpoint of positions.
func basisIn(c statefile.Checkpoint, memory *query.Budget) (positionsBasis, error) {
	step := memory.Step()
	defer step.Reset()
	var saved struct {
		Basis positionsBasis `json:"basis"`
	}
	text, err := openingIn(c, step)
	if err == nil {
		err = json.Unmarshal(text, &saved)
	}
	return saved.Basis, err
}

// continueFills lets a query that adds up trades see the dropped records that the kept state has, so that it recognizes
// their repeats and amendments.
func (x *execution) continueFills(ctx context.Context) error {
	if !x.addsUpTrades {
		return nil
	}
	done, err := keptAPI{}.ContinueFills(ctx, x.source, x.view, x.own, x.memory)
	x.cleanup = append(x.cleanup, done)
	return err
}
