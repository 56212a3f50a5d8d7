package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// A Consumer is a named reader's position in a replicated stream. It is in the log: what was
// committed is on a majority's disks, and whichever node leads goes on from it. See
// stream.Consumer, whose words it has. Methods may be called from any number of goroutines.
type Consumer struct {
	n            *Node
	stream, name string
	term         uint64 // if not 0, the only one in which it makes changes

	mu    sync.Mutex
	id    [16]byte // of the stream, from the first call that finds it
	moves uint64   // how often its position had been set when it was heard of; or unheard
}

// unheard is a Consumer's moves before the cluster has answered, and where it has none.
const unheard = math.MaxUint64

// Consumer returns the consumer of that name of a stream. It asks nobody yet.
func (n *Node) Consumer(stream, name string) *Consumer {
	return n.Pin(stream, [16]byte{}).Consumer(name, unheard, 0)
}

// Moves returns how often the consumer's position had been set, not committed, when the cluster
// last answered; 2⁶⁴−1 if it hasn't, or there was no such consumer.
func (c *Consumer) Moves() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.moves
}

// pin ties the consumer to the first stream that it finds. Any other is stream.ErrStreamChanged.
func (c *Consumer) pin(id [16]byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.id = cmp.Or(c.id, id)
	return c.n.Pin(c.stream, c.id).check(id)
}

func (c *Consumer) heard(moves uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.moves = moves
}

// Position returns where the consumer goes on, with all that was committed at any node. It asks a
// majority. A consumer that was removed or set by others goes on from there. Errors:
// stream.ErrNotFound for the stream, ctx's.
func (c *Consumer) Position(ctx context.Context) (p stream.Position, err error) {
	if err := c.n.Barrier(ctx); err != nil {
		return p, err
	}
	err = c.n.Pin(c.stream, [16]byte{}).look(ctx, func(st *state.Stream) error {
		if err := c.pin(st.StreamID()); err != nil {
			return err
		}
		if err := c.n.checkName(st.ConsumerNames(), c.name, stream.ErrConsumerName); err != nil {
			return err // before the consumer works on records that it cannot commit
		}
		x, found := st.FindConsumer(c.name)
		if c.heard(unheard); found {
			c.heard(x.Moves)
		}
		p = stream.Position{Stream: st.StreamID(), Lineage: x.Lineage, Seq: stream.Seq(x.Position)}
		if x.Horizon > x.Position {
			p.Horizon = stream.Seq(x.Horizon)
		}
		return nil
	})
	return p, err
}

// Commit says that all below next has been dealt with. It goes forward only. Errors: ErrNotLeader,
// ErrBusy, ErrUnknown, after which it may be called again; stream.ErrRange, stream.ErrNotFound,
// stream.ErrConsumerName; stream.ErrConsumerRemoved and stream.ErrConsumerMoved where somebody has
// removed the consumer, or set its position, since c heard of it.
func (c *Consumer) Commit(ctx context.Context, next stream.Seq) error {
	return c.CommitWithHorizon(ctx, next, 0)
}

// CommitWithHorizon is Commit for a reader of a compacted stream. It also stores the stream.Position.Horizon
// that Position returns, unless that is 0 or a lower one is stored.
func (c *Consumer) CommitWithHorizon(ctx context.Context, next, horizon stream.Seq) error {
	return c.change(ctx, state.ConsumerChange{Do: state.ConsumerCommit, Value: uint64(next), Horizon: uint64(horizon)})
}

// Reset sets the position, back too: what follows is read again. Errors: those of Commit.
func (c *Consumer) Reset(ctx context.Context, next stream.Seq) error {
	return c.change(ctx, state.ConsumerChange{Do: state.ConsumerReset, Value: uint64(next)})
}

// Hold asks retention to keep what the consumer has not committed, but at most so many of the
// newest records. 0 ends that. Errors: those of Commit.
func (c *Consumer) Hold(ctx context.Context, records uint64) error {
	return c.change(ctx, state.ConsumerChange{Do: state.ConsumerHold, Value: records})
}

// Remove forgets the consumer, and what it held. Errors: those of Commit.
func (c *Consumer) Remove(ctx context.Context) error {
	return c.change(ctx, state.ConsumerChange{Do: state.ConsumerRemove})
}

func (c *Consumer) change(ctx context.Context, x state.ConsumerChange) error {
	if err := metafile.CheckName(c.name); err != nil {
		return fmt.Errorf("%w: %w", stream.ErrConsumerName, err)
	}
	e, l, err := c.n.find(ctx, c.stream)
	if err == nil {
		err = c.pin(l.id)
	}
	if err != nil {
		return err
	}
	x.Name = c.name
	if moves := c.Moves(); moves != unheard && c.n.level.Load() >= state.LevelTexts {
		x.Moves = &moves
	}
	if st := e.store.Stream(l.number); st != nil {
		x.Lineage = st.Lineage()
	}
	var o state.Outcome
	err = c.n.withName(ctx, consumerNames(c.stream), c.name, func() (err error) {
		o, err = c.execute(ctx, e, l.number, x)
		return err
	})
	for is, as := range map[error]error{state.ErrBelow: stream.ErrRange, state.ErrGone: stream.ErrConsumerRemoved,
		state.ErrMoved: stream.ErrConsumerMoved} {
		if errors.Is(err, is) {
			return fmt.Errorf("%w: %w", as, err)
		}
	}
	switch {
	case err != nil:
		return err
	case x.Do == state.ConsumerRemove:
		c.heard(unheard)
	default:
		c.heard(o.Moves)
	}
	return nil
}

// execute logs a change. In a term, it waits for the outcome or the term's end even if ctx ends: the caller holds
// the consumer's name, and the next holder must not find a change arriving after it has read the position.
func (c *Consumer) execute(ctx context.Context, e *engine, number uint32,
	x state.ConsumerChange) (state.Outcome, error) {
	body, err := json.Marshal(x)
	if err != nil {
		return state.Outcome{}, err
	}
	if c.term != 0 {
		var stop context.CancelFunc
		ctx, stop = c.n.roles.whileLeading(c.n.ctx, c.term)
		defer stop()
	}
	return e.execute(ctx, c.term, c.stream, command.Command{Kind: command.Consumer, Stream: number, Body: body})
}

// shown are consumers whose files are to be written, for whoever lists them in a node's directory.
type shown struct {
	writing sync.Mutex
	mu      sync.Mutex
	streams map[uint32]consumersOf
}

type consumersOf struct {
	id  string
	all []state.Consumer
}

func (s *shown) set(st *state.Stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.streams == nil {
		s.streams = make(map[uint32]consumersOf)
	}
	s.streams[st.Number] = consumersOf{st.ID, st.Consumers}
}

// again keeps what couldn't be written, unless there is something newer.
func (s *shown) again(number uint32, of consumersOf) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.streams == nil {
		s.streams = make(map[uint32]consumersOf)
	}
	if _, ok := s.streams[number]; !ok {
		s.streams[number] = of
	}
}

// showEvery is how old the files of consumers may be.
const showEvery = time.Second

// showConsumers writes what is new.
func (e *engine) showConsumers() {
	e.shown.writing.Lock()
	defer e.shown.writing.Unlock()
	if e.ctx.Err() != nil { // the streams may be replaced by now
		return
	}
	e.shown.mu.Lock()
	streams := e.shown.streams
	e.shown.streams = nil
	e.shown.mu.Unlock()
	for number, of := range streams {
		if err := e.store.ShowConsumers(number, of.id, of.all); err != nil && e.ctx.Err() == nil {
			e.n.o.Logger.Warn("the files of consumers are out of date", "stream", number, "err", err)
			e.shown.again(number, of)
		}
	}
}

// WriteConsumers brings the files of consumers in the node's directory up to what it knows. By itself it does so
// each second.
func (n *Node) WriteConsumers() {
	e := n.running()
	if e != nil {
		e.showConsumers()
	}
}
