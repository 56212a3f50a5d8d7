package server

import (
	"fmt"
	"sync/atomic"
	"testing"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// lockProbes is for one connection: a handle locks a single name, and no other connection may ask for it.
func lockProbes(u user, connection int) []probe {
	lock := func(needs string, handle uint32, owner string) probe {
		m := &protocol.Commit{Handle: handle, Action: protocol.ActionLock, Name: fmt.Sprint(owner, ".locked", connection)}
		return probe{needs, m, &protocol.End{}, func() bool { return true }, nil}
	}
	return []probe{lock("r", handleA, u.name), lock("r", handleA, u.name), lock("a", handleB, "other")}
}

func TestConsumerLockOfHandle(t *testing.T) {
	longtest.Slow(t)
	atEachSite(t, func(t *testing.T, s *site) {
		s.grant("ops admin *")
		r := s.raw("ops")
		do := func(handle uint32, a protocol.Action, name string) error {
			return r.want(r.ask(&protocol.Commit{Handle: handle, Action: a, Name: name, Value: 1}), &protocol.End{})
		}
		holder, other := r.open(&protocol.Open{Name: "a"}).Handle, r.open(&protocol.Open{Name: "a"}).Handle
		check(t, do(holder, protocol.ActionLock, "c"))
		check(t, do(holder, protocol.ActionLock, "c"))
		wantError(t, "a second name", do(holder, protocol.ActionLock, "d"), stream.ErrOption)
		wantError(t, "a second handle", do(other, protocol.ActionLock, "c"), stream.ErrConsumerBusy)
		check(t, do(other, protocol.ActionCommit, "c"))

		// Handles that hold a name leave the connection its limit of others.
		for range handlesMax - 1 {
			r.open(&protocol.Open{Name: "a"})
		}
		wantError(t, "one handle more", r.want(r.ask(&protocol.Open{Name: "a"}), &protocol.Opened{}), wire.ErrOverloaded)
	})
}

// A request may have found its handle just before that was released.
func TestConsumerLockRefusesLateRequests(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		h, err := s.server.registry.Acquire(bounded(t), "a")
		check(t, err)
		defer h.Release()
		who, _ := TokenAccess("secret").Token("secret")
		var count atomic.Int32
		do := func(l *consumerLock, a protocol.Action) error {
			_, err := l.do(bounded(t), h, who, &protocol.Commit{Action: a, Name: "c", Value: 1})
			return err
		}
		l := &consumerLock{count: &count}
		check(t, do(l, protocol.ActionLock))
		l.release()
		wantError(t, "a late commit", do(l, protocol.ActionCommit), stream.ErrConsumerBusy)
		wantError(t, "a late lock", do(l, protocol.ActionLock), wire.ErrNoHandle)

		count.Add(consumerLocksMax)
		wantError(t, "a name too many", do(&consumerLock{count: &count}, protocol.ActionLock), wire.ErrOverloaded)
		if n := count.Load(); n != consumerLocksMax {
			t.Errorf("%d names are counted, want %d", n, consumerLocksMax)
		}
	})
}
