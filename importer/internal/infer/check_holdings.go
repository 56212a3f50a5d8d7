package infer

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
)

// A row that may change a holding is stored by --change, or belongs to a group that the user has seen and left out.

func (ck *checker) checkRows() {
	a := ck.newAudit()
	hasAsked := a.askAboutHoldings(ck.records[len(ck.sure):])
	a.doubtCashDividends()
	switch {
	case hasAsked:
	case len(ck.records) == 0 && !ck.recalled:
		ck.ask("no row looks like a trade", withValue("say which are", "--only", "COLUMN=VALUE", "COLUMN=VALUE"))
	case ck.unfiltered != nil:
		ck.ask(fmt.Sprintf("line %d is no trade, but no single value tells it from the trades", ck.unfiltered.line),
			withValue("", "--skip", "COLUMN=VALUE", "COLUMN=VALUE"))
	}
}

// A group is the rows with one value in a column. A value that ends in * is the start of their sentences.
type group struct {
	column *column
	value  string
}

func (g group) String() string { return g.column.name + "=" + g.value }

func (g group) fitsFilter() bool { return !strings.HasSuffix(g.value, "*") }

// askAboutHoldings accounts for the rows that inference leaves out, and for those that a stated filter excludes. The
// groups of one column that have the same answers make one question. It reports whether there is any. A value of
// the rows that are in question already gets no second question.
func (a audit) askAboutHoldings(inQuestion []*row) bool {
	const groupsMax = 64
	if a.qty == nil {
		return false
	}
	var groups []group
	members := map[group][]*row{}
	rows := slices.Concat(a.leftOut, where(a.excluded, a.isExcludedByKind))
	for _, r := range a.withoutOrderTotals(where(rows, a.mayChangeHolding)) {
		g := a.groupOf(r)
		isAccepted := !g.fitsFilter() && a.isAccepted(aboutRows, g.String())
		isAsked := slices.ContainsFunc(a.unclear, func(c *column) bool {
			isCovered := c == g.column || (c != a.side && a.lacksSide(r))
			return isCovered && slices.ContainsFunc(inQuestion, func(other *row) bool { return other.cell(c) == r.cell(c) })
		})
		if isAccepted || a.isSkippedKnowingly(r) || isAsked {
			continue
		}
		if members[g] == nil {
			groups = append(groups, g)
		}
		members[g] = append(members[g], r)
	}
	var kinds []kindOfGroup
	byKind := map[kindOfGroup][]group{}
	for _, g := range groups[:min(len(groups), groupsMax)] {
		kind := a.kindOf(g, members[g])
		if byKind[kind] == nil {
			kinds = append(kinds, kind)
		}
		byKind[kind] = append(byKind[kind], g)
	}
	for _, kind := range kinds {
		a.add(a.questionAbout(kind, byKind[kind], members))
	}
	return len(groups) > 0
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
	a.acceptIf(f.Not && f.isGiven, aboutRows, subject)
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
	// A remark such as "Split 2:1" differs from row to row.
	hasFigures := strings.ContainsAny(value[strings.Index(value+" ", " "):], "0123456789")
	if !isSentence(value) && !hasFigures {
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

// A kindOfGroup has all that decides the answers about a group.
type kindOfGroup struct {
	column      *column
	hasQuantity bool
	hasSides    bool // in another column
	takesSides  bool // its rows are trades as soon as its value has a side
	isUnlisted  bool // its rows are trades as soon as an --only lists its value
}

func (a audit) kindOf(g group, rows []*row) kindOfGroup {
	isPriced := g.fitsFilter() && all(rows, func(r *row) bool { return a.unitPrice(r) != 0 })
	f := rows[0].filter
	return kindOfGroup{column: g.column, hasQuantity: !isNothing(rows[0].cell(a.qty)),
		hasSides:   g.column != a.side && all(rows, a.hasSide),
		takesSides: isPriced && g.column == a.side && g.value != "" && f == nil,
		isUnlisted: isPriced && f != nil && !f.Not}
}

func (a audit) questionAbout(kind kindOfGroup, groups []group, members map[group][]*row) *importing.Question {
	var texts, words, skipped []string
	leave := with("leave them out")
	for _, g := range groups {
		texts = append(texts, g.value)
		for _, r := range members[g] {
			words = append(words, a.otherWords(r, g.column)...)
		}
		if g.fitsFilter() {
			skipped = append(skipped, g.value)
		} else {
			leave.Flags = append(leave.Flags, "--accept", aboutRows+"="+g.String())
		}
	}
	if len(skipped) > 0 {
		leave.Flags = append(leavingOut(kind.column, skipped...).Flags, leave.Flags...)
	}
	q := &importing.Question{Text: fmt.Sprintf("the rows with %s in %q", listed(texts), kind.column.name)}
	if len(words) > 0 {
		q.Text += " (" + listed(slices.Compact(slices.Sorted(slices.Values(words)))) + ")"
	}
	q.Text += fmt.Sprintf(" may change a holding, the first on line %d", members[groups[0]][0].line)
	switch {
	case !kind.hasQuantity && kind.hasSides:
		q.Answers = []answer{a.naming("name a column that has their quantity", roles.Quantity)}
	case kind.hasQuantity && kind.takesSides:
		q.Answers = []answer{a.givingSides(a.side, texts)}
	case kind.hasQuantity && kind.isUnlisted:
		q.Answers = []answer{byHand("add them to --only, which stores them as trades")}
	}
	store := byHand("write their quantity into the file")
	if kind.hasQuantity {
		store = a.changingHoldings(kind.column, texts, kind.hasSides)
	}
	q.Answers = append(q.Answers, store, leave)
	if len(groups) > 1 {
		q.First = a.questionAbout(kind, groups[:1], members)
	}
	return q
}
