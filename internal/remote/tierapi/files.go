package tierapi

import (
	"fmt"
	"sync"

	"example.com/ledger/internal/format/metafile"
)

// A FileMark remembers which state of a stream's small files a restore would get, so that a change without new
// records is noticed without a request. A stamp is any text that differs when that state does, and is not empty.
type FileMark struct {
	mu      sync.Mutex
	stored  string // "" if it is unknown
	running int
	pending string // the stamp of the last call of Begin
	mixed   bool   // uploads of different states overlap, and either one may win
}

// Begin is called before a manifest or a piece of the tail is made, with a stamp that is no newer than its
// files. Call end with whether the bucket now has those files.
func (m *FileMark) Begin(stamp string) (end func(stored bool)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.mixed = m.running > 0 && (m.mixed || stamp != m.pending)
	m.running++
	m.pending = stamp
	return func(stored bool) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.running--
		switch {
		case m.mixed:
			m.stored = ""
		case stored:
			m.stored = stamp
		}
	}
}

// Due reports whether the bucket may lack the state with that stamp, and nothing is on its way there.
func (m *FileMark) Due(stamp string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.running == 0 && stamp != m.stored
}

// ConsumerStamp is a consumer's part of a stamp. It omits the time of the last commit: a consumer that keeps
// committing one position must not cost a manifest each time.
func ConsumerStamp(c metafile.Consumer) string {
	return fmt.Sprintln(c.Name, c.Position, c.Hold, c.Moves, c.Lineage, c.RewoundFrom, c.Horizon)
}
