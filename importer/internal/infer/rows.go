package infer

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
	"example.com/ledger/internal/text/textio"
)

// A fate is what becomes of a row.
type fate uint8

const (
	stored   fate = iota
	leftOut       // it is no trade
	doubtful      // it looks like a trade, but one of its words is not understood
	broken        // it may be a damaged trade, which the import must report
)

// A judge knows the fate that each word gives a row that otherwise looks like a trade.
type judge struct {
	in      *inference
	columns []*column
	symbols []*column
	words   map[*column]map[string]fate
}

func (in *inference) newJudge() judge {
	j := judge{in: in, words: map[*column]map[string]fate{}}
	j.symbols = where(in.table.columns, func(c *column) bool { return symbolRank(c) > 0 && len(c.valuesIn(in.rows)) > 0 })
	for _, c := range in.table.columns {
		isKind := kindName.names(c) || statusName.names(c) || voidFlag.names(c)
		mayHideSides := in.side == nil && !orderType.names(c)
		isSettled := c == in.side || c == in.statedColumn(roles.Side) || in.isSelectedBy(c)
		if !c.sorts || isSettled {
			continue
		}
		if !isKind && !mayHideSides {
			continue
		}
		texts := c.valuesIn(in.rows)
		namesTrades := slices.ContainsFunc(texts, tradeWord.hasWord)
		j.columns = append(j.columns, c)
		j.words[c] = map[string]fate{}
		for _, text := range texts {
			switch {
			case voidFlag.names(c) && falseWord.matches(fold(text)):
			case voidFlag.names(c):
				j.words[c][text] = doubtful
			case statusName.names(c):
				j.words[c][text] = in.fateOfStatus(text, namesTrades)
			default:
				j.words[c][text] = fateOfKind(text, namesTrades || mayHideSides)
			}
		}
	}
	return j
}

// isOnlyOther is true of "Funding fee", but not of "Fixed income" or "Pending settlement", which may describe a trade.
func isOnlyOther(text string) bool {
	isUnknown := func(word string) bool { return !otherWord.matches(word) && !neutralWord.matches(word) }
	if otherWord.matches(fold(text)) {
		return true
	}
	return otherWord.hasWord(text) && !slices.ContainsFunc(wordsOf(text), isUnknown)
}

// fateOfKind judges a word of a column such as "type". Unless the column is known to tell trades from other rows, it
// may have types of orders or accounts, and its unknown words mean nothing.
func fateOfKind(text string, tellsTrades bool) fate {
	switch {
	case isOnlyOther(text):
		return leftOut
	case verdictOf(text).isSide():
		return stored
	case doubtfulWord.hasWord(text), otherWord.hasWord(text), orderEvent.matches(fold(text)):
		return doubtful
	case tellsTrades && !tradeWord.hasWord(text) && !neutralWord.hasWord(text):
		return doubtful
	}
	return stored
}

func (in *inference) fateOfStatus(text string, namesTrades bool) fate {
	isPartial, isUnfilled := partialWord.hasWord(text), unfilledWord.hasWord(text)
	showsFills := isFilled.names(in.qty) || lastFill.names(in.qty)
	switch {
	case isOnlyOther(text), strings.HasSuffix(fold(text), "summary"):
		return leftOut
	case otherWord.hasWord(text):
		return doubtful
	case namesTrades && fold(text) == "order": // it sums up the executions below it
		return leftOut
	case showsFills && isPartial, showsFills && isUnfilled: // that much has traded, whatever became of the rest
		return stored
	case isPartial, negation.hasWord(text):
		return doubtful
	case isUnfilled && in.hasFillPrice(): // some of it has traded, or it would have no such price
		return doubtful
	case isUnfilled:
		return leftOut
	case doubtfulWord.hasWord(text):
		return doubtful
	case tradeWord.hasWord(text), doneWord.hasWord(text):
		return stored
	}
	return doubtful
}

// fateOf also returns the column that makes a row doubtful.
func (j judge) fateOf(r *row) (fate, *column) {
	in := j.in
	if r.misfit {
		return in.fateOfMisfit(r), nil
	}
	var unclear *column
	for _, c := range j.columns {
		switch j.words[c][r.cell(c)] {
		case leftOut:
			return leftOut, nil
		case doubtful:
			unclear = c
		}
	}
	side := in.sideOf(r)
	if in.side != nil && !side.isSide() {
		unclear = in.side
	}
	noQuantity := in.qty != nil && isNothing(r.cell(in.qty))
	noPrice := in.px != nil && isNothing(r.cell(in.px))
	noSymbol := len(j.symbols) > 0 && !slices.ContainsFunc(j.symbols, func(c *column) bool { return r.cell(c) != "" })
	isPlainTrade := side.isSide() && unclear == nil
	switch {
	case side == noTrade:
		return leftOut, nil
	case noQuantity && isPlainTrade && !isFilled.names(in.qty) && !strings.Contains(r.cell(in.qty), "0"):
		return broken, nil
	case noQuantity, noPrice && unclear != nil, noSymbol && unclear != nil:
		return leftOut, nil
	case unclear != nil:
		return doubtful, unclear
	}
	return stored, nil
}

// fateOfMisfit tells a footnote or a total from a row that has lost or gained a cell.
func (in *inference) fateOfMisfit(r *row) fate {
	const wordMax = 24
	figures := len(where(r.cells, isFigure))
	hasSide := slices.ContainsFunc(r.cells, func(cell string) bool {
		return len(cell) <= wordMax && verdictOf(cell).isSide()
	})
	switch {
	case hasSide:
		return broken
	case in.sideOf(r) == noTrade, otherWord.hasWord(r.cells[0]):
		return leftOut
	case isFigure(r.cells[0]), figures > 1:
		return broken
	}
	return leftOut
}

// selectTrades sets in.records, and the filters that leave out the other rows.
func (in *inference) selectTrades() {
	j := in.newJudge()
	byFate, doubts := map[fate][]*row{}, map[*column][]*row{}
	for _, r := range in.rows {
		f, c := j.fateOf(r)
		byFate[f] = append(byFate[f], r)
		doubts[c] = append(doubts[c], r)
	}
	in.records = byFate[stored]
	for _, c := range in.table.columns {
		if rows := doubts[c]; len(rows) > 0 {
			in.askAboutWords(c, rows)
		}
	}
	if len(in.questions) > 0 { // the other questions concern these rows too
		in.records = append(in.records, byFate[doubtful]...)
		return
	}
	if len(in.records) == 0 && !in.recalled {
		in.ask("no row looks like a trade: say which are", "--only", "COLUMN=VALUE")
		return
	}
	in.warnOfMovements(byFate[leftOut], j)
	in.leaveOut(byFate[leftOut], slices.Concat(in.records, byFate[broken]),
		slices.Concat([]*column{in.side}, j.columns, []*column{in.qty, in.px}))
}

// warnOfMovements names the rows that are no trades, but still change what an account holds.
func (in *inference) warnOfMovements(others []*row, j judge) {
	others = where(others, func(r *row) bool { return !r.misfit && !isNothing(r.cell(in.qty)) })
	for _, c := range append([]*column{in.side}, j.columns...) {
		if words := where(c.valuesIn(others), movingWord.hasWord); len(words) > 0 && !statusName.names(c) {
			in.note("warning: positions will lack the quantities of the rows with %s, which are no trades", listed(words))
		}
	}
}

func (in *inference) askAboutWords(c *column, rows []*row) {
	words := c.valuesIn(rows)
	for i, word := range words {
		words[i] = textio.Comparable(word)
	}
	text := fmt.Sprintf("rows with %s in %q look like trades, the first on line %d", listed(words), c.name, rows[0].line)
	words = words[:min(len(words), 12)]
	skip := shellWords([]string{"--skip", c.name + "=" + strings.Join(words, ",")})
	switch {
	case len(words) == 0:
		in.ask(fmt.Sprintf("line %d looks like a trade, but %q is empty: correct it, or leave such rows out",
			rows[0].line, c.name), "--skip", c.name+"=")
	case c == in.side:
		in.ask(text+": say for each whether it is buy or sell, or leave them out with "+skip,
			"--map", in.field(roles.Side)+"="+c.name+":{"+strings.Join(words, "=SIDE,")+"=SIDE}")
	default:
		in.ask(text+": list all values that are trades, or leave these out with "+skip, "--only", c.name+"=VALUES")
	}
}
