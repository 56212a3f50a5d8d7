package client

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A Batch is a run of records that came together. Where batches began and ended when
// they were appended can't be seen.
type Batch struct {
	First stream.Seq // of the first record; the others follow
	Rows  []byte     // in the form of docs/spec/format.md; the caller's own

	Published stream.Seq // readers saw the records below when it was sent
	Durable   stream.Seq // the records below were on disk

	count  int
	schema *schema.Schema
	next   stream.Position
}

// Next returns the position after the batch, to go on from later with Resume.
func (b Batch) Next() stream.Position { return b.next }

// Len returns the number of records.
func (b Batch) Len() int { return b.count }

// End returns the number after the last record.
func (b Batch) End() stream.Seq { return b.First + stream.Seq(b.count) }

// Range yields the records of [from, to) that are there, in order; a to above the end
// means the end. If the connection breaks it goes on where it was.
//
// Records that are gone come as a *stream.DroppedError with an empty batch. Where numbers
// that it has passed were given to other records, as after a power loss or a restore, a
// *stream.RewoundError comes. After both the loop may go on. Every other error ends it.
func (s *Stream) Range(ctx context.Context, from, to stream.Seq) iter.Seq2[Batch, error] {
	return s.read(ctx, protocol.Read{From: uint64(from), To: uint64(to), Lineage: protocol.AnyLineage})
}

// Tail yields the records from number from on, and then new ones as they are published,
// until ctx ends, with its error, or the loop is left. See Range.
//
// The base file of a compacted stream is a gap: read it with store.Stream.Scan. If the tail is within
// the base file, the gap may delete records that it has read, and the error is also stream.ErrCompacted.
//
// In a cluster it outlives elections and any time without a leader, and leaves a node that is cut off
// for one that is not. With MaxStaleness it also leaves a node that cannot keep the bound. If no node
// can, it waits and warns through Options.OnNote; with a single address it ends with wire.ErrStale.
func (s *Stream) Tail(ctx context.Context, from stream.Seq) iter.Seq2[Batch, error] {
	return s.read(ctx, protocol.Read{Follow: true, From: uint64(from), To: protocol.AnySeq, Lineage: protocol.AnyLineage})
}

// Resume is Tail from a position that was kept. The first pair has stream.ErrStreamChanged
// if it is another stream's, and a *stream.RewoundError as for Range.
func (s *Stream) Resume(ctx context.Context, p stream.Position) iter.Seq2[Batch, error] {
	if p.Stream != s.opened.ID {
		return func(yield func(Batch, error) bool) {
			yield(Batch{}, fmt.Errorf("%w: the position belongs to stream %x", stream.ErrStreamChanged, p.Stream))
		}
	}
	m := protocol.Read{Follow: true, From: uint64(p.Seq), To: protocol.AnySeq, Lineage: p.Lineage, Session: p.Session}
	return s.read(ctx, m)
}

func (s *Stream) read(ctx context.Context, m protocol.Read) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		m, said := m, 0 // each loop over the sequence advances its own copy
		via := &readHandle{of: s, fresh: s.linearizable && !m.Follow}
		defer via.release()
		var tail *tailRetry
		if m.Follow {
			tail = &tailRetry{client: s.client, bound: s.stale}
			defer s.client.watchNode()()
		}
		for try := 0; ; try++ {
			l, err := tail.live(ctx, s.client)
			if err == nil {
				m.Handle, err = via.on(ctx, l)
			}
			from := m.From
			if err == nil {
				var left bool
				if left, err = l.records(ctx, s, &m, yield); left {
					return
				}
			}
			if m.From > from {
				try, said = 0, 0
				tail.progress()
			}
			var dropped *stream.DroppedError
			var rewound *stream.RewoundError
			switch {
			case err == nil:
				return
			case errors.As(err, &rewound):
				m.From, m.Lineage = uint64(rewound.To), protocol.AnyLineage
				if !yield(Batch{}, rewound) {
					return
				}
				continue
			case errors.As(err, &dropped):
				gone := &stream.DroppedError{From: max(stream.Seq(m.From), dropped.From),
					To: min(stream.Seq(m.To), dropped.To), Reason: dropped.Reason}
				m.From = max(m.From, uint64(dropped.To))
				m.Session = 0 // the server has checked it, and later sessions may have written the gap
				if !yield(Batch{}, skipsDeletions(gone, dropped, m.Follow)) || m.From >= m.To {
					return
				}
				continue
			case tail.outlives(l, err):
			case l != nil && s.client.tooOld(l, staleIfDiverged(err), &said): // the pause is for all nodes alike
			case !errors.Is(err, errLost) && !errors.Is(err, wire.ErrShutdown) &&
				!errors.Is(err, wire.ErrNoHandle) && !errors.Is(err, stream.ErrClosed) ||
				s.client.ctx.Err() != nil:
				yield(Batch{}, err)
				return
			}
			if err := pause(ctx, try); err != nil {
				yield(Batch{}, err)
				return
			}
		}
	}
}

// skipsDeletions adds stream.ErrCompacted to the gap of a tail that has read a part of the compacted range. The
// rest may delete its records, and Tail cannot send it.
func skipsDeletions(gap, whole *stream.DroppedError, follow bool) error {
	if !follow || metafile.KindOf(whole.Reason) != metafile.DropCompacted || gap.From == whole.From {
		return gap
	}
	return fmt.Errorf("%w: %w", stream.ErrCompacted, gap)
}

// staleIfDiverged lets a read leave a diverged node as it leaves a stale one.
func staleIfDiverged(err error) error {
	if errors.Is(err, wire.ErrDiverged) {
		return errors.Join(wire.ErrStale, err)
	}
	return err
}

// Span returns the smallest range within [from, to) that has all records whose times are in
// [since, until), in the stream's unit, and all ranges that are gone, whose times nobody knows:
// Range doesn't fetch the others then. An until of math.MaxInt64 means no end.
func (s *Stream) Span(ctx context.Context, from, to stream.Seq, since, until int64) (first, end stream.Seq, err error) {
	var m protocol.Span
	via := &readHandle{of: s, fresh: s.linearizable}
	defer via.release()
	err = s.client.call(ctx, &m, func(l *link) (protocol.Message, error) {
		handle, err := via.on(ctx, l)
		return &protocol.Span{Handle: handle, Since: since, Until: until, From: uint64(from), To: uint64(to)}, err
	})
	return stream.Seq(m.From), stream.Seq(m.To), err
}

// readBytes is how many bytes of records may wait for the loop that reads them.
const readBytes = 4 << 20

// gatherBytes is how many of them a following loop takes at once.
const gatherBytes = readBytes / 2

// A flow is the answers to a Read or Tail that the loop has not come to yet. Credit
// bounds them.
type flow struct {
	mu    sync.Mutex
	queue []answer
	more  chan struct{}
}

type answer struct {
	h    protocol.Header
	body []byte
	err  error // the link broke
	last bool  // of a call
}

func (f *flow) add(a answer) {
	f.mu.Lock()
	f.queue = append(f.queue, a)
	f.mu.Unlock()
	select {
	case f.more <- struct{}{}:
	default:
	}
}

func (f *flow) receive(_ *link, h protocol.Header, body []byte) (bool, error) {
	f.add(answer{h: h, body: body})
	return h.Type != protocol.TypeRecords && h.Type != protocol.TypeSession, nil
}

func (f *flow) lost(*link) { f.add(answer{err: errLost}) }

// has reports whether the next answer has arrived, and is of that type.
func (f *flow) has(t protocol.Type) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.queue) > 0 && f.queue[0].h.Type == t
}

// gather adds the records that wait directly behind r to it, and returns the size of their frames.
func (f *flow) gather(r *protocol.Records) (size int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r.Rows = slices.Clip(r.Rows)
	for ; len(f.queue) > 0 && len(r.Rows)+len(f.queue[0].body) < protocol.CreditDefault/2; f.queue = f.queue[1:] {
		var next protocol.Records
		a := f.queue[0]
		if a.h.Type != protocol.TypeRecords || protocol.Decode(a.h, a.body, &next) != nil {
			break
		}
		if next.Lineage != r.Lineage || next.First != r.First+uint64(r.Count) {
			break
		}
		next.First, next.Count, next.Rows = r.First, r.Count+next.Count, append(r.Rows, next.Rows...)
		*r = next
		size += protocol.HeaderSize + len(a.body)
	}
	return size
}

func (f *flow) take(ctx context.Context) (answer, error) {
	for {
		f.mu.Lock()
		if len(f.queue) > 0 {
			a := f.queue[0]
			f.queue = f.queue[1:]
			f.mu.Unlock()
			return a, a.err
		}
		f.mu.Unlock()
		select {
		case <-f.more:
		case <-ctx.Done():
			return answer{}, ctx.Err()
		}
	}
}

// records yields what a Read of the stream is answered with over one
// link, and moves its From on. left is true when the loop was left.
func (l *link) records(ctx context.Context, s *Stream, m *protocol.Read,
	yield func(Batch, error) bool) (left bool, err error) {
	f := &flow{more: make(chan struct{}, 1)}
	m.HasSession = l.welcome.Sessions
	session := protocol.Session{ID: m.Session} // of the next Records
	id, err := l.ask(m, f)
	if err != nil {
		return false, err
	}
	l.out.Put(id, &protocol.Grant{Bytes: readBytes - protocol.CreditDefault})
	l.out.Flush()
	l.relay.Relieve()
	ended := false
	defer func() {
		if !ended { // the server's last answer is dropped when it comes
			l.out.Put(id, protocol.Bare(protocol.TypeCancel))
			l.out.Flush()
		}
	}()
	for used := 0; ; {
		a, err := f.take(ctx)
		if err != nil {
			return false, err
		}
		switch a.h.Type {
		case protocol.TypeError:
			ended = true
			return false, refusal(a.h, a.body)
		case protocol.TypeEnd:
			ended = true
			return false, nil
		case protocol.TypeSession:
			if err := protocol.Decode(a.h, a.body, &session); err != nil {
				l.fail(err)
				return false, err
			}
			continue
		}
		var r protocol.Records
		if err := protocol.Decode(a.h, a.body, &r); err != nil {
			l.fail(err)
			return false, err
		}
		used += f.gather(&r)
		b := Batch{First: stream.Seq(r.First), Rows: r.Rows, count: int(r.Count), schema: s.schema,
			Published: stream.Seq(r.Published), Durable: stream.Seq(r.Durable)}
		m.From, m.Lineage, m.Session = uint64(b.End()), r.Lineage, 0
		if m.HasSession {
			m.Session = session.ID
		}
		b.next = stream.Position{Stream: s.opened.ID, Lineage: r.Lineage, Seq: b.End(), Session: m.Session}
		if !yield(b, nil) {
			return true, nil
		}
		if used += protocol.HeaderSize + len(a.body); used >= protocol.CreditDefault/4 {
			l.out.Put(id, &protocol.Grant{Bytes: uint32(used)})
			l.out.Flush()
			used = 0
		}
	}
}

// A readHandle provides a stream's handle to one read or consumer request. At a cluster's node, opening
// the stream again with its producer needs a leader, and a reader must not. If the stream has no handle
// on the link yet, the reader therefore opens one without a producer.
type readHandle struct {
	of    *Stream
	own   *Stream // nil until it is needed
	fresh bool    // the read has the staleness bound 0, which the stream's own handle lacks
}

// on returns a handle on the link.
func (r *readHandle) on(ctx context.Context, l *link) (uint32, error) {
	s := r.of
	l.mu.Lock()
	open := l.handles[s] > 0 && !r.fresh
	l.mu.Unlock()
	if open || s.client.o.Cluster == "" || s.ctx.Err() != nil {
		return s.handle(ctx, l)
	}
	if r.own == nil {
		r.own = &Stream{client: s.client, name: s.name, id: s.opened.ID, schema: s.schema, stale: s.stale,
			wanted: s.wanted, opening: make(chan struct{}, 1)}
		if r.fresh {
			r.own.stale = new(time.Duration)
		}
		r.own.ctx, r.own.cancel = context.WithCancel(s.ctx)
	}
	return r.own.handle(ctx, l)
}

// release frees the reader's own handle.
func (r *readHandle) release() {
	if r.own != nil {
		r.own.release()
	}
}
