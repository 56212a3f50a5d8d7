package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/format/producer"
)

// ErrOwnerChanged means that the producer's owner is no longer the one that a Claim expected.
var ErrOwnerChanged = errors.New("state: the producer has a different owner")

// A Claim is the body of command.Claim.
type Claim struct {
	Producer producer.ID      `json:"producer"`
	Session  producer.Session `json:"session"`
	Takeover bool             `json:"takeover,omitempty"`
	// Others are connected instances that a takeover fences although the log does not know them.
	Others []producer.Instance `json:"others,omitempty"`
	// Idle is a session that the proposer found disconnected. Without Takeover, any other session of
	// another instance refuses the claim.
	Idle producer.Session `json:"idle,omitzero"`
}

// A Release is the body of command.Release. It also ends the sessions that nobody will release: those
// of the node's earlier runs, and those of removed nodes.
type Release struct {
	Node     uint64    `json:"node"`
	Run      uint32    `json:"run"` // the upper half of the tokens of the node's current run
	Sessions []Session `json:"sessions"`
}

// A Session names one of a node's sessions.
type Session struct {
	Producer producer.ID `json:"producer"`
	Token    uint64      `json:"token"`
}

// Owner returns the session that owns a producer.
func (s *Stream) Owner(id producer.ID) (producer.Session, bool) { return s.owners.Session(id) }

// Fenced reports whether a producer was taken over from an instance.
func (s *Stream) Fenced(id producer.ID, instance producer.Instance) bool {
	return s.owners.Fenced(id, instance)
}

func (s *Stream) claim(body []byte) (o Outcome) {
	var x Claim
	if err := json.Unmarshal(body, &x); err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", command.ErrMalformed, err)}
	}
	old, owned := s.owners.Session(x.Producer)
	if owned && !x.Takeover && old.Instance != x.Session.Instance && old != x.Idle {
		return Outcome{Err: ErrOwnerChanged}
	}
	o.Err = s.owners.Claim(x.Producer, x.Session, x.Takeover, x.Others...)
	o.Newest, _, _ = s.producers.Newest(x.Producer)
	return o
}

func (s *Stream) release(m Members, body []byte) error {
	var x Release
	if err := json.Unmarshal(body, &x); err != nil {
		return fmt.Errorf("%w: %w", command.ErrMalformed, err)
	}
	ended := s.owners.ReleaseAll(func(old producer.Session) bool {
		return old.Node == x.Node && uint32(old.Token>>32) != x.Run ||
			!slices.ContainsFunc(m.All, func(member Member) bool { return member.ID == old.Node })
	})
	for _, r := range x.Sessions {
		if s.owners.Release(r.Producer, x.Node, r.Token) {
			ended = append(ended, r.Producer)
		}
	}
	for _, id := range ended {
		s.producers.Touch(id, s.Next)
	}
	return nil
}

// checkProducer is producer.Table.Check for a batch that may have a session or a new producer.
func (s *Stream) checkProducer(c command.Command,
	e producer.Entry) (old producer.Batch, again bool, newest uint64, err error) {
	if c.Session.Node != 0 {
		if err := s.owners.Use(e.ID, c.Session); err != nil {
			return old, false, 0, err
		}
	}
	old, again, newest, err = s.producers.Check(e)
	if c.New && c.Number == 1 && errors.Is(err, producer.ErrUnknown) {
		err = nil
	}
	return old, again, newest, err
}

func (s *Stream) addBatch(e producer.Entry) {
	if e.Number == 1 { // only a new producer evicts another
		s.producers.Protect(s.owners.Held)
	}
	s.producers.Add(e)
}
