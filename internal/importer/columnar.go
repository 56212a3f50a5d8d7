package importer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"example.com/ledger/schema"
)

// batchRows is how many rows are decoded at a time, at most.
const batchRows = 1 << 12

// A columnarTable reads the rows of Parquet, of Arrow IPC and of segments.
type columnarTable struct {
	fields []fileColumn
	stream string // the schema of the stream that the file was exported from, "" if none
	// read decodes the next rows: for each column a function that writes row i as a file
	// of text would have it, valid until the next call. io.EOF comes at the end.
	read   func() (cells []func(i int) string, rows int, err error)
	free   []func() error
	format []func(i int) string
	at     int // of the rows at hand
	rows   int
	n      int
	cells  []string
	coded  bool // numbers that stand for texts are numbers here
}

// A fileColumn is what a file says of one of its columns.
type fileColumn struct {
	name     string
	kind     schema.Kind // the nearest to its type
	scale    uint8
	text     bool
	floating bool
	partOf   string // the time column whose nanoseconds this column holds, or ""
}

// newColumnar finds out by the first bytes what r is. The ends of Parquet and Arrow files
// have to be read first: they are copied to a file without a name.
func newColumnar(r io.Reader) (*columnarTable, error) {
	br := bufio.NewReader(r)
	mark, err := br.Peek(6)
	if err != nil && err != io.EOF {
		return nil, err
	}
	t := &columnarTable{}
	open := t.openParquet
	switch {
	case bytes.HasPrefix(mark, []byte("PAR1")):
	case bytes.HasPrefix(mark, []byte("ARROW1")):
		open = t.openArrow
	case bytes.HasPrefix(mark, []byte{0xff, 0xff, 0xff, 0xff}):
		open = t.openStream
	case bytes.HasPrefix(mark, []byte("OXLS")):
		open = t.openSegment
	default:
		return nil, errors.New("neither Parquet, Arrow IPC nor a segment, by its first bytes")
	}
	if err := guarded(func() error { return open(br) }); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	t.cells = make([]string, len(t.fields))
	return t, nil
}

// errDamaged: the libraries for Parquet and Arrow can't make sense of what the file says.
var errDamaged = errors.New("the file is damaged, or of a kind that can't be read")

// guarded makes an error of a panic: both libraries panic over some damaged files.
func guarded(f func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v", errDamaged, r)
		}
	}()
	return f()
}

// copied copies r to a file that can be read from its end.
func (t *columnarTable) copied(r io.Reader) (*os.File, error) {
	f, err := os.CreateTemp("", "ledger-import-*.tmp")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(f.Name()) // where the system lets go of the name only at the end, Close does it
	t.free = append(t.free, func() error {
		err := f.Close()
		if errors.Is(err, os.ErrClosed) {
			err = nil // the reader has closed it
		}
		_ = os.Remove(f.Name())
		return err
	})
	_, err = io.Copy(f, r)
	return f, err
}

// Close ends the use of what the rows are read from.
func (t *columnarTable) Close() error {
	var errs []error
	for _, f := range slices.Backward(t.free) {
		errs = append(errs, guarded(f))
	}
	t.free = nil
	return errors.Join(errs...)
}

func (t *columnarTable) columns() []string {
	names := make([]string, len(t.fields))
	for i, f := range t.fields {
		names[i] = f.name
	}
	return names
}

func (t *columnarTable) row() int     { return t.n }
func (t *columnarTable) text() []byte { return []byte(strings.Join(t.cells, ",")) }
func (t *columnarTable) ready() bool  { return t.at < t.rows }

func (t *columnarTable) next() (cells []string, err error) {
	err = guarded(func() error {
		for !t.ready() {
			if t.format, t.rows, err = t.read(); err != nil {
				t.rows = 0
				return err
			}
			t.at = 0
		}
		for i, f := range t.format {
			t.cells[i] = f(t.at)
		}
		return nil
	})
	t.at++
	t.n++
	return t.cells, err
}

// isText reports whether a column has texts.
func (t *columnarTable) isText(column string) bool {
	return slices.ContainsFunc(t.fields, func(f fileColumn) bool { return f.name == column && f.text })
}

// record returns the schema of a stream for the rows: the one that our own exports name,
// or the nearest to the types of the columns.
func (t *columnarTable) record() (*schema.Schema, error) {
	if t.stream != "" {
		return parseSchema(t.stream)
	}
	var fields []schema.Field
	for _, f := range t.fields {
		if f.name == "seq" || f.name == "ts" {
			continue
		}
		if f.floating {
			return nil, fmt.Errorf("the column %s has floating-point numbers, whose decimals it "+
				"doesn't say: name its field with --map, as in px=%[1]s:2", f.name)
		}
		fields = append(fields, schema.Field{Name: f.name, Kind: f.kind, Scale: f.scale})
	}
	return schema.New(schema.Nanosecond, fields...)
}

// parseSchema reads what Schema.String writes.
func parseSchema(text string) (*schema.Schema, error) {
	words := strings.Fields(text)
	if len(words) == 0 {
		return nil, fmt.Errorf("%q is not a schema", text)
	}
	unit, err := schema.ParseUnit(words[0])
	if err != nil {
		return nil, err
	}
	var fields []schema.Field
	for _, word := range words[1:] {
		f, err := schema.ParseField(word)
		if err != nil {
			return nil, err
		}
		fields = append(fields, f)
	}
	return schema.New(unit, fields...)
}
