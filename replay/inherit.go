package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// inherit takes over the count of takeovers and the holds from before a migration. The consumers that have them are
// named after a stream, and its copy has another name.
func (r *runner[In, Out]) inherit(ctx context.Context) error {
	namesake := cmp.Or(r.out.Stream(), r.Snapshots)
	migrated := r.formerOutput != [16]byte{}
	firstTurn := r.turn != nil && r.turn.isFirst
	mayBeRenamed := migrated || firstTurn
	if r.Consumer != "" || namesake == nil || !mayBeRenamed {
		return nil
	}
	names, err := r.otherReplays(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		id, found := namesakeID(ctx, namesake, name)
		switch {
		case found && isCopyOf(ctx, namesake, id):
			err = r.inheritCount(ctx, name)
			if err == nil && id == r.formerOutput {
				err = r.inheritHolds(ctx, name)
			}
		case !found && migrated: // a higher count harms nobody, but the hold may be another replay's
			r.Logger.Warn("replay: if this consumer is from before the output's migration, remove it, "+
				"because it holds the inputs", "consumer", name)
			err = r.inheritCount(ctx, name)
		}
		if err != nil {
			return fmt.Errorf("replay: take over from the consumer %s: %w", name, err)
		}
	}
	return nil
}

// otherReplays returns the default names under which other replays have consumers of the input.
func (r *runner[In, Out]) otherReplays(ctx context.Context) (names []string, _ error) {
	all, err := r.in.Stream().Describe(ctx)
	if err != nil {
		return nil, fmt.Errorf("replay: %s: %w", r.in.Stream().Name(), err)
	}
	for _, c := range all[0].Stats.Consumers {
		name := strings.TrimSuffix(strings.TrimSuffix(c.Name, progressSuffix), rollbackSuffix)
		isDefault := strings.HasPrefix(name, snapshotlog.DefaultConsumer(""))
		if isDefault && name != r.consumerName("") && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, nil
}

// namesakeID finds the stream or partition beside s after which a consumer is named.
func namesakeID(ctx context.Context, s *store.Stream, consumer string) (id [16]byte, found bool) {
	name := strings.TrimPrefix(consumer, snapshotlog.DefaultConsumer(""))
	spellings := []string{name}
	if set, index, ok := strings.CutLast(name, "-"); ok {
		spellings = append(spellings, set+"@"+index)
	}
	for _, name := range spellings {
		if other, err := s.Store().Open(ctx, name, store.OpenOptions{}); err == nil {
			id = other.ID()
			_ = other.Close() // it was only read
			return id, true
		}
	}
	return id, false
}

func isCopyOf(ctx context.Context, s *store.Stream, origin [16]byte) bool {
	return !errors.Is(checkHistory(ctx, s, stream.Position{Stream: origin}, "output"), stream.ErrStreamChanged)
}

func (r *runner[In, Out]) inheritCount(ctx context.Context, name string) error {
	if r.turn == nil {
		return nil
	}
	counter, err := r.in.Stream().Consumer(ctx, snapshotlog.WithSuffix(name, progressSuffix))
	if err != nil {
		return err
	}
	return r.turn.raiseCount(ctx, counter, r.next.Seq)
}

// inheritHolds removes the consumers of a name, once this run has its own hold.
func (r *runner[In, Out]) inheritHolds(ctx context.Context, name string) error {
	r.undoHold = nil // even a failed start must keep the only hold
	for _, suffix := range []string{rollbackSuffix, progressSuffix, ""} {
		c, err := r.in.Stream().Consumer(ctx, snapshotlog.WithSuffix(name, suffix))
		if err != nil {
			return err
		}
		at, exists, err := c.Position(ctx)
		if err == nil && exists && suffix == rollbackSuffix {
			err = r.hold(ctx, suffix, at.Seq)
		}
		if err == nil && exists {
			err = c.Remove(ctx)
		}
		if err != nil {
			return err
		}
	}
	return r.findRollback(ctx)
}
