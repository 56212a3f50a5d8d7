package httpapi

import (
	"example.com/ledger/internal/text/records"
	"example.com/ledger/internal/text/textio"
)

var paramDelimiter = param{"delimiter", "string", `between the cells of CSV, \t for a tab; without it, detected`}

// bodyDialect adds the request's parameters about CSV to o.
func (c *call) bodyDialect(o *records.Options) (err error) {
	if o.NoEscape, err = c.bool(paramNoEscape.name); err != nil {
		return err
	}
	query := c.r.URL.Query()
	if !query.Has(paramDelimiter.name) {
		return nil
	}
	if o.Raw {
		return badRequest("delimiter is for CSV, and the body is record bytes")
	}
	if o.Delimiter, err = textio.ParseDelimiter(query.Get(paramDelimiter.name)); err != nil {
		return badRequest("delimiter: %v", err)
	}
	return nil
}
