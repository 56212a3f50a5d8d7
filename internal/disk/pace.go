package disk

import (
	"sync"
	"sync/atomic"
	"time"
)

// A small sync takes as long as the disk needs for everything ahead of it, and a goroutine that waits for the
// network is not noticed while all processors are busy. So while callers wait for small appends, bulk work that
// no caller waits for is done in pieces, with pauses. The pace is the process's, as the processors are.
const (
	// PieceBytes is how much bulk work is done between two calls of Pace.
	PieceBytes = 128 << 10
	// pieceEvery is the time from one piece to the next.
	pieceEvery = time.Millisecond
	// foregroundLasts is how long Foreground has an effect. Appends that come to wait for paced work end the
	// pacing by their absence, so this is also the most that it can cost them.
	foregroundLasts = 10 * time.Millisecond
)

// A pacer hands out the times of pieces. Its times are durations since the start of the process.
type pacer struct {
	until atomic.Int64 // the end of pacing

	mu   sync.Mutex
	next time.Duration // the earliest time of another piece
}

var (
	processStart = time.Now()
	processPacer pacer
)

// Foreground says that callers are waiting for small appends.
func Foreground() { processPacer.foreground(time.Since(processStart)) }

// Pace waits until a piece of bulk work may be done, and reports whether such work is being paced.
func Pace() bool {
	wait, paced := processPacer.reserve(time.Since(processStart))
	time.Sleep(wait)
	return paced
}

func (p *pacer) foreground(now time.Duration) { p.until.Store(int64(now + foregroundLasts)) }

// reserve returns how long a piece has to wait for its turn.
func (p *pacer) reserve(now time.Duration) (wait time.Duration, paced bool) {
	if int64(now) >= p.until.Load() {
		return 0, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	turn := max(now, p.next)
	p.next = turn + pieceEvery
	return turn - now, true
}

// writePieces calls write for consecutive ranges of a new file of size bytes. While work is paced, each range
// is on its way to the disk before the next, so that the file's sync has little left to do.
func writePieces(f File, size int64, write func(from, to int64) error) error {
	host, ok := f.(*osFile)
	if !ok || size <= PieceBytes || processPacer.until.Load() == 0 {
		return write(0, size)
	}
	for from := int64(0); from < size; from += PieceBytes {
		to := min(size, from+PieceBytes)
		paced := Pace()
		if err := write(from, to); err != nil {
			return err
		}
		if paced {
			host.startWriteback(from, to-from)
		}
	}
	return nil
}

// StartWriteback asks the system to write a range of f to the disk now. It is a hint and makes nothing durable.
func StartWriteback(f File, off, n int64) {
	if host, ok := f.(*osFile); ok {
		host.startWriteback(off, n)
	}
}
