package columnar

import (
	"os"

	"example.com/ledger/internal/base/descriptors"
)

// A TempFile is a temporary file that disappears when it is closed. Where the system allows it, the
// file has no name, so that it also disappears if the process is killed.
type TempFile struct {
	*os.File
	named bool
}

// NewTempFile creates an empty TempFile.
func NewTempFile() (*TempFile, error) {
	f, err := descriptors.CreateTemp("", "ledger-import-*.tmp")
	if err != nil {
		return nil, err
	}
	return &TempFile{f, os.Remove(f.Name()) != nil}, nil
}

// Close closes and removes the file.
func (f *TempFile) Close() error {
	err := f.File.Close()
	if f.named {
		_ = os.Remove(f.Name()) // a leftover in the temporary directory does not fail an import
	}
	return err
}
