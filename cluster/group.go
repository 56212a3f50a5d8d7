package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/stream"
)

// A Batch is one of several that AppendAll appends.
type Batch struct {
	Records []byte
	Count   uint32 // of the records, as the caller counts them; 0 if it doesn't
	AppendOptions
}

// A Result is what became of a Batch.
type Result struct {
	First, End stream.Seq // of its records
	Again      bool       // it had been appended before, under its number
	Err        error      // see Append and AppendWith
}

// AppendAll appends batches to a stream in their order, as Append would one by one, but waits
// for all of them together. A batch is appended though one before it may have failed: whoever
// doesn't want that numbers them, and gets stream.ErrProducerGap.
//
// Unless term is 0, the batches are appended in that term of the leader or not at all.
func (n *Node) AppendAll(ctx context.Context, name string, batches []Batch, term uint64) []Result {
	results := make([]Result, len(batches))
	e, st, err := n.find(ctx, name)
	if err = errors.Join(err, n.room()); err != nil {
		for i := range results {
			results[i].Err = err
		}
		return results
	}
	requests := make([]*request, len(batches))
	propose := false
	for i, b := range batches {
		c, err := n.appendCommand(ctx, e, st, b)
		if err != nil {
			results[i].Err = err
			continue
		}
		requests[i] = newRequest(c, term)
		propose = e.queue.add(requests[i]) || propose
	}
	if propose {
		e.proposeAfterOthers()
	}
	for i, r := range requests {
		if r == nil {
			continue
		}
		x := e.outcome(ctx, r)
		if err = x.err; err != nil {
			err = n.explain(err)
		} else if err = outcomeError(x.outcome, batches[i].AppendOptions); err != nil {
			err = fmt.Errorf("%s: %w", name, err)
		}
		results[i] = Result{stream.Seq(x.outcome.First), stream.Seq(x.outcome.End), x.outcome.Again, err}
	}
	return results
}

// Producer returns the newest batch that a producer has appended to a stream by
// any node; its number is 0 if there is none. One that was under way when Producer was called counts, too:
// it is waited for. That costs as much as an append. Errors: stream.ErrNotFound, ctx's.
func (n *Node) Producer(ctx context.Context, name string, id stream.ProducerID) (p stream.ProducerInfo, err error) {
	if err := n.settle(ctx); err != nil {
		return p, err
	}
	err = n.Pin(name, [16]byte{}).look(ctx, func(st *state.Stream) error {
		newest, b, _ := st.Producer(id)
		p = stream.ProducerInfo{Newest: newest, First: stream.Seq(b.First), End: stream.Seq(b.End())}
		p.Forgotten = st.Forgotten(id)
		return nil
	})
	return p, err
}

// settle returns when all that any node had in its log is applied here, or never will be: a Barrier
// doesn't wait for what isn't committed yet.
func (n *Node) settle(ctx context.Context) error {
	for {
		l := n.Leader()
		var err error
		if l.Here {
			err = n.mark(ctx)
		} else {
			err = n.call(ctx, l.Node, question{Op: opMark}, io.Discard)
		}
		if err == nil {
			return n.Barrier(ctx)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if n.ctx.Err() != nil {
			return errors.Join(ErrClosed, n.Err())
		}
		pause(ctx, n.o.ElectionTimeout/ticksPerElection)
	}
}

// mark returns when an entry is applied that comes after all that the log has now.
func (n *Node) mark(ctx context.Context) error {
	e, err := n.leading(ctx)
	if err != nil {
		return err
	}
	return e.simple(ctx, "mark", command.Command{Kind: command.Mark})
}

// A look is a function that gets the state, called by the goroutine that has it.
type look struct {
	f    func(*state.State) error
	done chan error // has room for one
}

// look has f called with the state between two entries.
func (n *Node) look(ctx context.Context, f func(*state.State) error) error {
	for {
		e, err := n.current(ctx)
		if err != nil {
			return err
		}
		if err := e.look(ctx, f); !errors.Is(err, errEngineEnded) {
			return err
		}
		if n.ctx.Err() != nil {
			return errors.Join(ErrClosed, n.Err())
		} // else the node takes over a checkpoint
	}
}

var errEngineEnded = fmt.Errorf("%w: the node has stopped or is fetching a checkpoint", ErrBusy)

// look is Node.look for this engine only.
func (e *engine) look(ctx context.Context, f func(*state.State) error) error {
	l := look{f, make(chan error, 1)}
	err := e.unlessStalled(ctx, func(ctx context.Context) error {
		select {
		case e.looks <- l:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-e.ctx.Done():
			return errEngineEnded
		}
	})
	if err != nil {
		return err
	}
	return <-l.done
}

// lookAt is look for the stream with that number. The error is stream.ErrNotFound if it was removed.
func (e *engine) lookAt(ctx context.Context, number uint32, f func(*state.State, *state.Stream) error) error {
	return e.look(ctx, func(s *state.State) error {
		st := s.Streams()[number-1]
		if st.Removed {
			return missing(st.Name, false)
		}
		return f(s, st)
	})
}

// ProducersFile returns the producers of a stream as far as the node has applied them, or nil.
func (n *Node) ProducersFile(ctx context.Context, name string) (file []byte, err error) {
	err = n.Pin(name, [16]byte{}).look(ctx, func(st *state.Stream) error {
		file = st.ProducersFile()
		return nil
	})
	return file, err
}
