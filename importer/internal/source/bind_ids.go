package source

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/fieldname"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
)

// An ID field stores its cell's text, and the rule's conversion only decides whether that is what the user meant.
// Its binding writes the whole ID into the record and yields the first word, so that the loop over a row's
// bindings needs no case for IDs.

// An idTarget fills an ID field from the rows of one input.
type idTarget struct {
	schema.Member
	otherwise string // what an empty cell stands for; "" is no ID
	uuid      bool   // the rule promises UUIDs, and the field does not check that
	strings   bool   // the cells are an export of a dictionary field, which spells no value as 0

	origin       values.Origin
	expect       func(rec []byte) // see Config.Expect; may be nil
	rows, filled uint64
}

// uuidText is a whole UUID, for an ID field.
func uuidText() Conv { return Conv{about: "UUID", bind: onlyForIDs(schema.UUID)} }

// idText is any text, for an ID field. The kind is that of the mapping.
func idText(kind schema.Kind) Conv {
	return Conv{about: Text().about, listed: true, bind: onlyForIDs(kind)}
}

// onlyForIDs is the bind function of a mapping that has asked for an ID. An integer field would silently
// make 1 of 0001.
func onlyForIDs(kind schema.Kind) func(*env, schema.Field) (convert, error) {
	return func(_ *env, f schema.Field) (convert, error) {
		return nil, fmt.Errorf("--map asks for the ID %s:%v, but the stream or its preset has %v: "+
			"create the stream with --field %[1]s:%[2]v, or convert it with ledgerctl migrate", f.Name, kind, f)
	}
}

// idRule binds a rule whose field is an ID.
func (b *binder) idRule(rule Rule, field schema.Member, p Preset) error {
	target := &idTarget{Member: field, otherwise: p.Empty[rule.To], origin: b.origin(rule)}
	if b.r.expect != nil {
		target.expect = b.r.expect(field)
	}
	switch about := rule.As.about; {
	case rule.As.literal != nil:
		text, err := rule.As.literal(&b.r.env)
		if err != nil {
			return err
		}
		target.otherwise = text
	case about == uuidText().about:
		target.uuid = field.Kind != schema.UUID
	case !slices.Contains([]string{Decimal().about, Integer().about, Text().about}, about):
		return fmt.Errorf("the field %v stores its column as it is written, and cannot take %s", field.Field, about)
	}
	if err := values.PutID(field.Field, make([]byte, field.Kind.Size()), []byte(target.otherwise)); err != nil {
		return err
	}
	from, err := b.column(rule.From)
	if err != nil {
		return err
	}
	b.filled[rule.To] = !rule.As.vague || b.r.env.symbol != ""
	store := func(text, mark string) (int64, error) {
		err := target.put(b.r.current, text, mark != "")
		return b.r.schema.Int(b.r.current, field.Index), err
	}
	b.r.bindings = append(b.r.bindings, binding{rule: rule, from: from, other: b.listingMark(rule),
		field: field.Index, wordAt: field.Offset, convert: store, same: -1, id: target})
	b.r.env.ends = append(b.r.env.ends, func() error {
		// An empty cell is valid, so this note is all that shows a misspelled path in JSON.
		if rule.From != "" && target.rows > 0 && target.filled == 0 && target.otherwise == "" {
			note := fmt.Sprintf("no row has a value in %s, so no record has an ID in %s", rule.From, field.Name)
			b.r.env.notes = append(b.r.env.notes, note)
		}
		return nil
	})
	return nil
}

// put stores the text of a cell in a record. listed says that the cell is in a row of JSON that Ledger printed.
func (t *idTarget) put(rec []byte, text string, listed bool) error {
	t.rows++
	if t.strings {
		if _, isCode := codetext.CutCode(text); isCode {
			return fmt.Errorf("%s is a code whose string the exported stream had lost", text)
		}
		text = exportedString(text)
	}
	if text == "" {
		return values.PutID(t.Field, t.Bytes(rec), []byte(t.otherwise))
	}
	t.filled++
	if t.uuid {
		var scratch [16]byte
		if err := (schema.Field{Name: t.Name, Kind: schema.UUID}).PutID(scratch[:], []byte(text)); err != nil {
			return err
		}
	}
	from := t.origin
	if listed {
		from |= values.Listing
	}
	err := values.ParseID(t.Field, t.Bytes(rec), text, from)
	if t.expect != nil {
		t.expect(rec)
	}
	return err
}

// exportedString returns the string that a value of a dictionary field stands for in an export.
func exportedString(text string) string {
	if inner, escaped := codetext.Unescape(text); escaped {
		return inner
	}
	if text == "0" {
		return ""
	}
	return text
}

// bindIDType is bindType for an ID field.
func (r *Reader) bindIDType(t *columnarTable, b *binding, in *columnInput) error {
	c := &t.fields[b.from]
	in.column, in.text = c, c.text
	exported := t.exportedField(c.Name)
	wasInteger := exported.Name != "" && !exported.Kind.IsID()
	switch {
	case c.Type == columnar.Float:
		in.text = c.floatID
	case wasInteger && c.isText():
		b.id.strings = true
	case wasInteger && b.rule.As.isDefault():
		return fmt.Errorf("the numbers in %s may stand for strings that the file does not store: import an export "+
			"with strings, or give --map %s=%[1]s:text to store their digits", c.Name, b.rule.To)
	}
	return nil
}

// withWholeUUIDs replaces each pair of rules that fill FIELD_hi and FIELD_lo by one rule, if the stream has
// an ID named FIELD instead. A mapping or preset then works before and after a migration to that.
func (r *Reader) withWholeUUIDs(p Preset) Preset {
	var rules []Rule
	for _, rule := range p.Rules {
		name, isID := r.wholeUUID(rule)
		switch {
		case !isID:
			rules = append(rules, rule)
		case rule.As.about == UUIDHigh().about && !slices.Contains(p.Drop, name) && !p.hasRule(name):
			rules = append(rules, Rule{To: name, From: rule.From, As: uuidText(), Must: rule.Must})
		}
	}
	p.Rules = rules
	return p
}

// wholeUUID returns the ID field that stands in place of the half that a rule fills.
func (r *Reader) wholeUUID(rule Rule) (name string, ok bool) {
	suffix := map[string]string{UUIDHigh().about: "_hi", UUIDLow().about: "_lo"}[rule.As.about]
	base, isHalf := strings.CutSuffix(rule.To, suffix)
	_, hasHalf := r.schema.Member(r.versions.Current(rule.To))
	if suffix == "" || !isHalf || hasHalf {
		return "", false
	}
	field, found := r.schema.Member(r.versions.Current(base))
	return field.Name, found && field.Kind.IsID()
}

// WithUUIDsOf returns wanted with a uuid in place of each pair FIELD_hi and FIELD_lo for which stream has one.
func WithUUIDsOf(stream, wanted *schema.Schema) (*schema.Schema, error) {
	var fields []schema.Field
	for _, m := range wanted.Members() {
		base := strings.TrimSuffix(strings.TrimSuffix(m.Name, "_hi"), "_lo")
		whole, _ := stream.Member(base)
		_, hasHalf := stream.Member(m.Name)
		switch {
		case whole.Kind != schema.UUID || hasHalf:
			fields = append(fields, m.Field)
		case strings.HasSuffix(m.Name, "_hi"):
			fields = append(fields, whole.Field)
		}
	}
	return schema.New(wanted.Unit(), fields...)
}

// columnNames returns the names that the column of a field may have. A segment file has only the short
// form of a long name.
func (r *Reader) columnNames(field string) []string {
	names := r.versions.names(field)
	t, isColumnar := r.table.(*columnarTable)
	if !isColumnar || t.exported == nil {
		return names
	}
	for _, name := range names {
		if short := fieldname.Short(name); short != name {
			names = append(names, short)
		}
	}
	return names
}
