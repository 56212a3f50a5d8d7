package stream

import (
	"errors"
	"fmt"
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
	if s.replica {
		return
	}
	timer := time.NewTimer(retainInterval)
	defer timer.Stop()
	for {
		select {
		case <-s.ticks.stop:
			return
		case <-timer.C:
		}
		timer.Reset(retainInterval)
		info := s.Info()
		if info.Tier != "" {
			continue
		}
		due, err := s.droppable(info.Retention)
		if len(due) > 0 {
			_, err = s.retain(info.Retention, false, nil)
		}
		if errors.Is(err, ErrClosed) || errors.Is(err, ErrPoisoned) {
			return
		}
		if err != nil {
			s.emit(Event{Kind: EventRetained, Err: fmt.Errorf("retention failed and will be retried: %w", err)})
			timer.Reset(retainRetry)
		}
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
	readers, err := consumers(s.fsys, s.dir, s.id, s.published.Load())
	if err != nil {
		return nil, err
	}
	from, _, holds := held(readers)
	return slices.DeleteFunc(chosen, func(d retention.Dropped) bool { return holds && d.End > from }), nil
}

func (internalAPI) Droppable(s *Stream, p retention.Policy) ([]retention.Dropped, error) {
	return s.droppable(p)
}
