package query

import (
	"context"
	"errors"
	"slices"
)

// Each round of the search for an order finds one more replacement if all its IDs change, and groups all records again.
// An order that was replaced thousands of times would take quadratic time. So once the rounds have cost as much as
// reading the whole day of the order's session, the search does that, and follows the IDs in memory. It only learns
// which IDs to ask for: orders.Table still decides which records belong to the order.

const (
	// plainRounds is how many rounds pass before the day's records are even counted.
	plainRounds = 8
	// scannedPerRead is about how many records a round scans in the time that it takes to read one.
	scannedPerRead = 128
)

// A lookahead decides when the search for an order reads a whole day.
type lookahead struct {
	rounds int
	cost   int64                // of the rounds since a day was read, in records
	sizes  map[sessionDay]int64 // in records
}

// extend returns the names that the next round is to ask for. fresh has the new ones of this round, some of them from
// the day at.
func (a *lookahead) extend(ctx context.Context, s *orderSearch, at sessionDay, fresh []orderName) ([]orderName, error) {
	a.rounds++
	if a.rounds <= plainRounds {
		return fresh, nil
	}
	size, err := a.sizeOf(ctx, s, at)
	if err != nil {
		return nil, err
	}
	a.cost += int64(len(s.records)) + size/scannedPerRead
	if a.cost < size {
		return fresh, nil
	}
	a.cost = 0
	links, err := s.readLinks(ctx, at)
	if errors.Is(err, ErrMemory) || errors.Is(err, ErrMemoryBusy) { // the rounds are slower, but need less
		return fresh, nil
	}
	for i := 0; i < len(fresh); i++ {
		for _, name := range links[fresh[i]] {
			if !s.searched[name] {
				s.searched[name], fresh = true, append(fresh, name)
			}
		}
	}
	return fresh, err
}

func (a *lookahead) sizeOf(ctx context.Context, s *orderSearch, at sessionDay) (int64, error) {
	if size, known := a.sizes[at]; known {
		return size, nil
	}
	r, err := s.query(s.within(at)).Run(ctx, Count())
	if err != nil {
		return 0, err
	}
	if a.sizes == nil {
		a.sizes = map[sessionDay]int64{}
	}
	a.sizes[at], _ = r.At(0, 0).Int64()
	return a.sizes[at], nil
}

// readLinks returns for each name those that share a record of a day with it.
func (s *orderSearch) readLinks(ctx context.Context, at sessionDay) (map[orderName][]orderName, error) {
	links := map[orderName][]orderName{}
	var held int64
	defer func() { s.q.budget.Release(held) }()
	var rec []byte
	for rows, err := range s.query(s.within(at)).storedRows(ctx, "ts") {
		if err != nil {
			return nil, err
		}
		size := int64(rows.Len()) * 2 * amendedBytes
		if err := s.q.budget.Reserve(size); err != nil {
			return nil, err
		}
		held += size
		for i := range rows.Len() {
			if rec, err = rows.Record(rec[:0], i); err != nil {
				return nil, err
			}
			if s.roles.amends(rec) { // it joins no orders
				continue
			}
			names := s.roles.orderNames(rec)
			for _, name := range names {
				links[name] = append(links[name], names...)
			}
		}
	}
	return links, nil
}

// orderNames returns the names in a record's prior, order and client, as far as they are set.
func (r *executionRoles) orderNames(rec []byte) []orderName {
	prior, order, client := r.orderIDs(rec)
	names := []orderName{{prior, true}, {order, false}, {client, true}}
	return slices.DeleteFunc(names, func(n orderName) bool { return n.id == "" })
}
