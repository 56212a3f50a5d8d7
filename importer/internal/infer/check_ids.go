package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// doubtRepeatedIDs finds a row with the trade's ID of another row. The name of a column decides if it has such IDs.
// A further ID, such as that of the execution, tells two rows apart.
func (ck *checker) doubtRepeatedIDs() {
	if ck.Settings.Dedupe && len(ck.Settings.Key) > 0 {
		return
	}
	named := where(ck.table.columns, ck.holdsTradeIDs)
	hasNamed := slices.ContainsFunc(ck.table.columns, namesAnyTradeID)
	fill := []*column{ck.side, ck.qty, ck.px}
	for _, c := range ck.table.columns {
		isUnused := !ck.kept[c] && !ofOrders.names(c) && !otherID.names(c) && !namesCustomers(c) && symbolRank(c) == 0
		mayHaveIDs := idName.names(c) || plainID.names(c)
		switch {
		case c == cmp.Or(ck.trade, firstOf(named)):
			ck.doubtRepeatsIn(c, named)
		case !isUnused, slices.Contains(named, c), idKind(c.valuesIn(ck.records)) == "":
		case namesAnyTradeID(c) && len(named) > 0: // the other ID may only number the rows of a log
			ck.doubtRepeatsIn(c, fill)
		case namesAnyTradeID(c), plainID.names(c) && !hasNamed && ck.trade == nil:
			ck.doubtRepeatsIn(c, nil)
		case !hasNamed && mayHaveIDs && ck.numbersFills(c):
			ck.doubtRepeatsIn(c, fill)
		}
	}
}

// namesAnyTradeID also takes a name with further words, such as exchange_trade_id.
func namesAnyTradeID(c *column) bool {
	return namesTradeID(c) || (anyTradeID.names(c) && !ofOrders.names(c) && !otherID.names(c))
}

// numbersFills tells the IDs of fills from those of sessions, under a name that may be either: most have one fill.
func (ck *checker) numbersFills(c *column) bool {
	first, isShared := map[string]*row{}, map[string]bool{}
	for _, r := range ck.trades() {
		id := r.cell(c)
		first[id] = cmp.Or(first[id], r)
		isShared[id] = isShared[id] || ck.bought(r) != ck.bought(first[id]) || r.cell(ck.px) != first[id].cell(ck.px)
	}
	return most(c.valuesIn(ck.records), func(id string) bool { return !isShared[id] })
}

// doubtRepeatsIn asks about two rows that agree in an ID and in some further columns, whatever their times. Files may
// overlap, and a cross has one ID in both accounts.
func (ck *checker) doubtRepeatsIn(id *column, further []*column) {
	identifying := slices.Concat([]*column{ck.sym, firstOf(ck.columnsNamed(accountName)), ck.account, id}, further)
	owners := map[string]*row{}
	text, areCopies := "", true
	isSampled := slices.Contains(ck.tradeIDs(), id) // the sampler has compared that ID in all rows
	for _, r := range where(ck.trades(), func(r *row) bool { return isID(r.cell(id)) }) {
		var key strings.Builder
		key.WriteString(strconv.Itoa(r.file))
		for _, c := range identifying {
			key.WriteString("\n" + r.cell(c))
		}
		owner, line := owners[key.String()], 0
		if isSampled {
			line = r.firstLine
		}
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
	remedy := byHand("remove the rows that others repeat or revise")
	// The import refuses a key with other values, should the sample lack such a row.
	dedupe := with("leave out the copies", "--dedupe", "--key", strings.Join(ck.keyOfTrades(), ","))
	switch {
	case !areCopies:
	case ck.trade == id:
		remedy = dedupe
	case ck.dest.History == nil:
		remedy = with(dedupe.Label, append(dedupe.Flags, "--map", roles.Trade+"="+id.name)...)
	}
	ck.doubt(aboutRepeats, id.name, text, eachIsATrade, remedy)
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
