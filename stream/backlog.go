package stream

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/retention"
)

// A Backlog makes the writer wait for its slowest named consumer. The zero value doesn't.
//
// It is checked where a segment begins, so consumers may be further back by a segment
// and a batch. It is one of the stream's settings, for every writer. A consumer that stands still is waited for once: after Wait the writer
// goes on, and doesn't wait for it again before it has caught up.
type Backlog struct {
	Records uint64        // that a consumer may have left to read before appends wait; 0 is any number
	Wait    time.Duration // how long they wait, at most; 0 means BacklogWaitDefault
}

// BacklogWaitDefault is how long appends wait for a consumer where nothing else is said.
const BacklogWaitDefault = 10 * time.Second

// How often the writer reads the consumers' positions while it waits for them: they may
// be committed by other processes.
const (
	backlogPollMin = time.Millisecond
	backlogPollMax = 50 * time.Millisecond
)

func (b Backlog) limit() time.Duration {
	if b.Wait == 0 {
		return BacklogWaitDefault
	}
	return b.Wait
}

// setBacklog starts to apply a limit. Under mu.
func (s *Stream) setBacklog(b Backlog) {
	s.backlog, s.outwaited, s.heldSince = b, false, time.Time{}
	s.limitsLag.Store(b.Records > 0)
}

// appendingFor returns a handle whose appends wait for no consumer after ctx has ended. Only a stream that may wait
// pays for a new one.
func (s *Stream) appendingFor(ctx context.Context) *Stream {
	if !s.limitsLag.Load() {
		return s
	}
	return s.WithContext(ctx)
}

// awaitConsumersLocked waits until the slowest named consumer is near enough for a new
// segment. Under mu, which it releases meanwhile. The wait also ends with the handle's request.
func (s *Stream) awaitConsumersLocked() error {
	ctx := orBackground(s.ctx)
	for poll := backlogPollMin; ; poll = min(2*poll, backlogPollMax) {
		end := s.appended
		s.mu.Unlock()
		position, name, ok, err := s.slowest(true)
		s.mu.Lock()
		if err := s.usable(); err != nil {
			return err
		}
		if err != nil || !ok || position >= end || end-position <= s.backlog.Records {
			s.outwaited, s.heldSince = false, time.Time{}
			return nil // positions that can't be read hold nobody back: Stats reports them
		}
		if s.outwaited {
			return nil
		}
		if s.loan != 0 { // the store's own route knows the caller's deadline
			return errRecalled
		}
		if s.heldSince.IsZero() {
			s.heldSince = time.Now()
		}
		if poll == backlogPollMin {
			s.counts.consumerWaits++
			s.emit(Event{Kind: EventWriteStall, From: Seq(position), To: Seq(end),
				Err: fmt.Errorf("appends wait for consumer %s, which has %d records to read", name,
					end-position)})
		}
		if limit := s.backlog.limit(); time.Since(s.heldSince) >= limit {
			s.outwaited = true
			s.emit(Event{Kind: EventWriteStall, From: Seq(position), To: Seq(end),
				Err: fmt.Errorf("appends no longer wait for consumer %s: timed out after %v", name, limit)})
			return nil
		}
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("ledger: nothing was appended to %s while it waited for consumer %s: %w", s.dir, name, err)
		}
		s.mu.Unlock()
		select {
		case <-ctx.Done():
		case <-s.closing: // Close
		case <-time.After(poll):
		}
		s.mu.Lock()
	}
}

// slowest returns the position and the name of the consumer that has most to read; ok is
// false where there is none. With readers, the holds of replays do not count.
func (s *Stream) slowest(readers bool) (position uint64, name string, ok bool, err error) {
	cs, err := s.listConsumers()
	if readers {
		cs = withoutReplayHolds(cs)
	}
	for _, c := range cs {
		if !ok || uint64(c.Position.Seq) < position {
			position, name, ok = uint64(c.Position.Seq), c.Name, true
		}
	}
	return position, name, ok, err
}

// noteUnread counts and reports what retention has dropped before the slowest consumer
// had read it.
func (s *Stream) noteUnread(dropped []retention.Dropped, readers []ConsumerInfo) {
	slow := slices.MinFunc(readers, func(a, b ConsumerInfo) int { return cmp.Compare(a.Position.Seq, b.Position.Seq) })
	unread := uint64(0)
	for _, d := range dropped {
		unread += d.End - min(d.End, max(d.First, uint64(slow.Position.Seq)))
	}
	if unread == 0 {
		return
	}
	s.mu.Lock()
	s.counts.unread += unread
	s.mu.Unlock()
	s.emit(Event{Kind: EventUnread, From: slow.Position.Seq, To: Seq(dropped[len(dropped)-1].End),
		Err: fmt.Errorf("retention dropped %d records that consumer %s had not read", unread, slow.Name)})
}
