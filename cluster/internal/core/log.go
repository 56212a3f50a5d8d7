package core

import (
	"fmt"

	"sync"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// A Log keeps a node's entries and its hard state. One goroutine writes (Append, Cut, Reset,
// Close), any others read at the same time. A read after a write has returned sees the write,
// whether or not it was synced. After an error of a write the log takes no more: opening it
// again finds out what is there.
//
// Opening a log puts what it found on disk, with a sync, before it returns: after the death of
// a process the page cache may hold what was never synced, and raft would acknowledge it.
type Log interface {
	// HardState returns the last one that was appended; nil if none was.
	HardState() *pb.HardState
	// FirstIndex returns the index of the first entry, LastIndex()+1 if there is none.
	// An empty log that never was reset begins at 1.
	FirstIndex() uint64
	// LastIndex returns the index of the last entry, or FirstIndex()-1.
	LastIndex() uint64
	// Term returns the term of an entry from FirstIndex()-1 on. Errors: raft.ErrCompacted
	// for one below, raft.ErrUnavailable for one above LastIndex.
	Term(index uint64) (uint64, error)
	// Within returns the lowest index from which on the entries up to to have at most so many
	// bytes; to+1 if that one has more.
	Within(to, bytes uint64) uint64
	// Entries returns the entries [from, to), fewer if they have more than size bytes, but
	// at least one. The slice is the caller's, the entries are not to be changed. Errors:
	// raft.ErrCompacted, also for an entry that is damaged; raft.ErrUnavailable.
	Entries(from, to, size uint64) ([]*pb.Entry, error)
	// Lost returns the position up to which this node may have acknowledged entries that the
	// log didn't have any more when it was opened; the zero Position if it has them all.
	Lost() Position

	// Append writes a hard state, unless it is nil, and entries, which follow the last one
	// or take the place of all from the first one's index on. With sync, all that was
	// appended is on disk when it returns; without, it may be.
	Append(state *pb.HardState, entries []*pb.Entry, sync bool) error
	// Lose makes Lost return p until the log reaches it. That is on disk when Lose returns.
	Lose(p Position) error
	// Cut lets the log begin after index, which is at most LastIndex. It may keep more on
	// disk, and needn't sync.
	Cut(index uint64) error
	// Reset drops all entries: the log begins after index, whose entry has this term. The
	// hard state's term and vote stay, its commit index becomes index. It is on disk when
	// Reset returns; after a crash the log is the old one or the new one.
	Reset(index, term uint64) error
	Close() error
}

// A storage is what raft reads: the log, and the checkpoint at its beginning.
type storage struct {
	log Log

	mu         sync.Mutex // the simulator's and the program's status read it from outside
	checkpoint Checkpoint
}

// check refuses a log that doesn't go on with the checkpoint.
func (s *storage) check() error {
	first, last, at := s.log.FirstIndex(), s.log.LastIndex(), s.checkpoint.Index
	if first > at+1 || last < at && last+1 != first {
		return fmt.Errorf("core: the log has entries %d to %d, the checkpoint is of %d", first, last, at)
	}
	return nil
}

func (s *storage) setCheckpoint(c Checkpoint) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.Index >= s.checkpoint.Index {
		s.checkpoint = c
	}
}

// last is the position of the log's last entry.
func (s *storage) last() Position {
	i := s.log.LastIndex()
	t, _ := s.log.Term(i)
	return Position{Term: t, Index: i}
}

// floor is the position below which this node may have lost what it acknowledged.
func (s *storage) floor() Position {
	f := s.log.Lost()
	if h := s.log.HardState(); h.GetCommit() > s.log.LastIndex() {
		if p := (Position{Term: h.GetTerm(), Index: h.GetCommit()}); f.below(p) {
			f = p
		}
	}
	return f
}

// InitialState is for raft. The commit index may have been written before the entries that
// it counts were lost, or not at all before the log was cut: it is brought into the log. A node
// that took over a checkpoint before it heard anything else has no term yet: it is in that of the
// last entry, and has voted for nobody.
func (s *storage) InitialState() (*pb.HardState, *pb.ConfState, error) {
	conf := proto.Clone(s.checkpoint.Conf).(*pb.ConfState)
	h := s.log.HardState()
	commit := min(max(h.GetCommit(), s.checkpoint.Index), s.log.LastIndex())
	if raft.IsEmptyHardState(h) && commit == 0 {
		return nil, conf, nil
	}
	if last := s.last(); h.GetTerm() < last.Term {
		return &pb.HardState{Term: new(last.Term), Vote: new(uint64(0)), Commit: new(commit)}, conf, nil
	}
	return &pb.HardState{Term: new(h.GetTerm()), Vote: new(h.GetVote()), Commit: new(commit)}, conf, nil
}

func (s *storage) Entries(lo, hi, size uint64) ([]*pb.Entry, error) {
	return s.log.Entries(lo, hi, size)
}
func (s *storage) Term(i uint64) (uint64, error) { return s.log.Term(i) }
func (s *storage) LastIndex() (uint64, error)    { return s.log.LastIndex(), nil }
func (s *storage) FirstIndex() (uint64, error)   { return s.log.FirstIndex(), nil }

// Snapshot is what a follower is offered that lacks entries which the log doesn't have.
func (s *storage) Snapshot() (*pb.Snapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.checkpoint.Index == 0 {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	return &pb.Snapshot{Data: readContext(s.log.FirstIndex()), Metadata: &pb.SnapshotMetadata{
		Index: new(s.checkpoint.Index), Term: new(s.checkpoint.Term),
		ConfState: proto.Clone(s.checkpoint.Conf).(*pb.ConfState)}}, nil
}
