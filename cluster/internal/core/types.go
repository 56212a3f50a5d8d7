package core

import (
	"cmp"
	"errors"

	pb "go.etcd.io/raft/v3/raftpb"
)

// What Propose and Reads may be refused with. Nothing of what was refused is in the log.
var (
	ErrNotLeader = errors.New("core: not the leader")
	ErrNoLeader  = errors.New("core: no leader yet")
	ErrBusy      = errors.New("core: too much is under way")
	ErrChanging  = errors.New("core: the last change of the membership isn't finished")
)

// An Input is what happened since the last step. Step takes the fields in this order.
type Input struct {
	Written    []Write       // finished writes: each one that was handed out, in order
	Applied    []Apply       // finished applies: each one that was handed out, in order
	Checkpoint *Checkpoint   // a new one that is durable
	Messages   []*pb.Message // of other nodes; not used by anybody else afterwards
	Reports    []Report
	Ticks      int    // how much time has passed
	Dead       uint64 // if this node leads, another one may right away: its process is gone
	Campaign   bool   // try to lead now, unless an election is under way
	Transfer   uint64 // hand the leadership to this node; 0 for none
	Proposals  []Proposal
	Reads      []uint64 // ids, each used once, of reads that want to know an index
}

// An Output is what is to be done now.
type Output struct {
	Writes     []Write       // in order, over all steps
	Applies    []Apply       // in order, over all steps
	Messages   []*pb.Message // for other nodes; encode them before the next step
	Proposed   []Proposed    // one for each of Input.Proposals
	Reads      []Read        // in any order, in this step or a later one; may never come
	Leadership *Leadership   // nil if it is as it was
	Snapshot   *Offer        // this node lacks what the others' logs don't have any more
	RolledBack *Position     // this node has just found that it acknowledged entries up to here, and lacks them
}

// A Write is for the log.
type Write struct {
	HardState *pb.HardState // nil for none
	Entries   []*pb.Entry   // replace all from the first one's index on; not to be changed
	Sync      bool          // be on disk before Written
	Cut       uint64        // not 0: entries up to here are not needed any more
	Lost      Position      // not zero: for Log.Lose

	id        uint64
	responses []*pb.Message
}

// Do carries the write out.
func (w Write) Do(log Log) error {
	if w.Lost != (Position{}) {
		return log.Lose(w.Lost)
	}
	if w.HardState != nil || len(w.Entries) > 0 || w.Sync {
		if err := log.Append(w.HardState, w.Entries, w.Sync); err != nil {
			return err
		}
	}
	if w.Cut > 0 {
		return log.Cut(w.Cut)
	}
	return nil
}

// Coalesce lets writes that are done one after the other share the last one's sync. None of
// them is finished before all are done.
func Coalesce(writes []Write) {
	last := -1
	for i := range writes {
		if writes[i].Sync {
			if last >= 0 {
				writes[last].Sync = false
			}
			last = i
		}
	}
}

// An Apply is committed entries, for the state that the log describes. At most the last one
// is a change of the membership. An Apply with a Conf has no entries: the membership from
// here on, which is to be in a checkpoint at the last applied entry before the next change is
// accepted.
type Apply struct {
	Entries []*pb.Entry // not to be changed
	Conf    *pb.ConfState

	gate      uint64
	responses []*pb.Message
}

// change is the entry that changes the membership, or nil.
func (a Apply) change() *pb.Entry {
	if n := len(a.Entries); n > 0 && isChange(a.Entries[n-1]) {
		return a.Entries[n-1]
	}
	return nil
}

// A Checkpoint is how far the state is on disk.
type Checkpoint struct {
	Index   uint64 // of the last entry that is in it
	Term    uint64 // of that entry
	Changed uint64 // index of the last change of the membership in it
	Conf    *pb.ConfState
}

// A Position is an entry's term and index. One log has all that another has if its last
// entry's position isn't below the other's.
type Position struct{ Term, Index uint64 }

func (p Position) below(q Position) bool {
	return cmp.Or(cmp.Compare(p.Term, q.Term), cmp.Compare(p.Index, q.Index)) < 0
}

// A Proposal is an entry that is to be, if this node leads.
type Proposal struct {
	Data   []byte           // not to be changed afterwards
	Term   uint64           // the term that it is for; 0 for any
	Change *pb.ConfChangeV2 // instead of Data; one that goes through a joint membership is explicit
}

// Proposed is what became of a proposal. Without an error it will be the entry at Index, if
// the entry that is applied there is of this Term. If that is of another one, the proposal is
// gone for good.
type Proposed struct {
	Position
	Err error // ErrNotLeader, ErrBusy, ErrChanging
}

// A Read is an index: whoever has applied it sees all that was acknowledged before the read
// was asked for.
type Read struct {
	ID, Index uint64
	Err       error
}

// Leadership is who leads.
type Leadership struct {
	Term   uint64
	Leader uint64 // 0 if nobody is known to
	Leads  bool   // this node does
}

// An Offer is another node's checkpoint. A node that takes it stops, puts the state and a log
// that begins after it in place, begins again, and lets the sender have a SnapshotInstalled.
type Offer struct {
	From uint64
	Term uint64 // the sender's
	At   Position
}

// ReportKind is what a Report is about.
type ReportKind uint8

// Kinds of reports.
const (
	Unreachable       ReportKind = iota // messages to the node were lost
	SnapshotInstalled                   // the node has begun again from an offered checkpoint
	SnapshotFailed                      // the node couldn't take it
	Gone                                // its process has ended: it isn't active until it is heard again
)

// A Report is what a node learned about another one.
type Report struct {
	Node uint64
	Kind ReportKind
}

// A Member is another node as the leader sees it, or this one.
type Member struct {
	ID      uint64
	Learner bool   // has no vote
	Match   uint64 // the log is equal up to here
	Active  bool   // has answered of late
}
