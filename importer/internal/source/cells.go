package source

import (
	"crypto/sha256"
	"errors"
	"io"
	"slices"

	"example.com/ledger/importer/internal/columnar"
	"example.com/ledger/internal/text/jsonio"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
)

// This file shows an input to package infer, through the readers that an import uses.

// ErrNoHeader means that no row was accepted as the header.
var ErrNoHeader = errors.New("it has no header")

// Cells reads the rows of a table as texts, without converting them.
type Cells struct {
	Names      []string // of the columns of a columnar file
	Exported   bool     // Ledger has written that file
	Semicolons bool     // the delimiter of CSV

	r *Reader
}

// Start returns the first bytes of the uncompressed file.
func (in *File) Start() ([]byte, error) {
	const size = 64 << 10
	src, err := in.open()
	if err != nil {
		return nil, err
	}
	defer src.Close()
	return io.ReadAll(io.LimitReader(src, size))
}

func (in *File) openCells(begin func(*Cells) error) (*Cells, error) {
	src, err := in.open()
	if err != nil {
		return nil, err
	}
	c := &Cells{r: &Reader{in: in, src: src, all: src, hash: sha256.New()}}
	if err := begin(c); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// CSVCells reads CSV or a sheet in the format of p. Unless that lists the columns, match finds the header.
func (in *File) CSVCells(p Preset, match func(cells []string) textio.Match) (*Cells, error) {
	return in.openCells(func(c *Cells) error {
		sheet, err := c.r.openWorkbook(p)
		if err != nil {
			return err
		}
		text := c.r.all
		if sheet != nil {
			text = sheet
		}
		lines, err := newLines(text)
		if err != nil {
			return err
		}
		t := &csvTable{format: p.Format, sheet: sheet != nil}
		o := t.options()
		if len(p.Format.Columns) == 0 {
			o.Match = match
		}
		inTitles := true // the import judges them, once it has the filters
		o.Unwanted = func(_, _ []string) bool { return inTitles }
		t.CSV = textio.NewCSV(lines, o)
		_, found, err := t.ReadHeader()
		inTitles = false
		switch {
		case errors.Is(err, io.EOF):
			return errNoRows
		case err != nil:
			return t.atLine(err)
		case !found:
			return ErrNoHeader
		}
		c.r.table, c.Semicolons = t, values.Doubts(t.Detected()) || values.Doubts(p.Format.Comma)
		return nil
	})
}

// JSONCells reads the values at some paths.
func (in *File) JSONCells(paths []string) (*Cells, error) {
	return in.openCells(func(c *Cells) error {
		t, err := newJSON(c.r.all, paths)
		if err != nil {
			return err
		}
		t.pick.KeepKeys()
		c.r.table = t
		return nil
	})
}

// FirstDocuments visits up to count values of a file of JSON.
func (in *File) FirstDocuments(count int, visit func(document []byte)) error {
	src, err := in.open()
	if err != nil {
		return err
	}
	defer src.Close()
	lines, err := newLines(src)
	if err != nil {
		return err
	}
	documents := jsonio.NewDocuments(lines, false)
	for range count {
		document, err := documents.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		visit(document)
	}
	return nil
}

// ColumnarCells reads the columns of Parquet or Arrow that have a text, and the folders of the file.
func (in *File) ColumnarCells() (*Cells, error) {
	return in.openCells(func(c *Cells) error {
		t, err := newColumnar(c.r.all)
		if err != nil {
			return err
		}
		c.r.table, c.r.src = t, closers{c.r.src, []func() error{t.Close, c.r.src.Close}}
		c.Exported = t.stream != ""
		c.Names = c.r.addFolders()
		for i, f := range t.fields {
			if f.Type != columnar.Unsupported && f.partOf == "" {
				t.textual = append(t.textual, i)
			}
		}
		return t.selectColumns(t.textual, in.storedBytes())
	})
}

// Next returns the cells of a row, which are valid until the next call, or nil if they cannot be told apart. A misfit
// has other cells than the header. The end is io.EOF.
func (c *Cells) Next() (cells []string, misfit bool, err error) {
	cells, err = c.r.table.next()
	t, isCSV := c.r.table.(*csvTable)
	if err == nil {
		return c.r.withFolders(cells), isCSV && t.ForeignHeader() > 0, nil
	}
	_, isBad := errors.AsType[*badRow](err)
	mayBeSkipped := isCSV && t.IsSkippable() // the import judges the row, once it has the filters
	if !isBad && !mayBeSkipped {
		return nil, false, err
	}
	if isCSV {
		return t.Misfit(), true, nil
	}
	return nil, true, nil
}

// Titles visits the rows above the header of CSV or a sheet.
func (c *Cells) Titles(visit func(cells []string, line int)) {
	t, isCSV := c.r.table.(*csvTable)
	if !isCSV {
		return
	}
	for i := range t.Titles() {
		cells, line := t.Title(i)
		for j, cell := range cells {
			if t.sheet {
				cells[j] = string(slices.DeleteFunc([]byte(cell), isMark))
			}
		}
		visit(cells, line)
	}
}

// Line returns the number of the current row.
func (c *Cells) Line() int { return c.r.table.row() }

// Keys returns the names of the members of the current object of JSON.
func (c *Cells) Keys() []string { return c.r.table.(*jsonTable).pick.Keys() }

// Document returns the current object of JSON.
func (c *Cells) Document() []byte { return []byte(c.r.table.(*jsonTable).Text()) }

// Close releases the file.
func (c *Cells) Close() error { return c.r.Close() }

// VenueOfHeader returns the preset whose columns a header has in their order, or "". A few usual names, such as time,
// price and volume, identify no venue.
func VenueOfHeader(header []string) string {
	const distinctive = 6
	for _, p := range Presets() {
		columns := firstNames(p.Format.Columns)
		if len(header) < max(distinctive, len(columns)-p.Format.Optional) || len(header) > len(columns) {
			continue
		}
		names, _ := canonical(header, p.Format.Columns)
		if names[0] == "" { // the index of a pandas frame
			names[0] = "row"
		}
		// LOBSTER's files have no header, so these names are another program's, with other units.
		if slices.Equal(names, columns[:len(names)]) && p.Name != "lobster" {
			return p.Name
		}
	}
	return ""
}
