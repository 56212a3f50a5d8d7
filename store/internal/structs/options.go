package structs

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// set applies one option of a tag.
func (f *field) set(option string) error {
	key, value, hasValue := strings.Cut(option, "=")
	var err error
	switch {
	case option == "":
	case key == "scale" && !f.scaled:
		scale, err := strconv.ParseUint(value, 10, 8)
		if err != nil || scale > schema.ScaleMax {
			return f.invalid("%q: a scale is 0 to %d", option, schema.ScaleMax)
		}
		f.Scale, f.scaled = uint8(scale), true
	case key == "unit" && f.unit == 0:
		if f.unit, err = parseUnit(value); err != nil {
			return f.invalid("%q: a unit is s, ms, us or ns", option)
		}
	case key == "dict" && f.Kind == 0:
		f.Kind, f.dict = schema.U32, true
		if hasValue {
			f.Kind, err = schema.ParseKind(value)
		}
	case option == "round":
		f.round = true
	case option == "omitempty":
		f.omitEmpty = true
	case option == "role=time":
		f.hasTimeRole = true
	case key == "null" && value != "" && f.null == "":
		f.null = value
	case key == "role" && f.role == "":
		f.role = roles.Named(value)
		if f.role == "" {
			return f.invalid("%q: roles are price, quantity, symbol, side, order, status and others", option)
		}
	case value != "" && roles.IsWord(key):
		return f.setWord(key, value)
	case !hasValue && f.Kind == 0:
		f.Kind, err = schema.ParseKind(option)
		if advice := (wording.TypeSyntax{Decimal: "scale=4", Symbol: "dict"}).Advise(option); advice != "" {
			return f.invalid("there is no kind %q; %s", option, advice)
		}
	default:
		return f.invalid("the option %q is unknown or contradicts another; there are a kind such as i32 or char24, "+
			"scale=N, dict=KIND, unit=UNIT, round, null=VALUE, omitempty, role=ROLE, and words such as buy=VALUE",
			option)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.label, err)
	}
	return nil
}

// setWord applies an option such as sell=SLD|SHORT.
func (f *field) setWord(word, values string) error {
	if f.words == nil {
		f.words = map[string]string{}
	}
	for value := range strings.SplitSeq(values, "|") {
		if earlier, ok := f.words[value]; ok && earlier != word {
			return f.invalid("%q cannot be both %s and %s", value, earlier, word)
		}
		f.words[value] = word
	}
	return nil
}

// checkOptions refuses tag options that do not apply to the field's type, and an optional number without a null option.
func (f field) checkOptions(form form) error {
	isNumber := !f.Kind.IsID() && form != dictText && !f.holdsTime()
	_, inHead := head[f.Name]
	isWrappedText := f.wrapper.kind != 0 && (form == decimal || form == dictText || f.Kind.IsID())
	isFurtherTime := !inHead && (form == instant || form == timeText)
	switch {
	case f.omitEmpty && !isWrappedText && !isFurtherTime:
		return f.invalid("only an optional text, and a time other than ts, have the option omitempty")
	case f.copiesTime && form != instant && form != timeText:
		return f.invalid("only a time or a text has role=time; tag a number as ts, with its unit")
	case f.round && form != floating && form != decimal:
		return f.invalid("only a float or a decimal has the option round")
	case inHead && (f.role != "" || f.words != nil || f.null != ""):
		return f.invalid("%s has no role, words or null", f.Name)
	case f.null != "" && f.holdsTime() && f.null != "0":
		return f.invalid("the null of a time is always 0")
	case f.null != "" && !isNumber && !f.holdsTime():
		return f.invalid("text needs no null: the empty string is absent")
	case f.null == "" && isNumber && f.wrapper.kind != 0 && !inHead:
		return f.invalid("an optional number needs the value to store if it is absent, such as null=%s",
			suggestedNull(f.Kind))
	}
	if _, err := f.nullValue(nil); err != nil {
		return f.invalid("null=%s: %v", f.null, err)
	}
	_, err := f.statedWords(form)
	return err
}

// suggestedNull returns a null that is unlikely to be a real value: the minimum of a signed kind, or else the maximum.
func suggestedNull(kind schema.Kind) string {
	if kind.Holds(schema.I8) {
		return "min"
	}
	return strconv.FormatUint(^uint64(0)>>(64-8*kind.Size()), 10)
}

// nullValue returns the integer that is stored for an absent value. h is the stream's schema history, and may be nil.
func (f field) nullValue(h *schema.History) (int64, error) {
	if f.null == "" {
		return 0, nil
	}
	return roles.ParseNull(h, f.Field, f.null)
}

// statedWords maps each stored value to the word that the tag gives it, such as "1" to "buy" for the option buy=1.
func (f field) statedWords(form form) (map[string]string, error) {
	if f.words == nil || form == dictText || f.Kind.IsID() {
		return f.words, nil
	}
	words := map[string]string{}
	for value, word := range f.words {
		text := value
		if truth, err := strconv.ParseBool(value); err == nil && f.typ.Kind() == reflect.Bool {
			text = map[bool]string{false: "0", true: "1"}[truth]
		}
		code, err := schema.ParseDecimal(text, f.Kind, 0)
		if err != nil {
			return nil, f.invalid("%s=%s: the field is stored as %v, which cannot hold that value", word, value, f.Kind)
		}
		text = string(schema.Field{Kind: f.Kind}.AppendValue(nil, code))
		if earlier, ok := words[text]; ok && earlier != word {
			return nil, f.invalid("%s cannot be both %s and %s", text, earlier, word)
		}
		words[text] = word
	}
	return words, nil
}
