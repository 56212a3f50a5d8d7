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

// findSide chooses the column that gives the most rows a side.
func (pr *proposer) findSide() {
	pr.sideWords = map[string]verdict{}
	sorting := where(pr.table.columns, func(c *column) bool { return c.sorts })
	for _, c := range sorting {
		for _, text := range c.valuesIn(pr.rows) {
			pr.sideWords[text] = verdictOf(text)
		}
	}
	if pr.isStated(roles.Side) {
		pr.useStatedSide()
		return
	}
	best := highest(sorting, func(c *column) int {
		return len(where(pr.rows, func(r *row) bool { return !r.misfit && pr.sideWords[r.cell(c)].isSide() }))
	})
	if named := where(best, sideName.names); len(named) > 0 {
		best = named
	}
	if len(best) == 0 { // its words may be unknown
		best = where(sorting, func(c *column) bool {
			isSide := roles.Of(c.title) == roles.Side || bothSides.names(c)
			return isSide && len(c.valuesIn(pr.rows)) > 0 && len(pr.columnsNamed(anyPrice)) > 0
		})
	}
	if len(best) == 0 {
		return
	}
	pr.side = best[0]
	for _, other := range best[1:] {
		contradicts := func(r *row) bool {
			own := pr.sideWords[r.cell(other)]
			return own.isSide() && pr.sideOf(r).isSide() && own != pr.sideOf(r)
		}
		if slices.ContainsFunc(pr.rows, contradicts) {
			pr.askColumn(roles.Side, "the columns "+listed(namesOf(best))+" give different sides")
		}
	}
}

// useStatedSide adds the words of a stated table to the known ones. Any other stated conversion decides alone.
func (pr *proposer) useStatedSide() {
	conversion, isOfSentences := strings.CutPrefix(pr.statedSideConversion(), "begins=")
	if conversion == "cash" {
		pr.cash = pr.statedColumn(roles.Side)
	}
	table := sideTable(conversion)
	if table == nil && conversion != "" && conversion != "side" {
		return
	}
	pr.side = pr.statedColumn(roles.Side)
	for _, pair := range table {
		word, meaning, _ := strings.Cut(pair, "=")
		v, ok := map[string]verdict{"0": buy, "1": sell, "2": noSide, "none": noSide}[meaning]
		if !ok {
			v = verdictOf(meaning)
		}
		for text := range pr.sideWords {
			typed := textio.Comparable(text)
			differsInCase := len(word) > 1 && strings.EqualFold(typed, word)
			begins := isOfSentences && source.BeginsWith(typed, word)
			if typed == word || differsInCase || begins {
				pr.sideWords[text] = v
			}
		}
	}
}

func (pr *proposer) mapSide() {
	all := pr.records
	defer func() { pr.records = all }()
	pr.records = pr.sided()
	field := pr.field(roles.Side)
	if pr.side == nil {
		pr.mapSideWithoutWords()
		return
	}
	var pairs []string
	allKnown, fitsTable := true, true
	for _, text := range pr.side.valuesIn(pr.records) {
		code, isKnown := shapes.ParseCode(roles.Side, text)
		allKnown = allKnown && isKnown && shapes.Side(code).String() == string(pr.sideWords[text])
		fitsTable = fitsTable && !strings.ContainsAny(text, ",={}\n\t")
		pairs = append(pairs, textio.Comparable(text)+"="+string(pr.sideWords[text]))
	}
	slices.Sort(pairs)
	const shortTable = 12
	signsAgree := !pr.anyRecord(func(r *row) bool { return pr.isNegative(r, pr.qty) != (pr.sideOf(r) == sell) })
	isHandy := fitsTable && len(pairs) <= shortTable
	beginnings := pr.beginningsOfSides()
	hasFigures := strings.ContainsAny(strings.Join(pairs, ""), "0123456789") // which the next file will not repeat
	switch {
	case allKnown:
		pr.addMap(field, pr.side, "side")
	case signsAgree && !isHandy:
		pr.Settings.Values.SignedQty = true
		if pr.table.find(field) == pr.side { // its name alone would fill the field
			pr.Settings.Maps = append(pr.Settings.Maps, field+"=")
		}
	case beginnings != nil && (!isHandy || hasFigures):
		pr.addMap(field, pr.side, "begins={"+strings.Join(beginnings, ",")+"}")
	case fitsTable:
		pr.addMap(field, pr.side, "{"+strings.Join(pairs, ",")+"}")
	case strings.HasPrefix(pr.statedSideConversion(), "begins="):
		pr.addMap(field, pr.side, pr.statedSideConversion())
	default:
		pr.ask(fmt.Sprintf("the sides in %q have commas or braces", pr.side.name), answer{IsManual: true,
			Label: "list the words with which they begin",
			Flags: []string{"--map", field + "=" + pr.side.name + ":begins={WORD=buy,OTHER=sell}"}})
	}
	// The next file has other words, so only the user's own are remembered.
	decision, isStated := pr.stated[field]
	if !isStated {
		decision = pr.side.name
	}
	pr.decide(field, decision)
}

// beginningsOfSides returns pairs such as Bought=buy for the sentences of the records, or nil if their first words do
// not tell the sides apart.
func (pr *proposer) beginningsOfSides() (pairs []string) {
	texts := pr.side.valuesIn(pr.records)
	for _, text := range texts {
		sentence, side := textio.Comparable(text), pr.sideWords[text]
		start := firstWords.FindString(sentence)
		for end := 1; end < len(start); end++ {
			if source.BeginsWith(sentence, start[:end]) && verdictOf(start[:end]) == side {
				start = start[:end]
			}
		}
		contradicts := func(other string) bool {
			return pr.sideWords[other] != side && source.BeginsWith(textio.Comparable(other), start)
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

func (pr *proposer) mapSideWithoutWords() {
	if pr.isStated(roles.Side) || pr.given.Values.SignedQty || pr.qty == nil {
		return
	}
	payments := where(pr.columnsNamed(plainMoney), func(c *column) bool {
		return !fee.names(c) && !pr.anyRecord(func(r *row) bool { return !pr.isNegative(r, c) })
	})
	cash := pr.provenCash()
	switch {
	case !pr.hasField(pr.field(roles.Side)):
	case pr.lacksPrices && len(pr.records) == 0: // --change gives each side
		pr.Settings.Sets = append(pr.Settings.Sets, pr.field(roles.Side)+"=none")
	case pr.hasNegatives(pr.records, pr.qty), pr.Settings.Values.SignedQty:
		pr.Settings.Values.SignedQty, pr.decisions.Values.SignedQty = true, true
	case cash != nil:
		pr.useCash(cash)
		pr.decide(pr.field(roles.Side), cash.name+":cash")
	// The other cases do not show how the source writes a sale, so they are not remembered.
	case len(payments) > 0:
		pr.useCash(payments[0])
	case len(pr.unexplained()) == 0:
		pr.Settings.Sets = append(pr.Settings.Sets, pr.field(roles.Side)+"=none")
		pr.note("the trades have no side")
	default:
		field := pr.field(roles.Side)
		pr.ask("no column has the usual words for a purchase and a sale, and no quantity is negative",
			withColumn("take the sides from a column", "--map", field+"=COLUMN:{WORD=buy,OTHER=sell}", roles.Side),
			with("all are purchases unless the quantity is negative", "--signed-qty"),
			with("store the trades without sides", "--set", field+"=none"))
	}
}

func (pr *proposer) useCash(c *column) {
	pr.cash = c
	pr.measure(c)
	pr.addMap(pr.field(roles.Side), c, "cash")
}
