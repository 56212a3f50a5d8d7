package textio

import (
	"bytes"
	"fmt"
)

// MarkSize is the number of bytes that IsZip and IsOldWorkbook need.
const MarkSize = 4

// ErrOldWorkbook is the error for input that IsOldWorkbook recognizes.
var ErrOldWorkbook = fmt.Errorf("%w: it is an .xls workbook, or one with a password; "+
	"save it as CSV, or as .xlsx without a password for ledgerctl import", ErrNotText)

var errZip = fmt.Errorf("%w: it is a workbook or a zip archive; "+
	"read it with ledgerctl import --preset csv, or save it as CSV", ErrNotText)

// IsZip reports whether input begins like a zip file, which an xlsx workbook is.
func IsZip(start []byte) bool { return bytes.HasPrefix(start, []byte("PK\x03\x04")) }

// IsOldWorkbook reports whether input begins like a compound file, which holds an xls workbook or an encrypted one.
func IsOldWorkbook(start []byte) bool { return bytes.HasPrefix(start, []byte("\xd0\xcf\x11\xe0")) }
