package report

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"example.com/ledger/query"
)

// nameFieldFlag adds to an error about a missing field the flag that selected the field. Packages query and printing
// find such errors, and know no flags. An error that already names a flag is returned as it is.
func (x *execution) nameFieldFlag(params []Param, err error) error {
	if !errors.Is(err, query.ErrInvalid) || strings.Contains(err.Error(), "--") {
		return err
	}
	for _, p := range params {
		if p.Type != Field && p.Type != Fields {
			continue
		}
		for name := range strings.FieldsFuncSeq(x.args[p.Name], func(r rune) bool { return r == ',' || r == '=' }) {
			if saysMissing(err, strings.TrimSpace(name)) {
				return invalid("--%s: %s", cmp.Or(p.Flag, p.Name), bare(err))
			}
		}
	}
	return err
}

func saysMissing(err error, field string) bool {
	return strings.Contains(err.Error(), fmt.Sprintf("no field %q", field)) ||
		strings.Contains(err.Error(), fmt.Sprintf("no column %q", field))
}
