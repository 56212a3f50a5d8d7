package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/stream"
)

const (
	// sendWindow is the initial limit on a Producer's unacknowledged batches. Batches go to a server in groups, and the
	// limit fits two groups: one in flight, and one being filled. The limit grows if the server allows more.
	sendWindow = 2048
	// closeWait is how long Producer.Close waits for a server.
	closeWait = 10 * time.Second
)

// A sender is the non-generic part of a Producer. Each partition's Pipeline numbers and resends the batches; the sender
// routes them and remembers the first failure. A batch is "settled" once its outcome is known.
type sender struct {
	s       *Stream
	name    string
	options ProducerOptions
	newest  uint64
	width   int
	remote  remotePipeline // pipelines[0] if the producer writes to a single log on a server; otherwise nil
	close   func() error

	turn   turn        // the lock that serializes calls of Send
	buffer []byte      // guarded by turn
	spare  []Pending   // preallocated, to save allocations; guarded by turn
	keys   *uniqueKeys // guarded by turn; nil without ProducerOptions.Unique

	// These two fields let Send avoid locking mu. sender.room counts the batches that can be queued before Send must
	// check the limit on unacknowledged batches again. sender.stopped is set once no batch may be queued.
	room    uint64 // guarded by turn
	stopped atomic.Bool

	mu        sync.Mutex
	pipelines []Pipeline // by partition; changed only while holding turn
	window    []*Pending // a ring buffer of the batches in flight; changed only while holding turn
	settled   uint64
	taken     atomic.Uint64 // the number of batches queued; changed while holding turn, without mu
	closed    bool
	failure   error // the error of the earliest batch that is known to have failed
	failedAt  uint64

	watched  atomic.Bool // the batches' outcomes must be collected in the background: see watchLocked
	watching bool

	// These fields track the batches that a server has refused in the Unique check.
	unreported  refusals               // refusals not yet returned to the caller
	flushes     map[*refusals]struct{} // for each running flush, the refusals that it must report
	unwithdrawn [][]byte               // rows of refused batches, whose keys must be removed from sender.keys
}

// A remotePipeline is the Pipeline of package client.
type remotePipeline interface {
	Window() int
}

type refusals map[*Pending]*unique.Refusal

func (s *Stream) openSender(ctx context.Context, name string, o ProducerOptions) (*sender, error) {
	switch {
	case s.assumed:
		return nil, s.errVersionUnnamed()
	case name == "" && o != ProducerOptions{}:
		return nil, fmt.Errorf("%w: a producer of %s needs a name to use Unique or any other option; "+
			"pass one to OpenProducer, and the same after each restart", stream.ErrOption, s.Name())
	case name != "" && producerID(name) == stream.ProducerID{}:
		return nil, fmt.Errorf("%w: %q cannot be the name of a producer of %s", stream.ErrOption, name, s.Name())
	case name != "":
		if _, err := s.Log(ctx, "a producer with a name"); err != nil {
			return nil, err
		}
	}
	p := &sender{s: s, name: name, options: o, turn: turn{next: make(chan struct{}, 1)}}
	p.width, p.window = s.Schema().Width(), make([]*Pending, sendWindow)
	p.unreported, p.flushes = refusals{}, map[*refusals]struct{}{}
	keys, err := newUniqueKeys(p)
	if err != nil {
		return nil, err
	}
	p.keys = keys
	p.close = sync.OnceValue(p.shut)
	s.store.senders.Store(p, nil)
	err = p.openPipelines(ctx)
	if err == nil && keys != nil { // load keys only now, when no earlier producer of this name can add more
		err = keys.open(ctx, p.pipelines[0])
	}
	if err == nil && keys != nil {
		unique.WatchIdle(keys.rule.Window, s.Schema().Unit().PerSecond(), p.releaseKeys)
	}
	if err != nil {
		_ = p.close() // no batch was sent, so Close has nothing to report
		return nil, p.named(err)
	}
	p.newest = p.pipelines[0].Newest()
	if s.Partitions() == 0 {
		p.remote, _ = p.pipelines[0].(remotePipeline)
	}
	return p, nil
}

// openPipelines opens a pipeline to each partition that has none.
func (p *sender) openPipelines(ctx context.Context) error {
	parts, err := p.s.Parts(ctx)
	if err != nil {
		return err
	}
	for i := len(p.pipelines); i < len(parts); i++ {
		pipeline, err := parts[i].log().OpenPipeline(ctx, producerID(p.name), p.options)
		if err != nil {
			return p.s.inPartition(i, err)
		}
		p.mu.Lock()
		closed := p.closed
		if !closed {
			p.pipelines = append(p.pipelines, pipeline)
		}
		p.mu.Unlock()
		if closed {
			pipeline.Close()
			return stream.ErrClosed
		}
	}
	return nil
}

func (p *sender) named(err error) error {
	return fmt.Errorf("producer %q of %s: %w", p.name, p.s.Name(), err)
}

// releaseKeys frees an idle producer's Unique keys if there are many and all have expired. It returns !p.closed.
func (p *sender) releaseKeys() bool {
	if p.turn.taken.CompareAndSwap(false, true) {
		p.keys.table.Release(p.keys.key.Now())
		p.endTurn()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.closed
}

// takeTurn takes the send lock, p.turn, and waits for room for a batch. On success, the caller must call endTurn.
func (p *sender) takeTurn(ctx context.Context) error {
	if err := p.turn.take(ctx); err != nil {
		return err
	}
	if p.room == 0 {
		p.makeRoom(ctx)
	}
	if p.room > 0 && !p.stopped.Load() && ctx.Err() == nil {
		return nil
	}
	p.endTurn()
	return p.refusal(ctx)
}

func (p *sender) endTurn() { p.turn.give() }

// makeRoom waits until the limit on unacknowledged batches allows another batch, or ctx ends. It also collects outcomes
// that have already arrived, so that the next calls of Send need not wait. The caller holds p.turn.
func (p *sender) makeRoom(ctx context.Context) {
	const atOnce = 256
	for p.remote != nil && 2*p.remote.Window() > len(p.window) {
		p.mu.Lock()
		p.window = slices.Repeat(p.window, 2) // grow the ring; batch i is still found at i modulo the new size
		p.mu.Unlock()
	}
	taken, size := p.taken.Load(), uint64(len(p.window))
	if taken >= size && p.settle(ctx, taken-size+1) != nil {
		return
	}
	p.mu.Lock()
	settled := p.settled
	p.mu.Unlock()
	if taken >= size && settled < taken-size+atOnce {
		settled = p.settleKnown(settled, taken-size+atOnce)
	}
	p.room = settled + size - taken
}

// slot returns the place of a batch in the window, whose size is a power of two.
func (p *sender) slot(index uint64) **Pending { return &p.window[index&uint64(len(p.window)-1)] }

// settleKnown collects the outcomes of the batches with indexes in [from, to) without blocking. It returns the index of
// the first batch still in flight, or the end of the range if there is none. All batches before the range must have
// known outcomes. The caller holds p.turn, so p.window does not change.
func (p *sender) settleKnown(from, to uint64) uint64 {
	ended, end := context.WithCancel(context.Background())
	end()
	// Shortcut: if the last batch was stored, so were the earlier ones, because a failure stops the pipeline. This does
	// not hold with Unique, where the pipeline continues after refusing a duplicate.
	if last := (*p.slot(to - 1)).receipt; p.remote != nil && p.keys == nil && last != nil {
		if _, err := last.Wait(ended); err == nil {
			from = to
		}
	}
	for ; from < to; from++ {
		if known, _ := (*p.slot(from)).wait(ended, func(Appended) {}); !known { // Pending.wait records any failure
			break
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.advanceLocked(from)
	return from
}

// refusal returns the reason why no batch can be queued now, or nil.
func (p *sender) refusal(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return p.named(stream.ErrClosed)
	}
	if p.failure != nil {
		return p.failure
	}
	return ctx.Err()
}

// send queues a batch. The caller holds p.turn.
func (p *sender) send(ctx context.Context, batch codeguard.Rows) (*Pending, error) {
	rows := batch.Bytes
	count := 1
	if len(rows) != p.width {
		if err := p.s.checkWidth(rows); err != nil {
			return nil, err
		}
		count = len(rows) / p.width
	}
	if p.keys != nil {
		if err := p.keys.admit(ctx, rows); err != nil {
			return nil, p.named(p.keys.explain(ctx, err, rows))
		}
	}
	if len(p.spare) == 0 {
		p.spare = make([]Pending, 64)
	}
	pending := &p.spare[0]
	p.spare = p.spare[1:]
	pending.sender, pending.index = p, p.taken.Load()
	var err error
	switch {
	case count == 0 && p.name != "":
		err = fmt.Errorf("%w: an empty batch cannot be counted", stream.ErrBatchSize)
	case count == 0:
	case p.s.Partitions() > 0:
		pending.receipt, err = p.sendRouted(ctx, batch)
	case count > 1 && count > p.s.BatchMax(): // one record always fits, so avoid the lock that BatchMax takes
		err = fmt.Errorf("%w: %d records, and the limit is %d", stream.ErrBatchTooLarge, count, p.s.BatchMax())
	default:
		pending.receipt, err = p.pipelines[0].Send(ctx, batch)
	}
	if err != nil && p.keys != nil {
		p.keys.withdraw(rows)
		err = p.keys.explain(ctx, err, rows)
	}
	if err != nil {
		return nil, p.named(err)
	}
	*p.slot(pending.index) = pending
	p.taken.Store(pending.index + 1)
	p.room--
	// Read p.watched only after raising p.taken. watchLocked sets p.watched and then reads p.taken, so at least one
	// side sees the other's write, and the goroutine that collects outcomes cannot miss this batch.
	if p.keys == nil && !p.watched.Load() {
		return pending, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.withdrawLocked()
	if p.watched.Load() {
		p.watchLocked()
	}
	return pending, nil
}

// sendRouted splits a batch among the partitions, and queues each share. Once one share is queued, the batch counts as
// sent, so an error from a later partition is reported through the Receipt instead of being returned.
func (p *sender) sendRouted(ctx context.Context, rows codeguard.Rows) (Receipt, error) {
	batches, err := p.s.split(rows)
	if err == nil && len(batches) > len(p.pipelines) {
		err = p.openPipelines(ctx)
	}
	if err != nil {
		return nil, err
	}
	receipts, begun := make([]Receipt, len(batches)), false
	for i, batch := range batches {
		if len(batch.Bytes) == 0 {
			continue
		}
		receipts[i], err = p.pipelines[i].Send(ctx, batch)
		if err != nil && !begun {
			return nil, p.s.inPartition(i, err)
		}
		if err != nil {
			receipts[i] = refused{err}
			_ = p.fail(p.taken.Load(), partial(p.s.inPartition(i, err))) // Pending.Wait reports err
		}
		begun = true
	}
	return routed{receipts: receipts}, nil
}

// refused is a Receipt whose Wait returns the error with which a partition refused its records.
type refused struct{ err error }

func (r refused) Wait(context.Context) (Appended, error) { return Appended{}, r.err }

// fail records the failure of a batch and stops the producer. It returns err with the producer's name added.
func (p *sender) fail(index uint64, err error) error {
	err = p.named(withoutFalseRetry(err))
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure == nil || index <= p.failedAt {
		p.failure, p.failedAt = err, index
	}
	p.stopped.Store(true)
	return err
}

// settle waits for the outcomes of the first n batches. It fails only if ctx ends first.
func (p *sender) settle(ctx context.Context, n uint64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.settled < n {
		oldest := *p.slot(p.settled)
		p.mu.Unlock()
		known, err := oldest.wait(ctx, func(Appended) {}) // Pending.wait records any failure
		p.mu.Lock()
		if !known {
			return err
		}
		p.advanceLocked(oldest.index + 1)
	}
	return nil
}

// drain waits for the outcomes of all queued batches, so that a new batch can be checked for duplicates. An ended ctx
// does not cause ErrFateUnknown, because the error is for the new batch, which is unsent. The caller holds p.turn.
func (p *sender) drain(ctx context.Context) error {
	_ = p.settle(ctx, p.taken.Load()) // p.refusal below reports a cancelled ctx
	p.mu.Lock()
	p.withdrawLocked()
	p.mu.Unlock()
	return p.refusal(ctx)
}

// noteRefusal records err and returns true if err is a refusal by the Unique check, which does not stop the producer.
func (p *sender) noteRefusal(pending *Pending, err error) bool {
	r, ok := errors.AsType[*unique.Refusal](err)
	if !ok || r.Rows == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if pending.refused {
		return true
	}
	pending.refused = true
	p.unreported[pending] = r
	for seen := range p.flushes {
		(*seen)[pending] = r
	}
	p.unwithdrawn = append(p.unwithdrawn, r.Rows)
	return true
}

// withdrawLocked removes the keys of refused batches from p.keys. The caller holds p.mu and p.turn.
func (p *sender) withdrawLocked() {
	if p.unwithdrawn != nil {
		p.keys.withdraw(p.unwithdrawn...)
		p.unwithdrawn = nil
	}
}

// report turns a refusal by the Unique check into the error that the caller sees, and marks the refusal as reported so
// that Flush does not repeat it. Other errors are returned unchanged.
func (p *sender) report(ctx context.Context, pending *Pending, err error) error {
	r, ok := errors.AsType[*unique.Refusal](err)
	if !ok || r.Rows == nil {
		return err
	}
	p.mu.Lock()
	delete(p.unreported, pending)
	p.mu.Unlock()
	return p.named(p.keys.explain(ctx, r, r.Rows))
}

func (p *sender) flush(ctx context.Context) error {
	p.mu.Lock()
	taken, seen := p.taken.Load(), maps.Clone(p.unreported)
	p.flushes[&seen] = struct{}{}
	p.mu.Unlock()
	unsettled := p.settle(ctx, taken)
	p.mu.Lock()
	failure := p.failure
	delete(p.flushes, &seen)
	p.mu.Unlock()
	if errors.Is(unsettled, ErrFateUnknown) { // keep the client's error, which says why it cannot connect
		return unsettled
	}
	if unsettled != nil {
		return p.named(fmt.Errorf("%w: %w", ErrFateUnknown, ctx.Err()))
	}
	// Refusals of batches sent after this call began are left to a later Flush.
	maps.DeleteFunc(seen, func(pending *Pending, _ *unique.Refusal) bool { return pending.index >= taken })
	if len(seen) == 0 {
		return failure
	}
	errs := []error{failure}
	inOrder := func(a, b *Pending) int { return cmp.Compare(a.index, b.index) }
	for _, pending := range slices.SortedFunc(maps.Keys(seen), inOrder) {
		errs = append(errs, p.report(ctx, pending, seen[pending]))
	}
	return errors.Join(errs...)
}

func (p *sender) shut() error {
	defer p.s.store.senders.Delete(p)
	p.mu.Lock()
	p.closed = true
	p.stopped.Store(true)
	p.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), closeWait)
	defer cancel()
	if p.turn.take(ctx) == nil { // wait for any Send in progress
		p.endTurn()
	}
	err := p.flush(ctx)
	for _, pipeline := range p.pipelines {
		pipeline.Close()
	}
	return err
}

// closeSenders closes the selected producers, all at once so that their waits overlap.
func (s *Store) closeSenders(selected func(*sender) bool) error {
	results, n := make(chan error), 0
	for key := range s.senders.Range {
		if p := key.(*sender); selected(p) {
			n++
			go func() { results <- p.close() }()
		}
	}
	var err error
	for range n {
		err = errors.Join(err, <-results)
	}
	return err
}
