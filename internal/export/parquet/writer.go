package parquet

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// MetadataKey is the key of a file's metadata whose value is the stream's schema, as its
// String writes it: kinds and scales are found there where Raw left them out of the types.
const MetadataKey = "ledger.schema"

const (
	groupRecords = 1 << 19 // records of a row group
	pageRecords  = 1 << 16 // records of a page
	blockRecords = 4096    // records that are converted at a time

	// integerEntriesMax is the largest dictionary that is tried for a column of integers.
	integerEntriesMax = 1 << 15
)

// Options choose what is written, and its types. The zero value writes all columns.
type Options struct {
	// Columns are the columns, in this order; none means seq, ts and all fields.
	Columns []string
	// Raw leaves ts and fields with a scale the integers that they are stored as.
	Raw bool
	// Texts are what the numbers of a field stand for: number n is entry n−1. The field's
	// column is strings then; a number that has no text is its digits. Raw, and fields
	// with a scale, have none.
	Texts map[string][]string
	// MarkCodes writes a number other than 0 that has no text as "(code 7)", so that it differs from
	// a text of digits.
	MarkCodes bool
	// Nulls are the values that stand for none, by field, as they are stored. They are
	// null in the file. ts and seq have none.
	Nulls map[string]int64
	// Meanings, unless nil, go into the file's metadata as "ledger.meanings". They have the fields' names in the file.
	Meanings *schema.Meanings
	// Iceberg chooses types that tables of Apache Iceberg have: see the package's comment.
	// It goes before Raw.
	Iceberg bool
	// AllNanos, with Iceberg, also writes the nanoseconds of a time whose "_ns" name belongs to a field.
	// These columns come last, named by NanosName.
	AllNanos bool
	// Portable writes a file that Spark can read and that loses nothing. It implies Iceberg and
	// AllNanos, and a time that does not fit is ErrTimeRange.
	Portable bool
	// Workers is how many goroutines convert and compress columns; 0 means 1. The file does not depend on it.
	Workers int
}

// A Writer writes one file. One goroutine at a time may use it.
type Writer struct {
	columns []column
	file    *container
	group   int // records of the row group at hand
	workers []worker
	closed  bool
	err     error
}

// A worker is the memory of one goroutine. All that decides a column's bytes is in the column.
type worker struct {
	reader  columns.Reader
	encoder encoder
}

// NewWriter returns a Writer of records of schema s. Nothing is written before the first
// Write or Close. A column that isn't there, or is named twice, is segment.ErrField.
func NewWriter(w io.Writer, s *schema.Schema, o Options) (*Writer, error) {
	chosen, err := columns.Choose(s, o.Columns)
	if err != nil {
		return nil, err
	}
	if o.Portable {
		o.Iceberg, o.AllNanos = true, true
	}
	f := &Writer{}
	for _, c := range chosen {
		if o.Iceberg {
			f.columns = append(f.columns, icebergColumns(c, s, o)...)
		} else {
			f.columns = append(f.columns, newColumn(c, s.Unit(), o))
		}
	}
	if o.Iceberg && o.AllNanos {
		f.columns = append(f.columns, displacedNanos(chosen, s, o)...)
	}
	for i := range f.columns {
		c := &f.columns[i]
		if c.kind = c.node.Type().Kind(); o.Iceberg {
			c.node = parquet.FieldID(c.node, i+1)
		}
	}
	if f.file, err = newContainer(w, s, f.columns, o.Meanings); err != nil {
		return nil, err
	}
	f.workers = make([]worker, max(1, min(o.Workers, len(f.columns))))
	for i := 0; i < len(f.workers) && err == nil; i++ {
		f.workers[i].encoder.zstd, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithZeroFrames(true),
			zstd.WithEncoderCRC(false), zstd.WithWindowSize(1<<20))
	}
	return f, err
}

// Write writes the records of g, which must have the writer's schema, at the positions in
// at, each below g.Len; all of them if at is nil. Both may be used again afterwards.
// Columns are checked when they are first read: damage is a *segment.CorruptError, an
// unreadable file disk.ErrFault. After an error the file can't be finished.
func (w *Writer) Write(g segment.Segment, at []uint32) error {
	if w.err == nil && w.closed {
		return fmt.Errorf("parquet: write: %w", fs.ErrClosed)
	}
	if w.err == nil {
		w.err = disk.Guard(func() error { return w.write(g, at) })
	}
	return w.err
}

func (w *Writer) write(g segment.Segment, at []uint32) error {
	n := g.Len()
	if at != nil {
		n = len(at)
	}
	for from := 0; from < n; {
		to := from + min(n-from, groupRecords-w.group)
		if err := w.read(g, at, from, to); err != nil {
			return err
		}
		if w.group += to - from; w.group == groupRecords {
			if err := w.flush(); err != nil {
				return err
			}
		}
		from = to
	}
	return nil
}

// read adds the selected records [from, to) to the row group. Its error is that of the first block and column.
func (w *Writer) read(g segment.Segment, at []uint32, from, to int) error {
	if len(w.workers) == 1 || to-from <= blockRecords {
		_, err := w.workers[0].read(w.columns, g, at, from, to)
		return err
	}
	reached, errs := make([]int, len(w.columns)), make([]error, len(w.columns))
	_ = parallel.Each(context.Background(), len(w.workers), len(w.columns), func(own parallel.Worker, i int) error {
		errs[i] = disk.Guard(func() (err error) {
			reached[i], err = w.workers[own.Index].read(w.columns[i:i+1], g, at, from, to)
			return err
		})
		return nil
	})
	return errs[slices.Index(reached, slices.Min(reached))]
}

// read is Writer.read for some columns. It also returns the start of the block that has failed, or else to.
func (w *worker) read(list []column, g segment.Segment, at []uint32, from, to int) (int, error) {
	for ; from < to; from += blockRecords {
		end := min(to, from+blockRecords)
		if at == nil {
			w.reader.SelectRange(g, from, end)
		} else {
			w.reader.Select(g, at[from:end])
		}
		for i := range list {
			if err := list[i].read(&w.reader, end-from); err != nil {
				return from, err
			}
		}
	}
	return to, nil
}

// flush writes the current row group.
func (w *Writer) flush() error {
	type outcome struct {
		chunk chunk
		err   error
	}
	rows := w.group
	w.group = 0
	w.file.beginGroup(rows)
	encode := func(worker, i int) outcome {
		c := &w.columns[i]
		encoded, err := w.workers[worker].encoder.encode(c, rows)
		if err != nil {
			return outcome{err: fmt.Errorf("parquet: column %s: %w", c.Field.Name, err)}
		}
		c.values, c.present = c.values[:0], c.present[:0]
		if c.ids != nil {
			c.ids.Reset()
		}
		o := outcome{chunk: *encoded}
		if len(w.workers) > 1 { // the encoder goes on before the chunk is written
			o.chunk.data = slices.Clone(o.chunk.data)
		}
		return o
	}
	return parallel.Ordered(context.Background(), len(w.workers), len(w.columns), encode, func(o outcome) error {
		if o.err != nil {
			return o.err
		}
		return w.file.add(&o.chunk)
	})
}

// Close ends the file. It doesn't close what is written to. A file without records has its
// schema. After an error of Write, Close returns that, and the file has no end.
func (w *Writer) Close() error {
	if w.err == nil && w.group > 0 {
		w.err = w.flush()
	}
	if w.err == nil && !w.closed {
		w.closed, w.err = true, w.file.close()
	}
	return w.err
}
