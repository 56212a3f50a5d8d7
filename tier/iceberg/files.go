package iceberg

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"time"

	icebergio "github.com/apache/iceberg-go/io"

	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// folder is where a stream has the metadata, below its id.
const folder = "iceberg"

// files are the stream's objects as Iceberg's library wants them: by URL. It writes metadata
// only; records are never deleted here, as an expiry of the Tier does that when its time has come.
type files struct {
	ctx    context.Context
	o      *tier.Objects   // of the table
	folder string          // of the table, in o
	others []*tier.Objects // of partitions, which are only read
}

func (f *files) key(op, url string) (string, error) {
	key, ok := f.o.Key(canonical(url))
	if !ok {
		return "", &fs.PathError{Op: op, Path: url, Err: fmt.Errorf("%w: not of this stream", fs.ErrNotExist)}
	}
	return key, nil
}

// canonical returns a URL as Ledger writes it. Hadoop has other spellings for the same object.
func canonical(url string) string {
	switch scheme, rest, _ := strings.Cut(url, ":"); {
	case strings.HasPrefix(url, "/"):
		return "file://" + url
	case scheme == "s3a" || scheme == "s3n":
		return "s3:" + rest
	case scheme == "file" && !strings.HasPrefix(rest, "//"):
		return "file://" + rest
	}
	return url
}

// Open returns an object, whose parts are fetched when they are read.
func (f *files) Open(url string) (icebergio.File, error) {
	for _, o := range f.others {
		if _, ok := o.Key(canonical(url)); ok {
			return (&files{ctx: f.ctx, o: o}).Open(url)
		}
	}
	key, err := f.key("open", url)
	if err != nil {
		return nil, err
	}
	o, err := f.o.Head(f.ctx, key)
	if err != nil {
		return nil, err
	}
	at := &ranges{f, key, o.Size}
	return &file{SectionReader: io.NewSectionReader(at, 0, o.Size), name: path.Base(key), modified: o.Modified}, nil
}

// ReadFile returns a whole object.
func (f *files) ReadFile(url string) ([]byte, error) {
	r, err := f.Open(url)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// WriteFile stores an object, whose name nobody has used.
func (f *files) WriteFile(url string, b []byte) error {
	key, err := f.key("write", url)
	if err != nil {
		return err
	}
	return f.o.Put(f.ctx, key, b)
}

// Create returns a writer whose Close stores the object.
func (f *files) Create(url string) (icebergio.FileWriter, error) { return &writer{f: f, url: url}, nil }

// Remove deletes an object in the table's folder, unless it is locked, and leaves all others.
func (f *files) Remove(url string) error {
	key, ok := f.o.Key(canonical(url))
	if !ok || !strings.HasPrefix(key, f.folder+"/") {
		return nil
	}
	if err := f.o.Delete(f.ctx, key); !errors.Is(err, bucket.ErrDenied) {
		return err
	}
	return nil
}

// ranges reads parts of an object.
type ranges struct {
	f    *files
	key  string
	size int64
}

func (r *ranges) ReadAt(b []byte, off int64) (int, error) {
	if off >= r.size {
		return 0, io.EOF
	}
	got, err := r.f.o.Get(r.f.ctx, r.key, off, int64(len(b)))
	if n := copy(b, got); err != nil || n == len(b) {
		return n, err
	}
	return len(got), io.EOF
}

// A file is an object that was opened.
type file struct {
	*io.SectionReader
	name     string
	modified time.Time
}

func (f *file) Close() error               { return nil }
func (f *file) Stat() (fs.FileInfo, error) { return f, nil }
func (f *file) Name() string               { return f.name }
func (f *file) Mode() fs.FileMode          { return 0o440 }
func (f *file) ModTime() time.Time         { return f.modified }
func (f *file) IsDir() bool                { return false }
func (f *file) Sys() any                   { return nil }

// A writer collects an object.
type writer struct {
	bytes.Buffer
	f      *files
	url    string
	closed bool
}

// Close stores the object.
func (w *writer) Close() error {
	if w.closed {
		return errors.New("closed twice")
	}
	w.closed = true
	return w.f.WriteFile(w.url, w.Bytes())
}
