package source

import (
	"archive/zip"
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"

	"example.com/ledger/importer/internal/workbook"
	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/text/ctxio"
)

// windowMax limits the window of zstd, in bytes. Earlier releases read zstd --long=29, which needs this much.
const windowMax = 512 << 20

var errWindow = fmt.Errorf("decompressing it needs a window of more than %d MiB: decompress it first", windowMax>>20)

// A File is a file, a member of an archive, or standard input.
type File struct {
	Name   string // for messages
	base   string // the file's name without directories and without the endings of compression
	Once   bool   // it can't be read a second time
	member string // its path in an archive, "" if it is in none
	open   func() (io.ReadCloser, error)
	free   func() // ends the use of what open needs; may be nil

	needsSheet bool     // --sheet applies to no other input
	sheets     *Sheets  // may be nil
	folders    []Folder // of its path

	// What reading it has found out.
	Naming    Naming
	Partition []Folder // the folders that are columns of its rows
	Merged    bool     // no field keeps one of those
}

// Close ends the use of the archive that the file may be in.
func (in *File) Close() {
	if in.free != nil {
		in.free()
	}
}

// WithoutFolders returns the same file for a reading that ignores the folders of its path.
func (in *File) WithoutFolders() *File {
	return &File{Name: in.Name, base: in.base, member: in.member, open: in.open}
}

// OpenAll finds the inputs that paths name. Files themselves are opened one by one.
// When ctx ends nobody waits for those any more that can be read only once.
func OpenAll(ctx context.Context, paths []string, stdin io.Reader,
	progress func(int64)) (inputs []*File, err error) {
	if progress == nil {
		progress = func(int64) {}
	}
	stdins := 0
	for _, path := range paths {
		if path == "-" {
			if stdins++; stdins > 1 {
				return nil, errors.New("standard input can be given only once")
			}
			inputs = append(inputs, onceInput(ctx, "standard input", progress,
				func() (io.ReadCloser, error) { return keepOpen(stdin), nil }))
			continue
		}
		more, err := openPath(ctx, path, progress)
		if err != nil {
			return inputs, err
		}
		inputs = append(inputs, more...)
	}
	return inputs, nil
}

// keepOpen is io.NopCloser, but that a file stays one, of which the system knows whether
// it has something.
func keepOpen(r io.Reader) io.ReadCloser {
	if f, ok := r.(*os.File); ok {
		return openFile{f}
	}
	return io.NopCloser(r)
}

type openFile struct{ *os.File }

func (openFile) Close() error { return nil }

// onceInput is what can't be read a second time.
func onceInput(ctx context.Context, name string, progress func(int64),
	open func() (io.ReadCloser, error)) *File {
	return &File{Name: name, Once: true, open: func() (io.ReadCloser, error) {
		s := ctxio.NewReader(ctx, open)
		return decompressNamed(name, counter{s, progress}, s)
	}}
}

func openPath(ctx context.Context, path string, progress func(int64)) ([]*File, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.IsDir() {
		return nil, fmt.Errorf("%s is a directory: name the files in it", path)
	}
	if info.Mode().IsRegular() {
		members, err := openZip(path, progress)
		if members != nil || err != nil {
			return members, err
		}
	}
	if !info.Mode().IsRegular() {
		in := onceInput(ctx, path, progress,
			func() (io.ReadCloser, error) { return descriptors.OpenFile(path, os.O_RDONLY, 0) })
		in.base = plainName(path)
		return []*File{in}, nil
	}
	return []*File{{Name: path, base: plainName(path), open: func() (io.ReadCloser, error) {
		f, err := descriptors.OpenFile(path, os.O_RDONLY, 0)
		if err != nil {
			return nil, err
		}
		return decompressNamed(path, counter{f, progress}, f)
	}}}, nil
}

// decompressNamed is decompress with the input's name in its error.
func decompressNamed(name string, r io.Reader, c io.Closer) (io.ReadCloser, error) {
	d, err := decompress(struct {
		io.Reader
		io.Closer
	}{r, c})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return d, nil
}

// openZip returns the members of an archive, and nil if path is none.
func openZip(path string, progress func(int64)) ([]*File, error) {
	f, err := descriptors.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	mark := make([]byte, 4)
	if n, _ := io.ReadFull(f, mark); n < 4 || string(mark) != "PK\x03\x04" {
		return nil, f.Close()
	}
	f.Close()
	z, err := zip.OpenReader(path)
	if err != nil {
		return nil, fmt.Errorf("%s: a damaged workbook or zip archive: %w", path, err)
	}
	if workbook.IsDocument(&z.Reader) {
		return nil, z.Close()
	}
	var inputs []*File
	for _, m := range z.File {
		if m.FileInfo().IsDir() {
			continue
		}
		inputs = append(inputs, &File{Name: path + ":" + m.Name, base: plainName(m.Name),
			member: m.Name, open: func() (io.ReadCloser, error) {
				r, err := m.Open()
				if err != nil {
					return nil, fmt.Errorf("%s:%s: %w", path, m.Name, err)
				}
				progress(int64(m.CompressedSize64))
				return decompress(r)
			}})
	}
	if inputs == nil {
		z.Close()
		return nil, fmt.Errorf("%s: an archive without files", path)
	}
	inputs[0].free = func() { z.Close() }
	return inputs, nil
}

// plainName is a path's last part without the endings that compression adds.
func plainName(path string) string {
	name := filepath.Base(filepath.ToSlash(path))
	for {
		switch ext := filepath.Ext(name); ext {
		case ".gz", ".zst", ".xz", ".zip", ".csv", ".txt", ".json", ".jsonl", ".ndjson", ".dbn", ".xlsx", ".xlsm":
			name = name[:len(name)-len(ext)]
		default:
			return name
		}
	}
}

// decompress finds by the first bytes how r is compressed; a file's name may lie.
func decompress(r io.ReadCloser) (io.ReadCloser, error) {
	br := bufio.NewReaderSize(r, 256<<10)
	mark, err := br.Peek(6)
	if err != nil && err != io.EOF {
		r.Close()
		return nil, err
	}
	var d io.Reader = br
	err = nil
	switch {
	case bytes.HasPrefix(mark, []byte{0x1f, 0x8b}):
		d, err = gzip.NewReader(br)
	case bytes.HasPrefix(mark, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		var z *zstd.Decoder
		if z, err = zstd.NewReader(br, zstd.WithDecoderConcurrency(1),
			zstd.WithDecoderMaxMemory(windowMax)); err == nil {
			return closers{zstdReader{z}, []func() error{func() error { z.Close(); return nil }, r.Close}}, nil
		}
	case bytes.HasPrefix(mark, []byte{0xfd, '7', 'z', 'X', 'Z', 0}):
		d, err = xz.NewReader(bufio.NewReader(&wholeXZ{r: br}))
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	return closers{d, []func() error{r.Close}}, nil
}

// A wholeXZ fails if an xz file lacks its last mark. The library takes a cut before a block for the end of the file.
type wholeXZ struct {
	r   io.Reader
	end []byte // the last two bytes before any padding
}

func (w *wholeXZ) Read(p []byte) (int, error) {
	const mark = "YZ"
	n, err := w.r.Read(p)
	content := bytes.TrimRight(p[:n], "\x00")
	w.end = append(w.end, content[max(len(content)-len(mark), 0):]...)
	w.end = w.end[max(len(w.end)-len(mark), 0):]
	if errors.Is(err, io.EOF) && string(w.end) != mark {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// A zstdReader names the limit that a frame exceeds.
type zstdReader struct{ *zstd.Decoder }

func (z zstdReader) Read(p []byte) (int, error) {
	n, err := z.Decoder.Read(p)
	if errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		err = errWindow
	}
	return n, err
}

type closers struct {
	io.Reader
	list []func() error
}

func (c closers) Close() error {
	var errs []error
	for _, f := range c.list {
		errs = append(errs, f())
	}
	return errors.Join(errs...)
}

// A counter tells of the bytes that pass.
type counter struct {
	r    io.Reader
	told func(int64)
}

func (c counter) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.told(int64(n))
	return n, err
}

// A Naming is the symbol and date of all rows of an input.
type Naming struct {
	Symbol, Date         string
	NameSymbol, NameDate bool // it comes from the file's name, not from a flag
}
