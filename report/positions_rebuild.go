package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"reflect"
	"slices"

	"example.com/ledger/query"
)

// An opening has only the open lots, so a change of an earlier fill needs the history. A position is computed again
// from a statement of the chain only on proof: with the records that the opening had, that statement must give exactly
// the opening's lots. So neither a custodian's lots nor an edit for a split can be lost.

type positionKey struct{ account, instrument uint64 }

func keyOf(p query.Position) positionKey { return positionKey{p.Account, p.Instrument} }

func byKey(list []query.Position) map[positionKey]query.Position {
	all := make(map[positionKey]query.Position, len(list))
	for _, p := range list {
		all[keyOf(p)] = p
	}
	return all
}

// amountOf returns 0 for a value of a position that does not exist.
func amountOf(v query.Value) *big.Rat {
	if v.IsNull() {
		return new(big.Rat)
	}
	return v.Rat()
}

// holdSame reports whether two positions have the same open lots.
func holdSame(a, b query.Position) bool {
	if amountOf(a.Quantity).Sign() == 0 && amountOf(b.Quantity).Sign() == 0 {
		return true
	}
	open := func(p query.Position) []any {
		fees := cmp.Or(p.Fees, &query.Fees{})
		return []any{p.Quantity, p.Cost, p.Lots, fees.Open, fees.Lots}
	}
	return reflect.DeepEqual(open(a), open(b))
}

// differences returns the positions in which two lists differ. One that a list lacks is the zero value there.
func differences(a, b []query.Position, same func(a, b query.Position) bool) map[positionKey]query.Position {
	inA, inB := byKey(a), byKey(b)
	return byKey(slices.DeleteFunc(slices.Concat(a, b), func(p query.Position) bool {
		return same(inA[keyOf(p)], inB[keyOf(p)])
	}))
}

func identical(a, b query.Position) bool { return reflect.DeepEqual(a, b) }

func comparePositions(a, b query.Position) int { return compareKeys(keyOf(a), keyOf(b)) }

func compareKeys(a, b positionKey) int {
	return cmp.Or(cmp.Compare(a.account, b.account), cmp.Compare(a.instrument, b.instrument))
}

// take replaces the positions of s by those of other, except for some.
func (s *stages) take(other stages, except map[positionKey]query.Position) {
	stays := func(p query.Position) bool {
		_, found := except[keyOf(p)]
		return found
	}
	merge := func(own, others []query.Position) []query.Position {
		own = slices.DeleteFunc(slices.Clone(own), func(p query.Position) bool { return !stays(p) })
		own = append(own, slices.DeleteFunc(others, stays)...)
		slices.SortFunc(own, comparePositions)
		return own
	}
	*s = stages{merge(s.opened, other.opened), merge(s.revised, other.revised), merge(s.start, other.start),
		merge(s.end, other.end)}
}

// A replay is a roll from a statement of the chain.
type replay struct {
	stages
	unproven map[positionKey]query.Position // the statement does not give the opening's lots
	changed  map[positionKey]query.Position // the opening no longer holds
}

func (r *positionsRun) replay(ctx context.Context, base, o opening, held []query.Position) (p replay, _ error) {
	if err := r.checkPrecedes(ctx, base); err != nil {
		return p, err
	}
	then, err := r.advance(ctx, base, r.before(o.cut), pass{pins: o.Ends})
	if err != nil {
		return p, err
	}
	r.amendments.Reset()
	if p.stages, err = r.stagesFrom(ctx, base, o.cut, pass{notes: true}); err != nil {
		return p, err
	}
	p.unproven, p.changed = differences(then, held, holdSame), differences(then, p.revised, identical)
	if o.calendar != r.calendar { // fills that move into the period leave the days that were reported
		p.opened = then
		return p, nil
	}
	p.opened, err = r.advance(ctx, base, query.And(r.before(o.cut), r.earlier()), pass{pins: o.Ends})
	return p, err
}

// replayChain replaces the positions of s that a statement of the chain proves. It returns the replays that worked.
func (r *positionsRun) replayChain(ctx context.Context, o opening, s *stages) (all []replay, _ error) {
	held := s.opened
	for _, base := range slices.Backward(r.chain) {
		if reflect.DeepEqual(base.boundary, o.boundary) {
			continue
		}
		p, err := r.replay(ctx, base, o, held)
		lacksRecords := errors.Is(err, query.ErrIncomplete) && !errors.Is(err, query.ErrOvertaken)
		if isOutdated(err) || lacksRecords {
			continue
		}
		if err != nil {
			return nil, err
		}
		s.take(p.stages, p.unproven)
		all = append(all, p)
	}
	return all, nil
}

// rebuild is the roll of an opening that is out of date, as cause says. held has its positions.
func (r *positionsRun) rebuild(ctx context.Context, o opening, held []query.Position, cause error) (stages, error) {
	asItIs := o
	asItIs.Ends = nil
	s, err := r.stagesFrom(ctx, asItIs, o.cut, pass{})
	if err != nil {
		return s, err
	}
	s.opened = held
	replays, err := r.replayChain(ctx, o, &s)
	if err != nil {
		return s, err
	}
	if len(replays) == 0 {
		return s, fmt.Errorf("%w, and the earlier positions cannot be computed from the stream", cause)
	}
	for key, position := range replays[0].changed {
		proves := func(p replay) bool {
			_, unproven := p.unproven[key]
			return !unproven
		}
		if !slices.ContainsFunc(replays, proves) {
			return s, fmt.Errorf("%w, and the lots of %s do not follow from the stream", cause, r.nameOf(position))
		}
	}
	return s, nil
}

// restoreOrder makes the fills on both sides of an opening's cut count in the order of a single run.
func (r *positionsRun) restoreOrder(ctx context.Context, o opening, s stages) (stages, error) {
	mixed, err := r.interleaves(ctx, o.cut)
	if err != nil || len(mixed) == 0 {
		return s, err
	}
	replays, err := r.replayChain(ctx, o, &s)
	for _, p := range s.end {
		proves := func(replayed replay) bool {
			_, isUnproven := replayed.unproven[keyOf(p)]
			return !isUnproven
		}
		if mixed[p.Instrument] && !slices.ContainsFunc(replays, proves) {
			r.withhold(positionDoubt{Account: p.Account, Symbol: p.Instrument, Cells: moneyCells, IsLasting: true,
				IfClosed: true, Reason: "fills of the period may precede some of --opening; use an earlier one"})
		}
	}
	return s, err
}

func (r *positionsRun) nameOf(p query.Position) string {
	account, ok := r.names.makerOnly(p.Account)
	if !ok {
		account, _ = r.names.Text(r.names.taker, p.Account)
	}
	return fmt.Sprintf("%q in %q", cmp.Or(account, fmt.Sprint(p.Account)), r.names.symbol(p))
}
