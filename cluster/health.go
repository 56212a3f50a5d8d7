package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"example.com/ledger/cluster/internal/state"
)

// A damagedFile is a sealed file that is to come from another node.
type damagedFile struct {
	stream uint32
	first  uint64 // its first record
}

// A finding is why a file is to come from another node.
type finding uint8

const (
	unreadable finding = 1 << iota // by its own checksums
	differs                        // from what a majority has, as this node found
	reported                       // so it does by the log, which says when it doesn't any more
)

// health is which files of a node aren't what they should be.
type health struct {
	mu      sync.Mutex
	damaged map[damagedFile]finding
	marks   map[uint32]uint64   // up to where this node's files are reported, by stream
	wrong   map[uint32][]uint64 // nodes that differ from a majority, by stream
	wake    chan struct{}       // holds one: there is a damaged file

	next damagedFile // that is to be read through
}

func (h *health) init() {
	h.marks, h.damaged, h.wrong = make(map[uint32]uint64), make(map[damagedFile]finding), make(map[uint32][]uint64)
	h.wake = make(chan struct{}, 1)
}

// learn takes in what the log says of a stream's files.
func (h *health) learn(st *state.Stream, node uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.wrong[st.Number] = nil
	for _, v := range st.Wrong {
		h.wrong[st.Number] = append(h.wrong[st.Number], v.Node)
	}
	h.marks[st.Number] = st.Reported(node)
	for f := range h.damaged {
		if f.stream == st.Number {
			h.settleLocked(f, reported)
		}
	}
	for _, first := range st.WrongOf(node) {
		h.damaged[damagedFile{st.Number, first}] |= reported
		signal(h.wake)
	}
}

// settleLocked takes findings back.
func (h *health) settleLocked(f damagedFile, what finding) {
	if h.damaged[f] &^= what; h.damaged[f] == 0 {
		delete(h.damaged, f)
	}
}

func (h *health) forget(st *state.Stream) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.marks, st.Number)
	delete(h.wrong, st.Number)
	for f := range h.damaged {
		if f.stream == st.Number {
			delete(h.damaged, f)
		}
	}
}

// add takes in a file that was found damaged, or different from what a majority has.
func (h *health) add(f damagedFile, what finding) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.damaged[f] |= what
	signal(h.wake)
}

func (h *health) all() []damagedFile {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Collect(maps.Keys(h.damaged))
}

// healed takes back what this node found of a file.
func (h *health) healed(f damagedFile) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.settleLocked(f, unreadable|differs)
}

// absent returns an error for a file that isn't there, unless it was dropped: a stream that was cut has yet to
// get it again, and nobody else reminds the node then.
func (h *health) absent(f damagedFile) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.damaged[f]&reported != 0 {
		return errors.New("this node has yet to get it")
	}
	return nil
}

// diverged returns an error if the node has other records of a stream than a majority.
func (h *health) diverged(number uint32) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for f, what := range h.damaged {
		if f.stream == number && what != unreadable {
			return fmt.Errorf("%w: the file from record %d on", ErrDiverged, f.first)
		}
	}
	return nil
}

// Serves returns nil if the node serves a stream, as far as it knows: ErrDiverged while it has
// other records than a majority. Whoever reads the stream's directory by himself asks before he
// passes records on.
func (n *Node) Serves(name string) error {
	e := n.newest() // what it knew holds while the node takes over files
	if e == nil {
		return nil
	}
	for l := range e.catalog.group(name) {
		if err := e.health.diverged(l.number); err != nil {
			return err
		}
	}
	return nil
}

// wrongOf returns the numbers of the streams of which a node has other records, by the log.
func (h *health) wrongOf(node uint64) (streams []uint32) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for number, nodes := range h.wrong {
		if slices.Contains(nodes, node) {
			streams = append(streams, number)
		}
	}
	return streams
}

// count returns how many files are to be fetched, and the numbers of the streams that diverged.
func (h *health) count() (files int, streams []uint32) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for f, what := range h.damaged {
		if what != unreadable && !slices.Contains(streams, f.stream) {
			streams = append(streams, f.stream)
		}
	}
	return len(h.damaged), streams
}
