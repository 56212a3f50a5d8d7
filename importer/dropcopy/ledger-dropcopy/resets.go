package main

// Why the incoming numbers begin again.
const (
	reasonReset   = "the sequence numbers were reset"
	reasonRestart = "the venue restarted its sequence numbers"
)

// restart makes the incoming numbers begin at 1, after which the venue cannot resend earlier messages.
func (s *session) restart(reason string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.release(s.state.Seen + 1)
	if err := s.queue.flush(); err != nil {
		return err
	}
	next := s.expected()
	if s.hasGap() {
		if err := s.recordMissing(next, s.state.Seen, reason); err != nil {
			return err
		}
	}
	rest, beforeReset := max(next, s.state.Seen+1), 0
	if s.awaitsLogout { // the connection still has the rest
		beforeReset = max(s.state.BeforeReset, rest)
	} else if !s.state.Ended || reason == reasonRestart {
		if err := s.recordMissing(rest, 0, reason); err != nil {
			return err
		}
	}
	// After a crash between these steps, the next Logon repeats them.
	s.state, s.gap = state{Ended: true, Restarted: next > 1, BeforeReset: beforeReset}, gap{}
	s.seen.Store(0)
	if err := s.save(); err != nil {
		return err
	}
	if err := s.store.persist(1); err != nil {
		s.queue.fail(err)
		return err
	}
	s.next.Store(1)
	s.state.Restarted = false
	return s.save()
}

// abandonRest reports that the connection from before a reset was not read to its end.
func (s *session) abandonRest() {
	if s.state.BeforeReset > 0 && s.recordMissing(s.state.BeforeReset, 0, reasonReset) == nil {
		s.state.BeforeReset = 0
		_ = s.save()
	}
}

// checkRestart asks for all messages again if the venue's numbers have gone back. The protocol would refuse its Logons
// until they pass the expected number, and then continue without the messages below.
func (s *session) checkRestart(evident bool) {
	s.mu.Lock()
	restarted := s.state.Restarted || evident
	s.mu.Unlock()
	if restarted {
		s.logf("the venue's sequence numbers have gone back, so the session asks for all messages from 1")
		_ = s.restart(reasonRestart) // a failure ends the program
	}
}

// suspectRestart is called if the venue expects our first message. It may have restarted its own numbers too, and
// passed the expected one while the session was down.
func (s *session) suspectRestart() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.continued {
		s.state.Restarted = true
		_ = s.save()
		s.disconnect()
	}
}
