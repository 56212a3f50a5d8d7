package report

import (
	"context"
	"maps"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A checkpoint outlives each change of its stream that leaves the meaning of the dropped records as it was: a new name,
// a word for a status that had none, and a new field in which those records have no value.

// fieldsFoundByName are the fields that decide a state, and have no role.
var fieldsFoundByName = []string{"flags", "venue", "taker_acct", "maker_acct"}

// essentialRoles are those in which a 0 has a meaning, so that a new field changes what the dropped records were.
var essentialRoles = []string{roles.Price, roles.Quantity, roles.Symbol, roles.Side, roles.Account, roles.Order,
	roles.Kind, roles.Status, roles.Filled, roles.OrderQuantity, roles.Taker, roles.Maker, roles.Buyer, roles.Seller,
	"first party", "second party"}

// decidingFields returns the first name of each field that decides a state, by its role or its purpose.
func decidingFields(r roles.Resolver) map[string]string {
	fields := r.All()
	for _, name := range fieldsFoundByName {
		if _, ok := r.Schema.Member(name); ok {
			fields[name] = name
		}
	}
	parties := r.Parties()
	fields["first party"], fields["second party"] = parties.First, parties.Second
	for purpose, field := range fields {
		fields[purpose] = r.History.Original(field)
	}
	return fields
}

// keepsFields reports whether the records of an earlier schema have the same deciding values in a later one.
func keepsFields(was, now roles.Resolver) bool {
	form := roles.Read(was).FormName()
	had, has := decidingFields(was), decidingFields(now)
	earlier := roles.Resolve(now.History, was.Schema, nil, nil) // only the later history knows the added fields
	for purpose, field := range has {
		isOfFills := purpose == roles.Order && form == string(roles.Fills) // which count without regard to their orders
		mayBeAdded := isOfFills || !slices.Contains(essentialRoles, purpose)
		if mayBeAdded && had[purpose] == "" && field != "" && earlier.LacksEmpty(field) {
			delete(has, purpose)
		}
	}
	return form == roles.Read(now).FormName() && maps.Equal(had, has)
}

// continuesKept reports whether the query can continue a checkpoint of positions that has other roleChanges.
func (x *execution) continuesKept(saved string) bool {
	if !x.kept.isInUse {
		return false
	}
	now := x.roles()
	_, version := now.History.Find(now.Schema)
	for ; version > 0; version-- {
		was := roles.Resolve(now.History, now.History.Version(version).Schema, now.Dictionary, nil)
		if roles.ContinuesRules(saved, roleChangesOf(was)) {
			return keepsFields(was, now)
		}
	}
	return false
}

// KeptOutlives reports whether the checkpoint of a query can be continued after a change of one of its streams.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func KeptOutlives(kept Request, old, next *schema.History) bool {
	was, now := roles.Resolve(old, old.Newest().Schema, nil, nil), roles.Resolve(next, next.Newest().Schema, nil, nil)
	// The words of a new field concern no dropped record, so only the rules for the earlier fields are compared.
	rules := roles.Resolve(next, was.Schema, nil, nil).Rules()
	if !keepsFields(was, now) || !roles.ContinuesRules(was.Rules(), rules) || losesNamedField(kept, was, now) {
		return false
	}
	switch kept.Name {
	case ordersQuery.Name:
		return was.Has(roles.Order) == now.Has(roles.Order)
	case bookQuery.Name: // a saved book has the present names of its fields
		had, has := was.All(), now.All()
		delete(had, roles.Account)
		delete(has, roles.Account)
		return maps.Equal(had, has) && was.Rules() == now.Rules() &&
			query.FieldChangesIn(old, was.Schema) == query.FieldChangesIn(next, now.Schema)
	}
	return true
}

// losesNamedField reports whether a change retires a field that the arguments of a checkpoint name.
func losesNamedField(kept Request, was, now roles.Resolver) (isLost bool) {
	withFieldNames(kept.Args, []*schema.History{now.History}, func(h *schema.History, field string) string {
		_, had := h.Member(was.Schema, field)
		_, has := h.Member(now.Schema, field)
		isLost = isLost || (had && !has)
		return field
	})
	return isLost
}

// plainStatuses returns statefile.Stream.Statuses for the checkpoint that follows one with base.
func (v *View) plainStatuses(ctx context.Context, base statefile.Stream) ([]string, error) {
	h := v.Snapshots[0].Versions()
	codes := roles.Resolve(h, h.Newest().Schema, nil, nil).Codes(roles.Status)
	if codes.IsStated || !codes.Field.Kind.IsID() {
		return base.Statuses, nil
	}
	found := slices.Clone(base.Statuses)
	for i, snap := range v.Snapshots {
		var from stream.Seq
		if i < len(base.Parts) {
			from = stream.Seq(base.Parts[i].Cut)
		}
		for from < snap.End() {
			var unseen []string
			for _, value := range codes.Values {
				if !slices.Contains(found, value.Text) {
					unseen = append(unseen, value.Text)
				}
			}
			next := query.From(snap).Seqs(from, snap.End()).OnMissing(func(*stream.DroppedError) {})
			from = snap.End()
			for rows, err := range next.Where(query.In(codes.Field.Name, unseen...)).Limit(1).Rows(ctx, codes.Field.Name) {
				if err != nil {
					return nil, err
				}
				found, from = append(found, string(rows.AppendID(nil, 0, 0))), rows.Seq(0)+1
			}
		}
	}
	slices.Sort(found)
	return found, nil
}
