package report

import (
	"cmp"
	"errors"
	"strings"
)

// nameFieldFlag adds to an error about a missing field the flag that selected the field. Packages query and printing
// find such errors, and know no flags. An error that already names a flag is returned as it is.
func (x *execution) nameFieldFlag(params []Param, err error) error {
	bad, ok := errors.AsType[*ArgumentError](err)
	if !ok || bad.missing == "" {
		return err
	}
	for _, p := range params {
		if p.Type != Field && p.Type != Fields {
			continue
		}
		for name := range strings.FieldsFuncSeq(x.args[p.Name], func(r rune) bool { return r == ',' || r == '=' }) {
			if strings.TrimSpace(name) == bad.missing {
				return invalid("--%s: %s", cmp.Or(p.Flag, p.Name), bare(err))
			}
		}
	}
	return err
}

// missingField returns the field whose absence an error of those packages reports, or "".
func missingField(err error) string {
	var e interface{ MissingField() string }
	if errors.As(err, &e) {
		return e.MissingField()
	}
	return ""
}
