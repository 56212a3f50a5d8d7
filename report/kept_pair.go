package report

import (
	"context"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/statefile"
)

// A live view and a replay know which stream has the fills of a stream of requests. They tell retention with a query
// of orders that has the argument pair, which a server takes like any other query.

// pairParam makes a query of orders only name its two streams in their kept state. It reads no record, and has no rows.
var pairParam = Param{Name: "pair", Type: Bool}

// PairRequest returns the query that makes two streams keep their open orders together. Its stream of fills is the
// argument fills.
func (keptAPI) PairRequest() Request {
	return Request{Name: ordersQuery.Name, Args: Args{pairParam.Name: "true"}}
}

// AreRequestsAndFills reports whether a query of orders could take two streams.
func (keptAPI) AreRequestsAndFills(requests, fills roles.Resolver) bool {
	asked, answered := roles.Read(requests), roles.Read(fills)
	namesOrders := answered.NamingFields() != nil || answered.Has(roles.Order)
	return !asked.IsTable && asked.Has(roles.Order) && hasAmounts(answered) && namesOrders
}

// pair adds an empty checkpoint of the orders, unless the streams have one, or can no longer begin one.
func (k *keeping) pair(ctx context.Context, streams *keptStreams) error {
	wanted := streams.wanted(ordersQuery.Name, nil)
	isOff := slices.ContainsFunc(slices.Concat(streams.states...), func(f statefile.File) bool { return f.IsOff })
	if isOff || streams.hasCheckpoint(wanted.IsOfSameQuery) || slices.ContainsFunc(streams.views, (*View).hasDeleted) {
		return nil
	}
	if err := k.findPlaces(ctx); err != nil {
		return err
	}
	first, err := k.includeExpired(ctx, streams, wanted)
	if err != nil {
		return err
	}
	k.added.Put(first)
	return k.store(ctx, streams)
}
