package disk

import (
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// Batches cause more bulk work than the fixed pace of pace.go allows. At full speed, however, each sealed segment
// delays the batches that meet it. So their bulk work is spread at a rate that follows their own.
const (
	// spreadFactor is the bulk work that is allowed for each appended byte. It causes at most 2.5: a byte of a sealed
	// file, one of a new log file, and two discounted passes in memory.
	spreadFactor = 3
	// spreadRateMin is the fixed pace, in bytes per second.
	spreadRateMin = float64(PieceBytes * time.Second / pieceEvery)
	// bulkRate is the rate of appends above which nothing is spread, because the pauses would cost throughput.
	bulkRate = 256 << 20
	// spreadBytes is how much is written at once.
	spreadBytes = 256 << 10
	// spreadMemory is the time over which the rate of appends is averaged.
	spreadMemory = 50 * time.Millisecond
	// timerSlack is how late a sleep may end. Later pieces make up for that, or the timer would set the rate.
	timerSlack = time.Millisecond
)

// A spreader is a pacer with a varying rate.
type spreader struct {
	until atomic.Int64 // the end of spreading

	mu   sync.Mutex
	rate float64       // of appends, in bytes per second
	last time.Duration // the time of the latest append
	next time.Duration // the earliest time of another piece
}

var processSpreader spreader

// Appended says that callers have waited for batches of so many bytes.
func Appended(bytes int64) { processSpreader.appended(time.Since(processStart), bytes) }

// awaitSpread sleeps until the turn of so many bytes, which leaves the disk and the processor to appends.
func awaitSpread(bytes int) { time.Sleep(processSpreader.reserve(time.Since(processStart), bytes)) }

func (s *spreader) appended(now time.Duration, bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	since := max(0, now-s.last)
	s.last = now
	s.rate *= math.Exp(-since.Seconds() / spreadMemory.Seconds())
	s.rate += float64(bytes) / spreadMemory.Seconds()
	if s.rate < bulkRate {
		s.until.Store(int64(now + foregroundLasts))
	}
}

func (s *spreader) spreads(now time.Duration) bool { return now >= 0 && int64(now) < s.until.Load() }

// reserve returns how long a piece has to wait for its turn.
func (s *spreader) reserve(now time.Duration, bytes int) time.Duration {
	if !s.spreads(now) {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	turn := min(max(now-timerSlack, s.next), now+foregroundLasts)
	seconds := float64(bytes) / max(spreadRateMin, spreadFactor*s.rate)
	s.next = turn + time.Duration(seconds*float64(time.Second))
	return max(0, turn-now)
}
