package importer

import (
	"crypto/sha256"
	"fmt"
	"strings"
)

// An input's ID is the checksum of its content, as in every release. Only if that is taken by a file whose
// name gave another symbol or date does it get its named ID. The form of that never changes.

// A naming is the symbol and date of all rows of an input.
type naming struct {
	symbol, date         string
	nameSymbol, nameDate bool // it comes from the file's name, not from a flag
}

// namedID returns the ID that includes the symbol and the date.
func (in *input) namedID() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %q %q", in.sum, in.naming.symbol, in.naming.date)))
}

// identify sets an input's ID by the imports that are listed in p.
func (in *input) identify(p *positions) {
	in.id = in.sum
	if old := p.find(in.sum); p.find(in.namedID()) != nil || old != nil && in.differsByName(old.Mapping) {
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
