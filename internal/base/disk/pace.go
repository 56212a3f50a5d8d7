package disk

import (
	"math"
	"sync"
	"time"

	"example.com/ledger/internal/base/parallel"
)

// A small sync takes as long as the disk needs for everything ahead of it, and a goroutine that waits for the
// network is not noticed while all processors are busy. So while callers wait for synced appends, bulk work that
// nobody awaits is done in pieces, at a rate that follows that of the appends. The pace is the process's, as the
// processors are. ADR 0084 has the reasons.
const (
	// PieceBytes is how much paced work writes or sends at once, at the lowest rate.
	PieceBytes = 64 << 10
	// unpacedBytes is how much is written before looking again whether work is paced.
	unpacedBytes = 1 << 20
	// stepBytes is how much awaited work leaves to one sync. Where syncs are slow it leaves more, to keep stepRate.
	stepBytes = 256 << 10
	stepRate  = 128 << 20 // bytes per second
	// memoryDiscount is how many bytes of work in memory count as one that is written.
	memoryDiscount = 4
	// networkDiscount is the same for bytes that are sent.
	networkDiscount = 2

	// workFactor is the bulk work that is allowed for each appended byte. It causes at most 2.5: a byte of a sealed
	// file, one of a new log file, and two discounted passes in memory.
	workFactor = 3
	// workRateMin is the lowest rate of bulk work, in bytes per second: one piece for each tick of the timer.
	workRateMin = 64 << 20
	// lightRate is the rate of appends up to which the network is paced too.
	lightRate = 8 << 20
	// bulkRate is the rate of appends above which nothing is paced, because the pauses would cost throughput.
	bulkRate = 128 << 20
	// busyRate takes its place while syncs fill busyShare of the time, as those of a caller at full speed do.
	busyRate  = 12 << 20
	busyShare = 0.6

	// rateMemory is the time over which the rate of appends is averaged, and for which one has an effect.
	rateMemory = 50 * time.Millisecond
	// turnWaitMax is the longest wait for a turn.
	turnWaitMax = 10 * time.Millisecond
	// timerSlack is how late a sleep may end. Later pieces make up for that, or the timer would set the rate.
	timerSlack = time.Millisecond
	// instantSync is the time below which a sync has waited for no device, as on tmpfs.
	instantSync = 20 * time.Microsecond
)

// A pacer hands out the times of pieces. Its times are those of parallel.Now.
type pacer struct {
	appends *parallel.Clock

	mu   sync.Mutex
	rate float64       // of appends, in bytes per second
	busy float64       // the share of the time that their syncs take
	last time.Duration // the time of both
	next time.Duration // the earliest time of another piece
}

var processPacer = pacer{appends: &parallel.Synced}

// Appended says that callers have waited for appends of so many bytes.
func Appended(bytes int64) { processPacer.appended(parallel.Now(), bytes) }

// Synced is Appended for a sync that has just ended.
func Synced(began time.Time, bytes int64) {
	if took := time.Since(began); took > instantSync {
		processPacer.synced(parallel.Now(), took, bytes)
	}
}

// Behind says that so many appended bytes have had to wait for paced work. The pace rises to match them.
func Behind(bytes int64) { processPacer.count(parallel.Now(), bytes) }

// Light reports whether callers wait for appends, and those are so few that any node can catch up at the pace.
func Light() bool {
	rate, paces := processPacer.load(parallel.Now())
	return paces && rate <= lightRate
}

// Pace waits until so many bytes of bulk work may be written.
func Pace(bytes int) {
	time.Sleep(processPacer.reserve(parallel.Now(), bytes))
	parallel.GiveWayAlways()
}

// PaceMemory is Pace for bytes that are only encoded or checked.
func PaceMemory(bytes int) { Pace(bytes / memoryDiscount) }

// PaceNetwork is Pace for bytes that are sent to a node that catches up.
func PaceNetwork(bytes int) {
	if Light() {
		Pace(bytes / networkDiscount)
	}
}

func (p *pacer) appended(now time.Duration, bytes int64) {
	p.count(now, bytes)
	p.appends.Note(now)
}

func (p *pacer) synced(now, took time.Duration, bytes int64) {
	p.appended(now, bytes)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busy += took.Seconds() / rateMemory.Seconds()
}

func (p *pacer) count(now time.Duration, bytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	since := max(0, now-p.last)
	p.last = now
	remembered := math.Exp(-since.Seconds() / rateMemory.Seconds())
	p.busy *= remembered
	p.rate *= remembered
	p.rate += float64(bytes) / rateMemory.Seconds()
}

// load returns the rate of appends if work is paced.
func (p *pacer) load(now time.Duration) (rate float64, paces bool) {
	if !p.appends.IsWithin(now, rateMemory) {
		return 0, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.busy > busyShare {
		return p.rate, p.rate < busyRate
	}
	return p.rate, p.rate < bulkRate
}

func workRate(appendRate float64) float64 { return max(workRateMin, workFactor*appendRate) }

// reserve returns how long a piece has to wait for its turn.
func (p *pacer) reserve(now time.Duration, bytes int) time.Duration {
	rate, paces := p.load(now)
	if !paces {
		return 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	turn := min(max(now-timerSlack, p.next), now+turnWaitMax)
	seconds := float64(bytes) / workRate(rate)
	p.next = turn + time.Duration(seconds*float64(time.Second))
	return max(0, turn-now)
}

// piece returns the size of the next write.
func (p *pacer) piece(now time.Duration) (bytes int, paces bool) {
	rate, paces := p.load(now)
	if !paces {
		return unpacedBytes, false
	}
	return PieceBytes * int(workRate(rate)/workRateMin), true
}

// writeInPieces is WriteAt for a file that Make fills. While work is paced, each piece is on its way to the disk before
// the next is written, so that the file's sync has little left to do. A file of one piece never waits.
func (f *osFile) writeInPieces(b []byte, off int64) (written int, _ error) {
	for written < len(b) {
		size, paces := processPacer.piece(parallel.Now())
		if paces && f.unsent.Load() >= int64(size) {
			f.unsent.Store(0)
			Pace(size)
			f.startWriteback(0, 0)
		}
		n, err := f.writePiece(b[written:], size, off+int64(written))
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// A filling is how a new file is written beside synced appends.
type filling int

const (
	fillAtOnce filling = iota
	fillPaced
	fillInSteps
)

// AtOnce returns a fill that is not paced, for a single file that a caller waits for.
func AtOnce(fill func(File) error) func(File) error { return fillAs(fillAtOnce, fill) }

// PacedUntil returns a fill for background work that a caller may come to wait for. When awaited is closed, the rest is
// written at once.
func PacedUntil(awaited <-chan struct{}, fill func(File) error) func(File) error {
	return func(f File) error {
		if host, ok := f.(*osFile); ok {
			host.awaited = awaited
		}
		return fill(f)
	}
}

func (f *osFile) isFilledAtOnce() bool {
	select {
	case <-f.awaited:
		return true
	default:
		return f.filling == fillAtOnce
	}
}

// Awaited returns a fill for a long copy that a caller waits for. It never sleeps. Beside synced appends it syncs after
// each small step, so the device sets its rate, and an append waits for one step at most.
func Awaited(fill func(File) error) func(File) error { return fillAs(fillInSteps, fill) }

func fillAs(how filling, fill func(File) error) func(File) error {
	return func(f File) error {
		if host, ok := f.(*osFile); ok {
			host.filling = how
		}
		return fill(f)
	}
}

// writeInSteps is WriteAt for an Awaited fill. The last step is left to the sync of Make.
func (f *osFile) writeInSteps(b []byte, off int64) (written int, _ error) {
	for written < len(b) {
		size := unpacedBytes
		if _, paces := processPacer.load(parallel.Now()); paces {
			if err := f.endFullStep(); err != nil {
				return written, err
			}
			size = stepBytes
		}
		n, err := f.writePiece(b[written:], size, off+int64(written))
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// endFullStep syncs if a step has been written. The quickest sync of the file sizes its further steps.
func (f *osFile) endFullStep() error {
	step := f.step.Load()
	if f.unsent.Load() < max(stepBytes, step) {
		return nil
	}
	f.unsent.Store(0)
	began := time.Now()
	err := f.DataSync()
	fits := 1 + int64(time.Since(began).Seconds()*stepRate)
	if step == 0 || fits < step {
		f.step.Store(fits)
	}
	return err
}

// writePiece writes at most size bytes of b.
func (f *osFile) writePiece(b []byte, size int, off int64) (int, error) {
	giveWayAt(off)
	n, err := f.f.WriteAt(b[:min(len(b), size)], off)
	f.unsent.Add(int64(n))
	return n, Classify(err)
}

// giveWayAt precedes a write to a new file. A small file has only one, and appends may wait for it.
func giveWayAt(off int64) {
	if off > 0 {
		parallel.GiveWayAlways()
	}
}

// StartWriteback asks the system to write a range of f to the disk now. It is a hint and makes nothing durable.
func StartWriteback(f File, off, n int64) {
	if host, ok := f.(*osFile); ok {
		host.startWriteback(off, n)
	}
}
