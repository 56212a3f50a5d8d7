package report

import (
	"context"
	"errors"
	"slices"
)

// An Outlook says what the next drop will do to the state of one query.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
type Outlook struct {
	Query     string
	Refusal   error // nil if the state is carried forward
	StopsDrop bool  // with a refusal; otherwise the drop ends the state
}

// KeptQueries returns the outlook of each query that a source keeps, or would keep by default. Before the first drop
// it runs the latter. isKnown is false if the source cannot tell, as that of a client.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func KeptQueries(ctx context.Context, source Source) (all []Outlook, isKnown bool) {
	if _, ok := source.(stateSource); !ok {
		return nil, false
	}
	k, err := openKept(ctx, source)
	defer k.close()
	if err != nil || len(k.states[0]) == 0 {
		return nil, false
	}
	var defaults []Request
	if !k.states[0][0].IsOff && !k.hasGaps() {
		defaults = KeptByDefault(k.histories()[0])
	}
	for _, name := range []string{positionsQuery.Name, ordersQuery.Name, bookQuery.Name} {
		outlook := Outlook{Query: name}
		switch {
		case k.hasQuery(name):
		case slices.ContainsFunc(defaults, func(r Request) bool { return r.Name == name }):
			r := Request{name, Args{}}
			_, err := saveState(ctx, []Source{source}, r, Options{}, keptUse{isOff: true, isCarrying: true})
			if err != nil {
				outlook.Refusal = err
				outlook.StopsDrop = !errors.As(err, new(*ArgumentError)) || awaitsStatusWord(ctx, source, k.histories()[0], r)
			}
		default:
			continue
		}
		all = append(all, outlook)
	}
	return all, true
}
