package infer

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
)

// selectTrades sorts the rows, and adds the filters that leave out those that are no trades.
func (pr *proposer) selectTrades() {
	pr.markChanges()
	j := pr.newJudge()
	byFate, unclear := map[fate][]*row{}, map[*column][]*row{}
	for _, r := range pr.rows {
		f, c := j.fateOf(r)
		byFate[f] = append(byFate[f], r)
		unclear[c] = append(unclear[c], r)
	}
	pr.sure, pr.leftOut, pr.broken = byFate[stored], byFate[leftOut], byFate[broken]
	pr.records = slices.Concat(pr.sure, byFate[doubtful]) // the other questions concern the doubtful rows too
	for _, c := range pr.table.columns {
		if len(unclear[c]) > 0 {
			pr.unclear = append(pr.unclear, c)
			pr.askAboutWords(c, unclear[c])
		}
	}
	pr.leaveOut(pr.leftOut, slices.Concat(pr.records, pr.broken), j.reasons)
}

// markChanges replaces each row that a --change names by a copy with its direction. The copy has no price, so that no
// check takes that for the price of a trade.
func (pr *proposer) markChanges() {
	pr.rows = slices.Clone(pr.rows)
	for i, r := range pr.rows {
		k := slices.IndexFunc(pr.changes, func(c statedChange) bool { return c.Matches(r.cell(c.column), r.cell(pr.qty)) })
		if k < 0 || r.misfit {
			continue
		}
		marked := *r
		marked.change, marked.cells = pr.changes[k].Direction, slices.Clone(r.cells)
		if pr.px != nil && pr.px.index < len(r.cells) {
			marked.cells[pr.px.index] = ""
		}
		pr.rows[i] = &marked
	}
}

// askAboutWords asks about the rows that look like trades, but whose word in a column is not understood.
func (pr *proposer) askAboutWords(c *column, rows []*row) {
	const wordsMax = 64
	if i := slices.IndexFunc(rows, func(r *row) bool { return r.cell(c) == "" }); i >= 0 {
		pr.ask(fmt.Sprintf("line %d looks like a trade, but %q is empty", rows[i].line, c.name),
			with("leave out such rows", "--skip", c.name+"="), byHand("correct the file"))
	}
	words := c.valuesIn(rows)
	if len(words) == 0 {
		return
	}
	words = words[:min(len(words), wordsMax)]
	for i, word := range words {
		words[i] = textio.Comparable(word)
	}
	q := pr.questionAboutWords(c, words, rows[0].line)
	if len(words) > 1 && c == pr.side {
		q.First = pr.questionAboutWords(c, words[:1], rows[0].line)
	}
	pr.add(q)
}

// questionAboutWords covers all rows with the words. An assignment has one word for the shares that it delivers, which
// are a trade, and for the option that it removes, which has no side.
func (pr *proposer) questionAboutWords(c *column, words []string, line int) *importing.Question {
	store, leave := pr.givingSides(c, words), leavingOut(c, words...)
	haveSides := c != pr.side && pr.side != nil
	if c != pr.side {
		store.Flags, store.Placeholder, store.Values = pr.keepingKinds(c), "", nil
	}
	isChange := func(r *row) bool {
		return pr.lacksSide(r) && !isNothing(r.cell(pr.qty)) && slices.Contains(words, textio.Comparable(r.cell(c)))
	}
	if haveSides && slices.ContainsFunc(pr.leftOut, isChange) {
		both := pr.changingHoldings(pr.side, []string{""}, false)
		both.Label = "store those with a side as trades, and the others without a price"
		both.Flags = slices.Concat(store.Flags, both.Flags)
		store, haveSides = both, false
	}
	if c != pr.side && len(words) > 1 { // an --only does not combine with another, but a --skip does
		leave = withValue("leave out some of them, with commas between those, and store the others", "--skip",
			c.name+"=VALUES", "VALUES", valuesOf(words...)...)
		leave.Flags = append(pr.keepingKinds(c), leave.Flags...)
	}
	return &importing.Question{
		Text:    fmt.Sprintf("rows with %s in %q look like trades, the first on line %d", listed(words), c.name, line),
		Answers: []answer{store, leave, pr.changingHoldings(c, words, haveSides)},
	}
}

// keepingKinds returns the flag that stores the records, whatever their words in a column. It lists those if it can, so
// that a new word of a later file is a question.
func (pr *proposer) keepingKinds(c *column) []string {
	const listedMax = 24
	texts := c.valuesIn(pr.records)
	isFreeText := len(texts) > listedMax || !all(texts, fitsFilter)
	if isFreeText && kindName.names(c) && !slices.Contains(pr.known.Accept, aboutEvents+"="+c.name) {
		return []string{"--accept", aboutEvents + "=" + c.name}
	}
	if c.hasGapsIn(pr.records) {
		texts = append(texts, "")
	}
	return []string{"--only", c.name + "=" + strings.Join(texts, ",")}
}

// reviewExcluded keeps a remembered --only from dropping a kind of row that its author has never seen.
func (pr *proposer) reviewExcluded() {
	for _, f := range pr.filters {
		others := where(f.excluded, func(value string) bool { return verdictOf(value) != noTrade })
		if len(others) > 0 && !f.isGiven {
			only := f.Column + "=" + strings.Join(f.Values, ",")
			leave := leavingOut(f.column, others...)
			if !all(others, fitsFilter) {
				leave.Flags = []string{"--only", only}
			}
			pr.ask(fmt.Sprintf("earlier imports took only the rows with %s in %q, and this file also has %s",
				listed(f.Values), f.Column, listed(others)),
				with("store them too", "--only", only+","+strings.Join(others, ",")), leave)
		}
		if others = where(others, fitsFilter); len(others) > 0 {
			pr.decisions.Skip = append(pr.decisions.Skip, f.Column+"="+strings.Join(others, ","))
		}
	}
}

// leaveOut adds a --skip for each unwanted row, with a value that no wanted row has. It takes that from the first of
// the columns that are reasons to leave the row out, since any other value may be that of a trade in the next file.
func (pr *proposer) leaveOut(unwanted, wanted []*row, reasons func(*row) []*column) {
	if len(pr.table.columns) == 0 { // as in JSON with only nulls
		return
	}
	first := pr.table.columns[0]
	needed := map[*column]map[string]bool{}
	isNeeded := func(c *column, value string) bool {
		if needed[c] == nil {
			needed[c] = map[string]bool{}
			for _, r := range where(wanted, func(r *row) bool { return c.index < len(r.cells) }) {
				needed[c][r.cell(c)] = true
			}
		}
		return needed[c][value]
	}
	skipped := map[*column][]string{}
	for _, r := range unwanted {
		columns := where(reasons(r), func(c *column) bool { return c != nil })
		withFirst := append(slices.Clone(columns), first)
		i := slices.IndexFunc(withFirst, func(c *column) bool {
			value := r.cell(c)
			if c.index >= len(r.cells) && !source.IsFootnote(r.cells) {
				return false
			}
			// The sample proves nothing about other values: see sampler.
			isNoAmount := isNothing(value) && slices.Contains(columns, c)
			isDecoration := r.misfit || otherWord.hasWord(value)
			isLabel := c == first && value != "" && !isFigure(value) && isDecoration
			isReason := c.sorts && slices.Contains(columns, c)
			isProven := isReason || isNoAmount || isLabel
			return isProven && fitsFilter(value) && !isNeeded(c, value)
		})
		if i < 0 && !r.misfit { // the import reports a misfit itself
			pr.unfiltered = r
			return
		}
		if i >= 0 {
			skipped[withFirst[i]] = append(skipped[withFirst[i]], textio.Comparable(r.cell(withFirst[i])))
		}
	}
	for _, c := range pr.table.columns {
		if values := skipped[c]; len(values) > 0 {
			slices.Sort(values)
			pr.Settings.Skip = append(pr.Settings.Skip, c.name+"="+strings.Join(slices.Compact(values), ","))
		}
	}
}
