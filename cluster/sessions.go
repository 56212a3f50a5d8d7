package cluster

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/producer"
)

const (
	releaseDelay = 50 * time.Millisecond // sessions that end within it share a log entry
	releaseMax   = 256                   // sessions in one command
)

type sessionKey struct {
	stream   [16]byte
	producer producer.ID
}

// sessions are a node's open sessions, and the closed ones that the log still has.
type sessions struct {
	mu        sync.Mutex
	run       uint32 // random for each start of the node
	count     uint32
	open      map[sessionKey][]*Session
	ended     map[uint32][]state.Session // by stream
	releasing bool                       // releaseSessions is running
}

// addSession gives a session its ID, and returns the producer's sessions of other instances.
func (n *Node) addSession(s *Session) (rivals []*Session) {
	t := &n.sessions
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open == nil {
		t.run, t.open = rand.Uint32(), make(map[sessionKey][]*Session)
	}
	t.count++
	s.id = producer.Session{Instance: s.o.Instance, Node: n.id.Node, Token: uint64(t.run)<<32 | uint64(t.count)}
	for _, other := range t.open[s.key] {
		if other.id.Instance != s.id.Instance {
			rivals = append(rivals, other)
		}
	}
	t.open[s.key] = append(t.open[s.key], s)
	return rivals
}

// presence reports whether an instance has a session on this node that keeps others out, and which other
// instances have one.
func (n *Node) presence(key sessionKey, instance producer.Instance) (a sessionAnswer) {
	n.sessions.mu.Lock()
	open := slices.Clone(n.sessions.open[key])
	n.sessions.mu.Unlock()
	for _, s := range open {
		if s.id.Instance == instance {
			a.Active = a.Active || s.active()
		} else if len(a.Others) < othersMax && !slices.Contains(a.Others, s.id.Instance) {
			a.Others = append(a.Others, s.id.Instance)
		}
	}
	return a
}

func (n *Node) endSession(s *Session) {
	t := &n.sessions
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open[s.key] = slices.DeleteFunc(t.open[s.key], func(x *Session) bool { return x == s })
	if len(t.open[s.key]) == 0 {
		delete(t.open, s.key)
	}
	number := s.logged.Swap(0)
	if number == 0 {
		return
	}
	if t.ended == nil {
		t.ended = make(map[uint32][]state.Session)
	}
	t.ended[number] = append(t.ended[number], state.Session{Producer: s.key.producer, Token: s.id.Token})
	if !t.releasing {
		t.releasing = true
		go n.releaseSessions()
	}
}

// releaseSessions logs the end of sessions until there are none left, or the node stops. Its next run
// releases the rest.
func (n *Node) releaseSessions() {
	t := &n.sessions
	for pause(n.ctx, releaseDelay); n.ctx.Err() == nil; pause(n.ctx, releaseDelay) {
		t.mu.Lock()
		ended, run := t.ended, t.run
		t.ended, t.releasing = nil, len(ended) > 0
		t.mu.Unlock()
		if len(ended) == 0 {
			return
		}
		for number, list := range ended {
			for part := range slices.Chunk(list, releaseMax) {
				n.release(number, &state.Release{Node: n.id.Node, Run: run, Sessions: part})
			}
		}
	}
}

func (n *Node) release(number uint32, x *state.Release) {
	_, _ = n.submitSession(n.ctx, number, sessionQuestion{Release: x}) // fails if the stream or the node is gone
}
