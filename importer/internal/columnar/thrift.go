package columnar

import "encoding/binary"

// Types of Thrift's compact protocol.
const (
	thriftTrue = iota + 1
	thriftFalse
	thriftByte
	thriftI16
	thriftI32
	thriftI64
	thriftDouble
	thriftBinary
	thriftList
	thriftSet
	thriftMap
	thriftStruct
	thriftUUID
)

// A cursor takes values from the front of a buffer. After the first error all values are zero.
type cursor struct {
	data []byte
	err  error
}

func (c *cursor) fail(err error) {
	if c.data = nil; c.err == nil {
		c.err = err
	}
}

func (c *cursor) take(n uint64) []byte {
	if n > uint64(len(c.data)) {
		c.fail(errTruncated)
		return nil
	}
	b := c.data[:n]
	c.data = c.data[n:]
	return b
}

// fixed reads a little-endian integer of up to eight bytes.
func (c *cursor) fixed(size int) (v uint64) {
	for i, b := range c.take(uint64(size)) {
		v |= uint64(b) << (8 * i)
	}
	return v
}

func (c *cursor) uvarint() uint64 {
	v, n := binary.Uvarint(c.data)
	if n <= 0 {
		c.fail(errTruncated)
		return 0
	}
	c.data = c.data[n:]
	return v
}

func (c *cursor) varint() int64 {
	v := c.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// A thrift reads Thrift's compact protocol without allocating.
type thrift struct {
	cursor
	kind  uint64 // of the next value
	depth int
}

func newThrift(data []byte) *thrift { return &thrift{cursor: cursor{data: data}, kind: thriftStruct} }

func (t *thrift) expect(low, high uint64) bool {
	if t.kind < low || t.kind > high {
		t.fail(damaged("a metadata field has the wrong type"))
	}
	return t.err == nil
}

func (t *thrift) boolean() bool { return t.expect(thriftTrue, thriftFalse) && t.kind == thriftTrue }

func (t *thrift) integer() int64 {
	if t.expect(thriftByte, thriftI64); t.kind == thriftByte {
		return int64(int8(t.fixed(1)))
	}
	return t.varint()
}

func (t *thrift) binary() []byte {
	t.expect(thriftBinary, thriftBinary)
	return t.take(t.uvarint())
}

func (t *thrift) enter() {
	if t.depth++; t.depth > depthMax {
		t.fail(errDepth)
	}
}

// fields yields the ids of a struct's fields, and skips those that the loop does not read.
func (t *thrift) fields(yield func(id int64) bool) {
	t.expect(thriftStruct, thriftStruct)
	t.enter()
	for id := int64(0); ; {
		head := t.fixed(1)
		if head == 0 {
			break
		}
		if id += int64(head >> 4); head>>4 == 0 {
			id = t.varint()
		}
		t.kind = head & 15
		left := len(t.data)
		if !yield(id) {
			break
		}
		if len(t.data) == left {
			t.skip()
		}
	}
	t.depth--
}

// elements yields once for each element of a list. The loop must read or skip it.
func (t *thrift) elements(yield func() bool) {
	t.expect(thriftList, thriftSet)
	t.enter()
	head := t.fixed(1)
	count := head >> 4
	if count == 15 {
		count = t.uvarint()
	}
	for ; count > 0 && t.err == nil; count-- {
		if t.kind = max(head&15, thriftByte); !yield() { // a boolean takes a byte here
			break
		}
	}
	t.depth--
}

func (t *thrift) skip() {
	switch t.kind {
	case thriftTrue, thriftFalse:
	case thriftByte, thriftI16, thriftI32, thriftI64:
		t.integer()
	case thriftDouble:
		t.take(8)
	case thriftUUID:
		t.take(16)
	case thriftBinary:
		t.binary()
	case thriftList, thriftSet:
		for range t.elements {
			t.skip()
		}
	case thriftStruct:
		for range t.fields {
		}
	default: // Parquet has no maps
		t.fail(damaged("a metadata field of type %d", t.kind))
	}
}
