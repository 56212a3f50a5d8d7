package report

import (
	"context"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// One word, such as sell, can stand for several stored values. This file refuses a word where the records leave open
// what it selects, and tells which values it has selected.

// comparesWords reports whether expressions name the field of a role and one of its words.
func comparesWords(r roles.Resolver, role, text string) bool {
	if len(text) > longCondition || !mentions(text, r.Field(role)) {
		return false
	}
	isWord := func(word string) bool { return roles.PlainWord(role, word) != "" }
	return slices.ContainsFunc(fieldName.FindAllString(text, -1), isWord)
}

// checkWords refuses arguments that use words if a record has a value without a word. It examines up to some number of
// the last records, and for less than all of them asks no bucket.
func (x *execution) checkWords(ctx context.Context, examined uint64) error {
	compared := x.args["where"] + " " + x.args["select"] + " " + x.args["having"]
	for _, role := range []string{roles.Side, roles.Kind, roles.Status} {
		r := x.roles()
		if !comparesWords(r, role, compared) {
			continue
		}
		if role == roles.Side {
			if err := x.checkStatedSides(ctx); err != nil {
				return err
			}
		}
		c := r.Codes(role)
		isPlainChar := !c.IsStated && c.Field.Kind.IsID() && role != roles.Status
		// An import states buy and sell, and stores none too.
		listsAll := c.IsStated && (!c.IsStandard || !isImported(ctx, x.source))
		_, listsOrders := x.args["open"] // an order with such a status has a row with a note
		isOfRows := role == roles.Status && listsOrders
		if (isPlainChar || listsAll) && !isOfRows {
			if err := x.checkWordless(ctx, c, examined); err != nil {
				return err
			}
		}
		if role == roles.Side && c.AreStrings {
			x.noteQuotedSides(ctx, c, compared, examined)
		}
	}
	return nil
}

// noteQuotedSides tells if a word in quotes selects other strings than itself, and the records make that a guess: they
// have several strings for the side, or a string that says more than the side.
func (x *execution) noteQuotedSides(ctx context.Context, sides roles.Codes, compared string, examined uint64) {
	for _, side := range []shapes.Side{shapes.Buy, shapes.Sell} {
		word, quoted := side.String(), sides.Quoted(uint8(side))
		isQuoted := strings.Contains(compared, `"`+word+`"`) || strings.Contains(compared, "'"+word+"'")
		_, isStatedValue := sides.Words()[word]
		isExact := isStatedValue && (sides.IsStated || !sides.Field.Kind.IsID())
		if !isQuoted || isExact {
			continue
		}
		held := x.stringsFor(ctx, sides, uint8(side), examined)
		selected := slices.DeleteFunc(slices.Clone(held), func(text string) bool {
			return !slices.ContainsFunc(quoted, func(v roles.Value) bool { return v.Text == text })
		})
		isGuess := len(held) > 1 || slices.ContainsFunc(held, roles.IsQualified)
		if isGuess && !slices.Equal(selected, []string{word}) {
			x.note("%s has the strings %.40q for %s, of which %[3]q selects %.40q; quote another string to select "+
				"only that one, or write %[3]s without quotes to select all", sides.Field.Name, held, word, selected)
		}
	}
}

// stringsFor returns the strings that a field has for a code. Only a char field, which has no dictionary, is searched.
func (x *execution) stringsFor(ctx context.Context, c roles.Codes, code uint8, examined uint64) (texts []string) {
	if c.Field.Kind.IsID() {
		return x.valuesWhere(ctx, c, query.And(lastRecords(x.view, examined), withCode(c, code)))
	}
	for _, v := range c.With(code) {
		texts = append(texts, v.Text)
	}
	return texts
}

// lastRecords is the condition for some number of the last records. Unless that is all of them, it leaves out the
// records in a bucket.
func lastRecords(v *View, count uint64) query.Pred {
	if count == math.MaxUint64 {
		return query.And()
	}
	var first stream.Seq
	for _, snap := range v.Snapshots {
		first = max(first, snap.End()-min(snap.End(), stream.Seq(count)))
		for _, tiered := range snap.Tiered() {
			first = max(first, tiered.To)
		}
	}
	return query.Ge("seq", first)
}

// checkWordless refuses a value without a word among the records that the rest of the condition selects.
func (x *execution) checkWordless(ctx context.Context, c roles.Codes, examined uint64) error {
	var concerned query.Pred
	condition, _ := x.args.Condition(x.schema.Unit())
	codes := &lazyDictionary{ctx: ctx, load: x.source.Dictionary, allowUnknown: true, meanings: x.roles()}
	if _, f, err := condition.filter(x.schema, codes); err == nil { // it may need a join; the query reports a mistake
		_, concerned, _ = f.Split(c.Field.Name)
	}
	concerned = query.And(concerned, lastRecords(x.view, examined))
	if v, found := x.findValue(ctx, c, query.And(concerned, lacksWord(c))); found {
		return invalid("record %d has the %s %.40q, which has no word, so no word selects it; %s", v.seq,
			roles.Word(c.Role), v.text, x.remedy(ctx, c))
	}
	return nil
}

// checkMatchedSides refuses to match two sides by their words if one of the streams does not state those words. It
// tells if one stream has several values for a side, and the other cannot tell them apart.
func (x *execution) checkMatchedSides(ctx context.Context, source Source, other *stream.Snapshot,
	ours, theirs []string) error {
	own, their := new(x.roles().Codes(roles.Side)), new(x.rolesOf(other).Codes(roles.Side))
	at := slices.Index(ours, own.Field.Name)
	if at < 0 || theirs[at] != their.Field.Name || !own.NeedsWords(their) {
		return nil
	}
	if err := x.checkStatedSides(ctx); err != nil {
		return err
	}
	if sideWarning(ctx, source, x.rolesOf(other)) != "" {
		return invalid("the other stream does not state which values of %s mean buy and sell; state that, as in "+
			"ledgerctl alter DIR --values '%[1]s:{0=buy,1=sell}'", their.Field.Name)
	}
	merged := own.MergedWith(their)
	if merged == nil {
		merged = their.MergedWith(own)
	}
	if merged != nil && !own.Field.Kind.IsID() {
		x.note("the sides %.40q and %.40q count as equal: both mean %s, and only one of the streams has both values",
			merged[0].Text, merged[1].Text, own.Word(merged[0].Code))
	}
	return nil
}
