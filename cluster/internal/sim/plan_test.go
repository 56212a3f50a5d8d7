package sim

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/raftlog"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/sim"
)

// A plan is what goes wrong in a history.
type plan struct {
	nodes   int // that begin as voters
	spares  int // that may join
	length  int64
	every   int64 // a fault, on average
	kinds   []fault
	flips   map[uint64]bool // nodes, a minority, whose logs may be damaged
	verbose bool
}

// A fault lets something go wrong at a random node.
type fault struct {
	name string
	do   func(w *world, n *node)
}

var faults = []fault{
	{"kill", func(w *world, n *node) { n.die("killed") }},
	{"power cut", func(w *world, n *node) { n.powerCut() }},
	{"power cut of all", func(w *world, n *node) {
		for _, n := range w.nodes {
			n.powerCut()
		}
	}},
	{"crash in a write", func(w *world, n *node) { n.crashInWrite() }},
	{"freeze", func(w *world, n *node) { n.frozen = w.now + w.between(10*millisecond, 4*second) }},
	{"stalled disk", func(w *world, n *node) { n.stalled = w.now + w.between(10*millisecond, 4*second) }},
	{"partition", func(w *world, n *node) { w.partition() }},
	{"partition", func(w *world, n *node) { w.partition() }},
	{"whole network", func(w *world, n *node) { w.net.cut = nil }},
	{"whole network", func(w *world, n *node) { w.net.cut = nil }},
	{"bad network", func(w *world, n *node) {
		w.net.loss, w.net.repeat = w.rng.Float64()*0.3, w.rng.Float64()*0.3
		w.net.delay = w.between(100, 200*millisecond)
	}},
	{"late copies", func(w *world, n *node) { w.net.late = w.rng.Float64() }},
	{"full disk", func(w *world, n *node) { n.full = w.now + w.between(100*millisecond, 3*second); n.limit() }},
	{"disk error", func(w *world, n *node) { n.diskError() }},
	{"flipped bit", func(w *world, n *node) { n.flipBit() }},
	{"clock", func(w *world, n *node) {
		n.pace = w.between(tick/3, tick*3)
		n.skew = w.between(-1e12, 1e12)
	}},
	{"members", func(w *world, n *node) { w.changeMembers() }},
	{"members", func(w *world, n *node) { w.changeMembers() }},
	{"damaged majority", func(w *world, n *node) { w.squeeze(func(n *node) { n.flipBit(); n.die("killed") }) }},
	{"cut majority", func(w *world, n *node) { w.squeeze((*node).powerCut) }},
	{"believed majority", func(w *world, n *node) { w.squeeze(nil) }},
	{"rivals", func(w *world, n *node) { w.rivals(n) }},
	{"race", func(w *world, n *node) { w.race(n) }},
	{"transfer", func(w *world, n *node) { w.transfer() }},
	{"flood", func(w *world, n *node) { w.flood() }},
	{"release", func(w *world, n *node) { n.install() }},
	{"level", func(w *world, n *node) { w.level() }},
	{"level", func(w *world, n *node) { w.level() }},
	{"campaign", func(w *world, n *node) {
		if n.up && n.frozen <= w.now {
			n.step(core.Input{Campaign: true})
		}
	}},
}

// squeeze makes a majority depend on one node, to which something happens: a node lags, another
// one acknowledges in its place, fails, and is then to elect a leader with the first.
// Without do it writes what can be read afterwards, but isn't on disk, and is lost then.
func (w *world) squeeze(do func(*node)) {
	leader := w.leader()
	if leader == nil {
		return
	}
	var others []*node
	for _, i := range w.rng.Perm(w.plan.nodes) {
		if n := w.nodes[i]; n != leader {
			others = append(others, n)
		}
	}
	if len(others) < 2 {
		return
	}
	half := len(others) / 2
	lagging, relied := others[:half], others[half:]
	if i := slices.IndexFunc(relied, func(n *node) bool { return w.plan.flips[n.id] }); i > 0 {
		relied[0], relied[i] = relied[i], relied[0]
	}
	w.net.cut = make(map[[2]uint64]bool)
	for _, n := range lagging {
		w.isolate(n)
	}
	if do == nil {
		relied[0].failSync()
		w.soon(w.between(100*millisecond, 300*millisecond), func() {
			relied[0].restart()
			w.soon(w.between(5*millisecond, 60*millisecond), func() {
				relied[0].powerCut()
				w.net.cut = make(map[[2]uint64]bool)
				w.isolate(leader)
			})
		})
		return
	}
	w.soon(w.between(50*millisecond, 500*millisecond), func() {
		do(relied[0])
		if len(relied) > 1 {
			w.soon(w.between(1, 100*millisecond), relied[1].powerCut)
		}
		w.net.cut = make(map[[2]uint64]bool)
		w.isolate(leader)
	})
}

// failSync fails the next sync of the node's log: what was written can be read, and isn't on disk.
func (n *node) failSync() {
	failed := false
	n.disk.SetHook(func(op sim.Op) error {
		if failed || op.Kind != sim.OpDataSync {
			return nil
		}
		failed = true
		return syscall.EIO
	})
}

// isolate cuts a node off.
func (w *world) isolate(n *node) {
	for _, other := range w.nodes {
		w.net.cut[[2]uint64{n.id, other.id}] = true
		w.net.cut[[2]uint64{other.id, n.id}] = true
	}
}

// rivals lets nodes campaign at once, after nobody has heard of anybody. One that votes is
// restarted meanwhile.
func (w *world) rivals(voter *node) {
	w.net.cut = make(map[[2]uint64]bool)
	for _, n := range w.nodes {
		w.isolate(n)
	}
	w.soon(w.between(1100*millisecond, 2*second), func() {
		w.net.cut, w.net.delay = nil, w.between(millisecond, 50*millisecond)
		for _, n := range w.nodes {
			if n != voter {
				w.soon(w.between(1, 3*millisecond), func() {
					n.now(n.life, func() { n.step(core.Input{Campaign: true}) })
				})
			}
		}
		w.soon(w.between(5*millisecond, 100*millisecond), func() {
			voter.die("killed")
			w.soon(millisecond, voter.restart)
		})
	})
}

// race lets several nodes campaign at once, while one that votes is restarted.
func (w *world) race(voter *node) {
	if l := w.leader(); l != nil {
		l.die("killed")
	}
	w.soon(600*millisecond, func() {
		for _, n := range w.nodes {
			if n == voter {
				continue
			}
			w.soon(w.between(1, 5*millisecond), func() {
				n.now(n.life, func() { n.step(core.Input{Campaign: true}) })
			})
		}
		w.soon(w.between(millisecond, 15*millisecond), func() { voter.die("killed") })
	})
}

// soon is after, for what goes wrong: not any more once faults have ended.
func (w *world) soon(delay int64, do func()) {
	w.after(delay, func() {
		if !w.calm {
			do()
		}
	})
}

// trouble lets something go wrong, again and again.
func (w *world) trouble() {
	if w.calm || len(w.plan.kinds) == 0 {
		return
	}
	f := w.plan.kinds[w.rng.IntN(len(w.plan.kinds))]
	n := w.nodes[w.rng.IntN(len(w.nodes))]
	w.say("fault: %s (node %d)", f.name, n.id)
	f.do(w, n)
	w.after(w.between(1, 2*w.plan.every), w.trouble)
}

// end heals everything but what was lost.
func (w *world) end() {
	w.say("all faults end")
	w.calm = true
	w.net = network{delay: 2 * millisecond}
	for _, n := range w.nodes {
		n.frozen, n.stalled, n.full, n.pace = 0, 0, 0, tick
		n.release = max(newLevel, w.firstLevel())
		n.disk.SetHook(nil)
		n.limit()
	}
	w.finishChange()
}

// finishChange ends a joint change that was interrupted, as every leader does.
func (w *world) finishChange() {
	if l := w.leader(); l != nil && l.state.Members.Conf.Joint() {
		w.changeVoters(l, l.state.Members.Conf)
	}
	w.after(200*millisecond, w.finishChange)
}

// powerCut leaves of the disk what a cut may leave, and ends the process.
func (n *node) powerCut() {
	keep := []float64{0, 0.5, 0.9, 1}[n.w.rng.IntN(4)]
	n.w.stats.powerCuts++
	was := n.disk
	n.die(fmt.Sprintf("power cut, %.0f%% of what wasn't synced stays", keep*100))
	was.Crash()
	n.disk = was.CutRandom(n.w.rng, keep)
	if b, err := n.readCheckpoint(); err == nil && b != nil { // the streams were synced before it was written
		if s, err := n.w.decode(b); err == nil {
			for i, st := range s.Streams() {
				shelf := &n.shelves[i]
				least := max(st.Next, shelf.fetched)
				shelf.cut(least + n.w.rng.Uint64N(shelf.end-least+1))
			}
		}
	}
}

// crashInWrite cuts the power at one of the next changes of the disk.
func (n *node) crashInWrite() {
	left := 1 + n.w.rng.IntN(12)
	n.disk.SetHook(func(op sim.Op) error {
		if !op.Kind.Changes() {
			return nil
		}
		if left--; left > 0 {
			return nil
		}
		n.w.after(1, n.powerCut)
		return sim.ErrCrashed
	})
}

// diskError fails one of the next changes of the disk.
func (n *node) diskError() {
	left := 1 + n.w.rng.IntN(12)
	n.disk.SetHook(func(op sim.Op) error {
		if !op.Kind.Changes() {
			return nil
		}
		if left--; left != 0 {
			return nil
		}
		return syscall.EIO
	})
}

// limit makes the disk as large as it is to be now.
func (n *node) limit() {
	if n.full <= n.w.now {
		n.disk.SetCapacity(1 << 40)
		return
	}
	n.disk.SetCapacity(0)
	n.w.after(n.full-n.w.now, n.limit)
}

// flipBit changes a bit of the node's log, in a node whose log may be damaged, once. Most often
// it is one of the newest writes, which no checkpoint has.
func (n *node) flipBit() {
	if !n.w.plan.flips[n.id] || n.damaged {
		return
	}
	n.disk.SetHook(nil)
	f, b := n.newestFile()
	if f == nil {
		return
	}
	defer f.Close()
	salt, sectors := b[16:24], []int(nil)
	for at := 0; at < len(b); at += 512 {
		if bytes.Equal(b[at+504:at+512], salt) {
			sectors = append(sectors, at)
		}
	}
	if n.w.chance(0.8) {
		sectors = sectors[max(0, len(sectors)-1-n.w.rng.IntN(8)):]
	}
	at := sectors[n.w.rng.IntN(len(sectors))] + n.w.rng.IntN(512)
	if _, err := f.WriteAt([]byte{b[at] ^ 1<<n.w.rng.IntN(8)}, int64(at)); err != nil {
		return
	}
	n.damaged = true
	n.w.stats.flips++
	n.w.say("node %d: a bit of its log at byte %d of %d flips", n.id, at, len(b))
	if n.w.chance(0.7) {
		n.die("killed")
	}
}

// newestFile returns the file that the log is written to, and its bytes.
func (n *node) newestFile() (newest disk.File, content []byte) {
	f := n.disk.FS()
	names, _ := f.ReadDir(logDir)
	number := uint64(0)
	for _, name := range names {
		file, err := f.OpenRW(filepath.Join(logDir, name.Name))
		if err != nil {
			continue
		}
		b := make([]byte, name.Size)
		if _, err := file.ReadAt(b, 0); err != nil || len(b) < 512 || binary.LittleEndian.Uint64(b[8:]) <= number {
			_ = file.Close()
			continue
		}
		if newest != nil {
			_ = newest.Close()
		}
		newest, content, number = file, b, binary.LittleEndian.Uint64(b[8:])
	}
	return newest, content
}

// excuses reports whether a node may fail to start with an error, in this plan.
func (p plan) excuses(err error) bool {
	return errors.Is(err, disk.ErrNoSpace) || errors.Is(err, syscall.EIO) || errors.Is(err, sim.ErrCrashed) ||
		errors.Is(err, raftlog.ErrFailed) || errors.Is(err, errLevel)
}

// leader returns a node that believes to lead, or nil.
func (w *world) leader() *node {
	for _, n := range w.nodes {
		if n.leads() && n.frozen <= w.now {
			return n
		}
	}
	return nil
}

func (w *world) transfer() {
	if l := w.leader(); l != nil {
		l.step(core.Input{Transfer: 1 + w.rng.Uint64N(uint64(len(w.nodes)))})
	}
}

// changeMembers takes the next step of a node that joins, or removes one.
func (w *world) changeMembers() {
	l := w.leader()
	if l == nil {
		return
	}
	conf := l.state.Members.Conf
	if w.changeVoters(l, conf) {
		return
	}
	kind, id := pb.ConfChangeRemoveNode, uint64(0)
	switch {
	case len(conf.Learners) > 0:
		kind, id = pb.ConfChangeAddNode, conf.Learners[0]
		for _, m := range l.core.Members() {
			if m.ID == id && (!m.Active || m.Match == 0) {
				return
			}
		}
	case len(conf.Voters) > w.plan.nodes:
		id = conf.Voters[w.rng.IntN(len(conf.Voters))]
		if id == l.id {
			return
		}
	default:
		for _, n := range w.nodes[w.plan.nodes:] {
			if !n.removed && !contains(conf.Voters, n.id) && !l.state.Members.Removed(n.id) {
				kind, id = pb.ConfChangeAddLearnerNode, n.id
				break
			}
		}
	}
	if id == 0 {
		return
	}
	c := &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{{Type: kind.Enum(), NodeId: new(id)}}}
	if kind != pb.ConfChangeRemoveNode {
		c.Context = fmt.Appendf(nil, `{"id":%d,"address":"","token":""}`, id)
	}
	out := l.step(core.Input{Proposals: []core.Proposal{{Change: c}}})
	w.say("node %d proposes %v of node %d: %+v", l.id, kind, id, out.Proposed)
}

// changeVoters ends a joint change of the members, or begins one: a learner that is up takes the place
// of some of the voters, maybe of the one that leads.
func (w *world) changeVoters(l *node, conf state.Conf) bool {
	c := &pb.ConfChangeV2{}
	if conf.Joint() && !contains(conf.Voters, l.id) { // who leaves hands over first
		l.step(core.Input{Transfer: conf.Voters[w.rng.IntN(len(conf.Voters))]})
		return true
	}
	if !conf.Joint() {
		if len(conf.Learners) == 0 || w.chance(0.5) {
			return false
		}
		for _, m := range l.core.Members() {
			if m.ID == conf.Learners[0] && (!m.Active || m.Match == 0) {
				return true
			}
		}
		c.Transition = pb.ConfChangeTransitionJointExplicit.Enum()
		c.Changes = []*pb.ConfChangeSingle{{Type: pb.ConfChangeAddNode.Enum(), NodeId: new(conf.Learners[0])}}
		for range 1 + max(0, len(conf.Voters)-w.plan.nodes) {
			c.Changes = append(c.Changes, &pb.ConfChangeSingle{Type: pb.ConfChangeRemoveNode.Enum(),
				NodeId: new(conf.Voters[w.rng.IntN(len(conf.Voters))])})
		}
	}
	out := l.step(core.Input{Proposals: []core.Proposal{{Change: c}}})
	w.say("node %d proposes %v: %+v", l.id, c, out.Proposed)
	return true
}

func contains(ids []uint64, id uint64) bool {
	for _, x := range ids {
		if x == id {
			return true
		}
	}
	return false
}
