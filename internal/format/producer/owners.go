package producer

import (
	"bytes"
	"errors"
	"maps"
	"slices"
)

// Limits of an Owners table. Beyond them the oldest entry is dropped.
const (
	// FencedMax is how many fenced instances are remembered.
	FencedMax = 8192
	// formerMax is how many disconnected instances a later takeover can still fence.
	formerMax = ProducersMax
)

// Why an instance may not use a producer's ID.
var (
	ErrBusy   = errors.New("ledger: another program is using this producer's id")
	ErrFenced = errors.New("ledger: another program has taken over this producer's id")
)

// ErrFateUnknown means that the answer to a batch did not arrive.
var ErrFateUnknown = errors.New("ledger: the batch may or may not have been appended")

// ErrPartial is store.ErrPartial.
var ErrPartial = errors.New("some partitions accepted their records of the batch")

// An Instance identifies one run of a program that uses a producer's ID.
type Instance [16]byte

// Anonymous returns the instance of a program that made up its ID for one run: the ID with all bits
// inverted. Nobody will take such a producer over, so the instance is not remembered after its session.
func Anonymous(id ID) (instance Instance) {
	for i, b := range id {
		instance[i] = ^b
	}
	return instance
}

// A Session is an instance's connection to a server or node.
type Session struct {
	Instance Instance
	Node     uint64 // 0 on a standalone server
	Token    uint64 // distinguishes the sessions of one node
}

type run struct {
	id       ID
	instance Instance
}

// Owners records which instance owns each producer of a stream, and which instances a takeover has
// fenced. It is deterministic and not safe for concurrent use. The zero value is empty.
type Owners struct {
	sessions map[ID]Session
	former   []run // oldest first; they may return
	fenced   []run // oldest first
}

// Session returns the session that owns a producer.
func (o *Owners) Session(id ID) (Session, bool) {
	s, ok := o.sessions[id]
	return s, ok
}

// Held reports whether a session owns the producer.
func (o *Owners) Held(id ID) bool {
	_, ok := o.sessions[id]
	return ok
}

// Fenced reports whether the producer was taken over from the instance.
func (o *Owners) Fenced(id ID, instance Instance) bool {
	if s, ok := o.sessions[id]; ok && s.Instance == instance {
		return false
	}
	return slices.Contains(o.fenced, run{id, instance})
}

// Claim makes a session the producer's owner. A takeover also fences all other instances that have
// owned it, and those in others. The error is ErrFenced, and nothing has changed then.
func (o *Owners) Claim(id ID, s Session, takeover bool, others ...Instance) error {
	if o.Fenced(id, s.Instance) {
		return ErrFenced
	}
	if old, ok := o.sessions[id]; ok {
		o.end(id, old)
		if old.Instance == Anonymous(id) {
			others = append(slices.Clip(others), old.Instance)
		}
	}
	if o.sessions == nil {
		o.sessions = make(map[ID]Session)
	}
	o.sessions[id] = s
	o.former = slices.DeleteFunc(o.former, func(r run) bool {
		if takeover && r.id == id {
			others = append(slices.Clip(others), r.instance)
		}
		return r.id == id && (takeover || r.instance == s.Instance)
	})
	for _, instance := range others {
		if takeover && instance != s.Instance {
			o.fenced = remember(o.fenced, run{id, instance}, FencedMax)
		}
	}
	return nil
}

// Use is called for each append. It claims the producer unless the session's instance owns it.
func (o *Owners) Use(id ID, s Session) error {
	if old, ok := o.sessions[id]; ok && old.Instance == s.Instance {
		return nil
	}
	return o.Claim(id, s, false)
}

// Release ends a session's ownership. It reports false if another session owns the producer, or none.
func (o *Owners) Release(id ID, node, token uint64) bool {
	s, ok := o.sessions[id]
	if ok = ok && s.Node == node && s.Token == token; ok {
		o.end(id, s)
	}
	return ok
}

// ReleaseAll ends the sessions that gone selects, and returns their producers in order.
func (o *Owners) ReleaseAll(gone func(Session) bool) (ended []ID) {
	for id, s := range o.sessions {
		if gone(s) {
			ended = append(ended, id)
		}
	}
	slices.SortFunc(ended, compareIDs)
	for _, id := range ended {
		o.end(id, o.sessions[id])
	}
	return ended
}

func (o *Owners) end(id ID, s Session) {
	delete(o.sessions, id)
	if s.Instance != Anonymous(id) { // short-lived clients must not displace a disconnected gateway
		o.former = remember(o.former, run{id, s.Instance}, formerMax)
	}
}

// Clone returns an independent copy.
func (o *Owners) Clone() *Owners {
	return &Owners{maps.Clone(o.sessions), slices.Clone(o.former), slices.Clone(o.fenced)}
}

func remember(list []run, r run, limit int) []run {
	if slices.Contains(list, r) {
		return list
	}
	return append(list[max(0, len(list)+1-limit):], r)
}

func compareIDs(a, b ID) int { return bytes.Compare(a[:], b[:]) }
