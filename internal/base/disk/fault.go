package disk

import (
	"fmt"
	"sync"
	"unsafe"
)

// A FaultError is a memory fault in a mapped file. It wraps ErrFault.
type FaultError struct {
	Path   string
	Offset int64
}

func (e *FaultError) Error() string {
	return fmt.Sprintf("%v: %s at byte %d: the file was truncated or the disk failed", ErrFault, e.Path, e.Offset)
}

// Unwrap returns ErrFault.
func (e *FaultError) Unwrap() error { return ErrFault }

// mappedPaths lets Guard translate the address of a fault into a file and an offset.
var mappedPaths sync.Map // addressRange → string

type addressRange struct{ start, size uintptr }

func addressesOf(b []byte) addressRange {
	return addressRange{uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b))}
}

// faultAt returns the error for a fault at addr.
func faultAt(addr uintptr) error {
	for key, path := range mappedPaths.Range {
		if r := key.(addressRange); addr-r.start < r.size {
			return &FaultError{Path: path.(string), Offset: int64(addr - r.start)}
		}
	}
	return fmt.Errorf("%w: no file is mapped at address %#x", ErrFault, addr)
}
