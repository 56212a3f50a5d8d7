package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// doubtRepeatedIDs finds a row with the trade's ID of another row. Files may overlap, and a cross has one ID in both
// accounts. A further ID, such as that of the execution, tells two rows apart.
func (ck *checker) doubtRepeatedIDs() {
	named := where(ck.table.columns, ck.holdsTradeIDs)
	id := cmp.Or(ck.trade, firstOf(named))
	if id == nil {
		id = firstOf(where(ck.dropped, ck.numbersRows))
	}
	if id == nil || (ck.Settings.Dedupe && len(ck.Settings.Key) > 0) {
		return
	}
	identifying := slices.Concat([]*column{ck.sym, firstOf(ck.columnsNamed(accountName)), ck.account, id}, named)
	owners := map[string]*row{}
	text, areCopies := "", true
	for _, r := range where(ck.trades(), func(r *row) bool { return isID(r.cell(id)) }) {
		var key strings.Builder
		key.WriteString(strconv.Itoa(r.file))
		for _, c := range identifying {
			key.WriteString("\n" + r.cell(c))
		}
		owner, line := owners[key.String()], r.firstLine
		if owner == nil {
			owners[key.String()] = r
		} else {
			line = owner.line
			differs := func(c *column) bool { return ck.isStored(c) && r.cell(c) != owner.cell(c) }
			areCopies = areCopies && !slices.ContainsFunc(ck.table.columns, differs)
		}
		if line > 0 && text == "" {
			text = fmt.Sprintf("line %d repeats the ID %.40q of line %d in %q", r.line, r.cell(id), line, id.name)
		}
	}
	if text == "" {
		return
	}
	remedy := byHand("remove the rows that others revise")
	// The import refuses a key with other values, should the sample lack such a row.
	dedupe := with("leave out the copies", "--dedupe", "--key", strings.Join(ck.keyOfTrades(), ","))
	switch {
	case !areCopies:
	case ck.trade != nil:
		remedy = dedupe
	case ck.dest.History == nil:
		remedy = with(dedupe.Label, append(dedupe.Flags, "--map", roles.Trade+"="+id.name)...)
	}
	ck.doubt(aboutRepeats, id.name, text, eachIsATrade, remedy)
}

var plainID = oneOf(ids)

// numbersRows reports whether a column with a vague name such as Ref has an ID of its own for each row, apart from
// rows that are equal in every cell.
func (ck *checker) numbersRows(c *column) bool {
	const idsMin = 3
	texts := c.valuesIn(ck.records)
	isOfOthers := orderName.names(c) || clientName.names(c) || namesCustomers(c) || symbolRank(c) > 0
	if isOfOthers || (!plainID.names(c) && !idName.names(c)) || len(texts) < idsMin || idKind(texts) == "" {
		return false
	}
	whole := func(r *row) string { return strings.Join(r.cells, "\n") }
	return !c.hasGapsIn(ck.records) && variesWithin(ck.records, c, whole) == ""
}

const eachIsATrade = "store each row as a trade"

func (ck *checker) keyOfTrades() []string {
	key := []string{ck.field(roles.Trade)}
	if ck.sym != nil {
		key = append(key, ck.field(roles.Symbol))
	}
	if ck.account != nil {
		key = append(key, ck.field(roles.Account))
	}
	return key
}

// doubtRevisions finds a row that names another trade in a column of IDs that other rows leave empty, as E72 with the
// original E71 does. A short number may be anything.
func (ck *checker) doubtRevisions() {
	const lengthMin = 3
	ids := where(ck.table.columns, func(c *column) bool { return c == ck.trade || ck.holdsTradeIDs(c) })
	references := where(ck.dropped, func(c *column) bool {
		isShared := orderName.names(c) || clientName.names(c) || namesCustomers(c)
		return idName.names(c) && !isShared && !slices.Contains(ids, c) && c.hasGapsIn(ck.records)
	})
	if len(references) == 0 {
		return
	}
	owners := map[[2]string]*row{}
	for _, r := range ck.records {
		for _, c := range ids {
			owners[[2]string{r.cell(ck.sym), r.cell(c)}] = r
		}
	}
	for _, c := range references {
		for _, r := range where(ck.records, func(r *row) bool { return len(r.cell(c)) >= lengthMin && isID(r.cell(c)) }) {
			if owner := owners[[2]string{r.cell(ck.sym), r.cell(c)}]; owner != nil && owner != r {
				ck.doubt(aboutRepeats, c.name, fmt.Sprintf("line %d repeats the ID %.40q of line %d in %q, so it may revise "+
					"that trade", r.line, r.cell(c), owner.line, c.name), eachIsATrade,
					byHand("remove the rows that others revise"))
				break
			}
		}
	}
}
