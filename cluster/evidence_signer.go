package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
)

// A signer is a stream's evidence at the leader, for one term. Its new Log compares the stream with the anchors
// before it signs, and resolves the intents that earlier leaders left.
type signer struct {
	k       *keeper
	term    uint64
	ctx     context.Context // ends with the term, or when the files are replaced
	stop    context.CancelFunc
	log     *evidence.Log
	service *evidence.Service // nil unless it signs in the background; under the keeper's mu
}

// readyTerm returns the term in which this node leads, once it has applied the entries of all earlier terms.
func (k *keeper) readyTerm(ctx context.Context) (uint64, error) {
	for {
		_, changed := k.owner.roles.get()
		switch now := k.owner.node.led(ctx); {
		case !now.Here:
			return 0, k.owner.node.leaderError()
		case now.ready:
			return now.Term, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-k.e.ctx.Done():
			return 0, errEngineEnded
		}
	}
}

// signer returns the signer of the current term.
func (k *keeper) signer(ctx context.Context) (*signer, error) {
	term, err := k.readyTerm(ctx)
	if err != nil {
		return nil, err
	}
	unlock, err := k.turn.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if k.currentSigner(term) == nil {
		k.checkIn(0)
	}
	if err := k.checkFiles(ctx); err != nil {
		return nil, err
	}
	if s := k.currentSigner(term); s != nil {
		return s, nil
	}
	if err := k.look(ctx, k.trimFiles); err != nil {
		return nil, err
	}
	s := &signer{k: k, term: term}
	host := k.host()
	host.Writer, host.Keys, host.Commit, host.MaySign = true, k.owner.memberKeys, s.commit, s.maySign
	host.Agree, host.Generation = s.agree, func() int { return k.committed().Newest().Generation }
	host.Expired, host.BackupEnds = k.expired, k.otherBackupEnds
	if s.log, err = host.Open(k, k.owner.o.Evidence); err != nil {
		return nil, err
	}
	s.ctx, s.stop = k.owner.roles.whileLeading(k.ctx, term)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.signing = s
	return s, nil
}

func (k *keeper) currentSigner(term uint64) *signer {
	k.mu.Lock()
	defer k.mu.Unlock()
	if s := k.signing; s != nil && s.term == term && s.ctx.Err() == nil {
		return s
	}
	return nil
}

// startedSigner returns a stream's signer, after starting its evidence if it has none.
func (ks *keepers) startedSigner(ctx context.Context, l *listed, start evidence.Start) (*signer, error) {
	k, err := ks.keeperOf(l)
	if err != nil {
		return nil, err
	}
	s, err := k.signer(ctx)
	if err == nil && len(k.committed().Logs) == 0 {
		err = s.log.Start(ctx, start)
	}
	return s, cmp.Or(err, k.damaged())
}

func (s *signer) maySign() error {
	t := s.k.owner
	switch now := t.node.Leader(); {
	case s.ctx.Err() != nil || !now.Here || now.Term != s.term:
		return t.node.leaderError()
	case len(t.o.Evidence.Keys) == 0:
		return fmt.Errorf("%w: the leader, node %d, has none; restart its ledgerctl serve with --evidence-key",
			evidence.ErrKey, t.node.ID())
	}
	return nil
}

func (s *signer) agree(ctx context.Context, c evidence.Checkpoint) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	err := s.k.agree(ctx, c)
	if err != nil {
		return cmp.Or(s.maySign(), ctx.Err(), err)
	}
	return nil
}

// propose logs a command in this term. It waits for the outcome even if the caller has given up, because the
// audit log must not guess it. A leader that has lost its quorum ends its term within an election timeout or two.
func (s *signer) propose(c command.Command) error {
	_, err := s.k.e.execute(s.ctx, s.term, s.k.name, c)
	return err
}

// commit is evidence.Host.Commit.
func (s *signer) commit(_ context.Context, generation int, offset int64, payload []byte) error {
	if err := s.k.damaged(); err != nil && offset > 0 {
		return err
	}
	f := state.Frame{Generation: generation, Offset: offset, Payload: payload}
	err := s.propose(command.Command{Kind: command.Evidence, Stream: s.k.number, Body: f.Encode()})
	if errors.Is(err, state.ErrEvidenceMoved) { // nobody else signs in this term, so the files have changed
		s.k.retire()
	}
	return cmp.Or(err, s.k.damaged())
}

// A watch is the background signing of one signer and one generation.
type watch struct {
	s          *signer
	generation int
}

// keepSigning starts the background signing unless it is running.
func (k *keeper) keepSigning(w *watch) error {
	s, err := k.signer(k.ctx)
	if err == nil && len(k.committed().Logs) == 0 { // a new partition, or an interrupted EnableEvidence
		var unlock func()
		if unlock, err = k.e.keepers.altering.lock(s.ctx); err == nil {
			err = s.log.Start(s.ctx, evidence.Start{})
			unlock()
		}
	}
	if err = cmp.Or(err, k.damaged()); err != nil {
		w.close()
		return err
	}
	if now := (watch{s, k.committed().Newest().Generation}); *w != now {
		w.close()
		*w = now
		service := s.log.Serve(func(err error) {
			if k.report(err); !k.leadershipEnded(err) {
				k.checkIn(0)
				signal(k.wake)
			}
		})
		k.mu.Lock()
		s.service = service
		k.mu.Unlock()
	}
	return nil
}

func (w *watch) close() {
	s := w.s
	if s == nil {
		return
	}
	*w = watch{}
	_ = s.service.Close() // it signs nothing, so it cannot fail
	s.k.mu.Lock()
	defer s.k.mu.Unlock()
	s.k.failures += s.service.Stats().Failures
	s.service = nil
}

// closeWait is how many election timeouts Close waits for the last checkpoints.
const closeWait = 4

// signBeforeClose signs and anchors what is new, if this node leads. What it misses, the next leader signs.
func (t *tamperEvidence) signBeforeClose() {
	e := t.node.running()
	now := t.node.Leader()
	if e == nil || !now.Here {
		return
	}
	ctx, cancel := context.WithTimeout(e.ctx, closeWait*t.o.ElectionTimeout)
	defer cancel()
	var signing sync.WaitGroup
	defer signing.Wait()
	for _, l := range e.catalog.withEvidence() {
		k, err := e.keepers.keeperOf(l)
		if err != nil {
			continue
		}
		if s := k.currentSigner(now.Term); s != nil && k.damaged() == nil {
			context.AfterFunc(ctx, s.stop)
			signing.Go(func() {
				if _, err := s.log.Checkpoint(ctx); err != nil {
					t.o.Logger.Warn("the newest records are left to the next leader to sign",
						"stream", k.name, "err", err)
				}
			})
		}
	}
}

// signSoon makes the leader sign without waiting for the interval.
func (k *keeper) signSoon() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if s := k.signing; s != nil && s.service != nil {
		s.service.Sealed()
	}
}
