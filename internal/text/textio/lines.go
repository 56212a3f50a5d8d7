// Package textio cuts text input into what records are made of: lines, and the cells of CSV.
//
// The strings that it returns are parts of a buffer and valid until the next line
// is read: whoever keeps one clones it. Nothing here may be used by two goroutines
// at a time.
package textio

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"unsafe"
)

// LineMax is the longest line, in bytes: a thousand times what a record needs.
const LineMax = 256 << 10

var (
	// ErrNotText: the input is something else than text.
	ErrNotText = errors.New("not text in UTF-8")
	// ErrTooLong: a line has more than LineMax bytes. What follows is not a line.
	ErrTooLong = fmt.Errorf("longer than %d bytes, the limit for a line", LineMax)
)

// Lines cuts a reader into lines and counts them.
type Lines struct {
	r    *bufio.Reader // its buffer holds LineMax bytes, or more than the input
	text *decoder
	n    int
	line []byte

	documents bool   // a line is a JSON value, and may have up to DocumentMax bytes
	long      []byte // such a line, if it does not fit the buffer
}

// NewLines returns the lines of r, whose encodings are those of NewReader. Lines end with LF, CRLF or CR.
func NewLines(r io.Reader) *Lines { return NewLinesOfSize(r, 0) }

// NewLinesOfSize is NewLines for a reader that has at most size bytes, or any number if size is not positive.
// For a short input, the usual buffers cost more than the reading.
func NewLinesOfSize(r io.Reader, size int64) *Lines {
	buffer := LineMax
	if size > 0 && size < LineMax {
		buffer = min(LineMax, 3*int(size)+1) // never full, even if each byte becomes U+FFFD
	}
	text := &decoder{r: newReader(r, min(buffer, readSize))}
	return &Lines{r: bufio.NewReaderSize(text, buffer), text: text}
}

// Number returns the number of the line that Next returned last, from 1.
func (l *Lines) Number() int { return l.n }

// Text returns the line that Next returned last.
func (l *Lines) Text() string { return alias(l.line) }

// First returns the first byte that isn't white space. It consumes only the blank lines before it.
// Binary input is ErrNotText.
func (l *Lines) First() (byte, error) {
	for n := 1; ; n++ {
		b, err := l.r.Peek(n)
		if err == bufio.ErrBufferFull {
			l.n++
			err = ErrTooLong
		}
		if err != nil {
			return 0, err
		}
		switch b[n-1] {
		case '\n':
			l.n++
			_, _ = l.r.Discard(n) // they are buffered
			n = 0
		case ' ', '\t', '\r':
		default:
			return b[n-1], l.binary()
		}
	}
}

// binary refuses input with a NUL in the first line that is buffered: no text has one.
func (l *Lines) binary() error {
	b, _ := l.r.Peek(l.r.Buffered())
	switch {
	case IsZip(b):
		return errZip
	case IsOldWorkbook(b):
		return ErrOldWorkbook
	}
	if b, _, _ = bytes.Cut(b, []byte("\n")); bytes.IndexByte(b, 0) >= 0 {
		return fmt.Errorf("%w: it is binary, or UTF-16 without a byte order mark; save it as UTF-8", ErrNotText)
	}
	return nil
}

// Next returns the next line that isn't blank, without its end.
func (l *Lines) Next() (string, error) {
	for {
		line, err := l.read()
		if err != nil {
			return "", err
		}
		if line = trimLineEnd(line); !blank(line) {
			l.line = line
			return alias(line), nil
		}
	}
}

// read returns the next line with its end.
func (l *Lines) read() ([]byte, error) {
	line, err := l.r.ReadSlice('\n')
	if err == bufio.ErrBufferFull && l.documents {
		line, err = l.readLong(line)
	}
	if err == bufio.ErrBufferFull {
		l.n++
		return nil, ErrTooLong
	}
	if err != nil && (err != io.EOF || len(line) == 0) {
		return nil, err
	}
	l.n++
	return line, nil
}

// readLong returns the whole of a line whose start has filled the buffer.
func (l *Lines) readLong(start []byte) ([]byte, error) {
	l.long = append(l.long[:0], start...)
	for {
		more, err := l.r.ReadSlice('\n')
		if len(l.long)+len(trimLineEnd(more)) > DocumentMax {
			l.n++
			return nil, ErrDocument
		}
		l.long = append(l.long, more...)
		if err != bufio.ErrBufferFull {
			return l.long, err
		}
	}
}

func trimLineEnd(line []byte) []byte {
	for len(line) > 0 && (line[len(line)-1] == '\n' || line[len(line)-1] == '\r') {
		line = line[:len(line)-1]
	}
	return line
}

// Skip passes over all lines up to number n, blank ones too. It is called before Next.
func (l *Lines) Skip(n int) error {
	for l.n < n {
		switch _, err := l.r.ReadSlice('\n'); err {
		case nil:
			l.n++
		case bufio.ErrBufferFull:
		case io.EOF:
			return nil
		default:
			return err
		}
	}
	return nil
}

// Ready reports whether Next can return a line without waiting for the reader.
func (l *Lines) Ready() bool {
	b, _ := l.r.Peek(l.r.Buffered())
	return bytes.IndexByte(bytes.TrimLeft(b, " \t\r\n"), '\n') >= 0
}

// buffered reports whether read can return without waiting.
func (l *Lines) buffered() bool {
	b, _ := l.r.Peek(l.r.Buffered())
	return bytes.IndexByte(b, '\n') >= 0
}

func blank(line []byte) bool {
	for _, c := range line {
		if c != ' ' && c != '\t' && c != '\r' {
			return false
		}
	}
	return true
}

// alias returns b as a string without copying it.
func alias(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// DocumentMax is the size of the largest JSON value, in bytes. The list around all values does not count.
const DocumentMax = 64 << 20

// ErrDocument means that a JSON value is larger than DocumentMax.
var ErrDocument = fmt.Errorf("a JSON value is larger than %d MiB, the limit: "+
	"write one row a line, or a list of rows", DocumentMax>>20)

// AllowDocuments raises the limit of a line to DocumentMax.
func (l *Lines) AllowDocuments() { l.documents = true }

// Bytes is Text as bytes. It is nil before the first line.
func (l *Lines) Bytes() []byte { return l.line }

// Rest returns the input after the last line, for a caller that reads no more lines.
func (l *Lines) Rest() *bufio.Reader { return l.r }

// Peek returns the line that Next would return, without consuming it: all that fits
// the buffer.
func (l *Lines) Peek() []byte {
	for n := max(l.r.Buffered(), 1); ; n = l.r.Buffered() + 1 {
		b, err := l.r.Peek(n)
		if i := bytes.IndexByte(b, '\n'); i >= 0 {
			return b[:i]
		}
		if err != nil || n >= LineMax {
			return b
		}
	}
}
