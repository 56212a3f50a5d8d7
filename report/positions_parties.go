package report

import (
	"cmp"
	"context"
	"iter"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// bindAccount replaces the defaults of the arguments taker and maker by the fields of the accounts. taker becomes "" if
// there is one account.
func (x *execution) bindAccount(ctx context.Context) error {
	r := x.roles()
	_, isStated := x.stated[roles.Account]
	parties := r.Parties()
	hasParties := parties.First != "" || parties.IsFirstBuyer
	isOfOwnField := x.holdsExecutions() && parties.First != roles.Taker
	switch account := r.Field(roles.Account); {
	case x.args["taker"] != roles.Taker:
	case hasParties && !isStated && !isOfOwnField:
		x.args["taker"], x.args["maker"] = parties.First, cmp.Or(x.args["maker"], parties.Second)
		if parties.IsFirstBuyer && (!x.args.has("taker") || !x.args.has("maker")) {
			return invalid("a trade needs both a buyer and a seller; state the other, as in --role " +
				"buyer=FIELD,seller=FIELD")
		}
	case x.hasField(account):
		x.args["taker"] = account
	case r.IsOneAccount() && !x.args.has("maker"):
		if err := x.checkRetired(roles.Account); err != nil {
			return err
		}
		x.args["taker"] = ""
		return x.askParties(ctx)
	case isStated:
		return invalid("--role: fills with a taker and a maker cannot be one account")
	case r.Check(roles.Account) != nil:
		return asInvalid(r.Check(roles.Account))
	}
	if x.tellsMakersSide() {
		if x.args.has("fees") {
			return invalid("--fees are the taker's, and %s is the side of the maker; to book the maker's fees, give "+
				"--taker %s --maker %s", x.side, x.args["maker"], x.args["taker"])
		}
		x.args["taker"], x.args["maker"] = x.args["maker"], x.args["taker"]
	}
	if x.hasBuyerAndSeller() {
		x.side = ""
		if x.args.has("fees") {
			return invalid("--fees are the taker's, and these trades name a buyer and a seller instead")
		}
	}
	return x.checkNamedFields("taker", "maker")
}

// askParties refuses to take trades for those of one account, if several fields may be a party.
func (x *execution) askParties(ctx context.Context) error {
	r := x.roles()
	if r.Field(roles.Account) == "" { // the user has stated that
		return nil
	}
	if err := x.askRoles(roles.Taker, roles.Maker, roles.Buyer, roles.Seller); err != nil {
		return err
	}
	if x.hasField(r.Field(roles.Order)) { // the fills of one's own orders may name the brokers
		return nil
	}
	var names []string
	for _, m := range x.schema.Members() {
		names = append(names, m.Name)
	}
	p := roles.PossibleParties(names)
	if p.First == "" || (x.isBoolean(ctx, p.First) && x.isBoolean(ctx, p.Second)) {
		return nil
	}
	first, second := "taker", "maker"
	if p.IsFirstBuyer {
		first, second = roles.Buyer, roles.Seller
	}
	return invalid("%s and %s may be the accounts of two parties; state that: ledgerctl alter DIR --role "+
		"%s=%[1]s,%[4]s=%[2]s, or --role account= if all fills are of one account", p.First, p.Second, first, second)
}

// isBoolean reports whether a field is a byte that has no strings, and no value above 1.
func (x *execution) isBoolean(ctx context.Context, field string) bool {
	m, _ := x.schema.Member(field)
	if names := x.roles().Dictionary; m.Kind.Size() > 1 || (names != nil && names.Has(field)) {
		return false
	}
	return !hasRecord(ctx, *x.from(x.view), query.Gt(field, 1))
}

// tellsMakersSide reports whether the side is that of the account in the argument maker.
func (x *execution) tellsMakersSide() bool {
	return roles.IsMakersSide(x.side) && x.args.has("maker") && x.args["maker"] == x.roles().Field(roles.Maker)
}

// hasBuyerAndSeller reports whether the accounts tell the side. Call it after bindAccount.
func (x *execution) hasBuyerAndSeller() bool {
	r := x.roles()
	return x.args.has("maker") && x.args["taker"] == r.Field(roles.Buyer) && x.args["maker"] == r.Field(roles.Seller)
}

// cutAccountTerms removes the terms about the column account from the argument where, and returns them. No record can
// be tested for those if the stream lacks that field: a trade has an account on either side.
func (x *execution) cutAccountTerms() (terms string) {
	if x.hasField(roles.Account) || !x.hasField(x.makerField()) {
		return ""
	}
	terms, x.args["where"] = syntax.CutTerms(x.args["where"], roles.Account)
	return terms
}

// bindAccountTerms makes the terms of cutAccountTerms select the positions. An opening may have added names.
func (r *positionsRun) bindAccountTerms() error {
	if r.accountTerms == "" {
		return nil
	}
	row, err := schema.New(r.schema.Unit(), schema.Field{Name: roles.Account, Kind: schema.U64})
	if err != nil {
		return err
	}
	for _, m := range r.schema.Members() {
		if mentionsField(r.accountTerms, m.Name) {
			return invalid("--where: account selects whole positions, so join it to a condition on %s with &&", m.Name)
		}
	}
	holds, err := query.ParseWhereTexts(row, r.accountTerms, accountTexts(r.names.accountNames))
	if err != nil {
		return inParam("where", err)
	}
	filter, err := query.NewFilter(row, holds)
	if err != nil {
		return err
	}
	record := make([]byte, row.Width())
	r.options.Accounts = func(account uint64) bool {
		_ = row.PutUint(record, 0, account) // the field has 64 bits
		return filter.Match(record)
	}
	return nil
}

func mentionsField(condition, field string) bool {
	with, _ := syntax.CutTerms(condition, field)
	return with != ""
}

// accountTexts are the query.Texts of the column account.
type accountTexts accountNames

func (n accountTexts) Has(string) bool { return n.Dictionary.Has(n.taker) || n.Dictionary.Has(n.maker) }

func (n accountTexts) Number(_, name string) (uint64, bool) {
	if code, isTaker := n.Dictionary.Number(n.taker, name); isTaker {
		return code, true
	}
	code, isMaker := n.Dictionary.Number(n.maker, name)
	return query.MakerAccounts + code, isMaker
}

// ofSelectedAccounts leaves out the rows that doubts and changes have added for other accounts.
func (r *positionsRun) ofSelectedAccounts(list iter.Seq[query.Position]) iter.Seq[query.Position] {
	if r.options.Accounts == nil {
		return list
	}
	return func(yield func(query.Position) bool) {
		for p := range list {
			if r.options.Accounts(p.Account) && !yield(p) {
				return
			}
		}
	}
}
