package infer

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/schema"
)

// The symbol of a trade, and the fields that a trade can do without.

const currencyField = "currency"

func (pr *proposer) mapSymbol() {
	if pr.hasSymbolOfFile() {
		return
	}
	pr.sym = pr.statedColumn(roles.Symbol)
	if !pr.isStated(roles.Symbol) {
		pr.chooseSymbol()
	}
	if pr.sym == nil {
		return
	}
	field := pr.field(roles.Symbol)
	pr.mapColumn(field, pr.sym, pr.labelConversion(field, "text"))
	if terms := pr.termsOf(pr.stated[field]); terms != nil {
		joined := *pr.sym
		joined.terms = terms
		pr.sym = &joined
	}
}

func (pr *proposer) chooseSymbol() {
	candidates := where(pr.table.columns, func(c *column) bool {
		return symbolRank(c) > 0 && len(c.valuesIn(pr.records)) > 0
	})
	complete := where(candidates, func(c *column) bool { return symbolRank(c) > 1 && !c.hasGapsIn(pr.records) })
	if len(complete) > 0 {
		candidates = complete
	}
	best := highest(candidates, symbolRank)
	if len(best) == 0 && len(pr.columnsNamed(quoteCurrency)) > 0 {
		best = pr.columnsNamed(baseCurrency)
	}
	if len(best) == 0 && len(pr.records) > 0 {
		best = where(pr.unexplained(), func(c *column) bool {
			return !c.sorts && !pr.anyRecord(func(r *row) bool { return !currencyPair.matches(r.cell(c)) })
		})
	}
	if c := pr.symbolByPrices(best); c != nil {
		best = []*column{c}
	}
	if len(best) == 0 {
		_, isNeeded := pr.member(pr.field(roles.Symbol))
		hasCandidates := pr.dest.History == nil && len(pr.unexplained()) > 0
		if isNeeded || hasCandidates {
			pr.ask("no column is known to have the symbol", pr.naming("name its column", roles.Symbol),
				withValue("give all rows one symbol", "--symbol", "SYMBOL", "SYMBOL"))
		}
		return
	}
	// Of a product and its contract, or a market and a name, the finer one is the instrument.
	for _, c := range best {
		isFiner := func(other *column) bool { return variesWithin(pr.records, c, other.in) != "" }
		if !slices.ContainsFunc(best, isFiner) {
			pr.sym = c
			return
		}
	}
	pr.askColumn(roles.Symbol, "the symbol may be in any of "+listed(namesOf(best)))
}

// symbolByPrices returns the only column of codes that sorts the prices, unless a good name has the symbol.
func (pr *proposer) symbolByPrices(named []*column) *column {
	var symbol *column
	if len(named) > 0 {
		symbol = named[0]
		if symbolRank(symbol) != 1 || len(symbol.valuesIn(pr.records)) > 1 {
			return nil
		}
	}
	sorters := where(pr.unexplained(), func(c *column) bool { return pr.sortsPrices(c, symbol) })
	if len(sorters) != 1 || !pr.repeats(sorters[0]) || !pr.holdsTickers(sorters[0]) {
		return nil
	}
	if symbol != nil && !pr.alternates(sorters[0]) {
		return nil
	}
	return sorters[0]
}

// mapNames keeps the account, the currency and the IDs, where one column has each.
func (pr *proposer) mapNames() {
	for _, label := range []struct {
		role   string
		names  *pattern
		isID   bool
		column **column // gets the choice
	}{
		{roles.Account, accountName, false, &pr.account}, {currencyField, currency, false, new(*column)},
		{roles.Trade, tradeName, true, &pr.trade}, {roles.Order, orderName, true, &pr.order},
		{roles.Client, clientName, true, new(*column)},
	} {
		candidates := highest(pr.table.columns, func(c *column) int {
			isUsual := roles.Of(c.title) == label.role && c.key != roles.Client // a customer, in a file
			texts := c.valuesIn(pr.records)
			// Without its accounts, a file gives wrong positions. So the import must rather name an odd value.
			isOdd := label.role != roles.Account && !fitsString(texts)
			switch {
			case pr.kept[c], len(texts) == 0, c.name != c.plain, isOdd, label.isID && idKind(texts) == "":
				return 0
			case isUsual:
				return 3
			case label.names.names(c):
				return 2
			case label.role == roles.Trade && c.key == "id":
				return 1
			}
			return 0
		})
		c := pr.statedColumn(label.role)
		if pr.isOpen(label.role) && len(candidates) > 0 {
			// An account's number tells more accounts apart than its name.
			c = highest(candidates, func(c *column) int { return len(c.valuesIn(pr.records)) })[0]
		}
		if c == nil {
			continue
		}
		*label.column = c
		conversion := "text"
		if label.isID {
			conversion = idKind(c.valuesIn(pr.records))
		}
		pr.mapColumn(pr.field(label.role), c, pr.labelConversion(pr.field(label.role), conversion))
	}
}

// keepLabels gives each column of labels a field of a new stream, because a few rows cannot tell customers or events
// from moods. Such a column still counts as unused, so every check judges it.
func (pr *proposer) keepLabels() {
	const stringsMax, spareFields = 64, 4 // a side and the memory may follow, and later a fee or an account
	if pr.account == nil || !slices.ContainsFunc(pr.table.columns, namesTradeID) {
		pr.labels = where(pr.table.columns, pr.holdsLabels)
	}
	for _, c := range pr.table.columns {
		field, texts := labelField(c), c.valuesIn(pr.records)
		m, exists := pr.member(field)
		hasRoom := len(pr.Settings.Maps)+len(pr.stated)+spareFields < schema.MaxFields
		isNew := pr.dest.History == nil && hasRoom && slices.Contains(pr.labels, c) && !pr.isMapped(c)
		conversion := "text"
		if isNew && len(texts) > stringsMax { // a long file might fill the dictionary
			conversion = idKind(texts)
		}
		isTaken := pr.isStated(field) || hasLeft(pr.Settings.Maps, field) || pr.table.find(field) != nil
		// An odd label stops no import, unless positions depend on it.
		isAccount := exists && m.Name == pr.field(roles.Account)
		canBeKept := (isAccount || fitsLabels(m.Kind, texts)) && conversion != "" && !strings.Contains(c.name, ":")
		if (!exists && !isNew) || isTaken || !canBeKept {
			continue
		}
		spec := c.name + ":" + pr.labelConversion(field, conversion)
		pr.Settings.Maps = append(pr.Settings.Maps, field+"="+strings.TrimSuffix(spec, ":"))
		if isAccount {
			pr.account = c
		} else if isNew {
			pr.note("%q is kept as %s, in case it tells accounts or events apart", c.name, field)
		}
	}
}

// fitsLabels reports whether a field of labels can take all texts.
func fitsLabels(kind schema.Kind, texts []string) bool {
	isTooLong := func(text string) bool { return len(text) > kind.Size() }
	if kind.IsID() && (idKind(texts) == "" || slices.ContainsFunc(texts, isTooLong)) {
		return false
	}
	return fitsString(texts) && !slices.ContainsFunc(texts, isPrivate) && !slices.ContainsFunc(texts, isContact)
}

// isPrivate is true of a sentence and of an IP address. Neither names a customer, and a journal never forgets them.
func isPrivate(text string) bool {
	const smallWordsMax = 4 // a name has a few, as "Banco de la Plata" does
	smallWords := where(strings.Fields(text), func(word string) bool {
		first, _ := utf8.DecodeRuneInString(word)
		return unicode.IsLower(first)
	})
	_, err := netip.ParseAddr(text)
	return len(smallWords) > smallWordsMax || err == nil
}

var (
	mailAddress = lazyregexp.New(`[^\s@]@[\pL\d.-]+\.\pL{2,}`)
	phoneOrIBAN = lazyregexp.New(`^(\+\d[\d ()-]{7,}|[A-Z]{2}\d\d[A-Z\d ]{11,})$`)
)

func isMailAddress(text string) bool {
	return strings.Contains(text, "@") && mailAddress.MatchString(text)
}

// isContact is true of what names a customer, but is stored only if the user says so.
func isContact(text string) bool { return isMailAddress(text) || phoneOrIBAN.MatchString(text) }

// labelField has a suffix, so that no header gives the field a role. It does not depend on the place of the column,
// which another file may give to another column.
func labelField(c *column) string {
	name := fieldName(c)
	if strings.HasPrefix(name, fmt.Sprint("column", c.index+1)) { // the title makes no name
		name = "column_" + digest(c.title)[:4]
	}
	return name[:min(len(name), schema.LongNameMax-len(importing.LabelSuffix))] + importing.LabelSuffix
}

// holdsLabels reports whether a column that nothing explains gives each trade a word or a whole number, which repeats
// and differs within a symbol and an account. Only such a column can divide a position.
func (pr *proposer) holdsLabels(c *column) bool {
	trades := pr.trades()
	texts := c.valuesIn(trades)
	isOfOrders := idName.names(c) && ofOrders.names(c)
	isNamed := venueName.names(c) || otherSide.names(c) || feeCurrency.names(c) || isOfOrders
	isExplained := pr.kept[c] || pr.hasRole(c) || c.sorts || c.title == "" || isNamed
	isFlag := len(texts) == 2 && (fold(texts[0]) == "false" || fold(texts[1]) == "false")
	if isExplained || isFlag || len(texts) < 2 || len(texts) == len(trades) || c.hasGapsIn(trades) {
		return false
	}
	mayHaveCodes := !anyPrice.names(c) && !anyQuantity.names(c) && !money.names(c) && !anyTime.names(c) && !fee.names(c)
	isLabel := func(text string) bool {
		if pr.isNumber(text) && (unitOf(text) == "" || !mayHaveCodes) {
			return mayHaveCodes && strings.Trim(text, "0123456789") == ""
		}
		return !writtenDate.MatchString(text) && !timeOfDay.MatchString(text) && !contractCode.MatchString(text)
	}
	differsWithin := func(group *column) bool { return group == nil || variesWithin(trades, group, c.in) != "" }
	if !all(texts, isLabel) || slices.ContainsFunc(texts, isPrivate) {
		return false
	}
	return differsWithin(pr.sym) && differsWithin(pr.account)
}

// labelConversion leaves the meaning of a value to the field, if that is an ID or may hold numbers.
func (pr *proposer) labelConversion(field, proposed string) string {
	m, exists := pr.member(field)
	switch {
	case exists && m.Kind.IsID() && strings.HasPrefix(m.Kind.String(), "char"):
		return m.Kind.String()
	case exists && m.Kind.IsID(), exists && proposed != "text", pr.holdsNumbers(field):
		return ""
	}
	return proposed
}
