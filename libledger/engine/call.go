//go:build libledger

// Command engine is libledger-engine.so, which the loader opens. It converts between C and package abi, and has no
// rules of its own. libledger/Makefile builds it.
package main

/*
#cgo CFLAGS: -std=gnu23 -Wall -Wextra -Wno-unused-parameter
#cgo LDFLAGS: -Wl,--wrap=pthread_create -Wl,--wrap=sigaction -Wl,-z,now
#include "../loader/calls.h"

#define DECLARE(name, parameters, arguments) int64_t ledger_go_##name parameters;
LEDGER_CALLS(DECLARE)
*/
import "C"

import (
	"fmt"
	"strings"
	"unsafe"

	"example.com/ledger/libledger/internal/abi"
)

func main() {}

// A call has the first error in the arguments of one call from C.
type call struct {
	out *C.ledger_error
	err error
}

// run returns the result of f for C. It calls f only if all arguments were accepted.
func run[T ~int | ~int64 | ~uint64](c *call, f func() (T, error)) (result C.int64_t) {
	defer c.catch(&result)
	if c.err != nil {
		return c.fail(c.err)
	}
	value, err := f()
	if err != nil {
		return c.fail(err)
	}
	return C.int64_t(value)
}

// catch is deferred, and turns a panic into the call's result.
func (c *call) catch(result *C.int64_t) {
	if p := recover(); p != nil {
		*result = c.fail(abi.Recovered(p))
	}
}

// do is run for a function without a result.
func do(c *call, f func() error) C.int64_t { return run(c, func() (int, error) { return 0, f() }) }

// returnText is run for a function whose result goes to a buffer.
func returnText(c *call, text *C.char, size C.size_t, f func() (string, error)) C.int64_t {
	buffer := c.buffer(text, size)
	return run(c, func() (int, error) {
		result, err := f()
		if err != nil {
			return 0, err
		}
		return abi.PutText(buffer, result)
	})
}

func (c *call) fail(err error) C.int64_t {
	f := abi.Describe(err)
	if c.out == nil {
		return C.int64_t(f.Code)
	}
	c.out.code, c.out.fate = C.int32_t(f.Code), C.int32_t(f.Fate)
	c.out.a, c.out.b = C.uint64_t(f.A), C.uint64_t(f.B)
	message := unsafe.Slice((*byte)(unsafe.Pointer(&c.out.message)), len(c.out.message))
	if len(f.Message) >= len(message) {
		f.Message = f.Message[:len(message)-len("...")-1] + "..."
	}
	message[copy(message, strings.ToValidUTF8(f.Message, "?"))] = 0
	return C.int64_t(f.Code)
}

func (c *call) refuse(format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf("%w: %s", abi.ErrArgument, fmt.Sprintf(format, args...))
	}
}

// need refuses a null pointer.
func (c *call) need(name string, pointer unsafe.Pointer) bool {
	if pointer == nil {
		c.refuse("%s is NULL", name)
	}
	return pointer != nil
}

func (c *call) text(name string, text *C.char) string {
	c.need(name, unsafe.Pointer(text))
	return C.GoString(text)
}

func list(items C.in_list) (texts []string) {
	for p := (**C.char)(items); p != nil && *p != nil; {
		texts = append(texts, C.GoString(*p))
		p = (**C.char)(unsafe.Add(unsafe.Pointer(p), unsafe.Sizeof(*p)))
	}
	return texts
}

// bytesMax bounds what one call reads or writes. A count above it is most likely a negative number.
const bytesMax = 1 << 30

// array returns the host's memory. Without elements, the pointer may be null.
func array[T any](c *call, name string, first *T, count C.size_t) []T {
	if count > bytesMax {
		c.refuse("the size of %s is %d", name, uint64(count))
		return nil
	}
	if count == 0 || !c.need(name, unsafe.Pointer(first)) {
		return nil
	}
	return unsafe.Slice(first, count)
}

func (c *call) buffer(text *C.char, size C.size_t) []byte {
	return array(c, "text", (*byte)(unsafe.Pointer(text)), size)
}

func (c *call) rows(first unsafe.Pointer, width, count C.size_t) abi.Rows {
	if width > bytesMax || count > bytesMax || width*count > bytesMax {
		c.refuse("%d rows of %d bytes are more than 1 GiB", uint64(count), uint64(width))
		return abi.Rows{}
	}
	if first == nil && width*count > 0 {
		c.refuse("rows is NULL")
		return abi.Rows{}
	}
	return abi.Rows{Bytes: unsafe.Slice((*byte)(first), width*count), Width: uint64(width)}
}

// Each line fails to compile unless the two types have the same size.
const (
	_ = unsafe.Sizeof(abi.Range{}) - C.sizeof_ledger_range
	_ = C.sizeof_ledger_range - unsafe.Sizeof(abi.Range{})
)

func (c *call) ranges(first *C.ledger_range, capacity C.size_t) []abi.Range {
	ranges := array(c, "ranges", (*abi.Range)(unsafe.Pointer(first)), capacity)
	clear(ranges)
	return ranges
}

func (c *call) layout(given *C.ledger_layout) (l abi.Layout) {
	if !c.need("layout", unsafe.Pointer(given)) {
		return l
	}
	if given.count > C.size_t(abi.FieldsMax) {
		c.refuse("the layout has %d fields, and the limit is %d with seq and ts", uint64(given.count), abi.FieldsMax)
		return l
	}
	l.Unit, l.Size = c.text("the layout's unit", given.unit), uint64(given.size)
	for _, f := range array(c, "the layout's fields", given.fields, given.count) {
		l.Fields = append(l.Fields, abi.Field{
			Name: c.text("a field's name", f.name), Kind: c.text("a field's kind", f.kind),
			Offset: uint32(f.offset), Size: uint32(f.size), Type: uint32(f._type),
		})
	}
	return l
}
