package textio

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"unicode/utf16"
	"unicode/utf8"
)

// A decoder passes text on as UTF-8 without a byte order mark, with LF or CRLF line ends. Bytes that are not
// valid UTF-8 stay as they are: only the cells that are used have to be valid.
type decoder struct {
	r       io.Reader
	err     error // of r
	started bool  // the encoding is known
	decided bool  // the kind of line end is known
	returns bool  // a CR ends a line
	afterCR bool
}

// Read implements io.Reader. The first call needs room for at least four bytes.
func (d *decoder) Read(p []byte) (n int, err error) {
	if !d.started {
		n = d.start(p)
	}
	if n == 0 {
		n = d.more(p)
	}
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

// start detects the encoding, and returns how many bytes of text it has left in p.
func (d *decoder) start(p []byte) (n int) {
	d.started = true
	for n < min(4, len(p)) && d.err == nil {
		n += d.more(p[n:])
	}
	if rest, ok := bytes.CutPrefix(p[:n], []byte(byteOrderMark)); ok {
		return copy(p, rest)
	}
	order, mark := detectUTF16(p[:n])
	if order != nil {
		d.r, d.err = &utf16Reader{r: d.r, err: d.err, order: order, in: slices.Clone(p[mark:n])}, nil
		return 0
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

const byteOrderMark = "\ufeff"

// detectUTF16 returns the byte order of UTF-16 text and the length of its mark, or nil for other input.
// Without a mark, the zero bytes of ASCII characters show the order.
func detectUTF16(b []byte) (order binary.ByteOrder, mark int) {
	b = b[:min(len(b), 1024)&^1]
	most := len(b) / 8 // a quarter of the characters
	for _, o := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if len(b) >= 2 && o.Uint16(b) == 0xfeff {
			return o, 2
		}
		ascii, control := 0, false
		for unit := range slices.Chunk(b, 2) {
			u := o.Uint16(unit)
			if u < utf8.RuneSelf {
				ascii++
			}
			control = control || u < ' ' && u != '\t' && u != '\n' && u != '\r'
		}
		if ascii > max(most, 1) && !control {
			order, most = o, ascii
		}
	}
	return order, 0
}

// A utf16Reader converts UTF-16 to UTF-8. A broken character becomes an invalid byte rather than U+FFFD,
// so that a cell that has one is refused and not changed.
type utf16Reader struct {
	r     io.Reader
	err   error
	order binary.ByteOrder
	in    []byte // not converted yet
	out   bytes.Buffer
}

// Read implements io.Reader.
func (u *utf16Reader) Read(p []byte) (int, error) {
	for u.convert(); u.out.Len() == 0; u.convert() {
		if u.err != nil {
			return 0, u.err
		}
		u.in = slices.Grow(u.in, LineMax/2)
		var n int
		n, u.err = u.r.Read(u.in[len(u.in):cap(u.in)])
		u.in = u.in[:len(u.in)+n]
	}
	return u.out.Read(p)
}

func (u *utf16Reader) convert() {
	const invalid = 0xff
	in := u.in
	for len(in) >= 2 {
		r, size := rune(u.order.Uint16(in)), 2
		if utf16.IsSurrogate(r) {
			if len(in) < 4 {
				break
			}
			if r, size = utf16.DecodeRune(r, rune(u.order.Uint16(in[2:]))), 4; r == utf8.RuneError {
				u.out.WriteByte(invalid)
				in = in[2:]
				continue
			}
		}
		u.out.WriteRune(r)
		in = in[size:]
	}
	if len(in) > 0 && u.err == io.EOF {
		u.out.WriteByte(invalid)
		in = nil
	}
	u.in = append(u.in[:0], in...)
}

// FromUTF16 returns a reader that converts r to UTF-8 if it is UTF-16, and otherwise changes nothing. It is for input
// whose line ends must stay as they are.
func FromUTF16(r io.Reader) io.Reader { return &maybeUTF16{source: r} }

type maybeUTF16 struct {
	source  io.Reader
	decoded io.Reader // nil before the first Read
}

func (m *maybeUTF16) Read(p []byte) (int, error) {
	if m.decoded != nil {
		return m.decoded.Read(p)
	}
	buffered := bufio.NewReaderSize(m.source, 16)
	m.decoded = buffered
	head, _ := buffered.Peek(4) // Read returns the error
	if order, mark := detectUTF16(head); order != nil {
		_, _ = buffered.Discard(mark) // it is buffered
		m.decoded = &utf16Reader{r: buffered, order: order}
	}
	return m.decoded.Read(p)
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
