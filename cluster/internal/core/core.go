// Package core is a node of a replicated group without anything around it: one step
// function over go.etcd.io/raft. What happened goes in, what is to be done comes out. There
// is no goroutine, no clock and no iteration over a map in it, so that a simulator replays a
// run from its seed, and the program around it stays thin.
//
// A driver does this, for as long as the node lives:
//
//   - It opens a Log, loads its checkpoint, and calls New.
//   - It calls Step with what happened since the last call: ticks, messages of other nodes,
//     finished writes and applies, proposals. Calls don't overlap; a lock around Step will do.
//   - It hands Output.Messages to the network. They may be lost, late, or there twice.
//   - It does Output.Writes in order, over all steps: Write.Do on the Log, which syncs if
//     Write.Sync says so. Then it gives each back as Input.Written, in order, none left out.
//     Several writes may share one sync: Coalesce says how.
//   - It does Output.Applies in order, alongside the writes, and gives each back as
//     Input.Applied, in order, none left out.
//   - When it has made a checkpoint it says so with Input.Checkpoint. The log is cut by a
//     later Write, never by the driver.
//   - An error of Step, or of a write, is the node's end: nothing may be stepped, sent or
//     acknowledged after it. The node begins again with New.
//
// The election timeout is drawn by raft from crypto/rand: a test that replays a seed sets it
// with testing/cryptotest.SetGlobalRandom.
package core

import (
	"errors"
	"fmt"
	"runtime"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// A Core is a node. It is for one goroutine at a time.
type Core struct {
	config   Config
	node     *raft.RawNode
	storage  *storage
	lead     Leadership
	floor    Position
	err      error // of an earlier step: the end
	writeID  uint64
	written  uint64 // the id of the last finished write
	applied  uint64
	waiting  []Apply // in order; not yet handed out
	changing bool    // an Apply that ends with a membership change is out
	cut      uint64  // the last Cut that was ordered
	applying int     // Applies that are handed out
	stall    stall
	ownFrom  uint64 // index of the first entry of the term that this node leads, or 0
	last     uint64 // index of the last entry that raft has
	ledTerm  uint64 // the last term that had a leader; the one in which this node began
	refused  bool   // a vote, since this node was told to campaign
	ticks    int
	silent   int            // ticks since the leader was heard, while this node isn't healthy
	heard    map[uint64]int // in which tick each node was last; raft itself forgets every ElectionTicks
	answered map[uint64]int // the same for answers, which prove that messages pass in both directions

	acknowledged Position // by this node, according to the last heartbeat that was ahead of its commit index
	required     Position // a committed entry that another node has named in an election
	explained    Position // the last required position that was logged
	firstCommit  uint64   // the commit index on disk when the core was made
	leaderCommit uint64   // the highest commit index that a leader has mentioned
	probation    probation

	changed        uint64 // index of the last change of the membership that was applied
	proposedChange uint64
	joint          bool // the membership is between two
}

// New makes a core from what is on disk. The checkpoint is the newest one that is durable.
func New(config Config, log Log, checkpoint Checkpoint) (c *Core, err error) {
	config = config.withDefaults()
	if err := config.validate(); err != nil {
		return nil, err
	}
	if checkpoint.Conf == nil {
		checkpoint.Conf = &pb.ConfState{}
	}
	s := &storage{log: log, checkpoint: checkpoint}
	if err := s.check(); err != nil {
		return nil, err
	}
	defer catch(&err)
	node, err := raft.NewRawNode(config.raft(s))
	if err != nil {
		return nil, fmt.Errorf("core: %w", err)
	}
	c = &Core{config: config, node: node, storage: s, applied: checkpoint.Index, heard: make(map[uint64]int),
		floor: s.floor(), last: log.LastIndex(), changed: checkpoint.Changed,
		joint: len(checkpoint.Conf.GetVotersOutgoing()) > 0, answered: make(map[uint64]int),
		firstCommit: node.BasicStatus().GetCommit()}
	c.probation = probation{over: config.NoProbation, ends: make(map[uint64]Position)}
	if c.floor != (Position{}) {
		c.termAfter(node.BasicStatus().GetTerm())
	}
	c.lead = c.leadership()
	c.ledTerm = c.lead.Term
	return c, nil
}

// termAfter goes on to the next term, without campaigning. A leader whose term goes on believes
// that this node has what it acknowledged, and never sends it again; the next one asks.
func (c *Core) termAfter(term uint64) {
	c.ignore(c.node.Step(&pb.Message{Type: pb.MsgTransferLeader.Enum(), From: new(c.config.ID),
		To: new(c.config.ID), Term: new(term + 1)}))
}

// Step takes in what happened, in the order of Input's fields, and returns what is to be
// done. An error is final.
func (c *Core) Step(in Input) (out Output, err error) {
	if c.err != nil {
		return Output{}, c.err
	}
	defer func() { c.err = err }()
	defer catch(&err)
	for _, w := range in.Written {
		if err := c.finished(w, &out); err != nil {
			return Output{}, err
		}
	}
	for _, a := range in.Applied {
		if err := c.appliedBatch(a); err != nil {
			return Output{}, err
		}
	}
	if in.Checkpoint != nil {
		c.storage.setCheckpoint(*in.Checkpoint)
	}
	for _, m := range in.Messages {
		if err := c.checkFork(m); err != nil {
			return Output{}, err
		}
		c.receive(m, &out)
	}
	for _, r := range in.Reports {
		c.report(r)
	}
	for range in.Ticks {
		c.tick()
	}
	if err := c.readable(); err != nil {
		return Output{}, err
	}
	if in.Dead != 0 && in.Dead == c.lead.Leader {
		c.ignore(c.node.ForgetLeader())
	}
	if in.Campaign && c.healthy() && !c.electing() {
		c.refused = false
		c.ignore(c.node.Campaign())
	}
	if in.Transfer != 0 && c.lead.Leads {
		c.node.TransferLeader(in.Transfer)
	}
	c.collect(&out)
	for _, p := range in.Proposals {
		out.Proposed = append(out.Proposed, c.propose(p))
	}
	for _, id := range in.Reads {
		c.read(id, &out)
	}
	c.collect(&out)
	c.orderCut(&out)
	c.reviewProbation()
	return out, nil
}

// ignore is for errors of raft that say that a message was dropped, which the network
// might have done.
func (c *Core) ignore(error) {}

// tick lets time go on. A node that may have lost acknowledged entries must not campaign, and
// raft does so by itself when a leader falls silent: its clock stands, and it is told to forget
// the leader, so that it can vote for another one.
func (c *Core) tick() {
	if c.healthy() {
		c.node.Tick()
	} else if c.silent++; c.silent >= c.config.ElectionTicks && c.lead.Leader != 0 {
		c.ignore(c.node.ForgetLeader())
	}
	c.watchDisk()
	// Raft forgets who was active every ElectionTicks: this must not always come right after.
	if c.ticks++; c.lead.Leads && c.ticks%(2*c.config.ElectionTicks+1) == 0 {
		c.offerAgain()
	}
}

// readable returns an error if this node leads and can't read an entry that nobody has applied here,
// as it was damaged. No checkpoint will ever have that entry, so that members which lack it would
// wait for ever. Opened again, the log tells what it lost, and others have it.
func (c *Core) readable() error {
	if first := c.storage.log.FirstIndex(); c.lead.Leads && first > c.applied+1 {
		return fmt.Errorf("core: entries %d to %d of the log are damaged", c.applied+1, first-1)
	}
	return nil
}

// electing reports whether to campaign now would undo an election that is under way: this node's own, of
// which nobody has refused it his vote, or one in which it has voted for another node. Where answers take
// long, none would ever end otherwise. Raft's clock ends those that fail.
func (c *Core) electing() bool {
	s := c.node.BasicStatus()
	switch s.RaftState {
	case raft.StateFollower:
		return s.GetTerm() > c.ledTerm && s.GetVote() != 0
	case raft.StateCandidate:
		return !c.refused
	}
	return false // one that only asks who would vote counts answers to earlier questions, too
}

// offerAgain lets raft offer a checkpoint again to nodes that are there and don't take it over:
// the offer was lost, or they failed. Raft itself would wait for a report for ever.
func (c *Core) offerAgain() {
	var nodes []uint64
	c.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		if p.State == tracker.StateSnapshot && p.RecentActive {
			nodes = append(nodes, id)
		}
	})
	for _, id := range nodes {
		c.node.ReportSnapshot(id, raft.SnapshotFailure)
	}
}

// healthy reports whether the log has all that this node may have acknowledged.
func (c *Core) healthy() bool {
	if c.floor == (Position{}) {
		return true
	}
	last := c.storage.last()
	if last.below(c.floor) {
		return false
	}
	c.floor = Position{}
	return true
}

// receive steps a message of another node. What could only come from a node with other
// data, and would end the process in raft, is dropped.
func (c *Core) receive(m *pb.Message, out *Output) {
	if m.GetTo() != c.config.ID || raft.IsLocalMsgTarget(m.GetFrom()) {
		return
	}
	c.observe(m)
	switch m.GetType() {
	case pb.MsgVote, pb.MsgPreVote, pb.MsgVoteResp, pb.MsgPreVoteResp:
		c.refused = c.refused || m.GetReject()
		supported := c.checkProbation(m) // it also learns from the messages that checkElection drops
		if !c.checkElection(m, out) || !supported {
			return
		}
	case pb.MsgTimeoutNow:
		if !c.healthy() {
			return
		}
	case pb.MsgHeartbeat:
		if !c.checkHeartbeat(m, out) {
			return
		}
	case pb.MsgReadIndex:
		if !c.ownApplied() { // a new leader doesn't know yet what is committed
			return
		}
	case pb.MsgSnap:
		c.offered(m, out)
		return
	case pb.MsgProp, pb.MsgTransferLeader:
		return
	}
	c.ignore(c.node.Step(m))
}

// observe notes what a message says about its sender and about the cluster's progress.
func (c *Core) observe(m *pb.Message) {
	c.heard[m.GetFrom()] = c.ticks
	switch m.GetType() {
	case pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap:
		c.silent = 0
		c.leaderCommit = max(c.leaderCommit, m.GetCommit(), m.GetSnapshot().GetMetadata().GetIndex())
	case pb.MsgAppResp, pb.MsgHeartbeatResp, pb.MsgVoteResp:
		if !m.GetReject() {
			c.answered[m.GetFrom()] = c.ticks
		}
	}
}

// offered decides on another node's checkpoint. The leader doesn't know where this node is: if
// its log goes on from there, it is told so instead.
func (c *Core) offered(m *pb.Message, out *Output) {
	s := c.node.BasicStatus()
	meta := m.GetSnapshot().GetMetadata()
	if m.GetTerm() < s.GetTerm() {
		return
	}
	if meta.GetIndex() <= s.GetCommit() { // raft answers with what is committed here
		c.ignore(c.node.Step(m))
		return
	}
	if first, ok := readID(m.GetSnapshot().GetData()); ok && c.applied > 0 && c.applied+1 >= first {
		out.Messages = append(out.Messages, &pb.Message{Type: pb.MsgAppResp.Enum(), From: new(c.config.ID),
			To: new(m.GetFrom()), Term: new(m.GetTerm()), Index: new(c.applied)})
		return
	}
	out.Snapshot = &Offer{From: m.GetFrom(), Term: m.GetTerm(),
		At: Position{Term: meta.GetTerm(), Index: meta.GetIndex()}}
}

// finished steps the answers that waited for a write.
func (c *Core) finished(w Write, out *Output) error {
	if w.id != c.written+1 {
		return fmt.Errorf("core: write %d is finished after write %d", w.id, c.written)
	}
	c.written = w.id
	for _, m := range w.responses {
		if m.GetTo() != c.config.ID {
			out.Messages = append(out.Messages, m)
			c.checkRejection(m, out)
			continue
		}
		c.ignore(c.node.Step(m))
	}
	return nil
}

// report tells raft what became of something that was sent.
func (c *Core) report(r Report) {
	switch r.Kind {
	case Gone:
		delete(c.heard, r.Node)
		delete(c.answered, r.Node)
		fallthrough
	case Unreachable:
		c.node.ReportUnreachable(r.Node)
	case SnapshotInstalled:
		c.node.ReportSnapshot(r.Node, raft.SnapshotFinish)
	case SnapshotFailed:
		c.node.ReportSnapshot(r.Node, raft.SnapshotFailure)
	}
}

// read asks for an index that is safe to read at.
func (c *Core) read(id uint64, out *Output) {
	if c.lead.Leader == 0 || c.lead.Leads && !c.ownApplied() {
		out.Reads = append(out.Reads, Read{ID: id, Err: ErrNoLeader})
		return
	}
	c.node.ReadIndex(readContext(id))
}

// ownApplied reports whether an entry of the term that this node leads is applied here.
func (c *Core) ownApplied() bool {
	return c.lead.Leads && c.ownFrom != 0 && c.applied >= c.ownFrom
}

var errPanic = errors.New("core: raft gave up")

// catch turns a panic of raft into an error: what another node sends, or a disk holds, ends
// no process.
func catch(err *error) {
	switch r := recover().(type) {
	case nil:
	case raftPanic:
		*err = fmt.Errorf("%w: %s", errPanic, string(r))
	case runtime.Error: // a mistake of the program
		panic(r)
	case error: // a change of the members that can't be
		*err = fmt.Errorf("%w: %w", errPanic, r)
	default:
		panic(r)
	}
}
