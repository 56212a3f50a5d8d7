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
	Query     string `json:"query"`
	Refusal   string `json:"refusal,omitempty"`    // "" if the state is carried forward
	StopsDrop bool   `json:"stops_drop,omitempty"` // with a refusal; otherwise the drop ends the state
}

// An outlookSource is the Source of a client, which asks its server.
type outlookSource interface {
	KeptQueries(ctx context.Context) ([]Outlook, error)
}

// KeptQueries returns the outlook of each query that a source keeps, or would keep by default. Before the first drop
// it runs the latter. isKnown is false if the source cannot tell, or the caller may not change the stream.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func KeptQueries(ctx context.Context, source Source) (all []Outlook, isKnown bool) {
	if remote, ok := source.(outlookSource); ok {
		all, err := remote.KeptQueries(ctx)
		return all, err == nil
	}
	keeper, ok := source.(keepingSource)
	if !ok {
		return nil, false
	}
	_, unable := keeper.KeepingPlace(ctx) // a server's limits do not apply to the queries below, so they need its admin
	if unable != nil && !errors.Is(unable, errors.ErrUnsupported) {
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
		isDefault := slices.ContainsFunc(defaults, func(r Request) bool { return r.Name == name })
		switch {
		case k.hasQuery(name):
		case isDefault && unable != nil:
			outlook.Refusal = unable.Error()
		case isDefault:
			r := Request{name, Args{}}
			_, err := saveState(ctx, []Source{source}, r, Options{}, keptUse{isOff: true, isCarrying: true})
			if err != nil {
				outlook.Refusal = err.Error()
				outlook.StopsDrop = !errors.As(err, new(*ArgumentError)) || awaitsStatusWord(ctx, source, k.histories()[0], r)
			}
		default:
			continue
		}
		all = append(all, outlook)
	}
	return all, true
}
