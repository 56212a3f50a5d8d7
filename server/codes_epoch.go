package server

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/host"
	"example.com/ledger/wire"
)

// Clients keep dictionary codes for as long as their connection lasts. A stream can also be restored under a running
// server, by moving its directory or while it is closed for being idle. The server then ends the connections that
// have its codes, as it would for a shutdown, so that clients need only one rule.

// A codesEpoch counts how often a stream or set was opened for writing with other files than it was closed with.
type codesEpoch struct {
	number atomic.Uint64
	left   sync.Map // the codeFiles of each partition when it was closed, by name
}

type codeFiles struct {
	id                    [16]byte
	directory, dictionary os.FileInfo // nil if there is none
}

func (r *Registry) codeFilesOf(e *entry) codeFiles {
	file, _ := os.Stat(filepath.Join(r.dir(e.name), dictionary.File)) // its readers report the error
	return codeFiles{e.id, e.directory, file}
}

func (f codeFiles) same(other codeFiles) bool {
	neither := f.dictionary == nil && other.dictionary == nil
	return os.SameFile(f.directory, other.directory) && (neither || host.Unchanged(f.dictionary, other.dictionary))
}

// noteClosing is called while the entry still has the writer's lock.
func (r *Registry) noteClosing(e *entry) {
	if r.owns {
		r.family(e.name).epoch.left.Store(e.name, r.codeFilesOf(e))
	}
}

// noteOpened is called before the entry has a user. Clients notice a stream with another ID by themselves.
func (r *Registry) noteOpened(e *entry) {
	if !r.owns {
		return
	}
	dictstore.InferStrings(r.dir(e.name))
	epoch := &r.family(e.name).epoch
	value, _ := epoch.left.LoadAndDelete(e.name)
	if left, ok := value.(codeFiles); ok && left.id == e.id && !left.same(r.codeFilesOf(e)) {
		epoch.number.Add(1)
	}
}

// CodesEpoch implements host.Holder.
func (s *served) CodesEpoch() (epoch uint64, locked bool) {
	return s.r.family(s.name).epoch.number.Load(), false
}

// CheckCodes implements host.Holder.
func (s *served) CheckCodes(g *codeguard.Guard) error {
	if epoch, _ := s.CodesEpoch(); !g.Holds(epoch) {
		return fmt.Errorf("%w: %s", codeguard.ErrChanged, s.name)
	}
	return nil
}

// shareCodes notes that the client is about to get codes of an open stream.
func (c *conn) shareCodes(name string) {
	epoch := &c.server.registry.family(name).epoch
	c.epochs.LoadOrStore(epoch, epoch.number.Load())
}

// checkCodes ends the connection if the client has codes of an open stream from an earlier epoch.
func (c *conn) checkCodes(name string) error {
	epoch := &c.server.registry.family(name).epoch
	if shared, ok := c.epochs.Load(epoch); !ok || shared == epoch.number.Load() {
		return nil
	}
	if !c.isDraining() {
		c.drain()
	}
	return fmt.Errorf("%w: the files of %s were replaced, so its dictionary codes may have changed: connect again",
		wire.ErrShutdown, name)
}
