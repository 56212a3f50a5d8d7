package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
)

const (
	opKeys    = "evidence-keys"     // gives the leader the sender's public keys
	opAskKeys = "evidence-ask-keys" // makes a node do that now
)

// keysMax bounds Options.Evidence.Keys, whose public keys go into the log.
const keysMax = 32

func validateEvidence(o evidence.Options) error {
	if len(o.Keys) > keysMax {
		return fmt.Errorf("%w: %d evidence keys; the limit is %d", ErrOption, len(o.Keys), keysMax)
	}
	if err := o.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrOption, err)
	}
	return nil
}

// CheckEvidence returns nil if the cluster is ready for EnableEvidence. Errors: ErrNotLeader, ErrLevel until the
// cluster is upgraded, and evidence.ErrKey, which names the voters that have no key.
func (n *Node) CheckEvidence(ctx context.Context) error {
	if _, err := n.leading(ctx); err != nil {
		return err
	}
	if err := n.requireLevel(ctx, state.LevelEvidence, "streams with tamper evidence"); err != nil {
		return err
	}
	if err := n.announceKeys(ctx); err != nil {
		return err
	}
	var errs []error
	for _, node := range allVoters(n.members().Conf) {
		var err error
		if !n.hasKey(node) && node != n.id.Node { // it may have just started
			err = n.call(ctx, node, question{Op: opAskKeys}, io.Discard)
		}
		switch {
		case n.hasKey(node):
		case err != nil:
			errs = append(errs, fmt.Errorf("%w: node %d cannot be reached, and has not reported one: %w",
				evidence.ErrKey, node, err))
		default:
			errs = append(errs, fmt.Errorf("%w: node %d at %s has none; restart it with --evidence-key",
				evidence.ErrKey, node, n.addressOf(node)))
		}
	}
	return errors.Join(errs...)
}

func allVoters(c state.Conf) []uint64 {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.Voters, c.VotersOutgoing))))
}

func (n *Node) hasKey(node uint64) bool {
	m, _ := n.members().Find(node)
	return m.Keys.Signing != ""
}

func (n *Node) ownKeys() state.Keys {
	var public []string
	for _, k := range n.o.Evidence.Keys {
		public = append(public, k.Public)
	}
	if len(public) == 0 {
		return state.Keys{}
	}
	return state.Keys{Signing: public[0], Previous: strings.Join(public[1:], "\n")}
}

// tendKeys gets this node's public keys into the log if they have changed.
func (e *engine) tendKeys() {
	n := e.n
	if m, ok := n.members().Find(n.id.Node); !ok || m.Keys == n.ownKeys() || n.level.Load() < state.LevelEvidence {
		return
	}
	ctx, cancel := context.WithTimeout(e.ctx, 10*n.o.ElectionTimeout)
	defer cancel()
	if err := n.announceKeys(ctx); err != nil && e.ctx.Err() == nil {
		n.o.Logger.Debug("the leader does not have this node's evidence key yet", "err", err)
	}
}

func (n *Node) announceKeys(ctx context.Context) error {
	keys := n.ownKeys()
	if l := n.Leader(); !l.Here && l.Node != 0 {
		return n.call(ctx, l.Node, question{Op: opKeys, Member: state.Member{Keys: keys}}, io.Discard)
	}
	return n.logKeys(ctx, n.id.Node, keys)
}

func (n *Node) logKeys(ctx context.Context, node uint64, keys state.Keys) error {
	e, err := n.leading(ctx)
	if m, _ := n.members().Find(node); err != nil || m.Keys == keys {
		return err
	}
	if err := n.requireLevel(ctx, state.LevelEvidence, "evidence keys"); err != nil {
		return err
	}
	return e.simpleJSON(ctx, "members", command.Command{Kind: command.Keys}, state.NodeKeys{Node: node, Keys: keys})
}

// memberKeys is evidence.Host.Keys. The Log adds this node's own keys.
func (n *Node) memberKeys(context.Context) (add, retire evidence.PublicKeys) {
	for _, m := range n.peers() {
		signing, _ := evidence.ParsePublicKeys([]byte(m.Keys.Signing)) // nothing for a node without a valid key
		previous, _ := evidence.ParsePublicKeys([]byte(m.Keys.Previous))
		add, retire = append(add, signing...), append(retire, previous...)
	}
	return add, retire
}
