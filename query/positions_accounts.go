package query

import (
	"cmp"
	"context"
	"fmt"
	"iter"

	"example.com/ledger/internal/format/roles"
)

// withParties returns o with the fields of the accounts that the roles give, unless o names its own.
func (q *Query) withParties(o PositionOptions) (PositionOptions, error) {
	r := q.resolver()
	if o.Taker != "" || r.IsOneAccount() {
		return o, nil
	}
	parties := r.Parties()
	lacksTaker := parties.First == "" && q.checkRole(roles.Taker, "") == nil
	switch {
	case parties.IsFirstBuyer && (parties.First == "" || parties.Second == ""):
		return o, fmt.Errorf("%w: a trade needs both a buyer and a seller; state the other, as in --role "+
			"buyer=FIELD,seller=FIELD", ErrInvalid)
	case q.holdsExecutions(), lacksTaker && q.hasRole(roles.Account):
		o.Taker = cmp.Or(q.role(roles.Account).Name, roles.Account)
	default:
		o.Taker, o.Maker = parties.First, cmp.Or(o.Maker, parties.Second)
	}
	return o, nil
}

// areBuyerAndSeller reports whether the accounts of o tell the side by themselves.
func (q *Query) areBuyerAndSeller(o PositionOptions) bool {
	return o.Taker == q.field(roles.Buyer) && o.Maker == q.field(roles.Seller) && o.Maker != ""
}

// ofAccounts leaves out the positions of the accounts that PositionOptions.Accounts does not select.
func ofAccounts(list iter.Seq[Position], selects func(account uint64) bool) iter.Seq[Position] {
	if selects == nil || list == nil {
		return list
	}
	return func(yield func(Position) bool) {
		for p := range list {
			if selects(p.Account) && !yield(p) {
				return
			}
		}
	}
}

// selectParties narrows the fills to those in which PositionOptions.Accounts selects a party. The positions of the
// other parties then lack fills, and ofAccounts leaves them out.
func (p *positionRun) selectParties(ctx context.Context, a *accounts) error {
	if p.o.Accounts == nil || a.maker < 0 {
		return nil
	}
	var terms []Pred
	hasParty := false
	for _, place := range []int{3, a.maker} {
		field := p.fields[place]
		if _, hasNull := p.all.nulls[field]; hasNull {
			return nil
		}
		parties, err := p.all.ungrouped().By(field).Run(ctx, Count())
		if err != nil {
			return ctx.Err() // all fills are booked then, which meets any error again
		}
		var selected []uint64
		for i := range parties.Len() {
			stored := parties.At(i, 0).num[0]
			account := stored
			if place == a.maker && a.makerCodes != nil {
				account = a.makerCodes.of(stored)
			}
			if p.o.Accounts(account) {
				selected, hasParty = append(selected, stored), true
			}
		}
		terms = append(terms, inStored(field, parties.Columns[0].Kind.Signed(), selected))
	}
	if hasParty || p.o.Opening == nil { // a condition that never holds would lose the bound at the opening
		p.all.Where(Or(terms...))
	}
	return nil
}
