package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// This file reads order IDs from records, and assigns each distinct ID a number.

// A nameColumn is a field with the IDs of orders.
type nameColumn struct {
	schema.Member
	table     int      // the field's ID table: OrderIDs or ClientIDs
	at, words int      // the index of the ID's first 64-bit word in orderSource.fields, and the word count
	ids       []uint32 // for each row of the current batch, the index of its ID in the table (orders.ID - 1)
	party     party    // if the field is a fill's
	isEmpty   bool     // the field is empty in all rows of the current batch
	hasShort  bool     // a row of the current batch may have a placeholder ID, such as NONE
}

// findScope returns the columns that must match, besides the ID, for two records to belong to one order. For execution
// reports that is the session. Otherwise it is the venue and symbol and, for order states, the account. If 0 cannot be
// one of its values, a column that is empty in any record is left out, because a request need only name its order.
func (r *orderRun) findScope(ctx context.Context, order schema.Member) (scope []int, err error) {
	if r.IsReports {
		return []int{ofSource}, nil
	}
	columns := []int{ofSource, ofSymbol}
	if r.HoldsStates {
		columns = append(columns, ofAccount)
	}
	for _, column := range columns {
		name := r.own.members[column].Name
		isOmitted := name == "" || (!r.BySeq && cmp.Or(r.fills, r.own).members[column].Name == "")
		hasTextIDs := order.Kind.IsID() || hasStrings(r.o.OrderDictionary, order.Name)
		hasTexts := r.own.members[column].Kind.IsID() || hasStrings(r.o.OrderDictionary, name)
		if !isOmitted && (hasTextIDs || (hasTexts && !r.HoldsStates)) {
			if isOmitted, err = r.isEverEmpty(ctx, column); err != nil {
				return nil, err
			}
		}
		if !isOmitted {
			scope, r.scope = append(scope, column), append(r.scope, name)
		}
	}
	return scope, nil
}

// isEverEmpty reports whether a record of the orders, or a decision of the engine, has 0 in a column.
func (r *orderRun) isEverEmpty(ctx context.Context, column int) (bool, error) {
	found, err := hasRecordIn(ctx, r.q, isEmpty(r.own.members[column]))
	if found || err != nil || !r.HasDecisions || r.fills.members[column].Name == "" {
		return found, err
	}
	return hasRecordIn(ctx, r.fills.q, isEmpty(r.fills.members[column]))
}

func (r *orderRun) bindNames(ctx context.Context) error {
	order, client, prior := r.q.role(roles.Order), r.q.role(roles.Client), r.q.role(roles.Prior)
	scope, err := r.findScope(ctx, order)
	r.names = [2]*orders.Names{{Field: order, Scope: scope}, {Field: client, Scope: scope}}
	if r.HoldsStates && client.Name != "" { // ignore prior: it holds an OrigClOrdID, but orderOfState needs an OrderID
		prior = schema.Member{}
	}
	priors := orders.OrderIDs
	if r.IsReports {
		priors = orders.ClientIDs
		r.own.ref = r.own.addWords(r.q.role("ref"))
	}
	err = cmp.Or(err, r.own.addName(order, orders.OrderIDs), r.own.addName(client, orders.ClientIDs),
		r.own.addName(prior, priors))
	for i := 0; r.fills != nil && i < len(r.o.FillFields); i++ {
		m, found := r.fills.q.s.Member(r.o.FillFields[i])
		if !found {
			return noField(r.fills.q.s, r.o.FillFields[i], 0)
		}
		err = cmp.Or(err, r.fills.addName(m, orders.OrderIDs))
	}
	return err
}

func (s *orderSource) addName(m schema.Member, table int) error {
	n, t := nameColumn{Member: m}, s.run.names[table]
	if m.Name != "" && t.Field.Name != "" {
		if m.Kind.IsID() != t.Field.Kind.IsID() || isText(m.Kind) != isText(t.Field.Kind) {
			return fmt.Errorf("%w: %s (%v) cannot hold the IDs of %s (%v)", ErrInvalid, m.Name, m.Kind,
				t.Field.Name, t.Field.Kind)
		}
		n = s.addWords(m)
		t.Words = max(t.Words, n.words)
	}
	n.table, n.ids = table, make([]uint32, rowsWindow)
	if s == s.run.fills {
		n.party = partyOf(roles.Read(s.q.resolver()), m.Name, s.run.o.FillFields)
	}
	s.names = append(s.names, n)
	return nil
}

// addWords adds the 64-bit words of an ID field to the scanned columns. It can omit words that no record uses.
func (s *orderSource) addWords(m schema.Member) nameColumn {
	c, _ := lookupAny(s.q.s, m.Name, 0)
	// To find the unused words costs more than it saves if few records are read. A check scans only the order's ID.
	readsFew := s.run.o.Events != nil || s.run.isSearch || (s.run.isCheck && m != s.q.role(roles.Order))
	if !readsFew {
		c.kind = s.q.survey(always).usedKind(c)
	}
	at := len(s.fields)
	for _, word := range c.words(s.q.s) {
		s.fields = append(s.fields, word.name)
	}
	return nameColumn{Member: m, at: at, words: len(s.fields) - at}
}

// name sets the OrderID, ClOrdID and OrigClOrdID of e from row i. Keep it consistent with executionRoles.orderIDs.
func (s *orderSource) name(e *orders.Event, rows *Rows, i int) {
	order, client, prior := &s.names[0], &s.names[1], &s.names[2]
	e.Order, e.Client = order.id(rows, i), client.id(rows, i)
	if !prior.isEmpty {
		e.Prior = prior.id(rows, i)
	}
	if !s.run.IsReports {
		if !order.Kind.IsID() { // 0 is a valid numeric order ID, but nameColumn.id has treated it as no ID
			e.Order = orders.ID(order.ids[i] + 1)
		}
		return
	}
	if e.IsCopy() {
		exec := s.run.names[orders.ClientIDs].AppendText(nil, e.Prior)
		e.Net, e.Prior = s.byExec[dayExec{e.Day, string(exec)}], 0
	}
	if e.Prior == e.Client {
		e.Prior = 0
	}
	if order.hasShort || client.hasShort || prior.hasShort {
		s.dropPlaceholders(e, rows, i)
	}
}

func (s *orderSource) dropPlaceholders(e *orders.Event, rows *Rows, i int) {
	order, client, prior := &s.names[0], &s.names[1], &s.names[2]
	if e.Kind != shapes.Replace && s.placeholder(prior, rows, i) != "" {
		e.Prior = 0
	}
	isUndecided := e.Kind == shapes.Reject || e.Kind == shapes.Pending
	if text := s.placeholder(order, rows, i); text != "" && (isUndecided || text == "NONE") {
		e.Order = 0
	}
	if text := s.placeholder(client, rows, i); text != "" && text != "0" {
		e.Client = 0
	}
}

// numberNames looks up or assigns the number of each ID in rows, and stores the numbers in nameColumn.ids.
func (s *orderSource) numberNames(rows *Rows, numbers *[orderNumbers][]int64) error {
	wordsOf := func(column []int64) []uint64 { return (&Rows{vals: [][]int64{column}, n: rows.n}).keyWords(0) }
	padding := wordsOf(noValues[:])
	hasValue := func(word []int64) bool { return !slices.Equal(word[:rows.n], noValues[:rows.n]) }
	scope := make([][]uint64, 0, 8) // with room for the words of most IDs
	for _, column := range s.run.names[orders.OrderIDs].Scope {
		if s.run.BySeq && s == s.run.fills {
			return nil
		}
		scope = append(scope, wordsOf(numbers[column]))
	}
	for i := range s.names {
		n := &s.names[i]
		n.isEmpty = n.words == 0 || (n.Kind.IsID() && !slices.ContainsFunc(rows.vals[n.at:][:n.words], hasValue))
		n.hasShort = !n.isEmpty && slices.ContainsFunc(rows.Bits(n.at), mayBePlaceholder)
		if n.isEmpty { // nothing to number; this is usual for the previous-ID field (OrigClOrdID)
			continue
		}
		keys, table := scope, s.run.names[n.table]
		for word := range n.words {
			if n.Kind.IsID() { // it has no codes
				keys = append(keys, rows.keyWords(n.at+word))
			} else {
				keys = append(keys, s.recoded(rows, n.at+word, table.Field))
			}
		}
		keys = append(keys, slices.Repeat([][]uint64{padding}, table.Words-n.words)...)
		if err := table.Insert(keys, n.ids[:rows.n]); err != nil {
			return err
		}
	}
	return nil
}

func hasStrings(d Dictionary, field string) bool { return d != nil && d.Has(field) }

// recodes reports whether the values of a field of s (from) must be translated before they are compared with a field of
// the stream of orders (to). Different fields may have different dictionary codes for one string.
func (s *orderSource) recodes(from, to string) bool {
	isSame := s != s.run.fills && from == to
	return !isSame && (hasStrings(s.strings, from) || hasStrings(s.run.own.strings, to))
}

// recodeKeys translates the account, symbol and venue of each fill to the dictionary codes of the stream of orders.
func (s *orderSource) recodeKeys(rows *Rows, numbers *[orderNumbers][]int64) {
	for _, column := range []int{ofAccount, ofSymbol, ofSource} {
		from, to := s.members[column], s.run.own.members[column]
		if from.Name == "" || s.texts[column] != nil || !s.recodes(from.Name, to.Name) {
			continue
		}
		numbers[column] = make([]int64, rows.n)
		for i, code := range s.recoded(rows, s.places[column], to) {
			numbers[column][i] = int64(code)
		}
	}
}

// recoded returns a column's values, translated to the dictionary codes of the given field in the stream of orders.
func (s *orderSource) recoded(rows *Rows, column int, to schema.Member) []uint64 {
	from, codes, theirs := s.fields[column], rows.keyWords(column), s.run.own.strings
	if !s.recodes(from, to.Name) {
		return codes
	}
	isNamed := hasStrings(s.strings, from)
	codes = slices.Clone(codes)
	for i, code := range codes {
		text, hasText := "", false
		if isNamed {
			text, hasText = s.strings.Text(from, code)
		}
		if !hasText {
			text = strconv.FormatUint(code, 10)
		}
		if other, found := codeOfID(theirs, to.Name, text); found {
			codes[i] = other
		} else if hasText && hasStrings(theirs, to.Name) {
			codes[i] = ^code // the orders' dictionary lacks the string, so use a code that matches nothing
		}
	}
	return codes
}

// id returns the number of the ID in a row, or 0 if the field is empty.
func (n *nameColumn) id(rows *Rows, i int) orders.ID {
	if n.isSet(rows, i) {
		return orders.ID(n.ids[i] + 1)
	}
	return 0
}

func (n *nameColumn) isSet(rows *Rows, i int) bool {
	for _, word := range rows.vals[n.at : n.at+n.words] {
		if word[i] != 0 {
			return true
		}
	}
	return false
}

// mayBePlaceholder is a quick test on an ID's first 8 bytes: placeholder IDs are short, and start with 0, N or U.
func mayBePlaceholder(word int64) bool {
	first := byte(word)
	return uint64(word)>>56 == 0 && (first == '0' || first|' ' == 'n' || first|' ' == 'u')
}

// placeholder returns the ID in row i if it is a placeholder such as NONE, and otherwise an empty string.
func (s *orderSource) placeholder(n *nameColumn, rows *Rows, i int) string {
	if !n.hasShort || !mayBePlaceholder(rows.vals[n.at][i]) {
		return ""
	}
	if text := s.run.names[n.table].AppendText(nil, n.id(rows, i)); isPlaceholder(string(text)) {
		return string(text)
	}
	return ""
}
