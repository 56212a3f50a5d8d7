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
	Query   string `json:"query"`
	Refusal string `json:"refusal,omitempty"` // why the drop waits; "" if the state is carried forward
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
	defaults, err := k.defaults(ctx, source)
	if err != nil {
		return []Outlook{{Query: ordersQuery.Name, Refusal: err.Error()}}, errors.Is(err, errRequests)
	}
	for _, name := range []string{positionsQuery.Name, ordersQuery.Name, bookQuery.Name} {
		first := slices.IndexFunc(defaults, func(d keptDefault) bool { return d.Name == name && !d.isOptional })
		refusal := unable
		switch {
		case first < 0 && !k.hasQuery(name):
			continue
		case first >= 0 && unable == nil:
			refusal = tryQuery(ctx, source, defaults[first].Request)
		}
		outlook := Outlook{Query: name}
		if refusal != nil {
			outlook.Refusal = refusal.Error()
		}
		all = append(all, outlook)
	}
	return all, true
}
