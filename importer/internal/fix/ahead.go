package fix

import (
	"errors"
	"io/fs"
	"sync"
)

const (
	batchMessages = 256 // few enough that a batch stays in a processor's cache
	batchBytes    = 256 << 10
	batchCount    = 8
)

// An Ahead runs a Scanner in a goroutine of its own, and has its methods. Scanning is a third of the work of an import,
// and unlike the rest it depends on neither the dictionary nor the History.
//
// It hands over messages in batches, so it suits a file, but not a pipe whose next message may come much later.
type Ahead struct {
	full, free chan *batch
	stop       chan struct{}
	stopOnce   sync.Once
	running    sync.WaitGroup

	batch   *batch
	next    int // in batch.results
	current *result
}

// A batch has the results of consecutive calls of Scanner.Next, with copies of all that they refer to.
type batch struct {
	results []result
	text    []byte
	fields  []field
}

type result struct {
	message Message
	err     error
	line    int
	text    []byte
}

// final reports whether the scanner has nothing after this result.
func (r *result) final() bool {
	if r.err == nil {
		return false
	}
	_, oneMessage := errors.AsType[*Error](r.err)
	return !oneMessage
}

// ScanAhead begins to run s. Unless withColumns, the messages have only the tags that this package reads, which spares
// a copy, and a Column finds nothing in them.
func ScanAhead(s *Scanner, withColumns bool) *Ahead {
	a := &Ahead{full: make(chan *batch, batchCount), free: make(chan *batch, batchCount), stop: make(chan struct{})}
	for range batchCount {
		a.free <- &batch{}
	}
	a.running.Go(func() {
		for more := true; more; {
			select {
			case <-a.stop:
				return
			case b := <-a.free:
				more = b.fill(s, withColumns)
				a.full <- b // there is room for all batches
			}
		}
	})
	return a
}

// fill replaces the batch's results with the next ones, and reports whether more follow.
func (b *batch) fill(s *Scanner, withColumns bool) (more bool) {
	if b.results == nil {
		b.results = make([]result, 0, batchMessages)
	}
	b.results, b.text, b.fields = b.results[:0], b.text[:0], b.fields[:0]
	for len(b.results) < batchMessages && len(b.text) < batchBytes {
		b.results = b.results[:len(b.results)+1]
		r := &b.results[len(b.results)-1]
		m, err := s.Next()
		r.err, r.line, r.text = err, s.Line(), nil
		if r.final() {
			return false
		}
		r.text = b.keep(s.Text())
		if err != nil {
			continue
		}
		r.message = *m
		r.message.raw, r.message.fields = r.text, nil
		if !s.verbatim() {
			r.message.raw = b.keep(m.raw)
		}
		if withColumns || m.hasGroups() {
			b.fields = append(b.fields, m.fields...)
			r.message.fields = b.fields[len(b.fields)-len(m.fields):]
		}
	}
	return true
}

// keep returns a copy of text. Earlier copies stay valid if b.text moves.
func (b *batch) keep(text []byte) []byte {
	b.text = append(b.text, text...)
	return b.text[len(b.text)-len(text):]
}

// Next is Scanner.Next.
func (a *Ahead) Next() (*Message, error) {
	if a.current != nil && a.current.final() {
		return nil, a.current.err
	}
	if a.batch != nil && a.next == len(a.batch.results) {
		a.free <- a.batch
		a.batch, a.current = nil, nil
	}
	if a.batch == nil {
		select {
		case a.batch = <-a.full:
			a.next = 0
		case <-a.stop:
			return nil, fs.ErrClosed
		}
	}
	a.current = &a.batch.results[a.next]
	a.next++
	if a.current.err != nil {
		return nil, a.current.err
	}
	return &a.current.message, nil
}

// Line is Scanner.Line. It is valid after Next.
func (a *Ahead) Line() int { return a.current.line }

// Text is Scanner.Text. It is valid after Next.
func (a *Ahead) Text() []byte { return a.current.text }

// Ready is always true, because a file does not keep its reader waiting.
func (a *Ahead) Ready() bool { return true }

// Close ends the goroutine, after the batch that it is reading. More calls do nothing.
func (a *Ahead) Close() error {
	a.stopOnce.Do(func() { close(a.stop) })
	a.running.Wait()
	return nil
}
