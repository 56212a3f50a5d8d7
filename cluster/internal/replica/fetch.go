package replica

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"path/filepath"
	"slices"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A Manifest is what another node has of a stream: its sealed files, which are the same on all
// nodes, and where its records end.
type Manifest struct {
	ID    string         `json:"id"` // of the stream: another one may have its name there
	Files []ManifestFile `json:"files"`
	Drops []byte         `json:"drops,omitempty"` // drops.json
	End   uint64         `json:"end"`

	Capacity int `json:"capacity"` // records a segment, there
	// Schemas is nil for a stream with one schema version. It may be newer than any checkpoint.
	Schemas *schema.History `json:"schemas,omitempty"`

	BaseSize int64  `json:"base_size,omitempty"` // of the base file that Drops names
	Keys     bool   `json:"keys,omitempty"`      // there may be a keys.json
	KeyFile  []byte `json:"key_file,omitempty"`  // that file, which lists the runs
}

// A ManifestFile is a sealed file. Its head has the checksum of all else that is in it.
type ManifestFile struct {
	Name string `json:"name"`
	Size int64  `json:"size"`
	Head []byte `json:"head"`
}

// headBytes is a sealed file's header.
const headBytes = 64

// A Source is another node's streams.
type Source interface {
	Manifest(ctx context.Context, stream string) (Manifest, error)
	File(ctx context.Context, stream, file string, w io.Writer) error
	Rows(ctx context.Context, stream string, from, to uint64, w io.Writer) error
}

// ManifestOf makes the manifest of an open stream. What it says of the files is what they had when they were
// opened, whatever has become of them since.
func ManifestOf(fsys disk.FS, st *stream.Stream) (Manifest, error) {
	capacity := st.Info().Capacity
	snap, err := st.Snapshot()
	if err != nil {
		return Manifest{}, err
	}
	defer snap.Close()
	dir := st.Info().Dir
	m := Manifest{ID: metafile.FormatID(st.Info().ID), End: uint64(snap.End()), Capacity: capacity}
	versions := snap.Versions()
	if versions.Len() > 1 {
		m.Schemas = versions
	}
	if st.Info().Capacity != capacity {
		return m, errors.New("the stream's capacity is just being changed")
	}
	if b, err := streamdir.Read(fsys, filepath.Join(dir, metafile.DropsFile), streamdir.SmallMax); err == nil {
		m.Drops = b
	} else if undecided(err) != nil {
		return Manifest{}, err
	}
	if err := m.addKeys(keyPlace(fsys, st.Info())); err != nil {
		return Manifest{}, err
	}
	if err := m.addBase(snap); err != nil {
		return Manifest{}, err
	}
	for p, err := range snap.Parts(max(snap.First(), snap.Horizon()), snap.End()) {
		if errors.Is(err, stream.ErrDropped) { // Drops lists the range
			continue
		}
		if err != nil {
			return Manifest{}, err
		}
		h, ok := p.Header()
		if !ok {
			continue
		}
		m.Files = append(m.Files, ManifestFile{Name: segment.Name(h.First), Size: sizeOf(versions, h),
			Head: h.Append(nil)})
	}
	return m, nil
}

// SendFile writes a sealed file of an open stream to w, if it is right. Errors besides w's: stream.ErrCorrupt,
// those of the disk.
func SendFile(ctx context.Context, fsys disk.FS, st *stream.Stream, name string, w io.Writer) error {
	if metafile.IsKeyRun(name) {
		return sendRun(keyPlace(fsys, st.Info()), name, w)
	}
	if basefile.IsName(name) {
		return sendBase(fsys, filepath.Join(st.Info().Dir, name), w)
	}
	if _, _, ok := evidencelog.ParseName(name); ok {
		return sendEvidence(fsys, st.Info().Dir, name, w)
	}
	if _, ok := segment.ParseName(name); !ok {
		return fmt.Errorf("%q is no sealed file", name)
	}
	path := filepath.Join(st.Info().Dir, name)
	s, err := openIn(fsys, st, path)
	if err != nil {
		return err
	}
	err = s.Check(ctx)
	s.Evict()
	if err != nil {
		return err
	}
	f, err := fsys.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	b := copyBuffers.Get().(*[copyBytes]byte)
	defer copyBuffers.Put(b)
	_, err = io.CopyBuffer(w, io.NewSectionReader(f, 0, s.Size()), b[:])
	return err
}

// SendRows writes the records [from, to) of an open stream to w. They get no checksum at the other node but
// that of its own file, so those of sealed files are checked again here, whatever was read before.
// They are sent in the schema in which the first of them is stored.
func SendRows(st *stream.Stream, from, to uint64, w io.Writer) error {
	snap, err := st.SnapshotWith(stream.ReadOptions{Recheck: true, Schema: storedAt(st.Info().Versions(), from)})
	if err != nil {
		return err
	}
	defer snap.Close()
	if r, ok := snap.Compacted(); ok && stream.Seq(from) < r.To {
		return &r
	}
	var rows []byte
	for b, err := range snap.Range(stream.Seq(from), stream.Seq(to)) {
		if err == nil {
			rows, err = b.Rows(rows[:0])
		}
		if err == nil {
			_, err = w.Write(rows)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Fetch brings a stream, which nobody has open, to where a checkpoint counts on it. What the
// node has and is good stays; a file that is damaged, or not there, comes from another node.
func (s *Store) Fetch(ctx context.Context, from Source, want *state.Stream) error {
	err := s.Open(want)
	if err == nil {
		return s.Close()
	}
	if errors.Is(err, ErrDiverged) || !errors.Is(err, ErrBehind) {
		return err
	}
	damaged, gone := errors.Is(err, stream.ErrCorrupt), errors.Is(err, stream.ErrNotFound)
	if _, err := s.idOf(want.Name); errors.Is(err, stream.ErrCorrupt) { // nobody knows what its files are
		if err := stream.RemoveReplica(s.fsys, s.Dir(want.Name)); err != nil {
			return err
		}
		damaged, gone = false, true
	}
	if gone {
		if err := s.Create(want.Empty()); err != nil {
			return err
		}
		if err := s.Close(); err != nil {
			return err
		}
	}
	m, err := from.Manifest(ctx, want.Name)
	if err != nil {
		return err
	}
	if m.ID != want.ID {
		return fmt.Errorf("%w: %s", ErrOther, want.Name)
	}
	if m.End < want.Next { // nor has it ended all segments that are to be ended before
		return fmt.Errorf("%s: the other node has records up to %d, and %d are needed", want.Name, m.End, want.Next)
	}
	f := fetcher{Store: s, from: from, want: want, versions: cmp.Or(m.Schemas, want.Versions().Prefix(1)),
		damaged: damaged}
	if err := checkVersions(want.Name+" at the other node", f.versions, want.Versions()); err != nil {
		return err
	}
	if err := f.base(ctx, m); err != nil { // before the drops that name it
		return err
	}
	if err := f.files(ctx, m); err != nil {
		return err
	}
	return f.rows(ctx, m)
}

type fetcher struct {
	*Store
	from     Source
	want     *state.Stream
	versions *schema.History // of the other node
	damaged  bool
}

// files gets the sealed files that aren't here, oldest first, after the drops.
func (f *fetcher) files(ctx context.Context, m Manifest) error {
	dir := f.Dir(f.want.Name)
	if m.Keys {
		if err := f.keys(ctx, m); err != nil {
			return err
		}
	}
	if len(m.Drops) > 0 {
		if err := disk.Replace(f.fsys, filepath.Join(dir, metafile.DropsFile), disk.Content(m.Drops)); err != nil {
			return err
		}
	}
	var missing []ManifestFile
	for _, x := range m.Files {
		if _, ok := segment.ParseName(x.Name); !ok || x.Size < headBytes || len(x.Head) != headBytes {
			return fmt.Errorf("a manifest with the file %q", x.Name)
		}
		if err := f.agreed(x); err != nil {
			return err
		}
		if !f.has(ctx, filepath.Join(dir, x.Name), x) {
			missing = append(missing, x)
		}
	}
	return f.downloadVersions(ctx, dir, missing)
}

// downloadVersions fetches files and adds the other node's schema versions to stream.json, each after the files
// before its start and before its own. After an interruption, the log or another fetch can continue.
func (f *fetcher) downloadVersions(ctx context.Context, dir string, files []ManifestFile) error {
	own, err := f.settingsOf(f.want.Name)
	if err != nil {
		return err
	}
	for n := own.Versions().Len() + 1; ; n++ {
		last := n > f.versions.Len()
		before := slices.IndexFunc(files, func(x ManifestFile) bool {
			first, _ := segment.ParseName(x.Name)
			return !last && first >= f.versions.Version(n).From
		})
		if before < 0 {
			before = len(files)
		}
		if err := f.downloadAll(ctx, dir, files[:before]); err != nil {
			return err
		}
		if err := f.fsys.SyncDir(dir); err != nil || last {
			return err
		}
		if err := f.WriteVersions(f.want.Name, f.versions.Prefix(n)); err != nil {
			return err
		}
		files = files[before:]
	}
}

// agreed refuses a file that isn't the one that a majority of the nodes had at the checkpoint.
func (f *fetcher) agreed(x ManifestFile) error {
	first, _ := segment.ParseName(x.Name)
	if sum, ok := f.want.Sum(first); ok && sum != crc64.Checksum(x.Head, sumTable) {
		return fmt.Errorf("%w: %s at the other node", ErrDiverged, x.Name)
	}
	return nil
}

// has reports whether a file is here already. In a stream that is damaged its content counts,
// too.
func (f *fetcher) has(ctx context.Context, path string, x ManifestFile) bool {
	head, size, err := streamdir.ReadHead(f.fsys, path, headBytes)
	return err == nil && size == x.Size && bytes.Equal(head, x.Head) && (!f.damaged || f.check(ctx, path, x) == nil)
}

// check proves that a file is right, and the one that a manifest has.
func (f *fetcher) check(ctx context.Context, path string, x ManifestFile) error {
	s, err := segment.OpenIn(f.fsys, path, f.versions, f.want.StreamID())
	if err != nil {
		return err
	}
	defer s.Evict()
	if !bytes.Equal(s.Header().Append(nil), x.Head) {
		return fmt.Errorf("%w: %s isn't what the manifest has", ErrDiverged, path)
	}
	return s.Check(ctx)
}

// rowBytes is how much of the records is asked for at once.
const rowBytes = 16 << 20

// rows appends the records that are in no sealed file yet.
func (f *fetcher) rows(ctx context.Context, m Manifest) error {
	st, err := f.openTrimmed(f.want.Name)
	if errors.Is(err, stream.ErrCorrupt) { // its journals: all that they had is elsewhere
		if err := f.setAside(f.Dir(f.want.Name), nil); err != nil {
			return err
		}
		st, err = f.openTrimmed(f.want.Name)
	}
	if err != nil {
		return err
	}
	h, err := handlesOf(st)
	if err != nil {
		return errors.Join(err, st.Close())
	}
	err = alter(st, m.Capacity, m.End) // the last segment before that is in a sealed file
	width := uint64(h.writer.Schema().Width())
	for at := uint64(st.Cursors().Appended); err == nil && at < f.want.Next; at = uint64(st.Cursors().Appended) {
		to := min(f.want.Next, at+uint64(f.want.Capacity), at+max(1, rowBytes/width))
		b := Buffer{Limit: int((to - at) * width)}
		if err = f.from.Rows(ctx, f.want.Name, at, to, &b); err != nil {
			break
		}
		if uint64(b.Len()) != (to-at)*width {
			err = fmt.Errorf("%d bytes arrived of the records [%d, %d)", b.Len(), at, to)
			break
		}
		_, _, err = h.writer.AppendAt(stream.Seq(at), b.Bytes())
	}
	if err == nil { // the other node has yet to come to that, or is past it
		err = errors.Join(addVersions(st, f.want.Versions()), alter(st, f.want.Capacity, f.want.Next))
	}
	return errors.Join(err, st.Close())
}

// setAside moves files of a stream to quarantine, and its journals with what other processes are
// told of them.
func (s *Store) setAside(dir string, names []string) error {
	names = append(names, metafile.CursorFile)
	for n := range journal.Ring {
		names = append(names, journal.Name(n))
	}
	for _, name := range names {
		if _, err := s.fsys.Stat(filepath.Join(dir, name)); err != nil {
			continue
		}
		if _, err := streamdir.SetAside(s.fsys, dir, name); err != nil {
			return err
		}
	}
	return s.fsys.SyncDir(dir)
}

// A Buffer holds an answer of another node, which has at most Limit bytes.
type Buffer struct {
	bytes.Buffer
	Limit int
}

// Write fails beyond the limit.
func (b *Buffer) Write(p []byte) (int, error) {
	if len(p) > b.Limit-b.Len() {
		return 0, fmt.Errorf("more than %d bytes arrive", b.Limit)
	}
	return b.Buffer.Write(p)
}

// A fileWriter writes a file from its beginning on, and no more than limit bytes.
type fileWriter struct {
	f         disk.File
	at, limit int64
	head      *bytes.Buffer // gets the first headBytes, unless it is nil
}

// Write appends b to the file.
func (w *fileWriter) Write(b []byte) (int, error) {
	if w.head != nil {
		w.head.Write(b[:min(len(b), headBytes-w.head.Len())])
	}
	if w.at+int64(len(b)) > w.limit {
		return 0, fmt.Errorf("more than %d bytes arrive", w.limit)
	}
	n, err := w.f.WriteAt(b, w.at)
	disk.StartWriteback(w.f, w.at, int64(n))
	w.at += int64(n)
	return n, err
}
