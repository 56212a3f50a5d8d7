package tier

import (
	"errors"
	"io"

	"example.com/ledger/internal/base/disk"
)

// An object is a segment in the bucket as the file system that package segment opens it on.
// Its header and footer are in the root; all else is fetched when a column is read.
type object struct {
	disk.FS // nil: a segment is opened, described and mapped, and nothing else
	r       *Reader
	e       manifestEntry
	key     string
}

// Open returns the object as a file.
func (o *object) Open(string) (disk.File, error) { return &objectFile{o: o}, nil }

// Stat describes the object.
func (o *object) Stat(string) (disk.Entry, error) {
	return disk.Entry{Name: o.key, Size: o.e.Size, Regular: true}, nil
}

// An objectFile is an object that was opened. It holds nothing.
type objectFile struct {
	disk.File // nil: nobody writes
	o         *object
}

func (f *objectFile) Size() (int64, error) { return f.o.e.Size, nil }
func (f *objectFile) Close() error         { return nil }

// ReadAt reads the header or the footer.
func (f *objectFile) ReadAt(b []byte, off int64) (int, error) {
	e := &f.o.e
	from := e.Size - int64(len(e.Footer))
	switch {
	case off+int64(len(b)) <= int64(len(e.Header)):
		return copy(b, e.Header[off:]), nil
	case off >= from && off+int64(len(b)) <= e.Size:
		return copy(b, e.Footer[off-from:]), nil
	}
	return 0, errors.Join(errors.New("tier: neither header nor footer"), io.ErrUnexpectedEOF)
}

// Map returns the object's bytes: header, footer, and zeros until they are fetched.
func (f *objectFile) Map(n int, _ bool) (disk.Mapping, error) {
	return f.o.r.cache.open(f.o, n)
}
