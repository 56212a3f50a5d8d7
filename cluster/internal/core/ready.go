package core

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// collect takes out of raft all that is ready to be done.
func (c *Core) collect(out *Output) {
	for c.node.HasReady() {
		ready := c.node.Ready()
		if l := c.leadership(); l != c.lead {
			if l.Leads && (!c.lead.Leads || l.Term != c.lead.Term) {
				c.ownFrom = firstOfTerm(ready, l.Term)
			}
			if c.lead = l; l.Leader != 0 {
				c.ledTerm = l.Term
			}
			out.Leadership = &l
		}
		for _, r := range ready.ReadStates {
			if id, ok := readID(r.RequestCtx); ok {
				out.Reads = append(out.Reads, Read{ID: id, Index: r.Index})
			}
		}
		if n := len(ready.Entries); n > 0 {
			c.last = ready.Entries[n-1].GetIndex()
		}
		gate := c.writes(ready, out)
		for _, m := range ready.Messages {
			switch m.GetTo() {
			case raft.LocalAppendThread:
			case raft.LocalApplyThread:
				c.queueApplies(m, gate)
			case c.config.ID:
				c.ignore(c.node.Step(m))
			default:
				if m.GetType() != pb.MsgVote && !c.muted(m) { // those wait for a write
					out.Messages = append(out.Messages, m)
				}
			}
		}
	}
	c.handOut(out)
}

// firstOfTerm is the index of the entry with which a new leader begins its term.
func firstOfTerm(ready raft.Ready, term uint64) uint64 {
	for _, e := range ready.Entries {
		if e.GetTerm() == term {
			return e.GetIndex()
		}
	}
	return 0
}

// writes hands out what raft wants written. A commit index that reaches a change of the
// membership is synced before the change is applied: a node that came back without it would
// count its votes by the old membership. The id of the write that has it is returned, or 0.
//
// Nor does a node ask for votes in a term that isn't on its disk, as raft would let it. The others'
// votes are enough to lead: after a power cut it would begin the same term once more, get the same
// votes, and log other entries under numbers that it had used.
func (c *Core) writes(ready raft.Ready, out *Output) (gate uint64) {
	var w *Write
	var asks []*pb.Message
	for _, m := range ready.Messages {
		if m.GetType() == pb.MsgVote {
			asks = append(asks, m)
		}
		if m.GetTo() == raft.LocalAppendThread {
			w = &Write{Entries: m.GetEntries(), Sync: ready.MustSync, responses: m.GetResponses()}
			if !raft.IsEmptyHardState(ready.HardState) {
				w.HardState = ready.HardState
			}
		}
	}
	if changesMembership(ready.CommittedEntries) || len(asks) > 0 {
		if w == nil {
			w = &Write{}
		}
		if w.HardState == nil {
			w.HardState = c.node.BasicStatus().HardState
		}
		w.Sync = true
		w.responses = slices.Concat(w.responses, asks)
	}
	if w == nil {
		return 0
	}
	c.order(w, out)
	if changesMembership(ready.CommittedEntries) {
		return w.id
	}
	return 0
}

func (c *Core) order(w *Write, out *Output) {
	c.writeID++
	w.id = c.writeID
	out.Writes = append(out.Writes, *w)
}

func isChange(e *pb.Entry) bool { return e.GetType() != pb.EntryNormal }

func changesMembership(entries []*pb.Entry) bool {
	return slices.ContainsFunc(entries, isChange)
}

// queueApplies takes in committed entries. A change of the membership ends an Apply, so
// that what comes after it is applied under the new one.
func (c *Core) queueApplies(m *pb.Message, gate uint64) {
	entries := m.GetEntries()
	from := 0
	for i, e := range entries {
		if isChange(e) {
			c.waiting = append(c.waiting, Apply{Entries: entries[from : i+1 : i+1], gate: gate})
			from = i + 1
		}
	}
	if from < len(entries) {
		c.waiting = append(c.waiting, Apply{Entries: entries[from:], gate: gate})
	}
	c.waiting[len(c.waiting)-1].responses = m.GetResponses()
}

// handOut gives out what may be applied now.
func (c *Core) handOut(out *Output) {
	for len(c.waiting) > 0 && !c.changing && c.waiting[0].gate <= c.written {
		a := c.waiting[0]
		c.waiting = c.waiting[1:]
		c.changing = a.change() != nil
		out.Applies = append(out.Applies, a)
		c.applying++
	}
}

// appliedBatch takes back what was applied.
func (c *Core) appliedBatch(a Apply) error {
	c.applying--
	if e := a.change(); e != nil {
		change, err := decodeChange(e)
		if err != nil {
			return fmt.Errorf("core: entry %d: %w", e.GetIndex(), err)
		}
		conf := c.node.ApplyConfChange(change)
		c.changing, c.changed, c.joint = false, e.GetIndex(), len(conf.GetVotersOutgoing()) > 0
		next := Apply{Conf: conf}
		c.waiting = append([]Apply{next}, c.waiting...)
	}
	if n := len(a.Entries); n > 0 {
		c.applied = a.Entries[n-1].GetIndex()
	}
	for _, m := range a.responses {
		c.ignore(c.node.Step(m))
	}
	return nil
}

// orderCut lets the log forget what the checkpoint has, but for what lagging followers
// still read.
func (c *Core) orderCut(out *Output) {
	to := min(c.storage.checkpoint.Index, c.applied)
	if to < c.cut+c.config.CutEntries { // most steps end here, and ask nobody
		return
	}
	// Raft learns of a batch that a membership change has split only at its end, and reads it to campaign.
	to = min(to, c.node.BasicStatus().Applied)
	if c.lead.Leads {
		to = max(c.spare(to), min(to, c.slowest()))
	}
	if to < c.cut+c.config.CutEntries || to < c.storage.log.FirstIndex() {
		return
	}
	c.cut = to
	c.order(&Write{Cut: to}, out)
}

// spare is up to which entry the log may be cut although a member lacks what follows: that one
// takes a checkpoint over.
func (c *Core) spare(to uint64) uint64 {
	return max(to-min(to, c.config.KeepEntries), c.storage.log.Within(to, c.config.KeepBytes)-1)
}

// slowest is the index that all members have.
func (c *Core) slowest() uint64 {
	least := ^uint64(0)
	for _, m := range c.Members() {
		least = min(least, m.Match)
	}
	return least
}
