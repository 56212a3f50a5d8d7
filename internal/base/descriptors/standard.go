package descriptors

import (
	"io/fs"
	"os"
)

// Open returns the file that open has opened, on a descriptor above 2. A program that has closed its standard error
// may still write there, and its text would go to the next file that is opened.
func Open(open func() (*os.File, error)) (*os.File, error) {
	Reserve()
	f, err := open()
	if err != nil || !IsStandard(f) {
		return f, err
	}
	defer Reserve() // the program has closed the descriptor just now
	defer f.Close()
	return duplicate(f)
}

// OpenFile is os.OpenFile through Open.
func OpenFile(path string, flag int, mode fs.FileMode) (*os.File, error) {
	return Open(func() (*os.File, error) { return os.OpenFile(path, flag, mode) })
}

// CreateTemp is os.CreateTemp through Open.
func CreateTemp(dir, pattern string) (*os.File, error) {
	return Open(func() (*os.File, error) { return os.CreateTemp(dir, pattern) })
}
