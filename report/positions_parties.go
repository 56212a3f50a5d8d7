package report

import (
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"slices"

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

// cutAccountTerms removes the terms about the account from the argument where if they are to select rows, and returns
// them. No record can be tested for the account of a trade with two parties. And an opening that was saved without the
// terms has all accounts, so it needs all their records. isOfOpening reports the second case.
func (x *execution) cutAccountTerms() (terms string, isOfOpening bool) {
	column := x.accountColumn()
	if column.Name == "" {
		return "", false
	}
	names := []string{column.Name}
	if x.named.aliases[roles.Account] == column.Name {
		names = append(names, roles.Account)
	}
	terms, rest := syntax.CutTerms(x.args["where"], names...)
	// With save, one account's positions might replace the only file that has the others.
	isOfOpening = terms != "" && !x.args.flag("save") && isSavedWhere(x.args["opening"], rest)
	if !isOfOpening && !x.hasField(x.makerField()) {
		return "", false
	}
	x.args["where"] = rest
	return terms, isOfOpening
}

// accountColumn returns the column account as a condition names it. It is zero if that name means something else.
func (x *execution) accountColumn() schema.Field {
	own, hasOwn := x.schema.Member(x.args["taker"])
	switch hasTwo := x.hasField(x.makerField()); {
	case hasTwo && !x.hasField(roles.Account):
		return schema.Field{Name: roles.Account, Kind: schema.U64}
	case hasTwo, !hasOwn:
		return schema.Field{}
	case own.Kind.Signed():
		return schema.Field{Name: own.Name, Kind: schema.I64}
	}
	return schema.Field{Name: own.Name, Kind: schema.U64}
}

// isSavedWhere reports whether an opening is a file of positions that was saved with a condition.
func isSavedWhere(opening, condition string) bool {
	var saved struct {
		Where string `json:"where"`
	}
	return json.Unmarshal([]byte(opening), &saved) == nil && saved.Where == condition
}

// bindAccountTerms makes the terms of cutAccountTerms select the positions. An opening may have added names.
func (r *positionsRun) bindAccountTerms() error {
	if r.accountTerms == "" {
		return nil
	}
	column := r.accountColumn()
	row, err := schema.New(r.schema.Unit(), column)
	if err != nil {
		return err
	}
	for _, m := range r.schema.Members() {
		if m.Name != column.Name && mentionsField(r.accountTerms, m.Name) {
			return invalid("--where: account selects whole positions, so join it to a condition on %s with &&", m.Name)
		}
	}
	isEmpty := slices.Max(r.view.ends()) == 0
	scope := query.Scope{Schema: row, Texts: accountTexts{r.names.accountNames, isEmpty},
		Aliases: map[string]string{roles.Account: column.Name}}
	holds, err := scope.ParseWhere(r.accountTerms)
	if err != nil {
		return inParam("where", err)
	}
	filter, err := query.NewFilter(row, holds)
	if err != nil {
		return err
	}
	record := make([]byte, row.Width())
	r.options.Accounts = func(account uint64) bool {
		_ = row.PutBits(record, 0, int64(account)) // the field has 64 bits
		return filter.Match(record)
	}
	return nil
}

func mentionsField(condition, field string) bool {
	with, _ := syntax.CutTerms(condition, field)
	return with != ""
}

// accountTexts are the query.Texts of the column account.
type accountTexts struct {
	names   accountNames
	isEmpty bool // the stream has no record, so its accounts may yet get strings
}

func (t accountTexts) Has(string) bool {
	return t.isEmpty || t.names.Has(t.names.taker) || t.names.Has(t.names.maker)
}

// Excuses lets an account that has not traded yet select no position.
func (accountTexts) Excuses(_, _ string) bool { return true }

func (t accountTexts) Number(_, name string) (uint64, bool) {
	n := t.names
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
