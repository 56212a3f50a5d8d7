package report

import (
	"cmp"
	"context"
	"fmt"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
)

// idStrings returns the dictionary by which accounts or orders in different fields are matched.
// With the argument raw, an unreadable dictionary counts as empty if there is only one such field.
func (x *execution) idStrings(ctx context.Context, source Source) (*dictionary.Dictionary, error) {
	d, err := source.Dictionary(ctx)
	matchesFields := x.args.has("fills") || x.args.has("marks") || x.hasField(x.makerField())
	if err != nil && x.args.flag("raw") && !matchesFields {
		return dictionary.New(x.view.ID), nil
	} else if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDictionary, err)
	}
	return d, nil
}

// accountNames are the strings of the two fields that hold accounts, and of the symbol.
type accountNames struct {
	*dictionary.Dictionary
	taker, maker, sym string
}

func (x *execution) accountNames(ctx context.Context) (accountNames, error) {
	d, err := x.idStrings(ctx, x.source)
	return accountNames{d, x.taker, x.makerField(), x.sym}, err
}

func (x *execution) makerField() string {
	if r := x.roles(); !r.IsGuessed(roles.Maker) {
		return cmp.Or(x.maker, r.Field(roles.Maker), roles.Maker)
	}
	return cmp.Or(x.maker, roles.Maker)
}

// makerOnly returns the name of an account that only the maker's field has.
func (n accountNames) makerOnly(account uint64) (string, bool) {
	if account <= query.MakerAccounts {
		return "", false
	}
	return n.Text(n.maker, account-query.MakerAccounts)
}

// conflict reports whether a position's account is the code of another name in the maker's field.
func (n accountNames) conflict(p query.Position) bool {
	maker, named := n.Text(n.maker, p.Account)
	taker, _ := n.Text(n.taker, p.Account)
	return named && maker != taker
}

// checkUnnamedMakers refuses makers without a string, which would be booked under the names of takers.
func (r *positionsRun) checkUnnamedMakers(ctx context.Context, n accountNames, o *query.Opening) {
	if r.args.flag("raw") || !r.hasField(n.maker) || n.Len(n.maker) >= n.Len(n.taker) {
		return
	}
	for i, snap := range r.view.Snapshots {
		from, to := r.bounds()
		if o != nil && i < len(ends(o)) {
			from = ends(o)[i]
		}
		unnamed := query.And(r.holds, query.Gt(n.maker, n.Len(n.maker)), query.Le(n.maker, n.Len(n.taker)))
		for rows, err := range query.From(snap).Seqs(from, to).Where(unnamed).Limit(1).Rows(ctx, n.maker) {
			if err == nil {
				err = invalid("%s holds numbers without a name, such as %v; if they are the codes of the accounts "+
					"in %s, give --raw-values", n.maker, rows.At(0, 0), n.taker)
			}
			r.refuse(err)
			return
		}
	}
}
