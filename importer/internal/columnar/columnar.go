// Package columnar reads the flat columns of Parquet, Arrow IPC and segment files in typed batches.
//
// Only selected columns are decompressed, and every size that a file declares is checked before memory
// is allocated for it. parquet-go decodes the pages of Parquet. The reader of arrow-go loads all columns, so
// this package decodes Arrow itself. docs/binary-formats.md lists the types and the limits.
package columnar

import (
	"errors"
	"fmt"
	"io"
	"unsafe"
)

// BatchRows is the largest number of rows in a batch.
const BatchRows = 1 << 12

// ErrDamaged means that a file contradicts its format, or uses a feature that is not supported.
var ErrDamaged = errors.New("the file is corrupt or has an unsupported format")

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrDamaged}, args...)...)
}

// A Type is the meaning of a column's values, independent of the format.
type Type uint8

// The types.
const (
	Unsupported Type = iota // cannot be selected
	Null
	Bool
	Int // also durations
	Decimal
	Float
	Timestamp
	Date
	Time // of day
	String
	UUID
)

// Int96Bits is the Bits of a Timestamp of Parquet's type INT96, whose values are not in Vector.Ints.
const Int96Bits = 96

// A Column describes one column. A member of a struct has the name "struct.member".
type Column struct {
	Name      string
	Type      Type
	TypeName  string // of an Unsupported column, such as "list"
	Nested    bool   // a member of a struct
	Bits      int    // of an Int or a Float
	Unsigned  bool   // of an Int, or of a segment's Decimal
	Scale     int    // of a Decimal; may be negative
	Precision int    // of a Decimal
	PerSecond int64  // of a Timestamp or a Time; of a Date that counts milliseconds
	Zoned     bool   // a Timestamp counts from 1970 in UTC, and is not a local time

	wide         bool // the values are in Vector.bytes
	littleEndian bool // of a wide Decimal
}

func unsupported(name string) Column { return Column{TypeName: name} }

// A Vector holds one column of a batch. The methods of its Column interpret the values.
type Vector struct {
	Ints  []int64 // the values, or the bits of floats, unless the column is wide
	bytes []string
	nulls []bool // empty if no value is null
}

// IsNull reports whether a row has no value.
func (v *Vector) IsNull(row int) bool { return len(v.nulls) > 0 && v.nulls[row] }

// resize makes room for n values, none of them null.
func (v *Vector) resize(mem *budget, wide bool, n int) error {
	if v.nulls = v.nulls[:0]; wide {
		return resize(mem, &v.bytes, n)
	}
	return resize(mem, &v.Ints, n)
}

// gather sets the first rows that are not null to the entries of a dictionary.
func (v *Vector) gather(dictionary *Vector, wide bool, indexes []int64) error {
	if wide {
		return gather(v.bytes, dictionary.bytes, indexes, v.nulls)
	}
	return gather(v.Ints, dictionary.Ints, indexes, v.nulls)
}

func gather[T any](dst, entries []T, indexes []int64, nulls []bool) error {
	for i, index := range indexes {
		switch {
		case len(nulls) > 0 && nulls[i]:
		case uint64(index) >= uint64(len(entries)):
			return damaged("index %d in a dictionary of %d entries", index, len(entries))
		default:
			dst[i] = entries[index]
		}
	}
	return nil
}

// view returns b as a string without copying it.
func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// A source decodes one format.
type source interface {
	// choose is called once, before next.
	choose(columns []int, into []*Vector)
	// next fills the vectors, and returns the number of rows or io.EOF.
	next() (int, error)
	close() error
}

// A Reader reads one file from its first row to its last. It is not safe for concurrent use.
type Reader struct {
	Columns []Column
	// Schema is the value of the metadata key "ledger.schema", or "".
	Schema string
	// Meanings is that of the key "ledger.meanings", or "".
	Meanings string

	source source
	mem    budget
	err    error
}

const (
	schemaKey   = "ledger.schema"
	meaningsKey = "ledger.meanings"
)

// Select chooses distinct columns by their indexes, and returns the vectors that Next fills. Call it
// once, before Next. A file whose size on disk is storedBytes may use memory in proportion; 0 means
// that the size is unknown.
func (r *Reader) Select(columns []int, storedBytes int64) ([]*Vector, error) {
	vectors := make([]*Vector, len(columns))
	for i, index := range columns {
		if c := &r.Columns[index]; c.Type == Unsupported {
			return nil, fmt.Errorf("the column %q has the type %s, which cannot be imported", c.Name, c.TypeName)
		}
		vectors[i] = new(Vector)
	}
	r.mem.extended = storedBytes * memoryPerByte
	r.source.choose(columns, vectors)
	return vectors, nil
}

// Next decodes the next batch, which is valid until the next call, and returns its number of rows.
// Errors: io.EOF after the last batch, ErrDamaged, ErrLimit, and those of the input.
func (r *Reader) Next() (rows int, err error) {
	for rows == 0 && r.err == nil {
		r.err = guarded(func() (err error) {
			rows, err = r.source.next()
			return err
		})
	}
	if r.err != nil {
		return 0, r.err
	}
	return rows, nil
}

// Close releases temporary files. It does not close the input.
func (r *Reader) Close() error { return r.source.close() }

// guarded turns a panic, such as that of a decompressor, into an error.
func guarded(f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = damaged("%v", p)
		}
	}()
	return f()
}

// readAt fills b, and treats the end of the input as damage.
func readAt(r io.ReaderAt, b []byte, offset int64) error {
	if offset < 0 {
		return errTruncated
	}
	n, err := r.ReadAt(b, offset)
	if n == len(b) {
		return nil
	}
	return truncated(err)
}

var errTruncated = damaged("data ends too early")

func truncated(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errTruncated
	}
	return err
}

func inColumn(name string, err error) error { return fmt.Errorf("column %.80q: %w", name, err) }
