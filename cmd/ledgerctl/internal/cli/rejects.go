package cli

import (
	"errors"
	"io/fs"
	"os"

	"example.com/ledger/cmd/ledgerctl/internal/exporter"
	"example.com/ledger/cmd/ledgerctl/internal/terminal"
)

// rejects is the file for bad rows. It is made with the first of them; what an earlier
// import set aside stays, and the new rows follow it.
type rejects struct {
	path   string
	stream string // the location of the import, which decides the mode of a new file
	f      *os.File
}

// newRejects checks the path, which must be none of the inputs.
func newRejects(path, stream string, inputs []string) (*rejects, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return &rejects{path: path, stream: stream}, nil
	}
	if err != nil {
		return nil, err
	}
	for _, in := range inputs {
		if other, err := os.Stat(in); err == nil && os.SameFile(info, other) {
			return nil, usagef("--rejects would write to the input %s", in)
		}
	}
	return &rejects{path: path, stream: stream}, nil
}

func (r *rejects) Write(p []byte) (n int, err error) {
	if r.f == nil {
		r.f, err = os.OpenFile(r.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, exporter.Mode(r.stream))
		if err != nil {
			return 0, err
		}
	}
	return terminal.Escaping(r.f).Write(p) // JSON passes some control characters, and reads these escapes
}

func (r *rejects) Close() error {
	if r.f == nil {
		return nil
	}
	return r.f.Close()
}
