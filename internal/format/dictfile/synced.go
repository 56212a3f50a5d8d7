package dictfile

import (
	"bytes"
	"errors"
	"fmt"

	"example.com/ledger/internal/base/disk"
)

// A file that has lost its end would look like one whose writer crashed. So after each sync, the writer copies the
// commit's marker over the head of the first commit. That head is spare, because a file gets its name only when its
// first commit is complete. The copy needs no sync: it may lag, but it is never ahead of the disk.

// PrefixSize is the size of the header and that marker. No later byte of a file ever changes.
const PrefixSize = HeaderSize + trailerSize

// ErrCut is in the disk.CorruptError of a file that has lost commits which were on disk.
var ErrCut = errors.New("strings are lost; ledgerctl repair --from a backup restores them")

// SyncedSize returns the size that the file which begins with b is known to have reached, or 0.
func SyncedSize(b []byte) int64 {
	if len(b) < PrefixSize || !Detect(b) {
		return 0
	}
	m, ok := decodeMarker(b[HeaderSize:PrefixSize])
	if !ok { // a writer is changing it
		return 0
	}
	return m.trailerAt() + trailerSize
}

// Salvage returns the commits that are left of a file with ErrCut.
func Salvage(b []byte) (*Table, error) {
	b = bytes.Clone(b)
	clear(b[HeaderSize:PrefixSize])
	return Open("", Bytes(b), int64(len(b)), nil)
}

// reaches reports whether the file has at least so many bytes now.
func (in *input) reaches(size int64) bool {
	_, err := in.read(size-1, 1)
	return err == nil
}

func (in *input) cut(end, synced int64) error {
	return &disk.CorruptError{Path: in.path, Offset: end, Err: ErrCut,
		Detail: fmt.Sprintf("only %d of its %d bytes are intact", end, synced)}
}
