package dictionary

import (
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// WithVersions returns a dictionary that accepts every current or former name of a field, and stores its
// strings under the original name. It shares its content with d, so keep changing only one of the two.
// A dictionary that is loaded from a stream's directory already knows the stream's versions.
func (d *Dictionary) WithVersions(h *schema.History) *Dictionary {
	if h == d.versions || h == nil || !matters(h) {
		return d
	}
	view := *d
	view.versions = h
	return &view
}

// matters reports whether a dictionary needs the history: to follow renames, or to refuse ID fields.
func matters(h *schema.History) bool { return h.Len() > 1 || h.Newest().Stored.HasIDs() }

// OriginalName returns the name under which a field's strings are stored.
func (d *Dictionary) OriginalName(field string) string {
	if d.versions == nil {
		return field
	}
	return d.versions.Original(field)
}

// keyForChange is OriginalName before a field gets its first string. The field may have been renamed since the
// dictionary was loaded, and must not get a second list of strings.
func (d *Dictionary) keyForChange(field string) string {
	if d.t.Fields[d.OriginalName(field)] == nil {
		d.loadVersions()
	}
	return d.OriginalName(field)
}

// loadVersions reads the schema history from the stream's directory. Without a readable stream.json no
// record can be read or appended, so the dictionary is then used as it is stored.
func (d *Dictionary) loadVersions() {
	if d.dir == "" {
		return
	}
	if info, err := stream.ReadInfo(d.dir); err == nil && matters(info.Versions()) {
		d.versions = info.Versions()
	}
}

// names returns all names of the field that is stored under key.
func (d *Dictionary) names(key string) []string {
	if d.versions != nil {
		if names := d.versions.Names(key); names != nil {
			return names
		}
	}
	return []string{key}
}

// index is s.Index for any name that the field has had.
func (d *Dictionary) index(s *schema.Schema, field string) (int, bool) {
	if i, ok := s.Index(field); ok || d == nil || d.versions == nil {
		return i, ok
	}
	return d.versions.Index(s, field)
}

// DefaultCode returns the code of the records that omit a field. No string gets it.
func (d *Dictionary) DefaultCode(field string) uint64 {
	if d.versions == nil {
		return 0
	}
	value, _ := d.versions.Default(field)
	return uint64(max(value, 0))
}
