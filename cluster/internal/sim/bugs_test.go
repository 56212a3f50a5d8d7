package sim

import (
	"bytes"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
)

// A bug is a mistake that is planted, to see that it is found. Each is one that some system had,
// or that a review of ours made happen.
type bug int

const (
	noBug              bug = iota
	ackBeforeSync          // a write is answered before it is on disk
	voteForgotten          // a vote isn't written
	otherTermCounted       // a member's vote of an earlier term counts in this one
	damageCut              // a damaged entry is cut like a torn one
	appliedUncommitted     // entries are applied when they are written
	staleRead              // a read doesn't ask who leads
	changeTwice            // a membership change is applied again after a restart
	numberForgotten        // producers' numbers are forgotten when the term changes
	commitUnsynced         // a membership change is applied before its commit index is on disk
	pageCacheBelieved      // what a dead process had written is taken for durable
	lostTailVotes          // a node that lost acknowledged entries votes for a log without them
	shapeReplayed          // a logged seal acts again when it is replayed
	snapshotOvertaken      // entries that were queued before a checkpoint was taken over are applied after it
	otherTermAnswered      // a proposal is answered when its index is applied, whatever its term
	commitBelieved         // a new leader answers reads by the commit index that it remembers
	bookKept               // what is appended by a leadership doesn't end with its term
	alteredEarly           // a stream gets a new capacity before a checkpoint has it
	levelIgnored           // a new release logs what the others don't know yet
	bugs
)

var bugNames = [bugs]string{"", "ack before sync", "vote forgotten", "other term counted", "damage cut",
	"applied uncommitted", "stale read", "change twice", "number forgotten", "commit unsynced", "page cache believed",
	"lost tail votes", "shape replayed", "snapshot overtaken", "other term answered", "commit believed", "book kept", "altered early",
	"level ignored"}

func (b bug) String() string { return bugNames[b] }

// wants are the faults that bring a mistake to light. The others are left out, so that it is
// found soon.
func (b bug) wants() []string {
	switch b {
	case voteForgotten, otherTermCounted:
		return []string{"rivals"}
	case damageCut, lostTailVotes:
		return []string{"damaged majority"}
	case pageCacheBelieved:
		return []string{"believed majority"}
	case ackBeforeSync:
		return []string{"cut majority"}
	case numberForgotten, otherTermAnswered, staleRead:
		return []string{"cut majority", "partition", "whole network", "kill"}
	case snapshotOvertaken:
		return []string{"partition", "whole network", "freeze"}
	case commitBelieved:
		return []string{"kill", "bad network", "stalled disk"}
	case bookKept:
		return []string{"transfer", "campaign"}
	case alteredEarly:
		return []string{"kill", "power cut"}
	case levelIgnored:
		return []string{"release", "level"}
	}
	return nil
}

// blindLog is a log that doesn't say what it lost.
type blindLog struct{ core.Log }

func (blindLog) Lost() core.Position { return core.Position{} }

// HardState has no commit index beyond the log's end, by which the core would know, too.
func (b blindLog) HardState() *pb.HardState {
	h := b.Log.HardState()
	if h.GetCommit() > b.LastIndex() {
		h.Commit = new(b.LastIndex())
	}
	return h
}

// log is the log that the core gets.
func (b bug) log(l core.Log) core.Log {
	if b == damageCut {
		return blindLog{l}
	}
	return l
}

// write is what is done of a write.
func (b bug) write(w core.Write) core.Write {
	switch {
	case b == ackBeforeSync:
		w.Sync = false
	case b == voteForgotten && w.HardState != nil:
		w.HardState = &pb.HardState{Term: w.HardState.Term, Commit: w.HardState.Commit}
	case b == commitUnsynced && len(w.Entries) == 0:
		w.Sync = false
	}
	return w
}

// unstable applies what is only about to be written.
func (b bug) unstable(n *node, writes []core.Write) {
	if b != appliedUncommitted {
		return
	}
	for _, w := range writes {
		for _, e := range w.Entries {
			if e.GetIndex() == n.state.Index+1 && e.GetType() == pb.EntryNormal {
				n.entry(e)
			}
		}
	}
}

// again spoils the answer to a batch that was appended before: the first one of each producer in
// a term is appended once more.
func (b bug) again(n *node, c command.Command, term uint64, o state.Outcome) state.Outcome {
	first := n.heard[c.Producer[0]] != term
	n.heard[c.Producer[0]] = term
	if b == numberForgotten && first && o.Again {
		c.Number = 0
		return n.state.Do(c)
	}
	return o
}

// position is what a proposal's answer waits for.
func (b bug) position(p core.Position) core.Position {
	if b == otherTermAnswered {
		p.Term = 0
	}
	return p
}

// bookTerm is the term that an append by a leadership is for.
func (b bug) bookTerm(term uint64) uint64 {
	if b == bookKept {
		return 0
	}
	return term
}

// receive changes what arrives. It returns true if that was all.
func (b bug) receive(n *node, m *pb.Message) bool {
	s := n.core.Status()
	switch {
	case b == otherTermCounted && m.GetType() == pb.MsgVoteResp && !m.GetReject():
		n.votes[m.GetFrom()] = true
	case b == lostTailVotes && m.GetType() == pb.MsgVote && !s.Healthy && m.GetTerm() >= s.Term:
		n.w.send(&pb.Message{Type: pb.MsgVoteResp.Enum(), From: new(n.id), To: m.From, Term: m.Term})
		return true
	case b == lostTailVotes && m.GetType() == pb.MsgPreVote && !s.Healthy && m.GetTerm() >= s.Term:
		n.w.send(&pb.Message{Type: pb.MsgPreVoteResp.Enum(), From: new(n.id), To: m.From, Term: m.Term})
		return true
	}
	return false
}

// sent sees what a node sends. It may make up an answer.
func (b bug) sent(n *node, m *pb.Message) {
	if b == otherTermCounted && m.GetType() == pb.MsgVote && n.votes[m.GetTo()] {
		n.w.after(50, func() {
			n.receive(&pb.Message{Type: pb.MsgVoteResp.Enum(), From: m.To, To: m.From, Term: m.Term})
		})
	}
}

// restarted spoils a node that has begun again.
func (b bug) restarted(n *node) {
	if b == changeTwice && n.change != nil {
		n.step(core.Input{Applied: []core.Apply{{Entries: []*pb.Entry{n.change}}}})
	}
}

// tookOver spoils a node that has taken over a checkpoint.
func (b bug) tookOver(n *node, queued []core.Apply) {
	if b == snapshotOvertaken && len(queued) > 0 { // the last one was under way
		n.applies = append(queued, n.applies...)
		if !n.busy {
			n.busy = true
			life := n.life
			n.w.after(1, func() { n.apply(life) })
		}
	}
}

// fs is the disk that a log is opened on.
func (b bug) fs(f disk.FS) disk.FS {
	if b == pageCacheBelieved {
		return &believing{FS: f, opening: true}
	}
	return f
}

// believing is a disk on which opening a log doesn't write again, nor sync, what is there.
type believing struct {
	disk.FS
	opening bool
}

// OpenRW opens a file of the log.
func (b *believing) OpenRW(path string) (disk.File, error) {
	f, err := b.FS.OpenRW(path)
	if err != nil {
		return nil, err
	}
	return &believingFile{File: f, b: b}, nil
}

type believingFile struct {
	disk.File
	b       *believing
	changed bool
}

// WriteAt leaves out what is there already.
func (f *believingFile) WriteAt(p []byte, off int64) (int, error) {
	old := make([]byte, len(p))
	if n, err := f.ReadAt(old, off); f.b.opening && err == nil && n == len(p) && bytes.Equal(old, p) {
		return len(p), nil
	}
	f.changed = true
	return f.File.WriteAt(p, off)
}

// DataSync syncs what was written.
func (f *believingFile) DataSync() error {
	if !f.changed {
		return nil
	}
	return f.File.DataSync()
}
