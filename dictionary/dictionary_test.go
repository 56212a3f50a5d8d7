package dictionary

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/stream"
)

func TestDictionary(t *testing.T) {
	dir, id := t.TempDir(), [16]byte{7}
	d, err := Load(dir, id)
	if err != nil || d.Has("sym") {
		t.Fatalf("none: %v, %v", d, err)
	}
	for i, text := range []string{"BTC-USD", "ETH-USD", "BTC-USD", "Ünï", "ETH-USD"} {
		want := []uint64{1, 2, 1, 3, 2}[i]
		if n, err := d.Assign("sym", text); n != want || err != nil {
			t.Errorf("%q has the number %d, %v, want %d", text, n, err, want)
		}
	}
	for _, bad := range []string{"", "a\nb", "\xff", strings.Repeat("x", 257), "\x7f"} {
		if _, err := d.Assign("sym", bad); err == nil {
			t.Errorf("%q is taken", bad)
		}
	}
	d.Widen("sym", 2, 3, 5)
	d.Widen("sym", 2, 1, 7)
	d.Widen("sym", 9, 1, 7)
	if err := d.SetTick("sym", "BTC-USD", "0.01"); err != nil {
		t.Fatal(err)
	}
	if err := d.SetTick("sym", "BTC-USD", "0.02"); err == nil {
		t.Error("another tick is taken")
	}
	c := d.Clone()
	if n, _ := c.Assign("sym", "more"); n != 4 {
		t.Errorf("the copy goes on with %d", n)
	}
	if err := d.Save(dir); err != nil {
		t.Fatal(err)
	}
	again, err := Load(dir, id)
	if err != nil {
		t.Fatal(err)
	}
	if e := again.Entry("sym", 2); e != (Entry{Text: "ETH-USD", PxScale: 3, QtyScale: 7}) {
		t.Errorf("read again: %+v", e)
	}
	if text, ok := again.Text("sym", 3); text != "Ünï" || !ok {
		t.Errorf("3 is %q", text)
	}
	for _, n := range []uint64{0, 4, 1 << 40} {
		if text, ok := again.Text("sym", n); ok {
			t.Errorf("%d is %q", n, text)
		}
	}
	if n, err := again.Assign("sym", "next"); n != 4 || err != nil {
		t.Errorf("it goes on with %d, %v", n, err)
	}
}

func TestRefused(t *testing.T) {
	dir := t.TempDir()
	d := New([16]byte{1})
	if _, err := d.Assign("sym", "x"); err != nil {
		t.Fatal(err)
	}
	if err := d.Save(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(dir, [16]byte{2}); !errors.Is(err, stream.ErrCorrupt) {
		t.Errorf("another stream's: %v", err)
	}
	path := filepath.Join(dir, File)
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b[20] ^= 1
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(dir, [16]byte{1}); !errors.Is(err, stream.ErrCorrupt) {
		t.Errorf("damaged: %v", err)
	}
}

// TestClosed: a field's codes stay what they are, also when they are read again.
func TestClosed(t *testing.T) {
	dir := t.TempDir()
	d := New([16]byte{1})
	if _, err := d.Assign("cond", "T"); err != nil {
		t.Fatal(err)
	}
	if err := d.Save(dir); err != nil {
		t.Fatal(err)
	}
	d.Close("cond")
	if err := d.Save(dir); err != nil {
		t.Fatal(err)
	}
	again, err := Load(dir, [16]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	for name, d := range map[string]*Dictionary{"closed": d, "loaded": again, "cloned": again.Clone()} {
		if _, err := d.Learn(dir, "cond", "U"); !errors.Is(err, ErrClosed) {
			t.Errorf("%s: another code: %v", name, err)
		}
		if n, err := d.Learn(dir, "cond", "T"); n != 1 || err != nil {
			t.Errorf("%s: a code is %d, %v", name, n, err)
		}
		if n, err := d.Assign("sym", "U"); n != 1 || err != nil {
			t.Errorf("%s: a text of another field is %d, %v", name, n, err)
		}
	}
}

// TestComposed: a text has one number, however its accents are written. Texts that a stream
// had as two stay two.
func TestComposed(t *testing.T) {
	const composed, decomposed = "B\u00dc", "BU\u0308"
	d := New([16]byte{7})
	for _, text := range []string{decomposed, composed, decomposed} {
		if n, err := d.Assign("sym", text); n != 1 || err != nil {
			t.Errorf("%+q is %d, %v", text, n, err)
		}
		if n, ok := d.Number("sym", text); n != 1 || !ok {
			t.Errorf("%+q is found as %d", text, n)
		}
	}
	if text, _ := d.Text("sym", 1); text != composed {
		t.Errorf("it is kept as %+q", text)
	}
	for _, c := range []struct {
		list []string
		want [2]uint64 // of the composed and the decomposed text
	}{{[]string{decomposed}, [2]uint64{1, 1}}, {[]string{decomposed, composed}, [2]uint64{2, 1}}} {
		d, list := New([16]byte{7}), []Entry{}
		for _, text := range c.list {
			list = append(list, Entry{Text: text})
		}
		if err := d.SetEntries("sym", list); err != nil {
			t.Fatal(err)
		}
		one, _ := d.Number("sym", composed)
		two, _ := d.Number("sym", decomposed)
		if c.want != [2]uint64{one, two} {
			t.Errorf("%+q: %d and %d, want %d", c.list, one, two, c.want)
		}
	}
}
