// Package replica keeps a node's streams in step with the log. What an entry says is done
// once: after a restart entries come again, and what a stream has of them already is compared.
package replica

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var (
	// ErrDiverged: a stream has other records than the log. It can't be gone on with.
	ErrDiverged = errors.New("replica: the stream has other records than the log")
	// ErrBehind: a stream ends before the checkpoint that the log goes on from, or is damaged.
	// Other nodes have what is missing.
	ErrBehind = errors.New("replica: the stream lacks records that the log doesn't have any more")
	// ErrOther: the stream was removed at the other node, which has another one of its name.
	ErrOther = errors.New("replica: the other node has another stream of that name")
)

// A BadError is a stream whose records are damaged, or not those of the log: see Cut. It is
// ErrDiverged or stream.ErrCorrupt.
type BadError struct {
	Name string
	From uint64 // number of the first record that is wrong, or of one shortly before it
	Err  error
}

// Error has the stream's name.
func (e *BadError) Error() string {
	return fmt.Sprintf("%s: from record %d on: %v", e.Name, e.From, e.Err)
}

// Unwrap returns Err.
func (e *BadError) Unwrap() error { return e.Err }

// A Store is the streams of a root directory. One goroutine changes it; Stream and Close may be
// called at any time.
type Store struct {
	fsys disk.FS
	root string
	o    stream.OpenOptions

	mu      sync.RWMutex
	streams map[uint32]handles

	scratch, converted []byte
}

// New returns a Store without streams. Of o, Logger, OnEvent, OnSync and Carrier are used.
func New(fsys disk.FS, root string, o stream.OpenOptions) *Store {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return &Store{fsys: fsys, root: root, streams: make(map[uint32]handles),
		o: stream.OpenOptions{Logger: o.Logger, OnEvent: o.OnEvent, OnSync: o.OnSync, Carrier: o.Carrier}}
}

// Dir returns the directory of a stream.
func (s *Store) Dir(name string) string { return partition.Path(s.root, name) }

// Stream returns an open stream in the newest version of its schema, or nil.
func (s *Store) Stream(number uint32) *stream.Stream { return s.handles(number).reader }

func (s *Store) handles(number uint32) handles {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.streams[number]
}

func (s *Store) put(number uint32, st *stream.Stream) error {
	h, err := handlesOf(st)
	if err != nil {
		return errors.Join(err, st.Close())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.streams[number] = h
	return nil
}

// Open opens a stream that a checkpoint has. The error is ErrBehind, besides those of the disk,
// if it doesn't have what the checkpoint counts on.
func (s *Store) Open(want *state.Stream) error {
	if err := s.claim(want); err != nil {
		return err
	}
	if id, err := s.idOf(want.Name); err == nil && id != want.ID {
		if err := s.makeWay(want.Name); err != nil {
			return err
		}
	}
	st, err := s.openTrimmed(want.Name)
	switch {
	case errors.Is(err, stream.ErrCorrupt), errors.Is(err, stream.ErrNotFound):
		return fmt.Errorf("%w: %s: %w", ErrBehind, want.Name, err)
	case err != nil:
		return err
	}
	if st.Info().ID != want.StreamID() {
		_ = st.Close()
		return fmt.Errorf("%w: %s is another stream", ErrDiverged, s.Dir(want.Name))
	}
	if end := uint64(st.Cursors().Appended); end < want.Next {
		_ = st.Close()
		return fmt.Errorf("%w: %s ends at %d, and the checkpoint has it up to %d", ErrBehind, want.Name, end, want.Next)
	}
	if st.Replica().BaseID().Before(want.Passes.Base) {
		_ = st.Close()
		return fmt.Errorf("%w: %s lacks the base file at %d", ErrBehind, want.Name, want.Passes.Base.Horizon)
	}
	if err := s.put(want.Number, st); err != nil {
		return err
	}
	st.Replica().ShowSessions(want.Terms, want.Next)
	if err := s.Sidecars(want); err != nil {
		return err
	}
	if err := s.DeclareKeys(want); err != nil {
		return err
	}
	for _, d := range want.Dropped { // a node that took the checkpoint over may have them yet
		if err := s.Drop(want.Number, d, time.Unix(0, d.At)); err != nil {
			return err
		}
	}
	if err := s.Alter(want); err != nil { // the process may have ended between the checkpoint and this
		return err
	}
	if want.Sealed == want.Next && uint64(st.Cursors().Appended) == want.Next {
		return st.Seal() // a node that took the checkpoint over never saw the entry that asked for it
	}
	return nil
}

// Alter gives a stream the settings that the log has, at the end of a segment.
func (s *Store) Alter(want *state.Stream) error {
	st := s.Stream(want.Number)
	if st == nil {
		return nil
	}
	if err := addVersions(st, want.Versions()); err != nil {
		return err
	}
	// The files may have newer meanings than the state, from before a restart.
	if own := st.Info().Meanings; own.Newest(want.Meanings) != own {
		if _, err := st.Alter(stream.Change{Meanings: want.Meanings}); err != nil {
			return err
		}
	}
	if err := s.put(want.Number, st); err != nil {
		return err
	}
	return alter(st, want.Capacity, want.Next)
}

// alter gives a stream the capacity that the log has at a record. One that is in a segment beyond
// it keeps its own: it came from another node for a checkpoint that this one doesn't have, and the
// log will come to it.
func alter(st *stream.Stream, capacity int, at uint64) error {
	if st.Info().Capacity == capacity || uint64(st.Cursors().Appended) > at && !st.Replica().BetweenSegments() {
		return nil
	}
	_, err := st.Alter(stream.Change{Capacity: &capacity})
	return err
}

// ShowSettings records the replicated policy, tier and evidence in stream.json for readers of the directory. A
// replica never applies the policy itself. A failure is only logged: on a full disk, the drops that follow
// must still be applied.
func (s *Store) ShowSettings(want *state.Stream) {
	st := s.Stream(want.Number)
	if st == nil {
		return
	}
	now := st.Info()
	c := stream.Change{Retention: &want.Retention, Tier: &want.Tier.Settings,
		Evidence: len(want.Evidence.Logs) > 0 && !now.Evidence}
	if reflect.DeepEqual(now.Retention, want.Retention) && now.Tier == want.Tier.Settings && !c.Evidence {
		return
	}
	if _, err := st.Alter(c); err != nil {
		s.o.Logger.Warn("stream.json shows outdated settings", "stream", want.Name, "err", err)
	}
}

// Sidecars writes the files next to a stream that the log has, unless they are there.
func (s *Store) Sidecars(want *state.Stream) error {
	files, err := want.Files()
	if err != nil {
		return err
	}
	for _, x := range files {
		if err := s.writeSidecar(want, x); err != nil {
			return err
		}
	}
	return s.listStrings(want)
}

func (s *Store) writeSidecar(of *state.Stream, x state.Sidecar) error {
	path := filepath.Join(s.Dir(of.Name), x.Name)
	b, err := streamdir.Read(s.fsys, path, metafile.SidecarMax)
	if err == nil && bytes.Equal(b, x.Content) {
		return nil
	}
	if x.Name == metafile.DictionaryFile {
		if x.Content, err = metafile.IndexDictionary(path, x.Content); err != nil {
			return err
		}
	}
	return disk.Replace(s.fsys, path, disk.Content(x.Content))
}

// Create makes a stream, or opens the one that an earlier try made.
func (s *Store) Create(want *state.Stream) error {
	if s.Stream(want.Number) != nil {
		return nil
	}
	if err := s.claim(want); err != nil {
		return err
	}
	layout, err := segment.ParseLayout(want.Layout)
	if err != nil {
		return err
	}
	st, err := stream.CreateReplica(s.fsys, s.Dir(want.Name), want.StreamID(), want.CreatedAt, stream.Options{
		Schema: want.Schema, History: want.Schemas, Capacity: want.Capacity, Layout: layout, Compaction: want.Compaction,
		FirstSeq: stream.Seq(want.First), Logger: s.o.Logger, OnEvent: s.o.OnEvent, OnSync: s.o.OnSync,
		Meanings: want.Meanings})
	if errors.Is(err, stream.ErrExists) {
		if err = s.Open(want.Empty()); !errors.Is(err, ErrBehind) {
			return err
		}
		held, err := s.Holds(want)
		if err != nil {
			return err
		}
		if !held {
			if err := s.makeWay(want.Name); err != nil {
				return err
			}
			return s.Create(want)
		}
		// The stream is damaged, and the log has all of it.
		if err := stream.RemoveReplica(s.fsys, s.Dir(want.Name)); err != nil {
			return err
		}
		return s.Create(want)
	}
	if err != nil {
		return err
	}
	return s.put(want.Number, st)
}

// Append appends the records whose first number is first, as far as the stream doesn't have
// them. They are in the newest stored schema, and are not changed. Errors: a *BadError, and those of stream.Append.
func (s *Store) Append(number uint32, first uint64, recs []byte) error {
	s.scratch = append(s.scratch[:0], recs...)
	return s.appendIn(number, nil, first, s.scratch)
}

// appendIn is Append for records in the schema stored, unless that is nil. They may be changed.
func (s *Store) appendIn(number uint32, stored *schema.Schema, first uint64, b []byte) error {
	st := s.handles(number).writer
	if st == nil {
		return fmt.Errorf("%w: stream %d isn't open", ErrDiverged, number)
	}
	stored = cmp.Or(stored, st.Schema())
	end, width := uint64(st.Cursors().Appended), stored.Width()
	if end > first {
		have := min(end-first, uint64(len(b)/width))
		err := compare(st, stored, first, b[:int(have)*width])
		if errors.Is(err, ErrDiverged) || errors.Is(err, stream.ErrCorrupt) {
			return &BadError{Name: s.NameOf(st.Info().Dir), From: first, Err: err}
		} else if err != nil {
			return err
		}
		if b = b[int(have)*width:]; len(b) == 0 {
			return nil
		}
		first += have
	}
	if !stored.Equal(st.Schema()) {
		return fmt.Errorf("%w: %s would store record %d in another schema version", ErrDiverged, st.Info().Dir, first)
	}
	_, _, err := st.AppendAt(stream.Seq(first), b)
	if errors.Is(err, stream.ErrSeqMismatch) {
		return fmt.Errorf("%w: %s: %w", ErrDiverged, st.Info().Dir, err)
	}
	return err
}

// compare checks that a stream has these records. What retention has taken counts as equal.
func compare(st *stream.Stream, stored *schema.Schema, first uint64, recs []byte) error {
	snap, err := st.SnapshotWith(stream.ReadOptions{Schema: stored})
	if err != nil {
		return err
	}
	defer snap.Close()
	width := stored.Width()
	stored.ClearPadding(recs)
	var rows []byte
	for b, err := range snap.Range(stream.Seq(first), stream.Seq(first)+stream.Seq(len(recs)/width)) {
		if errors.Is(err, stream.ErrDropped) {
			continue
		}
		if err == nil {
			rows, err = b.Rows(rows[:0])
		}
		if err != nil {
			return err
		}
		at := int(uint64(b.First())-first) * width
		for i := 0; i < len(rows); i += width { // their numbers are what they were found by
			if !bytes.Equal(rows[i+8:i+width], recs[at+i+8:at+i+width]) {
				return fmt.Errorf("%w: %s: record %d", ErrDiverged, st.Info().Dir, uint64(b.First())+uint64(i/width))
			}
		}
	}
	return nil
}

// Cut sets aside what a stream that nobody has open has from a record on. The log appends it again,
// or Fetch gets it from another node.
func (s *Store) Cut(of *BadError) error {
	dir := s.Dir(of.Name)
	entries, err := s.fsys.ReadDir(dir)
	if err != nil {
		return err
	}
	var names []string
	for _, e := range entries { // by name, which is by number
		if first, ok := segment.ParseName(e.Name); ok && first <= of.From {
			names = names[:0] // it begins before: the one that has the record is the last of these
		}
		if _, ok := segment.ParseName(e.Name); ok {
			names = append(names, e.Name)
		}
	}
	return s.setAside(dir, append(names, basesAfter(entries, of.From)...))
}

// Seal ends the active segment at the number at, unless the stream has gone on from there.
func (s *Store) Seal(number uint32, at uint64) error {
	st := s.Stream(number)
	if st == nil || uint64(st.Cursors().Appended) > at {
		return nil
	}
	return st.Seal()
}

// Drop drops sealed segments, as the log says.
func (s *Store) Drop(number uint32, d state.Dropped, at time.Time) error {
	return s.Stream(number).Replica().Drop(d.From, d.To, d.Reason, d.Tier != 0, at)
}

// Remove deletes a stream that the log has removed, if it is still there. It is to be called when
// a checkpoint without the stream is on disk: it would be fetched again otherwise.
func (s *Store) Remove(gone *state.Stream) error {
	if gone.Set() != nil {
		return s.removeMember(gone)
	}
	return s.remove(gone)
}

func (s *Store) remove(gone *state.Stream) error {
	s.mu.Lock()
	st := s.streams[gone.Number].reader
	delete(s.streams, gone.Number)
	s.mu.Unlock()
	if st == nil { // or another one with its name is there
		var err error
		if st, err = stream.OpenReplica(s.fsys, s.Dir(gone.Name), s.o); err != nil {
			held, unread := s.Holds(gone)
			if unread != nil {
				return unread
			}
			if errors.Is(err, stream.ErrNotFound) || held { // damaged: nobody needs it
				err = stream.RemoveReplica(s.fsys, s.Dir(gone.Name)) // what an interrupted removal left
				if disk.Exhausted(err) {
					return err
				}
			}
			return nil
		}
	}
	mine := st.Info().ID == gone.StreamID()
	if err := st.Close(); err != nil || !mine {
		return err
	}
	return stream.RemoveReplica(s.fsys, s.Dir(gone.Name))
}

// BeginLineage says, for readers, that the numbers from the stream's end on may have been other
// records' before. Nobody has the stream open.
func (s *Store) BeginLineage(of *state.Stream) error {
	path := filepath.Join(s.Dir(of.Name), metafile.DropsFile)
	drops := metafile.Drops{ID: of.ID}
	b, err := streamdir.Read(s.fsys, path, streamdir.SmallMax)
	if err == nil {
		drops, err = metafile.DecodeDrops(path, b)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	next := metafile.Lineage{ID: rand.Uint64() | 1, From: of.Next, At: time.Now().UTC()}
	if b, err = drops.Begin(next).Encode(); err != nil {
		return err
	}
	return disk.Replace(s.fsys, path, disk.Content(b))
}

// Sync makes all that the streams have durable. It may run alongside changes.
func (s *Store) Sync() error {
	for _, st := range s.all() {
		if err := st.Sync(); err != nil {
			return fmt.Errorf("%s: %w", st.Info().Dir, err)
		}
	}
	return nil
}

// all returns the open streams by number.
func (s *Store) all() []*stream.Stream {
	s.mu.RLock()
	defer s.mu.RUnlock()
	numbers := make([]uint32, 0, len(s.streams))
	for n := range s.streams {
		numbers = append(numbers, n)
	}
	slices.Sort(numbers)
	all := make([]*stream.Stream, len(numbers))
	for i, n := range numbers {
		all[i] = s.streams[n].reader
	}
	return all
}

// Close closes all streams.
func (s *Store) Close() error {
	var errs []error
	for _, st := range s.all() {
		errs = append(errs, st.Close())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.streams)
	return errors.Join(errs...)
}
