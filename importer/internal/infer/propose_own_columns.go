package infer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

var (
	wordStart = lazyregexp.New(`([a-z])([A-Z])`)
	notInName = lazyregexp.New(`[^a-z0-9]+`)
)

// fieldName turns "Bid Size" and bidSize into bid_size.
func fieldName(c *column) string {
	name := withoutAccents(wordStart.ReplaceAllString(c.title, "${1}_$2"))
	name = strings.Trim(notInName.ReplaceAllString(name, "_"), "_")
	if name == "" || name == "ts" || name == "seq" || isDigit(name[0]) {
		name = strings.TrimSuffix(fmt.Sprintf("column%d_%s", c.index+1, name), "_")
	}
	return name[:min(len(name), schema.LongNameMax-len("_ts"))]
}

// mapOwnColumns gives each column of a table that holds no trades a field of its name.
func (pr *proposer) mapOwnColumns(ctx context.Context) {
	pr.records = where(pr.rows, func(r *row) bool { return !r.misfit })
	pr.chooseDecimal(pr.table.columns, nil)
	pr.note("the table is not read as a list of trades, so it keeps its own columns and all its rows")
	pr.mapTime()
	footnotes := where(pr.rows, func(r *row) bool { return r.misfit && pr.fateOfMisfit(r) == leftOut })
	pr.leaveOut(footnotes, pr.records, func(*row) []*column { return []*column{pr.time} })
	taken := map[*column]string{}
	for field, spec := range pr.stated {
		taken[pr.table.find(columnOf(spec))] = field
	}
	for _, c := range pr.table.columns {
		if ctx.Err() != nil {
			return
		}
		field, isTaken := taken[c]
		if !isTaken {
			field = pr.ownField(c)
		}
		if field != "" {
			pr.mapColumn(field, c, pr.conversionOf(field, c))
		}
	}
	if extra := len(pr.Settings.Maps) - schema.MaxFields; extra > 0 {
		pr.ask(fmt.Sprintf("a stream has at most %d fields, so %d of these must go: %s", schema.MaxFields, extra,
			strings.Join(pr.decisions.Maps, ", ")), withValue("", "--map", "FIELD=", "FIELD"))
	}
}

// listsStates reports whether each row is a state of an order, such as new and later filled. A stream that has taken
// such a file remembers its status, but no price. A table whose fills are plain to see is one of trades.
func (pr *proposer) listsStates() bool {
	withRole := func(role string) []*column {
		return where(pr.table.columns, func(c *column) bool { return roles.Of(c.title) == role })
	}
	orders, statuses := withRole(roles.Order), withRole(roles.Status)
	if len(orders) == 0 || len(statuses) == 0 || pr.isStated(roles.Price) || !pr.hasField(pr.field(roles.Status)) {
		return false
	}
	if wasKept := pr.recalled && pr.isStated(roles.Status); wasKept || pr.isStated(roles.Quantity) {
		return wasKept
	}
	j := pr.newJudge()
	fills := where(pr.rows, func(r *row) bool {
		f, _ := j.fateOf(r)
		return f == stored || f == doubtful
	})
	hidesFills := pr.px == nil || pr.qty == nil || pr.mayBeLimit() || pr.cumulativeOrder(fills) != ""
	changes := variesWithin(pr.rows, orders[0], statuses[0].in) != ""
	isKnown := func(text string) bool { return roles.PlainWord(roles.Status, text) != "" }
	isOpen := func(text string) bool { return roles.PlainWord(roles.Status, text) == "open" }
	words := statuses[0].valuesIn(pr.rows)
	areReadable := most(words, isKnown) || (pr.px != nil && pr.mayBeLimit() && slices.ContainsFunc(words, isOpen))
	return hidesFills && (pr.isStated(roles.Status) || (changes && areReadable))
}

// mapStates remembers no price, by which listsStates knows the next file. That is mapped by its name.
func (pr *proposer) mapStates(ctx context.Context) {
	pr.px, pr.qty, pr.pxIsAmount, pr.questions, pr.notes = nil, nil, false, nil, nil
	pr.mapOwnColumns(ctx)
	isKept := func(pair string) bool { return roles.Of(leftOf(pair)) != roles.Price }
	pr.decisions.Maps = where(pr.decisions.Maps, isKept)
}

// ownField returns the field for a column, or "" if it is not kept.
func (pr *proposer) ownField(c *column) string {
	field, texts := fieldName(c), c.valuesIn(pr.records)
	_, exists := pr.member(field)
	if !exists && !strings.HasSuffix(field, "_ts") && pr.holdsTimes(c) {
		field += "_ts"
	}
	isNumbering := pr.table.isListing() && codetext.IsListing(c.name)
	isIndex := c.title == "" || strings.HasPrefix(c.name, "__index_level_")
	_, isStated := pr.stated[field]
	switch {
	case pr.kept[c], isNumbering, isIndex, isStated, hasLeft(pr.Settings.Sets, field), !pr.hasField(field):
		return ""
	case len(texts) == 0 && !exists:
		return ""
	case hasLeft(pr.Settings.Maps, field):
		return fmt.Sprintf("column%d", c.index+1)
	}
	return field
}

// conversionOf proposes the type of a column that has no role, from its values.
func (pr *proposer) conversionOf(field string, c *column) string {
	texts := c.valuesIn(pr.records)
	m, exists := pr.member(field)
	figures := where(texts, func(text string) bool { return !placeholder.matches(fold(text)) })
	isCode := func(text string) bool { return len(text) > 1 && text[0] == '0' && isDigit(text[1]) }
	isText := func(text string) bool { return !pr.isNumber(text) || isCode(text) }
	isNamedID := idName.names(c) || slices.Contains([]string{roles.Order, roles.Trade, roles.Exec}, roles.Of(field))
	hasUnits := slices.ContainsFunc(figures, func(text string) bool { return len([]rune(unitOf(text))) > 1 })
	isAmount := anyPrice.names(c) || anyQuantity.names(c) || money.names(c) || fee.names(c) || level.names(c)
	isOnlyID := isNamedID && !isAmount
	isLabel := isOnlyID || roles.Of(field) == roles.Symbol || accountName.names(c)
	isNewID := isNamedID && !exists && idKind(texts) != ""
	isName := hasUnits && !isAmount // such as ESZ6
	isNumeric := len(figures) > 0 && !slices.ContainsFunc(figures, isText) && !isName
	switch {
	case strings.Contains(pr.stated[field], ":"):
		if isNumeric {
			pr.measure(c)
		}
		return ""
	case exists && m.Kind.IsID():
		return ""
	case slices.Contains(pr.dest.Strings, field):
		return "text"
	case exists && m.Scale > 0:
		isAmount = true
	case strings.HasSuffix(field, "_ts"):
		return pr.timeConversion(field, c)
	case pr.holdsNumbers(field):
	case field == roles.Side && !isNumeric && !all(texts, isPlainSide): // such as debit and credit
		return "text"
	case field == roles.Side, field == "kind" && isNumeric, field == "kind" && exists:
		return "u8"
	case !isNumeric && !isLabel && pr.hasMistypedDecimal(figures), !isNumeric && isAmount && !isNewID:
		// One bad cell must not turn all numbers of a column into text.
		others := where(figures, func(text string) bool { return !pr.isNumber(text) })
		if len(others) > 0 && len(others) < len(figures) {
			pr.ask(fmt.Sprintf("%q has numbers, but also %s", c.name, listed(others)),
				with("store all its cells as strings", "--map", field+"="+c.name+":text"), byHand("correct the file"))
		}
		return "text"
	case !isNumeric && isNewID:
		return idKind(texts)
	case !isNumeric, roles.Of(field) == roles.Symbol && !exists:
		return "text"
	}
	if pr.needsEmpty(field, c) {
		pr.ask(fmt.Sprintf("%q has empty cells, and a field always has a value", c.name),
			withValue("", "--empty", field+"=VALUE", "VALUE", valuesOf("0")...))
	}
	if pr.measure(c).decimals == 0 && !isAmount {
		return ""
	}
	return pr.scaleFor(field, c)
}

func isPlainSide(text string) bool {
	_, ok := shapes.ParseCode(roles.Side, text)
	return ok
}
