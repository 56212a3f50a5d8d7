package columnar

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"math"
	"slices"
)

// Members of the union MessageHeader in Arrow's Message.fbs.
const (
	messageSchema = iota + 1
	messageDictionary
	messageBatch
)

const (
	continuation = math.MaxUint32 // precedes the length of a message
	blockSize    = 24             // of an entry in a file's footer
	bodyInMemory = 16 << 20       // a larger message of a stream is kept in a temporary file
)

// A message is the header and the body of an IPC message.
type message struct {
	flatTable
	body   *io.SectionReader
	shared *decompressor
}

// An arrowSource reads the record batches of an IPC file or stream.
type arrowSource struct {
	mem      *budget
	messages func() (message, error)
	size     int64 // of the file, or of the stream so far
	header   []byte
	body     []byte
	spill    *TempFile
	shared   decompressor // of small buffers

	fields  []*arrowField // one for each node of a batch
	columns []*arrowField
	readers []*columnReader
	rows    int64 // left in the current batch
	total   int64
}

// OpenArrowFile reads the footer of an Arrow IPC file. Errors: ErrDamaged, ErrLimit, and those of the file.
func OpenArrowFile(file io.ReaderAt, size int64) (*Reader, error) {
	r := &Reader{}
	a := &arrowSource{mem: &r.mem, size: size}
	r.source = a
	data, err := readFooter(file, size, a.mem)
	if err != nil {
		return nil, err
	}
	footer := (&flatbuffer{data: data}).follow(0)
	blocks, unread := [][]byte{footer.structs(2, blockSize), footer.structs(3, blockSize)}, size
	a.messages = func() (message, error) {
		if blocks = slices.DeleteFunc(blocks, func(b []byte) bool { return len(b) == 0 }); len(blocks) == 0 {
			return message{}, io.EOF
		}
		at, header := int64(le.Uint64(blocks[0])), int64(le.Uint32(blocks[0][8:]))
		blocks[0] = blocks[0][blockSize:]
		if at < 0 || at > size {
			return message{}, errTruncated
		}
		t, length, err := a.readHeader(io.NewSectionReader(file, at, header))
		if err != nil {
			return message{}, truncated(err)
		}
		if length > min(size-at, unread)-header {
			return message{}, damaged("a batch is outside the file, or overlaps another")
		}
		unread -= header + length
		return message{t, io.NewSectionReader(file, at+header, length), &a.shared}, nil
	}
	// Old writers left the version of the footer at its default.
	if err := a.readSchema(r, footer.table(1), cmp.Or(footer.number(0, 2, 0), arrowV4)); err != nil {
		return nil, err
	}
	return r, nil
}

// OpenArrowStream reads the schema of an Arrow IPC stream. The Reader reads no further ahead than the
// current batch. Errors: ErrDamaged, ErrLimit, and those of in.
func OpenArrowStream(in io.Reader) (*Reader, error) {
	r := &Reader{}
	a := &arrowSource{mem: &r.mem}
	r.source = a
	a.messages = func() (message, error) {
		t, length, err := a.readHeader(in)
		if err == io.EOF {
			err = endOfStream(in)
		}
		if err != nil {
			return message{}, err
		}
		body, err := a.readBody(in, length)
		a.size += int64(len(a.header)) + length
		return message{t, io.NewSectionReader(body, 0, length), &a.shared}, truncated(err)
	}
	m, err := a.messages()
	if err == nil && m.number(1, 1, 0) != messageSchema {
		err = damaged("the Arrow stream does not begin with a schema")
	}
	if err == nil {
		err = a.readSchema(r, m.table(2), m.number(0, 2, 0))
	}
	if err != nil {
		return nil, errors.Join(truncated(err), a.close())
	}
	return r, nil
}

// endOfStream returns io.EOF, unless a second stream follows, whose rows would be lost.
func endOfStream(in io.Reader) error {
	var word [4]byte
	if _, err := io.ReadFull(in, word[:]); err == nil && le.Uint32(word[:]) == continuation {
		return damaged("a second Arrow stream follows the first; import each as a file of its own")
	}
	return io.EOF
}

// readHeader returns the next Message table and the length of its body, or io.EOF.
func (a *arrowSource) readHeader(in io.Reader) (t flatTable, body int64, err error) {
	var word [4]byte
	if _, err = io.ReadFull(in, word[:]); err == io.EOF {
		return t, 0, err
	}
	if err == nil && le.Uint32(word[:]) == continuation {
		_, err = io.ReadFull(in, word[:])
	}
	if err != nil {
		return t, 0, truncated(err)
	}
	length := int64(le.Uint32(word[:]))
	if length == 0 {
		return t, 0, io.EOF
	}
	if err = checkMetadata(length); err == nil {
		err = resize(a.mem, &a.header, length)
	}
	if err == nil {
		_, err = io.ReadFull(in, a.header)
	}
	if err != nil {
		return t, 0, truncated(err)
	}
	t = (&flatbuffer{data: a.header}).follow(0)
	if body = t.number(3, 8, 0); body < 0 {
		return t, 0, errMetadata
	}
	return t, body, t.err
}

func (a *arrowSource) readBody(in io.Reader, length int64) (_ io.ReaderAt, err error) {
	if length <= bodyInMemory {
		if err = resize(a.mem, &a.body, length); err == nil {
			_, err = io.ReadFull(in, a.body)
		}
		return bytes.NewReader(a.body), err
	}
	if a.spill == nil {
		if a.spill, err = NewTempFile(); err != nil {
			return nil, err
		}
	}
	_, err = io.CopyN(io.NewOffsetWriter(a.spill, 0), in, length)
	return a.spill, err
}

func (a *arrowSource) choose(columns []int, into []*Vector) {
	for i, index := range columns {
		a.readers = append(a.readers, newColumnReader(a.columns[index], a.mem, into[i]))
	}
}

func (a *arrowSource) next() (int, error) {
	if a.rows == 0 {
		return 0, a.nextMessage()
	}
	n := int(min(a.rows, BatchRows))
	for _, c := range a.readers {
		if err := c.readColumn(n); err != nil {
			return 0, inColumn(c.field.Name, err)
		}
	}
	a.rows -= int64(n)
	return n, nil
}

func (a *arrowSource) nextMessage() error {
	m, err := a.messages()
	if err != nil {
		return err
	}
	header := m.table(2)
	switch m.number(1, 1, 0) {
	case messageDictionary:
		for _, c := range a.readers {
			if err := c.updateDictionary(header, m); err != nil {
				return inColumn(c.field.Name, err)
			}
		}
		return m.err
	case messageBatch:
		b, err := newBatch(header, m, a.fields)
		if err != nil {
			return err
		}
		a.total += b.rows
		if err := cmp.Or(checkRows(b.rows, a.size), checkRows(a.total, a.size)); err != nil {
			return err
		}
		for _, c := range a.readers {
			if err := c.openColumn(b); err != nil {
				return inColumn(c.field.Name, err)
			}
		}
		a.rows = b.rows
		return nil
	}
	return damaged("an Arrow message that is neither a record batch nor a dictionary")
}

func (a *arrowSource) close() error {
	if spill := a.spill; spill != nil {
		a.spill = nil
		return spill.Close()
	}
	return nil
}

func readFooter(file io.ReaderAt, size int64, mem *budget) (footer []byte, _ error) {
	const magic = "ARROW1"
	length, err := footerSize(file, size, magic)
	if err != nil {
		return nil, err
	}
	if err := resize(mem, &footer, length); err != nil {
		return nil, err
	}
	return footer, readAt(file, footer, size-int64(4+len(magic))-length)
}
