package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// An audit is an administrative action whose intents are signed. The zero value is that of a stream without
// evidence. The state refuses such an action unless propose has marked its command.
type audit struct {
	principal string  // who asks for the action; "" is the leader's Options.Evidence.Principal
	signer    *signer // of any affected stream, for its term
	done      []func(error)
}

// begin signs the intent for one stream. If describe returns no kind, nothing changes and nothing is signed.
func (a *audit) begin(ctx context.Context, e *engine, l *listed,
	describe func(*keeper) (stream.Action, error)) error {
	if now := e.catalog.find(l.name); now == nil || now.id != l.id || !now.evidence.Enabled {
		return nil
	}
	s, err := e.keepers.startedSigner(ctx, l, evidence.Start{})
	if err != nil {
		return err
	}
	if a.signer == nil {
		a.signer = s
	}
	action, err := describe(s.k)
	if err != nil || action.Kind == "" {
		return err
	}
	action.Principal = a.principal
	done, err := s.log.Begin(ctx, action)
	if err != nil {
		return fmt.Errorf("the audit log cannot record this, so it is refused: %w", err)
	}
	a.done = append(a.done, done)
	return nil
}

// propose logs the command, with a body in JSON. An audited one is applied in the term of its intents or never,
// so that the next leader can tell its outcome.
func (a *audit) propose(ctx context.Context, e *engine, name string, c command.Command, body any) (err error) {
	if a.signer == nil {
		return e.simpleJSON(ctx, name, c, body)
	}
	if c.Body, err = json.Marshal(body); err != nil {
		return err
	}
	c.Audited = true
	if err := a.signer.propose(c); err != nil {
		return err
	}
	_ = e.look(a.signer.ctx, func(*state.State) error { return nil }) // the files change after the response
	return nil
}

// end signs the outcome, and returns result.
func (a *audit) end(result error) error {
	for _, done := range a.done {
		done(result)
	}
	return result
}

// alter logs a command that changes the settings of the stream or set name in the way that change describes.
func (ks *keepers) alter(ctx context.Context, name, principal string, change stream.Change, c command.Command,
	body any) error {
	a := audit{principal: principal}
	if l := ks.e.catalog.lookup(name); l != nil && l.evidence.Enabled {
		unlock, err := ks.altering.lock(ctx)
		if err != nil {
			return err
		}
		defer unlock()
		for l := range ks.e.catalog.group(name) {
			err := a.begin(ctx, ks.e, l, func(k *keeper) (stream.Action, error) {
				old := k.Info()
				after, err := old.With(change)
				if err != nil || reflect.DeepEqual(old, after) {
					return stream.Action{}, err
				}
				return stream.Action{Kind: stream.ActionAlter, After: after}, nil
			})
			if err != nil {
				return a.end(err)
			}
		}
	}
	return a.end(a.propose(ctx, ks.e, name, c, body))
}

// drop logs command.Drop.
func (ks *keepers) drop(ctx context.Context, l *listed, d state.Dropped, principal string) error {
	action := stream.Action{Kind: stream.ActionDelete, Reason: d.Reason,
		Ranges: []stream.Range{{From: stream.Seq(d.From), To: stream.Seq(d.To)}}}
	if d.Tier != 0 {
		action.Kind = stream.ActionTier
	}
	a := audit{principal: principal}
	if err := a.begin(ctx, ks.e, l, func(*keeper) (stream.Action, error) { return action, nil }); err != nil {
		return err
	}
	return a.end(a.propose(ctx, ks.e, l.name, command.Command{Kind: command.Drop, Stream: l.number}, d))
}

// expiry describes the deletion of the records below floor from the bucket.
func (k *keeper) expiry(ctx context.Context, floor uint64) (stream.Action, error) {
	snap, err := k.Snapshot()
	if err != nil {
		return stream.Action{}, err
	}
	defer snap.Close()
	snap.SetContext(ctx)
	from, to := snap.Oldest(), stream.Seq(floor)
	for _, err := range snap.Parts(from, to) {
		gone, ok := errors.AsType[*stream.DroppedError](err)
		if !ok || errors.Is(err, stream.ErrTiered) {
			break
		}
		from = gone.To
	}
	if from >= to {
		return stream.Action{}, nil
	}
	return stream.Action{Kind: stream.ActionDelete, Reason: metafile.ReasonExpired,
		Ranges: []stream.Range{{From: from, To: to}}}, nil
}

// grow logs command.GrowSet. In a set with evidence, every partition then signs the new count.
func (ks *keepers) grow(ctx context.Context, name string, first *listed, g state.Growth, principal string) error {
	if !first.evidence.Enabled {
		return ks.e.logGrowth(ctx, name, first, g)
	}
	unlock, err := ks.altering.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	start := evidence.Start{Principal: principal}
	if err := ks.signAll(ctx, first.name, start); err != nil {
		return fmt.Errorf("the leader cannot sign, so the set does not grow: %w", err)
	}
	if err := ks.e.logGrowth(ctx, name, first, g); err != nil {
		return err
	}
	if err := ks.signAll(ctx, name, start); err != nil {
		return fmt.Errorf("%s has grown, but not all partitions are signed yet: %w", name, err)
	}
	return nil
}
