package compaction

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// filterMax bounds the text of a tombstone filter, in bytes.
const filterMax = 1024

// A comparison tests one field against a number, or against a list for the operator "in".
type comparison struct {
	field  int
	parsed schema.Field // the field in the schema that the filter was written for
	op     string
	values []int64
	null   *int64 // unless nil, the comparison does not hold for this value

	spelled map[int64]string // see Rule.Respell
}

var comparisonSyntax = lazyregexp.New(
	`^\s*([a-z0-9_]+)(?:\s*(==|!=|<=|>=|<|>)\s*([-+.0-9]+)|\s+in\s*\[([-+.0-9,\s]+)\])\s*$`)

var firstName = lazyregexp.New(`[a-z0-9_]+`)

var errSyntax = errors.New("it must compare fields with numbers or words (==, !=, <, <=, >, >=, in [1, 2], is null), " +
	"joined by && and || without parentheses")

// wordSyntax is that of a comparison with words or null, which Resolve replaces.
var wordSyntax = lazyregexp.New(
	`^\s*([a-z0-9_]+)(?:\s+is\s+(not\s+)?null|\s*(==|!=)\s*(["']?[A-Za-z].*?)|\s+in\s*\[(.*[A-Za-z].*)\])\s*$`)

// Resolve replaces the words and "is null" in the tombstone filter of a new stream with the numbers that it states in
// m. The stored filter has only numbers, so every release reads it alike, and no later statement changes it.
func Resolve(h *schema.History, m *schema.Meanings, tombstone string) (string, error) {
	m, err := roles.State(h.WithMeanings(nil), m)
	if err != nil || len(tombstone) > filterMax { // the checks of the stream report both
		return tombstone, nil
	}
	r := roles.Resolve(h.WithMeanings(m), h.Version(1).Schema, nil, nil)
	resolved := termSyntax.ReplaceAllStringFunc(tombstone, func(term string) string {
		match := wordSyntax.FindStringSubmatch(term)
		if match == nil {
			return term
		}
		numbers, failure := resolveTerm(r, match[1], match[2] != "" || match[3] == "!=", match[4]+match[5])
		err = cmp.Or(err, failure)
		return strings.Replace(term, strings.TrimSpace(term), numbers, 1)
	})
	if err != nil {
		return tombstone, fmt.Errorf("tombstone filter %.80q: %w", tombstone, err)
	}
	return resolved, nil
}

var termSyntax = lazyregexp.New(`[^&|]+`)

// resolveTerm returns a comparison of a field with the numbers for a list of words, or for its null if that is empty.
func resolveTerm(r roles.Resolver, field string, isNegated bool, words string) (string, error) {
	numbers, err := numbersOf(r, field, words)
	switch {
	case isNegated:
		return field + " != " + strings.Join(numbers, " && "+field+" != "), err
	case len(numbers) == 1:
		return field + " == " + numbers[0], err
	}
	return field + " in [" + strings.Join(numbers, ", ") + "]", err
}

func numbersOf(r roles.Resolver, field, words string) (numbers []string, _ error) {
	m, exists := r.Schema.Member(field)
	null, hasNull := r.Nulls()[field]
	switch {
	case !exists || m.Kind.IsID():
		_, err := parseComparison(r.Schema, field+" == 0")
		return nil, err
	case words == "" && !hasNull:
		return nil, fmt.Errorf("%s has no null: state one, as in --null %[1]s=0", field)
	case words == "":
		return []string{string(m.AppendValue(nil, null))}, nil
	}
	codes, _ := r.CodesOf(field)
	// An import may later give a string any code, and the filter would then delete the wrong keys.
	isFixed := !codes.AreStrings && (codes.IsStated || r.HasShape(field))
	for word := range strings.SplitSeq(words, ",") {
		word = strings.Trim(word, ` "'`)
		code, isWord := codes.Lookup(word)
		if !isFixed || !isWord || len(codes.With(code)) == 0 {
			return nil, stringError(field, word)
		}
		numbers = append(numbers, codes.Literals(code)...)
	}
	return numbers, nil
}

func stringError(field, text string) error {
	const reason = "it cannot use strings, whose codes depend on the stream's dictionary, but only words that --values " +
		"states for integers"
	if code, ok := shapes.ParseCode(field, text); ok {
		return fmt.Errorf("%s; with the standard codes, write %d for %q", reason, code, text)
	}
	return fmt.Errorf("%s; write the code of %.40q", reason, text)
}

func parseFilter(s *schema.Schema, text string) (filter [][]comparison, _ error) {
	if text == "" {
		return nil, nil
	}
	if len(text) > filterMax {
		return nil, fmt.Errorf("it is longer than %d bytes", filterMax)
	}
	for alternative := range strings.SplitSeq(text, "||") {
		var all []comparison
		for term := range strings.SplitSeq(alternative, "&&") {
			c, err := parseComparison(s, term)
			if err != nil {
				return nil, err
			}
			all = append(all, c)
		}
		filter = append(filter, all)
	}
	return filter, nil
}

func parseComparison(s *schema.Schema, text string) (comparison, error) {
	if m, ok := s.Member(firstName.FindString(text)); ok && m.Kind.IsID() {
		return comparison{}, fmt.Errorf("%s is %v, and the filter compares only numbers", m.Name, m.Kind)
	}
	match := comparisonSyntax.FindStringSubmatch(text)
	if words := wordSyntax.FindStringSubmatch(text); words != nil && words[4]+words[5] != "" { // see Resolve
		first, _, _ := strings.Cut(words[4]+words[5], ",")
		return comparison{}, stringError(words[1], strings.Trim(first, ` "'`))
	}
	if match == nil {
		return comparison{}, errSyntax
	}
	field, ok := s.Index(match[1])
	if !ok {
		return comparison{}, fmt.Errorf("the schema has no field %q (seq and ts cannot be used)", match[1])
	}
	c := comparison{field: field, parsed: s.Field(field), op: cmp.Or(match[2], "in")}
	for number := range strings.SplitSeq(match[3]+match[4], ",") {
		v, err := c.parsed.ParseValue(schema.TrimZeros(strings.TrimSpace(number)))
		if err != nil {
			return comparison{}, err
		}
		c.values = append(c.values, v)
	}
	return c, nil
}

func (c comparison) format(name string) string {
	var numbers []string
	for _, v := range c.values {
		numbers = append(numbers, cmp.Or(c.spelled[v], string(c.parsed.AppendValue(nil, v))))
	}
	if c.op == "in" {
		return name + " in [" + strings.Join(numbers, ", ") + "]"
	}
	return name + " " + c.op + " " + numbers[0]
}

// takesForNumber reports whether the comparison holds for a null, and is no test for equality with its number.
func (c comparison) takesForNumber(s *schema.Schema, null int64) bool {
	return c.op != "==" && c.op != "in" && c.holds(s, null)
}

func (c comparison) holds(s *schema.Schema, v int64) bool {
	if c.null != nil && *c.null == v {
		return false
	}
	order := cmp.Compare(v, c.values[0])
	if s.Field(c.field).Kind == schema.U64 {
		order = cmp.Compare(uint64(v), uint64(c.values[0]))
	}
	switch c.op {
	case "!=":
		return order != 0
	case "<":
		return order < 0
	case "<=":
		return order <= 0
	case ">":
		return order > 0
	case ">=":
		return order >= 0
	}
	return slices.Contains(c.values, v)
}
