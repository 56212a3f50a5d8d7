package infer

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/schema"
)

// A proposer makes the decisions that no flag and no earlier import has made.
type proposer struct {
	mapping
	inquiry
	hasNoise bool    // a number needs rounding only because of floating point
	inexact  *column // it has more decimals than its stated field; may be nil
}

// propose returns a mapping, and the questions about what has several readings. The mapping then has the likeliest
// reading or none, so that check can ask its questions at the same time. propose stops early if ctx ends.
func propose(ctx context.Context, sample profile) (mapping, []*importing.Question) {
	p := proposer{profile: sample, Settings: sample.known, decisions: sample.known,
		kept: map[*column]bool{}}
	if c := sample.section; c != nil {
		p.Settings.Only = append(p.Settings.Only, c.name+"="+c.name)
	}
	p.findSide()
	if p.holdsTrades() {
		p.inheritAnswers()
		p.mapTrades(ctx)
	} else {
		p.mapOwnColumns(ctx)
	}
	p.mapStatedFields()
	p.Settings.Values.Numbers = p.numbers
	p.roundNoise()
	p.reviewExcluded()
	p.chooseMemory()
	return p.mapping, p.questions
}

// holdsTrades errs towards trades. Their doubts become questions, whereas any other table is stored as it is.
func (pr *proposer) holdsTrades() bool {
	if pr.table.isListing() || pr.matchesStream() {
		return false
	}
	has := func(p *pattern) bool { return len(pr.columnsNamed(p)) > 0 }
	names := map[string]*pattern{roles.Quantity: anyQuantity, roles.Price: anyPrice}
	lacking := where([]string{roles.Quantity, roles.Price}, func(role string) bool {
		return !pr.isStated(role) && !has(names[role])
	})
	if pr.side == nil && len(pr.columnsNamed(quoteOrBar)) >= 2 { // market data
		return false
	}
	lacksOnlyPrices := has(plainQuantity) && has(plainMoney) && has(kindName)
	exchangesAssets := len(pr.columnsNamed(exchangeOfAssets)) >= 2
	hasChanges := len(pr.changes) > 0 && has(anyQuantity)
	if pr.side != nil || hasChanges || lacking == nil || lacksOnlyPrices || exchangesAssets || pr.addsUpLikeTrades() {
		return true
	}
	if !pr.recalled && pr.hasField(pr.field(roles.Price)) {
		pr.lackingRoles = lacking
	}
	return false
}

func (pr *proposer) mapTrades(ctx context.Context) {
	pr.chooseDecimalOfTrades()
	pr.choosePriceAndQuantity()
	if pr.listsStates() {
		pr.mapStates(ctx)
		return
	}
	pr.hasTrades = true
	pr.selectTrades()
	if len(pr.records) == 0 && !pr.recalled { // checkRows asks, and no other question has rows to go by
		return
	}
	for _, step := range []func(){pr.mapTime, pr.mapSymbol, pr.mapSide, pr.mapQuantity, pr.mapPrice,
		pr.mapFee, pr.mapNames, pr.keepLabels, pr.protectOtherFields} {
		if ctx.Err() == nil {
			step()
		}
	}
}

// mapColumn fills a field from a column, now and in the next file. A stated conversion overrides the proposed one.
func (pr *proposer) mapColumn(field string, c *column, conversion string) {
	decision := c.name
	if _, stated, ok := strings.Cut(pr.stated[field], ":"); ok {
		conversion, decision = stated, pr.stated[field]
		for _, term := range pr.termsOf(stated) {
			pr.kept[term] = true
		}
	}
	pr.addMap(field, c, conversion)
	pr.decide(field, decision)
}

// mapAs fills a field from a column with a conversion that holds for the next file too.
func (pr *proposer) mapAs(field string, c *column, conversion string) {
	pr.addMap(field, c, conversion)
	pr.decide(field, c.name+":"+conversion)
}

func (pr *proposer) addMap(field string, c *column, conversion string) {
	if strings.Contains(c.name, ":") {
		pr.ask(fmt.Sprintf("no flag can name the column %q, because it has a colon", c.name), byHand("rename it in the file"))
	}
	if !pr.hasField(field) {
		name := withValue("name its field", "--map", "FIELD="+c.name, "FIELD")
		name.Flags = slices.Concat([]string{"--map", field + "="}, name.Flags)
		pr.ask(fmt.Sprintf("the stream has no field %s for the column %q", field, c.name), name)
	}
	pr.kept[c] = true
	pr.Settings.Maps = append(pr.Settings.Maps, strings.TrimSuffix(field+"="+c.name+":"+conversion, ":"))
}

func (pr *proposer) decide(field, spec string) {
	pr.decisions.Maps = append(pr.decisions.Maps, field+"="+spec)
}

// mapStatedFields adds the stated mappings that no other step has used.
func (pr *proposer) mapStatedFields() {
	for _, field := range slices.Sorted(maps.Keys(pr.stated)) {
		spec := pr.stated[field]
		c := pr.table.find(columnOf(spec))
		switch {
		case hasLeft(pr.decisions.Maps, field):
		case spec == "" && field == pr.field(roles.Symbol) && pr.hasTrades && pr.hasSymbolOfFile():
			// --map sym= has only removed an earlier column.
		case c == nil: // it removes a mapping, or names a folder or a path, or the import refuses it
			pr.Settings.Maps = append(pr.Settings.Maps, field+"="+spec)
			pr.decide(field, spec)
		default:
			pr.mapColumn(field, c, pr.conversionOf(field, c))
		}
	}
}

// protectOtherFields deals with the fields of an existing stream that have got no column. An import would fill them by
// their names alone.
func (pr *proposer) protectOtherFields() {
	if pr.dest.History == nil {
		return
	}
	for _, m := range pr.dest.History.Newest().Schema.Members() {
		c := pr.table.find(m.Name)
		hasRole := roles.IsOfFill(m.Name) || m.Name == feeField || m.Name == currencyField
		switch {
		case pr.isStated(m.Name), hasLeft(pr.Settings.Maps, m.Name), hasLeft(pr.Settings.Sets, m.Name):
		case c != nil && hasRole:
			pr.Settings.Maps = append(pr.Settings.Maps, m.Name+"=")
		case c != nil:
			pr.mapColumn(m.Name, c, pr.conversionOf(m.Name, c))
		case m.Name == "kind":
			pr.Settings.Sets = append(pr.Settings.Sets, "kind=execute")
		}
	}
}

// needsEmpty reports whether a column has empty cells, and nothing says what its field stores for them.
func (pr *proposer) needsEmpty(field string, c *column) bool {
	return c.hasGapsIn(pr.records) && !hasLeft(pr.Settings.Empty, field) && !pr.hasNull(field)
}

// chooseMemory gives a new stream the field in which it remembers the mapping, if the next file needs that.
func (pr *proposer) chooseMemory() {
	_, exists := pr.member(importing.MemoryField)
	isMapped := hasLeft(pr.Settings.Maps, importing.MemoryField) || hasLeft(pr.Settings.Sets, importing.MemoryField)
	hasRoom := len(pr.Settings.Maps)+len(pr.Settings.Sets) < schema.MaxFields
	isSelfEvident := pr.px == nil && encode(pr.given) == "" && pr.decisions.Values.TimeFormat == "" &&
		pr.numbers.Decimal != ","
	lacksField := func(c *column) bool { return !pr.kept[c] && c.title != "" && len(c.valuesIn(pr.records)) == 0 }
	mustWatch := pr.dest.History == nil && hasRoom && slices.ContainsFunc(pr.table.columns, lacksField)
	switch {
	case exists, isMapped:
		pr.memory = keepsMapping
	case isSelfEvident && !mustWatch:
		pr.memory = needsNoMemory
	case pr.dest.History != nil:
		pr.memory = lacksMemory
		pr.note("the stream cannot remember this mapping for the next file until it has a field for that: %s",
			pr.alterCommand("--add", importing.MemoryField+":u32"))
	case !hasRoom:
		pr.memory = lacksMemory
		pr.note("the stream cannot remember this mapping for the next file, because it has no field to spare")
	default:
		pr.memory = keepsMapping
	}
	if pr.memory == keepsMapping && !isMapped {
		pr.Settings.Sets = append(pr.Settings.Sets, importing.MemoryField+"=auto")
	}
}

func (pr *proposer) askColumn(role, text string) { pr.ask(text, pr.naming("", role)) }

func (pr *proposer) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(pr.notes, text) {
		pr.notes = append(pr.notes, text)
	}
}
