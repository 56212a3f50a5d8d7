package abi

import (
	"slices"
	"sync"
	"syscall"

	"example.com/ledger/report"
)

// notesMax warnings wait for one handle.
const notesMax = 1024

// notes has the warnings of one handle. None is dropped: what the program does not take is printed.
type notes struct {
	store *notes // which inherits these; nil for its own
	keep  bool
	kinds bool // notes begin with their severity and kind

	mu      sync.Mutex
	closed  bool
	waiting []string
	printed map[string]bool // so that a program that repeats a read does not fill its log
}

// printNote does not use os.Stderr, which would end the host if the pipe is broken.
var printNote = func(text string) { _, _ = syscall.Write(syscall.Stderr, []byte("ledger: "+text+"\n")) }

func (n *notes) newChild() *notes {
	if n.store != nil {
		n = n.store
	}
	return &notes{store: n, keep: n.keep, kinds: n.kinds}
}

// addEvent takes a note of a scan or query.
func (n *notes) addEvent(s *openStream, e report.Event) {
	text := s.stream.Name() + ": " + e.Note
	if n.kinds && e.Kind != "" {
		text = "[" + e.Kind.Severity() + " " + string(e.Kind) + "] " + text
	}
	n.add(text)
}

func (n *notes) add(text string) {
	text = withOptions(text)
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case slices.Contains(n.waiting, text):
	case n.keep && !n.closed && len(n.waiting) < notesMax:
		n.waiting = append(n.waiting, text)
	case n.store != nil:
		n.store.add(text)
	case !n.printed[text]:
		if n.printed == nil || len(n.printed) == notesMax {
			n.printed = map[string]bool{}
		}
		n.printed[text] = true
		printNote(text)
	}
}

func (n *notes) close() {
	n.mu.Lock()
	left := n.waiting
	n.waiting, n.closed = nil, true
	n.mu.Unlock()
	for _, text := range left {
		n.add(text)
	}
}

// Note implements ledger_note.
func Note(h Handle, buffer []byte) (int, error) {
	o, err := lookup[object](h)
	if err != nil {
		return 0, err
	}
	n := o.base().notes
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.waiting) == 0 {
		return PutText(buffer, "")
	}
	length, err := PutText(buffer, n.waiting[0])
	if err == nil {
		n.waiting = n.waiting[1:]
	}
	return length, err
}
