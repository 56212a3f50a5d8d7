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
	in      *inference
	columns []*column
	symbols []*column
	words   map[*column]map[string]fate
}

func (in *inference) newJudge() judge {
	j := judge{in: in, words: map[*column]map[string]fate{}}
	j.symbols = where(in.table.columns, func(c *column) bool { return symbolRank(c) > 0 && len(c.valuesIn(in.rows)) > 0 })
	for _, c := range in.table.columns {
		isSettled := c == in.side || c == in.statedColumn(roles.Side) || in.isSelectedBy(c)
		if isSettled {
			continue
		}
		if fates := in.judgeWords(c); fates != nil {
			j.columns = append(j.columns, c)
			j.words[c] = fates
		}
	}
	return j
}

// judgeWords returns the fate that each word of a column gives its rows, or nil if the words say nothing about that.
func (in *inference) judgeWords(c *column) map[string]fate {
	texts := c.valuesIn(in.rows)
	namesTrades := c.sorts && slices.ContainsFunc(texts, tradeWord.hasWord)
	mayHideSides := in.side == nil && !orderType.names(c)
	isKind := kindName.names(c) || (mayHideSides && !in.namesEvents(c))
	var fateOf func(text string) fate
	switch {
	case voidFlag.names(c):
		fateOf = fateOfFlag
	case statusName.names(c) && in.hasOneHarmlessValue(c):
		fateOf = func(text string) fate { return fateOfKind(text, false) }
	case statusName.names(c):
		fateOf = func(text string) fate { return in.fateOfStatus(text, namesTrades) }
	case c.sorts && isKind:
		tellsTrades := namesTrades || mayHideSides
		fateOf = func(text string) fate { return fateOfKind(text, tellsTrades) }
	case in.namesEvents(c) && !in.isFullyMapped():
		isStatus := c.sorts && slices.ContainsFunc(texts, isDone)
		fateOf = func(text string) fate { return in.fateOfEvent(text, isStatus) }
	default:
		return nil
	}
	hasDone := slices.ContainsFunc(texts, isDone)
	fates := map[string]fate{}
	for _, text := range texts {
		fates[text] = fateOf(text)
		isUnfilled := hasFailed(text) || (hasDone && unfilledWord.matches(fold(text)))
		isUnfilled = isUnfilled || (execType.names(c) && failedCode.matches(fold(text)))
		if isKind && isUnfilled && fates[text] == stored && !in.showsFills() {
			fates[text] = doubtful
		}
	}
	return fates
}

func isDone(text string) bool { return doneEvent.matches(fold(text)) }

func isHoldingEvent(text string) bool { return holdingEvent.matches(fold(text)) }

// hasFailed is true of "Cancelled by user", but not of "Good till cancelled".
func hasFailed(text string) bool {
	words := wordsOf(text)
	if len(words) > 1 && (words[0] == "order" || words[0] == "trade") {
		words = words[1:]
	}
	return len(words) > 0 && failedEvent.matches(words[0])
}

// namesEvents reports whether the words of a column, whatever its name, tell trades from other rows.
func (in *inference) namesEvents(c *column) bool {
	const wordsMax = 64
	if symbolRank(c) > 0 || accountName.names(c) || strings.HasPrefix(c.key, "account") || otherTime.names(c) {
		return false
	}
	texts := where(c.valuesIn(in.rows), isWord)
	if slices.ContainsFunc(texts, hasFailed) {
		return true
	}
	mixesEvents := len(texts) > 1 && slices.ContainsFunc(texts, isHoldingEvent)
	return len(texts) <= wordsMax && (mixesEvents || slices.ContainsFunc(texts, isDone))
}

// isFullyMapped reports whether flags name every column of a trade. Only columns with known names sort rows then.
func (in *inference) isFullyMapped() bool {
	isOpen := func(role string) bool { return !in.isStated(role) }
	hasOpen := slices.ContainsFunc([]string{roles.Symbol, roles.Side, roles.Quantity, roles.Price}, isOpen)
	return in.given.TimeColumn != "" && !in.recalled && !hasOpen
}

// hasOneHarmlessValue reports whether all rows with a quantity have the same status, which then sorts nothing.
func (in *inference) hasOneHarmlessValue(c *column) bool {
	texts := c.valuesIn(where(in.rows, func(r *row) bool { return !r.misfit && !isNothing(r.cell(in.qty)) }))
	if len(texts) != 1 || hasFailed(texts[0]) || failedCode.matches(fold(texts[0])) {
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
func (in *inference) fateOfEvent(text string, isStatus bool) fate {
	switch {
	case isDone(text), verdictOf(text).isSide():
		return stored
	case isStatus && !isNeverOfTrade(text) && in.fateOfStatus(text, false) == leftOut:
		return unlikely
	case isStatus:
		return in.fateOfStatus(text, false)
	case hasFailed(text) && !in.showsFills(), isHoldingEvent(text):
		return doubtful
	}
	return stored
}

// isNeverOfTrade is false of a word such as Open or Dividend, which may describe a trade's settlement or strategy.
func isNeverOfTrade(text string) bool {
	return hasFailed(text) || orderEvent.matches(fold(text)) || strings.HasPrefix(fold(text), "funding")
}

// showsFills reports whether the quantity is what has traded, whatever became of the rest of its order.
func (in *inference) showsFills() bool { return isFilled.names(in.qty) || lastFill.names(in.qty) }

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
	case tellsTrades && !tradeWord.hasWord(text) && !isDone(text) && !neutralWord.hasWord(text):
		return doubtful
	}
	return stored
}

func (in *inference) fateOfStatus(text string, namesTrades bool) fate {
	isPartial, isUnfilled := partialWord.hasWord(text), unfilledWord.hasWord(text)
	showsFills := in.showsFills()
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
	case isUnfilled && in.hasFillPrice(): // some of it has traded, or it would have no such price
		return doubtful
	case isUnfilled:
		return leftOut
	case doubtfulWord.hasWord(text):
		return doubtful
	case tradeWord.hasWord(text), doneWord.hasWord(text), isDone(text):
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
	if r.change != "" {
		return j.fateOfChange(r), nil
	}
	var unclear *column
	for _, c := range j.columns {
		switch j.words[c][r.cell(c)] {
		case leftOut:
			return leftOut, nil
		case unlikely:
			if in.side == nil || !in.sideOf(r).isSide() {
				return leftOut, nil
			}
			unclear = c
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

// fateOfChange leaves out a transfer that its status says has failed.
func (j judge) fateOfChange(r *row) fate {
	for _, c := range j.columns {
		isNamed := slices.ContainsFunc(j.in.changes, func(change statedChange) bool { return change.column == c })
		word := r.cell(c)
		if statusName.names(c) && !isNamed && hasFailed(word) && fold(word) != "expired" {
			return leftOut
		}
	}
	return stored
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
	in.markChanges()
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
			in.askAboutWords(c, rows, byFate[stored])
		}
	}
	a := in.newAudit(j)
	a.askAboutHoldings(byFate[leftOut])
	a.doubtCashDividends()
	if len(in.questions) > 0 { // the other questions concern these rows too
		in.records = append(in.records, byFate[doubtful]...)
		return
	}
	if len(in.records) == 0 && !in.recalled {
		in.ask("no row looks like a trade: say which are", "--only", "COLUMN=VALUE")
		return
	}
	in.leaveOut(byFate[leftOut], slices.Concat(in.records, byFate[broken]), j.reasons)
}

// reasons returns the columns that show a row to be no trade, the plainest first.
func (j judge) reasons(r *row) (columns []*column) {
	in := j.in
	add := func(isReason bool, c *column) {
		if isReason {
			columns = append(columns, c)
		}
	}
	add(in.sideOf(r) == noTrade, in.side)
	for _, c := range j.columns {
		add(slices.Contains([]fate{leftOut, unlikely}, j.words[c][r.cell(c)]), c)
	}
	add(r.misfit && !in.sideOf(r).isSide(), in.side)
	add(isNothing(r.cell(in.qty)), in.qty)
	add(!in.sideOf(r).isSide(), in.side)
	add(isNothing(r.cell(in.px)), in.px)
	for _, c := range j.columns {
		add(r.misfit || j.words[c][r.cell(c)] == doubtful, c)
	}
	return columns
}

// offerSides adds the answers that make a word of the column of sides a purchase, and a sale.
func (in *inference) offerSides(q *importing.Question, word string, otherFlags ...string) {
	field := in.field(roles.Side)
	for _, side := range []verdict{buy, sell} {
		table := append(tableOf(in.stated[field]), word+"="+string(side))
		flags := []string{"--map", field + "=" + in.side.name + ":{" + strings.Join(table, ",") + "}"}
		q.Offer(fmt.Sprintf("%q is a %s", word, side), append(flags, otherFlags...)...)
	}
}

func (in *inference) askAboutWords(c *column, rows, trades []*row) {
	words := c.valuesIn(rows)
	for i, word := range words {
		words[i] = textio.Comparable(word)
	}
	text := fmt.Sprintf("rows with %s in %q look like trades, the first on line %d", listed(words), c.name, rows[0].line)
	words = words[:min(len(words), 12)]
	skip := source.ShellWords("--skip", c.name+"="+strings.Join(words, ","))
	switch {
	case len(words) == 0:
		in.ask(fmt.Sprintf("line %d looks like a trade, but %q is empty: correct it, or leave such rows out",
			rows[0].line, c.name), "--skip", c.name+"=").Offer("leave them out", "--skip", c.name+"=")
	case c == in.side:
		field := in.field(roles.Side)
		q := in.ask(text+": say for each whether it is buy or sell, store them without a price with --change, or "+
			"leave them out with "+skip,
			"--map", field+"="+c.name+":{"+strings.Join(words, "=SIDE,")+"=SIDE}")
		q.Placeholder = "" // one word after the other
		in.offerSides(q, words[0])
		q.Offer(fmt.Sprintf("leave out the rows with %q", words[0]), "--skip", c.name+"="+words[0])
		in.offerChanges(q, group{c, words[0]}, false)
	default:
		q := in.ask(text+": list all values that are trades, store these without a price with --change, or leave "+
			"these out with "+skip, "--only", c.name+"=VALUES")
		all := slices.Concat(trades, rows)
		values := c.valuesIn(all)
		if c.hasGapsIn(all) {
			values = append(values, "")
		}
		q.OfferValue("they are trades", strings.Join(values, ","))
		for _, word := range words {
			q.Offer(fmt.Sprintf("leave out the rows with %q", word), "--skip", c.name+"="+word)
		}
	}
}
