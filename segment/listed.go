package segment

import (
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

// A listing, such as a stream's catalogue, gives segment files' headers, sizes and column bounds without opening them.
type listing interface {
	Header(i int) [HeaderSize]byte
	Size(i int) int64
	Bounds(i, field int) (lo, hi int64, ok bool)
}

// OpenListed is like OpenIn, but does no I/O: it takes the file's header and size from entry i of l. schemas maps each
// tag to a stored schema of the stream. A later mmap of the file fails unless the file has that header and size.
func OpenListed(fsys disk.FS, path string, schemas map[uint32]*schema.Schema, l listing,
	i int) (*File, error) {
	f := &File{fsys: fsys, path: path, raw: l.Header(i), size: l.Size(i), listing: l, listedAt: i}
	var err error
	if f.h, err = DecodeHeader(f.raw[:]); err != nil {
		return nil, in(path, 0, 0, err)
	}
	s := schemas[f.h.Tag]
	if s == nil {
		return nil, in(path, 0, 0, corrupt(offTag, "tag", "%08x: of another stream, or of another schema", f.h.Tag))
	}
	return f.withSchema(s, f.h.Tag)
}

// Listed reports whether f came from OpenListed.
func (f *File) Listed() bool { return f.listing != nil }

// AsListed reports whether actual has the header and column bounds that the catalogue lists for f.
func (f *File) AsListed(actual *File) bool {
	if f.h != actual.h {
		return false
	}
	for field := range f.s.NumFields() {
		lo, hi, listed := f.listedBounds(field)
		if !listed {
			continue
		}
		least, most, ok := actual.footerBounds(field)
		if !ok || lo != least || hi != most {
			return false
		}
	}
	return true
}

func (f *File) listedBounds(field int) (lo, hi int64, ok bool) {
	if f.listing == nil || field == TimeField {
		return 0, 0, false
	}
	return f.listing.Bounds(f.listedAt, field)
}
