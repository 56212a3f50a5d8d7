package structs

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/sideword"
	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// The values that a type of sides is asked about: small numbers, and then the characters of FIX and of feeds.
var (
	smallValues = []int64{0, 1, 2, 3, 4, 5, 6, 7, 8, -1}
	letters     = []int64{'1', '2', 'B', 'S', 'b', 's'}
)

// nameOf returns what MarshalText or String says of an integer or bool, or "".
func nameOf(t reflect.Type, n int64) (name string) {
	v := reflect.New(t)
	if kind := integerKind(t); kind == 0 || setInteger(t, kind, v.UnsafePointer(), n, schema.I64) != nil {
		return ""
	}
	defer func() { _ = recover() }() // a table of names may be too short for n
	if marshaler, ok := v.Interface().(interface{ MarshalText() ([]byte, error) }); ok {
		if text, err := marshaler.MarshalText(); err == nil {
			return string(text)
		}
		return ""
	}
	if stringer, ok := v.Interface().(fmt.Stringer); ok {
		return stringer.String()
	}
	return ""
}

// sideOf returns the word for a value of a type of sides, or "". Generated names such as ORDER_SIDE_BUY count too.
func sideOf(t reflect.Type, n int64) string {
	name := roles.Fold(nameOf(t, n))
	if at := strings.LastIndex(name, "side"); at >= 0 {
		name = name[at+len("side"):]
	}
	code, ok := shapes.ParseCode("side", name)
	if !ok {
		return ""
	}
	return shapes.Side(code).String()
}

// askSides returns the words of a type's values, or nil unless it has both a purchase and a sale.
func askSides(t reflect.Type) map[string]string {
	// A method such as "if s == Buy … else" has a word for every number. With Ledger's own codes, stating that would
	// only keep older releases from a stream that they read right.
	const unusedValue = 100
	var otherwise string
	if sideOf(t, 0) == "buy" && sideOf(t, 1) == "sell" {
		otherwise = sideOf(t, unusedValue)
	}
	words := map[string]string{}
	var found []string
	for _, values := range [][]int64{smallValues, letters} {
		for _, n := range values {
			word := sideOf(t, n)
			if word != "" && (word != otherwise || n == 0 || n == 1) {
				words[strconv.FormatInt(n, 10)] = word
				found = append(found, word)
			}
		}
		if slices.Contains(found, "buy") && slices.Contains(found, "sell") {
			return words
		}
	}
	return nil
}

// spellingsOf serves a side or kind with scale=0 whose type has text methods. Such a field stores Ledger's code for a
// word, and the type may take that code's digits for something else. The result has a text for each code that
// reads back as that code. It is nil for any other column.
func (c *column) spellingsOf() map[int64]string {
	names := shapes.NamesOf(c.Name)
	if c.form != decimal || c.Scale != 0 || names == nil || !c.texts.methods {
		return nil
	}
	var candidates []string
	for code := range names {
		candidates = append(candidates, strconv.Itoa(code))
	}
	for _, n := range slices.Concat(smallValues, letters) {
		candidates = append(candidates, nameOf(c.typ, n))
	}
	for _, name := range slices.Concat(names, sideword.Buy, sideword.Sell) {
		if name != "" {
			candidates = append(candidates, name, strings.ToUpper(name), strings.ToUpper(name[:1])+name[1:])
		}
	}
	spellings := map[int64]string{}
	for _, text := range slices.Backward(candidates) { // so that the first one stays
		code, err := ParseField(text, c.Field)
		if again, unread := c.texts.readBack(text); err == nil && unread == nil && again == text {
			spellings[code] = text
		}
	}
	return spellings
}

// checkSpelling refuses a word that no scan could give back to the type. Numbers are stored as they are.
func (c *column) checkSpelling(code int64, text string) error {
	if _, known := c.spellings[code]; known {
		return nil
	}
	if _, isWord := shapes.ParseCode(c.Name, text); !isWord {
		return nil
	}
	again, _ := c.texts.readBack(strconv.FormatInt(code, 10))
	if read, err := ParseField(again, c.Field); err == nil && read == code {
		return nil
	}
	return fmt.Errorf("%w: %q would be stored as the number %d, which %v does not read back; tag the field with dict "+
		"in place of scale=0", schema.ErrRange, text, code, c.typ)
}

// useOwnCodes moves the spellings that are words to the values that the stream states for them.
func (c *column) useOwnCodes(r roles.Resolver) {
	codes, _ := r.CodesOf(c.Name)
	if !codes.IsStated || codes.IsStandard {
		return
	}
	standard := c.spellings
	c.spellings = map[int64]string{}
	for _, v := range codes.Values {
		text := standard[int64(v.Code)]
		if _, isWord := codes.Lookup(text); isWord {
			c.spellings[v.Key] = text
		}
	}
}
