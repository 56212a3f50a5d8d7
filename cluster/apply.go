package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/raftlog"
	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// An applier carries out what is committed. Its goroutine alone has the state.
type applier struct {
	e     *engine
	state *state.State
	bytes int64 // applied since the last checkpoint

	appended int64 // bytes of records in this round

	// changing: the last entry changed the members, and who votes follows with the next Apply. A
	// checkpoint between the two would never hear of it.
	changing bool
	half     bool // an entry is applied in part: this is no state to begin with

	saved uint64 // index of the last checkpoint

	noSpace atomic.Bool // it waits for room on the disk

	removed []*state.Stream // by this entry
	altered []*state.Stream

	held map[uint32][]state.Frame // by stream, while its evidence is being fetched

	saving  sync.WaitGroup // a checkpoint is being written
	pending atomic.Bool    // so it is
}

func (a *applier) init(e *engine, s *state.State) { a.e, a.state, a.saved = e, s, s.Index }

// applyLoop applies what the core hands out.
func (e *engine) applyLoop() {
	idle := time.NewTicker(idleCheckpoint)
	defer idle.Stop()
	for {
		select {
		case <-e.ctx.Done():
			return
		case <-idle.C:
			e.applier.checkpoint(false)
		case l := <-e.looks:
			l.done <- l.f(e.applier.state)
			continue
		case <-e.toApply:
		}
		e.mu.Lock()
		batch := e.applies
		e.applies = nil
		e.mu.Unlock()
		for i, x := range batch {
			if err := e.applier.apply(x); err != nil {
				if e.ctx.Err() == nil {
					e.applyFailed(err)
				}
				return
			}
			e.step(core.Input{Applied: batch[i : i+1]}, true)
		}
		if e.applier.appended > 0 {
			disk.Appended(e.applier.appended)
			e.applier.appended = 0
		}
	}
}

// applyFailed ends the engine. Where a stream has other records than the log, or damaged ones, the
// node sets those aside and begins again: the log or another node has them.
func (e *engine) applyFailed(err error) {
	var bad *replica.BadError
	if !errors.As(err, &bad) || len(e.n.members().All) < 2 {
		e.fail(err)
		return
	}
	e.askRepair(bad)
}

// idleCheckpoint is how often a node that has little to do makes a checkpoint, if anything has
// changed.
const idleCheckpoint = 30 * time.Second

func (a *applier) apply(x core.Apply) error {
	for _, entry := range x.Entries {
		at := core.Position{Term: entry.GetTerm(), Index: entry.GetIndex()}
		a.half = true // until it is done: a full disk or Close may end it in the middle
		var err error
		if entry.GetType() == pb.EntryNormal {
			err = a.commands(entry.GetData(), a.e.flight.take(at))
		} else {
			a.e.flight.take(at)
			err = a.change(entry)
		}
		if err != nil {
			return fmt.Errorf("entry %d: %w", at.Index, err)
		}
		a.state.Index, a.state.Term = at.Index, at.Term
		if err := a.reshape(); err != nil {
			return fmt.Errorf("entry %d: %w", at.Index, err)
		}
		a.half = false
		a.bytes += int64(len(entry.GetData()))
		a.e.seen.to(at.Index)
	}
	if n := len(x.Entries); n > 0 {
		a.changing = x.Entries[n-1].GetType() != pb.EntryNormal
	}
	if x.Conf != nil {
		a.changing = false
		a.state.Members.Conf = state.ConfOf(x.Conf)
		a.e.n.setMembers(a.state.Members)
	}
	if x.Conf != nil || a.bytes >= a.e.n.o.CheckpointBytes {
		a.checkpoint(x.Conf != nil)
	}
	return nil
}

// commands carries out an entry, and answers those who wait for it.
func (a *applier) commands(entry []byte, requests []*request) error {
	if len(entry) == 0 { // with which a leader begins its term
		return nil
	}
	clock, err := command.Clock(entry)
	if err != nil {
		return err
	}
	a.state.Tick(clock)
	i := 0
	for c, err := range command.All(entry) {
		if err != nil {
			return err
		}
		o := a.state.Do(c)
		if o.Err == nil && !o.Again {
			err := a.patiently(o.Stream, func() error { return a.follow(c, o) })
			if err != nil {
				return err
			}
		}
		if i < len(requests) {
			requests[i].finish(result{outcome: o})
			i++
		}
	}
	return nil
}

// patiently repeats a change of a stream's files until there are space and descriptors: the log has the records.
func (a *applier) patiently(st *state.Stream, change func() error) error {
	for {
		err := change()
		a.noSpace.Store(errors.Is(err, stream.ErrNoSpace))
		if !isShortage(err) {
			return err
		}
		a.e.n.o.Logger.Warn(shortage(err)+": applying waits", "stream", st.Name, "err", err)
		select {
		case <-a.e.ctx.Done():
			return a.e.ctx.Err()
		case <-time.After(spaceRetry):
		}
	}
}

// follow changes the files for one command. It may be called again.
func (a *applier) follow(c command.Command, o state.Outcome) (err error) {
	switch c.Kind {
	case command.Append:
		err = a.append(c, o)
	case command.Create, command.CreateSet, command.GrowSet:
		err = a.create(o.Created)
	case command.Seal:
		err = a.e.store.Seal(o.Stream.Number, o.First)
	case command.Member:
		a.e.n.setMembers(a.state.Members)
	case command.Keys:
		a.e.n.setMembers(a.state.Members)
		a.e.keepers.with((*keeper).signSoon, a.state.Streams()...)
	case command.Evidence:
		err = a.putFrame(o.Stream, c.Body)
	case command.Policy:
		a.e.store.ShowSettings(o.Stream)
		a.e.catalog.add(o.Stream)
	case command.SetTier:
		for _, st := range o.Stream.Group() {
			a.e.store.ShowSettings(st)
		}
		a.e.catalog.add(o.Stream.Group()...)
	case command.Uploaded, command.Expire:
		a.e.catalog.add(o.Stream)
	case command.Declare:
		err = a.e.store.DeclareKeys(o.Stream)
	case command.Drop:
		err = a.drop(o.Stream, c.Body)
	case command.Carry:
		err = a.carry(o)
	case command.Alter:
		err = a.alter(o.Stream)
	case command.AlterSchema:
		err = a.alterSchema(o.Stream.Group())
	case command.Level:
		a.e.n.level.Store(a.state.Level)
		err = a.e.n.o.knows(a.state.Level)
	case command.Mark:
	case command.Consumer:
		a.e.shown.set(o.Stream)
	case command.Learn, command.Intern: // before any record that holds the numbers
		err = a.e.store.Learn(o.Stream, o.Field, o.Changed)
	case command.Compact:
		signal(a.e.toCompact)
	case command.Compacted:
		err = a.e.store.CommitPass(a.e.ctx, o.Stream, time.Unix(0, a.state.Clock))
		a.e.health.learn(o.Stream, a.e.n.id.Node)
	case command.Sums: // a node has sealed a segment
		a.e.health.learn(o.Stream, a.e.n.id.Node)
		a.e.keepers.with((*keeper).signSoon, o.Stream)
	case command.Remove, command.RemoveSet:
		a.removed = append(a.removed, o.Stream.Group()...) // when the entry is done
	}
	return err
}

func (a *applier) drop(st *state.Stream, body []byte) error {
	var d state.Dropped
	err := json.Unmarshal(body, &d)
	if err == nil {
		a.e.summarize(st, d)
		// The stream counts unread records by the files of its consumers.
		a.e.showConsumers()
		_ = a.e.store.DeclareKeys(st) // in case their file was lost; a full disk must not stop the drop
		err = a.e.store.Drop(st.Number, d, time.Unix(0, a.state.Clock))
	}
	a.e.health.learn(st, a.e.n.id.Node)
	a.e.store.ShowSettings(st)  // in case the disk was full
	_ = a.e.store.WriteKept(st) // likewise; distrust reports a failure
	return err
}

// carry writes a stream's new kept.json. A full disk must not stop the drop that follows, and the log has the file.
func (a *applier) carry(o state.Outcome) error {
	if o.Stream.Tier.Settings != "" { // its worker uploads when the listing changes
		a.e.catalog.add(o.Stream)
	}
	err := a.e.store.WriteKept(o.Stream)
	if o.IsAdvance && errors.Is(err, stream.ErrNoSpace) {
		return nil
	}
	return err
}

// create creates the files of a stream, or of new partitions of one set, and then publishes them.
func (a *applier) create(streams []*state.Stream) error {
	for _, st := range streams {
		if err := a.e.store.Create(st); err != nil {
			return err
		}
		a.e.store.InheritIndex(st)
		a.e.store.ShowSettings(st)
		a.e.watchSet(st)
		a.e.health.learn(st, a.e.n.id.Node)
		if len(st.Consumers) > 0 {
			a.e.shown.set(st)
		}
	}
	for _, st := range streams {
		if err := a.e.store.Sidecars(st); err != nil {
			return err
		}
	}
	a.e.catalog.add(streams[0].Group()...) // older members upload the new layout
	if streams[0].Evidence.Enabled {
		signal(a.e.keepers.enabled)
	}
	if x := streams[0].Set(); x != nil {
		return a.e.store.WriteLayout(x)
	}
	return nil
}

func (a *applier) append(c command.Command, o state.Outcome) error {
	bytes := int64(o.End-o.First) * int64(o.Stream.Schema.Width())
	a.appended += bytes
	a.e.n.tiers.pacer.appended(bytes)
	if notify := a.e.n.onAppend.Load(); notify != nil {
		(*notify)()
	}
	return a.e.store.Apply(o.Stream, c, o.First)
}

// alter ends the active segments of streams whose settings change. They get those when the entry is done.
func (a *applier) alter(streams ...*state.Stream) error {
	for _, st := range streams {
		if err := a.e.store.Seal(st.Number, st.Next); err != nil {
			return err
		}
	}
	a.altered = append(a.altered, streams...)
	a.e.catalog.add(streams...)
	return nil
}

// alterSchema is alter for a command that may also set the retention policy.
func (a *applier) alterSchema(streams []*state.Stream) error {
	for _, st := range streams {
		a.e.store.ShowSettings(st)
	}
	return a.alter(streams...)
}

// reshape deletes the streams that an entry removed, and gives others their new settings. A
// checkpoint comes first: a restart would miss the ones, and end the others' segments elsewhere.
func (a *applier) reshape() error {
	if len(a.removed)+len(a.altered) == 0 {
		return nil
	}
	a.saving.Wait()
	b, _, err := a.encode()
	if err == nil {
		err = a.e.persist(b)
	}
	for _, st := range a.removed {
		a.e.catalog.remove(st)
		a.e.health.forget(st)
		a.e.unwatchSet(st)
		_ = a.e.n.tiers.closeBuckets(func(id [16]byte) bool { return id == st.StreamID() }) // it only removes a cache
		if err == nil {
			err = a.patiently(st, func() error { return a.e.store.Remove(st) })
		}
		a.e.keepers.forget(st)
	}
	for _, st := range a.altered {
		if err == nil {
			err = a.patiently(st, func() error { return a.e.store.Alter(st) })
		}
	}
	a.removed, a.altered = nil, nil
	return err
}

// isShortage reports whether an operation may succeed once there is space, a descriptor or memory.
func isShortage(err error) bool {
	_, unsynced := errors.AsType[*disk.SyncDirError](err)
	final := unsynced || errors.Is(err, stream.ErrPoisoned) || errors.Is(err, raftlog.ErrFailed)
	return errors.Is(err, stream.ErrNoSpace) || disk.Exhausted(err) && !final
}

// shortage names what is lacking, for the log.
func shortage(err error) string {
	if errors.Is(err, stream.ErrNoSpace) {
		return "no space"
	}
	return "no descriptors or memory"
}

// spaceRetry is how often a full disk is tried again.
const spaceRetry = 200 * time.Millisecond

// change takes in a change of the members; who votes follows with the next Apply.
func (a *applier) change(entry *pb.Entry) error {
	var change pb.ConfChangeV2
	if err := proto.Unmarshal(entry.GetData(), &change); err != nil {
		return err
	}
	if err := a.state.Members.Change(entry.GetIndex(), &change); err != nil {
		return err
	}
	a.e.n.setMembers(a.state.Members)
	return nil
}

// checkpoint begins to save the state, unless there is nothing new, or one is being saved and
// this one may wait.
func (a *applier) checkpoint(must bool) {
	if a.changing || a.state.Index == a.saved && !must {
		return
	}
	busy := a.pending.Swap(true)
	if busy && !must {
		return
	}
	if busy {
		a.saving.Wait()
		a.pending.Store(true)
	}
	b, at, err := a.encode()
	if err != nil {
		a.e.fail(err)
		return
	}
	a.saving.Go(func() {
		err := a.e.persist(b)
		a.pending.Store(false)
		if isShortage(err) {
			return // the engine has ended: the next one begins with the last checkpoint
		}
		if err != nil {
			a.e.fail(fmt.Errorf("checkpoint %d: %w", at.Index, err))
			return
		}
		a.e.step(core.Input{Checkpoint: &at}, false)
	})
}

func (a *applier) encode() ([]byte, core.Checkpoint, error) {
	b, err := a.state.Encode()
	a.bytes, a.saved = 0, a.state.Index
	return b, checkpointOf(a.state), err
}

// persist puts a checkpoint on disk, after all that it counts on. A full disk is waited for.
func (e *engine) persist(checkpoint []byte) error {
	for {
		err := e.store.Sync()
		if err == nil {
			err = writeCheckpoint(e.n.fsys, e.n.root, checkpoint)
		}
		if !isShortage(err) || e.ctx.Err() != nil {
			return err
		}
		pause(e.ctx, spaceRetry)
	}
}

// save is a checkpoint of an engine that has stopped.
func (a *applier) save() error {
	if a.changing || a.half || a.state.Index == a.saved {
		return nil
	}
	b, _, err := a.encode()
	if err != nil {
		return err
	}
	return a.e.persist(b)
}
