package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/listing"
	"example.com/ledger/internal/records"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// An appender cuts what it is fed into batches and appends them.
type appender struct {
	a  *app
	st sink
	in *records.Prefetcher
	f  *appendFlags

	texts *learner // nil where input is numbers only

	w     listing.Writer // of acknowledgements
	row   listing.Row
	rows  []byte // records of the unfinished batch
	lines []int  // the line of each

	saved time.Duration // how long the texts took to be written last

	first    stream.Seq // the number of the first record; where none came, of the next one
	count    int        // records acknowledged; on a server, other clients append in between
	lastLine int        // of the last record appended
	doubtful [2]int     // first and last line of a failed batch that may have been appended
}

// savedMax is how long a record waits at most for others that learn texts, too.
const savedMax = 10 * time.Second

// A sink is what records are appended to: a stream here, or one on a server.
type sink interface {
	Schema() *schema.Schema
	Cursors() stream.Cursors
	Append(recs []byte) (first, end stream.Seq, err error)
	AppendAt(want stream.Seq, recs []byte) (first, end stream.Seq, err error)
}

func newAppender(a *app, st sink, f *appendFlags, texts *learner) *appender {
	return &appender{
		a: a, st: st, f: f, texts: texts, first: st.Cursors().Appended,
		w: a.listing(&f.listFlags, []listing.Column{{Name: "first_seq", Kind: listing.Exact},
			{Name: "count", Kind: listing.Number}}),
	}
}

// run appends until the input ends, in order or by a signal, or something is wrong.
func (p *appender) run(linger time.Duration) error {
	var old <-chan time.Time // fires when the unfinished batch has waited long enough
	for {
		select {
		case <-old:
			old = nil
			n := len(p.lines)
			if linger == 0 && p.f.given {
				n -= n % p.f.batch
			}
			if err := p.flush(n); err != nil {
				return err
			}
		case c := <-p.in.C:
			p.rows, p.lines = append(p.rows, c.Rows...), append(p.lines, c.Lines...)
			if n := p.due(c, linger); n > 0 {
				old = nil
				if err := p.flush(n); err != nil {
					return err
				}
			}
			p.in.Free(c)
			if c.Err == io.EOF {
				return nil
			}
			if c.Err != nil {
				return c.Err
			}
			if old == nil && len(p.lines) > 0 {
				old = p.patience(linger)
			}
		}
	}
}

// patience returns what fires when records have waited long enough; nil where they wait
// until their batch is full.
func (p *appender) patience(linger time.Duration) <-chan time.Time {
	switch {
	case linger > 0:
		return time.After(linger)
	case len(p.lines) >= p.f.batch || !p.f.given:
		return time.After(p.saved)
	}
	return nil
}

// due returns how many of the records that have come are to be appended now that c has:
// whole batches, and the rest, too, at the end or where the input pauses and nobody asked
// for a size. Where the stream learns texts, records wait until they are half as many as
// those, but no longer than the texts took to be written the last time: all of them are
// written each time, and so the time for texts that are all different grows with their
// number, not its square.
func (p *appender) due(c records.Chunk, linger time.Duration) int {
	n, pauses := len(p.lines), len(c.Lines) < p.f.batch
	switch {
	case c.Err == io.EOF || errors.Is(c.Err, context.Canceled):
		return n
	case c.Err == nil && n < p.texts.learned()/2:
		return 0 // until p.saved has passed
	case c.Err == nil && pauses && linger == 0 && !p.f.given:
		return n
	}
	return n - n%p.f.batch
}

// flush appends the first n records that wait, in batches. Their texts are on disk before.
func (p *appender) flush(n int) error {
	width := p.st.Schema().Width()
	begin := time.Now()
	if err := p.texts.save(p.rows[:n*width]); err != nil {
		return err
	}
	p.saved = min(time.Since(begin), savedMax)
	done := 0
	defer func() {
		p.rows = append(p.rows[:0], p.rows[done*width:]...)
		p.lines = append(p.lines[:0], p.lines[done:]...)
	}()
	for done < n {
		k := min(n-done, p.f.batch)
		if err := p.append(p.rows[done*width:(done+k)*width], p.lines[done:done+k]); err != nil {
			return err
		}
		done += k
	}
	return nil
}

// append appends a batch whose records came from the given lines.
func (p *appender) append(batch []byte, lines []int) (err error) {
	n := len(lines)
	var first stream.Seq
	if p.f.at.set() {
		first, _, err = p.st.AppendAt(stream.Seq(p.f.at.v)+stream.Seq(p.count), batch)
		if errors.Is(err, stream.ErrSeqMismatch) {
			next := p.st.Cursors().Appended
			err = &hintedError{err, fmt.Sprintf("the stream goes on at %d: give the records from there on, with --at %d", next, next)}
		}
	} else {
		first, _, err = p.st.Append(batch)
	}
	if mayBeAppended(err) {
		p.doubtful = [2]int{lines[0], lines[n-1]}
	}
	if err != nil {
		return err
	}
	if p.count == 0 {
		p.first = first
	}
	p.count, p.lastLine = p.count+n, lines[n-1]
	if !p.f.acks {
		return nil
	}
	if err := p.ack(first, n); err != nil {
		return err
	}
	return errors.Join(p.w.Flush(), p.a.out.Flush())
}

func (p *appender) ack(first stream.Seq, n int) error {
	p.row.Reset()
	if _, spread := p.st.(*partitionSink); spread { // each partition has numbers of its own
		p.row.Empty()
	} else {
		p.row.Uint(uint64(first))
	}
	p.row.Int(int64(n))
	return p.w.Write(&p.row)
}

// finish prints what was appended in all. To an error it adds how far it came.
func (p *appender) finish(err error) error {
	count := p.count
	if p.texts != nil && p.texts.composed {
		p.a.note("%s", composedNote)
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
		text = fmt.Sprintf("appended before it: %s, the last from %s %d",
			plural(uint64(count), "record"), p.place(), p.lastLine)
	}
	if errors.As(err, new(*records.LineError)) && !errors.Is(err, dictionary.ErrUnverified) {
		text += ": correct the input and append the rest"
	}
	if r, ok := errors.AsType[*schema.RangeError](err); ok && r.TooFine {
		text += "; for all records of another stream, ledgerctl create NEW --like OLD makes one with its decimals"
	}
	if errors.As(err, new(*records.MissingError)) {
		text = "with --defaults it would be 0; " + text
	}
	switch {
	case errors.Is(err, context.Canceled):
		err = errInterrupted
	case errors.Is(err, errPipe):
		err = errors.New("whoever read the acknowledgements has gone")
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
