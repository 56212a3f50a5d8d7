// Package jsonio cuts JSON input into values and their members. It is apart from package textio, so that a program
// that reads only CSV links no JSON library.
package jsonio

import (
	"bufio"
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"io"
	"unsafe"

	"example.com/ledger/internal/text/textio"
)

// Documents cuts a reader into JSON values: one a line or, where the first line isn't
// one, whatever white space, line ends and the brackets of one large list are between
// them. After a bad line reading can go on with the next.
type Documents struct {
	lines *textio.Lines
	list  bool // a list on a line of its own is a value, not a list of values

	dec   *jsontext.Decoder // nil while values are lines
	count *lineCounter
	in    bool // dec is within the large list
	value []byte
}

// NewDocuments returns the values of lines. With lists those are values, too, and not
// what has the values in it.
func NewDocuments(lines *textio.Lines, lists bool) *Documents {
	lines.AllowDocuments()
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
	if d.dec == nil && d.lines.Bytes() == nil {
		first, err := d.lines.First()
		if err != nil {
			return nil, err
		}
		if line := d.lines.Peek(); first == '[' && !d.list || spread(line) {
			d.count = &lineCounter{r: d.lines.Rest(), line: 1 + d.lines.Number()}
			d.dec = jsontext.NewDecoder(d.count)
		}
	}
	if d.dec == nil {
		_, err := d.lines.Next()
		return d.lines.Bytes(), err
	}
	d.count.limit = d.dec.InputOffset() + textio.DocumentMax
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

// A lineCounter counts the lines that a decoder has read, and limits how much it may buffer.
type lineCounter struct {
	r           *bufio.Reader
	read, limit int64 // bytes
	line        int   // that of the next byte
}

func (c *lineCounter) Read(p []byte) (int, error) {
	if c.read >= c.limit {
		return 0, textio.ErrDocument
	}
	n, err := c.r.Read(p[:min(len(p), textio.LineMax)])
	c.line += bytes.Count(p[:n], []byte("\n"))
	c.read += int64(n)
	return n, err
}

func alias(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
