package cli

import (
	"bufio"
	"errors"
	"io"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/term"

	"example.com/ledger/cmd/ledgerctl/internal/exporter"
	"example.com/ledger/internal/base/errno"
	"example.com/ledger/internal/text/listing"
)

// errPipe: whoever read standard output has gone. It ends a reading verb quietly.
var errPipe = errors.New("standard output was closed")

// An output is standard output, buffered. Its first error stays: a verb that
// didn't look at it is found out by the last Flush.
type output struct{ w *bufio.Writer }

func newOutput(w io.Writer) *output { return &output{bufio.NewWriterSize(w, 64<<10)} }

func (o *output) Write(p []byte) (int, error) {
	n, err := o.w.Write(p)
	return n, outputError(err)
}

// Flush hands on what is buffered. On a full device it is where the error shows.
func (o *output) Flush() error { return outputError(o.w.Flush()) }

func outputError(err error) error {
	switch {
	case err == nil:
		return nil
	case errno.Is(err, syscall.EPIPE):
		return errPipe
	}
	return &writeError{err}
}

// A writeError is a failure of standard output.
type writeError struct{ err error }

func (e *writeError) Error() string {
	var path *os.PathError
	if errors.As(e.err, &path) {
		return "standard output: " + path.Err.Error()
	}
	return "standard output: " + e.err.Error()
}

func (e *writeError) Unwrap() error { return e.err }

// terminalWidth returns how many cells a line of f has, 0 if as many as it likes.
// COLUMNS decides where f is no terminal, or one that doesn't tell.
func terminalWidth(f *os.File, terminal bool) int {
	if terminal {
		if w, _, err := term.GetSize(int(f.Fd())); err == nil && w > 0 {
			return w
		}
	}
	if w, err := strconv.Atoi(os.Getenv("COLUMNS")); err == nil && w > 0 {
		return w
	}
	if terminal {
		return 80
	}
	return 0
}

// outputFormat returns the format of the file that -o names for a result, and "" for standard output.
func outputFormat(path string, l *listFlags) (exporter.Format, error) {
	if path == "" || path == "-" {
		return "", nil
	}
	f, err := exporter.FormatOf(path)
	switch {
	case err != nil && l.format.set() && l.format.v != listing.Table:
		return exporter.ParseFormat(l.format.text)
	case err != nil:
		return "", usagef("--output: %q ends in none of .csv .json .jsonl .arrow .arrows .parquet; "+
			"for another name, give --format csv, json or jsonl", path)
	case f == exporter.Segment:
		return "", usagef("--output: a .seg file stores a stream's records, so only ledgerctl export writes one")
	case l.format.set() && l.format.v != f.Listing():
		return "", usagef("--format %s conflicts with the extension of %s", l.format.text, path)
	}
	return f, nil
}

// toFile calls print with a file in place of standard output.
func (a *app) toFile(path string, print func(*app) error) error {
	return exporter.File(path, a.stream, func(w io.Writer) error {
		b := *a
		b.out, b.outTerminal, b.outFile, b.width = newOutput(w), false, true, 0
		return notOutput(errors.Join(print(&b), b.out.Flush()))
	})
}
