package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A stream always stores new records in the newest version that its stream.json lists. A replica must
// therefore get each version exactly when its records reach the version's start. It may have more
// versions than the state, as it may have more records: from before a restart, or from another node.

// Apply appends the records of a command that the state has accepted, converted to the version in which
// want stores records. Errors: those of Append.
func (s *Store) Apply(want *state.Stream, c command.Command, first uint64) error {
	sent := want.SchemaOf(c.Version)
	if c.Packed {
		s.scratch = packed.AppendRows(s.scratch[:0], c.Body, sent.Width())
	} else {
		s.scratch = append(s.scratch[:0], c.Body...)
	}
	rows := s.scratch
	if want.Schemas != nil {
		m, err := want.Schemas.Mapping(sent, want.Schema)
		if m != nil {
			s.converted, err = m.Append(s.converted[:0], rows)
			rows = s.converted
		}
		if err != nil {
			return err
		}
	}
	if st := s.Stream(want.Number); st != nil {
		st.Replica().ShowSessions(want.Terms, want.Next)
	}
	return s.appendIn(want.Number, want.Schema, first, rows)
}

// handles are two views of one open stream, in the newest version of its schema.
type handles struct {
	reader *stream.Stream // without the retired fields
	writer *stream.Stream // as records are stored
}

func handlesOf(st *stream.Stream) (h handles, err error) {
	newest := st.Info().Versions().Newest()
	if h.reader, err = st.WithSchema(newest.Schema); err == nil {
		h.writer, err = st.WithSchema(newest.Stored)
	}
	return h, err
}

// storedAt returns the schema in which the record seq is stored.
func storedAt(h *schema.History, seq uint64) *schema.Schema { return h.Version(h.At(seq)).Stored }

// sizeOf returns the size of a sealed file of a stream with the versions h.
func sizeOf(h *schema.History, file segment.Header) int64 { return file.Size(storedAt(h, file.First)) }

// openIn opens a sealed file of an open stream.
func openIn(fsys disk.FS, st *stream.Stream, path string) (*segment.File, error) {
	info := st.Info()
	return segment.OpenIn(fsys, path, info.Versions(), info.ID)
}

// checkVersions returns ErrDiverged unless one of two histories continues the other.
func checkVersions(name string, a, b *schema.History) error {
	if !a.Extends(b) && !b.Extends(a) {
		return fmt.Errorf("%w: %s has other schema versions", ErrDiverged, name)
	}
	return nil
}

// addVersions gives a stream the versions of want that it lacks. They must start at its end.
func addVersions(st *stream.Stream, want *schema.History) error {
	info := st.Info()
	if err := checkVersions(info.Dir, info.Versions(), want); err != nil {
		return err
	}
	for n := info.Versions().Len() + 1; n <= want.Len(); n++ {
		if end := uint64(st.Cursors().Appended); end != want.Version(n).From {
			return fmt.Errorf("%w: %s ends at %d without schema version %d, which starts at %d",
				ErrDiverged, info.Dir, end, n, want.Version(n).From)
		}
		if _, err := st.Alter(stream.Change{Schema: new(want.Change(n))}); err != nil {
			return err
		}
	}
	return nil
}

// openTrimmed opens a stream. If it has lost the records before a schema version, it forgets that version, so
// that the records are stored in their own version when they arrive again.
func (s *Store) openTrimmed(name string) (*stream.Stream, error) {
	st, err := stream.OpenReplica(s.fsys, s.Dir(name), s.o)
	if err != nil {
		return nil, err
	}
	h, end := st.Info().History, uint64(st.Cursors().Appended)
	if h == nil || h.Newest().From <= end {
		return st, nil
	}
	if err := errors.Join(st.Close(), s.setAside(s.Dir(name), nil)); err != nil {
		return nil, err
	}
	if err := s.WriteVersions(name, h.Prefix(h.At(end))); err != nil {
		return nil, err
	}
	return stream.OpenReplica(s.fsys, s.Dir(name), s.o)
}

// settingsOf reads the stream.json of a stream.
func (s *Store) settingsOf(name string) (metafile.Stream, error) {
	path := filepath.Join(s.Dir(name), metafile.StreamFile)
	b, err := streamdir.Read(s.fsys, path, streamdir.SmallMax)
	if err != nil {
		return metafile.Stream{}, err
	}
	return metafile.DecodeStream(path, b)
}

// WriteVersions makes a stream that nobody has open list as many schema versions as h. All its records
// from before the newest of them must be in sealed files.
func (s *Store) WriteVersions(name string, h *schema.History) error {
	m, err := s.settingsOf(name)
	if err != nil || m.Versions().Len() == h.Len() {
		return err
	}
	m = m.WithVersions(h)
	m.Version = min(m.Version, metafile.VersionPacked) // no file of a later version is left, so the features decide
	b, err := m.Encode()
	if err != nil {
		return err
	}
	// The second copy would be out of date. Opening the stream writes it again.
	err = s.fsys.Remove(filepath.Join(s.Dir(name), metafile.SchemasFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return disk.Replace(s.fsys, filepath.Join(s.Dir(name), metafile.StreamFile), disk.Content(b))
}
