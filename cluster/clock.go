package cluster

import (
	"context"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/core"
)

// heartbeatTicks is how often a leader is heard.
const heartbeatTicks = 2

// restTicks may pass at a follower that hears its leader before raft needs to know of them: the
// earliest election comes one later.
const restTicks = ticksPerElection - 1

// A clock is how long a follower's leader is silent. A node that hears one all the time is left alone
// by its timer, which is most of what an idle node would do.
type clock struct {
	every time.Duration // between two ticks
	heard time.Time     // when the leader was last
	given int           // ticks that the core has had since
	total int           // and in all

	wake    time.Time // when the timer is to ring
	stopped bool      // it has rung late since: the node was kept from running, and its leader maybe not
}

// rest returns for how long nothing can happen that a node needs its clock for.
func (c *clock) rest(lead core.Leadership, now time.Time) time.Duration {
	d := c.restFor(lead, now)
	c.wake = now.Add(d)
	return d
}

func (c *clock) restFor(lead core.Leadership, now time.Time) time.Duration {
	switch silent := now.Sub(c.heard); {
	case lead.Leads:
		return heartbeatTicks * c.every
	case lead.Leader != 0 && silent < restTicks*c.every:
		return restTicks*c.every - silent
	}
	return c.every
}

// due returns the ticks for the core after such a time. To a process that was stopped, or is on an overloaded
// machine, they come one by one: its leader's messages may be there, and are to be read before it campaigns.
func (c *clock) due(lead core.Leadership, now time.Time) int {
	ticks := 1
	c.stopped = c.stopped || !c.wake.IsZero() && now.Sub(c.wake) > c.every
	switch {
	case lead.Leads:
		ticks = heartbeatTicks
	case lead.Leader != 0 && now.Sub(c.heard) < restTicks*c.every:
		return 0
	case lead.Leader != 0 && !c.stopped:
		ticks = max(1, restTicks-c.given)
	}
	c.given += ticks
	c.total += ticks
	return ticks
}

// heard reports whether the leader is among those who sent messages. Raft counts from there, too.
func heard(messages []*pb.Message, lead core.Leadership) bool {
	return slices.ContainsFunc(messages, func(m *pb.Message) bool {
		t := m.GetType()
		return m.GetFrom() == lead.Leader && m.GetTerm() == lead.Term &&
			(t == pb.MsgApp || t == pb.MsgHeartbeat || t == pb.MsgSnap)
	})
}

func (c *clock) hear(now time.Time) { c.heard, c.given, c.stopped = now, 0, false }

// tick lets the node's clock go.
func (n *Node) tick() {
	every := n.o.ElectionTimeout / ticksPerElection
	t := time.NewTimer(every)
	defer t.Stop()
	for {
		e := n.running()
		rest := every
		if e != nil {
			rest = e.rest()
		}
		t.Reset(rest)
		select {
		case <-n.ctx.Done():
			return
		case <-n.roused:
			continue
		case <-t.C:
		}
		if e != nil {
			e.tick()
		}
	}
}

func (e *engine) rest() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.clock.rest(e.lead, time.Now())
}

func (e *engine) tick() {
	e.mu.Lock()
	ticks := e.clock.due(e.lead, time.Now())
	e.mu.Unlock()
	if ticks > 0 {
		e.step(core.Input{Ticks: ticks}, true)
	}
}

// leadFor waits until the core has had so many more ticks, which takes longer on an overloaded machine. It reports
// false if the node stops leading first, or if ctx ends.
func (e *engine) leadFor(ctx context.Context, ticks int) bool {
	read := func() (total int, leads bool) {
		e.mu.Lock()
		defer e.mu.Unlock()
		return e.clock.total, e.lead.Leads
	}
	start, _ := read()
	for ctx.Err() == nil && e.ctx.Err() == nil {
		now, leads := read()
		if !leads || now-start >= ticks {
			return leads
		}
		pause(ctx, e.n.o.ElectionTimeout/ticksPerElection)
	}
	return false
}
