package infer

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
)

// A row that may change a holding is stored by --change, or belongs to a group that the user has seen and left out.

// A statedChange is a given or remembered --change.
type statedChange struct {
	source.Change
	column *column
}

func (in *inference) statedChanges() (changes []statedChange, _ error) {
	for _, text := range in.Settings.Change {
		change, err := source.ParseChange(text)
		if err != nil {
			return nil, err
		}
		c := in.table.find(change.Column)
		if c == nil {
			return nil, undecided("%s has no column %q for --change; it has %s", in.table.files[0].Name, change.Column,
				listed(namesOf(in.table.columns)))
		}
		changes = append(changes, statedChange{change, c})
	}
	return changes, nil
}

// names is for the survey, which does not know the column of the quantity yet.
func (c statedChange) names(r *row) bool { return !r.misfit && c.Matches(r.cell(c.column), "1") }

// markChanges sets row.change. It empties the price of those rows, so that no check takes that for one of a trade.
func (in *inference) markChanges() {
	for _, r := range where(in.rows, func(r *row) bool { return !r.misfit }) {
		i := slices.IndexFunc(in.changes, func(c statedChange) bool { return c.Matches(r.cell(c.column), r.cell(in.qty)) })
		if i < 0 {
			continue
		}
		r.change = in.changes[i].Direction
		if in.px != nil && in.px.index < len(r.cells) {
			r.cells[in.px.index] = ""
		}
	}
}

// hasOnlyChanges reports whether --change names each row that has a quantity.
func (in *inference) hasOnlyChanges() bool {
	isOther := func(r *row) bool {
		isChange := slices.ContainsFunc(in.changes, func(c statedChange) bool { return c.names(r) })
		return !r.misfit && !isChange && !isNothing(r.cell(in.qty))
	}
	return len(in.changes) > 0 && in.qty != nil && !slices.ContainsFunc(in.rows, isOther)
}

// trades returns the records without the changes.
func (in *inference) trades() []*row {
	return where(in.records, func(r *row) bool { return r.change == "" })
}

// A group is the rows with one value in a column. A value that ends in * is the start of their sentences.
type group struct {
	column *column
	value  string
}

func (g group) String() string { return g.column.name + "=" + g.value }

// askAboutHoldings accounts for the rows that inference leaves out, and for those that a stated filter excludes.
func (a audit) askAboutHoldings(leftOut []*row) {
	const questionsMax = 12
	a.findTables(slices.Concat(leftOut, a.excluded))
	if a.qty == nil {
		return
	}
	rows := slices.Concat(leftOut, where(a.excluded, a.isExcludedByKind))
	var groups []group
	members := map[group][]*row{}
	for _, r := range a.withoutOrderTotals(where(rows, a.mayChangeHolding)) {
		g := a.groupOf(r)
		isAccepted := !g.fitsFilter() && a.isAccepted(aboutRows, g.String())
		if isAccepted || a.isSkippedKnowingly(r) {
			continue
		}
		if members[g] == nil {
			groups = append(groups, g)
		}
		members[g] = append(members[g], r)
	}
	for _, g := range groups[:min(len(groups), questionsMax)] {
		a.askAboutGroup(g, members[g])
	}
}

// isExcludedByKind is false of a filter that selects an account, a symbol or a section, whose other rows belong
// elsewhere.
func (a audit) isExcludedByKind(r *row) bool {
	f := r.filter
	if f.isSection() {
		return false
	}
	return slices.Contains(a.kinds, f.column) || (f.Not && isNothing(r.cell(f.column)) && !isWord(r.cell(f.column)))
}

// isSkippedKnowingly reports whether the user has left out rows like this one. A given --skip covers the rows of its
// own files, and the stream remembers their kinds. An --only says nothing about the rows that it does not list.
func (a audit) isSkippedKnowingly(r *row) bool {
	f := r.filter
	if f == nil {
		return false
	}
	g := group{f.column, textio.Comparable(r.cell(f.column))}
	subject := strings.Join(append([]string{g.String()}, a.otherWords(r, f.column)...), "/")
	if f.Not && f.isGiven {
		a.accept(aboutRows, subject)
	}
	return a.isAccepted(aboutRows, subject)
}

// otherWords returns what the other columns say that a row is.
func (a audit) otherWords(r *row, except *column) (words []string) {
	for _, c := range a.kinds {
		word := textio.Comparable(r.cell(c))
		isKind := kindName.names(c) || (c == a.side && !a.hasSide(r))
		if c != except && isKind && word != "" && !isSentence(word) && !verdictOf(word).isSide() {
			words = append(words, word)
		}
	}
	return words
}

func isSentence(text string) bool {
	const wordsMax = 4
	return !fitsFilter(text) || len(strings.Fields(text)) > wordsMax
}

func (g group) fitsFilter() bool { return !strings.HasSuffix(g.value, "*") }

// groupOf names a row by a value that no stored row has, so that the advised flag covers no other rows. Of several
// columns, it takes the one that tells the most kinds apart.
func (a audit) groupOf(r *row) group {
	isOwn := func(c *column) bool { return c != nil && !slices.Contains(a.valuesOfTrades(c), r.cell(c)) }
	columns := where(a.kinds, func(c *column) bool {
		isOfTrades := verdictOf(r.cell(c)).isSide() || isDone(r.cell(c)) // in the next file, if not in this one
		return r.cell(c) != "" && isOwn(c) && !isOfTrades
	})
	isNamed := func(c *column) bool { return kindName.names(c) || sideName.names(c) }
	if named := where(columns, isNamed); len(named) > 0 {
		columns = named
	}
	switch {
	case r.filter != nil:
		columns = []*column{r.filter.column}
	case slices.Contains(columns, a.side):
		columns = []*column{a.side}
	case len(columns) > 1:
		columns = highest(columns, func(c *column) int { return len(c.valuesIn(a.rows)) })
	case len(columns) == 0:
		columns = append(where(a.j.reasons(r), isOwn), a.qty)
	}
	c := columns[0]
	value := textio.Comparable(r.cell(c))
	if !isSentence(value) {
		return group{c, value}
	}
	value, _, _ = strings.Cut(value, ",")
	for end := range len(value) {
		startsTrade := func(text string) bool { return strings.HasPrefix(text, value[:end]) }
		if value[end] == ' ' && !slices.ContainsFunc(a.valuesOfTrades(c), startsTrade) {
			return group{c, value[:end] + "*"}
		}
	}
	return group{c, value + "*"}
}

// valuesOfTrades includes the empty value.
func (a audit) valuesOfTrades(c *column) []string {
	if a.values[c] == nil {
		trades := a.trades()
		a.values[c] = append([]string{}, c.valuesIn(trades)...)
		if c.hasGapsIn(trades) {
			a.values[c] = append(a.values[c], "")
		}
	}
	return a.values[c]
}

func (a audit) askAboutGroup(g group, rows []*row) {
	var words []string
	for _, r := range rows {
		words = append(words, a.otherWords(r, g.column)...)
	}
	slices.Sort(words)
	text := fmt.Sprintf("the rows with %.60q in %q", g.value, g.column.name)
	if len(words) > 0 {
		text += " (" + listed(slices.Compact(words)) + ")"
	}
	text += fmt.Sprintf(" may change a holding, the first on line %d: ", rows[0].line)
	leave := []string{"--skip", g.String()}
	if !g.fitsFilter() {
		leave = []string{"--accept", aboutRows + "=" + g.String()}
	}
	orLeave := ", or leave them out with " + source.ShellWords(leave...)
	var q *importing.Question
	switch lacksQuantity := isNothing(rows[0].cell(a.qty)); {
	case lacksQuantity && a.hasSide(rows[0]):
		q = a.ask(text+"name a column that has their quantity, or write it into the file"+orLeave,
			"--map", a.field(roles.Quantity)+"=COLUMN")
		q.Placeholder = ""
		q.Choose(roles.Quantity)
		q.Offer("another column has the quantity")
	case lacksQuantity:
		q = a.ask(text + "write their quantity into the file" + orLeave)
	default:
		q = a.askToStore(g, rows, text, orLeave)
	}
	q.Offer("leave them out", leave...)
}

// askToStore advises a direction only if the rows show one.
func (a audit) askToStore(g group, rows []*row, text, orLeave string) *importing.Question {
	direction := "DIRECTION"
	if !slices.ContainsFunc(rows, func(r *row) bool { return !a.hasSide(r) }) && g.column != a.side {
		direction = string(source.OwnSide)
	} else if a.hasNegatives(rows, a.qty) {
		direction = string(source.Signed)
	}
	text += "store them with --change"
	if direction == "DIRECTION" {
		text += " and the direction in, out, signed or close"
	}
	isPriced := !slices.ContainsFunc(rows, func(r *row) bool { return a.unitPrice(r) == 0 })
	takesSides := isPriced && g.column == a.side && g.fitsFilter() && g.value != "" && rows[0].filter == nil
	if takesSides {
		table := append(tableOf(a.stated[a.field(roles.Side)]), g.value+"=SIDE")
		text += ", or as trades at their price with " + source.ShellWords("--map",
			a.field(roles.Side)+"="+a.side.name+":{"+strings.Join(table, ",")+"}")
	} else if f := rows[0].filter; isPriced && f != nil && !f.Not {
		text += ", or as trades by listing them in --only"
	}
	q := a.ask(text+orLeave, "--change", g.String()+":"+direction)
	q.Placeholder = ""
	if takesSides {
		a.offerSides(q, g.value)
	}
	a.offerChanges(q, g, direction == string(source.OwnSide))
	if px := a.field(roles.Price); a.dest.History != nil && !a.hasNull(px) {
		a.before = append(a.before, a.alterCommand("--null", px+"=min"))
	}
	return q
}

func (in *inference) offerChanges(q *importing.Question, g group, hasSides bool) {
	offer := func(label string, d source.Direction) { q.Offer(label, "--change", g.String()+":"+string(d)) }
	if hasSides {
		offer("they change the holding as their side says, without a price", source.OwnSide)
	}
	offer("they add to the holding, without a price", source.In)
	offer("they take from the holding, without a price", source.Out)
	offer("they add, or take if the quantity is negative, without a price", source.Signed)
	offer("they close a long or a short position, without a price", source.Close)
}
