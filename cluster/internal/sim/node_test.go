package sim

import (
	"errors"
	"fmt"
	"io/fs"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/raftlog"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/sim"
)

// A node is one process with its disk, as the program around a core drives it.
type node struct {
	w    *world
	id   uint64
	disk *sim.Disk
	life int  // grows at each start and each death
	up   bool // the process lives

	core    *core.Core
	log     core.Log
	state   *state.State
	writes  []core.Write
	applies []core.Apply
	writing bool
	busy    bool   // applying
	saved   uint64 // index of the newest checkpoint on disk
	applied int    // entries since

	waiting  map[core.Position]*call
	reads    map[uint64]*call
	readable []readable

	frozen  int64           // the process stands still until then
	stalled int64           // and its disk
	pace    int64           // microseconds of a tick by its clock
	skew    int64           // of its clock, nanoseconds
	full    int64           // the disk takes nothing more until then
	damaged bool            // some of its log was, in this history
	shelves [2]shelf        // by stream
	change  *pb.Entry       // the last change of the members that it applied
	last    []core.Apply    // the last one that it carried out
	votes   map[uint64]bool // members that voted for it, in any term
	heard   map[byte]uint64 // the term of each producer's last batch
	removed bool
	book    uint64 // the term of the leadership that a matching engine on it has taken; 0 for none
	release uint32 // the newest format level that its program knows
}

// A readable is a read that waits for an index to be applied.
type readable struct {
	index uint64
	call  *call
}

const (
	logDir         = "/log"
	checkpointFile = "/checkpoint"
	tick           = 50 * millisecond
	logFileBytes   = 32 << 10
	saveEvery      = 12 // entries
	uncommitted    = 16 << 10
)

func (w *world) node(id uint64) *node {
	if id == 0 || id > uint64(len(w.nodes)) {
		return nil
	}
	return w.nodes[id-1]
}

// newNode makes a node with an empty disk, or with the genesis checkpoint.
func (w *world) newNode(checkpoint []byte) *node {
	n := &node{w: w, id: uint64(len(w.nodes) + 1), disk: sim.New(), pace: tick}
	n.release = max(w.firstLevel(), 1+uint32(n.id%newLevel)) // a cluster is upgraded one node after the other
	f := n.disk.FS()
	err := errors.Join(f.Mkdir(logDir), f.SyncDir("/"))
	if checkpoint != nil {
		err = errors.Join(err, disk.Replace(f, checkpointFile, disk.Content(checkpoint)))
	}
	if err != nil {
		w.fail("a new disk: %v", err)
	}
	w.nodes = append(w.nodes, n)
	return n
}

// readCheckpoint returns what is on the node's disk, nil if there is none.
func (n *node) readCheckpoint() ([]byte, error) {
	f, err := n.disk.FS().Open(checkpointFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Size()
	b := make([]byte, size)
	if err == nil && size > 0 {
		_, err = f.ReadAt(b, 0)
	}
	return b, err
}

// decode returns the state of a checkpoint, to be read only: many read the same.
func (w *world) decode(b []byte) (*state.State, error) {
	if s := w.decoded[string(b)]; s != nil {
		return s, nil
	}
	s, err := state.Decode(checkpointFile, b)
	if err == nil {
		w.decoded[string(b)] = s
	}
	return s, err
}

// start begins the process with what is on disk.
func (n *node) start() error {
	n.life++
	n.writes, n.applies, n.readable = nil, nil, nil
	n.writing, n.busy, n.book = false, false, 0
	n.heard, n.votes = make(map[byte]uint64), make(map[uint64]bool)
	n.waiting, n.reads = make(map[core.Position]*call), make(map[uint64]*call)
	if err := n.disk.FS().SyncDir("/"); err != nil { // the log is cut by what the checkpoint says
		return err
	}
	b, err := n.readCheckpoint()
	if err != nil {
		return err
	}
	n.state = new(state.State)
	if b != nil {
		if n.state, err = state.Decode(checkpointFile, b); err != nil {
			return err
		}
	}
	if n.state.Level > n.release {
		return errLevel
	}
	for i, st := range n.state.Streams() { // the process may have ended between a checkpoint and this
		n.shelves[i].alter(st.Capacity, st.Next)
	}
	n.saved, n.applied = n.state.Index, 0
	at := checkpointOf(n.state)
	files := n.w.bug.fs(n.disk.FS())
	log, err := raftlog.Open(files, logDir, raftlog.Options{FileBytes: logFileBytes, CacheBytes: 4 << 10,
		Checkpoint: core.Position{Term: at.Term, Index: at.Index}, Salt: n.w.rng.Uint64})
	if err != nil {
		return err
	}
	if f, ok := files.(*believing); ok {
		f.opening = false
	}
	if log.Lost() != (core.Position{}) {
		n.w.stats.lost++
	}
	n.log = n.w.bug.log(log)
	n.core, err = core.New(core.Config{ID: n.id, KeepEntries: 20, CutEntries: 5, MessageBytes: 4 << 10,
		InflightMessages: 8, InflightBytes: 64 << 10, UncommittedBytes: uncommitted, Logger: n.hear,
		NoProbation: !n.w.probation}, n.log, at)
	if err != nil {
		return err
	}
	n.up = true
	n.w.say("node %d starts at entry %d, log [%d, %d], lost %v, %v", n.id, n.state.Index, log.FirstIndex(), log.LastIndex(), log.Lost(), log.HardState())
	life := n.life
	n.w.after(n.w.between(0, n.pace), func() { n.tick(life) })
	n.w.bug.restarted(n)
	return nil
}

func (n *node) hear(level, text string) {
	if n.w.plan.verbose {
		n.w.say("node %d: %s: %s", n.id, level, text)
	}
}

func checkpointOf(s *state.State) core.Checkpoint {
	return core.Checkpoint{Index: s.Index, Term: s.Term, Changed: s.Members.Changed, Conf: s.Members.Conf.Raft()}
}

// now runs do when the process isn't frozen, in this life only.
func (n *node) now(life int, do func()) {
	if !n.up || n.life != life {
		return
	}
	if n.frozen > n.w.now {
		n.w.after(n.frozen-n.w.now, func() { n.now(life, do) })
		return
	}
	do()
}

// tick lets the node's clock go on. A process that stood still has missed most of its ticks.
func (n *node) tick(life int) {
	n.now(life, func() {
		ticks := 1
		if n.w.chance(0.002) && !n.w.calm { // its clock jumps
			ticks = n.w.rng.IntN(30)
		}
		n.step(core.Input{Ticks: ticks})
		n.w.after(n.pace, func() { n.tick(life) })
	})
}

func (n *node) receive(m *pb.Message) {
	n.now(n.life, func() {
		if !n.w.bug.receive(n, m) {
			n.step(core.Input{Messages: []*pb.Message{m}})
		}
	})
}

// step steps the core, and takes care of what comes out.
func (n *node) step(in core.Input) core.Output {
	life := n.life
	out, err := n.core.Step(in)
	if err != nil {
		if !n.damaged {
			n.w.fail("node %d: %v", n.id, err)
		}
		n.die("its core gave up: " + err.Error())
		return core.Output{}
	}
	if l := out.Leadership; l != nil {
		if l.Leader != 0 {
			n.w.leads(l.Term, l.Leader)
		}
		n.w.say("node %d: term %d, leader %d", n.id, l.Term, l.Leader)
		if l.Leads {
			n.w.begins(n, l.Term)
			n.w.after(1, func() { n.now(life, func() { n.w.early(n) }) })
		}
	}
	for _, m := range out.Messages {
		n.w.send(m)
		n.w.bug.sent(n, m)
	}
	n.w.bug.unstable(n, out.Writes)
	if n.writes = append(n.writes, out.Writes...); len(n.writes) > 0 && !n.writing {
		n.writing = true
		n.w.after(n.w.between(1, 100), func() { n.write(life) })
	}
	if n.applies = append(n.applies, out.Applies...); len(n.applies) > 0 && !n.busy {
		n.busy = true
		n.w.after(n.w.between(1, 200), func() { n.apply(life) })
	}
	for _, r := range out.Reads {
		n.answerRead(r)
	}
	if out.Snapshot != nil {
		offer := *out.Snapshot
		n.w.after(n.w.between(millisecond, 50*millisecond), func() { n.takeOver(life, offer) })
	}
	return out
}

// write does the log's writes that wait.
func (n *node) write(life int) {
	n.now(life, func() {
		if n.stalled > n.w.now {
			n.w.after(n.stalled-n.w.now, func() { n.write(life) })
			return
		}
		batch := n.writes
		n.writes = nil
		core.Coalesce(batch)
		for _, w := range batch {
			if err := n.w.bug.write(w).Do(n.log); err != nil {
				n.die(fmt.Sprintf("write: %v", err))
				return
			}
			n.w.appended(n, w.Entries)
		}
		n.w.after(n.w.between(100, 3*millisecond), func() {
			n.now(life, func() {
				n.writing = false
				n.step(core.Input{Written: batch})
			})
		})
	})
}

// apply applies what is committed, one Apply at a time.
func (n *node) apply(life int) {
	n.now(life, func() {
		if len(n.applies) == 0 {
			n.busy = false
			return
		}
		x := n.applies[0]
		n.applies = n.applies[1:]
		n.last = []core.Apply{x}
		for _, e := range x.Entries {
			if n.entry(e); n.life != life {
				return
			}
		}
		if x.Conf != nil {
			n.state.Members.Conf = state.ConfOf(x.Conf)
			n.w.say("node %d: members %v from entry %d on", n.id, x.Conf, n.state.Index)
			n.save(life)
		} else if n.applied >= saveEvery && !endsWithChange(x) {
			n.save(life)
		}
		n.step(core.Input{Applied: []core.Apply{x}})
		if n.up && n.life == life {
			n.answerReadable()
			n.w.after(n.w.between(1, 300), func() { n.apply(life) })
		}
	})
}

func endsWithChange(x core.Apply) bool {
	return len(x.Entries) > 0 && x.Entries[len(x.Entries)-1].GetType() != pb.EntryNormal
}

// entry carries out one entry, and answers who waits for it.
func (n *node) entry(e *pb.Entry) {
	n.w.apply(n, e)
	if e.GetIndex() != n.state.Index+1 {
		n.w.fail("node %d applies entry %d after %d", n.id, e.GetIndex(), n.state.Index)
	}
	at := core.Position{Term: e.GetTerm(), Index: e.GetIndex()}
	var outcome state.Outcome
	switch {
	case e.GetType() != pb.EntryNormal:
		var change pb.ConfChangeV2
		if err := errors.Join(proto.Unmarshal(e.GetData(), &change), n.state.Members.Change(at.Index, &change)); err != nil {
			n.w.fail("entry %d: %v", at.Index, err)
		}
		n.w.stats.changes++
		n.w.committedOnDisk(n, at.Index)
		n.change = e
	case len(e.GetData()) > 0:
		clock, _ := command.Clock(e.GetData())
		n.state.Tick(clock)
		for c, err := range command.All(e.GetData()) {
			if err != nil {
				n.w.fail("entry %d: %v", at.Index, err)
			}
			outcome = n.w.bug.again(n, c, at.Term, n.state.Do(c))
			n.w.done(n, c, at.Term, outcome)
		}
	}
	if !n.up {
		return
	}
	n.state.Index, n.state.Term = at.Index, at.Term
	n.applied++
	n.reshape()
	if c := n.waiting[n.w.bug.position(at)]; c != nil {
		delete(n.waiting, n.w.bug.position(at))
		c.done(outcome)
	}
}

// save begins a checkpoint of the present state.
func (n *node) save(life int) {
	b, err := n.state.Encode()
	if err != nil {
		n.w.fail("node %d: %v", n.id, err)
	}
	n.w.encoded(n, n.state.Index, b)
	at := checkpointOf(n.state)
	n.applied = 0
	n.w.after(n.w.between(millisecond, 20*millisecond), func() {
		n.now(life, func() {
			if at.Index <= n.saved {
				return // a newer one was faster
			}
			if err := disk.Replace(n.disk.FS(), checkpointFile, disk.Content(b)); err != nil {
				n.die(fmt.Sprintf("checkpoint: %v", err))
				return
			}
			n.saved = at.Index
			n.step(core.Input{Checkpoint: &at})
		})
	})
}

// takeOver installs another node's checkpoint, and begins again with it.
func (n *node) takeOver(life int, o core.Offer) {
	n.now(life, func() {
		from := n.w.node(o.From)
		if !from.up || n.w.net.cut[[2]uint64{o.From, n.id}] || n.w.net.cut[[2]uint64{n.id, o.From}] {
			return
		}
		b, err := from.readCheckpoint()
		if err != nil || b == nil {
			return
		}
		s, err := n.w.decode(b)
		if err != nil {
			n.w.fail("node %d sends a checkpoint: %v", o.From, err)
		}
		if s.Index < o.At.Index || s.Index <= n.state.Index {
			return
		}
		queued := append(n.last, n.applies...)
		for i, st := range s.Streams() {
			n.shelves[i].fetch(&from.shelves[i], st)
		}
		if err := disk.Replace(n.disk.FS(), checkpointFile, disk.Content(b)); err != nil {
			n.die(fmt.Sprintf("takeover: %v", err))
			return
		}
		n.w.say("node %d takes over checkpoint %d of node %d", n.id, s.Index, o.From)
		n.w.stats.snapshots++
		n.up = false
		n.abandon()
		_ = n.log.Close()
		if err := n.start(); err != nil {
			n.refused(err)
			return
		}
		n.w.bug.tookOver(n, queued)
		n.w.after(n.w.between(50, 5*millisecond), func() {
			if from.up && !n.w.chance(n.w.net.loss) && !n.w.net.cut[[2]uint64{n.id, o.From}] {
				from.now(from.life, func() {
					from.step(core.Input{Reports: []core.Report{{Node: n.id, Kind: core.SnapshotInstalled}}})
				})
			}
		})
	})
}

// abandon lets everybody who waits learn that his fate is unknown.
func (n *node) abandon() {
	calls := make([]*call, 0, len(n.waiting))
	for _, c := range n.waiting {
		calls = append(calls, c)
	}
	for _, r := range n.reads {
		calls = append(calls, r)
	}
	for _, r := range n.readable {
		calls = append(calls, r.call)
	}
	sortCalls(calls)
	for _, c := range calls {
		c.unknown()
	}
}

// die ends the process. Its disk stays as it is.
func (n *node) die(why string) {
	if !n.up {
		return
	}
	n.w.say("node %d dies: %s", n.id, why)
	n.w.stats.crashes++
	n.up = false
	n.life++
	n.abandon()
	after := n.w.between(10*millisecond, 2*second)
	if n.w.chance(0.4) {
		after = n.w.between(500, 10*millisecond)
	}
	n.w.after(after, n.restart)
}

// restart begins again after the death of the process, or of the machine.
func (n *node) restart() {
	if n.up || n.removed {
		return
	}
	n.disk = n.disk.Kill()
	n.limit()
	if err := n.start(); err != nil {
		n.refused(err)
	}
}

// refused takes care of a process that ended as it began.
func (n *node) refused(err error) {
	n.w.say("node %d doesn't start: %v", n.id, err)
	if !n.w.plan.excuses(err) {
		n.w.fail("node %d doesn't start: %v", n.id, err)
	}
	n.life++
	n.w.after(n.w.between(100*millisecond, 2*second), n.restart)
}
