package compaction

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

func testSchema(t testing.TB) *schema.Schema {
	var fields []schema.Field
	for text := range strings.FieldsSeq("a:u8 b:i16 c:i32:2 d:u64 e:i64 f:u32") {
		field, err := schema.ParseField(text)
		if err != nil {
			t.Fatal(err)
		}
		fields = append(fields, field)
	}
	s, err := schema.New(0, fields...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestKeyIsTheFieldsConcatenated(t *testing.T) {
	s, rng := testSchema(t), rand.New(rand.NewPCG(1, 1))
	for _, names := range []string{"a", "d", "d,e", "a,d,b,f", "f,c,e", "b,a,c,d"} {
		r, err := Parse(s, names, "")
		if err != nil {
			t.Fatal(err)
		}
		row := make([]byte, s.Width())
		for i := range row {
			row[i] = byte(rng.Uint32())
		}
		var want []byte
		for _, field := range r.Key {
			want = append(want, row[s.Offset(field):][:s.Field(field).Kind.Size()]...)
		}
		want = append(want, make([]byte, KeyMax-len(want))...)
		if got := r.keyReader(s).of(row); int64(got.lo) != schema.I64.Int(want) ||
			int64(got.hi) != schema.I64.Int(want[8:]) {
			t.Errorf("%s: %x, want %x", names, got, want)
		}
	}
}

func TestTombstoneFilter(t *testing.T) {
	s := testSchema(t)
	row := make([]byte, s.Width())
	for field, v := range []int64{3, -2, 150, -1} {
		if err := s.PutBits(row, field, v); err != nil {
			t.Fatal(err)
		}
	}
	for filter, want := range map[string]bool{
		"": false, "a == 3": true, "a!=3": false, "b < 0": true, "b >= -1": false, "c == 1.5": true, "c <= 1.49": false,
		"d > 1": true, "a in [1, 3]": true, "a in [2]": false, "a == 3 && e == 1": false,
		"a == 1 && e == 1 || f == 0": true,
	} {
		if r, err := Parse(s, "a", filter); err != nil || r.IsTombstone(s, row) != want {
			t.Errorf("%q: want %v: %v", filter, want, err)
		}
	}
	for _, filter := range []string{"a", "a == 256", "ts > 0", "a == b", "(a == 1)", "a == 1 &&", "c == 0.001", " "} {
		if _, err := Parse(s, "a", filter); err == nil {
			t.Errorf("%q was accepted", filter)
		}
	}
	for _, names := range []string{"", "a,a", "seq", "a,d,e"} {
		if _, err := Parse(s, names, ""); err == nil {
			t.Errorf("the key %q was accepted", names)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("a, d", "c == 1.50 && b in [-1, 2] || d >= 7")
	s := testSchema(f)
	f.Fuzz(func(t *testing.T, key, filter string) {
		r, err := Parse(s, key, filter)
		if err != nil {
			return
		}
		key, filter = r.Format(s, func(field int) int { return field })
		again, err := Parse(s, key, filter)
		if row := make([]byte, s.Width()); len(filter) <= filterMax && (err != nil ||
			!slices.Equal(again.Fields(), r.Fields()) || again.IsTombstone(s, row) != r.IsTombstone(s, row)) {
			t.Fatalf("%q and %q read differently: %v", key, filter, err)
		}
	})
}

func TestStringInAFilterNamesItsCode(t *testing.T) {
	_, err := Parse(shapes.OrderSchema(), "order", `qty == 0 || kind == "cancel"`)
	if err == nil || !strings.Contains(err.Error(), `write 3 for "cancel"`) {
		t.Error(err)
	}
}
