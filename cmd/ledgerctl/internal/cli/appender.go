package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/records"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// appendGrace is how long a command that is ending waits for each response of a server.
const appendGrace = 3 * time.Second

// An appender appends batches and reports the outcome.
type appender struct {
	a      *app
	st     sink
	f      *appendFlags
	w      listing.Writer // of acknowledgements
	row    listing.Row
	giveUp atomic.Pointer[time.Timer] // set after a signal

	first    *stream.Seq // the number of the first record
	count    int         // records acknowledged; on a server, other clients append in between
	lastLine int         // of the last record appended
	doubtful [2]int      // first and last line of a failed batch that may have been appended
}

// A sink is the part of store.Stream that an appender uses.
type sink interface {
	Partitions() int
	Describe(ctx context.Context) ([]store.Description, error)
	AppendGuarded(ctx context.Context, rows codeguard.Rows, o stream.AppendOptions) ([]store.Appended, error)
}

func newAppender(a *app, st sink, f *appendFlags) *appender {
	columns := []listing.Column{{Name: "first_seq", Kind: listing.Exact}, {Name: "count", Kind: listing.Number}}
	return &appender{a: a, st: st, f: f, w: a.listing(&f.listFlags, columns)}
}

// next returns the stream's next sequence number, or nil if it cannot be read.
func (p *appender) next(ctx context.Context) *stream.Seq {
	ctx, cancel := context.WithTimeout(ctx, appendGrace)
	defer cancel()
	if all, err := p.st.Describe(ctx); err == nil {
		return &all[0].Stats.NextSeq
	}
	return nil
}

// append appends a batch whose records came from the given lines.
func (p *appender) append(ctx context.Context, batch codeguard.Rows, lines []int) error {
	n := len(lines)
	if timer := p.giveUp.Load(); timer != nil {
		timer.Reset(appendGrace)
	}
	var o stream.AppendOptions
	if p.f.at.set() {
		o.At = new(stream.Seq(p.f.at.v) + stream.Seq(p.count))
	}
	done, err := p.st.AppendGuarded(ctx, batch, o)
	if errors.Is(err, stream.ErrSeqMismatch) {
		if next := p.next(ctx); next != nil {
			err = &hintedError{err,
				fmt.Sprintf("the next sequence number is %d: resume from that record with --at %[1]d", *next)}
		}
	}
	if mayBeAppended(err) {
		p.doubtful = [2]int{lines[0], lines[n-1]}
	}
	if err != nil {
		return err
	}
	if p.count == 0 {
		p.first = &done[0].First
	}
	p.count, p.lastLine = p.count+n, lines[n-1]
	if !p.f.acks {
		return nil
	}
	if err := p.ack(&done[0].First, n); err != nil {
		return err
	}
	return errors.Join(p.w.Flush(), p.a.out.Flush())
}

func (p *appender) ack(first *stream.Seq, n int) error {
	p.row.Reset()
	if first == nil || p.st.Partitions() > 0 { // each partition has numbers of its own
		p.row.Empty()
	} else {
		p.row.Uint(uint64(*first))
	}
	p.row.Int(int64(n))
	return p.w.Write(&p.row)
}

// finish prints what was appended in all. To an error it adds how far it came.
func (p *appender) finish(ctx context.Context, err error) error {
	count := p.count
	if count == 0 {
		p.first = p.next(ctx)
	}
	perr := p.ack(p.first, count)
	if perr == nil {
		perr = errors.Join(p.w.Close(), p.a.out.Flush())
	}
	if err == nil {
		return perr
	}
	if p.doubtful != [2]int{} {
		return p.inDoubt(err)
	}
	text := "nothing was appended"
	if count > 0 {
		text = fmt.Sprintf("appended before the error: %s, the last from %s %d",
			plural(uint64(count), "record"), p.place(), p.lastLine)
	}
	if count > 0 && errors.As(err, new(*records.LineError)) {
		text += ": correct the input and append the rest"
	}
	if r, ok := errors.AsType[*schema.RangeError](err); ok && r.TooFine {
		text += "; to copy another stream, create this one with --like OLD, which keeps its scales"
	}
	if errors.As(err, new(*records.MissingError)) {
		text = "--defaults sets missing fields to 0; " + text
	}
	switch {
	case errors.Is(err, context.Canceled):
		err = errInterrupted
	case errors.Is(err, errPipe):
		err = errors.New("cannot write acknowledgements: standard output was closed")
	}
	if hint := p.a.hint(err); hint != "" && !errors.Is(err, errInterrupted) {
		if count > 0 { // what is in the stream must not be given again
			hint = strings.Replace(hint, "run it again", "append the rest", 1)
		}
		text += "; " + hint
	}
	return &hintedError{err, text}
}

// inDoubt describes a failure that may have left the last batch in the stream.
func (p *appender) inDoubt(err error) error {
	if errors.Is(err, context.Canceled) {
		err = errInterrupted
	}
	return &hintedError{err, fmt.Sprintf("outcome unknown: %ss %d to %d may have been appended, "+
		"after %s acknowledged; check the stream before you retry them",
		p.place(), p.doubtful[0], p.doubtful[1], plural(uint64(p.count), "record"))}
}

// place is what input is counted in.
func (p *appender) place() string {
	if p.f.input.Raw {
		return "record"
	}
	return "line"
}

// mayBeAppended reports whether records of the batch that failed with err can be in the stream.
// A message must then neither say that nothing was appended nor advise sending the batch again.
func mayBeAppended(err error) bool {
	return errors.Is(err, client.ErrFateUnknown) || errors.Is(err, stream.ErrPoisoned) ||
		errors.Is(err, stream.ErrProducerWindow) || errors.Is(err, store.ErrPartial)
}
