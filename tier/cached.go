package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/journal"
)

// fetchPiece is the largest range of one request: larger ones are fetched in pieces at once.
const fetchPiece = 4 << 20

// A cachedFile is an object's mapping: a sparse file of its size, whose bytes are fetched when
// they are wanted. It lives as long as the mapping, and is open only while bytes are written to it.
type cachedFile struct {
	disk.Mapping
	c       *Cache
	o       *object
	content content // of o
	path    string
	ctx     context.Context
	cancel  context.CancelFunc
	bytes   int64 // fetched; under Cache.mu

	mu      sync.Mutex
	have    journal.Ranges // of bytes
	fetches []*fetch       // on their way
}

// linger is how long a fetch continues when the last read that wanted it has ended. The next page of a scan
// wants what the last one asked for ahead.
const linger = time.Second

// A fetch is a request for a range, which all reads that need the range share.
type fetch struct {
	journal.Range
	done   chan struct{}
	err    error // once done is closed
	cancel context.CancelFunc

	// These are under cachedFile.mu.
	wanted int           // by so many reads that have not ended
	forget []func() bool // each stops watching one of them
}

// span returns the range of n bytes from off on.
func span(off, n int) journal.Range { return journal.Range{From: uint64(off), To: uint64(off + n)} }

// without returns what of the ranges is not in x.
func without(ranges journal.Ranges, x journal.Range) (rest journal.Ranges) {
	for _, y := range ranges {
		rest = append(rest, journal.Ranges{}.Add(x.From, x.To).Gaps(y.From, y.To)...)
	}
	return rest
}

// Fetch returns when the bytes are there: see disk.Fetcher.
func (m *cachedFile) Fetch(ctx context.Context, off, n int, again bool) error {
	if again {
		m.mu.Lock()
		m.have = without(m.have, m.content.widen(span(off, n)))
		m.mu.Unlock()
	}
	need := m.begin(ctx, span(off, n))
	if len(need) == 0 {
		return nil
	}
	defer wait.Begin(ctx)()
	var first error // the others say the same
	for _, f := range need {
		select {
		case <-f.done:
			first = cmp.Or(first, f.err)
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return m.o.r.t.store.interrupted(ctx)
		}
	}
	return first
}

// FetchAhead begins to fetch the bytes: see disk.Fetcher.
func (m *cachedFile) FetchAhead(ctx context.Context, off, n int) { m.begin(ctx, span(off, n)) }

// WillNeed begins to fetch the bytes.
func (m *cachedFile) WillNeed(off, n int) { m.FetchAhead(context.Background(), off, n) }

// begin requests what is missing of a range, and returns all fetches that the range needs. They continue
// at least until ctx ends.
func (m *cachedFile) begin(ctx context.Context, x journal.Range) (need []*fetch) {
	m.c.touch(m)
	m.mu.Lock()
	defer m.mu.Unlock()
	missing := m.have.Gaps(x.From, x.To)
	if len(missing) == 0 {
		return nil
	}
	var coming journal.Ranges
	for _, f := range m.fetches {
		if f.From < x.To && x.From < f.To {
			need = append(need, f)
			coming = coming.Add(f.From, f.To)
		}
	}
	for _, gap := range missing {
		for _, gap := range coming.Gaps(gap.From, gap.To) {
			for piece := range m.content.pieces(gap, fetchPiece) {
				need = append(need, m.start(piece))
			}
		}
	}
	for _, f := range need {
		f.wanted++
		f.forget = append(f.forget, context.AfterFunc(ctx, func() {
			time.AfterFunc(linger, func() { m.abandon(f) })
		}))
	}
	return need
}

// start begins a fetch. mu must be held.
func (m *cachedFile) start(x journal.Range) *fetch {
	ctx, cancel := context.WithCancel(m.ctx)
	f := &fetch{Range: x, done: make(chan struct{}), cancel: cancel}
	m.fetches = append(m.fetches, f)
	go m.run(ctx, f)
	return f
}

// abandon notes that one read does not want f any more, and ends f if it was the last.
func (m *cachedFile) abandon(f *fetch) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f.wanted--
	if f.wanted == 0 {
		m.end(f)
	}
}

// end cancels a fetch, which no read can join from then on. mu must be held.
func (m *cachedFile) end(f *fetch) {
	m.fetches = slices.DeleteFunc(m.fetches, func(x *fetch) bool { return x == f })
	f.cancel()
	for _, forget := range f.forget {
		forget()
	}
}

// run carries out a fetch.
func (m *cachedFile) run(ctx context.Context, f *fetch) {
	f.err = m.bring(ctx, f.Range)
	m.mu.Lock()
	if f.err == nil {
		m.have = m.have.Add(f.From, f.To)
	}
	m.end(f)
	m.mu.Unlock()
	close(f.done)
}

func (m *cachedFile) bring(ctx context.Context, x journal.Range) error {
	select {
	case m.c.slot <- struct{}{}:
		defer func() { <-m.c.slot }()
	case <-ctx.Done():
		return ctx.Err()
	}
	n := int64(x.To - x.From)
	if err := m.c.reserve(m, n); err != nil {
		return err
	}
	m.c.misses.Add(1)
	b, err := m.o.r.fetch(ctx, m.o.e, x)
	if err == nil {
		err = m.write(b, int64(x.From))
	}
	if err != nil {
		m.c.unreserve(m, n)
	}
	return err
}

// write stores fetched bytes in the file.
func (m *cachedFile) write(b []byte, off int64) error {
	f, err := m.c.fsys.OpenRW(m.path)
	if errors.Is(err, os.ErrNotExist) { // not wrapped: a snapshot would take it for a dropped segment
		m.o.r.evict(m.o.key)
		return fmt.Errorf("ledger: the cache file %s was removed", m.path)
	}
	if err != nil {
		return err
	}
	_, err = f.WriteAt(b, off)
	return errors.Join(err, f.Close())
}

// Unmap ends the mapping and removes the file. Fetches that are on their way fail.
func (m *cachedFile) Unmap() error {
	m.cancel()
	err := m.Mapping.Unmap()
	m.c.forget(m)
	return errors.Join(err, m.c.fsys.Remove(m.path))
}
