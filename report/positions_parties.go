package report

import (
	"cmp"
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
func (r *positionsRun) bindAccount() error {
	own := r.roles()
	_, isStated := r.stated[roles.Account]
	parties := own.Parties()
	hasParties := parties.First != "" || parties.IsFirstBuyer
	isOfOwnField := r.holdsExecutions() && parties.First != roles.Taker
	switch account := own.Field(roles.Account); {
	case r.taker != roles.Taker:
	case hasParties && !isStated && !isOfOwnField:
		r.taker, r.maker = parties.First, cmp.Or(r.maker, parties.Second)
		if parties.IsFirstBuyer && (r.taker == "" || r.maker == "") {
			return invalid("a trade needs both a buyer and a seller; state the other, as in --role " +
				"buyer=FIELD,seller=FIELD")
		}
	case r.hasField(account):
		r.taker = account
	case own.IsOneAccount() && r.maker == "":
		if err := r.checkRetired(roles.Account); err != nil {
			return err
		}
		r.taker = ""
		if own.Field(roles.Account) == "" { // the user has stated that
			return nil
		}
		return r.askRoles(roles.Taker, roles.Maker, roles.Buyer, roles.Seller)
	case isStated:
		return invalid("--role: fills with a taker and a maker cannot be one account")
	case own.Check(roles.Account) != nil:
		return asInvalid(own.Check(roles.Account))
	}
	if r.tellsMakersSide() {
		if r.args.has("fees") {
			return invalid("--fees are the taker's, and %s is the side of the maker; to book the maker's fees, give "+
				"--taker %s --maker %s", r.side, r.maker, r.taker)
		}
		r.taker, r.maker = r.maker, r.taker
	}
	if r.hasBuyerAndSeller() {
		r.side = ""
		if r.args.has("fees") {
			return invalid("--fees are the taker's, and these trades name a buyer and a seller instead")
		}
	}
	return cmp.Or(r.checkNamedField("taker", r.taker), r.checkNamedField("maker", r.maker))
}

// tellsMakersSide reports whether the side is that of the account in the argument maker.
func (r *positionsRun) tellsMakersSide() bool {
	return roles.IsMakersSide(r.side) && r.maker != "" && r.maker == r.roles().Field(roles.Maker)
}

// hasBuyerAndSeller reports whether the accounts tell the side. Call it after bindAccount.
func (r *positionsRun) hasBuyerAndSeller() bool {
	own := r.roles()
	return r.maker != "" && r.taker == own.Field(roles.Buyer) && r.maker == own.Field(roles.Seller)
}

// cutAccountTerms moves the terms about the account from the filter to r.accountTerms, if they are to select
// rows. No record can be tested for the account of a trade with two parties. And an opening that was saved without the
// terms has all accounts, so it needs all their records. isOfOpening reports the second case.
func (r *positionsRun) cutAccountTerms() (isOfOpening bool) {
	column := r.accountColumn()
	if column.Name == "" {
		return false
	}
	names := []string{column.Name}
	if r.named.aliases[roles.Account] == column.Name {
		names = append(names, roles.Account)
	}
	terms, rest := syntax.CutTerms(r.filterText, names...)
	// With save, one account's positions might replace the only file that has the others.
	isOfOpening = terms != "" && r.args.has("opening") && !r.args.flag("save") && isSavedWhere(r.args["opening"], rest)
	if !isOfOpening && !r.hasField(r.makerField()) {
		return false
	}
	r.accountTerms, r.filterText = terms, rest
	return isOfOpening
}

// accountColumn returns the column account as a condition names it. It is zero if that name means something else.
func (r *positionsRun) accountColumn() schema.Field {
	field, hasOwn := r.schema.Member(r.taker)
	switch hasTwo := r.hasField(r.makerField()); {
	case hasTwo && !r.hasField(roles.Account):
		return schema.Field{Name: roles.Account, Kind: schema.U64}
	case hasTwo, !hasOwn:
		return schema.Field{}
	case field.Kind.Signed():
		return schema.Field{Name: field.Name, Kind: schema.I64}
	}
	return schema.Field{Name: field.Name, Kind: schema.U64}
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

// HidesCodes keeps an unquoted number from selecting the account with that code.
func (t accountTexts) HidesCodes(string) bool {
	return hasNumerals(t.names.Dictionary, t.names.taker) || hasNumerals(t.names.Dictionary, t.names.maker)
}

// Excuses lets an account that has not traded yet select no position.
func (accountTexts) Excuses(_, _ string) bool { return true }

func (t accountTexts) Number(_, name string) (uint64, bool) {
	n := t.names
	if code, isTaker := n.Number(n.taker, name); isTaker {
		return code, true
	}
	code, isMaker := n.Number(n.maker, name)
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
