package fills

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// One word, such as sell, can stand for several stored values. This file refuses a word where the records leave open
// what it selects, and tells which values it has selected.

// AllRecords makes CheckWords examine the whole stream.
const AllRecords = math.MaxUint64

// CheckWords refuses the words of a request if a record has a value without a word. records holds for those that the
// request selects. It examines up to some number of the last records, and for less than AllRecords asks no bucket.
func (s *Stream) CheckWords(ctx context.Context, words []query.Word, records query.Pred, examined uint64) error {
	for _, role := range []string{roles.Side, roles.Kind, roles.Status, roles.TimeInForce} {
		field := s.Field(role)
		if !slices.ContainsFunc(words, func(w query.Word) bool { return w.Field == field }) {
			continue
		}
		if role == roles.Side {
			if err := s.CheckStatedSides(ctx); err != nil {
				return err
			}
		}
		c := s.Codes(role)
		isPlainChar := !c.IsStated && c.Field.Kind.IsID() && role != roles.Status
		// An import states buy and sell, and stores none too.
		listsAll := c.IsStated && (!c.IsStandard || !s.IsImported())
		if isPlainChar || listsAll {
			if err := s.checkWordless(ctx, c, records, examined); err != nil {
				return err
			}
		}
		if role == roles.Side && c.AreStrings {
			s.noteQuotedSides(ctx, c, words, examined)
		}
	}
	return nil
}

// checkWordless refuses a value without a word among the records that the rest of the condition selects.
func (s *Stream) checkWordless(ctx context.Context, c roles.Codes, records query.Pred, examined uint64) error {
	f, err := s.Filter(records)
	if err != nil {
		return err
	}
	_, concerned, _ := f.Split(c.Field.Name)
	v, err := s.findValue(ctx, c, query.And(concerned, s.lastRecords(examined), LacksWord(c)))
	if !v.IsFound {
		return err
	}
	return s.refuseWithRemedy(ctx, c, "record %d has the %s %.40q, which has no word, so no word selects it", v.Seq,
		roles.Word(c.Role), v.Text)
}

// noteQuotedSides tells if a word in quotes selects other strings than itself, and the records make that a guess: they
// have several strings for the side, or a string that says more than the side.
func (s *Stream) noteQuotedSides(ctx context.Context, sides roles.Codes, words []query.Word, examined uint64) {
	for _, side := range []shapes.Side{shapes.Buy, shapes.Sell} {
		word, quoted := side.String(), sides.Quoted(uint8(side))
		isQuoted := slices.Contains(words, query.Word{Field: sides.Field.Name, Text: word, IsQuoted: true})
		_, isStatedValue := sides.Words()[word]
		isExact := isStatedValue && (sides.IsStated || !sides.Field.Kind.IsID())
		if !isQuoted || isExact {
			continue
		}
		held := s.stringsFor(ctx, sides, uint8(side), examined)
		selected := slices.DeleteFunc(slices.Clone(held), func(text string) bool {
			return !slices.ContainsFunc(quoted, func(v roles.Value) bool { return v.Text == text })
		})
		isGuess := len(held) > 1 || slices.ContainsFunc(held, roles.IsQualified)
		if isGuess && !slices.Equal(selected, []string{word}) {
			s.note("%s has the strings %.40q for %s, of which %[3]q selects %.40q; quote another string to select "+
				"only that one, or write %[3]s without quotes to select all", sides.Field.Name, held, word, selected)
		}
	}
}

// stringsFor returns the strings that a field has for a code. Only a char field, which has no dictionary, is searched.
func (s *Stream) stringsFor(ctx context.Context, c roles.Codes, code uint8, examined uint64) (texts []string) {
	if c.Field.Kind.IsID() {
		return s.valuesWhere(ctx, c, query.And(s.lastRecords(examined), withCode(c, code)))
	}
	for _, v := range c.With(code) {
		texts = append(texts, v.Text)
	}
	return texts
}

// lastRecords is the condition for some number of the last records. Unless that is all of them, it leaves out the
// records in a bucket.
func (s *Stream) lastRecords(count uint64) query.Pred {
	if count == AllRecords {
		return query.And()
	}
	var first stream.Seq
	for _, snap := range s.snapshots {
		first = max(first, snap.End()-min(snap.End(), stream.Seq(count)))
		for _, tiered := range snap.Tiered() {
			first = max(first, tiered.To)
		}
	}
	return query.Ge("seq", first)
}
