package query

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A bookScope identifies the records and the rules of a book. It is stored in checkpoints.
type bookScope struct {
	Options string     `json:"options"`
	Where   string     `json:"where"` // without the bounds below
	From    stream.Seq `json:"from"`
	Through int64      `json:"through"`          // the largest ts that the condition allows
	Fields  string     `json:"fields,omitempty"` // see FieldChanges
}

// describe sets scope and end. fields are those that make the orders.
func (r *bookReplay) describe(fields []string) {
	r.scope.Through, r.end = math.MaxInt64, math.MaxUint64
	r.scope.Fields = strings.TrimSpace(FieldChanges(r.q.snapshots()[0]) + " " + r.q.resolver().Rules())
	r.scope.Options = fmt.Sprintf("fields=%s requests=%t left=%d amendments=%t", strings.Join(fields, ","),
		r.rules.Match, r.rules.Left, r.q.applies(r.o.Amendments))
	if r.o.IgnoreVenue {
		r.scope.Options += " ignore_venue=true"
	}
	if r.q.hasRole(roles.TimeInForce) {
		r.scope.Options += " tif=" + r.q.field(roles.TimeInForce)
	}
	terms := r.terms(r.q.pred.node())
	if s := r.q.session; s != nil {
		terms = append(terms, fmt.Sprintf("session(%v, %v, %v)", s.open, s.closing, s.zone))
	}
	slices.Sort(terms)
	r.scope.Where = strings.Join(terms, " && ")
}

// terms returns the conjuncts of a condition as text, except for the bounds, which it records.
func (r *bookReplay) terms(n *node) (terms []string) {
	if n.op == opAnd || n.op == opOr && len(n.kids) == 1 {
		for _, kid := range n.kids {
			terms = append(terms, r.terms(kid)...)
		}
		return terms
	}
	f, err := r.q.filter(Pred{n})
	if err != nil { // the scan reports it
		return nil
	}
	t := f.t
	switch {
	case t == always:
		return nil
	case t == never:
		r.end = 0
		return nil
	case t.op != opIn || len(t.set) != 1:
	case t.col == colSeq:
		r.scope.From = max(r.scope.From, stream.Seq(t.set[0].lo))
		r.end = min(r.end, stream.Seq(min(t.set[0].hi, math.MaxUint64-1)+1))
		return nil
	case t.col == colTime:
		r.scope.Through = min(r.scope.Through, int64(order(t.set[0].hi, true)))
		if t.set[0].lo == 0 {
			return nil
		}
		return []string{fmt.Sprintf("(ts >= %d)", int64(order(t.set[0].lo, true)))}
	}
	if text, ok := canonicalText(r.q.s, t); ok {
		return []string{text}
	}
	nulls := maps.Clone(r.q.nulls)
	maps.DeleteFunc(nulls, func(name string, null int64) bool { // every query has these, so older files lack them
		m, _ := r.q.s.Member(name)
		return null == 0 && m.IsTime()
	})
	if len(nulls) > 0 { // they change the value of an expression
		return []string{fmt.Sprintf("(%v, nulls %v)", Pred{n}, nulls)}
	}
	return []string{"(" + Pred{n}.String() + ")"}
}

// canonicalText describes a condition by ranges of stored values, however it was spelled. ok is
// false unless it compares only fields with constants.
func canonicalText(s *schema.Schema, t *tree) (text string, ok bool) {
	var items []string
	switch {
	case t.op == opIn && t.col >= 0 && t.col < s.NumFields() && s.MemberOf(t.col).Kind.IsID():
	case t.op == opIn && t.col < s.NumFields():
		value := func(n uint64) Value { return fieldValue(order(n, t.kind.Signed()), t.kind, 0) }
		for _, x := range t.set {
			items = append(items, fmt.Sprintf("%v..%v", value(x.lo), value(x.hi)))
		}
		return fmt.Sprintf("%s in %v", columnAt(s, t.col).name, items), true
	case t.op == opAnd || t.op == opOr:
		for _, kid := range t.kids {
			if text, ok = canonicalText(s, kid); !ok {
				return "", false
			}
			items = append(items, text)
		}
		slices.Sort(items)
		return "(" + strings.Join(items, " "+opNames[t.op]+" ") + ")", true
	}
	return "", false
}

// selectsWholeBooks reports whether the replay may take some books from a checkpoint of all. Its condition must test
// only the symbol and the venue, beside the bounds. And it must leave no checkpoint that could replace the whole one.
func (r *bookReplay) selectsWholeBooks() bool {
	p, err := r.q.recordPlan()
	if err != nil || r.q.session != nil || r.o.OnEnd != nil || r.selection != nil {
		return false
	}
	where := p.where
	if first, _ := where.times(); first != math.MinInt64 {
		return false
	}
	for _, bounded := range []int{colSeq, colTime} {
		if ranges, isBound := where.conjunct(bounded); isBound && len(ranges) == 1 {
			where = where.without(bounded)
		}
	}
	keys := r.keyColumns()
	return !slices.ContainsFunc(where.columns(nil), func(id int) bool { return !slices.Contains(keys, id) })
}

// keyColumns returns the stored columns of the symbol and the venue.
func (r *bookReplay) keyColumns() []int {
	return slices.Concat(r.q.columnsOf(r.members[ofSymbol]), r.q.columnsOf(r.members[ofSource]))
}

// selectsBook reports whether such a condition holds for the records of a book.
func (r *bookReplay) selectsBook(s *bookState) bool {
	rec := make([]byte, r.q.s.Width())
	for column, key := range map[int]uint64{ofSymbol: s.instrument, ofSource: s.venue} {
		switch m := r.members[column]; {
		case r.texts[column] != nil:
			r.texts[column].put(m.Bytes(rec), int64(key))
		case m.Name != "":
			_ = r.q.s.PutBits(rec, m.Index, int64(key)) // the key came from that field
		}
	}
	where, err := r.q.filter(r.q.pred)
	return err == nil && where.match(where.t.on(r.keyColumns()), rec)
}
