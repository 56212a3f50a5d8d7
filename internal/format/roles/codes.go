package roles

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Dictionary has the strings of a stream's fields.
type Dictionary interface {
	Has(field string) bool
	Len(field string) int
	Text(field string, code uint64) (string, bool)
	Number(field, text string) (uint64, bool)
}

// Codes says what the values of a side, a kind or a status mean.
type Codes struct {
	Role   string
	Field  schema.Member // without a Name if the stream lacks it
	Values []Value       // all that have a word

	IsStated   bool
	IsStandard bool // the field holds the codes of package shapes, so nothing needs translating
	AreStrings bool // of a dictionary or a char field
	AreLiteral bool // a string in quotes is only itself: see Reading.NamesValues

	stated   map[string]string // the word of each value, as the stream states it
	unlisted []string          // the dictionary's strings that have no word
	isUnread bool              // strings are stated, and there is no dictionary to find their codes
	table    codeTable
}

// A Value is one stored value and its meaning.
type Value struct {
	Text string // the string, or the decimal integer
	Key  int64  // the stored integer; for a char field, see FoldKey
	Code uint8  // of package shapes; a status counts from 1

	lacksString bool // see addBuiltInKinds
}

// Codes returns the meaning of the values in the field with a role: Side, Kind, Status or TimeInForce.
func (r Resolver) Codes(role string) Codes { return r.CodesIn(r.Field(role), role) }

// CodesOf is Codes for a field. It reports false if the field has neither such a role nor stated values.
func (r Resolver) CodesOf(field string) (Codes, bool) {
	for _, role := range codedRoles {
		if r.Field(role) == field && r.has(field) {
			return r.CodesIn(field, role), true
		}
	}
	if words := r.statedValues(field); len(words) > 0 {
		if role := roleOfWords(words); role != "" {
			return r.CodesIn(field, role), true
		}
	}
	return Codes{}, false
}

// CodesIn is Codes for a field that the caller has chosen.
func (r Resolver) CodesIn(field, role string) Codes {
	c := Codes{Role: role, IsStandard: role == Side || role == Kind}
	m, ok := r.Schema.Member(field)
	if !ok {
		return c
	}
	c.Field = m
	stated := r.statedValues(field)
	inDictionary := !m.Kind.IsID() && r.Dictionary != nil && r.Dictionary.Has(field)
	c.stated = stated
	switch {
	case m.Kind == schema.UUID: // queries refuse it
		return c
	case m.Kind.IsID():
		c.listChars(stated)
	case inDictionary:
		c.listStrings(r.Dictionary, stated)
		if role == Kind && !c.IsStated && HoldsExecutions(r.History, r.Schema) {
			c.addBuiltInKinds(r.Dictionary.Len(field) + 1)
		}
	default:
		c.listIntegers(stated)
		c.isUnread = c.AreStrings && r.Dictionary == nil
	}
	if !c.IsStandard {
		c.table = newCodeTable(c.Values, c.none())
	}
	return c
}

func (r Resolver) statedValues(field string) map[string]string {
	if m := r.History.Meanings(); m != nil {
		return m.Values[r.History.Original(field)]
	}
	return nil
}

func (c *Codes) add(text string, key int64, word string) {
	if code := slices.Index(wordsOf(c.Role), word); code >= 0 && word != "" {
		c.Values = append(c.Values, Value{Text: text, Key: key, Code: uint8(code)})
	}
}

func (c *Codes) listIntegers(stated map[string]string) {
	if len(stated) == 0 {
		for code, word := range shapes.NamesOf(c.Role) {
			c.add(strconv.Itoa(code), int64(code), word)
		}
		return
	}
	c.IsStated, c.IsStandard = true, c.Role == Side && areStandardSides(stated)
	for _, text := range slices.Sorted(maps.Keys(stated)) {
		key, err := c.Field.ParseValue(text)
		if err != nil { // the field has yet to get its first string
			c.AreStrings, c.Values = true, nil
			return
		}
		c.add(text, key, stated[text])
	}
}

func areStandardSides(stated map[string]string) bool {
	sides := map[string]string{"0": "buy", "1": "sell"}
	if len(stated) > len(sides) {
		sides["2"] = "none"
	}
	return maps.Equal(stated, sides)
}

func (c *Codes) listStrings(d Dictionary, stated map[string]string) {
	field := c.Field.Name
	_, hasZero := d.Number(field, "0")
	if areStandardSides(stated) && !hasZero { // declared for a new stream, before a program gave the field strings
		stated = nil
	}
	_, contradicts := Contradiction(d, field, c.Role)
	c.AreStrings, c.IsStated = true, len(stated) > 0
	c.IsStandard = c.IsStandard && !c.IsStated && !contradicts
	for code := range uint64(d.Len(field)) + 1 {
		text, ok := d.Text(field, code)
		word := stated[text]
		if !c.IsStated {
			word = PlainWord(c.Role, text)
		}
		if ok && word == "" {
			c.unlisted = append(c.unlisted, text)
		} else if ok {
			c.add(text, int64(code), word)
		}
	}
}

// addBuiltInKinds adds the standard codes from one on. Earlier releases could learn "execute" in a stream whose records
// held 12 for it, and both mean a fill.
func (c *Codes) addBuiltInKinds(from int) {
	for code := from; code < len(shapes.NamesOf(Kind)); code++ {
		text := fmt.Sprintf("(code %d)", code)
		c.Values = append(c.Values, Value{Text: text, Key: int64(code), Code: uint8(code), lacksString: true})
	}
}

// Contradiction returns a string whose code in a field means something else in package shapes, if there is one.
func Contradiction(d Dictionary, field, role string) (string, bool) {
	for code := range uint64(d.Len(field)) + 1 {
		text, ok := d.Text(field, code)
		standard, isNamed := shapes.ParseCode(role, text)
		hasOtherCode := isNamed && standard != code
		takesCode := !isNamed && code < uint64(len(shapes.NamesOf(role)))
		if ok && (hasOtherCode || takesCode) {
			return text, true
		}
	}
	return "", false
}

func (c *Codes) listChars(stated map[string]string) {
	c.AreStrings, c.IsStated, c.IsStandard = true, len(stated) > 0, false
	if !c.IsStated {
		stated = spellings()[c.Role]
	}
	stored := make([]byte, c.Field.Kind.Size())
	for _, text := range slices.Sorted(maps.Keys(stated)) {
		if c.Field.PutID(stored, []byte(text)) == nil {
			c.add(text, keyOfChars(stored), stated[text])
		}
	}
}

// FoldKey adds a word of a char field to the key of the words after it. Padding leaves a key 0.
func FoldKey(key, word int64) int64 { return int64(uint64(key)*hashFactor) + word }

func keyOfChars(stored []byte) (key int64) {
	for at := len(stored) - 8; at >= 0; at -= 8 {
		key = FoldKey(key, int64(binary.LittleEndian.Uint64(stored[at:])))
	}
	return key
}

// none is the code of a value without a word.
func (c *Codes) none() uint8 {
	if c.Role == Side {
		return uint8(shapes.NoSide)
	}
	return 0
}

// Word returns the word of a code.
func (c *Codes) Word(code uint8) string { return wordsOf(c.Role)[code] }

// Lookup returns the code of a word in any plain spelling, whether or not a value has it.
func (c *Codes) Lookup(text string) (uint8, bool) {
	word := PlainWord(c.Role, text)
	return uint8(max(0, slices.Index(wordsOf(c.Role), word))), word != ""
}

// Words returns the word of each value, by its text. It includes stated strings that the dictionary has yet to get.
func (c *Codes) Words() map[string]string {
	if c.IsStated {
		return c.stated
	}
	words := map[string]string{}
	for _, v := range c.Values {
		if !v.lacksString {
			words[v.Text] = c.Word(v.Code)
		}
	}
	return words
}

// Stored returns the value for a word in input, and any other text as it is. The values must be stated or standard.
func (c *Codes) Stored(text string) (string, error) {
	if _, isValue := c.stated[text]; isValue {
		return text, nil
	}
	code, isWord := c.Lookup(text)
	switch {
	case !isWord, c.AreStrings && text != c.Word(code):
		return text, nil
	case c.IsStandard:
		return strconv.Itoa(int(code)), nil
	}
	var values []string
	for value, word := range c.stated {
		if word == c.Word(code) {
			values = append(values, value)
		}
	}
	switch len(values) {
	case 0:
		return "", fmt.Errorf("%s: the stream states no value for %s", c.Field.Name, c.Word(code))
	case 1:
		return values[0], nil
	}
	slices.Sort(values)
	return "", fmt.Errorf("%s: %s may be %s: write the value", c.Field.Name, c.Word(code), strings.Join(values, " or "))
}

// StoredInteger is Codes.Stored for a caller that writes one value into a field of integers. h may be nil.
func StoredInteger(h *schema.History, s *schema.Schema, field, text string) (string, error) {
	isNumber := text == "" || text[0] <= '9'
	if isNumber || !h.Meanings().IsRequired() {
		return text, nil
	}
	codes, isCoded := Resolve(h, s, nil, nil).CodesOf(field)
	if !isCoded || !codes.IsStated || codes.IsStandard {
		return text, nil
	}
	return codes.Stored(text)
}

// Integer is Stored for a standard code, in a field of integers.
func (c *Codes) Integer(code int64) (int64, error) {
	words := wordsOf(c.Role)
	switch {
	case c.IsStandard:
		return code, nil
	case uint64(code) >= uint64(len(words)) || words[code] == "":
		return 0, fmt.Errorf("%s: %d is no standard %s", c.Field.Name, code, Word(c.Role))
	}
	text, err := c.Stored(words[code])
	if err != nil {
		return 0, err
	}
	return c.Field.ParseValue(text)
}

// With returns the values that have one of the codes.
func (c *Codes) With(codes ...uint8) []Value {
	return slices.DeleteFunc(slices.Clone(c.Values), func(v Value) bool { return !slices.Contains(codes, v.Code) })
}

// Quoted returns the values that the word of a code selects in quotes. A string that the stream states or that its
// dictionary holds selects only itself. The strings of a char field are unknown, so the word selects its other
// spellings there, but no word that says more, such as "sell short".
func (c *Codes) Quoted(code uint8) []Value {
	values := c.With(code)
	if c.Field.Kind.IsID() && !c.IsStated {
		return slices.DeleteFunc(values, func(v Value) bool { return IsQualified(v.Text) })
	}
	if _, isValue := c.Words()[c.Word(code)]; isValue {
		return slices.DeleteFunc(values, func(v Value) bool { return v.Text != c.Word(code) })
	}
	return values
}

// First returns the value that stands for all with a code: the one with the shortest text.
func (c *Codes) First(code uint8) Value {
	return slices.MinFunc(c.With(code), func(a, b Value) int {
		return cmp.Or(cmp.Compare(len(a.Text), len(b.Text)), cmp.Compare(a.Text, b.Text))
	})
}

// HasSynonyms reports whether the stream states several values for one word.
func (c *Codes) HasSynonyms() bool {
	return c.IsStated && slices.ContainsFunc(c.Values, func(v Value) bool { return len(c.With(v.Code)) > 1 })
}

// NeedsWords reports whether two fields compare by what their values mean, because a stream states other codes.
func (c *Codes) NeedsWords(other *Codes) bool {
	isTranslated := func(c *Codes) bool { return c.IsStated && !c.IsStandard }
	areKnown := len(c.Values) > 0 && len(other.Values) > 0
	return c.Role == other.Role && areKnown && (isTranslated(c) || isTranslated(other))
}

// Contradicts reports whether a comparison of two fields' values would be wrong: a value has two words, or the fields
// share no value for a word that both have.
func (c *Codes) Contradicts(other *Codes) bool {
	if !c.NeedsWords(other) {
		return false
	}
	// The values of an unstated char field are all that it may have, and not those that it has.
	isListed := func(c *Codes) bool { return c.IsStated || !c.Field.Kind.IsID() }
	theirs := other.Words()
	for _, v := range c.Values {
		word, isShared := theirs[v.Text]
		if isShared && word != c.Word(v.Code) {
			return true
		}
		hasShared := slices.ContainsFunc(c.With(v.Code), func(v Value) bool { return theirs[v.Text] != "" })
		if !hasShared && len(other.With(v.Code)) > 0 && isListed(c) && isListed(other) {
			return true
		}
	}
	return false
}

// Literals returns what the field stores for some codes: decimal integers, or the strings of a char field.
func (c *Codes) Literals(codes ...uint8) (literals []string) {
	if c.IsStandard {
		for _, code := range codes {
			literals = append(literals, strconv.Itoa(int(code)))
		}
		return literals
	}
	for _, v := range c.With(codes...) {
		if c.Field.Kind.IsID() {
			literals = append(literals, v.Text)
		} else {
			literals = append(literals, string(c.Field.AppendValue(nil, v.Key)))
		}
	}
	return literals
}

// Of returns the standard code for a key.
func (c *Codes) Of(key int64) int64 {
	if c.IsStandard {
		return key
	}
	return int64(c.table.find(key).code)
}

// Place returns 1 plus the index in Values of a key, or 0. It is not for standard codes.
func (c *Codes) Place(key int64) uint16 { return c.table.find(key).place }

// Translate sets dst to the standard code for each key. It is not for standard codes.
func (c *Codes) Translate(dst, keys []int64) {
	table := c.table
	for i, key := range keys[:len(dst)] {
		dst[i] = int64(table.find(key).code)
	}
}

// KeyIn returns the key of a record, or 0 if the stream lacks the field.
func (c *Codes) KeyIn(rec []byte) int64 {
	if c.Field.Name == "" {
		return 0
	}
	stored := c.Field.Bytes(rec)
	if c.Field.Kind.IsID() {
		return keyOfChars(stored)
	}
	var word [8]byte
	unused := 64 - 8*copy(word[:], stored)
	key := int64(binary.LittleEndian.Uint64(word[:]))
	if c.Field.Kind.Signed() {
		return key << unused >> unused
	}
	return key
}

// Put stores a value in a record.
func (c *Codes) Put(rec []byte, v Value) {
	stored := c.Field.Bytes(rec)
	if c.Field.Kind.IsID() {
		clear(stored[copy(stored, v.Text):])
		return
	}
	copy(stored, binary.LittleEndian.AppendUint64(nil, uint64(v.Key)))
}

// KeyOfText returns the key of a string in a char field.
func (c *Codes) KeyOfText(text []byte) int64 {
	stored := make([]byte, c.Field.Kind.Size())
	copy(stored, text)
	return keyOfChars(stored)
}

// In returns the standard code for a record.
func (c *Codes) In(rec []byte) int64 { return c.Of(c.KeyIn(rec)) }

// Check returns an error if the field has strings that are neither stated nor plain words.
func (c *Codes) Check() error {
	switch {
	case c.isUnread:
		return fmt.Errorf("the %s is stated in strings, which need the stream's dictionary", Word(c.Role))
	case c.IsStandard, c.IsStated, len(c.unlisted) == 0:
		return nil
	}
	return fmt.Errorf("the field %s holds strings, such as %.40q, that are no known %s; %s", c.Field.Name, c.unlisted[0],
		Word(c.Role), c.Remedy(c.unlisted...))
}

// RemedyValuesMax is the most further values that Remedy shows.
const RemedyValuesMax = 32

// Remedy returns the advice to give words to some further values.
func (c *Codes) Remedy(values ...string) string {
	var items []string
	if c.IsStated || !c.Field.Kind.IsID() { // the spellings that a char field may have are not those that it has
		words := c.Words()
		for _, text := range slices.Sorted(maps.Keys(words)) {
			items = append(items, text+"="+words[text])
		}
	}
	for _, text := range values[:min(len(values), RemedyValuesMax)] {
		item := fmt.Sprintf("%.40s=%s", text, cmp.Or(c.Words()[text], "WORD"))
		if !slices.Contains(items, item) {
			items = append(items, item)
		}
	}
	example := map[string]string{Side: "buy or sell", Kind: "execute or cancel", Status: "open or filled",
		TimeInForce: "gtc or ioc"}[c.Role]
	forShell := strings.ReplaceAll(strings.Join(items, ","), "'", `'\''`)
	return fmt.Sprintf("give each value a word, such as %s: ledgerctl alter DIR --values '%s:{%s}'", example,
		c.Field.Name, forShell)
}
