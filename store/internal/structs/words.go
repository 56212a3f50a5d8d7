package structs

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/sideword"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// These values are probed to learn the names that a side type gives them: small numbers, and then the characters that
// FIX and market data feeds use.
var (
	smallValues = []int64{0, 1, 2, 3, 4, 5, 6, 7, 8, -1}
	letters     = []int64{'1', '2', 'B', 'S', 'b', 's'}
)

// nameOf returns the result of MarshalText or String for the value n of the integer or bool type t, or "".
func nameOf(t reflect.Type, n int64) (name string) {
	v := reflect.New(t)
	if kind := integerKind(t); kind == 0 || setInteger(t, kind, v.UnsafePointer(), n, schema.I64) != nil {
		return ""
	}
	defer func() { _ = recover() }() // return "" if the method panics, as when n is beyond its table of names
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

// sideOf returns the standard word, such as "buy", for the value n of the side type t, or "". It also recognizes
// generated names such as ORDER_SIDE_BUY.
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

// askSides probes the side type t and returns each value's word. It returns nil unless it finds both buy and sell.
func askSides(t reflect.Type) map[string]string {
	// Some String methods return a default word, such as "sell", for every unknown number. If the type has Ledger's own
	// codes (0 buy, 1 sell), find that default by probing an unused number, and ignore the other numbers that get it.
	// Otherwise the stream would declare needless codes, and older releases would refuse to read the stream.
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

// spellingsOf maps each code of a side or kind field to a text that the field's Go type can parse, such as "BUY".
// Decoding uses these texts, because the type might misread the code's digits. The result is nil unless the field has
// scale=0 and a type with text methods.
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
	// A word that says more than its code, such as SHORT, stands for the code only if the type has no plain word.
	plain := slices.DeleteFunc(slices.Clone(candidates), roles.IsQualified)
	candidates = append(plain, candidates...)
	spellings := map[int64]string{}
	for _, text := range slices.Backward(candidates) { // backwards, so that the first candidate wins
		code, err := values.ParseExactField(text, c.Field)
		if again, unread := c.texts.readBack(text); err == nil && unread == nil && again == text {
			spellings[code] = text
		}
	}
	return spellings
}

// checkSpelling checks a word, such as "buy", that is stored as a numeric code. It refuses the word if the field's type
// would read that code back as another value, or not at all. Text that is already a number is always accepted.
func (c *column) checkSpelling(code int64, text string) error {
	spelling, isKnown := c.spellings[code]
	if isKnown && spelling == text {
		return nil
	}
	if _, isWord := shapes.ParseCode(c.Name, text); !isWord {
		return nil
	}
	// Each constant of an enumeration is a value of its own. Other types may spell one value in several ways.
	if isKnown && (integerKind(c.typ) != 0 || roles.IsQualified(text)) {
		return fmt.Errorf("%w: %q would be stored as the number %d, and read back as %q; tag the field with dict in "+
			"place of scale=0%s", schema.ErrRange, text, code, spelling, inNewStream)
	}
	if isKnown {
		return nil
	}
	again, _ := c.texts.readBack(strconv.FormatInt(code, 10))
	if read, err := values.ParseExactField(again, c.Field); err == nil && read == code {
		return nil
	}
	return fmt.Errorf("%w: %q would be stored as the number %d, which %v does not read back; tag the field with dict "+
		"in place of scale=0", schema.ErrRange, text, code, c.typ)
}

// useOwnCodes changes the keys of c.spellings from Ledger's standard codes to the stream's own codes, if they differ.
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
