// Package records turns input into records in row form: CSV, JSON lines or record
// bytes, from a reader that may be slow, endless or wrong.
//
// A Source belongs to one goroutine. Open starts one that reads ahead and hands
// on chunks, so that its receiver can stop waiting for input when it likes.
package records

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// Options say how input is to be read. The zero value reads CSV or JSON lines,
// told apart by their first byte, with every field present.
type Options struct {
	values.Rules // how text spells values

	Raw       bool  // record bytes in row form instead of text
	RawValues bool  // times and scaled fields are integers, as stored
	Defaults  bool  // fields that are missing are 0
	Texts     Texts // what stands for numbers in text input; nil: nothing does

	// Versions, if not nil, is the history that the schema belongs to. Text input may then use former
	// field names, and omit added or retired fields, which get their defaults.
	Versions *schema.History

	// Sides, if not nil, learns how the input gives the sides of a stream that has declared none.
	Sides *SideForms

	Delimiter string // between the cells of CSV; "" detects it
	NoEscape  bool   // see textio.CSVOptions

	Size int64 // if positive, the input has at most so many bytes, and smaller buffers may do
}

// Texts are the texts that numbers of a stream's records stand for. The reader's
// goroutine calls it.
type Texts interface {
	// Target returns where a field's strings are stored.
	Target(field string) values.Target
	// Check looks at a complete record. Its error is that of the record's line.
	Check(rec []byte) error
}

// A LineError says where input is wrong.
type LineError struct {
	Place string // what Line counts: "line" or "record"
	Line  int    // from 1
	Err   error
}

func (e *LineError) Error() string {
	return fmt.Sprintf("%s %d: %s", e.Place, e.Line, wording.WithoutPrefix(e.Err, "ledger: "))
}

// Unwrap returns the cause.
func (e *LineError) Unwrap() error { return e.Err }

// A Source reads records one by one.
type Source interface {
	// Next fills rec, which has the schema's width, with the next record. Its seq
	// is unspecified. io.EOF says that there is none; a *LineError, or an error of
	// the reader, that there is no use in going on.
	Next(rec []byte) error
	// Line returns the line, or for record bytes the record, that Next read last.
	Line() int
	// Ready reports whether Next is sure not to wait for the reader.
	Ready() bool
}

// New returns the Source for what r has. It reads far enough to tell CSV from
// JSON lines.
func New(r io.Reader, s *schema.Schema, o Options) (Source, error) {
	if o.Raw {
		buffer := int64(256 << 10)
		if o.Size > 0 {
			buffer = min(buffer, max(o.Size, segment.HeaderSize))
		}
		return &rawSource{r: bufio.NewReaderSize(r, int(buffer)), width: s.Width()}, nil
	}
	in := textio.NewLinesOfSize(r, o.Size)
	b := newBinder(s, o)
	first, err := in.First()
	switch {
	case errors.Is(err, textio.ErrTooLong), errors.Is(err, textio.ErrNotText):
		return nil, &LineError{"line", max(1, in.Number()), err}
	case err != nil && err != io.EOF:
		return nil, err
	case first == '{' && o.Delimiter != "":
		return nil, &LineError{"line", in.Number() + 1, errors.New("--delimiter is for CSV, and this is JSON")}
	case first == '{':
		return &jsonSource{in: in, b: b}, nil
	case first == '[':
		return nil, &LineError{"line", 1,
			errors.New("a JSON array can't be read as a stream: write one object per line " +
				"(dump --format jsonl, or jq -c '.[]')")}
	}
	return newCSVSource(in, b), nil
}

// A Chunk is a run of records as they came.
type Chunk struct {
	Rows  []byte // complete records
	Lines []int  // the line of each
	Err   error  // not nil in the last Chunk: io.EOF, or what was wrong after Rows
}

// A Prefetcher reads ahead in a goroutine of its own.
type Prefetcher struct {
	C    <-chan Chunk
	free chan Chunk
}

// Open starts to read. Each Chunk has at most size records, and fewer where the
// next would have to be waited for; so a record is handed on as soon as it is
// there. The goroutine ends with the input or, once the reader returns, with ctx.
func Open(ctx context.Context, r io.Reader, s *schema.Schema, o Options, size int) *Prefetcher {
	c := make(chan Chunk)
	f := &Prefetcher{C: c, free: make(chan Chunk, 3)}
	go func() {
		src, err := New(r, s, o)
		for {
			chunk := f.next()
			if err == nil {
				err = fill(&chunk, src, s.Width(), size)
			}
			chunk.Err = err
			select {
			case c <- chunk:
			case <-ctx.Done():
				return
			}
			if err != nil {
				return
			}
		}
	}()
	return f
}

// Free gives a Chunk's memory back. The Chunk is not to be used any more.
func (p *Prefetcher) Free(c Chunk) {
	select {
	case p.free <- c:
	default:
	}
}

func (p *Prefetcher) next() Chunk {
	select {
	case c := <-p.free:
		return Chunk{Rows: c.Rows[:0], Lines: c.Lines[:0]}
	default:
		return Chunk{}
	}
}

func fill(c *Chunk, src Source, width, size int) error {
	for len(c.Lines) < size && (len(c.Lines) == 0 || src.Ready()) {
		at := len(c.Rows)
		c.Rows = append(c.Rows, make([]byte, width)...)
		if err := src.Next(c.Rows[at:]); err != nil {
			c.Rows = c.Rows[:at]
			return err
		}
		c.Lines = append(c.Lines, src.Line())
	}
	return nil
}

// nextLine returns the next line, and names the line that is too long for one.
func nextLine(in *textio.Lines) (string, error) {
	line, err := in.Next()
	if errors.Is(err, textio.ErrTooLong) {
		err = badLine(in, fmt.Errorf("%w: write one object per line, or use ledgerctl import", err))
	}
	return line, err
}

// badLine says that the line read last is wrong.
func badLine(in *textio.Lines, err error) error { return &LineError{"line", in.Number(), err} }
