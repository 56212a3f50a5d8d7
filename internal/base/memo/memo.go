// Package memo remembers byte strings that only save time. Any of them may be forgotten at any moment.
//
// A process keeps them in memory. A program that runs one command and ends may add a directory.
package memo

import (
	"container/list"
	"sync"
)

// A Key is a hash of all that a string depends on.
type Key [32]byte

const (
	memoryBytesMax = 64 << 20
	// entryBytes is charged for each string besides its length.
	entryBytes = 256
)

// A Memo is safe for concurrent use. Its zero value is ready, and has no directory.
type Memo struct {
	mu      sync.Mutex
	entries map[Key]*list.Element
	recent  list.List // of entry; the one that was used last comes first
	bytes   int
	dir     directory
}

type entry struct {
	key   Key
	value []byte
}

// Process is the memo that all queries of the process share.
var Process Memo

// UseDirectory makes m keep its strings in a directory too, which it creates when it first needs it. "" ends that.
func (m *Memo) UseDirectory(path string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dir = directory{path: path, bytesMax: directoryBytesMax}
}

// Load returns the string of a key, or nil. The caller must not change it.
func (m *Memo) Load(key Key) []byte {
	m.mu.Lock()
	dir, element := m.dir, m.entries[key]
	if element == nil {
		m.mu.Unlock()
		return dir.load(key)
	}
	defer m.mu.Unlock()
	m.recent.MoveToFront(element)
	return element.Value.(entry).value
}

// Save replaces the string of a key, and forgets those that were used least recently if there are too many.
func (m *Memo) Save(key Key, value []byte) {
	if len(value) > memoryBytesMax/4 {
		return
	}
	m.remember(key, value).save(key, value)
}

func (m *Memo) remember(key Key, value []byte) directory {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.entries == nil {
		m.entries = map[Key]*list.Element{}
	}
	if old := m.entries[key]; old != nil {
		m.forget(old)
	}
	m.entries[key] = m.recent.PushFront(entry{key, value})
	m.bytes += cap(value) + entryBytes
	for m.bytes > memoryBytesMax {
		m.forget(m.recent.Back())
	}
	return m.dir
}

func (m *Memo) forget(element *list.Element) {
	old := m.recent.Remove(element).(entry)
	delete(m.entries, old.key)
	m.bytes -= cap(old.value) + entryBytes
}
