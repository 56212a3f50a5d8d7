//go:build browser

package web

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/ledger/dictionary"
	"example.com/ledger/partition"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// create writes a stream of a shape, without decimals. The symbols get the codes 1, 2 and so on.
func create[T any](t *testing.T, dir, shape string, records []T, symbols ...string) {
	t.Helper()
	fields, err := shapes.Scaled(shape, 0, 0)
	must(t, err)
	s, err := stream.Create(dir, stream.Options{Schema: fields, Capacity: capacity, Durability: stream.Os})
	must(t, err)
	d, err := dictionary.Of(s)
	must(t, err)
	for _, symbol := range symbols {
		_, err = d.Learn(dir, "sym", symbol)
		must(t, err)
	}
	typed, err := stream.Bind[T](s)
	must(t, err)
	for batch := range slices.Chunk(records, capacity) {
		_, _, err = typed.Append(batch)
		must(t, err)
	}
	must(t, s.Close())
}

// twins serves the same 6,000 fills as the stream fills and as the partitioned stream set.
func twins(t *testing.T) *site {
	t.Helper()
	root := t.TempDir()
	newStream(t, root, 6000)
	s, err := partition.Create(filepath.Join(root, "set"), partition.Options{Partitions: 3, Key: "sym",
		Schema: shapes.FillSchema(), Capacity: capacity, Durability: stream.Os})
	must(t, err)
	_, err = s.Append(fills(t, 0, 6000))
	must(t, err, s.Close())
	return serve(t, root)
}

func (b *tab) eval(script string, args ...any) {
	b.t.Helper()
	b.do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf("{"+script+"}", args...)))
}

// submit sets inputs, given as pairs of name and value, and submits their form.
func (b *tab) submit(pairs ...string) {
	b.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		b.eval(`document.getElementById(%q).value = %q`, pairs[i], pairs[i+1])
	}
	b.eval(`document.querySelector('main form').requestSubmit()`)
}

// choose selects an option of a drop-down list.
func (b *tab) choose(id, option string) {
	b.t.Helper()
	b.eval(`const s = document.getElementById(%q); s.value = %q; s.dispatchEvent(new Event('change'))`, id, option)
}

// shows waits until the texts of the selected elements, joined by "|", equal want.
func (b *tab) shows(selector, want string) {
	b.t.Helper()
	b.wait(fmt.Sprintf(`[...document.querySelectorAll(%q)].map((e) => e.textContent).join('|') === %q`, selector, want))
}

// mentions waits until the selected element contains a text.
func (b *tab) mentions(selector, text string) {
	b.t.Helper()
	b.wait(fmt.Sprintf(`document.querySelector(%q)?.textContent.includes(%q)`, selector, text))
}
