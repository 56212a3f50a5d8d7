package source

import (
	"errors"
	"fmt"
	"io"

	"example.com/ledger/internal/text/jsonio"
	"example.com/ledger/internal/text/textio"
)

// A cursor is the place in an input.
type cursor interface {
	// row is the number of the row that was read last, from 1.
	row() int
	// ready reports whether a row can be read without waiting for the input.
	ready() bool
	// text is that row as it is in the input; nil if it is no text.
	text() []byte
}

// A table reads the rows of an input as texts. After a wrong row it can go on
// with the next.
type table interface {
	cursor
	// columns are the names of the cells, known before the first row.
	columns() []string
	// next returns a row's cells, which are valid until the next call. A
	// *badRow is an error of this row only. io.EOF comes at the end.
	next() ([]string, error)
}

// A badRow is wrong, but the rows after it can be read.
type badRow struct{ err error }

func (b *badRow) Error() string { return b.err.Error() }

var errNoRows = errors.New("it is empty")

// newLines refuses what isn't text.
func newLines(r io.Reader) (*textio.Lines, error) {
	l := textio.NewLines(r)
	_, err := l.First()
	if err == io.EOF {
		err = errNoRows
	}
	return l, err
}

// A jsonTable reads JSON values, of which it takes what is wanted. One value may have
// several rows.
type jsonTable struct {
	*jsonio.Documents
	names   []string
	pick    *jsonio.Selector
	cells   []string
	pending bool // the value at hand may have more rows
}

func newJSON(r io.Reader, wanted []string) (*jsonTable, error) {
	in, err := newLines(r)
	if err != nil {
		return nil, err
	}
	t := &jsonTable{names: wanted, cells: make([]string, len(wanted))}
	if t.pick, err = jsonio.NewSelector(wanted); err != nil {
		return nil, err
	}
	t.Documents = jsonio.NewDocuments(in, t.pick.Lists())
	return t, nil
}

func (t *jsonTable) columns() []string { return t.names }
func (t *jsonTable) row() int          { return t.Number() }
func (t *jsonTable) ready() bool       { return t.pending || t.Ready() }

// text is cut to the size of a line, because each rejected row of a large value repeats it.
func (t *jsonTable) text() []byte {
	text := t.Text()
	return []byte(text[:min(len(text), textio.LineMax)])
}

func (t *jsonTable) next() ([]string, error) {
	for {
		if t.pending {
			ok, err := t.pick.Next(t.cells)
			if err != nil {
				return nil, &badRow{err}
			}
			if ok {
				return t.cells, nil
			}
			t.pending = false
		}
		value, err := t.Next()
		if errors.Is(err, textio.ErrDocument) {
			err = fmt.Errorf("line %d: %w", t.Number(), err)
		}
		if err != nil {
			return nil, err
		}
		if err := t.pick.Select(value); err != nil {
			return nil, &badRow{err}
		}
		t.pending = true
	}
}
