package server

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// owners records a standalone stream's producer instances in owners.json, so that a takeover is
// final across restarts. A cluster keeps the same table in its replicated state.
type owners struct {
	dir string
	id  string // of the stream

	saving sync.Mutex // taken before mu
	saved  uint64     // the value of changes that the file reflects; guarded by saving

	mu      sync.Mutex
	table   *producer.Owners
	changes uint64
	tokens  uint64
}

type ownersFile struct {
	Version int                  `json:"version"`
	Stream  string               `json:"stream"`
	Owners  producer.SavedOwners `json:"owners"`
}

// ownersOf returns the owners of an open stream. They are loaded once for each time it is opened.
func (p *producers) ownersOf(h *Handle, w *stream.Stream) (*owners, error) {
	load, loaded := p.owners.Load(h.entry)
	if !loaded {
		load, loaded = p.owners.LoadOrStore(h.entry, sync.OnceValues(func() (*owners, error) {
			return loadOwners(h, w)
		}))
	}
	if e := h.entry; !loaded {
		go func() {
			<-e.gone
			p.owners.Delete(e)
		}()
	}
	o, err := load.(func() (*owners, error))()
	if err != nil {
		p.owners.Delete(h.entry) // the next caller tries again
	}
	return o, err
}

func loadOwners(h *Handle, w *stream.Stream) (*owners, error) {
	info := w.Info()
	o := &owners{dir: info.Dir, id: metafile.FormatID(info.ID), table: new(producer.Owners)}
	table, err := o.read()
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case errors.Is(err, stream.ErrCorrupt), errors.Is(err, metafile.ErrForeign):
		h.registry.log.Error("earlier producer takeovers are forgotten", "stream", h.Name(), "err", err)
		_, _ = streamdir.SetAside(disk.OS(), o.dir, metafile.OwnersFile) // otherwise the next save replaces it
	case err != nil:
		return nil, err
	default:
		o.table = table
	}
	for _, id := range o.table.ReleaseAll(func(producer.Session) bool { return true }) {
		w.HoldProducer(stream.ProducerID(id))() // it was connected, so it is forgotten last
	}
	return o, nil
}

func (o *owners) read() (*producer.Owners, error) {
	path := filepath.Join(o.dir, metafile.OwnersFile)
	b, err := streamdir.Read(disk.OS(), path, metafile.SidecarMax)
	if err != nil {
		return nil, err
	}
	var file ownersFile
	if err := metafile.DecodeSidecar(path, b, &file); err != nil {
		return nil, err
	}
	if file.Stream != o.id {
		return nil, fmt.Errorf("%s: %w", path, metafile.ErrForeign)
	}
	table, err := file.Owners.Load()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", path, stream.ErrCorrupt, err)
	}
	return table, nil
}

func (o *owners) write(table producer.SavedOwners) error {
	b, err := metafile.EncodeSidecar(ownersFile{Version: 1, Stream: o.id, Owners: table})
	if err == nil {
		err = streamdir.Replace(disk.OS(), o.dir, metafile.OwnersFile, disk.Content(b))
	}
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(o.dir, metafile.OwnersFile), err)
	}
	return nil
}

// newSession returns a session for an instance, or wire.ErrFenced.
func (o *owners) newSession(id producer.ID, instance producer.Instance) (producer.Session, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.table.Fenced(id, instance) {
		return producer.Session{}, producer.ErrFenced
	}
	o.tokens++
	return producer.Session{Instance: instance, Token: o.tokens}, nil
}

// takeOver fences the producer's other instances. Nothing changes unless that is on disk.
func (o *owners) takeOver(id producer.ID, s producer.Session, others ...producer.Instance) error {
	o.saving.Lock()
	defer o.saving.Unlock()
	o.mu.Lock()
	next := o.table.Clone()
	o.mu.Unlock()
	err := next.Claim(id, s, true, others...)
	if err == nil {
		err = o.write(next.Save())
	}
	if err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Claim(id, s, true, others...)
}

// claim records an instance in memory, so that a later takeover fences it.
func (o *owners) claim(id producer.ID, s producer.Session) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.changes++
	return o.table.Claim(id, s, false)
}

// save writes the claims so far. Concurrent callers share a write.
func (o *owners) save() error {
	o.mu.Lock()
	wanted := o.changes
	o.mu.Unlock()
	o.saving.Lock()
	defer o.saving.Unlock()
	if o.saved >= wanted {
		return nil
	}
	o.mu.Lock()
	table, changes := o.table.Save(), o.changes
	o.mu.Unlock()
	err := o.write(table)
	if err == nil {
		o.saved = changes
	}
	return err
}

func (o *owners) release(id producer.ID, s producer.Session) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.table.Release(id, 0, s.Token)
}
