package infer

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/shapes"
)

// A verdict is what the text in the column of sides says about its row.
type verdict string

const (
	unknown verdict = ""
	buy     verdict = "buy"
	sell    verdict = "sell"
	noSide  verdict = "none"
	noTrade verdict = "no trade"
)

func (v verdict) isSide() bool { return v != unknown && v != noTrade }

// phrases name a side only as a whole. "Long" alone names a position.
var phrases = map[string]verdict{"openlong": buy, "closeshort": buy, "openshort": sell, "closelong": sell,
	"reinvestshares": buy, "shortcover": buy, "bc": buy}

func verdictOf(text string) verdict {
	if code, ok := shapes.ParseCode(roles.Side, strings.TrimSpace(text)); ok && shapes.Side(code) != shapes.NoSide {
		return verdict(shapes.Side(code).String())
	}
	if v, ok := phrases[fold(text)]; ok {
		return v
	}
	// A sentence begins with what happened, and may continue with any name, such as "Best Buy" or "Total Market".
	words := strings.Fields(text)
	start := strings.Join(words[:min(len(words), 3)], " ")
	buys, sells, isOther := buyWord.hasWord(start), sellWord.hasWord(start), otherWord.hasWord(start)
	switch {
	case len(words) > 0 && fold(words[0]) == "reinvestment" && !doubtfulWord.hasWord(strings.Join(words[1:], " ")):
		return buy
	case doubtfulWord.hasWord(text):
		return unknown
	case isOther && !buys && !sells:
		return noTrade
	case isOther, buys == sells:
		return unknown
	case buys:
		return buy
	}
	return sell
}

func (in *inference) sideOf(r *row) verdict { return in.sideWords[r.cell(in.side)] }

// direction is 1 for a purchase, -1 for a sale, and 0 if the row shows neither.
func (in *inference) direction(r *row) float64 {
	isSale := in.isNegative(r, in.qty)
	switch {
	case r.change == source.In, r.change == source.Out:
		isSale = r.change == source.Out
	case r.change == source.Signed:
	case r.change == source.Close:
		return 0
	case in.side != nil:
		return map[verdict]float64{buy: 1, sell: -1}[in.sideOf(r)]
	case in.cash != nil:
		isSale = !in.isNegative(r, in.cash)
	case !in.Settings.Values.SignedQty:
		return 0
	}
	if isSale {
		return -1
	}
	return 1
}

// markSortingColumns sets column.sorts. Sentences, which fill the sample, count only if nothing shorter has the sides.
func (in *inference) markSortingColumns() {
	hasSide := func(text string) bool { return verdictOf(text).isSide() }
	found := in.isStated(roles.Side)
	for _, c := range in.table.columns {
		c.sorts = in.maySort(c)
		found = found || (c.sorts && slices.ContainsFunc(c.valuesIn(in.rows), hasSide))
	}
	if found || in.Settings.Values.SignedQty {
		return
	}
	for _, c := range in.table.columns {
		sentences := where(c.valuesIn(in.rows), func(text string) bool { return strings.Contains(text, " ") })
		if symbolRank(c) == 0 && !otherSide.names(c) && 2*len(where(sentences, hasSide)) > len(in.rows) {
			c.sorts = true
		}
	}
}

// maySort reports whether the words of a column may tell sides, or trades from other rows.
func (in *inference) maySort(c *column) bool {
	if c == in.statedColumn(roles.Side) {
		return !slices.Contains([]string{"sign", "cash"}, in.statedSideConversion())
	}
	if symbolRank(c) > 0 || otherSide.names(c) {
		return false
	}
	if sideName.names(c) || bothSides.names(c) || kindName.names(c) || statusName.names(c) || voidFlag.names(c) {
		return true
	}
	if in.namesEvents(c) && slices.ContainsFunc(c.valuesIn(in.rows), isDone) {
		return true
	}
	// Under another name, single letters and free text prove nothing.
	const wordsMax = 64
	texts := c.valuesIn(in.rows)
	return len(texts) <= wordsMax && slices.ContainsFunc(texts, func(text string) bool {
		return len(text) > 2 && verdictOf(text).isSide()
	})
}

// findSide chooses the column that gives the most rows a side.
func (in *inference) findSide() {
	in.sideWords = map[string]verdict{}
	sorting := where(in.table.columns, func(c *column) bool { return c.sorts })
	for _, c := range sorting {
		for _, text := range c.valuesIn(in.rows) {
			in.sideWords[text] = verdictOf(text)
		}
	}
	if in.isStated(roles.Side) {
		in.useStatedSide()
		return
	}
	best := highest(sorting, func(c *column) int {
		return len(where(in.rows, func(r *row) bool { return !r.misfit && in.sideWords[r.cell(c)].isSide() }))
	})
	if named := where(best, sideName.names); len(named) > 0 {
		best = named
	}
	if len(best) == 0 { // its words may be unknown
		best = where(sorting, func(c *column) bool {
			isSide := roles.Of(c.title) == roles.Side || bothSides.names(c)
			return isSide && len(c.valuesIn(in.rows)) > 0 && len(in.columnsNamed(anyPrice)) > 0
		})
	}
	if len(best) == 0 {
		return
	}
	in.side = best[0]
	for _, other := range best[1:] {
		contradicts := func(r *row) bool {
			own := in.sideWords[r.cell(other)]
			return own.isSide() && in.sideOf(r).isSide() && own != in.sideOf(r)
		}
		if slices.ContainsFunc(in.rows, contradicts) {
			in.askColumn(roles.Side, "the columns "+listed(namesOf(best))+" give different sides")
		}
	}
}

func (in *inference) statedSideConversion() string {
	_, conversion, _ := strings.Cut(in.stated[in.field(roles.Side)], ":")
	return conversion
}

// useStatedSide adds the words of a stated table to the known ones. Any other stated conversion decides alone.
func (in *inference) useStatedSide() {
	conversion, isOfSentences := strings.CutPrefix(in.statedSideConversion(), "begins=")
	if conversion == "cash" {
		in.cash = in.statedColumn(roles.Side)
	}
	table := sideTable(conversion)
	if table == nil && conversion != "" && conversion != "side" {
		return
	}
	in.side = in.statedColumn(roles.Side)
	for _, pair := range table {
		word, meaning, _ := strings.Cut(pair, "=")
		v, ok := map[string]verdict{"0": buy, "1": sell, "2": noSide, "none": noSide}[meaning]
		if !ok {
			v = verdictOf(meaning)
		}
		for text := range in.sideWords {
			typed := textio.Comparable(text)
			differsInCase := len(word) > 1 && strings.EqualFold(typed, word)
			begins := isOfSentences && source.BeginsWith(typed, word)
			if typed == word || differsInCase || begins {
				in.sideWords[text] = v
			}
		}
	}
}

// sideTable returns the pairs of a conversion such as {B=buy,S=sell}, or nil.
func sideTable(conversion string) []string {
	if !strings.HasPrefix(conversion, "{") || !strings.HasSuffix(conversion, "}") {
		return nil
	}
	return strings.Split(conversion[1:len(conversion)-1], ",")
}

func (in *inference) mapSide() {
	all := in.records
	defer func() { in.records = all }()
	in.records = where(all, func(r *row) bool { return r.change == "" || r.change == source.OwnSide })
	field := in.field(roles.Side)
	if in.side == nil {
		in.mapSideWithoutWords()
		in.checkHiddenSales()
		return
	}
	in.checkSales()
	var pairs []string
	allKnown, fitsTable := true, true
	for _, text := range in.side.valuesIn(in.records) {
		code, isKnown := shapes.ParseCode(roles.Side, text)
		allKnown = allKnown && isKnown && shapes.Side(code).String() == string(in.sideWords[text])
		fitsTable = fitsTable && !strings.ContainsAny(text, ",={}\n\t")
		pairs = append(pairs, textio.Comparable(text)+"="+string(in.sideWords[text]))
	}
	slices.Sort(pairs)
	const shortTable = 12
	signsAgree := !in.anyRecord(func(r *row) bool { return in.isNegative(r, in.qty) != (in.sideOf(r) == sell) })
	isHandy := fitsTable && len(pairs) <= shortTable
	beginnings := in.beginningsOfSides()
	hasFigures := strings.ContainsAny(strings.Join(pairs, ""), "0123456789") // which the next file will not repeat
	switch {
	case allKnown:
		in.addMap(field, in.side, "side")
	case signsAgree && !isHandy:
		in.Settings.Values.SignedQty = true
	case beginnings != nil && (!isHandy || hasFigures):
		in.addMap(field, in.side, "begins={"+strings.Join(beginnings, ",")+"}")
	case fitsTable:
		in.addMap(field, in.side, "{"+strings.Join(pairs, ",")+"}")
	default:
		in.ask(fmt.Sprintf("the sides in %q have commas or braces: list the words with which they begin", in.side.name),
			"--map", field+"="+in.side.name+":begins={WORD=buy,OTHER=sell}")
	}
	// The next file has other words, so only the user's own are remembered.
	decision, isStated := in.stated[field]
	if !isStated {
		decision = in.side.name
	}
	in.decide(field, decision)
}

// beginningsOfSides returns pairs such as Bought=buy for the sentences of the records, or nil if their first words do
// not tell the sides apart.
func (in *inference) beginningsOfSides() (pairs []string) {
	texts := in.side.valuesIn(in.records)
	for _, text := range texts {
		sentence, side := textio.Comparable(text), in.sideWords[text]
		start := firstWords.FindString(sentence)
		for end := 1; end < len(start); end++ {
			if source.BeginsWith(sentence, start[:end]) && verdictOf(start[:end]) == side {
				start = start[:end]
			}
		}
		contradicts := func(other string) bool {
			return in.sideWords[other] != side && source.BeginsWith(textio.Comparable(other), start)
		}
		if pair := start + "=" + string(side); !slices.Contains(pairs, pair) {
			if start == "" || slices.ContainsFunc(texts, contradicts) {
				return nil
			}
			pairs = append(pairs, pair)
		}
	}
	slices.Sort(pairs)
	return pairs
}

var firstWords = lazyregexp.New(`^\pL+([ -]\pL+){0,2}`)

func (in *inference) mapSideWithoutWords() {
	if in.isStated(roles.Side) || in.given.Values.SignedQty || in.qty == nil {
		return
	}
	payments := where(in.columnsNamed(plainMoney), func(c *column) bool {
		return !fee.names(c) && !in.anyRecord(func(r *row) bool { return !in.isNegative(r, c) })
	})
	cash := in.provenCash()
	switch {
	case !in.hasField(in.field(roles.Side)):
	case in.lacksPrices && len(in.records) == 0: // --change gives each side
		in.Settings.Sets = append(in.Settings.Sets, in.field(roles.Side)+"=none")
	case in.hasNegatives(in.records, in.qty), in.Settings.Values.SignedQty:
		if in.recalled && !in.decisions.Values.SignedQty && len(in.unexplained()) == 0 { // as in the case for none below
			in.doubt(aboutSales, in.qty.name, "this file has sales, but earlier ones were stored without sides, so "+
				"positions lack their purchases: import all files into a new stream with --signed-qty")
		}
		in.Settings.Values.SignedQty, in.decisions.Values.SignedQty = true, true
	case cash != nil:
		in.useCash(cash)
		in.decide(in.field(roles.Side), cash.name+":cash")
	// The other cases do not show how the source writes a sale, so they are not remembered.
	case len(payments) > 0:
		in.useCash(payments[0])
	case len(in.unexplained()) == 0:
		in.Settings.Sets = append(in.Settings.Sets, in.field(roles.Side)+"=none")
		in.note("the trades have no side")
	default:
		q := in.ask("no column has the usual words for a purchase and a sale, and no quantity is negative: name the column "+
			"and its words, or give --signed-qty if all are purchases, or --set side=none",
			"--map", in.field(roles.Side)+"=COLUMN:{WORD=buy,OTHER=sell}")
		q.Placeholder = ""
		q.Choose(roles.Side)
		q.Offer("a column shows the side")
		q.Offer("all are purchases unless the quantity is negative", "--signed-qty")
		q.Offer("the trades have no side", "--set", in.field(roles.Side)+"=none")
	}
}

func (in *inference) useCash(c *column) {
	in.cash = c
	in.measure(c)
	in.addMap(in.field(roles.Side), c, "cash")
}

// isUnexplained reports whether a column may have a role under an unknown name.
func (in *inference) isUnexplained(c *column) bool {
	hasRole := c.kept || c == in.px || c == in.qty || c == in.side
	return !hasRole && !idName.names(c) && !fee.names(c) && c.title != ""
}

func (in *inference) unexplained() []*column { return where(in.table.columns, in.isUnexplained) }
