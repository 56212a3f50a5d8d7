package cluster

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
	"example.com/ledger/stream"
)

// A turnLock is a mutex whose waiters can give up.
type turnLock chan struct{}

func (t turnLock) lock(ctx context.Context) (unlock func(), err error) {
	select {
	case t <- struct{}{}:
		return func() { <-t }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// keepers are an engine's keepers, by stream number. They also sign the intents of administrative actions.
//
// The engine runs supervise, which starts one goroutine for each keeper. Locks are taken in the order altering,
// keeper.turn, mu, keeper.mu. The applier takes only the last two, so neither may be held while waiting for it.
type keepers struct {
	e     *engine
	owner *tamperEvidence

	altering turnLock      // held while streams with evidence are altered, or get it
	enabled  chan struct{} // holds one: a stream may have got evidence

	mu  sync.Mutex
	all map[uint32]*keeper
}

// A keeper looks after one stream's tamper evidence on one node: it keeps the files equal to the state, and signs
// while the node leads.
type keeper struct {
	e      *engine
	owner  *tamperEvidence
	name   string
	number uint32
	id     [16]byte
	st     *stream.Stream  // for Info and Cursors after the store has closed it
	ctx    context.Context // ends with the engine or the stream
	stop   context.CancelFunc
	wake   chan struct{} // holds one: there is a new frame, or the files are suspect
	turn   turnLock      // held while the files are checked, or the Logs replaced

	mu       sync.Mutex
	log      *evidence.Log // for reading
	signing  *signer       // of the last term in which this node led
	checkAt  time.Time     // when the files are due for a check
	damage   error         // why the current generation's files are not the cluster's
	failure  error         // the last damage, or why the signer could not start
	failures uint64
	status   evidence.Status
}

// keeperOf returns a stream's keeper, whether or not it has evidence.
func (ks *keepers) keeperOf(l *listed) (*keeper, error) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	if k := ks.all[l.number]; k != nil {
		return k, nil
	}
	k := &keeper{e: ks.e, owner: ks.owner, name: l.name, number: l.number, id: l.id,
		st: ks.e.store.Stream(l.number), wake: make(chan struct{}, 1), turn: make(turnLock, 1)}
	if k.st == nil {
		return nil, k.gone()
	}
	k.ctx, k.stop = context.WithCancel(ks.e.ctx)
	if ks.all == nil {
		ks.all = make(map[uint32]*keeper)
	}
	ks.all[l.number] = k
	return k, nil
}

// gone explains why the store no longer has the stream.
func (k *keeper) gone() error {
	if k.e.ctx.Err() != nil {
		return errEngineEnded
	}
	return missing(k.name, false)
}

// with calls f for the keeper of each of the streams that has one. f must not block.
func (ks *keepers) with(f func(*keeper), streams ...*state.Stream) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	for _, st := range streams {
		if k := ks.all[st.Number]; k != nil {
			f(k)
		}
	}
}

// forget ends the keeper of a removed stream.
func (ks *keepers) forget(st *state.Stream) {
	ks.with(func(k *keeper) {
		k.stop()
		delete(ks.all, k.number)
	}, st)
}

// supervise runs the keeper of each stream that has evidence.
func (ks *keepers) supervise() {
	running := make(map[uint32]bool)
	retaining := sync.OnceFunc(func() { // apart from the other streams, which must not wait for signatures
		ks.e.done.Go(func() { ks.e.every(ks.owner.o.ElectionTimeout/2*retainEvery, func() { ks.e.retain(true) }) })
	})
	for {
		for _, l := range ks.e.catalog.withEvidence() {
			if k, err := ks.keeperOf(l); err == nil && !running[l.number] {
				running[l.number] = true
				ks.e.done.Go(k.run)
				retaining()
			}
		}
		select {
		case <-ks.e.ctx.Done():
			return
		case <-ks.enabled:
		}
	}
}

func (k *keeper) run() {
	var w watch
	defer w.close()
	for k.ctx.Err() == nil {
		now, changed := k.owner.roles.get()
		log, err := k.reader(k.ctx)
		if now.Here && now.ready && err == nil {
			err = k.keepSigning(&w)
		} else {
			w.close()
		}
		if err == nil {
			k.readStatus(log)
		}
		k.mu.Lock()
		wait := time.Until(k.checkAt)
		k.mu.Unlock()
		if k.noteFailure(cmp.Or(err, k.damaged())); err != nil {
			wait = healRetry
		}
		select {
		case <-k.ctx.Done():
		case <-changed:
		case <-k.wake:
		case <-time.After(wait):
		}
	}
}

// readStatus updates the figures.
func (k *keeper) readStatus(log *evidence.Log) {
	status, err := log.Status(k.ctx)
	if err != nil {
		k.checkIn(healRetry)
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.status = status
}

func (k *keeper) noteFailure(err error) {
	if k.leadershipEnded(err) {
		err = nil
	}
	k.mu.Lock()
	old := k.failure
	if k.failure = err; err != nil {
		k.failures++
	}
	k.mu.Unlock()
	if err != nil && (old == nil || old.Error() != err.Error()) {
		k.report(err)
	}
}

func (k *keeper) leadershipEnded(err error) bool {
	return k.ctx.Err() != nil || errors.Is(err, ErrNotLeader) || errors.Is(err, ErrUnknown)
}

// report logs a failure and passes it to Options.OnEvent.
func (k *keeper) report(err error) {
	if !k.leadershipEnded(err) {
		k.st.Replica().Emit(stream.Event{Kind: stream.EventEvidence, Err: err})
	}
}

func (k *keeper) stats() stream.EvidenceStats {
	k.mu.Lock()
	defer k.mu.Unlock()
	var s stream.EvidenceStats
	if k.signing != nil && k.signing.service != nil {
		s = k.signing.service.Stats()
	}
	if at := k.status; s.SignedAt.IsZero() {
		s.SignedSeq, s.SignedAt = stream.Seq(at.SignedSeq), at.SignedAt
		s.AnchoredSeq, s.AnchoredAt = stream.Seq(at.AnchoredSeq), at.AnchoredAt
	}
	s.Anchors, s.Failures = len(k.owner.o.Evidence.Anchors), s.Failures+k.failures
	if err := cmp.Or(k.damage, k.failure); err != nil {
		s.Error, s.Tampered = err.Error(), errors.Is(err, evidence.ErrTampered)
	}
	return s
}

// look calls f with the stream's state, in the applier.
func (k *keeper) look(ctx context.Context, f func(*state.Stream) error) error {
	return k.e.lookAt(ctx, k.number, func(_ *state.State, st *state.Stream) error { return f(st) })
}

// committed returns the evidence as far as this node has applied the log.
func (k *keeper) committed() state.Evidence {
	if l := k.e.catalog.find(k.name); l != nil && l.number == k.number {
		return l.evidence
	}
	return state.Evidence{}
}

// reader returns a Log that signs nothing.
func (k *keeper) reader(ctx context.Context) (*evidence.Log, error) {
	unlock, err := k.turn.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if err := k.checkFiles(ctx); err != nil {
		return nil, err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.log == nil {
		host := k.host()
		host.MaySign = func() error {
			if !k.committed().Enabled {
				return evidence.ErrDisabled
			}
			return k.owner.node.leaderError()
		}
		k.log, err = host.Open(k, k.owner.o.Evidence)
	}
	return k.log, err
}
