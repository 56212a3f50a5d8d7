//go:build !portable

package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// Linux reports whether this build uses what only Linux has. The build tag portable turns that off, so that the code
// of other systems can be tested on Linux.
const Linux = true

// Coherent: a mapping for reading shows what was written in any way, and its file can be
// replaced and removed.
const Coherent = true

// On Linux a mapping needs nothing but its pages: fdatasync of any description
// writes back what was stored into any mapping of the file.
type mapTie struct{}

func (mapTie) hold(f *os.File, _ bool) (*os.File, error) { return f, nil }
func (mapTie) enter(*osMapping)                          {}
func (mapTie) leave(*osMapping)                          {}
func (mapTie) release()                                  {}

// populate makes the pages writable now rather than in the first store to each:
// since Linux 5.14, see madvise(2).
func populate(b []byte) { _ = unix.Madvise(b, unix.MADV_POPULATE_WRITE) }
