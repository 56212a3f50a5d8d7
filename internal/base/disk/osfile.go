package disk

import (
	"errors"
	"os"
	"sync/atomic"
	"syscall"
)

// An osFile is a file description of the host.
type osFile struct {
	f     *os.File
	raw   syscall.RawConn
	syncs *atomic.Uint64 // counts them; nil where nobody asks

	filling filling         // set by Make
	awaited <-chan struct{} // closed when a caller waits for a paced fill; may be nil
	unsent  atomic.Int64    // bytes written since the last piece or step
	step    atomic.Int64    // bytes that a sync is worth; 0 before the first

	markQuery markQuery
}

// counted counts a sync that is about to be.
func (f *osFile) counted() {
	if f.syncs != nil {
		f.syncs.Add(1)
	}
}

func (f *osFile) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.f.ReadAt(p, off)
	return n, Classify(err)
}

func (f *osFile) WriteAt(p []byte, off int64) (int, error) {
	switch {
	case f.isFilledAtOnce():
	case !processPacer.appends.IsRecent():
		giveWayAt(off)
	case f.filling == fillInSteps:
		return f.writeInSteps(p, off)
	default:
		return f.writeInPieces(p, off)
	}
	n, err := f.f.WriteAt(p, off)
	return n, Classify(err)
}

func (f *osFile) Size() (int64, error) {
	info, err := f.f.Stat()
	if err != nil {
		return 0, Classify(err)
	}
	return info.Size(), nil
}

// Close may be interrupted; the descriptor is gone then, too.
func (f *osFile) Close() error {
	err := f.f.Close()
	if errors.Is(err, syscall.EINTR) {
		return nil
	}
	return Classify(err)
}
