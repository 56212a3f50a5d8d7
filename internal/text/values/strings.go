package values

import (
	"fmt"
	"strings"

	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Dictionary is the part of dictionary.Dictionary that a Parser uses.
type Dictionary interface {
	Len(field string) int
	Number(field, text string) (uint64, bool)
	Text(field string, code uint64) (string, bool)
	Assign(field, text string) (uint64, error)
	Err() error
}

// A LookupError means that the dictionary could not be read. It says nothing about the value.
type LookupError struct {
	Field string
	Err   error
}

func (e *LookupError) Error() string {
	return fmt.Sprintf("%s: cannot read the stream's dictionary: %v", e.Field, e.Err)
}

// Unwrap returns the cause.
func (e *LookupError) Unwrap() error { return e.Err }

const (
	cachedMax = 4096 // strings of one field

	// A server sends a field of up to examinedMax strings at once. In a larger one each costs a request,
	// so only a sample shows whether it has strings of digits.
	examinedMax, sampleSize = 2048, 16
)

// stringCodes converts the values of a field that has strings.
type stringCodes struct {
	Target
	field   schema.Field
	cache   map[string]int64
	unnamed map[uint64]bool // codes without a string in the input so far; no new string may get them
	digits  *bool           // the field has strings of digits; nil until that is needed
}

func (s *stringCodes) code(text string, from Origin) (int64, error) {
	if from&Listing == 0 {
		text = s.withoutPadding(text)
	}
	if text == "" {
		return 0, nil
	}
	code, err := s.resolve(text, from)
	if err == nil && code != 0 && from&Typed == 0 && !strings.HasPrefix(text, "(") {
		return code, nil // the string was found or added
	}
	if failure := s.Dictionary.Err(); failure != nil { // a lookup that fails finds nothing
		return 0, &LookupError{s.field.Name, failure}
	}
	return code, err
}

// withoutPadding drops the blanks around a name. If earlier records have the name only with those blanks, it keeps
// them, so that one position does not become two.
func (s *stringCodes) withoutPadding(text string) string {
	trimmed := strings.TrimSpace(text)
	if len(trimmed) == len(text) || !holdsNames(s.field.Name) {
		return text
	}
	_, hasPadded := s.Dictionary.Number(s.field.Name, text)
	_, hasTrimmed := s.Dictionary.Number(s.field.Name, trimmed)
	if hasPadded && !hasTrimmed {
		return text
	}
	return trimmed
}

// holdsNames reports whether a field has symbols or accounts, which a column of fixed width may have padded.
func holdsNames(field string) bool {
	role := roles.Of(field)
	return role == roles.Symbol || role == roles.Account || strings.HasSuffix(field, "_acct")
}

func (s *stringCodes) resolve(text string, from Origin) (int64, error) {
	switch {
	case text == "0" && from&Listing != 0:
		return 0, nil
	case from&Typed != 0:
		return s.typed(text)
	case strings.HasPrefix(text, "("):
		if inner, ok := codetext.Unescape(text); ok && from&Listing != 0 {
			return s.lookUp(inner)
		}
		_, known := s.Dictionary.Number(s.field.Name, text)
		if digits, ok := codetext.CutCode(text); ok && (!known || from&Listing != 0) {
			return s.withoutString(digits)
		}
	}
	return s.lookUp(text)
}

// lookUp returns the code of a string.
func (s *stringCodes) lookUp(text string) (int64, error) {
	if code, ok := s.cache[text]; ok {
		return code, nil
	}
	name := s.field.Name
	if s.Learn && IsAbbreviated(text) {
		return 0, fmt.Errorf("%s: %.40q %w", name, text, ErrAbbreviated)
	}
	code, ok := s.Dictionary.Number(name, text)
	if !ok {
		code, ok = s.builtIn(text)
	}
	if !ok {
		var err error
		if code, err = s.add(text); err != nil {
			return 0, err
		}
	}
	if s.cache == nil {
		s.cache = map[string]int64{}
	}
	if len(s.cache) < cachedMax {
		s.cache[strings.Clone(text)] = int64(code)
	}
	return int64(code), nil
}

// builtIn returns the code of a kind in another spelling, such as EXECUTE, if the dictionary has the built-in names.
func (s *stringCodes) builtIn(text string) (uint64, bool) {
	code, named := shapes.ParseCode(s.field.Name, text)
	if !named || s.field.Name == SideField {
		return 0, false
	}
	stored, _ := s.Dictionary.Text(s.field.Name, code)
	return code, stored == shapes.Kind(code).String()
}

func (s *stringCodes) add(text string) (code uint64, err error) {
	name := s.field.Name
	switch {
	case !s.Learn && text == "0": // how every release prints, and feeders write, no value
		return 0, nil
	case !s.Learn && codetext.IsDigits(text) && text[0] != '0':
		return 0, fmt.Errorf("%s: the stream's dictionary has no %.40q; %s, and --raw-values takes codes",
			name, text, s.Hint)
	case !s.Learn:
		return 0, fmt.Errorf("%s: the stream's dictionary has no %.40q; %s", name, text, s.Hint)
	}
	taken := func(text string) bool {
		_, ok := s.Dictionary.Number(name, text)
		return ok
	}
	for err == nil && s.unnamed[uint64(s.Dictionary.Len(name))+1] {
		_, err = s.Dictionary.Assign(name, metafile.Placeholder(uint64(s.Dictionary.Len(name))+1, taken))
	}
	if err == nil {
		code, err = s.Dictionary.Assign(name, text)
	}
	if err != nil {
		return 0, fmt.Errorf("%s: %w", name, err)
	}
	return code, nil
}

// withoutString returns a code that had no string where it was printed, and must have none here.
func (s *stringCodes) withoutString(digits string) (int64, error) {
	code, err := s.field.ParseValue(digits)
	if err != nil {
		return 0, err
	}
	if text, ok := s.Dictionary.Text(s.field.Name, uint64(code)); ok {
		return 0, fmt.Errorf("%s: code %d has no string in the input, but is %.40q in this stream",
			s.field.Name, code, text)
	}
	if s.Learn {
		if s.unnamed == nil {
			s.unnamed = map[uint64]bool{}
		}
		s.unnamed[uint64(code)] = true
	}
	return code, nil
}

// typed converts an unquoted JSON number. It is a code only if it cannot be meant as a string.
func (s *stringCodes) typed(text string) (int64, error) {
	_, known := s.Dictionary.Number(s.field.Name, text)
	if text == "0" && !known {
		return 0, nil
	}
	code, err := s.field.ParseValue(text)
	if known || s.Learn || err != nil {
		return s.lookUp(text)
	}
	if other, _ := s.Dictionary.Text(s.field.Name, uint64(code)); codetext.IsDigits(other) || s.hasDigits() {
		return 0, fmt.Errorf("%s: %.40s could be a string or a code; quote a string, and use --raw-values for codes",
			s.field.Name, text)
	}
	return code, nil
}

func (s *stringCodes) hasDigits() bool {
	if s.digits == nil {
		s.digits = new(false)
		size, step := s.Dictionary.Len(s.field.Name), 1
		if size > examinedMax {
			step = size/sampleSize + 1
		}
		for code := size; code > 0 && !*s.digits; code -= step {
			text, _ := s.Dictionary.Text(s.field.Name, uint64(code))
			*s.digits = codetext.IsDigits(text)
		}
	}
	return *s.digits
}
