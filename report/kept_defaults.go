package report

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A drop ends no answer, so the first drop begins a checkpoint of each query that the stream can answer. If such a
// query fails, as for an open question, the drop waits:
//
//	the stream has                     it keeps
//	executions or reports              positions and open orders
//	states of orders                   open orders; positions too if each record passes for a fill
//	events                             positions; open orders too if some event enters an order
//	fills                              positions
//	requests                           nothing by itself: the drop waits for a query with the argument keep
//	a table, quotes or public data     nothing

// KeepsState reports whether the first drop of a stream may have to begin a state. It reads no record.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func KeepsState(h *schema.History) bool {
	g := roles.Read(roles.Resolve(h, h.Newest().Schema, nil, nil))
	switch {
	case g.IsTable, g.Form == roles.Quotes:
		return false
	case g.Form == roles.Executions:
		return true
	case g.HasShape(g.Field(roles.Side)) && len(accountCandidates(g)) == 0:
		return false
	case g.Form == roles.Requests:
		return mayHave(g, roles.Order)
	}
	return hasAmounts(g) || (g.HasStates() && mayHave(g, roles.Order))
}

// mayHave reports whether one field has a role, or several compete for it.
func mayHave(g roles.Reading, role string) bool { return g.Has(role) || g.Check(role) != nil }

func hasAmounts(g roles.Reading) bool { return mayHave(g, roles.Price) && mayHave(g, roles.Quantity) }

func accountCandidates(g roles.Reading) []string {
	parties := g.Parties()
	return slices.DeleteFunc([]string{g.Field(roles.Account), parties.First, parties.Second}, func(field string) bool {
		_, exists := g.Schema.Member(field)
		return !exists
	})
}

// A keptDefault is a query that the first drop begins.
type keptDefault struct {
	Request
	isOptional bool // the stream is not meant for the query if it refuses it, so the drop does not wait
}

var errRequests = invalid("the stream has requests, whose open orders need the stream of their fills; name that " +
	"once: ledgerctl orders DIR FILLS --open --keep; if its fills will be in the same stream, run " +
	"ledgerctl alter DIR --holds events")

// A firstDrop chooses the queries that a stream keeps by default.
type firstDrop struct {
	*fills.Stream
	source Source
	kept   *keptStreams
}

func (k *keptStreams) firstDrop(ctx context.Context, source Source) firstDrop {
	v, h := k.views[0], k.histories()[0]
	r := roles.Resolve(h, h.Newest().Schema, fills.LoadLazily(ctx, source.Dictionary), nil)
	begin := func() *query.Query { return query.From(v.Snapshots...) }
	return firstDrop{fills.Open(v.Snapshots, r, fills.Request{Begin: begin}), source, k}
}

// defaults returns the queries that the first drop must begin, beside those that the stream of k keeps already. The
// error is errRequests if the stream has requests, and keeps none of their orders.
func (k *keptStreams) defaults(ctx context.Context, source Source) ([]keptDefault, error) {
	isOff := slices.ContainsFunc(k.states[0], func(f statefile.File) bool { return f.IsOff })
	if isOff || k.views[0].hasDeleted() || !KeepsState(k.histories()[0]) {
		return nil, nil
	}
	all, err := k.firstDrop(ctx, source).queries(ctx)
	return slices.DeleteFunc(all, func(q keptDefault) bool {
		return k.hasAdopted(q.Name) || k.hasCheckpoint(k.wanted(q.Name, q.Args).IsOfSameQuery)
	}), err
}

func (d firstDrop) queries(ctx context.Context) ([]keptDefault, error) {
	if isPublic, err := d.isPublicData(ctx); isPublic || err != nil {
		return nil, err
	}
	isDeclared := d.kept.hasQuery(ordersQuery.Name) || d.kept.hasQuery(bookQuery.Name) // by the argument keep
	switch holdsRequests, err := d.holdsRequests(ctx); {
	case err != nil, holdsRequests && isDeclared:
		return nil, err
	case holdsRequests:
		return nil, errRequests
	}
	all, err := d.ofPositions(ctx)
	if err != nil {
		return nil, err
	}
	keepsOrders := d.Form == roles.Executions || (d.HasStates() && mayHave(d.Reading, roles.Order))
	if d.Form == roles.Events && d.Has(roles.Order) && !isDeclared {
		keepsOrders, err = d.ExistsAnywhere(ctx, d.entersOrder())
	}
	if keepsOrders {
		all = append(all, keptDefault{Name: ordersQuery.Name, Args: Args{}})
	}
	return all, err
}

// holdsRequests reports whether the stream's fills are in another stream. Undeclared events without any trade are such.
func (d firstDrop) holdsRequests(ctx context.Context) (bool, error) {
	if d.Form == roles.Requests || !d.MayHoldRequests() {
		return d.Form == roles.Requests, nil
	}
	hasTrade, errTrade := d.ExistsAnywhere(ctx, d.HasFillKind())
	hasEntry, errEntry := d.ExistsAnywhere(ctx, d.entersOrder())
	return hasEntry && !hasTrade, errors.Join(errTrade, errEntry)
}

func (d firstDrop) entersOrder() query.Pred {
	return fills.HasCode(d.Resolver, roles.Kind, shapes.Limit, shapes.PostOnly, shapes.New, shapes.Market, shapes.IOC,
		shapes.FOK)
}

// isPublicData reports whether an import has filled one of Ledger's shapes, and no record names an account.
func (d firstDrop) isPublicData(ctx context.Context) (bool, error) {
	imported, canTell := d.source.(importedSource)
	if d.Form == roles.Executions || !d.HasShape(d.Field(roles.Side)) || !canTell || !imported.HasImports(ctx) {
		return false, nil
	}
	var named []query.Pred
	for _, field := range accountCandidates(d.Reading) {
		named = append(named, query.Ne(field, 0))
	}
	hasAccount, err := d.ExistsAnywhere(ctx, query.Or(named...))
	return !hasAccount, err
}

// ofPositions returns the queries of positions: by both methods, without fees and with those of each field.
func (d firstDrop) ofPositions(ctx context.Context) (all []keptDefault, _ error) {
	if !hasAmounts(d.Reading) {
		return nil, nil
	}
	hasNoParty := d.IsOneAccount() && len(d.Spare()) == 0
	mayBeTape := hasNoParty && !mayHave(d.Reading, roles.Side) // unless its quantities have signs
	mayBeOrders := d.Form == roles.States && (d.IsDeclared || mayHave(d.Reading, roles.Order))
	if mayBeTape || mayBeOrders {
		err := tryQuery(ctx, d.source, Request{Name: positionsQuery.Name})
		if errors.As(err, new(*ArgumentError)) {
			return nil, nil
		}
	}
	sums, err := d.feeSums(ctx)
	for _, fees := range slices.Concat([]string{""}, sums) {
		for _, method := range costMethods {
			request := Request{Name: positionsQuery.Name, Args: Args{"method": method, "fees": fees}}
			all = append(all, keptDefault{Request: request, isOptional: fees != ""})
		}
	}
	return all, err
}

var costMethods = []string{"fifo", "average"}

// feeSums returns the usual values of the argument fees. A field with only negative fees may hold charges.
func (d firstDrop) feeSums(ctx context.Context) (sums []string, _ error) {
	isFee := func(word string) bool { return word == "fee" || word == "fees" || word == "commission" }
	for _, m := range d.Schema.Members() {
		isNumber := !m.Kind.IsID() && !m.IsTime() && !d.Dictionary.Has(m.Name)
		if !isNumber || !slices.ContainsFunc(strings.Split(strings.ToLower(m.Name), "_"), isFee) {
			continue
		}
		sums = append(sums, m.Name)
		if !m.Kind.Signed() {
			continue
		}
		isNegative, err := d.ExistsAnywhere(ctx, query.Lt(m.Name, 0))
		isPositive, errPositive := d.ExistsAnywhere(ctx, query.Gt(m.Name, 0))
		if err = errors.Join(err, errPositive); err != nil {
			return nil, err
		}
		if isNegative && !isPositive {
			sums = append(sums, "-"+m.Name)
		}
	}
	return sums, nil
}

// tryQuery returns the error of a query of positions or open orders on the stored records. A doubt is no error.
func tryQuery(ctx context.Context, source Source, r Request) error {
	args := Args{"partial": "true"} // a lost record does not stop a drop
	maps.Copy(args, r.Args)
	_, err := runKept(ctx, []Source{source}, Request{r.Name, args}, Options{}, keptUse{isOff: true})
	return err
}
