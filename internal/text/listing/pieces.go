package listing

import (
	"bytes"
	"context"
	"io"
	"sync"

	"example.com/ledger/internal/base/parallel"
)

// A RowWriter receives rows, which are valid during the call.
type RowWriter interface {
	Write(*Row) error
}

// A divisible is a Writer whose text for some rows does not depend on the others.
type divisible interface {
	// piece returns a Writer of further rows. It may be called on any goroutine.
	piece(w io.Writer) Writer
	// writePiece writes what such a Writer has written, which is not empty.
	writePiece(text []byte) error
}

// A Wrapper is a RowWriter that passes its rows on to a Writer, and need not see them. Listing may be nil.
type Wrapper interface {
	Listing() Writer
}

// A Sender is a Wrapper whose Writer only fills a buffer, which it can send after each piece.
type Sender interface {
	Wrapper
	AfterPiece() error
}

// WithLines returns a RowWriter that is also a CSVWriter, if w wraps one. Whole lines then bypass the wrapper.
func WithLines(w RowWriter) RowWriter {
	if wrapper, ok := w.(Wrapper); ok {
		if csv, ok := wrapper.Listing().(CSVWriter); ok {
			return lineWriter{RowWriter: w, csv: csv}
		}
	}
	return w
}

type lineWriter struct {
	RowWriter
	csv CSVWriter
}

// WriteLines implements CSVWriter.
func (l lineWriter) WriteLines(lines []byte) error {
	if err := l.csv.WriteLines(lines); err != nil {
		return err
	}
	if sender, ok := l.RowWriter.(Sender); ok {
		return sender.AfterPiece()
	}
	return nil
}

var pieceBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// InPieces writes the rows of n pieces in order. For CSV and JSON, several workers call write at once, each with its
// own number. As with one, all rows before an error are written.
func InPieces(w RowWriter, workers, n int, write func(worker, piece int, w RowWriter) error) error {
	target := w
	if wrapper, ok := w.(Wrapper); ok {
		target = wrapper.Listing()
	}
	whole, ok := target.(divisible)
	if !ok || min(workers, n) <= 1 {
		w = WithLines(w)
		for i := range n {
			if err := write(0, i, w); err != nil {
				return err
			}
		}
		return nil
	}
	type piece struct {
		text *bytes.Buffer
		err  error
	}
	return parallel.Ordered(context.Background(), workers, n, func(worker, i int) piece {
		text := pieceBuffers.Get().(*bytes.Buffer)
		text.Reset()
		return piece{text, write(worker, i, whole.piece(text))}
	}, func(p piece) error {
		defer pieceBuffers.Put(p.text)
		if p.text.Len() == 0 {
			return p.err
		}
		if err := whole.writePiece(p.text.Bytes()); err != nil {
			return err
		}
		if sender, ok := w.(Sender); ok && p.err == nil {
			return sender.AfterPiece()
		}
		return p.err
	})
}

func (c *csvWriter) piece(w io.Writer) Writer {
	return &csvWriter{w: w, columns: c.columns, escape: c.escape, begun: true}
}

func (c *csvWriter) writePiece(text []byte) error { return c.WriteLines(text) }

// piece returns a writer that begins as after a row.
func (j *jsonWriter) piece(w io.Writer) Writer {
	return &jsonWriter{w: w, columns: j.columns, names: j.names, lines: j.lines, rows: 1}
}

func (j *jsonWriter) writePiece(text []byte) error {
	switch { // an array's piece begins with a comma and a line feed
	case j.lines:
	case j.rows == 0:
		text[0] = '['
	case j.flushed:
		text = text[1:]
		text[0] = ','
	}
	j.rows++
	j.flushed = false
	_, err := j.w.Write(text)
	return err
}
