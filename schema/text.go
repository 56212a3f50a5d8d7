package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/format/fieldname"
)

// appendCanonical appends the bytes that tell schemas apart: the unit (u8), the
// number of fields (u8), then for each field its name, padded with zeros to 12
// bytes, its kind (u8) and its scale (u8). Long names and the words of IDs are
// in the form that a segment's footer has: see docs/spec/format.md.
func (s *Schema) appendCanonical(b []byte) []byte {
	b = append(b, byte(s.unit), byte(len(s.fields)))
	for _, f := range s.fields {
		stored, scale := fieldname.Encode(f.Name, f.Scale)
		var name [NameMax]byte
		copy(name[:], stored)
		b = append(b, name[:]...)
		b = append(b, byte(f.Kind), scale)
	}
	return b
}

// StoredAs reports whether files of s and of o describe themselves with the same bytes. It differs from
// Equal for a schema that was read from a segment's footer, which has only the short forms of long names.
func (s *Schema) StoredAs(o *Schema) bool {
	if s.Equal(o) {
		return true
	}
	return s != nil && o != nil && bytes.Equal(s.appendCanonical(nil), o.appendCanonical(nil))
}

// Tag returns the CRC-32/IEEE of a stream's id and the canonical schema. Each
// file of a stream carries it, so that another stream's file can't pass.
func (s *Schema) Tag(id [16]byte) uint32 {
	return crc32.ChecksumIEEE(s.appendCanonical(id[:]))
}

// String returns the schema on one line: "ns px:i32:2 qty:i32".
func (s *Schema) String() string {
	var b strings.Builder
	b.WriteString(s.unit.String())
	for _, m := range s.members {
		b.WriteString(" " + m.String())
	}
	return b.String()
}

// ParseField reads a field as String writes it: name:kind or name:kind:scale,
// such as "px:i32:2" or "id:char24". Anything else is ErrSchema.
func ParseField(s string) (Field, error) {
	name, rest, _ := strings.Cut(s, ":")
	kind, scale, scaled := strings.Cut(rest, ":")
	f := Field{Name: name}
	var errs []error
	if what := checkName(name); what != "" {
		errs = append(errs, fmt.Errorf("%w: field %q: %s", ErrSchema, shorten(s), what))
	}
	k, err := ParseKind(kind)
	if err != nil {
		syntax := wording.TypeSyntax{Prefix: shorten(name) + ":", Decimal: "i64:4", Symbol: "u32"}
		if advice := syntax.Advise(kind); advice != "" {
			err = fmt.Errorf("%w: there is no kind %q; %s", ErrSchema, shorten(kind), advice)
		}
		errs = append(errs, err)
	}
	f.Kind = k
	if scaled && k.IsID() {
		errs = append(errs, fmt.Errorf("%w: field %q: %v has no scale", ErrSchema, shorten(s), k))
	} else if scaled {
		n, err := strconv.ParseUint(scale, 10, 8)
		if err != nil || n > ScaleMax || scale != strconv.FormatUint(n, 10) {
			errs = append(errs, fmt.Errorf("%w: field %q: scale %q must be an integer from 0 to %d",
				ErrSchema, shorten(s), shorten(scale), ScaleMax))
		}
		f.Scale = uint8(n)
	}
	if len(errs) > 0 {
		return Field{}, errors.Join(errs...)
	}
	return f, nil
}

type fieldJSON struct {
	Name  string `json:"name"`
	Kind  string `json:"kind"`
	Scale uint8  `json:"scale,omitempty"`
}

type schemaJSON struct {
	Unit   string      `json:"unit"`
	Fields []fieldJSON `json:"fields"`
}

// MarshalJSON returns {"unit":"ns","fields":[{"name":"px","kind":"i32","scale":2},…]};
// a scale of 0 is left out.
func (s *Schema) MarshalJSON() ([]byte, error) {
	j := schemaJSON{Unit: s.unit.String(), Fields: make([]fieldJSON, len(s.members))}
	for i, f := range s.members {
		j.Fields[i] = fieldJSON{f.Name, f.Kind.String(), f.Scale}
	}
	return json.Marshal(j)
}

// UnmarshalJSON sets s to what MarshalJSON wrote. Members that it doesn't know,
// null, and all that New refuses are errors, the latter ErrSchema; s is then
// left as it was. Nobody else may use s meanwhile.
func (s *Schema) UnmarshalJSON(b []byte) error {
	var j *schemaJSON
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(&j); err != nil {
		return fmt.Errorf("%w: %w", ErrSchema, err)
	}
	if _, err := d.Token(); err != io.EOF {
		return fmt.Errorf("%w: more than one JSON value", ErrSchema)
	}
	if j == nil || j.Fields == nil {
		return fmt.Errorf("%w: no fields in JSON", ErrSchema)
	}
	unit, err := ParseUnit(j.Unit)
	errs := []error{err}
	fields := make([]Field, len(j.Fields))
	for i, f := range j.Fields {
		kind, err := ParseKind(f.Kind)
		errs = append(errs, err)
		fields[i] = Field{f.Name, kind, f.Scale}
		if _, isWord := idOf(fields[i]); isWord { // New would accept it, but an ID has one spelling in JSON
			errs = append(errs, fmt.Errorf("%w: field %q: %s", ErrSchema, shorten(f.Name), checkName(f.Name)))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	n, err := New(unit, fields...)
	if err != nil {
		return err
	}
	*s = *n
	return nil
}
