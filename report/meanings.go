package report

import (
	"context"
	"slices"
	"strings"
	"sync"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// lazyNames is a stream's dictionary, which few queries need for its sides and kinds. If it cannot be read it is empty:
// the failure is reported where the dictionary is required.
type lazyNames func() *dictionary.Dictionary

func newLazyNames(ctx context.Context, load loader) lazyNames {
	return sync.OnceValue(func() *dictionary.Dictionary {
		if d, err := load(ctx); err == nil {
			return d
		}
		return dictionary.New([16]byte{})
	})
}

func (l lazyNames) Has(field string) bool                         { return l().Has(field) }
func (l lazyNames) Len(field string) int                          { return l().Len(field) }
func (l lazyNames) Text(field string, code uint64) (string, bool) { return l().Text(field, code) }
func (l lazyNames) Number(field, text string) (uint64, bool)      { return l().Number(field, text) }

// useNames makes the dictionary of a new view known to rolesOf and from.
func (x *execution) useNames(source Source, v *View) {
	if x.strings == nil {
		x.strings = map[[16]byte]query.Dictionary{}
	}
	names := newLazyNames(x.request, source.Dictionary)
	for _, snap := range v.Snapshots {
		x.strings[snap.Position(0).Stream] = names
	}
}

func (x *execution) rolesOf(snap *stream.Snapshot) roles.Resolver {
	return roles.Resolve(snap.Versions(), snap.Schema(), x.strings[snap.Position(0).Stream], x.stated)
}

func (x *execution) roles() roles.Resolver { return x.rolesOf(x.view.Snapshots[0]) }

// hasCode returns the condition that the side or the kind has one of some standard codes.
func hasCode[Code ~uint8](r roles.Resolver, role string, codes ...Code) query.Pred {
	var standard []uint8
	for _, code := range codes {
		standard = append(standard, uint8(code))
	}
	return withCode(r.Codes(role), standard...)
}

func withCode(c roles.Codes, codes ...uint8) query.Pred {
	return query.In(c.Field.Name, c.Literals(codes...)...)
}

// mentions reports whether a condition or a list names one of some fields.
func mentions(text string, fields ...string) bool {
	return slices.ContainsFunc(fieldName.FindAllString(text, -1), func(word string) bool {
		return slices.Contains(fields, word)
	})
}

// isImported reports whether an import has written to a source, and so has converted its sides. A source that
// cannot tell gets no warning either: it is a downloaded copy.
func isImported(ctx context.Context, source Source) bool {
	imported, ok := source.(importedSource)
	return !ok || imported.HasImports(ctx)
}

// Meanings returns all that queries know about a stream, for clients.
//
// Not public: the resolver and the summary are internal types.
func (internalAPI) Meanings(ctx context.Context, source Source, r roles.Resolver) *roles.Summary {
	r.Dictionary = newLazyNames(ctx, source.Dictionary)
	return r.Summary(func() bool { return isImported(ctx, source) })
}

func sideWarning(ctx context.Context, source Source, r roles.Resolver) string {
	if warning := r.SideWarning(); warning != "" && !isImported(ctx, source) {
		return warning
	}
	return ""
}

// known returns p for the records that have a value in a field. Its negation, unlike that of p, holds for a null.
func (x *execution) known(field string, p query.Pred) query.Pred {
	null, ok := x.roles().DeclaredNulls()[field]
	if !ok {
		return p
	}
	m, _ := x.schema.Member(field)
	if m.Kind == schema.U64 {
		return query.And(p, query.Ne(field, uint64(null)))
	}
	return query.And(p, query.Ne(field, null))
}

// checkStatedSides refuses to read the integers of a side as Ledger's codes if nothing has stated that.
func (x *execution) checkStatedSides(ctx context.Context) error {
	if sideWarning(ctx, x.source, x.roles()) == "" {
		return nil
	}
	sides, example := x.roles().Codes(roles.Side), "0=buy,1=sell"
	if held := x.heldValues(ctx, sides); len(held) > 0 {
		example = strings.Join(held, "=WORD,") + "=WORD"
	}
	return invalid("the stream does not state which values of %s mean buy and sell; state that: "+
		"ledgerctl alter DIR --values '%[1]s:{%s}', or in Go with a tag such as buy=1,sell=0", sides.Field.Name, example)
}

// checkCodes refuses sides or kinds whose meaning is unknown, and values that a statement omits. Only the records for
// which concerned holds matter. Call it after selection.
func (x *execution) checkCodes(ctx context.Context, concerned query.Pred, role string) error {
	c := x.roles().Codes(role)
	if err := c.Check(); err != nil {
		return asInvalid(err)
	}
	if seq, value, found := x.findUnlisted(ctx, c, concerned); found {
		return invalid("record %d has %.40q in %s (%v), which is no known %s; %s", seq, value, c.Field.Name,
			c.Field.Kind, roles.Word(role), x.remedy(ctx, c))
	}
	return nil
}

// checkMeanings is checkCodes for a query whose rows show which of them depend on a value that a statement omits.
func (x *execution) checkMeanings(ctx context.Context, concerned query.Pred, role string) error {
	if c := x.roles().Codes(role); c.IsStated && c.Check() == nil {
		return nil
	}
	return x.checkCodes(ctx, concerned, role)
}

// findUnlisted returns the last selected record whose value has no word.
func (x *execution) findUnlisted(ctx context.Context, c roles.Codes, concerned query.Pred) (stream.Seq, string, bool) {
	if c.IsStandard {
		return 0, "", false
	}
	v, found := x.findValue(ctx, c, query.And(x.holds, concerned, lacksWord(c)))
	return v.seq, v.text, found
}

// lacksWord is the condition that a field has a value, and that this has no word.
func lacksWord(c roles.Codes) query.Pred {
	var listed []uint8
	for _, v := range c.Values {
		listed = append(listed, v.Code)
	}
	return query.And(hasValue(c), query.Not(withCode(c, slices.Compact(listed)...)))
}

// hasValue excludes the empty string.
func hasValue(c roles.Codes) query.Pred {
	switch {
	case c.Field.Kind.IsID():
		return query.Ne(c.Field.Name, "")
	case c.AreStrings:
		return query.Ne(c.Field.Name, 0)
	}
	return query.And()
}

// A heldValue is what a record has in a field of codes.
type heldValue struct {
	seq    stream.Seq
	text   string
	others query.Pred // holds for the records with another value
}

// findValue returns the value of the last record in the bounds for which p holds.
func (x *execution) findValue(ctx context.Context, c roles.Codes, p query.Pred) (heldValue, bool) {
	for _, snap := range x.view.Snapshots {
		q := query.From(snap).Seqs(x.bounds()).Where(p).OnMissing(func(*stream.DroppedError) {})
		for rows, err := range q.Reverse().Limit(1).Rows(ctx, c.Field.Name) {
			switch {
			case err != nil: // the query reports it
			case c.Field.Kind.IsID():
				text := string(rows.AppendID(nil, 0, 0))
				return heldValue{rows.Seq(0), text, query.Ne(c.Field.Name, text)}, true
			default:
				stored := rows.Bits(0)[0]
				return heldValue{rows.Seq(0), x.valueText(c, stored), query.Ne(c.Field.Name, stored)}, true
			}
		}
	}
	return heldValue{}, false
}

// heldValues returns the values in a field of codes, or as many as a message shows.
func (x *execution) heldValues(ctx context.Context, c roles.Codes) []string {
	return x.valuesWhere(ctx, c, hasValue(c))
}

// valuesWhere is heldValues for some records.
func (x *execution) valuesWhere(ctx context.Context, c roles.Codes, unseen query.Pred) (texts []string) {
	for range roles.RemedyValuesMax {
		v, found := x.findValue(ctx, c, unseen)
		if !found {
			break
		}
		texts, unseen = append(texts, v.text), query.And(unseen, v.others)
	}
	slices.Sort(texts)
	return texts
}

// remedy returns the advice for all values without a word. A first statement must list the others too, because it ends
// the reading of plain words.
func (x *execution) remedy(ctx context.Context, c roles.Codes) string {
	if c.IsStated {
		return c.Remedy(x.valuesWhere(ctx, c, lacksWord(c))...)
	}
	return c.Remedy(x.heldValues(ctx, c)...)
}

// valueText returns the string of a stored integer, or else its digits.
func (x *execution) valueText(c roles.Codes, stored int64) string {
	if text, ok := x.roles().Dictionary.Text(c.Field.Name, uint64(stored)); ok {
		return text
	}
	return string(c.Field.AppendValue(nil, stored))
}

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}
