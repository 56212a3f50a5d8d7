package source

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/schema"
)

// A columnarTable reads the rows of Parquet, of Arrow IPC and of segments.
type columnarTable struct {
	meanings *schema.Meanings // of an exported file, or nil

	file   *columnar.Reader
	copy   *columnar.TempFile // nil unless the format is read from its end
	fields []fileColumn
	stream string // the schema of the stream that the file was exported from, "" if none

	exported *schema.Schema // stream, parsed; nil if that is no schema

	textual []int         // the columns whose cells next fills
	inputs  []columnInput // one for each binding
	cells   []string
	at      int // the current row of the batch
	rows    int // of the batch
	n       int
}

// A fileColumn is a column with its values in the current batch.
type fileColumn struct {
	columnar.Column
	source  int              // the file's column that has the values
	partOf  string           // the time column whose nanoseconds this column holds, or ""
	values  *columnar.Vector // nil unless the column is read
	scratch []byte
}

func (c *fileColumn) text(row int) (string, error) { return c.Text(c.values, row, &c.scratch) }

// newColumnar detects the format by the first bytes. Call selectColumns before reading rows.
func newColumnar(r io.Reader) (*columnarTable, error) {
	br := bufio.NewReader(r)
	mark, err := br.Peek(6)
	if err != nil && err != io.EOF {
		return nil, err
	}
	t := &columnarTable{}
	switch {
	case bytes.HasPrefix(mark, []byte("PAR1")):
		err = t.openCopy(br, columnar.OpenParquet)
	case bytes.HasPrefix(mark, []byte("PARE")):
		err = errors.New("encrypted Parquet is not supported")
	case bytes.HasPrefix(mark, []byte("ARROW1")):
		err = t.openCopy(br, columnar.OpenArrowFile)
	case bytes.HasPrefix(mark, []byte{0xff, 0xff, 0xff, 0xff}):
		t.file, err = columnar.OpenArrowStream(br)
	case bytes.HasPrefix(mark, []byte("OXLS")):
		t.file, err = columnar.OpenSegment(br)
	default:
		err = errors.New("neither Parquet, Arrow IPC nor a segment, by its first bytes")
	}
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	for i, c := range t.file.Columns {
		t.fields = append(t.fields, fileColumn{Column: c, source: i})
	}
	t.stream, t.cells = t.file.Schema, make([]string, len(t.fields))
	t.exported, _ = parseSchema(t.stream) // only a new stream needs it, and record reports the error
	if t.meanings, err = parseMeanings(t.file.Meanings); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	t.useNanos()
	return t, nil
}

// openCopy copies r to a temporary file, because the footer is needed first.
func (t *columnarTable) openCopy(r io.Reader, open func(io.ReaderAt, int64) (*columnar.Reader, error)) (err error) {
	if t.copy, err = columnar.NewTempFile(); err != nil {
		return err
	}
	size, err := io.Copy(t.copy, r)
	if err == nil {
		t.file, err = open(t.copy, size)
	}
	return err
}

// Close releases the temporary files.
func (t *columnarTable) Close() (err error) {
	if t.file != nil {
		err = t.file.Close()
	}
	if t.copy != nil {
		err = errors.Join(err, t.copy.Close())
		t.copy = nil
	}
	return err
}

// selectColumns chooses the columns that are decoded. storedBytes is the size of the input on disk, or 0.
func (t *columnarTable) selectColumns(columns []int, storedBytes int64) error {
	var sources []int
	for _, i := range columns {
		if source := t.fields[i].source; !slices.Contains(sources, source) {
			sources = append(sources, source)
		}
	}
	vectors, err := t.file.Select(sources, storedBytes)
	if err != nil {
		return err
	}
	for _, i := range columns {
		t.fields[i].values = vectors[slices.Index(sources, t.fields[i].source)]
	}
	return nil
}

func (t *columnarTable) columns() []string {
	names := make([]string, len(t.fields))
	for i, f := range t.fields {
		names[i] = f.Name
	}
	return names
}

// isText reports whether a column has strings.
func (t *columnarTable) isText(column string) bool {
	return slices.ContainsFunc(t.fields, func(f fileColumn) bool {
		return f.Name == column && f.isText()
	})
}

func (c *fileColumn) isText() bool { return c.Type == columnar.String || c.Type == columnar.UUID }

func (t *columnarTable) row() int    { return t.n }
func (t *columnarTable) ready() bool { return t.at+1 < t.rows }

// text returns the current row. The columns that are not read are empty.
func (t *columnarTable) text() []byte {
	cells := make([]string, len(t.fields))
	for i := range t.fields {
		if c := &t.fields[i]; c.values != nil {
			cells[i], _ = c.Text(c.values, t.at, new([]byte)) // a value without a text is in the row's error
		}
	}
	return []byte(strings.Join(cells, ","))
}

// next moves to the next row. It fills only the cells in textual: the bindings read the typed values.
func (t *columnarTable) next() (cells []string, err error) {
	if t.at++; t.at >= t.rows {
		t.at = 0
		if t.rows, err = t.file.Next(); err != nil {
			return nil, err
		}
		for i := range t.inputs {
			t.inputs[i].convertBatch(t.rows)
		}
	}
	t.n++
	for _, i := range t.textual {
		t.cells[i], _ = t.fields[i].text(t.at) // without a text the cell is empty
	}
	return t.cells, nil
}
