package source

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"example.com/ledger/internal/text/textio"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// These conversions read a broker's statement, whose signs are those of cash and whose sides may begin a sentence.

// withSign is a number whose sign a function changes.
func withSign(about string, change func(int64) int64) Conv {
	return Conv{about: about, key: about, bind: func(e *env, f schema.Field) (convert, error) {
		if f.Kind != schema.I64 || e.dict.Has(f.Name) {
			return nil, fmt.Errorf("%s needs a field of numbers of the kind i64, which %s is not", about, f.Name)
		}
		parse := e.parsing(e.parser(f, false), e.origin)
		return func(text, _ string) (int64, error) {
			v, err := parse(text, "")
			if err == nil && v == math.MinInt64 {
				return 0, fmt.Errorf("%w: %s does not fit %v with the other sign", schema.ErrRange, text, f)
			}
			return change(v), err
		}, nil
	}}
}

func absolute() Conv { return withSign("abs", func(v int64) int64 { return max(v, -v) }) }

func negated() Conv { return withSign("neg", func(v int64) int64 { return -v }) }

// parseTerm reads a part such as plus=COLUMN, and returns the rule that adds that column to a field.
func parseTerm(field, part string) (Rule, bool) {
	operator, column, _ := strings.Cut(part, "=")
	rule := Rule{To: field, From: column, Must: true, adds: true}
	switch operator {
	case "plus":
		rule.As = withSign(operator, func(v int64) int64 { return v })
	case "minus":
		rule.As = withSign(operator, func(v int64) int64 { return -v })
	case "fee", "rebate":
		rule.As = coinFee(operator)
	default:
		return Rule{}, false
	}
	return rule, column != ""
}

// textPart is one of the cells that blanks join to a text, such as OIL JUN26. All but the last give 0, so the sum of
// their rules is the code of the whole text.
func textPart(isFirst, isLast bool) Conv {
	const about = "part of a text"
	return Conv{about: about, key: about, isPart: true, bind: func(e *env, f schema.Field) (convert, error) {
		whole, err := Text().bind(e, f)
		return func(text, _ string) (int64, error) {
			if isFirst {
				e.joined = ""
			}
			e.joined = JoinText(e.joined, text)
			if !isLast {
				return 0, nil
			}
			return whole(e.joined, "")
		}, err
	}}
}

var lineBreaks = strings.NewReplacer("\n", " ", "\t", " ")

// JoinText adds a cell to a text, as plus= does. A description may have several lines, but a string has one.
func JoinText(text, cell string) string {
	return strings.TrimSpace(text + " " + lineBreaks.Replace(strings.TrimSpace(cell)))
}

// addTerm returns the sum of a field's value so far and that of a further column.
func addTerm(sum, term int64) (int64, error) {
	total := sum + term
	if (total > sum) != (term > 0) {
		return 0, fmt.Errorf("%w: the sum of the columns does not fit the field", schema.ErrRange)
	}
	return total, nil
}

// cashSide is the side that the sign of a payment gives: a purchase costs money.
func cashSide() Conv {
	return Conv{about: "side by cash", key: "cash", bind: func(e *env, f schema.Field) (convert, error) {
		p, from := e.parser(f, false), e.origin
		return numeric(func(text, _ string) (int64, error) {
			if text == "" {
				return 0, errEmpty
			}
			sign, err := p.Sign(text, e.numberOrigin(from))
			switch {
			case err != nil:
				return 0, err
			case sign == shapes.NoSide:
				return 0, errors.New("a payment of 0 shows no side")
			case sign == shapes.Sell:
				return int64(shapes.Buy), nil
			}
			return int64(shapes.Sell), nil
		})(e, f)
	}}
}

// BeginsWith reports whether a sentence begins with some whole words, in any letter case.
func BeginsWith(sentence, words string) bool {
	if len(sentence) < len(words) || !strings.EqualFold(sentence[:len(words)], words) {
		return false
	}
	next, _ := utf8.DecodeRuneInString(sentence[len(words):])
	return !unicode.IsLetter(next)
}

// firstWords is a table of the words with which a text begins. The longest entry counts.
func firstWords(table map[string]int64) Conv {
	entries := slices.Sorted(maps.Keys(table))
	slices.Reverse(entries) // "Buy back" comes before "Buy"
	about := "begins=" + Table(table).about
	return Conv{about: about, key: about, bind: numeric(func(text, _ string) (int64, error) {
		text = textio.Comparable(text)
		for _, words := range entries {
			if BeginsWith(text, words) {
				return table[words], nil
			}
		}
		return 0, fmt.Errorf("%q begins with none of %s", shorten(text), Table(table).about)
	})}
}
