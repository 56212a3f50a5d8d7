package structs

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unsafe"

	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// second is the time unit "s". A struct field may count seconds, although a stream cannot.
const second = schema.Millisecond + 1

func parseUnit(text string) (schema.Unit, error) {
	if text == "s" {
		return second, nil
	}
	return schema.ParseUnit(text)
}

func unitName(u schema.Unit) string {
	if u == second {
		return "s"
	}
	return u.String()
}

// digitsOf returns how many decimals of a second a unit has.
func digitsOf(u schema.Unit) int { return 3 * int(second-u) }

func powerOfTen(n uint8) int64 {
	power := int64(1)
	for range n {
		power *= 10
	}
	return power
}

// isTime reports whether t has the memory layout of time.Time, because it is defined as time.Time or embeds only that.
func isTime(t reflect.Type) bool {
	if t.Kind() != reflect.Struct {
		return false
	}
	return t.ConvertibleTo(timeType) || (t.NumField() == 1 && t.Field(0).Anonymous && isTime(t.Field(0).Type))
}

func (f field) hasTimeName() bool { return f.Name == "ts" || strings.HasSuffix(f.Name, "_ts") }

// holdsTime reports whether the record stores the field as a time. The field's kind must have been filled in.
func (f field) holdsTime() bool { return f.Name == "ts" || f.IsTime() }

// isClock reports whether the field is meant to hold a time. An integer counts only if it has a unit or is named ts. f
// must already be unwrapped.
func (f field) isClock() bool {
	isPlain := f.converter == nil
	switch {
	case f.unit != 0, f.typ == timeType && isPlain:
		return true
	case integerKind(f.typ) != 0 && isPlain:
		return f.Name == "ts" && f.typ.Kind() != reflect.Bool
	case isFloat(f.typ) && !f.isText():
		return f.Name == "ts"
	}
	return f.hasTimeName() && f.isText() && !f.tagsText() && f.tag != ""
}

func (f field) storedTime() (field, form, error) {
	isPlain := f.converter == nil
	isInstant := f.typ == timeType && isPlain
	f.Kind = cmp.Or(f.Kind, schema.I64)
	switch {
	case !f.holdsTime() || f.dict:
		return f, 0, f.invalid("a time is an i64 whose name is ts or ends in _ts, as in `ledger:\"%s_ts\"`",
			strings.TrimSuffix(f.Name, "_ts"))
	case isInstant && (f.unit == second || (f.unit != 0 && f.Name != "ts")):
		return f, 0, f.invalid("a time.Time needs no unit; only ts has one, ns, us or ms, which all times share")
	case isInstant:
		return f, instant, nil
	case integerKind(f.typ) != 0 && f.typ.Kind() != reflect.Bool && isPlain:
		return f.storedInteger()
	case isFloat(f.typ) && isPlain && f.unit != 0:
		return f, floating, nil
	case f.isText() && f.unit != 0:
		return f, decimal, nil
	case f.isText():
		return f, timeText, nil
	case isFloat(f.typ):
		return f, 0, f.invalid("a float as a time needs its unit, as in unit=s")
	}
	return f, 0, f.invalid("%v is not a time or a number", f.typ)
}

// unitOf returns the time unit for a new stream: ns if the tag of ts has no unit, and otherwise the finest unit in any
// tag. The result is at least as fine as us if ts counts seconds, or if any time is a float.
func unitOf(columns []column) schema.Unit {
	finest := schema.Millisecond
	for _, c := range columns {
		isTS := c.Name == "ts"
		hasFractions := c.form == floating && c.unit != 0
		switch {
		case isTS && c.unit == 0:
			return schema.Nanosecond
		case hasFractions, isTS && c.unit == second:
			finest = min(finest, c.unit, schema.Microsecond)
		case c.unit != 0:
			finest = min(finest, c.unit)
		}
	}
	return finest
}

// checkUnit returns an error unless the struct's times suit the stream's time unit. A time.Time suits any unit. For a
// number tagged with a unit, the stream's unit must be the same or finer. If ts is tagged ns, us or ms, the stream must
// have the unit that the struct would give a new stream. An integer without a unit needs a stream in nanoseconds,
// unless the argument chosen is true, which means that the caller supplied the schema.
func (s *Struct) checkUnit(name string, version *schema.Schema, columns []column, chosen bool) error {
	has := version.Unit()
	ts := cmp.Or(s.field("ts"), &field{label: "a field TS"})
	for _, c := range columns {
		want := has
		isBare := c.unit == 0 && c.holdsTime() && c.form != instant && c.form != timeText
		switch {
		case c.unit != 0 && c.unit < has:
			want = c.unit
		case c.Name == "ts" && c.unit != 0 && c.unit != second && c.form <= instant:
			want = unitOf(columns)
		case isBare && !chosen:
			want = schema.Nanosecond
		}
		if want != has {
			return fmt.Errorf("%w: %s: the times of %v are in %v, and the stream's in %v: tag %s with unit=%v, "+
				"or convert the stream with ledgerctl migrate --unit", stream.ErrSchemaMismatch, name, s.typ, want, has,
				ts.label, has)
		}
	}
	return nil
}

func (c *Codec) putTime(column *column, stored []byte, t time.Time) error {
	if column.copiesTime && !c.stamped && (t.IsZero() || t.Equal(time.Unix(0, 0))) {
		return fmt.Errorf("%w: the time is not set, and gives ts; set it, give role=time to a field that is always "+
			"set, or use Config.AppendTime with the right to read", schema.ErrRange)
	}
	v, fits := countOf(t, c.schema.Unit())
	putInteger(stored, v)
	if v == 0 {
		return c.checkTime(column, t, fits)
	}
	return nil
}

// checkTime decides whether t may be stored as 0, which means "no time". The argument fits is false if t cannot be
// converted to the stream's unit. The zero Time is allowed, except in a ts that the program must set. The Unix epoch
// also converts to 0, and would read back as unset, so it is allowed only in ts or with omitempty.
func (c *Codec) checkTime(column *column, t time.Time, fits bool) error {
	switch {
	case t.IsZero() && column.Name == "ts" && !c.stamped:
		return fmt.Errorf("%w: the time is not set; set it, or use Config.AppendTime with the right to read",
			schema.ErrRange)
	case t.IsZero():
		return nil
	case !fits:
		return errTime(t, c.schema.Unit())
	case column.Name != "ts" && !column.omitEmpty:
		return fmt.Errorf("%w: %s would be stored as 0, which means no time", schema.ErrRange, t.UTC())
	}
	return nil
}

func (c *Codec) putTimeText(column *column, stored []byte, text string) error {
	if text == "" {
		return c.putTime(column, stored, time.Time{})
	}
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return fmt.Errorf("%w: %.60q is not a time such as 2026-10-12T14:30:00Z; a number needs a unit in the tag, "+
			"and another form store.Convert", schema.ErrRange, text)
	}
	return c.putTime(column, stored, t)
}

// putTimeCopy stores the ts that the text of a role=time field gives.
func (c *Codec) putTimeCopy(column *column, stored []byte, text string) error {
	t, err := parseTimeCopy(text)
	if err != nil {
		isUnset := text == "" || text == "0" || text == column.texts.zeroText()
		if !isUnset && !c.stamped {
			return err
		}
	}
	return c.putTime(column, stored, t)
}

// zonedLayouts are the forms of a text with role=time, without their zones. Parsing also accepts a fraction of a
// second.
var zonedLayouts = []string{"2006-01-02T15:04:05", "2006-01-02 15:04:05", fixLayout}

// fixLayout is the form of FIX's UTCTimestamp, which is in UTC by definition.
const fixLayout = "20060102-15:04:05"

// zoneLayouts are the ways to write an offset. Each also accepts Z.
var zoneLayouts = []string{"Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " Z07"}

// timeCopyLayouts has every accepted form, the most common first.
var timeCopyLayouts = func() []string {
	layouts := []string{time.RFC3339, fixLayout}
	for _, zone := range zoneLayouts {
		for _, layout := range zonedLayouts {
			layouts = append(layouts, layout+zone)
		}
	}
	return append(layouts, time.RFC1123Z)
}()

// parseTimeCopy parses the text of a role=time field. It refuses a text that does not determine one instant.
func parseTimeCopy(text string) (time.Time, error) {
	// Infer a Unix time's unit from its length. From 2001 to 2262, seconds have 10 digits, and each finer unit 3 more.
	whole, _, _ := strings.Cut(text, ".")
	if slices.Contains([]int{10, 13, 16, 19}, len(whole)) {
		if nanoseconds, err := values.ParseExact(text, schema.I64, uint8(19-len(whole))); err == nil {
			return time.Unix(0, nanoseconds), nil
		}
	}
	for _, layout := range timeCopyLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t, nil
		}
	}
	problem := "is not a time such as 2026-10-12T14:30:00Z"
	for _, layout := range zonedLayouts {
		if _, err := time.Parse(layout, text); err == nil {
			problem = "has no zone, so its time is unknown"
		}
	}
	return time.Time{}, fmt.Errorf("%w: %.60q %s; give the text an offset such as Z or -04:00, or remove role=time "+
		"from its tag and set a field TS", schema.ErrRange, text, problem)
}

// putCount converts an integer time from the field's unit to the stream's finer unit, and stores the result.
func (c *column) putCount(stored []byte, value unsafe.Pointer) error {
	v := c.own.Int(unsafe.Slice((*byte)(value), c.own.Size()))
	scaled := v * c.factor
	if !schema.I64.Fits(v, c.own) || scaled/c.factor != v {
		return fmt.Errorf("%w: %s %s is too far from 1970; check the unit of the tag", schema.ErrRange,
			schema.Field{Kind: c.own}.AppendValue(nil, v), unitName(c.unit))
	}
	putInteger(stored, scaled)
	return nil
}

// setCount converts the stored time v to the unit of an integer field. Losing precision is an error. The exception is a
// ts that the stream set itself: the program did not choose its precision, so it is truncated.
func (c *Codec) setCount(column *column, value unsafe.Pointer, v int64) error {
	isStamped := c.stamped && column.Name == "ts"
	if v%column.factor != 0 && !isStamped {
		return fmt.Errorf("%w: %s is finer than the field's unit, %s", schema.ErrRange,
			timeOf(v, c.schema.Unit(), false).Format(time.RFC3339Nano), unitName(column.unit))
	}
	return setInteger(column.typ, column.own, value, v/column.factor, schema.I64)
}

// trimDecimals removes the zeros at the end of a fraction, and then the decimal point if no digit follows it.
func trimDecimals(number string) string {
	if !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}

// A NumberTime describes a time that the struct holds as a number. Callers check such times for a wrong unit.
type NumberTime struct {
	Offset int    // the byte offset in a record
	Label  string // the name for messages, such as Fill.Time
	Unit   string // the unit that the number is assumed to be in
	Stated bool   // the tag has the unit
}

// NumberTimes lists the struct's numeric times, for a schema that Check has accepted. If the argument stamped is true,
// the stream sets ts itself.
func (s *Struct) NumberTimes(version *schema.Schema, stamped bool) (times []NumberTime) {
	columns, _ := s.columns()
	for _, c := range columns {
		m, inHead := head[c.Name]
		if !inHead {
			m, _ = version.Member(c.Name)
		}
		isNumber := !slices.Contains([]form{instant, timeText, dictText}, c.form)
		if isNumber && (m.IsTime() || (c.Name == "ts" && !stamped)) {
			times = append(times, NumberTime{m.Offset, c.label, unitName(cmp.Or(c.unit, version.Unit())), c.unit != 0})
		}
	}
	slices.SortFunc(times, func(a, b NumberTime) int { return cmp.Compare(a.Offset, b.Offset) })
	return times
}
