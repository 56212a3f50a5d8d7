package host

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// Owners records a standalone stream's producer instances in owners.json, so that a takeover is
// final across restarts. A cluster keeps the same table in its replicated state. The file is read
// on first use, once for each time that the stream is opened.
type Owners struct {
	Name string // of the stream
	Log  *slog.Logger

	fsys disk.FS // of the writer
	dir  string
	id   string // of the stream

	saving sync.Mutex // taken before mu
	saved  uint64     // the value of changes that the file reflects; guarded by saving

	mu      sync.Mutex
	table   *producer.Owners // nil until it is loaded
	changes uint64
	tokens  uint64
}

type ownersFile struct {
	Version int                  `json:"version"`
	Stream  string               `json:"stream"`
	Owners  producer.SavedOwners `json:"owners"`
}

func (o *Owners) load(w *stream.Stream) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.table != nil {
		return nil
	}
	info := w.Info()
	o.fsys, o.dir, o.id = streams.FS(w), info.Dir, metafile.FormatID(info.ID)
	table, err := o.read()
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case errors.Is(err, stream.ErrCorrupt), errors.Is(err, metafile.ErrForeign):
		o.Log.Error("earlier producer takeovers are forgotten", "stream", o.Name, "err", err)
		_, _ = streamdir.SetAside(o.fsys, o.dir, metafile.OwnersFile) // otherwise the next save replaces it
	case err != nil:
		return err // the next caller tries again
	}
	o.table = cmp.Or(table, new(producer.Owners))
	for _, id := range o.table.ReleaseAll(func(producer.Session) bool { return true }) {
		w.HoldProducer(stream.ProducerID(id))() // it was connected, so it is forgotten last
	}
	return nil
}

func (o *Owners) read() (*producer.Owners, error) {
	path := filepath.Join(o.dir, metafile.OwnersFile)
	b, err := streamdir.Read(o.fsys, path, metafile.SidecarMax)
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

func (o *Owners) write(table producer.SavedOwners) error {
	b, err := metafile.EncodeSidecar(ownersFile{Version: 1, Stream: o.id, Owners: table})
	if err == nil {
		err = streamdir.Replace(o.fsys, o.dir, metafile.OwnersFile, disk.Content(b))
	}
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(o.dir, metafile.OwnersFile), err)
	}
	return nil
}

// newSession returns a session for an instance, or wire.ErrFenced.
func (o *Owners) newSession(id producer.ID, instance producer.Instance) (producer.Session, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.table.Fenced(id, instance) {
		return producer.Session{}, producer.ErrFenced
	}
	o.tokens++
	return producer.Session{Instance: instance, Token: o.tokens}, nil
}

// takeOver fences the producer's other instances. Nothing changes unless that is on disk.
func (o *Owners) takeOver(id producer.ID, s producer.Session, others ...producer.Instance) error {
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
func (o *Owners) claim(id producer.ID, s producer.Session) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.changes++
	return o.table.Claim(id, s, false)
}

// claimDurably is claim and save. A full disk must not keep a reader out, so a failure to save is only logged.
func (o *Owners) claimDurably(id producer.ID, s producer.Session) error {
	if err := o.claim(id, s); err != nil {
		return err
	}
	if err := o.save(); err != nil {
		o.Log.Warn("after a restart, a takeover would not fence this instance", "stream", o.Name, "err", err)
	}
	return nil
}

// save writes the claims so far. Concurrent callers share a write.
func (o *Owners) save() error {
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

func (o *Owners) release(id producer.ID, s producer.Session) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.table.Release(id, 0, s.Token)
}
