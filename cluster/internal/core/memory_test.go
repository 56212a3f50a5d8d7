package core

import (
	"slices"
	"sync"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// A memoryLog is a Log that forgets what wasn't synced when it crashes.
type memoryLog struct {
	mu             sync.Mutex
	now, synced    memoryState
	failNextAppend error
	lost           Position
}

type memoryState struct {
	hard    *pb.HardState
	begin   Position // of the entry before the first
	entries []*pb.Entry
}

func (m *memoryLog) lock() func() { m.mu.Lock(); return m.mu.Unlock }

// damage loses the last entries, which were synced.
func (m *memoryLog) damage(entries int) {
	s := &m.synced
	end := s.entries[len(s.entries)-1]
	m.lost = Position{Term: end.GetTerm(), Index: end.GetIndex()}
	s.entries = s.entries[:len(s.entries)-entries]
}

// crash loses what wasn't synced.
func (m *memoryLog) crash() { m.now = m.synced.clone() }

func (s memoryState) clone() memoryState {
	s.entries = slices.Clone(s.entries)
	return s
}

func (s memoryState) last() uint64 { return s.begin.Index + uint64(len(s.entries)) }

func (m *memoryLog) HardState() *pb.HardState { defer m.lock()(); return m.now.hard }
func (m *memoryLog) FirstIndex() uint64       { defer m.lock()(); return m.now.begin.Index + 1 }
func (m *memoryLog) LastIndex() uint64        { defer m.lock()(); return m.now.last() }
func (m *memoryLog) Lost() Position           { defer m.lock()(); return m.lost }
func (m *memoryLog) Close() error             { return nil }

func (m *memoryLog) Lose(p Position) error {
	defer m.lock()()
	m.lost = p
	return nil
}

func (m *memoryLog) Term(i uint64) (uint64, error) {
	defer m.lock()()
	s := m.now
	switch {
	case i == s.begin.Index:
		return s.begin.Term, nil
	case i < s.begin.Index:
		return 0, raft.ErrCompacted
	case i > s.last():
		return 0, raft.ErrUnavailable
	}
	return s.entries[i-s.begin.Index-1].GetTerm(), nil
}

func (m *memoryLog) Within(to, bytes uint64) uint64 {
	defer m.lock()()
	s := m.now
	for i := to; i > s.begin.Index; i-- {
		n := uint64(len(s.entries[i-s.begin.Index-1].GetData()))
		if n > bytes {
			return i + 1
		}
		bytes -= n
	}
	return s.begin.Index + 1
}

func (m *memoryLog) Entries(from, to, size uint64) ([]*pb.Entry, error) {
	defer m.lock()()
	s := m.now
	switch {
	case from <= s.begin.Index:
		return nil, raft.ErrCompacted
	case to > s.last()+1:
		return nil, raft.ErrUnavailable
	}
	all := s.entries[from-s.begin.Index-1 : to-s.begin.Index-1]
	n, sum := 0, uint64(0)
	for ; n < len(all); n++ {
		if sum += uint64(proto.Size(all[n])); n > 0 && sum > size {
			break
		}
	}
	return slices.Clone(all[:n]), nil
}

func (m *memoryLog) Append(h *pb.HardState, entries []*pb.Entry, sync bool) error {
	defer m.lock()()
	if err := m.failNextAppend; err != nil {
		return err
	}
	if h != nil {
		m.now.hard = h
	}
	if len(entries) > 0 {
		keep := entries[0].GetIndex() - m.now.begin.Index - 1
		m.now.entries = append(slices.Clone(m.now.entries[:keep]), entries...)
	}
	if sync {
		m.synced = m.now.clone()
	}
	return nil
}

func (m *memoryLog) Cut(i uint64) error {
	defer m.lock()()
	if i > m.now.begin.Index {
		n := i - m.now.begin.Index
		m.now.begin = Position{Term: m.now.entries[n-1].GetTerm(), Index: i}
		m.now.entries = slices.Clone(m.now.entries[n:])
		m.synced = m.now.clone()
	}
	return nil
}

func (m *memoryLog) Reset(index, term uint64) error {
	defer m.lock()()
	m.now = memoryState{begin: Position{Term: term, Index: index},
		hard: &pb.HardState{Term: new(m.now.hard.GetTerm()), Vote: new(m.now.hard.GetVote()), Commit: new(index)}}
	m.synced = m.now.clone()
	return nil
}
