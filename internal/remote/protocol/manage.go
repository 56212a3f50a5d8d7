package protocol

// Manage asks a cluster's node for one change, and is answered by a Stats of the server. It
// needs the admin role for all streams.
//
//	offset size field
//	     0      change  an object in JSON: see Change
type Manage struct{ JSON []byte }

// Type returns TypeManage.
func (*Manage) Type() Type { return TypeManage }

func (m *Manage) appendBody(b []byte) []byte { return append(b, m.JSON...) }

func (m *Manage) decode(b []byte) error {
	m.JSON = b
	return nil
}

// A Change is what a Manage asks for: one of its fields.
type Change struct {
	Lead   *uint64  `json:"lead,omitempty"`   // let this node lead; 0: the one that is furthest
	Drain  uint64   `json:"drain,omitempty"`  // return when this node can be stopped, and doesn't lead
	Remove uint64   `json:"remove,omitempty"` // take this node out of the cluster
	Voters []uint64 `json:"voters,omitempty"` // let these nodes vote, and take out those that did before
	Raise  bool     `json:"raise,omitempty"`  // the format level, to the newest that all nodes know
}

// A Cluster is what a node knows of its cluster: a part of the server's figures.
type Cluster struct {
	ID         string   `json:"id"`
	Node       uint64   `json:"node"`
	Leader     uint64   `json:"leader"` // 0: none is known
	Term       uint64   `json:"term"`
	Healthy    bool     `json:"healthy"`        // false: its log lost entries, and it doesn't vote until it has them
	TakingOver bool     `json:"taking_over"`    // it fetches files that it lacks
	Applied    uint64   `json:"applied"`        // entries of the log that are in its streams
	Last       uint64   `json:"last"`           // and those that are in its log
	LastTerm   uint64   `json:"last_term"`      // of the last one
	Committed  uint64   `json:"committed"`      // and those that a majority has, as far as it knows
	Free       int64    `json:"free"`           // bytes that the node may still write; -1: not known
	Full       bool     `json:"full,omitempty"` // and that is less than what is reserved for the log
	Level      uint32   `json:"level"`          // of the format
	Staleness  int64    `json:"staleness_ms"`   // it lacks nothing that was acknowledged longer ago; -1: not known
	Members    []Member `json:"members"`

	Diverged []string `json:"diverged,omitempty"` // streams that it doesn't serve: it has other records than a majority
	Damaged  int      `json:"damaged,omitempty"`  // its sealed files that are to be fetched from another node
	Replaced uint64   `json:"replaced,omitempty"` // and those that were, since it was started
	Scrubbed uint64   `json:"scrubbed,omitempty"` // bytes of sealed files read to find such ones

	// Counts since the node was started.
	LeaderChanges uint64 `json:"leader_changes,omitempty"`
	PeersLost     uint64 `json:"peers_lost,omitempty"`
	TLSFailures   uint64 `json:"tls_failures,omitempty"`
	Rollbacks     uint64 `json:"rollbacks,omitempty"` // it lacked entries that it had acknowledged

	Refused    string `json:"refused,omitempty"`     // why a recent connection to its node address failed
	CertExpiry int64  `json:"cert_expiry,omitempty"` // of its node certificate, in Unix seconds

	Release string `json:"release,omitempty"` // that the node runs, such as "1.12.0"
}

// A Member is a node of a cluster. Active and Has are known to the leader only.
type Member struct {
	ID      uint64 `json:"id"`
	Address string `json:"address"` // for the other nodes
	Service string `json:"service"` // for clients
	Voter   bool   `json:"voter"`
	Leaving bool   `json:"leaving,omitempty"` // it votes until a change of the members has ended
	Active  bool   `json:"active"`            // it has answered of late
	Has     uint64 `json:"has"`               // entries of the log
	Free    int64  `json:"free"`              // bytes that it may still write; -1: not known

	Diverged []string `json:"diverged,omitempty"` // streams of which it has other records than a majority

	Connected bool   `json:"connected,omitempty"` // the answering node has a connection to it
	Error     string `json:"error,omitempty"`     // why the answering node cannot connect to it

	Applied *uint64 `json:"applied,omitempty"` // entries of the log that are in its streams; nil: not known
}

// Role returns what a member is: leader, voter, leaving or learner.
func (c *Cluster) Role(m Member) string {
	switch {
	case m.ID == c.Leader:
		return "leader"
	case m.Voter:
		return "voter"
	case m.Leaving:
		return "leaving"
	}
	return "learner"
}

// State returns whether a member is up or down, and how many entries of the log it lacks if it
// is up. It is unknown for others than c.Node unless that one leads.
func (c *Cluster) State(m Member) (state string, lag uint64) {
	switch {
	case c.Leader != c.Node && m.ID != c.Node:
		return "unknown", 0
	case !m.Active:
		return "down", 0
	case m.ID == c.Node:
		return "up", c.Committed - min(c.Committed, c.Applied)
	}
	return "up", c.Committed - min(c.Committed, m.Has)
}
