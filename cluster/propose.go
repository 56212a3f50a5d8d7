package cluster

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/core"
)

// entryBytes is up to where commands are gathered in one entry.
const entryBytes = 256 << 10

// newRequest makes the request of a command, whose body is copied.
func newRequest(c command.Command, term uint64) *request {
	b := make([]byte, command.EntryHead, command.EntryHead+c.Size())
	return &request{entry: c.Append(b), term: term, done: make(chan result, 1),
		alone: c.Kind == command.Create || c.Kind == command.Remove || c.Kind == command.Alter ||
			c.Kind == command.CreateSet || c.Kind == command.GrowSet || c.Kind == command.RemoveSet ||
			c.Kind == command.AlterSchema}
}

// do gets a request into the log and waits until it is applied here.
func (e *engine) do(ctx context.Context, r *request) result {
	if e.queue.add(r) {
		e.proposeAfterOthers()
	}
	return e.outcome(ctx, r)
}

// outcome returns what became of a request that is in the queue or beyond it.
func (e *engine) outcome(ctx context.Context, r *request) result {
	select {
	case x := <-r.done:
		return x
	default:
	}
	select {
	case x := <-r.done:
		return x
	case <-ctx.Done():
		return result{err: errors.Join(ErrUnknown, ctx.Err())}
	case <-e.ctx.Done():
	}
	select {
	case x := <-r.done:
		return x
	default:
		return result{err: ErrUnknown}
	}
}

// proposeAfterOthers is proposeQueued for callers that wait: others that the last entry woke are about
// to append again, and share this one if they can run now. See ADR 0035.
func (e *engine) proposeAfterOthers() {
	runtime.Gosched()
	e.proposeQueued()
}

// proposeQueued proposes what waits. While it waits for the core others add to it.
func (e *engine) proposeQueued() {
	e.mu.Lock()
	if e.gathering() {
		e.mu.Unlock()
		return
	}
	requests := append(e.held, e.queue.take()...)
	if len(requests) == 0 {
		e.mu.Unlock()
		return
	}
	if e.held = nil; e.handing > 0 {
		e.held = requests
		e.mu.Unlock()
		return
	}
	groups, in := gather(requests, time.Now().UnixNano())
	out := e.stepLocked(in)
	for i, group := range groups {
		var err error
		if i >= len(out.Proposed) {
			err = ErrUnknown // the node stops
		} else {
			err = refusal(out.Proposed[i].Err)
		}
		if err == nil {
			e.flight.add(out.Proposed[i].Position, group)
			continue
		}
		for _, r := range group {
			r.finish(result{err: err})
		}
	}
	work := len(e.writes) > 0 && !e.writing
	e.mu.Unlock()
	if work {
		e.write()
	}
}

// gathering reports whether requests wait for the end of a write: those that come during one are an
// entry together, which costs each node as much as one of them. Whoever writes has them proposed then.
// Under mu.
func (e *engine) gathering() bool {
	return e.writing && e.lead.Leads && len(e.held) == 0 && e.queue.size() < entryBytes
}

// gather puts requests into few entries. A single one is its entry.
func gather(requests []*request, clock int64) (groups [][]*request, in core.Input) {
	for len(requests) > 0 {
		first := requests[0]
		n, size := 1, len(first.entry)
		for !first.alone && n < len(requests) && !requests[n].alone && requests[n].term == first.term &&
			size+len(requests[n].entry) <= entryBytes {
			size += len(requests[n].entry)
			n++
		}
		entry := first.entry
		if n > 1 {
			entry = make([]byte, command.EntryHead, size)
			for _, r := range requests[:n] {
				entry = append(entry, r.entry[command.EntryHead:]...)
			}
		}
		command.Begin(entry, clock)
		in.Proposals = append(in.Proposals, core.Proposal{Data: entry, Term: first.term})
		groups = append(groups, requests[:n])
		requests = requests[n:]
	}
	return groups, in
}

// refusal turns the core's errors into those of this package.
func refusal(err error) error {
	switch {
	case errors.Is(err, core.ErrNotLeader), errors.Is(err, core.ErrNoLeader):
		return ErrNotLeader
	case errors.Is(err, core.ErrBusy):
		return ErrBusy
	case errors.Is(err, core.ErrChanging):
		return ErrMember
	}
	return err
}

// moot reports whether a message only says what is committed, to a node that was sent more than that:
// the next commit comes soon, and heartbeats have it, too. One that answers a heartbeat's answer is how
// raft finds out that a node lost what it was sent.
func moot(m *pb.Message, after []*pb.Message) bool {
	return m.GetType() == pb.MsgApp && len(m.GetEntries()) == 0 && m.GetIndex() > m.GetCommit() &&
		!slices.ContainsFunc(after, func(x *pb.Message) bool { return x.GetType() == pb.MsgHeartbeatResp })
}
