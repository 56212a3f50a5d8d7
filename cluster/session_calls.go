package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/stream"
)

// opSession asks another node about producer sessions. It is sent from format level 5 on.
const opSession = "session"

// A sessionQuestion has one member.
type sessionQuestion struct {
	Claim   *state.Claim   `json:"claim,omitempty"`   // for the leader to log
	Release *state.Release `json:"release,omitempty"` // the same
	Active  *activeQuery   `json:"active,omitempty"`
}

// An activeQuery asks whether an instance is connected to the node.
type activeQuery struct {
	Stream   [16]byte          `json:"stream"`
	Producer producer.ID       `json:"producer"`
	Instance producer.Instance `json:"instance"`
}

type sessionAnswer struct {
	Newest  uint64 `json:"newest,omitempty"`
	Active  bool   `json:"active,omitempty"`
	Refusal int    `json:"refusal,omitempty"` // index in sessionRefusals

	Others []producer.Instance `json:"others,omitempty"` // connected besides the instance of an activeQuery
}

// sessionRefusals are the final outcomes of a command. Nodes exchange their indexes: only add to the end.
var sessionRefusals = []error{nil, ErrFenced, state.ErrOwnerChanged, stream.ErrNotFound}

// submitSession has the leader log a Claim or a Release. Both may be applied twice, so it retries until
// ctx ends.
func (n *Node) submitSession(ctx context.Context, number uint32, q sessionQuestion) (newest uint64, err error) {
	for {
		var a sessionAnswer
		if l := n.Leader(); l.Here {
			a, err = n.logSession(ctx, number, q)
		} else {
			a, err = n.askSession(ctx, l.Node, number, q)
		}
		switch {
		case err == nil:
			return a.Newest, sessionRefusals[a.Refusal]
		case n.ctx.Err() != nil:
			return 0, errors.Join(ErrClosed, n.Err())
		case ctx.Err() != nil:
			return 0, ctx.Err()
		}
		pause(ctx, n.o.ElectionTimeout/ticksPerElection)
	}
}

// presenceTimeout leaves time for the claim within a server's limit for an Open.
const presenceTimeout = time.Second

// presenceAt is presence on another node. If that does not respond within an election timeout, or
// presenceTimeout if that is shorter, its clients count as disconnected.
func (n *Node) presenceAt(ctx context.Context, node uint64, key sessionKey, instance producer.Instance) sessionAnswer {
	a, err := n.askSession(ctx, node, 0, sessionQuestion{Active: &activeQuery{key.stream, key.producer, instance}})
	if err != nil {
		return sessionAnswer{}
	}
	return a
}

func (n *Node) askSession(ctx context.Context, node uint64, number uint32,
	q sessionQuestion) (a sessionAnswer, err error) {
	timeout := 4 * n.o.ElectionTimeout // includes a commit
	if q.Active != nil {
		timeout = min(n.o.ElectionTimeout, presenceTimeout)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err = n.callJSON(ctx, node, question{Op: opSession, Number: number, Session: &q}, &a)
	if err == nil && (a.Refusal < 0 || a.Refusal >= len(sessionRefusals)) {
		err = fmt.Errorf("node %d: unknown refusal %d", node, a.Refusal)
	}
	return a, err
}

// serveSession answers opSession.
func (n *Node) serveSession(ctx context.Context, from uint64, number uint32, q *sessionQuestion,
	w io.Writer) (err error) {
	var a sessionAnswer
	switch {
	case q == nil:
		err = errors.New("a session request without content")
	case q.Active != nil:
		a = n.presence(sessionKey{q.Active.Stream, q.Active.Producer}, q.Active.Instance)
	case q.Claim != nil && q.Claim.Session.Node == from, q.Claim == nil && q.Release != nil && q.Release.Node == from:
		a, err = n.logSession(ctx, number, *q)
	default:
		err = fmt.Errorf("the session does not belong to node %d", from)
	}
	if err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(a)
}

// logSession proposes a Claim or a Release on the leader.
func (n *Node) logSession(ctx context.Context, number uint32, q sessionQuestion) (a sessionAnswer, err error) {
	e, err := n.leading(ctx)
	if err != nil {
		return a, err
	}
	c, body := command.Command{Kind: command.Release, Stream: number}, any(q.Release)
	if q.Claim != nil {
		c.Kind, body = command.Claim, q.Claim
	}
	o, err := e.executeJSON(ctx, opSession, c, body)
	a.Newest = o.Newest
	if a.Refusal = slices.IndexFunc(sessionRefusals, func(x error) bool { return errors.Is(err, x) }); a.Refusal < 0 {
		return a, err
	}
	return a, nil
}
