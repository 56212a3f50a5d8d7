package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// An offered checkpoint is another node's, which this one needs: the others' logs don't have
// any more what it lacks.
type offered struct {
	engine *engine
	offer  core.Offer
	bad    *replica.BadError // or a stream is to be repaired
}

// offered passes an offer on. The engine's mu is held.
func (n *Node) offered(e *engine, o core.Offer) {
	select {
	case n.offers <- offered{engine: e, offer: o}:
	default: // one is being taken; the leader offers again
	}
}

// askRepair has takeOvers set a stream's bad records aside, which ends the engine.
func (e *engine) askRepair(bad *replica.BadError) {
	select {
	case e.n.offers <- offered{engine: e, bad: bad}:
	case <-e.ctx.Done():
	}
}

// takeOvers takes offered checkpoints, one at a time.
func (n *Node) takeOvers() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case x := <-n.offers:
			current := n.running() == x.engine
			switch {
			case current && x.bad != nil:
				n.cutStream(x.engine, x.bad)
			case current:
				n.takeOver(x.engine, x.offer)
			}
		}
	}
}

// takeOver stops the engine, brings the streams to where another node's checkpoint counts on
// them, and begins again with that. It may fail at any point: what is on disk then is the old
// checkpoint, and streams that have more than that, as after any restart.
func (n *Node) takeOver(e *engine, o core.Offer) {
	n.mu.Lock()
	n.engine = nil
	n.mu.Unlock()
	began := time.Now()
	err := e.close(false)
	if err == nil {
		err = n.fetch(o)
	}
	if err != nil {
		n.o.Logger.Warn("cannot install a checkpoint yet", "from", o.From, "err", err)
	}
	n.restart()
	if err == nil {
		n.o.Logger.Info("installed a checkpoint", "from", o.From, "index", o.At.Index, "took", time.Since(began))
		_ = n.call(n.ctx, o.From, question{Op: opInstalled}, io.Discard) // the leader finds out by itself, later
	}
}

// cutStream sets aside what a stream has that isn't right, and begins again.
func (n *Node) cutStream(e *engine, bad *replica.BadError) {
	if l := e.catalog.find(bad.Name); l != nil { // nobody is to read it meanwhile
		e.health.add(damagedFile{l.number, bad.From}, differs)
	}
	n.mu.Lock()
	n.engine = nil
	n.mu.Unlock()
	began := time.Now()
	n.o.Logger.Error("a stream is corrupt or has diverged from the log; quarantining its records", "err", bad)
	err := e.close(false)
	if n.cuts.tooMany(bad.Name, began) {
		err = errors.Join(err, fmt.Errorf("repaired %d times within %v: %w", cutsMax, cutsWithin, bad))
	}
	if err == nil {
		err = replica.New(n.fsys, n.root, stream.OpenOptions{Logger: n.o.Logger}).Cut(bad)
	}
	if err != nil {
		n.fail(err)
		return
	}
	n.restart()
}

// A node that sets the same stream's records aside more often than cutsMax within cutsWithin
// miscalculates, or its disk does: it stops. Damage that comes now and then, or to many streams at
// once, is repaired for as long as the node runs.
const (
	cutsMax    = 8
	cutsWithin = time.Hour
)

// cuts are when streams were cut, by their names: the newest times.
type cuts map[string][]time.Time

// tooMany takes in that a stream is about to be cut.
func (c *cuts) tooMany(name string, now time.Time) bool {
	if *c == nil {
		*c = make(cuts)
	}
	recent := slices.DeleteFunc((*c)[name], func(at time.Time) bool { return now.Sub(at) > cutsWithin })
	(*c)[name] = append(recent, now)
	return len(recent) >= cutsMax
}

// restart begins a new engine, when it can.
func (n *Node) restart() {
	for n.ctx.Err() == nil {
		e, err := n.newEngine()
		switch {
		case err == nil:
			n.install(e)
			return
		case errors.Is(err, replica.ErrBehind) && n.hasPeers():
			n.repair(err)
			return
		case !isShortage(err):
			n.fail(err)
			return
		}
		pause(n.ctx, spaceRetry)
	}
}

// pause is wait.Sleep for a loop that checks ctx itself.
func pause(ctx context.Context, d time.Duration) { _ = wait.Sleep(ctx, d) }

// hasPeers reports whether the checkpoint has other members than this node.
func (n *Node) hasPeers() bool {
	s, err := readCheckpoint(n.fsys, n.root)
	if err != nil {
		return false
	}
	n.setMembers(s.Members)
	return len(s.Members.All) > 1
}

// repair fetches from other nodes what the streams lack that the checkpoint counts on, and begins
// then. The node takes no part in the cluster before.
func (n *Node) repair(why error) {
	n.o.Logger.Error("a stream is fetched from other nodes", "err", why)
	for n.ctx.Err() == nil {
		s, err := readCheckpoint(n.fsys, n.root)
		if err != nil {
			n.fail(err)
			return
		}
		for _, m := range s.Members.All {
			if m.ID == n.id.Node {
				continue
			}
			err = n.fetchStreams(s, m.ID)
			if err != nil { // what the stream lacks may be nowhere: it was removed meanwhile
				if newer := n.fetch(core.Offer{From: m.ID}); newer == nil {
					err = nil
				}
			}
			if err == nil {
				n.o.Logger.Info("the streams are complete again", "from", m.ID)
				n.restart()
				return
			}
			n.o.Logger.Warn("a stream can't be fetched yet", "from", m.ID, "err", err)
		}
		pause(n.ctx, n.o.ElectionTimeout)
	}
}

// fetchStreams brings all streams to where a checkpoint counts on them.
func (n *Node) fetchStreams(s *state.State, from uint64) error {
	store := replica.New(n.fsys, n.root, stream.OpenOptions{Logger: n.o.Logger})
	for _, st := range s.Streams() {
		if st.Removed {
			continue
		}
		if err := store.Fetch(n.ctx, source{n, from}, st); err != nil {
			return fmt.Errorf("stream %s: %w", st.Name, err)
		}
		if err := store.FetchEvidence(n.ctx, source{n, from}, st); err != nil { // its keeper asks the other nodes
			n.o.Logger.Warn("the evidence cannot be fetched yet", "stream", st.Name, "from", from, "err", err)
		}
	}
	return nil
}

// fetch gets a node's checkpoint, and all that it counts on.
func (n *Node) fetch(o core.Offer) error {
	b := replica.Buffer{Limit: metafile.SidecarMax}
	if err := n.call(n.ctx, o.From, question{Op: opCheckpoint}, &b); err != nil {
		return err
	}
	s, err := state.Decode("the checkpoint of node "+fmt.Sprint(o.From), b.Bytes())
	if err != nil {
		return err
	}
	if s.Members.Cluster != n.id.Cluster || s.Index < o.At.Index {
		return fmt.Errorf("node %d sends the checkpoint %d of cluster %s", o.From, s.Index, s.Members.Cluster)
	}
	if err := errors.Join(n.o.knows(s.Level), n.checkSpelling(s)); err != nil {
		return err
	}
	own, err := readCheckpoint(n.fsys, n.root)
	if err != nil {
		return err
	}
	if s.Index <= own.Index { // the entries came meanwhile, and this node's log begins after its own
		return fmt.Errorf("node %d sends the checkpoint %d, and this node has %d", o.From, s.Index, own.Index)
	}
	if !n.renewed(s) {
		if err := n.fetchStreams(s, o.From); err != nil {
			return err
		}
	}
	return writeCheckpoint(n.fsys, n.root, b.Bytes())
}

// renewed reports whether this node has a stream that was removed, and whose name another one has
// now. The old one can go when the new checkpoint is on disk, not before: the node begins with that,
// removes it, and repairs what is missing.
func (n *Node) renewed(s *state.State) bool {
	store := replica.New(n.fsys, n.root, stream.OpenOptions{Logger: n.o.Logger})
	live := s.Names()
	return slices.ContainsFunc(s.Streams(), func(st *state.Stream) bool {
		name, _, _ := partition.SplitName(st.Name)
		sameFile := func(other string) bool { return other == name || n.o.foldsCase && strings.EqualFold(other, name) }
		if !st.Removed || !slices.ContainsFunc(live, sameFile) {
			return false
		}
		held, err := store.Holds(st)
		return held || err != nil // if that is unknown, the order that fetches nothing yet is the safe one
	})
}

func (n *Node) call(ctx context.Context, to uint64, r question, w io.Writer) error {
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	address := n.addressOf(to)
	if address == "" {
		return fmt.Errorf("no address of node %d", to)
	}
	return n.net.Call(ctx, address, to, b, w)
}

// callJSON is call for an answer in JSON of at most answerMax bytes.
func (n *Node) callJSON(ctx context.Context, to uint64, r question, answer any) error {
	b := replica.Buffer{Limit: answerMax}
	if err := n.call(ctx, to, r, &b); err != nil {
		return err
	}
	return json.Unmarshal(b.Bytes(), answer)
}

// A source is another node's streams.
type source struct {
	n    nodeView
	from uint64
}

// Manifest is for package replica, as the others are.
func (s source) Manifest(ctx context.Context, name string) (m replica.Manifest, err error) {
	b := replica.Buffer{Limit: metafile.SidecarMax}
	if err = s.n.call(ctx, s.from, question{Op: opManifest, Stream: name}, &b); err == nil {
		err = json.Unmarshal(b.Bytes(), &m)
	}
	return m, err
}

func (s source) File(ctx context.Context, name, file string, w io.Writer) error {
	return s.n.call(ctx, s.from, question{Op: opFile, Stream: name, File: file}, w)
}

func (s source) Rows(ctx context.Context, name string, from, to uint64, w io.Writer) error {
	return s.n.call(ctx, s.from, question{Op: opRows, Stream: name, From: from, To: to}, w)
}
