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

func (t *tamperEvidence) check(ctx context.Context) error {
	if _, err := t.node.leading(ctx); err != nil {
		return err
	}
	if err := t.node.requireLevel(ctx, state.LevelEvidence, "streams with tamper evidence"); err != nil {
		return err
	}
	if err := t.announceKeys(ctx); err != nil {
		return err
	}
	var errs []error
	for _, node := range allVoters(t.node.members().Conf) {
		var err error
		if !t.hasKey(node) && node != t.node.ID() { // it may have just started
			err = t.node.call(ctx, node, question{Op: opAskKeys}, io.Discard)
		}
		switch {
		case t.hasKey(node):
		case err != nil:
			errs = append(errs, fmt.Errorf("%w: node %d cannot be reached, and has not reported one: %w",
				evidence.ErrKey, node, err))
		default:
			errs = append(errs, fmt.Errorf("%w: node %d at %s has none; restart its ledgerctl serve with --evidence-key",
				evidence.ErrKey, node, t.node.addressOf(node)))
		}
	}
	return errors.Join(errs...)
}

func allVoters(c state.Conf) []uint64 {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.Voters, c.VotersOutgoing))))
}

func (t *tamperEvidence) hasKey(node uint64) bool {
	m, _ := t.node.members().Find(node)
	return m.Keys.Signing != ""
}

func (t *tamperEvidence) ownKeys() state.Keys {
	var public []string
	for _, k := range t.o.Evidence.Keys {
		public = append(public, k.Public)
	}
	if len(public) == 0 {
		return state.Keys{}
	}
	return state.Keys{Signing: public[0], Previous: strings.Join(public[1:], "\n")}
}

// tendKeys gets this node's public keys into the log if they have changed.
func (t *tamperEvidence) tendKeys(ctx context.Context) {
	m, ok := t.node.members().Find(t.node.ID())
	if !ok || m.Keys == t.ownKeys() || t.level.Load() < state.LevelEvidence {
		return
	}
	limited, cancel := context.WithTimeout(ctx, 10*t.o.ElectionTimeout)
	defer cancel()
	if err := t.announceKeys(limited); err != nil && ctx.Err() == nil {
		t.o.Logger.Debug("the leader does not have this node's evidence key yet", "err", err)
	}
}

func (t *tamperEvidence) announceKeys(ctx context.Context) error {
	keys := t.ownKeys()
	if l := t.node.Leader(); !l.Here && l.Node != 0 {
		return t.node.call(ctx, l.Node, question{Op: opKeys, Member: state.Member{Keys: keys}}, io.Discard)
	}
	return t.logKeys(ctx, t.node.ID(), keys)
}

func (t *tamperEvidence) logKeys(ctx context.Context, node uint64, keys state.Keys) error {
	e, err := t.node.leading(ctx)
	if m, _ := t.node.members().Find(node); err != nil || m.Keys == keys {
		return err
	}
	if err := t.node.requireLevel(ctx, state.LevelEvidence, "evidence keys"); err != nil {
		return err
	}
	return e.simpleJSON(ctx, "members", command.Command{Kind: command.Keys}, state.NodeKeys{Node: node, Keys: keys})
}

// memberKeys is evidence.Host.Keys. The Log adds this node's own keys.
func (t *tamperEvidence) memberKeys(context.Context) (add, retire evidence.PublicKeys) {
	for _, m := range t.node.peers() {
		signing, _ := evidence.ParsePublicKeys([]byte(m.Keys.Signing)) // nothing for a node without a valid key
		previous, _ := evidence.ParsePublicKeys([]byte(m.Keys.Previous))
		add, retire = append(add, signing...), append(retire, previous...)
	}
	return add, retire
}
