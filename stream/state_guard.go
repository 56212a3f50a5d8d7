package stream

// Two guards protect kept.json like the records. drops.json says that the file exists, so that its loss shows. And on a
// stream with tamper evidence, a user's change of the file needs the key, and is in the audit log.

import "example.com/ledger/internal/format/statefile"

// promiseState notes in drops.json that the stream has a kept.json. The caller holds obsoleteFiles.using.
func (s *Stream) promiseState() error {
	s.mu.Lock()
	drops := s.drops
	s.mu.Unlock()
	if drops.Kept {
		return nil
	}
	drops.Kept = true
	return s.replaceDrops(drops, nil)
}

// beginStateChange records in the audit log that content replaces kept.json. Without a reason, retention only carries
// the state forward, which the log need not record. See beginAction.
func (s *Stream) beginStateChange(reason string, content []byte) (done func(error), err error) {
	done = func(error) {}
	if reason == "" || !s.Info().Evidence {
		return done, nil
	}
	a := Action{Kind: ActionState, Reason: reason, NewState: statefile.Digest(content)}
	a.OldState, err = statefile.DigestIn(s.fsys, s.dir)
	if err != nil || a.OldState == a.NewState {
		return done, err
	}
	return s.beginAction(a)
}
