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
	// PieceBytes is how much paced work writes or sends at once.
	PieceBytes = 64 << 10
	// pieceEvery is the time from one such piece to the next.
	pieceEvery = 500 * time.Microsecond
	// unpacedBytes is how much is written before looking again whether work is paced.
	unpacedBytes = 1 << 20
	// memoryDiscount is how many bytes of work in memory count as one that is written.
	memoryDiscount = 4
	// foregroundLasts is how long Foreground has an effect, and the longest wait for a turn. Appends that come to
	// wait for paced work end the pacing by their absence.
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

// Paced reports whether bulk work is being paced.
func Paced() bool { return processPacer.paces(time.Since(processStart)) }

// Pace waits until so many bytes of bulk work may be written or sent.
func Pace(bytes int) { time.Sleep(processPacer.reserve(time.Since(processStart), bytes)) }

// PaceMemory is Pace for bytes that are only encoded or checked.
func PaceMemory(bytes int) {
	if Paced() {
		Pace(bytes / memoryDiscount)
	} else {
		awaitSpread(bytes / memoryDiscount)
	}
}

// paces is false for a time before the start of the process, which only a test's clock shows.
func (p *pacer) paces(now time.Duration) bool { return now >= 0 && int64(now) < p.until.Load() }

func (p *pacer) foreground(now time.Duration) { p.until.Store(int64(now + foregroundLasts)) }

// reserve returns how long a piece has to wait for its turn.
func (p *pacer) reserve(now time.Duration, bytes int) time.Duration {
	if !p.paces(now) {
		return 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	turn := min(max(now, p.next), now+foregroundLasts)
	p.next = turn + pieceEvery*time.Duration(bytes)/PieceBytes
	return turn - now
}

// writePieces calls write for consecutive ranges of a new file of size bytes. While work is paced, each range
// is on its way to the disk before the next, so that the file's sync has little left to do.
func writePieces(f File, size int64, write func(from, to int64) error) error {
	host, ok := f.(*osFile)
	if !ok || size <= PieceBytes || processPacer.until.Load() == 0 && processSpreader.until.Load() == 0 {
		return write(0, size)
	}
	for from, to := int64(0), int64(0); from < size; from = to {
		bytes, paced := awaitPiece()
		to = min(size, from+bytes)
		if err := write(from, to); err != nil {
			return err
		}
		if paced {
			host.startWriteback(from, to-from)
		}
	}
	return nil
}

// awaitPiece waits for the turn of a write, and returns its size.
func awaitPiece() (bytes int64, paced bool) {
	switch {
	case Paced():
		Pace(PieceBytes)
		return PieceBytes, true
	case processSpreader.spreads(time.Since(processStart)):
		awaitSpread(spreadBytes)
		return spreadBytes, true
	}
	return unpacedBytes, false
}

// StartWriteback asks the system to write a range of f to the disk now. It is a hint and makes nothing durable.
func StartWriteback(f File, off, n int64) {
	if host, ok := f.(*osFile); ok {
		host.startWriteback(off, n)
	}
}
