package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/raftlog"
	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// An engine is a node from one checkpoint on: the core, its log, and the streams. A node that
// takes over another one's checkpoint begins a new engine, as after a restart.
//
// Whoever has something for the core steps it under mu, and then does the writes that came out
// of it, if nobody else is doing some. Applying has a goroutine of its own: a stream may have
// to wait for its disk.
type engine struct {
	toCompact chan struct{} // holds one: a compaction pass has started

	n      *Node
	ctx    context.Context
	stop   context.CancelFunc
	done   sync.WaitGroup
	log    core.Log
	store  *replica.Store
	flight flights
	reads  reads
	seen   progress // what is applied

	mu      sync.Mutex
	core    *core.Core
	writes  []core.Write
	writing bool
	writers sync.WaitGroup // who is writing: callers do, too
	applies []core.Apply
	lead    core.Leadership
	clock   clock
	dead    uint64 // the last leader whose process was found gone
	queue   queue
	held    []*request // that came during a handover
	handing int        // ticks for which they are held yet

	toWrite, toApply chan struct{} // hold one each: there is some
	looks            chan look     // at the applier's state

	applier  applier
	health   health
	shown    shown
	catalog  catalog
	keepers  keepers
	watched  map[string]func() // by set: ends the watch for corrupt files; only the applier uses it
	toldCase uint64            // the last leader that move has told whether this node ignores case
}

// newEngine begins with what is on disk.
func (n *Node) newEngine() (*engine, error) {
	s, err := readCheckpoint(n.fsys, n.root)
	if err != nil {
		return nil, err
	}
	if s.Index > 0 && s.Members.Cluster != n.id.Cluster {
		return nil, fmt.Errorf("%w: the checkpoint is of another cluster: was RecoverAlone interrupted? Call it again",
			stream.ErrCorrupt)
	}
	if err := n.o.knows(s.Level); err != nil {
		return nil, err
	}
	n.level.Store(s.Level)
	log, err := raftlog.Open(n.fsys, filepath.Join(n.root, nodeDir, logDir),
		raftlog.Options{FileBytes: n.o.logBytes, Ahead: true, Checkpoint: raftlog.Position{Term: s.Term, Index: s.Index}})
	if err != nil {
		return nil, fmt.Errorf("the log: %w", err)
	}
	e := &engine{n: n, log: log, toWrite: make(chan struct{}, 1), toApply: make(chan struct{}, 1), looks: make(chan look),
		toCompact: make(chan struct{}, 1),
		store: replica.New(n.fsys, n.root,
			stream.OpenOptions{Logger: n.o.Logger, OnEvent: n.o.OnEvent, Carrier: n.kept.carrier})}
	e.ctx, e.stop = context.WithCancel(n.ctx)
	e.keepers = keepers{e: e, owner: &n.evidence, altering: make(turnLock, 1), enabled: make(chan struct{}, 1)}
	if err := e.open(s); err != nil {
		e.stop()
		return nil, errors.Join(err, e.store.Close(), log.Close())
	}
	e.done.Go(e.writeLoop)
	e.done.Go(e.applyLoop)
	e.done.Go(e.tend)
	e.done.Go(func() {
		failed := make(map[[16]byte]time.Time)
		e.every(summariesEvery*n.o.ElectionTimeout, func() { e.completeSummaries(failed) })
	})
	e.done.Go(func() { e.every(n.o.ElectionTimeout/2*retainEvery, func() { e.retain(false) }) })
	e.done.Go(e.heal)
	e.done.Go(func() { e.every(n.o.trust, e.distrust) })
	e.done.Go(func() { e.every(n.o.ElectionTimeout, e.reportFiles) })
	e.done.Go(func() { e.every(showEvery, e.showConsumers) })
	e.done.Go(func() { n.tiers.supervise(e) })
	e.done.Go(func() { n.tiers.retryRemovals(e) })
	e.done.Go(e.compactLoop)
	e.done.Go(e.keepers.supervise)
	return e, nil
}

// openStreams opens the streams of a checkpoint. Those that were removed go first: others may have their
// names, and be fetched before this is tried again.
func (e *engine) openStreams(s *state.State) error {
	e.health.init()
	for _, st := range s.Streams() {
		if st.Removed {
			if err := e.store.Remove(st); err != nil {
				return err
			}
		}
	}
	for _, st := range s.Streams() {
		if st.Removed {
			continue
		}
		if err := e.store.Open(st); err != nil {
			return err
		}
		e.watchSet(st)
		e.catalog.add(st)
		e.health.learn(st, e.n.id.Node)
		for _, first := range e.store.Others(st) {
			e.health.add(damagedFile{st.Number, first}, differs)
		}
		e.shown.set(st)
		e.store.ShowSettings(st)
	}
	return e.store.WriteLayouts(s)
}

func (e *engine) open(s *state.State) error {
	if err := e.openStreams(s); err != nil {
		return err
	}
	e.seen.to(s.Index)
	e.applier.init(e, s)
	c, err := core.New(core.Config{ID: e.n.id.Node, ElectionTicks: ticksPerElection, HeartbeatTicks: heartbeatTicks,
		KeepEntries: e.n.o.keepEntries, CutEntries: cmp.Or(e.n.o.keepEntries, cutEntries),
		MessageBytes: disk.PieceBytes, // a message is read from the log under mu, which every append needs
		Down:         e.n.isDown,
		Logger:       e.n.raftSays}, e.log, checkpointOf(s))
	if err != nil {
		return err
	}
	e.core, e.lead = c, c.Status().Leadership
	e.clock = clock{every: e.n.o.ElectionTimeout / ticksPerElection}
	e.n.setMembers(s.Members)
	if v := s.Members.Conf.Voters; len(v) == 1 && v[0] == e.n.id.Node {
		e.step(core.Input{Campaign: true}, true) // there is nobody to wait for
	}
	return nil
}

// cutEntries is how many entries a checkpoint must have gained for the log to be cut: those that come
// together are one, of up to some megabytes.
const cutEntries = 16

// checkpointOf is what the core has to know of a state that is on disk.
func checkpointOf(s *state.State) core.Checkpoint {
	return core.Checkpoint{Index: s.Index, Term: s.Term, Changed: s.Members.Changed, Conf: s.Members.Conf.Raft()}
}

func (n *Node) raftSays(level, text string) {
	switch level {
	case "error":
		n.o.Logger.Error(text)
	case "warn":
		n.o.Logger.Warn(text)
	default:
		n.o.Logger.Debug(text)
	}
}

// close stops the engine. What is under way ends with ErrUnknown.
func (e *engine) close(checkpoint bool) error {
	e.stop()
	e.mu.Lock()
	e.writes = nil // no more come: a late caller must find nothing to write
	e.mu.Unlock()
	e.writers.Wait()
	e.done.Wait()
	e.shown.writing.Lock() // whoever writes consumers' files is done
	e.shown.writing.Unlock()
	e.flight.failAll(ErrUnknown)
	e.applier.saving.Wait()
	var err error
	if checkpoint && e.n.Err() == nil {
		err = e.applier.save() // a start has less to apply then
	}
	return errors.Join(err, e.store.Close(), e.log.Close())
}

// step lets the core go on, and does the writes that come out of it unless that could hold up
// an urgent caller.
func (e *engine) step(in core.Input, urgent bool) {
	e.mu.Lock()
	_ = e.stepLocked(in)
	work := len(e.writes) > 0 && !e.writing
	e.mu.Unlock()
	switch {
	case !work:
	case urgent:
		signal(e.toWrite)
	default:
		e.write()
	}
}

// every calls f again and again until the engine ends.
func (e *engine) every(d time.Duration, f func()) {
	t := time.NewTicker(d)
	defer t.Stop()
	for {
		select {
		case <-e.ctx.Done():
			return
		case <-t.C:
			f()
		}
	}
}

// tend looks after the members while this node leads.
func (e *engine) tend() {
	var told appliedAt
	beat := 0
	e.every(e.n.o.ElectionTimeout/2, func() {
		e.finishChange()
		e.promote()
		e.move()
		e.n.evidence.tendKeys(e.ctx)
		if beat%spaceEvery == 0 {
			e.watchSpace()
		}
		e.tellApplied(&told)
		beat++
	})
}

// stepLocked steps the core and hands out what comes out of it. Under mu. After an error
// nothing may leave the node any more.
func (e *engine) stepLocked(in core.Input) core.Output {
	if e.ctx.Err() != nil {
		return core.Output{}
	}
	out, err := e.core.Step(in)
	if err != nil {
		e.fail(explainFork(err))
		return core.Output{}
	}
	if out.RolledBack != nil {
		e.n.rolledBack(*out.RolledBack)
	}
	for _, m := range out.Messages {
		if !moot(m, in.Messages) {
			e.n.net.Send(m)
		}
	}
	e.writes = append(e.writes, out.Writes...)
	if len(out.Applies) > 0 {
		e.applies = append(e.applies, out.Applies...)
		signal(e.toApply)
	}
	if out.Leadership != nil {
		e.lead = *out.Leadership
		signal(e.n.roused)
		if !e.lead.Leads && e.queue.size() > 0 {
			e.done.Go(e.proposeQueued) // they hear who leads, though the disk stands still
		}
	}
	if heard(in.Messages, e.lead) {
		e.clock.hear(time.Now())
	}
	if e.hold(in.Ticks) || out.Leadership != nil || len(in.Applied) > 0 {
		e.n.roles.set(e.role())
	}
	e.reads.answer(out.Reads)
	if out.Snapshot != nil {
		e.n.offered(e, *out.Snapshot)
	}
	return out
}

// role is who leads, for callers. Under mu.
func (e *engine) role() role {
	m, _ := e.n.members().Find(e.lead.Leader)
	return role{Leadership: Leadership{Term: e.lead.Term, Node: e.lead.Leader, Here: e.lead.Leads,
		Address: e.n.addressOf(e.lead.Leader), Service: m.Service}, ready: e.core.Ready(), handing: e.handing > 0}
}

func (e *engine) fail(err error) {
	e.stop()
	e.n.fail(err)
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// write does the log's writes that wait, if nobody does already. What comes while it is at
// work is left to the writer's goroutine.
func (e *engine) write() {
	e.mu.Lock()
	if e.writing || len(e.writes) == 0 {
		e.mu.Unlock()
		return
	}
	e.writing = true
	e.writers.Add(1)
	defer e.writers.Done()
	batch := e.writes
	e.writes = nil
	e.mu.Unlock()
	core.Coalesce(batch)
	e.carryOut(batch, 0)
}

// carryOut does a batch of writes, from one on. On a full disk the rest waits: a new file of the log
// that can't be made leaves it as it was. The core sees that nothing gets on, and hands over.
func (e *engine) carryOut(batch []core.Write, from int) {
	for i := from; i < len(batch); i++ {
		err := e.doTimed(batch[i])
		if isShortage(err) {
			e.n.o.Logger.Warn(shortage(err)+": the log waits", "err", err)
			e.writers.Go(func() {
				pause(e.n.ctx, spaceRetry)
				if e.ctx.Err() == nil {
					e.carryOut(batch, i)
				}
			})
			return
		}
		if err != nil {
			e.fail(fmt.Errorf("the log: %w", err))
			return // and writing stays
		}
	}
	e.mu.Lock()
	e.writing = false
	_ = e.stepLocked(core.Input{Written: batch})
	more := len(e.writes) > 0 || e.queue.size() > 0
	e.mu.Unlock()
	if more {
		signal(e.toWrite)
	}
}

func (e *engine) writeLoop() {
	for {
		select {
		case <-e.ctx.Done():
			return
		case <-e.toWrite:
			e.proposeQueued()
			e.write()
		}
	}
}

// receive takes messages of other nodes.
func (n *Node) receive(messages []*pb.Message, urgent bool) {
	e := n.running()
	if e != nil {
		e.step(core.Input{Messages: messages}, urgent)
	}
}
