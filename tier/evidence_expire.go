package tier

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
)

// commitSigned commits a root that moves the floor. If the stream has tamper evidence, it first signs that action.
func (t *Tier) commitSigned(ctx context.Context, base, next *manifest, a stream.Action) error {
	done, err := t.beginAction(ctx, base, next, a)
	if err != nil {
		return err
	}
	err = t.commit(ctx, next)
	done(err)
	return err
}

// beginAction signs the action, and adds the log with that entry to next. Pass the result of the commit to done.
func (t *Tier) beginAction(ctx context.Context, base, next *manifest, a stream.Action) (done func(error), err error) {
	done = func(error) {}
	if next.Floor == base.Floor {
		return done, nil
	}
	if info, err := t.currentInfo(); err != nil || !info.Evidence && len(base.Evidence) == 0 {
		return done, err
	}
	if t.replicated() { // the cluster signed it before it committed the floor
		if len(base.Evidence) == 0 {
			return nil, fmt.Errorf("%w: the bucket has no tamper evidence yet", tierapi.ErrBehind)
		}
		return done, t.storeAllEvidence(ctx, next)
	}
	err = t.withSource(func(s *source) error { return t.compareEvidence(base, s) })
	if err != nil {
		return nil, err
	}
	done, err = t.sign(ctx, a)
	if err != nil {
		return nil, err
	}
	err = t.withSource(func(s *source) error {
		next.noteSchema(s.files)
		if err := s.files.store(ctx, t, next); err != nil {
			return err
		}
		if len(next.Evidence) == 0 || slices.Equal(next.Evidence, base.Evidence) {
			return fmt.Errorf("%w: the evidence log cannot be uploaded; run ledgerctl verify", ErrCorrupt)
		}
		return nil
	})
	if err != nil {
		done(err)
	}
	return done, err
}

// compareEvidence is ErrForked unless the stream's evidence extends the root's.
func (t *Tier) compareEvidence(root *manifest, s *source) error {
	_, err := t.evidenceNews(root, s.files)
	return err
}

// sign records an intent with the writer's signer, or else with Options.Evidence.
func (t *Tier) sign(ctx context.Context, a stream.Action) (func(error), error) {
	if t.o.writer != nil {
		if s := t.o.writer.Load(); s != nil && s.Evidence() != nil {
			return stream.Internal(access.Key{}).Begin(s, a)
		}
	}
	if len(t.o.Evidence.Keys) == 0 {
		return nil, stream.ErrNoSigner
	}
	remote := NewRemote(ctx, t.dir, Options{Patience: t.o.Patience, Logger: t.o.Logger})
	r, err := stream.OpenReaderWith(t.dir, stream.ReadOptions{Remote: remote})
	if err != nil {
		return nil, errors.Join(err, remote.Close())
	}
	release := func() { _, _ = r.Close(), remote.Close() } // they were only read
	var done func(error)
	l, err := evidence.Open(r, t.o.Evidence)
	if err == nil {
		done, err = l.Begin(ctx, a)
	}
	if err != nil {
		release()
		return nil, err
	}
	return func(result error) {
		defer release()
		if done(result); len(t.o.Evidence.Anchors) > 0 {
			if _, err := l.Checkpoint(ctx); err != nil { // the next checkpoint anchors it
				t.store.warn.warn("the change of the bucket is not anchored", err)
			}
		}
	}, nil
}
