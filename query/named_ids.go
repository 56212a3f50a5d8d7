package query

import "strconv"

// codeOfID returns the value of a field that prints as id. d may be nil.
func codeOfID(d Dictionary, field, id string) (uint64, bool) {
	number, err := strconv.ParseUint(id, 10, 64)
	numeric := err == nil && strconv.FormatUint(number, 10) == id
	if d == nil || !d.Has(field) {
		return number, numeric
	}
	if code, ok := d.Number(field, id); ok {
		return code, true
	}
	_, taken := d.Text(field, number)
	return number, numeric && !taken
}
