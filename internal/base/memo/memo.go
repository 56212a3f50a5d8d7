// Package memo remembers byte strings that only save time. Any of them may be forgotten at any moment.
//
// A string may be in three places. Each process keeps its own in memory. The writer of a stream stores those of its
// upkeep in a folder of the stream, where every reader finds them. A program that runs one command and ends may add a
// directory of its user.
package memo

import (
	"container/list"
	"sync"
)

// A Key is a hash of all that a string depends on.
type Key [32]byte

// A Name identifies a string.
type Name struct {
	Key Key
	// Home is the directory of the stream that the string describes.
	Home string
	// IsPrivate means that the string has the stream's data, so no file outside Home may have it.
	IsPrivate bool
}

const (
	memoryBytesMax = 128 << 20
	// entryBytes is charged for each string besides its length.
	entryBytes = 256
)

// A Memo is safe for concurrent use. Its zero value is ready, and has no directory.
type Memo struct {
	mu        sync.Mutex
	entries   map[Key]*list.Element
	recent    list.List // of entry; the one that was used last comes first
	bytes     int
	dir       directory
	isLasting bool
}

type entry struct {
	name     Name
	progress uint64 // the greater, the newer
	value    []byte // nil if the string was only wanted
}

// Process is the memo that all queries of the process share.
var Process Memo

// UseDirectory makes m keep its strings in a directory too, which it creates when it first needs it.
func (m *Memo) UseDirectory(path string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dir, m.isLasting = directory{path: path, bytesMax: directoryBytesMax}, false
}

// ExpectRepeats tells m that its process lives long, and gets the same questions again. So it needs no directory.
func (m *Memo) ExpectRepeats() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dir, m.isLasting = directory{}, true
}

// recall returns what is in memory, and the directory in which the string may be too.
func (m *Memo) recall(name Name) (e entry, isKnown bool, dir directory) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if element := m.entries[name.Key]; element != nil {
		m.recent.MoveToFront(element)
		e, isKnown = element.Value.(entry), true
	}
	if !name.IsPrivate {
		dir = m.dir
	}
	return e, isKnown, dir
}

// remember replaces the string of a key, and forgets those that were used least recently if there are too many.
func (m *Memo) remember(e entry) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(e.value) > memoryBytesMax/2 {
		return
	}
	if m.entries == nil {
		m.entries = map[Key]*list.Element{}
	}
	if old := m.entries[e.name.Key]; old != nil {
		m.forget(old)
	}
	m.entries[e.name.Key] = m.recent.PushFront(e)
	m.bytes += cap(e.value) + entryBytes
	for m.bytes > memoryBytesMax {
		m.forget(m.recent.Back())
	}
}

func (m *Memo) forget(element *list.Element) {
	old := m.recent.Remove(element).(entry)
	delete(m.entries, old.name.Key)
	m.bytes -= cap(old.value) + entryBytes
}

// expects reports whether a string is likely to be wanted again, as it is once it was wanted before.
func (m *Memo) expects(name Name) bool {
	_, isKnown, _ := m.recall(name)
	if !isKnown {
		m.remember(entry{name: name})
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return isKnown || m.isLasting
}
