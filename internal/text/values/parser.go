package values

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
	"unsafe"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Fields whose names have a meaning.
const (
	SideField     = "side"
	QuantityField = dictionary.QuantityField
)

// An Origin is what is known about a text apart from its characters.
type Origin uint8

// The bits of an Origin.
const (
	// Listing marks a value of Ledger's own output: see package codetext.
	Listing Origin = 1 << iota
	// Typed marks a number that its format stores as a number, such as an unquoted one in JSON.
	Typed
)

// A Parser converts the values of one field, other than a time.
type Parser struct {
	field   schema.Field
	rules   Rules
	quick   quick
	plain   bool         // the quick parser's result is final
	amount  bool         // the field holds prices or quantities, and not ids
	named   bool         // its numbers have names in package shapes
	isSide  bool         // it has a usual name of the side, such as direction
	words   bool         // a side must not be a number
	strings *stringCodes // nil if the field holds numbers
	hint    string       // how to store strings in the field
}

// A Target describes where the strings of a field are stored.
type Target struct {
	Dictionary Dictionary // nil if the field cannot have strings
	Declared   bool       // the field holds strings, even if it has none yet
	Learn      bool       // add unknown strings
	Hint       string     // names the flag that sets Learn
}

// NewParser returns the parser of a field. The field has strings if the target has some or learns them.
// The exception is side, which gets no first string because queries need its standard codes.
func NewParser(f schema.Field, r Rules, t Target) *Parser {
	p := &Parser{field: f, rules: r, quick: newQuick(f, r), hint: t.Hint,
		amount: f.Scale > 0 || f.Name == QuantityField || f.Name == dictionary.PriceField,
		isSide: roles.Of(f.Name) == roles.Side,
		named:  f.Scale == 0 && shapes.NamesOf(f.Name) != nil}
	switch {
	case t.Dictionary != nil && (t.Declared || t.Dictionary.Len(f.Name) > 0 || t.Learn && f.Name != SideField):
		p.strings = &stringCodes{field: f, Target: t}
	case t.Learn:
		p.words = true
	default:
		p.plain = f.Name != dictionary.SymbolField || f.Scale > 0
	}
	return p
}

// HasStrings reports whether the field's values are dictionary codes.
func (p *Parser) HasStrings() bool { return p.strings != nil }

// Parse returns the integer that the field stores for a text, which must not be empty.
func (p *Parser) Parse(text string, from Origin) (int64, error) {
	if p.plain {
		if v, ok := p.quick.parse(text); ok {
			return v, nil
		}
	} else if p.strings != nil {
		return p.strings.code(text, from)
	}
	if p.named {
		if code, ok := shapes.ParseCode(p.field.Name, text); ok {
			return int64(code), nil
		}
		if digits, ok := codetext.CutCode(text); ok && from&Listing != 0 { // of a stream that also has strings there
			return p.number(digits, from)
		}
	}
	switch first, _ := utf8.DecodeRuneInString(text); {
	case unicode.IsLetter(first) && p.field.Scale == 0:
		return p.word(text)
	case p.words && from&Listing == 0:
		return 0, p.unknownName(text)
	case !p.plain && !p.words:
		return p.numericSymbol(text)
	}
	return p.number(text, from)
}

// word converts a side or a boolean, and explains why any other word is refused.
func (p *Parser) word(text string) (int64, error) {
	if code, ok := shapes.ParseCode(SideField, text); ok && p.isSide {
		return int64(code), nil
	}
	switch {
	case p.named:
		return 0, p.unknownName(text)
	case p.amount, p.plain && isPlaceholder(text):
		return 0, p.rules.Numbers.notNumber(text, p.field)
	case !p.plain:
	case strings.EqualFold(text, "true"):
		return 1, nil
	case strings.EqualFold(text, "false"):
		return 0, nil
	}
	return 0, p.notString(text)
}

// isPlaceholder reports whether a word stands for a missing number. The hint to store strings would turn the numbers
// around it into codes.
func isPlaceholder(text string) bool {
	return slices.Contains([]string{"nan", "na", "n/a", "null", "none", "inf", "infinity"}, strings.ToLower(text))
}

// numericSymbol converts a symbol in a stream without strings. 0700 must not become 700.
func (p *Parser) numericSymbol(text string) (int64, error) {
	if digits, ok := codetext.CutCode(text); ok {
		text = digits
	}
	if digits := strings.TrimPrefix(text, "-"); !codetext.IsDigits(digits) || digits[0] == '0' && text != "0" {
		return 0, p.notString(text)
	}
	if v, ok := p.quick.parse(text); ok {
		return v, nil
	}
	return p.field.ParseValue(text)
}

func (p *Parser) notString(text string) error {
	if p.hint == "" {
		return p.rules.Numbers.notNumber(text, p.field)
	}
	return fmt.Errorf("%s: %.40q is a string, but the field is numeric; %s", p.field.Name, text, p.hint)
}

func (p *Parser) unknownName(text string) error {
	names := slices.DeleteFunc(slices.Clone(shapes.NamesOf(p.field.Name)), func(s string) bool { return s == "" })
	if p.words {
		return fmt.Errorf("%.40q is not a side: write one of %s", text, strings.Join(names, ", "))
	}
	return fmt.Errorf("%s: no %.40q: it is a number, or one of %s", p.field.Name, text, strings.Join(names, ", "))
}

// PutID is f.PutID for text that people or their files supply. Like a dictionary's strings it is normalized
// to NFC, so that one ID has one stored form. Package schema cannot do that, because it links no Unicode tables.
func PutID(f schema.Field, dst, text []byte) error {
	if f.Kind != schema.UUID && !isASCII(text) && utf8.Valid(text) {
		if strings.ContainsRune(string(text), utf8.RuneError) {
			return fmt.Errorf("%w: %s: %.40q has U+FFFD, which stands for a character that was lost", schema.ErrID, f.Name, text)
		}
		composed, _ := dictionary.Composed(string(text))
		text = []byte(composed)
	}
	return f.PutID(dst, text)
}

// ParseID is PutID for a cell of input. Outside a listing, it refuses a long number that a spreadsheet has rounded.
func ParseID(f schema.Field, dst []byte, text string, from Origin) error {
	if trimmed := strings.TrimSpace(text); len(trimmed) < len(text) && from&Listing == 0 && holdsNames(f.Name) {
		text = trimmed
	}
	if from&Listing == 0 && IsAbbreviated(text) {
		return fmt.Errorf("%w: %s: %.40q %w", schema.ErrID, f.Name, text, ErrAbbreviated)
	}
	return PutID(f, dst, unsafe.Slice(unsafe.StringData(text), len(text))) // which only reads the text
}

func isASCII(text []byte) bool {
	var all uint64
	if len(text) < 8 {
		for _, c := range text {
			all |= uint64(c)
		}
		return all < utf8.RuneSelf
	}
	all = binary.LittleEndian.Uint64(text[len(text)-8:])
	for ; len(text) > 8; text = text[8:] {
		all |= binary.LittleEndian.Uint64(text)
	}
	return all&0x8080808080808080 == 0
}
