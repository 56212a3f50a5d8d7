package infer

import (
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
)

// A fate is what becomes of a row.
type fate uint8

const (
	stored   fate = iota
	leftOut       // it is no trade
	unlikely      // it is no trade, unless it has a side: its word is in a column with an unknown name
	doubtful      // it looks like a trade, but one of its words is not understood
	broken        // it may be a damaged trade, which the import must report
)

// A judge knows the fate that each word gives a row that otherwise looks like a trade.
type judge struct {
	*mapping
	columns []*column
	symbols []*column
	words   map[*column]map[string]fate
}

func (mp *mapping) newJudge() judge {
	j := judge{mapping: mp, words: map[*column]map[string]fate{}}
	j.symbols = where(mp.table.columns, func(c *column) bool { return symbolRank(c) > 0 && len(c.valuesIn(mp.rows)) > 0 })
	for _, c := range mp.table.columns {
		isSettled := c == mp.side || c == mp.statedColumn(roles.Side) || mp.isSelectedBy(c)
		if isSettled {
			continue
		}
		if fates := j.judgeWords(c); fates != nil {
			j.columns = append(j.columns, c)
			j.words[c] = fates
		}
	}
	return j
}

// judgeWords returns the fate that each word of a column gives its rows, or nil if the words say nothing about that.
func (j judge) judgeWords(c *column) map[string]fate {
	texts := c.valuesIn(j.rows)
	namesTrades := c.sorts && slices.ContainsFunc(texts, func(text string) bool {
		return tradeWord.hasWord(text) || isDone(text)
	})
	mayHideSides := j.side == nil && !ofOrders.names(c)
	isKind := kindName.names(c) || (mayHideSides && !j.namesEvents(c)) || j.namesOrderEvents(c)
	var fateOf func(text string) fate
	switch {
	case voidFlag.names(c):
		fateOf = fateOfFlag
	case statusName.names(c) && j.hasOneHarmlessValue(c):
		fateOf = func(text string) fate { return fateOfKind(text, true) }
	case statusName.names(c):
		fateOf = func(text string) fate { return j.fateOfStatus(text, namesTrades) }
	case c.sorts && isKind:
		fateOf = func(text string) fate {
			isFill := execType.names(c) && fillCode.matches(fold(text))
			return fateOfKind(text, isFill || isKindOfTrade(text, namesTrades) || j.acceptsKind(c, text))
		}
	case j.namesEvents(c) && !j.isFullyMapped():
		isStatus := c.sorts && slices.ContainsFunc(texts, isDone)
		fateOf = func(text string) fate { return j.fateOfEvent(text, isStatus) }
	default:
		return nil
	}
	fates := map[string]fate{}
	for _, text := range texts {
		fates[text] = fateOf(text)
	}
	return fates
}

// hasOneHarmlessValue reports whether all rows with a quantity have the same status, which then sorts nothing.
func (j judge) hasOneHarmlessValue(c *column) bool {
	texts := c.valuesIn(where(j.rows, func(r *row) bool { return !r.misfit && !isNothing(r.cell(j.qty)) }))
	isSame := len(texts) > 0 && all(texts, func(text string) bool { return looks(text) == looks(texts[0]) })
	if !isSame || hasFailed(texts[0]) || failedCode.matches(fold(texts[0])) {
		return false
	}
	alarming := []*pattern{unfilledWord, partialWord, doubtfulWord, otherWord, orderEvent, negation}
	isAlarming := slices.ContainsFunc(alarming, func(p *pattern) bool { return p.hasWord(texts[0]) })
	return !isAlarming && !strings.HasSuffix(fold(texts[0]), "summary")
}
func fateOfFlag(text string) fate {
	if falseWord.matches(fold(text)) {
		return stored
	}
	return doubtful
}

// fateOfEvent judges a word under an unknown name. Only beside a word for a trade does it leave out a row unasked.
func (j judge) fateOfEvent(text string, isStatus bool) fate {
	switch {
	case isDone(text), verdictOf(text).isSide():
		return stored
	case isStatus && !isNeverOfTrade(text) && j.fateOfStatus(text, false) == leftOut:
		return unlikely
	case isStatus:
		return j.fateOfStatus(text, false)
	case hasFailed(text) && !j.showsFills(), isHoldingEvent(text):
		return doubtful
	}
	return stored
}

// acceptsKind reports whether the user has said that an unknown word, or each one of its column, is that of a trade.
func (j judge) acceptsKind(c *column, text string) bool {
	name := aboutEvents + "=" + c.name
	return slices.Contains(j.known.Accept, name) || slices.Contains(j.known.Accept, name+"="+text)
}

// fateOfKind judges a word of a column such as "type". Each word is known, or asked about.
func fateOfKind(text string, isKnown bool) fate {
	switch {
	case isOnlyOther(text):
		return leftOut
	case verdictOf(text).isSide():
		return stored
	case !isKnown, doubtfulWord.hasWord(text), otherWord.hasWord(text), isOrderEvent(text), hasFailed(text):
		return doubtful
	}
	return stored
}

func (j judge) fateOfStatus(text string, namesTrades bool) fate {
	isPartial, isUnfilled := partialWord.hasWord(text), unfilledWord.hasWord(text)
	showsFills := j.showsFills()
	switch {
	case isOnlyOther(text), strings.HasSuffix(fold(text), "summary"):
		return leftOut
	case otherWord.hasWord(text):
		return doubtful
	case namesTrades && fold(text) == "order": // it sums up the executions below it
		return leftOut
	case showsFills && isPartial, showsFills && isUnfilled:
		return stored
	case isPartial, negation.hasWord(text):
		return doubtful
	case isUnfilled && j.hasFillPrice(): // some of it has traded, or it would have no such price
		return doubtful
	case isUnfilled:
		return leftOut
	case doubtfulWord.hasWord(text), orderEvent.hasWord(text):
		return doubtful
	case tradeWord.hasWord(text), doneWord.hasWord(text), isDone(text), fold(text) == "order":
		return stored
	}
	return doubtful
}

// fateOf also returns the column that makes a row doubtful.
func (j judge) fateOf(r *row) (fate, *column) {
	if r.misfit {
		return j.fateOfMisfit(r), nil
	}
	if r.change != "" {
		return j.fateOfChange(r), nil
	}
	var unclear *column
	for _, c := range j.columns {
		switch j.words[c][r.cell(c)] {
		case leftOut:
			return leftOut, nil
		case unlikely:
			if j.side == nil || !j.sideOf(r).isSide() {
				return leftOut, nil
			}
			unclear = c
		case doubtful:
			unclear = c
		}
	}
	side := j.sideOf(r)
	if unclear != nil && j.lacksSide(r) { // such as the option of an assignment
		return leftOut, nil
	}
	if j.side != nil && !side.isSide() {
		unclear = j.side
	}
	noQuantity := j.qty != nil && isNothing(r.cell(j.qty))
	noPrice := j.px != nil && isNothing(r.cell(j.px))
	noSymbol := len(j.symbols) > 0 && !slices.ContainsFunc(j.symbols, func(c *column) bool { return r.cell(c) != "" })
	isPlainTrade := side.isSide() && unclear == nil
	switch {
	case side == noTrade:
		return leftOut, nil
	case noQuantity && isPlainTrade && !isFilled.names(j.qty) && !strings.Contains(r.cell(j.qty), "0"):
		return broken, nil
	case noQuantity, noPrice && unclear != nil, noSymbol && unclear != nil:
		return leftOut, nil
	case unclear != nil:
		return doubtful, unclear
	}
	return stored, nil
}

func (mp *mapping) lacksSide(r *row) bool { return mp.side != nil && r.cell(mp.side) == "" }

// fateOfChange leaves out a transfer that its status says has failed.
func (j judge) fateOfChange(r *row) fate {
	for _, c := range j.columns {
		isNamed := slices.ContainsFunc(j.changes, func(change statedChange) bool { return change.column == c })
		word := r.cell(c)
		if statusName.names(c) && !isNamed && hasFailed(word) && fold(word) != "expired" {
			return leftOut
		}
	}
	return stored
}

// fateOfMisfit tells a footnote, a total or a summary from a row that has lost or gained a cell.
func (mp *mapping) fateOfMisfit(r *row) fate {
	figures := len(where(r.cells, isFigure))
	switch {
	case slices.ContainsFunc(r.cells, isSideCell):
		return broken
	case r.isSummary, mp.sideOf(r) == noTrade, otherWord.hasWord(r.cells[0]):
		return leftOut
	case isFigure(r.cells[0]), figures > 1:
		return broken
	}
	return leftOut
}

// reasons returns the columns that show a row to be no trade, the plainest first.
func (j judge) reasons(r *row) (columns []*column) {
	add := func(isReason bool, c *column) {
		if isReason {
			columns = append(columns, c)
		}
	}
	add(j.sideOf(r) == noTrade, j.side)
	for _, c := range j.columns {
		add(slices.Contains([]fate{leftOut, unlikely}, j.words[c][r.cell(c)]), c)
	}
	add(r.misfit && !j.sideOf(r).isSide(), j.side)
	add(isNothing(r.cell(j.qty)), j.qty)
	add(!j.sideOf(r).isSide(), j.side)
	add(isNothing(r.cell(j.px)), j.px)
	for _, c := range j.columns {
		add(r.misfit || j.words[c][r.cell(c)] == doubtful, c)
	}
	return columns
}

// keepRows returns the ways to store a group of skipped rows. The caller removes the value from a given --skip.
func (mp *mapping) keepRows(rows importing.SkippedRows) *importing.Question {
	q := &importing.Question{}
	c, value := mp.table.find(rows.Column), textio.Comparable(rows.Value)
	if c == nil || !fitsFilter(value) {
		return q
	}
	excluding := where(mp.filters, func(f *statedFilter) bool {
		return f.column == c && slices.Contains(f.Values, value) == f.Not
	})
	wanted := append(c.valuesIn(mp.records), value)
	if c.hasGapsIn(mp.records) {
		wanted = append(wanted, "")
	}
	for _, f := range where(mp.filters, func(f *statedFilter) bool { return f.column == c && !f.Not }) {
		wanted = append(wanted, f.Values...)
	}
	slices.Sort(wanted)
	var flags []string
	isGivenSkip := len(excluding) == 1 && excluding[0].Not && excluding[0].isGiven
	if !isGivenSkip && (len(excluding) > 0 || c != mp.side) {
		flags = []string{"--only", c.name + "=" + strings.Join(slices.Compact(wanted), ",")}
	}
	lacksSide := c == mp.side && !mp.sideWords[rows.Value].isSide() && !verdictOf(value).isSide()
	switch {
	case lacksSide && !isGivenSkip && value != "":
		sides := mp.givingSides(c, []string{value})
		sides.Flags = append(flags, sides.Flags...)
		q.Answers = []answer{sides}
	case isGivenSkip, len(excluding) > 0, c.sorts && !lacksSide:
		q.Answers = []answer{with("store them", flags...)}
	}
	return q
}
