package report

import (
	"strconv"

	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/query"
)

// The arguments account and symbol are terms of the filter. Because they need no parser, a live view can answer them.

var (
	accountParam = Param{Name: "account", Help: "print only the rows of this `account`, which a server has ready"}
	symbolParam  = Param{Name: "symbol", Help: "print only the rows of this `symbol`"}
)

// onlyAccount is the account of a stream that has no field for it.
const onlyAccount = "0"

// takeNamedKeys adds the arguments account and symbol to the filter. account is the name by which the filter selects an
// account's rows, or "" if the stream is one account.
func (x *execution) takeNamedKeys(account string) error {
	isOnlyAccount := x.args["account"] == onlyAccount || x.args["account"] == codetext.None
	switch {
	case account == "" && x.args.has("account") && !isOnlyAccount:
		return invalid("the stream has no accounts, so --account can only be %s", onlyAccount)
	case x.args.has("symbol") && !x.hasField(x.sym):
		return invalid("the stream has no symbols: leave out --symbol")
	}
	for _, term := range [][2]string{{account, x.args["account"]}, {x.sym, x.args["symbol"]}} {
		if term[0] == "" || term[1] == "" {
			continue
		}
		where, err := query.Fill(term[0]+" == ?", x.keyAsString(term[0], term[1]))
		if err != nil {
			return err
		}
		if x.args.has("where") {
			where = joinTerms(term[0], where, x.args["where"])
		}
		x.args["where"], x.args[AllowUnknown] = where, "true" // a name without records has no rows
		x.filterText, x.where = where, parsedFilter{}
	}
	return nil
}

// keyAsString returns the string by which a filter selects the account or the symbol that is printed as some name.
func (x *execution) keyAsString(field, name string) string {
	if name != onlyAccount && name != codetext.None {
		return name
	}
	m, isOwnField := x.schema.Member(field)
	if !isOwnField { // the column account of two parties
		m, _ = x.schema.Member(x.taker)
	}
	_, isString := x.own.Dictionary.Number(m.Name, name)
	none := "0"
	if null, ok := x.own.DeclaredNulls()[m.Name]; ok && name == codetext.None {
		none = string(m.AppendValue(nil, null))
	}
	switch {
	case m.Kind.IsID() && name == codetext.None:
		return ""
	case m.Kind.IsID(), isString:
		return name
	case x.own.Dictionary.Has(m.Name):
		return codetext.Code(none)
	}
	return none
}

// takeNamedPosition is takeNamedKeys for positions. Call it after bindAccount.
func (r *positionsRun) takeNamedPosition() error {
	account := r.accountColumn().Name
	if account == "" && r.taker != "" && r.args.has("account") {
		return invalid("--account is unclear, because the stream has a field account beside its two parties; " +
			"use --where")
	}
	return r.takeNamedKeys(account)
}

// takeNamedOrders is takeNamedKeys for orders.
func (x *execution) takeNamedOrders() error {
	account := x.roles().Field(roles.Account)
	if !x.hasField(account) {
		account = ""
	}
	return x.takeNamedKeys(account)
}

// joinTerms returns the condition that a term about a field and a filter both hold. It adds parentheses only if they
// may be needed, because positions takes the outermost terms of its filter apart.
func joinTerms(field, term, where string) string {
	if _, others := syntax.CutTerms(term+" && "+where, field); others == "" {
		where = "(" + where + ")"
	}
	return term + " && " + where
}

// liveNames say how a view finds the rows of an account or a symbol, which it knows by their cells.
type liveNames struct {
	hasField, areStrings, areNumbers bool
	printsNoneAsZero                 bool
}

func newLiveNames(x *execution, field string) liveNames {
	m, hasField := x.schema.Member(field)
	d, err := x.ownDictionary()
	areStrings := hasField && err == nil && d.Has(field)
	_, hasNull := x.own.DeclaredNulls()[field]
	hasZero := false
	if areStrings {
		_, hasZero = d.Number(field, onlyAccount)
	}
	return liveNames{hasField: hasField, areStrings: areStrings,
		areNumbers:       hasField && !areStrings && !m.Kind.IsID() && m.Scale == 0,
		printsNoneAsZero: !m.Kind.IsID() && !hasNull && !hasZero}
}

// cellOf returns the cell of the rows that the argument account selects.
func (n liveNames) cellOf(name string) string {
	if name == codetext.None && n.printsNoneAsZero {
		return onlyAccount
	}
	return name
}

// keyOf returns the argument account that selects the rows with a cell.
func (n liveNames) keyOf(cell string) string {
	if !n.hasField {
		return onlyAccount
	}
	return cell
}

// isAsPrinted reports whether the filter would take a name only for the value that is printed so. A view without such
// a cell then knows that the name has no rows.
func (n liveNames) isAsPrinted(name string) bool {
	if n.areStrings {
		_, isCode := codetext.CutCode(name)
		return !isCode
	}
	if n.areNumbers {
		number, err := strconv.ParseUint(name, 10, 64)
		return err == nil && number != 0 && strconv.FormatUint(number, 10) == name
	}
	return !n.hasField && name == onlyAccount
}
