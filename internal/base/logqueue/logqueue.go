// Package logqueue keeps a server running while nobody reads its log.
package logqueue

import (
	"bytes"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

// queueBytes bounds the lines that wait. It holds several thousand.
const queueBytes = 1 << 20

var dropped atomic.Uint64

// Dropped returns how many lines all Writers of the process have lost.
func Dropped() uint64 { return dropped.Load() }

// A Writer passes lines on in the background, in order. It drops those that find its queue full.
type Writer struct {
	out io.Writer

	mu         sync.Mutex
	lines      [][]byte
	size       int           // of the lines, and of the one that is being written
	drained    chan struct{} // closed when the goroutine that writes ends; nil while there is none
	unreported uint64
	report     func(lines uint64)
}

// New returns a Writer to out. It has a goroutine only while lines wait.
func New(out io.Writer) *Writer { return &Writer{out: out} }

// OnDropped makes w call report when it has caught up after it dropped lines. report may write to w.
func (w *Writer) OnDropped(report func(lines uint64)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.report = report
}

// Write takes one line. It never waits for the reader, and never fails.
func (w *Writer) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.size > 0 && w.size+len(line) > queueBytes {
		w.unreported++
		dropped.Add(1)
		return len(line), nil
	}
	w.lines = append(w.lines, bytes.Clone(line))
	w.size += len(line)
	if w.drained == nil {
		w.drained = make(chan struct{})
		go w.drain()
	}
	return len(line), nil
}

func (w *Writer) drain() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.lines) > 0 {
		line := w.lines[0]
		w.lines[0], w.lines = nil, w.lines[1:]
		w.mu.Unlock()
		// One write for each line, so that processes that share a pipe do not tear each other's lines.
		if _, err := w.out.Write(line); err != nil {
			dropped.Add(1)
		}
		w.mu.Lock()
		w.size -= len(line)
		if len(w.lines) == 0 {
			w.reportLocked()
		}
	}
	close(w.drained)
	w.drained = nil
}

// reportLocked releases mu meanwhile.
func (w *Writer) reportLocked() {
	lines, report := w.unreported, w.report
	if lines == 0 || report == nil {
		return
	}
	w.unreported = 0
	w.mu.Unlock()
	defer w.mu.Lock()
	report(lines)
}

// Flush waits until the queue is empty, but no longer than patience.
func (w *Writer) Flush(patience time.Duration) {
	w.mu.Lock()
	drained := w.drained
	w.mu.Unlock()
	if drained == nil {
		return
	}
	select {
	case <-drained:
	case <-time.After(patience):
	}
}
