package server

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// consumerLocksMax is how many consumer names a connection may hold. Each may cost a file descriptor.
const consumerLocksMax = 4096

// A consumerLock passes on the consumer requests of one wire handle or store.Consumer, and holds the name that
// they lock. It can lock only once, so a holder that has lost its name is refused for good. See ADR 0053.
type consumerLock struct {
	count *atomic.Int32 // of the names that its connection holds

	mu       sync.RWMutex // a request holds it, so the name is not freed while a commit is under way
	name     string       // empty until it is locked
	term     uint64       // of the leader that gave the name; 0 outside a cluster
	free     func()
	released bool
}

// do is Handle.Consumer with protocol.ActionLock.
func (l *consumerLock) do(ctx context.Context, h *Handle, who *Principal, m *protocol.Commit) (protocol.End, error) {
	if err := h.mayUseConsumer(who, m); err != nil {
		return protocol.End{}, err
	}
	if m.Action == protocol.ActionLock {
		return protocol.End{}, l.lock(h, m.Name)
	}
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.name == "" || l.name != m.Name {
		return h.consumer(ctx, m, 0)
	}
	if err := l.check(h); err != nil {
		return protocol.End{}, err
	}
	return h.consumer(ctx, m, l.term)
}

// lock takes a name, or confirms that it is still held.
func (l *consumerLock) lock(h *Handle, name string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.released:
		return wire.ErrNoHandle
	case l.name != "" && l.name != name:
		return fmt.Errorf("%w: the handle has already locked the consumer %s", stream.ErrOption, l.name)
	case l.name != "":
		return l.check(h)
	}
	if l.count.Add(1) > consumerLocksMax {
		l.count.Add(-1)
		return fmt.Errorf("%w: %d consumer names on one connection", wire.ErrOverloaded, consumerLocksMax)
	}
	term, err := h.registry.mode.leaderTerm()
	if err == nil {
		l.free, err = h.registry.mode.lockConsumer(h, name, term)
	}
	if err != nil {
		l.count.Add(-1)
		return err
	}
	l.name, l.term = name, term
	return nil
}

// check returns stream.ErrConsumerBusy if the name was lost. The caller holds l.mu.
func (l *consumerLock) check(h *Handle) error {
	term, err := h.registry.mode.leaderTerm()
	if err != nil || term != l.term || l.released {
		return fmt.Errorf("%w: the lock on %s has ended", stream.ErrConsumerBusy, l.name)
	}
	return nil
}

// release frees the name once the requests that are under way have ended.
func (l *consumerLock) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.name != "" && !l.released {
		l.free()
		l.count.Add(-1)
	}
	l.released = true
}

func (standalone) leaderTerm() (uint64, error) { return 0, nil }

// lockConsumer takes the lock of stream.Consume, which also excludes programs that open the directory.
func (standalone) lockConsumer(h *Handle, name string, _ uint64) (free func(), err error) {
	if err := h.registry.checkIdentity(h.entry); err != nil {
		return nil, err
	}
	c, err := stream.OpenConsumer(h.Dir(), name)
	if err != nil {
		return nil, err
	}
	lock, err := streamdir.LockConsumer(disk.OS(), h.Dir(), c.Name())
	if err != nil {
		return nil, err
	}
	return func() { _ = lock.Close() }, nil // nothing was written to it
}

func (n clustered) leaderTerm() (uint64, error) {
	leader := n.node.Leader()
	if !leader.Here {
		return 0, &wire.LeaderError{Service: leader.Service}
	}
	return leader.Term, nil
}

// A lockedName is a consumer's name in one term. A lock from an earlier term excludes nothing.
type lockedName struct {
	stream [16]byte
	name   string
	term   uint64
}

func (n clustered) lockConsumer(h *Handle, name string, term uint64) (free func(), err error) {
	key := lockedName{stream: h.entry.id, name: name, term: term}
	if _, taken := n.r.lockedNames.LoadOrStore(key, nil); taken {
		return nil, fmt.Errorf("%w: %s", stream.ErrConsumerBusy, name)
	}
	return func() { n.r.lockedNames.Delete(key) }, nil
}
