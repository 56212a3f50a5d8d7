package stream

// A writer applies the standing policy unasked: when it opens, after a seal or the checkpoint that signs it, and on a
// timer. One that is opened for maintenance never does. So a wrong policy costs nothing if it is corrected before a
// program writes the stream.

import (
	"errors"
	"slices"
	"time"

	"example.com/ledger/retention"
)

// How often the standing policy is checked between seals, and how long after a failure.
const (
	retainInterval = 5 * time.Second
	retainRetry    = time.Minute
)

// retainPeriodically applies the standing policy until the stream is closed: segments age, and consumers
// release them, while nothing is appended. A tiered stream leaves this to its Tier, and a replica to its cluster.
func (s *Stream) retainPeriodically() {
	if s.replica || s.maintenance {
		return
	}
	timer := time.NewTimer(retainInterval)
	defer timer.Stop()
	retried := time.Now()
	for {
		select {
		case <-s.ticks.stop:
			return
		case <-timer.C:
		}
		timer.Reset(retainInterval)
		if time.Since(retried) >= retainRetry {
			retried = time.Now()
			s.retrySeal()
		}
		info := s.Info()
		if info.Tier != "" {
			continue
		}
		due, err := s.droppable(info.Retention)
		if len(due) > 0 {
			err = s.retainByPolicy(unlinkLater)
		}
		if errors.Is(err, ErrClosed) || errors.Is(err, ErrPoisoned) {
			return
		}
		s.noteOutcome(jobRetain, failure(EventRetained, "retention failed and will be retried", err))
		if err != nil {
			timer.Reset(retainRetry)
		}
	}
}

// retrySeal tries a failed seal again. Otherwise only the next full segment would, however long that takes.
func (s *Stream) retrySeal() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sealer.err != nil && !s.altering && s.usable() == nil {
		s.sealer.err = nil
		s.kickSealer()
	}
}

// droppable returns the segments that a policy selects and no consumer holds. Unlike a dry run it emits no
// event and does not ask the bucket, so it can be polled.
func (s *Stream) droppable(p retention.Policy) ([]retention.Dropped, error) {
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

func (internalAPI) Droppable(s *Stream, p retention.Policy) ([]retention.Dropped, error) {
	return s.droppable(p)
}

// applyPolicyUnasked is applyPolicy, unless the stream is open for maintenance.
func (s *Stream) applyPolicyUnasked(how unlinking) {
	if !s.maintenance {
		s.applyPolicy(how)
	}
}

// An unlinking says when the files of a policy's drop are unlinked.
type unlinking int

const (
	unlinkLater  unlinking = iota // by the background
	unlinkAtOnce                  // for the engine's own goroutines, which must not wait for a caller's Retain
	unlinkAside                   // as by Retain: the caller waits, but the sealer does not
)

// applyPolicy applies the standing policy. A failure is an event.
func (s *Stream) applyPolicy(how unlinking) {
	if s.ownPolicy().IsZero() { // the sealer must not wait for the turn without need
		return
	}
	if err := s.retainByPolicy(how); !errors.Is(err, ErrClosed) {
		s.noteOutcome(jobRetain, failure(EventRetained, "retention failed and will be retried after the next seal", err))
	}
}

// ownPolicy returns the rules that the engine itself applies now. What a replica drops is in its cluster's log.
func (s *Stream) ownPolicy() retention.Policy {
	if s.replica || s.policyChanging.Load() {
		return retention.Policy{}
	}
	info := s.Info()
	if info.Tier != "" {
		return retention.Policy{}
	}
	return info.Retention
}

// retainByPolicy reads the policy only when it has the turn, so it never applies one that has been replaced.
func (s *Stream) retainByPolicy(how unlinking) error {
	if how == unlinkAside {
		s.obsoleteFiles.asked.Lock()
		defer s.obsoleteFiles.asked.Unlock()
	}
	s.obsoleteFiles.using.Lock()
	defer s.obsoleteFiles.using.Unlock()
	_, err := s.retainInTurn(s.ownPolicy(), false, nil)
	if err != nil || how == unlinkLater {
		return err
	}
	if how == unlinkAside {
		return s.deleteObsoleteAside()
	}
	return s.deleteObsolete()
}

// suspendPolicy waits for a drop that is under way, and prevents further ones. A change of the policy may come with
// one that seals a segment, and that seal must not apply the old policy.
func (s *Stream) suspendPolicy() (resume func()) {
	s.obsoleteFiles.using.Lock()
	defer s.obsoleteFiles.using.Unlock()
	s.policyChanging.Store(true)
	return func() { s.policyChanging.Store(false) }
}

// ForMaintenance returns options for a writer that drops only what it is asked to.
func (internalAPI) ForMaintenance(o OpenOptions) OpenOptions {
	o.maintenance = true
	return o
}

// ApplyPolicy applies the standing policy now.
func (internalAPI) ApplyPolicy(s *Stream) { s.applyPolicy(unlinkAside) }

// Signed tells the engine that a checkpoint covers its sealed segments.
func (internalAPI) Signed(s *Stream) { s.applyPolicyUnasked(unlinkAtOnce) }
