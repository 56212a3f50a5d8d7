package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// errTooLarge means that a request does not fit in a frame. Nothing was sent.
var errTooLarge = disk.Sentinel("the request exceeds the server's limit of 8 MiB", stream.ErrOption)

// results queues the frames of a call's response. The body of a Result is replaced by its data.
type results struct{ flow }

func (r *results) receive(_ *link, h protocol.Header, body []byte) (bool, error) {
	if h.Type == protocol.TypeError {
		r.add(answer{err: refusal(h, body), last: true})
		return true, nil
	}
	var m protocol.Result
	if err := protocol.Decode(h, body, &m); err != nil {
		return false, err
	}
	r.add(answer{h: h, body: m.Data, last: m.Last})
	return m.Last, nil
}

// An itemFunc receives an item of a response, which is valid only during the call.
type itemFunc func(wirecall.Item) error

// invoke sends a call and passes the items of the response to f.
func (l *link) invoke(ctx context.Context, request wirecall.Request, f itemFunc) error {
	text, err := json.Marshal(request)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", stream.ErrOption, err)
	case protocol.CallFields+len(text)+len(request.Rows) > protocol.BodyMax:
		return fmt.Errorf("%s %s: %w", request.Op, request.Name, errTooLarge)
	}
	r := &results{flow{more: make(chan struct{}, 1)}}
	id, err := l.ask(&protocol.Call{JSON: text, Rows: request.Rows}, r)
	if err != nil {
		return err
	}
	if request.Op == wirecall.OpScan {
		l.out.Put(id, &protocol.Grant{Bytes: readBytes - protocol.CreditDefault})
	}
	l.out.Flush()
	l.readResponse(ctx, id)
	cut := wirecall.Cut
	if request.Scan.Follow {
		cut = wirecall.CutJoined
	}
	var a answer
	defer func() { // also if f panics, or the server would continue to send
		if !a.last {
			l.out.Put(id, protocol.Bare(protocol.TypeCancel))
			l.out.Flush()
		}
	}()
	var pending []byte
	for used := uint32(0); err == nil && !a.last; {
		if a, err = r.take(ctx); err != nil {
			break
		}
		pending, used = append(pending, a.body...), used+protocol.HeaderSize+a.h.Length
		if request.Scan.Follow && !a.last && len(pending) < gatherBytes && r.has(protocol.TypeResult) {
			continue // a reader that is behind gets all that has arrived in one step
		}
		if pending, err = deliver(ctx, pending, cut, f); err == nil && used >= protocol.CreditDefault/4 {
			l.out.Put(id, &protocol.Grant{Bytes: used})
			l.out.Flush()
			used = 0
		}
	}
	if err == nil && len(pending) > 0 {
		return fmt.Errorf("%w: the response ends within an item", wire.ErrProtocol)
	}
	return err
}

// deliver passes the complete items of b to f, and moves the rest to the start of b.
func deliver(ctx context.Context, b []byte, cut func([]byte) (wirecall.Item, int, error), f itemFunc) ([]byte, error) {
	for rest := b; ; {
		item, size, err := cut(rest)
		switch {
		case size == 0:
			return append(b[:0], rest...), err
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case item.Kind == wirecall.KindFailure:
			failure := new(wirecall.Failure)
			return nil, cmp.Or(item.JSON(failure), failure.Err())
		}
		if err := f(item); err != nil {
			return nil, err
		}
		rest = rest[size:]
	}
}

// into returns an itemFunc that decodes the operation's value.
func into(value any) itemFunc {
	return func(item wirecall.Item) error {
		if item.Kind != wirecall.KindValue || value == nil {
			return nil
		}
		return item.JSON(value)
	}
}

// A finalError makes retry return the error inside, whatever it is.
type finalError struct{ error }

// An unfitError is a failure of one node that other nodes may not have.
type unfitError struct{ error }

func (e unfitError) Unwrap() error { return e.error }

// retry repeats an attempt until it succeeds or fails permanently, and changes nodes as needed.
// An attempt that reports progress resets the backoff.
func (c *Client) retry(ctx context.Context, attempt func(*link) (progress bool, _ error)) error {
	if follow.IsPatient(ctx) {
		return c.retryAs(ctx, &tailRetry{client: c}, attempt)
	}
	return c.retryAs(ctx, nil, attempt)
}

// retryRead is retry for a scan or query of the source, which is a tail if it follows.
func (s source) retryRead(ctx context.Context, follows bool, attempt func(*link) (progress bool, _ error)) error {
	c := s.d.client
	if !follows {
		return c.retry(ctx, attempt)
	}
	defer c.watchNode()()
	return c.retryAs(ctx, &tailRetry{client: c, bound: s.d.stale}, attempt)
}

// retryAs is retry with the rules for a tail, unless tail is nil.
func (c *Client) retryAs(ctx context.Context, tail *tailRetry, attempt func(*link) (progress bool, _ error)) error {
	for try, refused := 0, 0; ctx.Err() == nil; try++ {
		l, err := tail.live(ctx, c)
		if err != nil {
			return err
		}
		progress, err := attempt(l)
		if progress {
			try, refused = 0, 0
			tail.progress()
		}
		switch final, isFinal := errors.AsType[finalError](err); {
		case isFinal:
			return final.error
		case errors.Is(err, errLost), errors.Is(err, wire.ErrShutdown), errors.Is(err, wire.ErrOverloaded):
		case tail.outlives(l, err), c.leave(l, err):
			try = min(try, electionTries)
		case errors.Is(err, wire.ErrStale), errors.Is(err, wire.ErrDiverged), errors.As(err, new(unfitError)):
			if refused++; refused >= len(c.endpoints) {
				return err
			}
			l.fail(err)
		case (errors.Is(err, ErrFateUnknown) || errors.Is(err, stream.ErrClosed)) && try < uncertainTries:
		default:
			return err
		}
		_ = pause(ctx, try) // the loop checks the context
	}
	return c.explain(ctx.Err())
}

// uncertainTries limits retries after a server has lost its leadership or closed the stream.
const uncertainTries = 8

// beyondServer reports whether a scan or query that failed may succeed on downloaded records.
func beyondServer(err error) bool {
	f, ok := errors.AsType[*wirecall.Failure](err)
	return (ok && f.Limit) || errors.Is(err, errTooLarge)
}
