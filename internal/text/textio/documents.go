package textio

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/go-json-experiment/json/jsontext"
)

// DocumentMax is the size of the largest JSON value, in bytes. The list around all values does not count.
const DocumentMax = 64 << 20

// ErrDocument means that a JSON value is larger than DocumentMax.
var ErrDocument = fmt.Errorf("a JSON value is larger than %d MiB, the limit: "+
	"write one row a line, or a list of rows", DocumentMax>>20)

// Documents cuts a reader into JSON values: one a line or, where the first line isn't
// one, whatever white space, line ends and the brackets of one large list are between
// them. After a bad line reading can go on with the next.
type Documents struct {
	lines *Lines
	list  bool // a list on a line of its own is a value, not a list of values

	dec   *jsontext.Decoder // nil while values are lines
	count *lineCounter
	in    bool // dec is within the large list
	value []byte
}

// NewDocuments returns the values of lines. With lists those are values, too, and not
// what has the values in it.
func NewDocuments(lines *Lines, lists bool) *Documents {
	lines.documents = true
	return &Documents{lines: lines, list: lists}
}

// Number returns the line on which the value that Next returned last ends.
func (d *Documents) Number() int {
	if d.dec == nil {
		return d.lines.Number()
	}
	return d.count.line - bytes.Count(d.dec.UnreadBuffer(), []byte("\n"))
}

// Text returns the value that Next returned last.
func (d *Documents) Text() string {
	if d.dec == nil {
		return d.lines.Text()
	}
	return alias(d.value)
}

// Next returns the next value, valid until the call after.
func (d *Documents) Next() ([]byte, error) {
	if d.dec == nil && d.lines.line == nil {
		first, err := d.lines.First()
		if err != nil {
			return nil, err
		}
		if line := d.lines.peek(); first == '[' && !d.list || spread(line) {
			d.count = &lineCounter{r: d.lines.r, line: 1 + d.lines.n}
			d.dec = jsontext.NewDecoder(d.count)
		}
	}
	if d.dec == nil {
		_, err := d.lines.Next()
		return d.lines.line, err
	}
	d.count.limit = d.dec.InputOffset() + DocumentMax
	for kind := d.dec.PeekKind(); !d.in && kind == '[' && !d.list || d.in &&
		kind == ']'; kind = d.dec.PeekKind() {
		if _, err := d.dec.ReadToken(); err != nil {
			return nil, plainError(err)
		}
		d.in = !d.in
	}
	v, err := d.dec.ReadValue()
	if d.value = v; err == io.EOF && !d.in {
		return nil, io.EOF
	}
	return v, plainError(err)
}

// Ready reports whether Next can return a value without waiting for the reader, or for
// no more than the rest of one that has begun.
func (d *Documents) Ready() bool {
	if d.dec == nil {
		return d.lines.Ready()
	}
	return len(bytes.TrimLeft(d.dec.UnreadBuffer(), " \t\r\n,]")) > 0
}

// spread reports whether a value goes on after its first line: that ends within it, and
// where people and programs end lines. One that was cut ends elsewhere.
func spread(line []byte) bool {
	line = bytes.TrimRight(line, " \t\r")
	if len(line) == 0 || bytes.IndexByte([]byte("{[,"), line[len(line)-1]) < 0 {
		return false
	}
	return errors.Is(jsontext.NewDecoder(bytes.NewReader(line)).SkipValue(), io.ErrUnexpectedEOF)
}

// peek returns the line that Next would return, without consuming it: all that fits
// the buffer.
func (l *Lines) peek() []byte {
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

// A lineCounter counts the lines that a decoder has read, and limits how much it may buffer.
type lineCounter struct {
	r           *bufio.Reader
	read, limit int64 // bytes
	line        int   // that of the next byte
}

func (c *lineCounter) Read(p []byte) (int, error) {
	if c.read >= c.limit {
		return 0, ErrDocument
	}
	n, err := c.r.Read(p[:min(len(p), LineMax)])
	c.line += bytes.Count(p[:n], []byte("\n"))
	c.read += int64(n)
	return n, err
}
