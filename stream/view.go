package stream

import (
	"cmp"
	"context"
	"fmt"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// ErrSchemaChanged means that an operation is impossible in the handle's schema version. Either a value does not fit a
// field that was widened later, or the stream has several versions and a raw append has not chosen one.
var ErrSchemaChanged = schema.ErrChanged

// A view is the schema version in which a handle appends and reads. It never changes.
type view struct {
	schema     *schema.Schema
	width      int
	padding    padding
	scattered  bool // a record's padding bytes lie in more than one 8-byte word
	appendTime bool // a copy of Info.AppendTime, for use without mu
	stampsMore bool // appends must call stampMore, because scattered or appendTime is set
	// assumed means that the stream had several schema versions, and the caller did not choose one.
	assumed bool
	named   bool // the caller chose the version
}

// viewOf returns the view for the schema version s of the stream i, or for its newest version if s is nil.
func viewOf(i Info, s *schema.Schema) (view, error) {
	v := view{schema: i.Schema, assumed: s == nil && i.History != nil, named: s != nil}
	if s != nil {
		if v.schema, _ = i.Versions().Find(s); v.schema == nil {
			return view{}, fmt.Errorf("%w: %v, not %v", ErrSchemaMismatch, i.Schema, s)
		}
	}
	v.width = v.schema.Width()
	v.padding, v.scattered = paddingOf(v.schema)
	v.appendTime = i.AppendTime
	v.stampsMore = v.scattered || i.AppendTime
	return v, nil
}

// Versions returns the stream's schema history, including its schema.Meanings. Unlike Info.History, it is never nil.
func (i Info) Versions() *schema.History {
	if i.History != nil {
		return i.History.WithMeanings(i.Meanings)
	}
	return schema.NewHistory(i.Schema).WithMeanings(i.Meanings)
}

// stored returns the schema in which new records are stored.
func (i Info) stored() *schema.Schema {
	if i.History != nil {
		return i.History.Newest().Stored
	}
	return i.Schema
}

// withHistory returns i with the schema history h. It also adopts h.Meanings() if that is newer than i.Meanings.
func (i Info) withHistory(h *schema.History) Info {
	i.Meanings = i.Meanings.Newest(h.Meanings())
	if i.Schema, i.History = h.Newest().Schema, h; h.Len() == 1 {
		i.History = nil
	}
	return i
}

// WithSchema returns another handle of the same open stream that appends and reads in the given schema version: the
// Schema or Stored of any schema.Version. All handles share everything else, so closing any handle closes the stream.
// If the stream has no such version, the error is ErrSchemaMismatch.
func (s *Stream) WithSchema(version *schema.Schema) (*Stream, error) {
	v, err := viewOf(s.newestInfo(), version)
	if err != nil {
		return nil, err
	}
	return &Stream{engine: s.engine, view: v, spin: s.spin, principal: s.principal, ctx: s.ctx}, nil
}

// WithContext returns another handle of the same open stream. The waits of the handle and of its snapshots for a
// bucket, an anchor or a slow consumer end with ctx.
func (s *Stream) WithContext(ctx context.Context) *Stream {
	return &Stream{engine: s.engine, view: s.view, spin: s.spin, principal: s.principal, ctx: ctx}
}

// WithContext is Stream.WithContext for a reader.
func (r *Reader) WithContext(ctx context.Context) *Reader {
	return &Reader{readerState: r.readerState, view: r.view, spin: r.spin, ctx: ctx}
}

// orBackground returns the context for a hook. ctx is that of a handle or snapshot, and nil if it has none.
func orBackground(ctx context.Context) context.Context { return cmp.Or(ctx, context.Background()) }

// newestInfo is like Info, but reports the stream's newest schema instead of the handle's schema.
func (s *Stream) newestInfo() Info {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.info
}

// WithSchema is Stream.WithSchema for a reader.
func (r *Reader) WithSchema(version *schema.Schema) (*Reader, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done {
		return nil, ErrClosed
	}
	if err := r.refresh(); err != nil {
		return nil, fmt.Errorf("ledger: read %s: %w", r.dir, err)
	}
	v, err := viewOf(r.info, version)
	if err != nil {
		return nil, err
	}
	return &Reader{readerState: r.readerState, view: v, spin: r.spin, ctx: r.ctx}, nil
}

// Versions returns the stream's schema history, including its schema.Meanings, as of the snapshot. It is never nil.
func (snap *Snapshot) Versions() *schema.History {
	if h := snap.v.history; h != nil && h.Meanings() == snap.v.meanings {
		return h
	}
	if snap.versions.Load() == nil {
		h := snap.v.madeHistory.Load()
		if h == nil || h.Newest().Schema != snap.s {
			h = Info{Schema: snap.s, History: snap.v.history, Meanings: snap.v.meanings}.Versions()
			snap.v.madeHistory.Store(h)
		}
		snap.versions.Store(h)
	}
	return snap.versions.Load()
}

// snapshotIn takes a snapshot of the current records. It uses the schema of the view v, unless o.Schema is set.
func (vs *versions) snapshotIn(v view, end uint64, gone *gapLookup, o ReadOptions) (*Snapshot, error) {
	present := vs.acquire()
	s, assumed := v.schema, v.assumed
	if o.Schema != nil {
		s, assumed = o.Schema, false
	}
	if s = present.own(s); s == nil {
		present.release()
		if o.Schema != nil {
			return nil, fmt.Errorf("%w: %v is not a version of its schema", ErrSchemaMismatch, o.Schema)
		}
		return nil, fmt.Errorf("%w: %v is no longer one of its versions; open it again", ErrSchemaChanged, v.schema)
	}
	snap := newSnapshot(present, s, end, gone, o)
	snap.assumed, snap.named = assumed, v.named || o.Schema != nil
	return snap, nil
}

// own returns the schema in v's history that equals s, or nil if there is none. Conversions between schema versions
// need the history's own pointer, not just an equal schema. If the stream has only one version, s itself will do.
func (v *version) own(s *schema.Schema) *schema.Schema {
	if v.history != nil {
		s, _ = v.history.Find(s)
		return s
	}
	if s == v.stored || s.Equal(v.stored) {
		return s
	}
	return nil
}

func (snap *Snapshot) mapping(from *schema.Schema) (*schema.Mapping, error) {
	if snap.v.history == nil {
		return nil, nil
	}
	return snap.v.history.Mapping(from, snap.s)
}

func (snap *Snapshot) projected(g segment.Segment) (segment.Segment, error) {
	m, err := snap.mapping(g.Schema())
	if err != nil {
		return segment.Segment{}, err
	}
	return g.Project(m), nil
}

// projectedRecord converts record i of g to the snapshot's schema, and appends it to dst.
func (snap *Snapshot) projectedRecord(dst []byte, g segment.Segment, i int) ([]byte, error) {
	g, err := snap.projected(g)
	if err != nil {
		return dst, err
	}
	return g.Record(dst, i)
}

// storedLocked converts a batch, with seq and ts already set, from the handle's schema version to the stored schema.
// The result is valid until mu is released.
func (s *Stream) storedLocked(recs []byte) ([]byte, error) {
	m, err := s.info.History.Mapping(s.view.schema, s.schema)
	if m == nil {
		return recs, err
	}
	converted, err := m.Append(s.converted[:0], recs)
	if cap(converted) <= convertedKept {
		s.converted = converted
	}
	return converted, err
}

// convertedKept bounds the conversion buffer that a stream keeps between appends, in bytes.
const convertedKept = 4 << 20

var errVersionUnnamed = fmt.Errorf("%w: it has several versions, so raw records must name theirs: "+
	"use OpenOptions.Schema, WithSchema or Bind", ErrSchemaChanged)
