package dictionary

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Composed returns a text in Unicode's composed form (NFC), in which a letter and its accent
// are one character, and whether it was another before. Texts that look the same, but for how
// their accents are written, are one text then.
func Composed(text string) (composed string, changed bool) {
	if norm.NFC.IsNormalString(text) {
		return text, false
	}
	return norm.NFC.String(text), true
}

// indexComposed lets the texts of a field that were stored before Assign composed them be found in
// composed form.
func (d *Dictionary) indexComposed(field string) {
	codes := map[string]uint64{}
	for i, e := range d.t.Fields[field].InMemory() {
		if text, changed := Composed(e.Text); changed && codes[text] == 0 {
			codes[text] = uint64(i + 1)
		}
	}
	if d.composed == nil {
		d.composed = map[string]map[string]uint64{}
	}
	d.composed[field] = codes
}

// findEquivalent returns the code of a text that is stored in another Unicode form, or 0. An indexed file
// is searched for the composed and the decomposed form.
func (d *Dictionary) findEquivalent(field, text string) uint64 {
	if !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return d.composed[field][text]
	}
	composed, _ := Composed(text)
	list := d.t.Fields[field]
	return cmp.Or(list.Find(composed), d.composed[field][composed], list.Find(norm.NFD.String(text)))
}
