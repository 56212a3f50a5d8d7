package textio

import (
	"bufio"
	"bytes"
	"fmt"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// NewReader returns the text of r as UTF-8. A byte order mark selects UTF-8 or UTF-16 and is removed. Without one the
// bytes are unchanged: only the cells that are used have to be valid. Broken UTF-16 becomes U+FFFD.
func NewReader(r io.Reader) io.Reader { return newReader(r, readSize) }

const readSize = 64 << 10

func newReader(r io.Reader, buffer int) io.Reader {
	raw := bufio.NewReaderSize(r, buffer)
	return textReader{raw, transform.NewReader(raw, unicode.BOMOverride(transform.Nop))}
}

type textReader struct {
	raw  *bufio.Reader
	text io.Reader // of raw
}

// Read returns all that has arrived. A transform.Reader returns 4 KiB at most, which a caller would take for a pause
// in the input, and so for the end of a batch.
func (t textReader) Read(p []byte) (n int, err error) {
	for {
		var more int
		more, err = t.text.Read(p[n:])
		n += more
		if err != nil || n == len(p) || t.raw.Buffered() == 0 {
			return n, err
		}
	}
}

// A decoder passes text on with LF or CRLF line ends.
type decoder struct {
	r       io.Reader
	err     error // of r
	decided bool  // the kind of line end is known
	returns bool  // a CR ends a line
	afterCR bool
}

// Read implements io.Reader.
func (d *decoder) Read(p []byte) (int, error) {
	n := d.more(p)
	if !d.decided {
		n = d.findLineEnd(p, n)
	}
	if d.returns {
		n = d.replaceReturns(p[:n])
	}
	return n, d.err
}

func (d *decoder) more(p []byte) (n int) {
	if d.err == nil {
		n, d.err = d.r.Read(p)
	}
	return n
}

// findLineEnd lets the first line end decide whether CR alone ends lines. It may read more into p.
func (d *decoder) findLineEnd(p []byte, n int) int {
	i := bytes.IndexAny(p[:n], "\r\n")
	if i < 0 {
		return n
	}
	for ; i < len(p); i++ {
		for i == n && d.err == nil {
			n += d.more(p[n:])
		}
		if i == n || p[i] != '\r' {
			d.decided, d.returns = true, i == n || p[i] != '\n'
			break
		}
	}
	return n
}

// replaceReturns turns CR and CRLF into LF, and returns the new length.
func (d *decoder) replaceReturns(p []byte) (n int) {
	for _, c := range p {
		skip := d.afterCR && c == '\n'
		if d.afterCR = c == '\r'; d.afterCR {
			c = '\n'
		}
		if !skip {
			p[n] = c
			n++
		}
	}
	return n
}

// MarkSize is the number of bytes that IsZip and IsOldWorkbook need.
const MarkSize = 4

// ErrOldWorkbook is the error for input that IsOldWorkbook recognizes.
var ErrOldWorkbook = fmt.Errorf("%w: it is an .xls workbook, or one with a password; "+
	"save it as CSV, or as .xlsx without a password for ledgerctl import", ErrNotText)

var errZip = fmt.Errorf("%w: it is a workbook or a zip archive; "+
	"read it with ledgerctl import --preset csv, or save it as CSV", ErrNotText)

// IsZip reports whether input begins like a zip file, which an xlsx workbook is.
func IsZip(start []byte) bool { return bytes.HasPrefix(start, []byte("PK\x03\x04")) }

// IsOldWorkbook reports whether input begins like a compound file, which holds an xls workbook or an encrypted one.
func IsOldWorkbook(start []byte) bool { return bytes.HasPrefix(start, []byte("\xd0\xcf\x11\xe0")) }
