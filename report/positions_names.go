package report

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/query"
)

// draftNames are a copy of the stream's names, with further codes for the accounts and symbols of an opening that no
// record has. Such a code holds only for one query, because the stream will give it to its next new string.
type draftNames struct {
	accountNames
	x       *execution
	added   []draftName
	checked []string // the fields that do not hold numbers
}

// A draftName is stored with saved positions, which use its code.
type draftName struct {
	Field string `json:"field"`
	Code  uint64 `json:"code"`
	Text  string `json:"text"`
}

// code returns the value of a field that stands for a name, and stores it in record.
func (d *draftNames) code(record []byte, field, name string) (code uint64, err error) {
	index, ok := d.x.schema.Index(field)
	code, known := d.Number(field, name)
	digits, isCode := codetext.CutCode(name)
	if !isCode {
		digits = name
	}
	number, notNumber := strconv.ParseUint(digits, 10, 64)
	isSigned := ok && d.x.schema.Field(index).Kind.Signed()
	if negative, err := strconv.ParseInt(digits, 10, 64); isSigned && err == nil && negative < 0 && d.Len(field) == 0 {
		return uint64(negative), d.x.schema.PutInt(record, index, negative)
	}
	switch {
	case field == "" && name == "0": // the one account, as it is printed
	case !ok && name != "":
		return 0, fmt.Errorf("the stream has no field %s that can hold it", field)
	case !ok, known:
	case field != d.sym && d.x.holdsExecutions() && (name == "" || name == "0"):
		code = 0
	case name == "":
		return 0, errors.New("it is empty")
	case notNumber == nil && (isCode || d.Len(field) == 0):
		code = number
	default:
		if code, err = d.assign(field, name); err != nil {
			return 0, err
		}
	}
	if !ok || code > query.MakerAccounts && notNumber != nil {
		return code, nil
	}
	return code, d.x.schema.PutUint(record, index, code)
}

// assign returns the code of a name, which it adds if the field lacks it.
func (d *draftNames) assign(field, name string) (uint64, error) {
	if code, ok := d.Number(field, name); ok {
		return code, nil
	}
	if code, ok := d.Number(d.maker, name); ok && field != d.sym {
		return query.MakerAccounts + code, nil
	}
	if d.x.args.flag("raw") {
		return 0, fmt.Errorf("no record has %.60q, so it has no code for --raw-values", name)
	}
	if d.holdsNumbers(field) {
		return 0, fmt.Errorf("%.60q is a name, and the field %s holds numbers", name, field)
	}
	code, err := d.Assign(field, name)
	d.added = append(d.added, draftName{field, code, name})
	return code, err
}

// holdsNumbers reports whether records have codes that new names would take. It reads them only for the first name.
func (d *draftNames) holdsNumbers(field string) bool {
	if slices.Contains(d.checked, field) {
		return false
	}
	_, _, taken := d.x.findLast(d.x.scan, query.Gt(field, d.Len(field)), field)
	if !taken {
		d.checked = append(d.checked, field)
	}
	return taken
}

// recoder returns a function that gives a saved key the codes that some draft names have now.
func (d *draftNames) recoder(names []draftName) (func(positionKey) positionKey, error) {
	accounts, symbols := map[uint64]uint64{}, map[uint64]uint64{}
	for _, name := range names {
		field, codes := d.taker, accounts
		if slices.Contains(d.x.roles().History.Names(d.sym), name.Field) {
			field, codes = d.sym, symbols
		}
		code, err := d.assign(field, name.Text)
		if err != nil {
			return nil, invalid("--opening: %v", err)
		}
		codes[name.Code] = code
	}
	return func(key positionKey) positionKey {
		if code, ok := accounts[key.account]; ok {
			key.account = code
		}
		if code, ok := symbols[key.instrument]; ok {
			key.instrument = code
		}
		return key
	}, nil
}

// present returns a saved key with the code that its account has now. An account that was only a maker may have become
// a taker since.
func (d *draftNames) present(key positionKey) positionKey {
	if name, isMaker := d.makerOnly(key.account); isMaker {
		if code, isTaker := d.Number(d.taker, name); isTaker {
			key.account = code
		}
	}
	return key
}

// recode gives the positions and the doubts of an opening the codes that their draft names have now.
func (r *positionsRun) recode() error {
	recoded, err := r.names.recoder(r.saved.Names)
	if err != nil {
		return err
	}
	lists, basis := [][]query.Position{r.saved.Positions}, cmp.Or(r.saved.Basis, new(positionsBasis))
	for _, o := range basis.Chain {
		lists = append(lists, o.Positions)
	}
	for _, list := range lists {
		for i := range list {
			key := recoded(keyOf(list[i]))
			list[i].Account, list[i].Instrument = key.account, key.instrument
		}
	}
	for _, p := range r.saved.Positions {
		r.openedKeys = append(r.openedKeys, r.names.present(keyOf(p)))
	}
	for i, d := range basis.Doubts {
		key := r.names.present(recoded(positionKey{d.Account, d.Symbol}))
		basis.Doubts[i].Account, basis.Doubts[i].Symbol = key.account, key.instrument
	}
	for _, row := range basis.Restated {
		r.restated[r.names.present(recoded(positionKey{row.Account, row.Symbol}))] = row.Until
	}
	return nil
}

// noteSimilarAccounts warns of accounts whose names differ only in letter case.
func (r *positionsRun) noteSimilarAccounts(names accountNames, list iter.Seq[query.Position]) {
	if !names.Has(names.taker) {
		return
	}
	seen := map[string]string{}
	var previous uint64 // 0 has no name
	positions, accounts := 0, names.Len(names.taker)
	for p := range list {
		positions++
		if positions == accounts && !names.hasSimilarAccounts() { // from here on, the dictionary is the shorter list
			return
		}
		if p.Account == previous {
			continue
		}
		previous = p.Account
		name, ok := names.Text(names.taker, p.Account)
		if !ok {
			continue
		}
		folded := strings.ToLower(name)
		if other := seen[folded]; other != "" && other != name {
			r.note("the accounts %.60q and %.60q differ only in letter case, and have separate positions", other, name)
			return
		}
		seen[folded] = name
	}
}

// hasSimilarAccounts reports whether any two accounts of the dictionary differ only in letter case.
func (n accountNames) hasSimilarAccounts() bool {
	seen := map[string]bool{}
	for code := range uint64(n.Len(n.taker)) {
		name, _ := n.Text(n.taker, code+1)
		folded := strings.ToLower(name)
		if seen[folded] {
			return true
		}
		seen[folded] = true
	}
	return false
}
