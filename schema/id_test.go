package schema_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"example.com/ledger/schema"
)

func declared(t testing.TB, list string) []schema.Field {
	t.Helper()
	var fields []schema.Field
	for text := range strings.FieldsSeq(list) {
		f, err := schema.ParseField(text)
		if err != nil {
			t.Fatal(err)
		}
		fields = append(fields, f)
	}
	return fields
}

func schemaOf(t testing.TB, list string) *schema.Schema {
	t.Helper()
	s, err := schema.New(0, declared(t, list)...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestMembersAndWords(t *testing.T) {
	const list = "side:u8 id:uuid px:i32:2 client_order_id:char24"
	s := schemaOf(t, list)
	var got []string
	for _, m := range s.Members() {
		got = append(got, fmt.Sprint(m.Field, " ", m.Index, m.Words, m.Offset))
		for word := range m.Words {
			if s.MemberOf(m.Index+word) != m {
				t.Errorf("field %d does not belong to %v", m.Index+word, m)
			}
		}
	}
	want := []string{"side:u8 0 1 16", "id:uuid 1 2 24", "px:i32:2 3 1 40", "client_order_id:char24 4 3 48"}
	if !slices.Equal(got, want) || s.Width() != 72 || s.String() != "ns "+list || !s.HasIDs() {
		t.Errorf("%v has the members %q in %d bytes", s, got, s.Width())
	}
	const stored = "[side:u8 id.hi:u64 id.lo:u64 px:i32:2 client_order_id.1of3:u64 client_order_id.2of3:u64 " +
		"client_order_id.3of3:u64]"
	if fmt.Sprint(s.Fields()) != stored {
		t.Errorf("stored fields: %v", s.Fields())
	}
	if _, ok := s.Index("id"); ok {
		t.Error("Index finds an ID, of which Uint would read only the first word")
	}
	if _, ok := s.Member("id.hi"); ok {
		t.Error("Member finds a word")
	}
	if again, err := schema.New(0, s.Fields()...); err != nil || !again.Equal(s) {
		t.Errorf("from its own fields: %v, %v", again, err)
	}
}

func TestIDsInJSON(t *testing.T) {
	s := schemaOf(t, "id:uuid client_order_id:char24")
	b, err := json.Marshal(s)
	const want = `{"unit":"ns","fields":[{"name":"id","kind":"uuid"},{"name":"client_order_id","kind":"char24"}]}`
	if err != nil || string(b) != want {
		t.Fatalf("%s, %v", b, err)
	}
	var back schema.Schema
	if err := json.Unmarshal(b, &back); err != nil || !back.Equal(s) {
		t.Errorf("read back as %v, %v", &back, err)
	}
	words := `{"unit":"ns","fields":[{"name":"id.hi","kind":"u64"},{"name":"id.lo","kind":"u64"}]}`
	if err := json.Unmarshal([]byte(words), &back); !errors.Is(err, schema.ErrSchema) {
		t.Errorf("words in JSON: %v", err)
	}
}

func TestIDSchemasThatAreRefused(t *testing.T) {
	word := func(name string) schema.Field { return schema.Field{Name: name, Kind: schema.U64} }
	full := "a:char64 b:char64 c:char64 d:char64 e:char64 f:char64 g:char64 h:char48"
	if s := schemaOf(t, full); s.NumFields() != schema.ColumnsMax || s.Width() != schema.RecordMax {
		t.Errorf("%d columns in %d bytes", s.NumFields(), s.Width())
	}
	for want, fields := range map[string][]schema.Field{
		"63 columns, at most 62": declared(t, full+" i:u8"),
		"17 fields": declared(t, "a:uuid b:u8 c:u8 d:u8 e:u8 f:u8 g:u8 h:u8 i:u8 j:u8 k:u8 l:u8 m:u8 n:u8 o:u8 "+
			"p:u8 q:u8"),
		"store it as clien_795dfd": declared(t, "client_order_id:char8 clien_795dfd:u8"),
		"the name of field 0":      declared(t, "id:uuid id:u64"),
		"has no scale":             {{Name: "id", Kind: schema.UUID, Scale: 2}},
		"reserved":                 {word("ts.1of1")},
		`"id.hi"`:                  {word("id.hi")},
		`"id.lo"`:                  {word("id.lo"), word("id.hi")},
		`"id.1of2"`:                {word("id.1of2"), word("px"), word("id.2of2")},
		`"id.1of1"`:                {{Name: "id.1of1", Kind: schema.I64}},
	} {
		_, err := schema.New(0, fields...)
		if !errors.Is(err, schema.ErrSchema) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %s", fields, err, want)
		}
	}
	for text, want := range map[string]string{"id:char20": "use char24", "id:char65": "needs a dictionary",
		"id:char": "for example", "id:uuid:0": "has no scale", "id.hi:u64": "only a-z"} {
		_, err := schema.ParseField(text)
		if !errors.Is(err, schema.ErrSchema) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

func TestIDText(t *testing.T) {
	const canonical = "123e4567-e89b-12d3-a456-426614174000"
	for _, c := range []struct {
		kind       schema.Kind
		text, want string // want begins with ! for an error
	}{
		{schema.Char8, "", ""},
		{schema.Char8, "0001", "0001"},
		{schema.Char8, " a b ", " a b "},
		{schema.Char8, "12345678", "12345678"},
		{schema.Char8, "äöüß", "äöüß"},
		{schema.Char8, "äöüß1", "!9 bytes, and char8 holds 8; it needs char16"},
		{schema.Char16, "12345678\x00", "!control character"},
		{schema.Char16, "1234567\x7f", "!control character"},
		{schema.Char16, "1234567\xff", "!not valid UTF-8"},
		{schema.UUID, "", ""},
		{schema.UUID, canonical, canonical},
		{schema.UUID, strings.ToUpper(canonical), canonical},
		{schema.UUID, strings.ReplaceAll(canonical, "-", ""), canonical},
		{schema.UUID, "{" + canonical + "}", canonical},
		{schema.UUID, "URN:uuid:" + canonical, canonical},
		{schema.UUID, "00000000-0000-0000-0000-000000000000", ""},
		{schema.UUID, canonical[1:], "!not a UUID"},
		{schema.UUID, canonical[:35] + "g", "!not a UUID"},
		{schema.UUID, "123e456-7e89b-12d3-a456-426614174000", "!not a UUID"},
		{schema.UUID, "{}", "!not a UUID"},
	} {
		f := schema.Field{Name: "order_id", Kind: c.kind}
		before := bytes.Repeat([]byte{'x'}, c.kind.Size())
		dst := slices.Clone(before)
		err := f.PutID(dst, []byte(c.text))
		refusal, refused := strings.CutPrefix(c.want, "!")
		switch {
		case !refused && (err != nil || string(f.AppendID(nil, dst)) != c.want):
			t.Errorf("%v %q: %q, %v", c.kind, c.text, f.AppendID(nil, dst), err)
		case !refused:
		case !errors.Is(err, schema.ErrID) || !bytes.Equal(dst, before):
			t.Errorf("%v %q: %v, and the field is %q", c.kind, c.text, err, dst)
		case !strings.Contains(err.Error(), refusal) || !strings.Contains(err.Error(), "order_id"):
			t.Errorf("%v %q: %v", c.kind, c.text, err)
		}
	}
	stored := make([]byte, 16)
	err := schema.Field{Name: "id", Kind: schema.UUID}.PutID(stored, []byte(canonical))
	if err != nil || stored[0] != 0x12 || stored[15] != 0 {
		t.Errorf("a UUID is not in its natural order: %x, %v", stored, err)
	}
	raw := schema.Field{Kind: schema.Char8}.AppendID(nil, []byte("a\x00b\xff\n\x00\x00\x00"))
	if string(raw) != `a\x00b\xff\x0a` {
		t.Errorf("raw bytes print as %s", raw)
	}
}

// plainText is the rule for the text of a Char field, without shortcuts.
func plainText(text []byte) bool {
	return utf8.Valid(text) && !bytes.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f })
}

func checkID(t *testing.T, kind schema.Kind, text []byte) {
	f := schema.Field{Name: "id", Kind: kind}
	stored, again := make([]byte, kind.Size()), make([]byte, kind.Size())
	err := f.PutID(stored, text)
	if kind != schema.UUID && (err == nil) != (plainText(text) && len(text) <= kind.Size()) {
		t.Fatalf("%v %q: %v", kind, text, err)
	}
	printed := f.AppendID(nil, stored)
	if err := f.PutID(again, printed); err != nil || !bytes.Equal(again, stored) {
		t.Fatalf("%v %q prints as %q, which is %x, %v", kind, text, printed, again, err)
	}
	if err == nil && kind != schema.UUID && !bytes.Equal(printed, text) {
		t.Fatalf("%v %q prints as %q", kind, text, printed)
	}
	copy(stored, text)
	if printed := f.AppendID(nil, stored); !plainText(printed) {
		t.Fatalf("%v %x prints as %q", kind, stored, printed)
	}
}

func TestIDTextAgreesWithTheRule(t *testing.T) {
	rng := rand.New(rand.NewPCG(49, 1))
	for range 20000 {
		text := make([]byte, rng.IntN(20))
		for i := range text {
			text[i] = " ~aZ0"[rng.IntN(5)]
			if rng.IntN(12) == 0 {
				text[i] = byte(rng.Uint32())
			}
		}
		checkID(t, schema.Char16, text)
	}
}

func FuzzPutID(f *testing.F) {
	f.Add(uint8(0), []byte("{123e4567-e89b-12d3-a456-426614174000}"))
	f.Add(uint8(3), []byte("DESK-20261012-345678"))
	f.Fuzz(func(t *testing.T, kind uint8, text []byte) { checkID(t, schema.UUID+schema.Kind(kind%9), text) })
}

func TestChangesApplyToWholeIDs(t *testing.T) {
	h := schema.NewHistory(schemaOf(t, "id:char16 px:i32 old:uuid"))
	change := schema.Change{Retire: []string{"old"}, Rename: []schema.Rename{{From: "id", To: "client_order_id"}},
		Add: []schema.NewField{{Field: schema.Field{Name: "exec_id", Kind: schema.Char8}}}}
	h, err := h.With(change, 5)
	if err != nil {
		t.Fatal(err)
	}
	v := h.Newest()
	if v.Schema.String() != "ns client_order_id:char16 px:i32 exec_id:char8" || v.Stored.NumFields() != 6 {
		t.Errorf("%v, stored as %v", v.Schema, v.Stored)
	}
	if got := h.Change(2); fmt.Sprint(got) != fmt.Sprint(change) {
		t.Errorf("the change is %v", got)
	}
	m, _ := h.Member(v.Schema, "id")
	_, optional := h.Default("exec_id")
	if m.Name != "client_order_id" || h.Original(m.Name) != "id" || !optional {
		t.Errorf("id is %v, and exec_id optional: %t", m, optional)
	}
	var back schema.History
	b, err := json.Marshal(h)
	if err := errors.Join(err, json.Unmarshal(b, &back)); err != nil || !back.Extends(h) {
		t.Errorf("%s: %v", b, err)
	}

	first := h.Version(1).Schema
	old := make([]byte, first.Width())
	copy(old[16:], "0123456789abcdef")
	mapping, err := h.Mapping(first, v.Schema)
	if err != nil {
		t.Fatal(err)
	}
	rec, err := mapping.Append(nil, old)
	if err != nil || string(m.Bytes(rec)) != "0123456789abcdef" {
		t.Errorf("converted to %q, %v", rec, err)
	}
}

func TestChangesOfIDsThatAreRefused(t *testing.T) {
	const fields = "id:char64 b:char64 c:char64 d:char64 e:char64 f:char64 client_order_id:char64 n:u8"
	h := schema.NewHistory(schemaOf(t, fields))
	word := schema.Field{Name: "x.1of1", Kind: schema.U64}
	add := func(text string, initial int64) schema.Change {
		return schema.Change{Add: []schema.NewField{{Field: declared(t, text)[0], Default: initial}}}
	}
	for want, c := range map[string]schema.Change{
		"id:char64 to id:char8 changes": {Widen: declared(t, "id:char8")},
		"n:u8 to n:char8 changes":       {Widen: declared(t, "n:char8")},
		"id:char64 to id:u64 changes":   {Widen: declared(t, "id:u64")},
		`no field "id.1of8"`:            {Retire: []string{"id.1of8"}},
		"only a-z":                      {Add: []schema.NewField{{Field: word}}},
		"this needs 63":                 add("x:char48", 0),
		"has no default":                add("x:uuid", 1),
		"store both":                    add("clien_795dfd:u8", 0),
	} {
		if _, err := h.With(c, 0); !errors.Is(err, schema.ErrSchema) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %s", c, err, want)
		}
	}
}
