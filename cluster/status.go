package cluster

import (
	"cmp"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/core"
)

// A Status is what a node knows of itself and its cluster.
type Status struct {
	Cluster string // the cluster's id
	Node    uint64 // this one
	Leadership
	Ready      bool   // this node leads, and has all that earlier leaders' terms have
	TakingOver bool   // it fetches what the others' logs don't have any more, and can't answer
	Healthy    bool   // false while the log lacks entries that this node may have acknowledged
	Last       uint64 // index of the log's last entry here
	LastTerm   uint64 // and its term: of two logs the one with the higher has more, or else the longer one
	Commit     uint64 // and of the last one that a majority has, as far as this node knows
	Applied    uint64 // and of the last one that is in the streams
	Checkpoint uint64 // a restart begins after this entry
	Level      uint32 // of the format: see RaiseLevel
	Members    []MemberStatus
	Diverged   []string      // streams that this node doesn't serve: see ErrDiverged
	Damaged    int           // sealed files here that are to be fetched from another node
	Replaced   uint64        // and those that were, since the node was opened
	Scrubbed   uint64        // bytes of sealed files that were read to find such ones
	Staleness  time.Duration // see Node.Staleness
	Free       int64         // bytes that this node may still write; -1 if that isn't known
	Full       bool          // and they are less than Options.ReserveBytes
	Err        error         // why the node has stopped; nil

	// Counts since the node was opened.
	LeaderChanges uint64 // leaders that it has seen elected
	PeersLost     uint64 // times that another member became unreachable
	TLSFailures   uint64 // failed incoming handshakes, and periodic checks that found an outgoing one failed
	Rollbacks     uint64 // times that it found its directory older than what it had acknowledged

	Refused    error     // why an incoming connection failed in the last ten seconds, if one did
	CertExpiry time.Time // of Options.TLS's certificate or its authority, whichever is first; zero if unknown
}

// A MemberStatus is a node of the cluster. Active and Match are known to the leader only.
type MemberStatus struct {
	ID      uint64
	Address string
	Service string
	Voter   bool   // a majority of the voters is what an append waits for; not before a change to that has ended
	Leaving bool   // it votes until the change that is under way has ended, and leaves then
	Learner bool   // it votes when SetVoters says so, not by itself
	Active  bool   // it has answered of late
	Match   uint64 // its log is the same up to this entry
	Free    int64  // bytes that it may still write; -1 if that isn't known

	Diverged []string // streams of which it has other records than a majority, by the log

	Connected bool  // this node has a connection to it, or is that node
	Err       error // why this node's last attempt to connect to it failed; nil while connected

	// Applied is the last entry that is in its streams, as it last told the leader; nil if that isn't known.
	Applied *uint64
}

// Status returns what the node knows now. It waits for nothing.
func (n *Node) Status() Status {
	n.mu.Lock()
	e, last, err := n.engine, n.last, n.err
	if n.closed && err == nil {
		err = ErrClosed
	}
	n.mu.Unlock()
	now, _ := n.roles.get()
	s := Status{Cluster: n.id.Cluster, Node: n.id.Node, Leadership: now.Leadership, Ready: now.ready,
		TakingOver: e == nil && err == nil, Err: err,
		Staleness: n.Staleness(), Free: n.spaces.get(n.id.Node), Full: n.low(n.id.Node)}
	var seen []core.Member
	if e != nil {
		e.mu.Lock()
		c := e.core.Status()
		seen = e.core.Members()
		s.Checkpoint = e.core.Checkpoint().Index
		e.mu.Unlock()
		var diverged []uint32
		s.Damaged, diverged = e.health.count()
		s.Diverged = e.catalog.names(diverged)
		s.Healthy, s.Last, s.LastTerm, s.Commit, s.Applied = c.Healthy, c.Last, c.LastTerm, c.Known, e.seen.index()
	} else if last != nil { // it lags by what it is fetching
		last.mu.Lock()
		s.Commit, s.Applied = last.core.Status().Known, last.seen.index()
		last.mu.Unlock()
	}
	n.addEvents(&s)
	s.Level = max(1, n.level.Load())
	s.Replaced, s.Scrubbed = n.healed.replaced.Load(), n.healed.scrubbed.Load()
	m := n.members()
	for _, x := range m.All {
		y := MemberStatus{ID: x.ID, Address: x.Address, Service: x.Service, Learner: x.Learner, Free: n.spaces.get(x.ID),
			Voter: slices.Contains(m.Conf.Voters, x.ID)}
		link := n.net.Link(x.ID)
		y.Connected, y.Err = link.Connected || x.ID == n.id.Node, link.Err
		y.Address = cmp.Or(n.addressOf(x.ID), x.Address)
		if m.Conf.Joint() { // a majority of the old voters is needed still: the new ones replace nobody yet
			old := slices.Contains(m.Conf.VotersOutgoing, x.ID)
			y.Voter, y.Leaving = y.Voter && old, old && !y.Voter
		}
		if e != nil {
			y.Diverged = e.catalog.names(e.health.wrongOf(x.ID))
		}
		if i := slices.IndexFunc(seen, func(s core.Member) bool { return s.ID == x.ID }); i >= 0 {
			y.Active, y.Match = seen[i].Active, seen[i].Match
		}
		if x.ID == n.id.Node {
			y.Applied = new(s.Applied)
		} else if s.Here && y.Active {
			y.Applied = n.spaces.applied.get(x.ID, s.Term)
		}
		s.Members = append(s.Members, y)
	}
	return s
}

func (n *Node) addEvents(s *Status) {
	v := &n.events
	s.LeaderChanges, s.PeersLost = v.leaderChanges.Load(), v.peersLost.Load()
	s.TLSFailures, s.Rollbacks, s.Refused = v.tlsFailures.Load(), v.rollbacks.Load(), v.recentRefusal()
	if expiry := n.expiry.Load(); expiry != 0 {
		s.CertExpiry = time.Unix(expiry, 0)
	}
}
