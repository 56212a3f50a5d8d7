package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const (
	flushBytes     = 64 << 10 // of a query's rows; also the most data in a last frame
	queriesMax     = 16       // per connection, because each holds its result until the client has read it
	pagesMax       = 4        // per connection, in memory at once
	progressPeriod = 100 * time.Millisecond
)

// A response collects the items of one call and sends them in Result frames.
type response struct {
	conn    *conn
	ctx     context.Context
	request uint64
	flow    *reading
	items   []byte
	notes   []report.Event // of a scan, for its next step: an Arrow item may be open meanwhile
	pages   chan struct{}  // conn.pages or conn.lookupPages
	paging  chan struct{}  // of which it holds a page; nil if it holds none

	holdsText, holdsTables bool // memory of the budgets for requests and for queries
}

func (r *response) add(kind wirecall.Kind, value any) (err error) {
	r.items, err = wirecall.AppendJSON(r.items, kind, value)
	return err
}

// note takes a warning of a scan. Clients that do not expect an event there skip it.
func (r *response) note(e report.Event) { r.notes = append(r.notes, e) }

// addEvent gives a note what clients in other languages need to word and rank it.
func (r *response) addEvent(e report.Event) error {
	if e.Note == "" {
		return r.add(wirecall.KindEvent, e)
	}
	return r.add(wirecall.KindEvent, struct {
		report.Event
		Severity string         `json:"severity"`
		Parts    []wording.Part `json:"parts,omitempty"`
	}{e, e.Kind.Severity(), wording.Parts(e.Note)})
}

// resultBytes is how many bytes of items go into one frame.
const resultBytes = 512 << 10

// send writes all items, even beyond the client's credit.
func (r *response) send() error {
	for data := range slices.Chunk(r.items, resultBytes) {
		if err := r.sendFrame(data); err != nil {
			return err
		}
	}
	r.items = r.items[:0]
	return nil
}

func (r *response) sendFrame(data []byte) error {
	select { // a stalled connection holds only one frame of the server's budget
	case r.conn.records <- struct{}{}:
		defer func() { <-r.conn.records }()
	case <-r.ctx.Done():
		return context.Cause(r.ctx)
	}
	frame, err := acquireBuffer(r.ctx, r.conn.server.frames, protocol.HeaderSize+protocol.ResultFields+len(data))
	if err != nil {
		return err
	}
	defer frame.release()
	r.flow.spend(len(frame.bytes))
	r.conn.out.Send(protocol.Append(frame.bytes[:0], r.request, &protocol.Result{Data: data}))
	return nil
}

// flush sends the items and then waits for credit, so that a slow client holds no buffer.
func (r *response) flush() error {
	if err := r.send(); err != nil {
		return err
	}
	if r.endPage(); r.flow.exhausted() {
		r.giveUpBuffer()
	}
	return r.awaitCredit()
}

// pageBuffers has the buffers of responses that wait. A long scan would otherwise grow a new one for most pages.
var pageBuffers sync.Pool

// giveUpBuffer is called when all items have been sent.
func (r *response) giveUpBuffer() {
	if cap(r.items) >= resultBytes {
		pageBuffers.Put(new(r.items[:0]))
	}
	r.items = nil
}

// finish adds the operation's outcome and returns the last frame.
func (r *response) finish(value any, err error) (protocol.Message, error) {
	switch {
	case err != nil && r.ctx.Err() != nil: // an item may have been sent in part
		return nil, context.Cause(r.ctx)
	case err != nil:
		r.conn.noteFailure(err)
		err = r.add(wirecall.KindFailure, r.failure(err))
	case value != nil:
		err = r.add(wirecall.KindValue, value)
	}
	if err == nil && len(r.items) > flushBytes {
		err = r.send()
	}
	return &protocol.Result{Last: true, Data: r.items}, err
}

func (r *response) failure(err error) *wirecall.Failure {
	f := wirecall.NewFailure(err, r.redact)
	if f != nil && !errors.As(err, new(ownLimitError)) {
		f.Limit = errors.Is(err, query.ErrTooMany) || errors.Is(err, ErrScanTime) || errors.Is(err, ErrExpression)
	}
	return f
}

// redact makes the paths in a message relative to the server's root.
func (r *response) redact(message string) string {
	root := filepath.Clean(r.conn.server.registry.root)
	absolute, _ := filepath.Abs(root) // "" without a working directory
	for _, dir := range []string{cmp.Or(absolute, root), root} {
		if dir += string(filepath.Separator); !strings.Contains(message, dir) {
			continue
		}
		if start, err := regexp.Compile(`(^|[\s"(])` + regexp.QuoteMeta(dir)); err == nil {
			message = start.ReplaceAllString(message, "$1")
		}
	}
	return message
}

// scan sends only at checkpoints, where it holds neither a snapshot nor a scan slot. A short scan needs one frame.
func (r *response) scan(s *store.Stream, steps iter.Seq2[store.Records, error], follows bool) error {
	reported, isFirst := "", true
	var sessions wirecall.Sessions
	defer r.endPage()
	for records, err := range steps {
		if records.Cursor == nil {
			return err
		}
		for _, e := range r.notes {
			if err := r.addEvent(e); err != nil {
				return err
			}
		}
		r.notes = nil
		if err == nil {
			r.items = sessions.Append(r.items, records.Cursor)
			if r.items, err = wirecall.AppendStep(r.items, records); err != nil {
				if !errors.Is(err, stream.ErrCorrupt) && !errors.Is(err, stream.ErrFault) {
					return err
				}
				if err.Error() == reported { // another step in the same segment
					continue
				}
				reported = err.Error()
			}
		}
		if err != nil {
			err = r.add(wirecall.KindProblem, wirecall.Problem{Failure: *r.failure(err), Cursor: records.Cursor})
		} else if records.Len() == 0 {
			remaining := records.Cursor.Remaining()
			large := remaining > uint64(flushBytes/s.Schema().Width())
			// Records never wait for another page, which may have to come from a bucket.
			endsSoon := !follows && (remaining == 0 || (isFirst && !large))
			if !endsSoon || len(r.items) > flushBytes {
				err = r.checkpoint(large)
			}
		}
		if err != nil {
			return err
		}
		isFirst = false
	}
	return nil
}

// checkpoint flushes. Before a large page it waits its turn, which bounds a stalled connection's memory.
func (r *response) checkpoint(large bool) error {
	if err := r.flush(); err != nil || !large {
		r.items = nil // a follower may stay idle
		return err
	}
	if len(r.pages) == pagesMax {
		r.giveUpBuffer()
	}
	select {
	case r.pages <- struct{}{}:
		r.paging = r.pages
		if r.items == nil {
			if buffer, ok := pageBuffers.Get().(*[]byte); ok {
				r.items = *buffer
			}
		}
		return nil
	case <-r.ctx.Done():
		return context.Cause(r.ctx)
	}
}

func (r *response) endPage() {
	if r.paging != nil {
		<-r.paging
		r.paging = nil
	}
}

func (r *response) query(s *store.Stream, request report.Request) error {
	if !request.Follows() {
		defer r.conn.queries.Add(-1)
		if r.conn.queries.Add(1) > queriesMax {
			return fmt.Errorf("%w: %d queries on one connection", wire.ErrOverloaded, queriesMax)
		}
	}
	return s.QueryWith(r.ctx, request, queryWriter{r}, store.QueryOptions{})
}

type queryWriter struct{ *response }

// Begin implements report.Writer.
func (w queryWriter) Begin(columns []report.Column) error {
	return w.add(wirecall.KindColumns, columns)
}

// Write implements report.Writer.
func (w queryWriter) Write(row *report.Row) error {
	if w.items = wirecall.AppendRow(w.items, row); len(w.items) < flushBytes {
		return nil
	}
	return w.flush()
}

// Event implements report.Writer.
func (w queryWriter) Event(e report.Event) error {
	if err := w.addEvent(e); err != nil || e.Resume == nil {
		return err
	}
	return w.flush()
}

// progress returns a function that reports progress periodically, without waiting for credit.
func (r *response) progress() func(done, total int64) {
	var mu sync.Mutex
	var last time.Time
	return func(done, total int64) {
		mu.Lock()
		defer mu.Unlock()
		due := done == total || time.Since(last) >= progressPeriod
		if due && !r.flow.exhausted() && r.add(wirecall.KindProgress, [2]int64{done, total}) == nil {
			last = time.Now()
			_ = r.send() // fails only if the context has ended, which the operation notices
		}
	}
}
