package state

import (
	"encoding/json"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/command"
)

// Members are the nodes of a cluster. Who may vote is raft's configuration: Conf.
type Members struct {
	Cluster string   `json:"cluster"` // the cluster's id, 32 hex digits
	All     []Member `json:"members"` // by id
	NextID  uint64   `json:"next_id"` // ids below were given: one that isn't there was removed
	Changed uint64   `json:"changed"` // index of the last change
	Conf    Conf     `json:"conf"`
}

// A Member is a node.
type Member struct {
	ID      uint64 `json:"id"`
	Address string `json:"address"`           // where other nodes reach it
	Service string `json:"service,omitempty"` // where clients do
	Token   string `json:"token"`             // of its directory: one that asks twice gets one id
	Learner bool   `json:"learner,omitempty"` // it votes when it is told to, not by itself

	Replaces uint64 `json:"replaces,omitempty"` // the node that leaves when this one votes
	Level    uint32 `json:"level,omitempty"`    // the newest format level that its release knows; 0 is 1
	Keys     Keys   `json:"keys,omitzero"`      // see command.Keys

	FoldsCase bool `json:"folds_case,omitempty"` // its file system ignores case
}

// Conf is raft's configuration.
type Conf struct {
	Voters         []uint64 `json:"voters"`
	Learners       []uint64 `json:"learners,omitempty"`
	VotersOutgoing []uint64 `json:"voters_outgoing,omitempty"`
	LearnersNext   []uint64 `json:"learners_next,omitempty"`
	AutoLeave      bool     `json:"auto_leave,omitempty"`
}

// ConfOf takes over raft's own form.
func ConfOf(c *pb.ConfState) Conf {
	return Conf{Voters: c.GetVoters(), Learners: c.GetLearners(), VotersOutgoing: c.GetVotersOutgoing(),
		LearnersNext: c.GetLearnersNext(), AutoLeave: c.GetAutoLeave()}
}

// Raft is the inverse of ConfOf.
func (c Conf) Raft() *pb.ConfState {
	return &pb.ConfState{Voters: c.Voters, Learners: c.Learners, VotersOutgoing: c.VotersOutgoing,
		LearnersNext: c.LearnersNext, AutoLeave: new(c.AutoLeave)}
}

// Find returns the member with that id.
func (m Members) Find(id uint64) (Member, bool) {
	i, ok := m.search(id)
	if !ok {
		return Member{}, false
	}
	return m.All[i], true
}

// ByToken returns the member whose directory has that token.
func (m Members) ByToken(token string) (Member, bool) {
	i := slices.IndexFunc(m.All, func(x Member) bool { return x.Token == token })
	if i < 0 {
		return Member{}, false
	}
	return m.All[i], true
}

// Removed reports whether a node was a member and isn't any more.
func (m Members) Removed(id uint64) bool {
	_, ok := m.Find(id)
	return !ok && id != 0 && id < m.NextID
}

func (m Members) search(id uint64) (int, bool) {
	return slices.BinarySearchFunc(m.All, id, func(x Member, id uint64) int {
		switch {
		case x.ID < id:
			return -1
		case x.ID > id:
			return 1
		}
		return 0
	})
}

// Move changes where a member is reached. The error is ErrNotFound for one that isn't there.
func (m *Members) Move(body []byte) error {
	var x Member
	if err := json.Unmarshal(body, &x); err != nil {
		return fmt.Errorf("%w: %w", command.ErrMalformed, err)
	}
	i, ok := m.search(x.ID)
	if !ok || m.All[i].Token != x.Token {
		return fmt.Errorf("%w: member %d", ErrNotFound, x.ID)
	}
	m.All = slices.Clone(m.All) // others may hold the old ones
	m.All[i].Address, m.All[i].Service, m.All[i].Level = x.Address, x.Service, x.Level
	m.All[i].FoldsCase = x.FoldsCase
	return nil
}

// Joint reports whether the membership is between two: a majority of each must agree.
func (c Conf) Joint() bool { return len(c.VotersOutgoing) > 0 }

// has reports whether a node takes part, with a vote or without.
func (c Conf) has(id uint64) bool {
	return slices.Contains(c.Voters, id) || slices.Contains(c.Learners, id) ||
		slices.Contains(c.VotersOutgoing, id) || slices.Contains(c.LearnersNext, id)
}

// Change takes in a logged change of the membership, whose context is a Member's JSON where
// one is added or moved. Who leaves by a joint change is a member until that ends: its vote counts.
func (m *Members) Change(index uint64, change *pb.ConfChangeV2) error {
	m.Changed = index
	m.All = slices.Clone(m.All) // others may hold the old ones
	if len(change.GetContext()) > 0 {
		var x Member
		if err := json.Unmarshal(change.GetContext(), &x); err != nil {
			return fmt.Errorf("change %d of the members: %w", index, err)
		}
		i, ok := m.search(x.ID)
		if !ok {
			m.All = slices.Insert(m.All, i, x)
		}
		m.All[i] = x
		m.NextID = max(m.NextID, x.ID+1)
	}
	_, joint := change.EnterJoint()
	for _, c := range change.GetChanges() {
		i, ok := m.search(c.GetNodeId())
		switch {
		case !ok:
		case c.GetType() == pb.ConfChangeAddNode:
			m.All[i].Learner, m.All[i].Replaces = false, 0
		case c.GetType() == pb.ConfChangeRemoveNode && !joint:
			m.All = slices.Delete(m.All, i, i+1)
		}
	}
	if change.LeaveJoint() {
		left := m.Conf
		left.VotersOutgoing = nil
		m.All = slices.DeleteFunc(m.All, func(x Member) bool { return !left.has(x.ID) })
	}
	return nil
}
