package importer

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// An input's ID is the checksum of its content, as in every release. Only if that is taken by a file whose
// name gave another symbol or date does it get its named ID. The form of that never changes.
//
// A file of a partitioned data set has its folders after the checksum, as in 9f86…/sym=AAA/. Earlier releases
// used the checksum alone, so an entry of that form stands for the folders in its file's name.

// A naming is the symbol and date of all rows of an input.
type naming struct {
	symbol, date         string
	nameSymbol, nameDate bool // it comes from the file's name, not from a flag
}

// namedID returns the ID that includes the symbol and the date.
func (in *input) namedID() string { return in.naming.id(in.content) }

func (n naming) id(content string) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %q %q", content, n.symbol, n.date)))
}

// partitionID returns the checksum with the input's partition, if it has one.
func (in *input) partitionID() string {
	if len(in.partition) == 0 {
		return in.sum
	}
	var names []string
	for _, f := range in.partition {
		names = append(names, url.PathEscape(f.key)+"="+url.PathEscape(f.value))
	}
	slices.Sort(names)
	return in.sum + "/" + strings.Join(names, "/") + "/"
}

// differ reports whether two lists of folders give a key different values. Other keys may come from the
// place of a data set, which can be moved.
func differ(a, b []folder) bool {
	return slices.ContainsFunc(a, func(f folder) bool {
		return slices.ContainsFunc(b, func(g folder) bool { return f.key == g.key && f.value != g.value })
	})
}

// findContent returns the content ID of the listed import that is the input, or else a new one.
func (in *input) findContent(p *positions) string {
	own := in.partitionID()
	if p.find(own) != nil {
		return own
	}
	named := in.naming.id(in.sum)
	for _, old := range p.Imports {
		content, path := old.Sum, old.Sum
		if old.Sum == in.sum || old.Sum == named {
			content, path = in.sum, old.Name
		}
		switch {
		case !strings.HasPrefix(content, in.sum):
		case differ(in.partition, foldersOf(path)), differ(in.partition, p.claims[content]):
			in.twin = true
		default:
			return content
		}
	}
	return own
}

// claim keeps an entry that does not name its partition from standing for the files of two.
func (p *positions) claim(in *input) {
	if p.claims == nil {
		p.claims = map[string][]folder{}
	}
	p.claims[in.content] = append(p.claims[in.content], in.partition...)
}

// identify sets an input's ID by the imports that are listed in p.
func (in *input) identify(p *positions) {
	in.content = in.findContent(p)
	p.claim(in)
	in.id = in.content
	if old := p.find(in.content); p.find(in.namedID()) != nil || old != nil && in.differsByName(old.Mapping) {
		in.id = in.namedID()
	}
}

// differsByName reports whether an earlier fingerprint differs from the input's, and only in what the
// input's name gives.
func (in *input) differsByName(earlier string) bool {
	old, now := splitFingerprint(earlier), splitFingerprint(in.mapping)
	return old != now && old.rest == now.rest &&
		(old.symbol == now.symbol || in.naming.nameSymbol) && (old.date == now.date || in.naming.nameDate)
}

type fingerprintParts struct{ symbol, date, rest string }

func splitFingerprint(text string) (p fingerprintParts) {
	preset, text, _ := strings.Cut(text, " symbol=")
	p.symbol, text, _ = strings.Cut(text, " date=")
	p.date, text, _ = strings.Cut(text, " zone=")
	p.rest = preset + " " + text
	return p
}
