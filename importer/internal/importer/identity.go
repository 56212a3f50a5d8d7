package importer

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
)

// An input's ID is the checksum of its content, as in every release. Only if that is taken by a file whose
// name gave another symbol or date does it get its named ID. The form of that never changes.
//
// A file of a partitioned data set has its folders after the checksum, as in 9f86…/sym=AAA/. Earlier releases
// used the checksum alone, so an entry of that form stands for the folders in its file's name.

// namedID returns the ID that includes the symbol and the date.
func (in *input) namedID() string { return idWith(in.Naming, in.content) }

func idWith(n source.Naming, content string) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %q %q", content, n.Symbol, n.Date)))
}

// partitionID returns the checksum with the input's partition, if it has one.
func (in *input) partitionID() string {
	if len(in.Partition) == 0 {
		return in.sum
	}
	var names []string
	for _, f := range in.Partition {
		names = append(names, url.PathEscape(f.Key)+"="+url.PathEscape(f.Value))
	}
	slices.Sort(names)
	return in.sum + "/" + strings.Join(names, "/") + "/"
}

// differ reports whether two lists of folders give a key different values. Other keys may come from the
// place of a data set, which can be moved.
func differ(a, b []source.Folder) bool {
	return slices.ContainsFunc(a, func(f source.Folder) bool {
		return slices.ContainsFunc(b, func(g source.Folder) bool { return f.Key == g.Key && f.Value != g.Value })
	})
}

// findContent returns the content ID of the listed import that is the input, or else a new one.
func (in *input) findContent(p *positions) string {
	own := in.partitionID()
	if p.find(own) != nil {
		return own
	}
	named := idWith(in.Naming, in.sum)
	for _, old := range p.Imports {
		content, path := old.Sum, old.Sum
		if old.Sum == in.sum || old.Sum == named {
			content, path = in.sum, old.Name
		}
		switch {
		case !strings.HasPrefix(content, in.sum):
		case differ(in.Partition, source.FoldersOf(path)), differ(in.Partition, p.claims[content]):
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
		p.claims = map[string][]source.Folder{}
	}
	p.claims[in.content] = append(p.claims[in.content], in.Partition...)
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
		(old.symbol == now.symbol || in.Naming.NameSymbol) && (old.date == now.date || in.Naming.NameDate)
}

type fingerprintParts struct{ symbol, date, rest string }

func splitFingerprint(text string) (p fingerprintParts) {
	preset, text, _ := strings.Cut(text, " symbol=")
	p.symbol, text, _ = strings.Cut(text, " date=")
	p.date, text, _ = strings.Cut(text, " zone=")
	p.rest = preset + " " + text
	return p
}
