package dictionary

// Entries returns a field's list, in which code n is entry n−1. It includes placeholders, and the
// caller must not change it.
func (internalAPI) Entries(d *Dictionary, field string) []Entry { return d.lists[field] }
