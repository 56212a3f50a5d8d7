package stream

// A writer applies the stored retention policy automatically: when it opens, after a segment is sealed or signed, and
// on a timer. A writer opened for maintenance does not, so that an operator can fix a wrong policy before it deletes
// data.

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"example.com/ledger/retention"
)

// Between seals, the retention policy is checked every retainInterval. After a failure, the wait is retainRetry.
const (
	retainInterval = 5 * time.Second
	retainRetry    = time.Minute
	// After a checkpoint, the job sleeps carryRest times as long as that took. So one serves several quick seals.
	carryRest = 4
)

// A retainer is the job that applies the stored retention policy. Where a method takes a handle, the audit log
// attributes the drop to that handle's principal.
type retainer struct {
	job
	maintenance bool        // see OpenOptions
	suspended   atomic.Bool // see suspend
}

// run applies the retention policy on a timer, because segments age and consumers release them even
// while nothing is appended. A tiered stream leaves retention to its Tier, and a replica to its cluster.
func (r *retainer) run() {
	s := r.s
	if s.replica || r.maintenance {
		return
	}
	timer := time.NewTimer(retainInterval)
	defer timer.Stop()
	retried := time.Now()
	for {
		if _, err := r.next(timer.C); err != nil {
			return
		}
		timer.Reset(retainInterval)
		if time.Since(retried) >= retainRetry {
			retried = time.Now()
			r.retrySeal()
		}
		info := s.Info()
		if info.Tier != "" {
			continue
		}
		due, err := s.Droppable(info.Retention)
		var carrying time.Duration
		if len(due) > 0 {
			began := time.Now()
			if _, failed := s.state.carry(s, r.ownPolicy()); failed != nil { // which has reported it
				timer.Reset(retainRetry)
				carrying = retainInterval // each seal would wake the job for another try
			} else {
				carrying, err = time.Since(began), r.retain(s, unlinkLater)
			}
		}
		if errors.Is(err, ErrClosed) || errors.Is(err, ErrPoisoned) {
			return
		}
		s.noteOutcome(jobRetain, failure(EventRetained, "retention failed and will be retried", err))
		if err != nil {
			timer.Reset(retainRetry)
		}
		if r.sleep(min(carryRest*carrying, retainInterval)) != nil {
			return
		}
	}
}

// retrySeal retries a failed seal. Otherwise the retry would wait for the next full segment, which may take long.
func (r *retainer) retrySeal() {
	s := r.s
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sealer.err != nil && !s.altering && s.usable() == nil {
		s.sealer.err = nil
		s.kickSealer()
	}
}

// Droppable returns the segments that the policy p selects and that no consumer holds. It is suitable for polling
// because, unlike a dry run, it emits no event and does not ask the bucket.
func (s *Stream) Droppable(p retention.Policy) ([]retention.Dropped, error) {
	if p.IsZero() {
		return nil, nil
	}
	chosen, _, err := s.choose(p)
	if len(chosen) == 0 {
		return nil, err
	}
	readers, err := s.listConsumers()
	if err != nil {
		return nil, err
	}
	from, _, holds := held(readers)
	return slices.DeleteFunc(chosen, func(d retention.Dropped) bool { return holds && d.End > from }), nil
}

func (r *retainer) applyUnasked(s *Stream, how unlinking) {
	if !r.maintenance {
		r.apply(s, how)
	}
}

// An unlinking says when the files that the retention policy drops are unlinked.
type unlinking int

const (
	unlinkLater  unlinking = iota // by the background goroutine
	unlinkAtOnce                  // now, by an engine goroutine, which does not queue behind a running Retain
	unlinkAside                   // now, as Retain does: the sealer can continue while the files are unlinked
)

// apply applies the stream's retention policy, and reports a failure as an event.
func (r *retainer) apply(s *Stream, how unlinking) {
	if r.ownPolicy().IsZero() { // return early, so that the sealer does not wait needlessly for obsoleteFiles.using
		return
	}
	if how == unlinkAside {
		_, _ = s.state.carry(s, r.ownPolicy()) // a failure is an event
	}
	if err := r.retain(s, how); !errors.Is(err, ErrClosed) {
		s.noteOutcome(jobRetain, failure(EventRetained, "retention failed and will be retried after the next seal", err))
	}
}

// ownPolicy returns the retention policy that the engine itself must apply now. It is zero for a replica, whose drops
// come from the cluster's log, for a tiered stream, and while the policy is being changed.
func (r *retainer) ownPolicy() retention.Policy {
	if r.s.replica || r.suspended.Load() {
		return retention.Policy{}
	}
	info := r.s.Info()
	if info.Tier != "" {
		return retention.Policy{}
	}
	return info.Retention
}

// retain runs retention. It reads the policy under obsoleteFiles.using, so it never applies a replaced policy.
func (r *retainer) retain(s *Stream, how unlinking) error {
	if how == unlinkAside {
		s.obsoleteFiles.asked.Lock()
		defer s.obsoleteFiles.asked.Unlock()
	}
	s.obsoleteFiles.using.Lock()
	defer s.obsoleteFiles.using.Unlock()
	_, err := s.retainInTurn(r.ownPolicy(), false, nil)
	if err != nil || how == unlinkLater {
		return err
	}
	if how == unlinkAside {
		return s.obsoleteFiles.deleteAside()
	}
	return s.obsoleteFiles.deleteAll()
}

// suspend waits for a running drop, and stops policy-driven drops until resume is called. An Alter that changes
// the policy may also seal a segment, and that seal must not apply the old policy.
func (r *retainer) suspend() (resume func()) {
	r.s.obsoleteFiles.using.Lock()
	defer r.s.obsoleteFiles.using.Unlock()
	r.suspended.Store(true)
	return func() { r.suspended.Store(false) }
}

// ApplyRetention applies the stored retention policy now, also with OpenOptions.Maintenance. A failure is an
// EventRetained. It does nothing on a tiered stream, whose Tier applies the policy.
func (s *Stream) ApplyRetention() { s.retainer.apply(s, unlinkAside) }
