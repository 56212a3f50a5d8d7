package report

import (
	"context"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// One word, such as sell, can stand for several stored values. This file decides when a query merges those values, and
// warns where a word may select other records than the user expects.

// comparesWords reports whether expressions name the field of a role and one of its words.
func comparesWords(r roles.Resolver, role, text string) bool {
	if len(text) > longCondition || !mentions(text, r.Field(role)) {
		return false
	}
	isWord := func(word string) bool { return roles.PlainWord(role, word) != "" }
	return slices.ContainsFunc(fieldName.FindAllString(text, -1), isWord)
}

// noteWords warns if the arguments use words, or group by the side, and a record has a value without a word. It
// examines up to some number of the last records, and for less than all of them asks no bucket.
func (x *execution) noteWords(ctx context.Context, examined uint64) {
	compared := x.args["where"] + " " + x.args["select"] + " " + x.args["having"]
	for _, role := range []string{roles.Side, roles.Kind, roles.Status} {
		r := x.roles()
		isCompared := comparesWords(r, role, compared)
		isGrouped := role == roles.Side && slices.Contains(x.args.fieldNames("by"), r.Field(role))
		if !isCompared && !isGrouped {
			continue
		}
		if isCompared && role == roles.Side {
			x.noteAssumedSides(ctx)
		}
		c := r.Codes(role)
		isPlainChar := !c.IsStated && c.Field.Kind.IsID() && role != roles.Status && isCompared
		// An import states buy and sell, and stores none too.
		if isPlainChar || (c.IsStated && (!c.IsStandard || !isImported(ctx, x.source))) {
			x.noteWordless(ctx, c, examined)
		}
		if role == roles.Side && isCompared && c.AreStrings {
			x.noteQuotedSides(ctx, c, compared, examined)
		}
	}
}

// noteQuotedSides warns if a word in quotes selects other strings than itself, and the records make that a guess: they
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

// noteWordless warns of a value without a word among the records that the rest of the condition selects.
func (x *execution) noteWordless(ctx context.Context, c roles.Codes, examined uint64) {
	var concerned query.Pred
	condition, _ := x.args.Condition(x.schema.Unit())
	codes := &lazyDictionary{ctx: ctx, load: x.source.Dictionary, allowUnknown: true, meanings: x.roles()}
	if _, f, err := condition.filter(x.schema, codes); err == nil { // it may need a join; the query reports a mistake
		_, concerned, _ = queries.Split(f, c.Field.Name)
	}
	concerned = query.And(concerned, lastRecords(x.view, examined))
	if v, found := x.findValue(ctx, c, query.And(concerned, lacksWord(c))); found {
		x.note("record %d has the %s %.40q, which has no word, so no word selects it; %s", v.seq, roles.Word(c.Role),
			v.text, x.remedy(ctx, c))
	}
}

// noteAssumedPair warns if two sides are matched by their words, and one of the streams does not state those words.
// It returns the sides of both streams, or nil if they are matched by their stored values.
func (x *execution) noteAssumedPair(ctx context.Context, source Source, other *stream.Snapshot,
	ours, theirs []string) (own, their *roles.Codes) {
	own, their = new(x.roles().Codes(roles.Side)), new(x.rolesOf(other).Codes(roles.Side))
	at := slices.Index(ours, own.Field.Name)
	if at < 0 || theirs[at] != their.Field.Name || !own.NeedsWords(their) {
		return nil, nil
	}
	x.noteAssumedSides(ctx)
	if warning := sideWarning(ctx, source, x.rolesOf(other)); warning != "" {
		x.note("in the other stream, %s", warning)
	}
	if own.Field.Kind.IsID() {
		return nil, nil
	}
	return own, their
}

// noteReconciledSides warns if a stream has several values for a side, and the other stream cannot tell them apart.
func (x *execution) noteReconciledSides(own, their *roles.Codes) {
	if own == nil {
		return
	}
	merged := own.MergedWith(their)
	if merged == nil {
		merged = their.MergedWith(own)
	}
	if merged != nil {
		x.note("the sides %.40q and %.40q count as equal: both mean %s, and only one of the streams has both values",
			merged[0].Text, merged[1].Text, own.Word(merged[0].Code))
	}
}

// noteJoinedSides warns if a join matches several stored values with each other, because they mean the same side.
func (x *execution) noteJoinedSides(own, their *roles.Codes) {
	if own == nil {
		return
	}
	for _, v := range own.Values {
		for _, values := range [][]roles.Value{own.With(v.Code), their.With(v.Code)} {
			if len(values) > 1 {
				x.note("the join takes the sides %.40q and %.40q as equal, because both mean %s; to join only one of "+
					"them, select it with --where and --asof-where", values[0].Text, values[1].Text, own.Word(v.Code))
				return
			}
		}
	}
}

// groupByWords gives a query that groups by the side one group for each word, if the caller shows the words. Any other
// caller gets a row for each stored value.
func (x *execution) groupByWords(q *query.Query) {
	if !x.args.flag(roles.ShowsWords) || x.args.flag("raw") || !slices.Contains(x.args.fieldNames("by"), x.side) {
		return
	}
	sides := x.roles().Codes(roles.Side)
	if sides.AreStrings || !sides.HasSynonyms() || x.separatesSynonyms(sides) {
		return
	}
	queries.GroupByWords(q)
	if !x.notedSynonyms {
		x.note("one row has all values of %s that mean the same; --raw-values separates them", x.side)
		x.notedSynonyms = true
	}
}

// separatesSynonyms reports whether a filter selects by the stored values of the side. A row for a word would show
// another value than the one that was asked for.
func (x *execution) separatesSynonyms(sides roles.Codes) bool {
	having := x.args["having"]
	if mentions(having, x.side) && !comparesWords(x.roles(), roles.Side, having) {
		return true
	}
	where := x.conditionOn(x.request, x.side)
	return slices.ContainsFunc(sides.Values, func(v roles.Value) bool {
		synonyms := sides
		synonyms.Values = sides.With(v.Code)
		passing := x.countPassing(where, synonyms)
		return passing > 0 && passing < len(synonyms.Values)
	})
}
