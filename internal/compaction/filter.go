package compaction

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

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
}

var comparisonSyntax = regexp.MustCompile(
	`^\s*([a-z0-9_]+)(?:\s*(==|!=|<=|>=|<|>)\s*([-+.0-9]+)|\s+in\s*\[([-+.0-9,\s]+)\])\s*$`)

var firstName = regexp.MustCompile(`[a-z0-9_]+`)

var errSyntax = errors.New("it must compare fields with numbers (==, !=, <, <=, >, >=, in [1, 2]), " +
	"joined by && and || without parentheses")

var stringComparison = regexp.MustCompile(`^\s*([a-z0-9_]+)\s*(?:==|!=|in\s*\[)\s*["']([^"']*)["']`)

// syntaxError explains why a comparison is refused. A string is not resolved, because an import may later give
// it another code, and the filter would then delete the wrong keys.
func syntaxError(text string) error {
	match := stringComparison.FindStringSubmatch(text)
	if match == nil {
		return errSyntax
	}
	const reason = "it cannot use strings, whose codes depend on the stream's dictionary"
	if code, ok := shapes.ParseCode(match[1], match[2]); ok {
		return fmt.Errorf("%s; with the standard codes, write %d for %q", reason, code, match[2])
	}
	return fmt.Errorf("%s; write the code of %.40q", reason, match[2])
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
	if match == nil {
		return comparison{}, syntaxError(text)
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
		numbers = append(numbers, string(c.parsed.AppendValue(nil, v)))
	}
	if c.op == "in" {
		return name + " in [" + strings.Join(numbers, ", ") + "]"
	}
	return name + " " + c.op + " " + numbers[0]
}

func (c comparison) holds(s *schema.Schema, row []byte) bool {
	v := s.Int(row, c.field)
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
