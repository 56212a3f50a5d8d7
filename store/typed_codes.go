package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/codeguard"
	"example.com/ledger/report"
	"example.com/ledger/store/internal/structs"
	"example.com/ledger/stream"
)

// codeCaches has the codecs of a struct with dictionary strings. A codec remembers codes, so it is replaced whenever
// they may have changed. Appends and reads have one each: a reader gets its codes without the writer's lock, and
// perhaps from records that a restore has since taken back.
type codeCaches struct {
	s        *Stream
	source   codeguard.Source
	memory   *codeguard.Memory
	bound    uint64 // the epoch in which the struct was bound
	newCodec func(structs.Stream) *structs.Codec

	writing atomic.Pointer[writeCache]
	reading atomic.Pointer[readCache]
	met     atomic.Bool // the handle has asked the stream for strings or codes
}

func newCodeCaches(s *Stream, newCodec func(structs.Stream) *structs.Codec) *codeCaches {
	c := &codeCaches{s: s, source: codeguard.SourceOf(s.Source()), newCodec: newCodec}
	c.memory = codeguard.NewMemory(c.source)
	c.bound, _ = c.source.CodesEpoch()
	return c
}

// A writeCache has the codes of one epoch. It is its codec's Stream, so that the guard learns each of them.
type writeCache struct {
	*Stream
	codec  *structs.Codec
	epoch  uint64
	guard  *codeguard.Guard
	memory *codeguard.Memory
}

// Intern implements structs.Stream.
func (w *writeCache) Intern(ctx context.Context, field string, values ...string) ([]uint64, error) {
	return w.memory.Intern(ctx, w.guard, field, values, w.internForStruct)
}

func (c *codeCaches) newWriteCache(epoch uint64, g *codeguard.Guard) *writeCache {
	w := &writeCache{Stream: c.s, epoch: epoch, guard: g, memory: c.memory}
	w.codec = c.newCodec(w)
	return w
}

func (c *codeCaches) forWriting() *writeCache {
	epoch, _ := c.source.CodesEpoch()
	w := c.writing.Load()
	if w == nil || w.epoch != epoch {
		w = c.newWriteCache(epoch, codeguard.New(c.source, c.s.Schema()))
		c.writing.Store(w)
		c.met.Store(true)
	}
	return w
}

// Declare gives the strings of a field their codes now, with one request and one sync. Otherwise the first append of
// each string through this handle waits for that. The error is stream.ErrOption unless the field has the tag dict.
func (t Typed[T]) Declare(ctx context.Context, field string, strings ...string) error {
	if !slices.Contains(t.codec.StringFields(), field) {
		return fmt.Errorf("%w: %s: the struct has no field %q with the tag dict", stream.ErrOption, t.s.Name(), field)
	}
	declare := func(ctx context.Context, _ *codeguard.Guard) error {
		return t.codes.forWriting().codec.Declare(ctx, field, strings)
	}
	err := declare(ctx, nil)
	if err = t.codes.memory.Retry(ctx, err, t.s.Schema(), false, declare); err != nil {
		return fmt.Errorf("%s: %w", t.s.Name(), err)
	}
	return nil
}

// mayEncodeAgain reports whether a batch was refused for its codes, and no part of it can be stored.
func mayEncodeAgain(err error) bool {
	return errors.Is(err, codeguard.ErrChanged) && !errors.Is(err, ErrFateUnknown) && !errors.Is(err, ErrPartial)
}

// An opening is one run of a partition's writer, as a reader sees it. The lineage alone would miss a volume that was
// rolled back.
type opening struct{ lineage, session uint64 }

func openingOf(p stream.Position) opening { return opening{p.Lineage, p.Session} }

// A readCache has the strings of one epoch, and of one opening of each partition. It is its codec's Stream.
type readCache struct {
	*Stream
	codec    *structs.Codec
	epoch    uint64
	openings map[[16]byte]opening
	loads    atomic.Uint64
}

// DictionaryOnDemand implements structs.Stream.
func (r *readCache) DictionaryOnDemand(ctx context.Context) (*dictionary.Dictionary, error) {
	r.loads.Add(1)
	return r.Stream.DictionaryOnDemand(ctx)
}

// IsLocal lets the codec load strings before records need them.
func (r *readCache) IsLocal() bool {
	_, remote := r.Source().(Executor)
	return !remote
}

// Intern implements structs.Stream. A reader adds no string.
func (r *readCache) Intern(ctx context.Context, field string, values ...string) ([]uint64, error) {
	d, err := r.DictionaryOnDemand(ctx)
	if err != nil {
		return nil, err
	}
	codes := make([]uint64, len(values))
	for i, text := range values {
		var known bool
		if codes[i], known = d.Number(field, text); known {
			continue
		}
		if d.Err() != nil || !codeguard.IsOrNoCode(ctx) {
			return nil, cmp.Or(d.Err(), fmt.Errorf("%w %.80q", codeguard.ErrUnknown, text))
		}
		codes[i] = codeguard.NoCode
	}
	return codes, nil
}

func (r *readCache) isNew(span Span) bool {
	known, ok := r.openings[span.Next.Stream]
	return !ok || known != openingOf(span.Next)
}

// forReading returns the cache for the records before a cursor.
func (c *codeCaches) forReading(cursor Cursor) *readCache {
	epoch, _ := c.source.CodesEpoch()
	old := c.reading.Load()
	if old != nil && old.epoch == epoch && !slices.ContainsFunc(cursor, old.isNew) {
		return old
	}
	r := &readCache{Stream: c.s, epoch: epoch, openings: map[[16]byte]opening{}}
	r.codec = c.newCodec(r)
	if old != nil { // so that readers of different partitions do not keep replacing it
		maps.Copy(r.openings, old.openings)
	}
	for _, span := range cursor {
		r.openings[span.Next.Stream] = openingOf(span.Next)
	}
	c.reading.Store(r)
	return r
}

// forDecoding returns a codec with the strings that are known for the records before a cursor.
func (c *codeCaches) forDecoding(cursor Cursor) *structs.Codec {
	if !c.met.Load() {
		c.met.Store(true)
	}
	return c.forReading(cursor).codec
}

// load is forDecoding with all strings of rows, which s has read.
func (c *codeCaches) load(ctx context.Context, s *Stream, cursor Cursor, rows []byte) (*structs.Codec, error) {
	r := c.forReading(cursor)
	before := r.loads.Load()
	if err := r.codec.Load(ctx, rows); err != nil {
		return nil, err
	}
	// The records may have arrived before a restore, and their strings after it.
	if epoch, _ := c.source.CodesEpoch(); epoch != c.bound && r.loads.Load() != before && s.rewound(ctx, cursor) {
		c.reading.Store(nil)
		return nil, fmt.Errorf("%w: the stream went back after these records were read: read again", report.ErrDictionary)
	}
	return r.codec, nil
}

// rewound reports whether the stream has lost records before a cursor. The caller's scan reports any other error.
func (s *Stream) rewound(ctx context.Context, cursor Cursor) bool {
	if !slices.ContainsFunc(cursor, func(span Span) bool { return openingOf(span.Next) != opening{} }) {
		return false // as in a cluster, which never goes back
	}
	empty := slices.Clone(cursor)
	for i := range empty {
		empty[i].End = empty[i].Next.Seq
	}
	for _, err := range s.Scan(ctx, ScanRequest{Resume: empty}) {
		if errors.Is(err, stream.ErrRewound) {
			return true
		}
	}
	return false
}
