package columnar

import (
	"errors"
	"fmt"
	"math"
	"unsafe"
)

// ErrLimit means that a file exceeds one of the limits in docs/binary-formats.md.
var ErrLimit = errors.New("limit exceeded")

const (
	memoryMin     = 128 << 20 // for pages, dictionaries and batches together
	memoryPerByte = 64        // of the file on disk, if that allows more
	metadataMax   = 64 << 20  // a footer or an Arrow message header
	namesMax      = 8 << 20   // all column names together
	columnsMax    = 1 << 16   // including structs and the members of nested types
	depthMax      = 64
	valueMax      = 1 << 20
	rowsMin       = 1 << 22 // any file may have this many rows,
	rowsPerByte   = 1000    // and this many more for each of its bytes
	scaleMax      = 100     // of a decimal, in both directions
	decimalMax    = 64      // bytes
)

func overLimit(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrLimit}, args...)...)
}

var errDepth = overLimit("nesting deeper than %d levels", depthMax)

func checkRows(rows, fileBytes int64) error {
	if limit := rowsMin + rowsPerByte*fileBytes; rows < 0 || rows > limit {
		return overLimit("%d bytes declare %d rows; the limit for that size is %d", fileBytes, uint64(rows), limit)
	}
	return nil
}

func checkMetadata(size int64) error {
	if size > metadataMax {
		return overLimit("a footer or header of %d bytes; the limit is %d MiB", size, metadataMax>>20)
	}
	return nil
}

func checkValue(size int64) error {
	if size < 0 {
		return damaged("a value with a negative length")
	}
	if size > valueMax {
		return overLimit("a value of %d bytes; the limit is %d MiB", size, valueMax>>20)
	}
	return nil
}

// A schemaSize counts the nodes of a schema against the limits.
type schemaSize struct{ nodes, names int }

func (s *schemaSize) add(nameBytes, depth int) error {
	s.nodes++
	switch s.names += nameBytes; {
	case depth > depthMax:
		return errDepth
	case s.nodes > columnsMax:
		return overLimit("more than %d columns", columnsMax)
	case s.names > namesMax:
		return overLimit("column names of more than %d MiB", namesMax>>20)
	}
	return nil
}

// A budget counts the memory of one Reader.
type budget struct{ used, extended int64 }

// charge reserves count items of a size. A negative size releases them.
func (b *budget) charge(count, size int64) error {
	limit := min(max(memoryMin, b.extended), math.MaxInt)
	if count < 0 {
		return damaged("a negative size")
	}
	if size > 0 && count > (limit-b.used)/size {
		return overLimit("decompressed pages, dictionaries and batches need more memory than the limit of %d MiB; "+
			"write the file with smaller row groups or batches", limit>>20)
	}
	b.used += count * size
	return nil
}

// resize sets the length of a reusable slice. The content is undefined.
func resize[T any, N int | int64](mem *budget, s *[]T, n N) error {
	if n < 0 {
		return damaged("a negative size")
	}
	if more := int64(n) - int64(cap(*s)); more > 0 {
		if err := mem.charge(more, int64(unsafe.Sizeof(*new(T)))); err != nil {
			return err
		}
		*s = make([]T, n)
	}
	*s = (*s)[:n]
	return nil
}
