package segment

import (
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI holds the operations of Internal. For a method without a comment, see the function that it calls.
type internalAPI struct{}

func (internalAPI) Open(fsys disk.FS, path string, s *schema.Schema, tag uint32) (*File, error) {
	return openOn(fsys, path, s, tag)
}

func (internalAPI) OpenSelf(fsys disk.FS, path string) (*File, Meta, error) {
	return openSelfOn(fsys, path)
}

// InMemory reports whether seg is backed by rows in memory rather than by a file.
func (internalAPI) InMemory(seg Segment) bool { return seg.v == nil }

// WholeFile returns seg's file if seg covers all the records of that file, and otherwise nil.
func (internalAPI) WholeFile(seg Segment) *File {
	if seg.v == nil || seg.n != seg.v.all.n {
		return nil
	}
	return seg.v.f
}

// OnlyValue returns a field's value if the minimum and maximum in seg's file show that all records have that value.
func (internalAPI) OnlyValue(seg Segment, field int) (value int64, ok bool) {
	if seg.v == nil {
		return 0, false
	}
	lo, hi, known := seg.v.f.ProjectedBounds(seg.m, field)
	return lo, known && lo == hi
}

func (internalAPI) Distrust(path string) { distrust(path) }
