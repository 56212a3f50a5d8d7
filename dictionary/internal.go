package dictionary

import (
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}

// Table returns the stored form of d, for packages dictstore and metafile. Its fields have their original names.
//
// Not public: a change of the table bypasses every check, and could give a stored code to another string.
func (internalAPI) Table(d *Dictionary) *dictfile.Table { return d.t }

// List returns a field's entries in the Table, including placeholders, or nil.
//
// Not public: a list is a part of the Table, and as open to unchecked changes.
func (internalAPI) List(d *Dictionary, field string) *dictfile.List {
	return d.t.Fields[d.OriginalName(field)]
}

// Pin makes a dictionary that was read by its path save through a writer's file system. It fails if that path has led
// to another directory.
//
// Not public: the file system is not part of the API.
func (internalAPI) Pin(d *Dictionary, locked disk.FS) error {
	d.locked = locked
	return d.checkInPlace()
}
