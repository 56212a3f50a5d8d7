package fieldname

import (
	"strings"
	"testing"
)

func TestStoredForms(t *testing.T) {
	for _, c := range []struct {
		name, stored string
		scale, byte  uint8
		decoded      string
	}{
		{"px", "px", 8, 8, "px"},
		{"twelve_bytes", "twelve_bytes", 0, 0, "twelve_bytes"},
		{"client_order_id", "clien_795dfd", 2, 2, "clien_795dfd"},
		{"id.1of1", "id", 0, 0x80, "id.1of1"},
		{"id.2of3", "id", 0, 0x91, "id.2of3"},
		{"id.8of8", "id", 0, 0xbf, "id.8of8"},
		{"id.hi", "id", 0, 0xc8, "id.hi"},
		{"client_order_id.lo", "clien_795dfd", 0, 0xc9, "clien_795dfd.lo"},
	} {
		stored, scaleByte := Encode(c.name, c.scale)
		if stored != c.stored || scaleByte != c.byte {
			t.Errorf("Encode(%s) = %s, %#x; want %s, %#x", c.name, stored, scaleByte, c.stored, c.byte)
		}
		if name, scale := Decode(stored, scaleByte); name != c.decoded || scale != c.scale {
			t.Errorf("Decode(%s, %#x) = %s, %d", stored, scaleByte, name, scale)
		}
	}
}

// Damage to a scale byte must never decode to a field that encodes to the original byte.
func TestEveryScaleByteHasOneMeaning(t *testing.T) {
	words := 0
	for b := range 256 {
		name, scale := Decode("id", uint8(b))
		if _, again := Encode(name, scale); int(again) != b {
			t.Errorf("%#x decodes to %s with scale %d, which encodes to %#x", b, name, scale, again)
		}
		if strings.Contains(name, ".") {
			words++
		}
	}
	if want := 1 + 2 + 3 + 4 + 5 + 6 + 7 + 8 + 2; words != want {
		t.Errorf("%d markers, want %d", words, want)
	}
}

func TestParseWordRefuses(t *testing.T) {
	for _, name := range []string{"", "id", "id.", "id.0of1", "id.2of1", "id.1of9", "id.1of0", "id.1to2", "id.HI",
		"id.1of22", "id.hi.hi"} {
		if w, ok := ParseWord(name); ok {
			t.Errorf("%q is %+v", name, w)
		}
	}
}
