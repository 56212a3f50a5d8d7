package infer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/schema"
)

// matchesStream reports whether the table was written for the user's own stream: each column is a field or the time.
func (in *inference) matchesStream() bool {
	if _, isInferred := in.member(importing.MemoryField); isInferred || in.dest.History == nil {
		return false
	}
	others := where(in.table.columns, func(c *column) bool {
		_, isField := in.member(c.name)
		return !isField
	})
	return len(others) == 1 && len(in.table.columns) == 1+len(in.dest.History.Newest().Schema.Members())
}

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
func (in *inference) mapOwnColumns(ctx context.Context) {
	in.records = where(in.rows, func(r *row) bool { return !r.misfit })
	in.chooseDecimal(in.table.columns, nil)
	in.note("the table is not read as a list of trades, so it keeps its own columns and all its rows")
	if in.lackingRoles != nil && in.products(in.records, fee) != nil {
		if q := in.doubt(aboutTable, "columns", "two columns multiply to a third, so the rows may be trades"); q != nil {
			q.Answers[0].Label = "keep all columns as they are"
		}
	}
	in.mapTime()
	footnotes := where(in.rows, func(r *row) bool { return r.misfit && in.fateOfMisfit(r) == leftOut })
	in.leaveOut(footnotes, in.records, func(*row) []*column { return []*column{in.time} })
	taken := map[*column]string{}
	for field, spec := range in.stated {
		taken[in.table.find(columnOf(spec))] = field
	}
	for _, c := range in.table.columns {
		if ctx.Err() != nil {
			return
		}
		field, isTaken := taken[c]
		if !isTaken {
			field = in.ownField(c)
		}
		if field != "" {
			in.mapColumn(field, c, in.conversionOf(field, c))
		}
	}
	if extra := len(in.Settings.Maps) - schema.MaxFields; extra > 0 {
		in.ask(fmt.Sprintf("a stream has at most %d fields: leave out %d of %s, each with --map FIELD=", schema.MaxFields,
			extra, strings.Join(in.decisions.Maps, ", ")), "--map", "FIELD=")
	}
}

// listsStates reports whether each row is a state of an order, such as new and later filled. A stream that has taken
// such a file remembers its status, but no price. A table whose fills are plain to see is one of trades.
func (in *inference) listsStates() bool {
	withRole := func(role string) []*column {
		return where(in.table.columns, func(c *column) bool { return roles.Of(c.title) == role })
	}
	orders, statuses := withRole(roles.Order), withRole(roles.Status)
	if len(orders) == 0 || len(statuses) == 0 || in.isStated(roles.Price) || !in.hasField(in.field(roles.Status)) {
		return false
	}
	if wasKept := in.recalled && in.isStated(roles.Status); wasKept || in.isStated(roles.Quantity) {
		return wasKept
	}
	j := in.newJudge()
	fills := where(in.rows, func(r *row) bool {
		f, _ := j.fateOf(r)
		return f == stored || f == doubtful
	})
	hidesFills := in.px == nil || in.qty == nil || in.mayBeLimit() || in.cumulativeOrder(fills) != ""
	changes := variesWithin(in.rows, orders[0], statuses[0].in) != ""
	isKnown := func(text string) bool { return roles.PlainWord(roles.Status, text) != "" }
	isOpen := func(text string) bool { return roles.PlainWord(roles.Status, text) == "open" }
	words := statuses[0].valuesIn(in.rows)
	areReadable := most(words, isKnown) || (in.px != nil && in.mayBeLimit() && slices.ContainsFunc(words, isOpen))
	return hidesFills && (in.isStated(roles.Status) || (changes && areReadable))
}

// mapStates remembers no price, by which listsStates knows the next file. That is mapped by its name.
func (in *inference) mapStates(ctx context.Context) {
	in.px, in.qty, in.pxIsAmount, in.questions, in.Notes = nil, nil, false, nil, nil
	in.mapOwnColumns(ctx)
	isKept := func(pair string) bool { return roles.Of(leftOf(pair)) != roles.Price }
	in.decisions.Maps = where(in.decisions.Maps, isKept)
}

// ownField returns the field for a column, or "" if it is not kept.
func (in *inference) ownField(c *column) string {
	field, texts := fieldName(c), c.valuesIn(in.records)
	_, exists := in.member(field)
	if !exists && !strings.HasSuffix(field, "_ts") && in.holdsTimes(c) {
		field += "_ts"
	}
	isNumbering := in.table.isListing() && codetext.IsListing(c.name)
	isIndex := c.title == "" || strings.HasPrefix(c.name, "__index_level_")
	_, isStated := in.stated[field]
	switch {
	case c.kept, isNumbering, isIndex, isStated, hasLeft(in.Settings.Sets, field), !in.hasField(field):
		return ""
	case len(texts) == 0 && !exists:
		return ""
	case hasLeft(in.Settings.Maps, field):
		return fmt.Sprintf("column%d", c.index+1)
	}
	return field
}

// conversionOf proposes the type of a column that has no role, from its values.
func (in *inference) conversionOf(field string, c *column) string {
	texts := c.valuesIn(in.records)
	m, exists := in.member(field)
	figures := where(texts, func(text string) bool { return !placeholder.matches(fold(text)) })
	isCode := func(text string) bool { return len(text) > 1 && text[0] == '0' && isDigit(text[1]) }
	isText := func(text string) bool { return !in.isNumber(text) || isCode(text) }
	isID := idName.names(c) || slices.Contains([]string{roles.Order, roles.Trade, roles.Exec}, roles.Of(field))
	hasUnits := slices.ContainsFunc(figures, func(text string) bool { return len([]rune(unitOf(text))) > 1 })
	isAmount := anyPrice.names(c) || anyQuantity.names(c) || money.names(c) || fee.names(c) || level.names(c)
	// The name Mid ends like that of an ID.
	isOnlyID := isID && !isAmount
	isLabel := isOnlyID || roles.Of(field) == roles.Symbol || accountName.names(c)
	isNewID := isID && !exists && idKind(texts) != ""
	isName := hasUnits && !isAmount // such as ESZ6
	isNumeric := len(figures) > 0 && !slices.ContainsFunc(figures, isText) && !isName
	switch {
	case strings.Contains(in.stated[field], ":"):
		if isNumeric {
			in.measure(c)
		}
		return ""
	case exists && m.Kind.IsID():
		return ""
	case slices.Contains(in.dest.Strings, field):
		return "text"
	case exists && m.Scale > 0:
		isAmount = true
	case strings.HasSuffix(field, "_ts"):
		return in.timeConversion(field, c)
	case in.holdsNumbers(field):
	case field == roles.Side, field == "kind" && isNumeric, field == "kind" && exists:
		return "u8"
	case !isNumeric && !isLabel && in.hasMistypedDecimal(figures), !isNumeric && isAmount && !isNewID:
		// One bad cell must not turn all numbers of a column into text.
		others := where(figures, func(text string) bool { return !in.isNumber(text) })
		if len(others) > 0 && len(others) < len(figures) {
			in.ask(fmt.Sprintf("%q has numbers, but also %s: correct the file, or give its decimals or text as the type",
				c.name, listed(others)), "--map", field+"="+c.name+":TYPE")
		}
		return "text"
	case !isNumeric && isNewID:
		return idKind(texts)
	case !isNumeric, roles.Of(field) == roles.Symbol && !exists:
		return "text"
	}
	if in.needsEmpty(field, c) {
		in.ask(fmt.Sprintf("%q has empty cells, and a field always has a value", c.name), "--empty", field+"=VALUE").
			Offer("they are 0", "--empty", field+"=0")
	}
	if in.measure(c).decimals == 0 && !isAmount {
		return ""
	}
	return in.scaleFor(field, c)
}

// hasMistypedDecimal reports whether half of the texts or more, but not all, are numbers. Decimals tell amounts from
// codes where the name of the column does not.
func (in *inference) hasMistypedDecimal(texts []string) bool {
	numbers := where(texts, func(text string) bool { return in.isNumber(text) && len([]rune(unitOf(text))) <= 1 })
	hasDecimals := func(text string) bool {
		plain, _, _ := in.plain(text)
		return strings.Contains(plain, ".")
	}
	hasTypo := slices.ContainsFunc(texts, func(text string) bool { return !in.isNumber(text) })
	return hasTypo && 2*len(numbers) >= len(texts) && slices.ContainsFunc(numbers, hasDecimals)
}
