package savedkeys

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"sync/atomic"
	"weak"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/metafile"
)

const (
	keySize  = 24
	headSize = 32 << 10 // usually has all members but the keys
)

var le = binary.LittleEndian

// Encode returns the bytes of the file.
func (f *File) Encode() ([]byte, error) {
	var data []byte
	for _, r := range f.Rules {
		r.Count = len(r.Keys)
		data = slices.Grow(data, r.Count*keySize)
		for _, k := range r.Keys {
			data = le.AppendUint64(data, k.Hash)
			data = le.AppendUint64(data, uint64(k.Time))
			data = le.AppendUint64(data, k.Seq)
		}
	}
	return metafile.EncodeWithData(f, data)
}

// Lost returns the file that replaces a damaged one.
func Lost(stream string) *File {
	f := New(stream)
	f.Damaged = true
	return f
}

// salvage is Lost with the windows that can still be read, so that later drops save their keys.
func salvage(b []byte, stream string) *File {
	f, head := Lost(stream), New("")
	f.Unreadable = true
	_ = metafile.DecodeBeforeData(b, head) // the next producer declares what is missing
	for _, r := range head.Rules {
		if r != nil && r.Span > 0 {
			f.Declare(r.Window)
		}
	}
	return f
}

// Decode returns a stream's file, or Lost if that is damaged or another stream's. The error is disk.ErrVersion.
func Decode(b []byte, stream string) (*File, error) {
	f := New("")
	data, err := metafile.DecodeWithData(metafile.KeysFile, b, f)
	if errors.Is(err, disk.ErrVersion) {
		return nil, err
	}
	if err != nil || f.Stream != stream {
		return salvage(b, stream), nil
	}
	for _, r := range f.Rules {
		if r == nil || r.Count < 0 || r.Count > len(data)/keySize {
			return salvage(b, stream), nil
		}
		r.Keys = make([]Key, r.Count)
		for i := range r.Keys {
			r.Keys[i] = Key{le.Uint64(data), int64(le.Uint64(data[8:])), le.Uint64(data[16:])}
			data = data[keySize:]
		}
	}
	return f, nil
}

// Read is Decode for the stream in a directory, which may have no file.
func Read(fsys disk.FS, dir string, id [16]byte) (*File, error) {
	b, err := streamdir.Read(fsys, filepath.Join(dir, metafile.KeysFile), metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return New(metafile.FormatID(id)), nil
	}
	if err != nil {
		return nil, err
	}
	return Decode(b, metafile.FormatID(id))
}

// ReadHead is Read for a caller that needs no keys. It may not notice that a large file is damaged.
func ReadHead(fsys disk.FS, dir string, id [16]byte) (*File, error) {
	file, err := fsys.Open(filepath.Join(dir, metafile.KeysFile))
	if err != nil {
		return Read(fsys, dir, id)
	}
	defer file.Close()
	f, head := New(""), make([]byte, headSize)
	_, err = file.ReadAt(head, 0)
	if err != nil || metafile.DecodeBeforeData(head, f) != nil || slices.Contains(f.Rules, nil) {
		return Read(fsys, dir, id)
	}
	return f, nil
}

var writes atomic.Uint64

// Writes counts the files that this process has written. It spares each append a look at the directory.
func Writes() uint64 { return writes.Load() }

// Write replaces the file in a directory, unless f is zero. Its errors are those of disk.Replace.
func (f *File) Write(fsys disk.FS, dir string) error {
	if f.IsZero() {
		return nil
	}
	b, err := f.Encode()
	if err != nil {
		return err
	}
	if err := streamdir.Replace(fsys, dir, metafile.KeysFile, disk.Content(b)); err != nil {
		writes.Add(1) // the file may be replaced nevertheless
		return err
	}
	newest.Store(&written{writes.Add(1), dir, weak.Make(f)})
	return nil
}

// newest spares appends the wait for a large file that this process has just written.
var newest atomic.Pointer[written]

type written struct {
	number uint64 // among Writes
	dir    string
	file   weak.Pointer[File]
}

// ReadNewer is Read for a caller that has seen a number of Writes, and will not change the result.
func ReadNewer(dir string, id [16]byte, seen uint64) (*File, error) {
	if w := newest.Load(); w != nil && w.number > seen && w.number == Writes() && w.dir == dir {
		if f := w.file.Value(); f != nil && !f.Unreadable {
			return f, nil
		}
	}
	return Read(disk.OS(), dir, id)
}
