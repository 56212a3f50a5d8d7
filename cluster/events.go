package cluster

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/cluster/internal/core"
)

const (
	repeatEvery  = time.Minute      // how often a lasting problem is logged
	subjectsMax  = 64               // problems that are logged in that time, besides those of members
	refusalShown = 10 * time.Second // how long Status reports a refused connection
)

// events counts what happens between nodes, and limits how often it is logged.
type events struct {
	leaderChanges, peersLost, tlsFailures, rollbacks atomic.Uint64

	mu        sync.Mutex
	logged    map[string]time.Time // by subject
	refusal   error                // of the last incoming connection that was refused
	refusedAt time.Time
}

// due reports whether a subject may be logged now.
func (v *events) due(subject string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	maps.DeleteFunc(v.logged, func(_ string, at time.Time) bool { return time.Since(at) >= repeatEvery })
	if _, recent := v.logged[subject]; recent || len(v.logged) >= subjectsMax {
		return false
	}
	if v.logged == nil {
		v.logged = make(map[string]time.Time)
	}
	v.logged[subject] = time.Now()
	return true
}

func (v *events) recentRefusal() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if time.Since(v.refusedAt) > refusalShown {
		return nil
	}
	return v.refusal
}

// cause reduces an error to what distinguishes it from others, leaving out times and ports.
func cause(err error) string {
	if !errors.Is(err, ErrTLS) {
		return ""
	}
	text := []rune(err.Error())
	kept := text[:0]
	for _, r := range text {
		if r < '0' || r > '9' {
			kept = append(kept, r)
		}
	}
	return string(kept)
}

// connectionFailed reports a refused incoming connection, or a failed one to a seed.
func (n *Node) connectionFailed(address string, incoming bool, err error) {
	v := &n.events
	if !incoming {
		if v.due(address + cause(err)) {
			n.o.Logger.Warn("no node of this cluster answers at a peer address", "address", address, "err", err)
		}
		return
	}
	if errors.Is(err, ErrTLS) {
		v.tlsFailures.Add(1)
	}
	host, _, _ := net.SplitHostPort(address)
	v.mu.Lock()
	v.refusal, v.refusedAt = fmt.Errorf("connection from %s: %w", host, err), time.Now()
	v.mu.Unlock()
	if v.due(host + cause(err)) {
		n.o.Logger.Warn("a connection to the node address failed", "from", address, "err", err)
	}
}

// rolledBack reports that this node's directory is older than what the node has acknowledged.
func (n *Node) rolledBack(lost core.Position) {
	n.events.rollbacks.Add(1)
	n.o.Logger.Error("this node lacks entries that it acknowledged: its directory was restored from an old copy, "+
		"or its disk lost writes; it catches up, and does not become leader or vote for a shorter log until then",
		"acknowledged", lost.Index, "term", lost.Term)
}

// explainFork adds what an operator needs to know to core.ErrForked.
func explainFork(err error) error {
	if !errors.Is(err, core.ErrForked) {
		return err
	}
	return fmt.Errorf("%w; other nodes were probably restored from old copies, and this directory may hold the only "+
		"copy of acknowledged records: back it up before you replace the node", err)
}

// watch logs changes of the leader, and peers that are lost or return, until the node stops.
func (n *Node) watch() {
	ticker := time.NewTicker(min(n.o.ElectionTimeout, time.Second))
	defer ticker.Stop()
	var leader leaderWatch
	peers := make(map[uint64]*peerWatch)
	for {
		now, changed := n.roles.get()
		n.logLeader(&leader, now.Leadership)
		select {
		case <-n.ctx.Done():
			return
		case <-changed:
		case <-ticker.C:
			n.watchPeers(peers)
		}
	}
}

// A leaderWatch is what has been logged about the leadership.
type leaderWatch struct {
	leader uint64
	term   uint64 // the last one that had a leader
}

func (n *Node) logLeader(w *leaderWatch, now Leadership) {
	switch {
	case now.Node != 0 && now.Term != w.term:
		w.term = now.Term
		n.events.leaderChanges.Add(1)
		n.o.Logger.Info("leader elected", "leader", now.Node, "term", now.Term, "this_node", now.Here)
	case now.Node != 0 && w.leader == 0:
		n.o.Logger.Info("leader heard again", "leader", now.Node, "term", now.Term)
	case now.Node == 0 && w.leader != 0:
		n.o.Logger.Warn("no leader", "previous", w.leader, "term", now.Term)
	}
	w.leader = now.Node
}

// A peerWatch is what has been observed and logged about another member.
type peerWatch struct {
	misses   int // checks in a row that it has failed
	lost     bool
	cause    string
	loggedAt time.Time
}

// lostAfter is the number of failed checks after which a peer is lost. A single one is normal
// during an election or a reconnect.
const lostAfter = 2

var errSilent = errors.New("it is connected but does not answer")

func (n *Node) watchPeers(peers map[uint64]*peerWatch) {
	s := n.Status()
	maps.DeleteFunc(peers, func(id uint64, _ *peerWatch) bool { return n.members().Removed(id) })
	for _, m := range s.Members {
		if m.ID == s.Node {
			continue
		}
		p := peers[m.ID]
		if p == nil {
			p = new(peerWatch)
			peers[m.ID] = p
		}
		switch {
		case !m.Connected:
			n.peerMissed(p, m, m.Err)
		case s.Here && !m.Active:
			n.peerMissed(p, m, errSilent)
		default:
			if p.lost {
				n.o.Logger.Info("peer recovered", "node", m.ID, "address", m.Address)
			}
			*p = peerWatch{}
		}
	}
}

func (n *Node) peerMissed(p *peerWatch, m MemberStatus, err error) {
	if errors.Is(err, ErrTLS) {
		n.events.tlsFailures.Add(1)
	}
	if p.misses++; p.misses < lostAfter || p.lost && cause(err) == p.cause && time.Since(p.loggedAt) < repeatEvery {
		return
	}
	if !p.lost {
		n.events.peersLost.Add(1)
	}
	if err == nil {
		err = errors.New("the attempt to connect has not been answered")
	}
	p.lost, p.cause, p.loggedAt = true, cause(err), time.Now()
	n.o.Logger.Warn("peer unreachable", "node", m.ID, "address", m.Address, "err", err)
}
