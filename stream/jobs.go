package stream

import (
	"sync/atomic"
	"time"
)

// jobs are the background work of a writer that no append waits for. Each owns its state and its methods, and reaches
// the engine through the writer's first handle. The sealer, the group commit and the maker of WAL files are not among
// them, because they share the engine's mutex with appends.
type jobs struct {
	closing chan struct{} // closed when Close begins, which stops every job

	syncTicker    syncTicker
	retainer      retainer
	obsoleteFiles obsoleteFiles
	keys          keySaver
	state         stateKeeper
	compactor     compactor
	cataloguer    cataloguer
	indexer       indexer
}

// initJobs lets the jobs of s be woken, before they start.
func (all *jobs) initJobs(s *Stream, o OpenOptions) {
	all.closing = make(chan struct{})
	all.retainer.maintenance = o.Maintenance
	all.state.carrier = o.Carrier
	for _, j := range []*job{&all.syncTicker.job, &all.retainer.job, &all.obsoleteFiles.job, &all.keys.job,
		&all.compactor.job, &all.cataloguer.job, &all.indexer.job} {
		j.s, j.due, j.closing = s, make(chan struct{}, 1), all.closing
	}
}

// startJobs starts the jobs that always run. The syncTicker and the keySaver start when they have work.
func (all *jobs) startJobs() {
	all.obsoleteFiles.start(all.obsoleteFiles.run)
	all.retainer.start(all.retainer.run)
	all.compactor.start(all.compactor.run)
	all.cataloguer.start(all.cataloguer.run)
	all.indexer.start(all.indexer.run)
}

// stopJobs tells all jobs to end, and does not wait.
func (all *jobs) stopJobs() { close(all.closing) }

// awaitJobs waits for the stopped jobs that may use the log. Close waits for obsoleteFiles and the keySaver later,
// because the sealer can still give them work.
func (all *jobs) awaitJobs() {
	all.syncTicker.wait()
	all.retainer.wait()
	all.compactor.wait()
	all.cataloguer.wait()
	all.indexer.wait()
}

// A job has at most one goroutine, which can be woken, and which ends when the stream closes.
type job struct {
	s       *Stream
	due     chan struct{} // capacity 1; signals that there may be work
	closing <-chan struct{}
	done    atomic.Pointer[chan struct{}] // closed when the newest goroutine has ended; nil before the first
}

// start calls run in the job's goroutine. An earlier goroutine must have finished its work.
func (j *job) start(run func()) {
	done := make(chan struct{})
	j.done.Store(&done)
	go func() {
		defer close(done)
		run()
	}()
}

// wait returns when the job's goroutine has ended, or at once if it never had one.
func (j *job) wait() {
	if done := j.done.Load(); done != nil {
		<-*done
	}
}

// wake ends the current or the next call of next. It does not block.
func (j *job) wake() {
	select {
	case j.due <- struct{}{}:
	default:
	}
}

// next waits until the job is woken, or until the timer fires, which may be nil. It returns ErrClosed if the job must
// end.
func (j *job) next(timer <-chan time.Time) (woken bool, _ error) {
	select {
	case <-j.closing:
		return false, ErrClosed
	case <-j.due:
		return true, nil
	case <-timer:
		return false, nil
	}
}

// sleep waits for d, even if the job is woken. The error is ErrClosed if the job must end.
func (j *job) sleep(d time.Duration) error {
	select {
	case <-j.closing:
		return ErrClosed
	case <-time.After(d):
		return nil
	}
}
