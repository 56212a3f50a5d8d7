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
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/report"
	"example.com/ledger/store/internal/structs"
	"example.com/ledger/stream"
)

// codeCaches holds two codecs for a struct with dictionary strings: one for appends and one for reads. Each caches
// dictionary codes, and is replaced when the codes may have changed, as in a restore (this starts a new "epoch").
//
// Appends cannot share the readers' cache: readers take no lock, so they may cache codes that a restore has removed.
type codeCaches struct {
	s        *Stream
	source   codeguard.Source
	memory   *codeguard.Memory
	bound    uint64 // source.CodesEpoch() when the Typed was created; a new epoch means codes may have changed
	newCodec func(structs.Stream) *structs.Codec

	writing atomic.Pointer[writeCache]
	reading atomic.Pointer[readCache]
	met     atomic.Bool // lets Typed.Decode fetch missing strings; set by Declare, an append, or a read that may fetch
}

func newCodeCaches(s *Stream, newCodec func(structs.Stream) *structs.Codec) *codeCaches {
	c := &codeCaches{s: s, source: codeguard.SourceOf(s.Source()), newCodec: newCodec}
	c.memory = codeguard.NewMemory(c.source)
	c.bound, _ = c.source.CodesEpoch()
	return c
}

// A writeCache caches dictionary codes for appends, until the codes may have changed, as in a restore. It also records
// each code in a Guard, which lets an append check that the cached codes are still valid.
type writeCache struct {
	*Stream
	codec  *structs.Codec
	epoch  uint64
	guard  *codeguard.Guard
	memory *codeguard.Memory
	asks   bool // see codeguard.Attempt
}

// Intern implements structs.Stream.
func (w *writeCache) Intern(ctx context.Context, field string, values ...string) ([]uint64, error) {
	return w.memory.Intern(ctx, w.guard, w.asks, field, values, w.internForStruct)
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

// forAttempt returns the cache with which to make one attempt at encoding.
func (c *codeCaches) forAttempt(attempt codeguard.Attempt) *writeCache {
	w := c.forWriting()
	switch {
	case attempt.Provisional != nil:
		return c.newWriteCache(w.epoch, attempt.Provisional)
	case attempt.Asks:
		asking := *w
		asking.asks = true
		asking.codec = w.codec.WithStream(&asking)
		return &asking
	}
	return w
}

// Declare assigns codes to strings of a field in advance, with one request and one sync. Otherwise the first append of
// each string through this handle waits for its code. The error is stream.ErrOption unless the field has the tag dict.
func (t Typed[T]) Declare(ctx context.Context, field string, strings ...string) error {
	if !slices.Contains(t.codec.StringFields(), field) {
		return fmt.Errorf("%w: %s: the struct has no field %q with the tag dict", stream.ErrOption, t.s.Name(), field)
	}
	declare := func(attempt codeguard.Attempt) error {
		return t.codes.forAttempt(attempt).codec.Declare(ctx, field, strings)
	}
	err := declare(codeguard.Attempt{})
	if err = t.codes.memory.Retry(err, t.s.Schema(), false, declare); err != nil {
		return fmt.Errorf("%s: %w", t.s.Name(), err)
	}
	return nil
}

// An opening identifies one run of a partition's writer, from open to close. The lineage changes when the stream is
// restored from a backup. The session, the ID of the run, is needed because a volume rollback keeps the lineage.
type opening struct{ lineage, session uint64 }

func openingOf(p stream.Position) opening { return opening{p.Lineage, p.Session} }

// A readCache caches dictionary strings for reads. It is replaced when the codes may have changed (a new epoch), or a
// partition's writer restarts. It implements structs.Stream for its codec.
type readCache struct {
	*Stream
	codec    *structs.Codec
	epoch    uint64
	openings map[[16]byte]opening
	loads    atomic.Uint64
	unknown  codeguard.Unknown // Intern refuses an unknown string, unless this is codeguard.Placeholder
}

// DictionaryOnDemand implements structs.Stream.
func (r *readCache) DictionaryOnDemand(ctx context.Context) (*dictionary.Dictionary, error) {
	r.loads.Add(1)
	return r.Stream.DictionaryOnDemand(ctx)
}

// IsLocal reports whether the stream is in this process, in which case the codec prefetches strings.
func (r *readCache) IsLocal() bool {
	_, remote := r.Source().(executor)
	return !remote
}

// Intern implements structs.Stream. It only looks codes up, because a reader must not add strings.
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
		if d.Err() != nil || r.unknown != codeguard.Placeholder {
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

// forReading returns a cache that is valid for the records that a scan has read up to cursor.
func (c *codeCaches) forReading(cursor Cursor) *readCache {
	epoch, _ := c.source.CodesEpoch()
	old := c.reading.Load()
	if old != nil && old.epoch == epoch && !slices.ContainsFunc(cursor, old.isNew) {
		return old
	}
	r := &readCache{Stream: c.s, epoch: epoch, openings: map[[16]byte]opening{}}
	r.codec = c.newCodec(r)
	if old != nil { // keep the other partitions' openings, or reading those partitions would replace the cache again
		maps.Copy(r.openings, old.openings)
	}
	for _, span := range cursor {
		r.openings[span.Next.Stream] = openingOf(span.Next)
	}
	c.reading.Store(r)
	return r
}

// forComparing returns a codec whose encoding adds no string to the dictionary.
func (c *codeCaches) forComparing(unknown codeguard.Unknown) *structs.Codec {
	if unknown == codeguard.Placeholder { // a temporary codec, so that the placeholder is not cached as a real code
		return c.newCodec(&readCache{Stream: c.s, unknown: unknown})
	}
	return c.forReading(nil).codec
}

// forDecoding returns the codec for the records read up to cursor. Unlike c.load, it fetches no missing strings.
func (c *codeCaches) forDecoding(cursor Cursor) *structs.Codec {
	if !c.met.Load() {
		c.met.Store(true)
	}
	return c.forReading(cursor).codec
}

// load is like forDecoding, but first loads the string of each dictionary code in rows, which were read from s.
func (c *codeCaches) load(ctx context.Context, s *Stream, cursor Cursor, rows []byte) (*structs.Codec, error) {
	r := c.forReading(cursor)
	before := r.loads.Load()
	if err := r.codec.Load(ctx, rows); err != nil {
		return nil, err
	}
	// If the stream was restored after the records were read, the strings just loaded may not match their codes.
	if epoch, _ := c.source.CodesEpoch(); epoch != c.bound && r.loads.Load() != before && s.Rewound(ctx, cursor) {
		c.reading.Store(nil)
		return nil, fmt.Errorf("%w: the stream went back after these records were read: read again", report.ErrDictionary)
	}
	return r.codec, nil
}

// Rewound reports whether resuming at cursor fails with ErrRewound, because records that were read have been lost. It
// ignores other errors, which the caller's own scan will meet.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (s *Stream) Rewound(ctx context.Context, cursor Cursor) bool {
	if !slices.ContainsFunc(cursor, func(span Span) bool { return openingOf(span.Next) != opening{} }) {
		return false // without a lineage or a session, a cursor cannot show a rewind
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
