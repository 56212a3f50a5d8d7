package tier

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/query"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// newReader opens a stream with what its bucket has.
func newReader(t testing.TB, tr *Tier, cacheMax int64) (*stream.Reader, *Cache) {
	t.Helper()
	c, err := OpenCache(t.TempDir(), cacheMax)
	if err != nil {
		t.Fatal(err)
	}
	remote := tr.NewReader(t.Context(), c)
	r, err := stream.OpenReaderWith(tr.dir, stream.ReadOptions{Remote: remote})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(r.Close(), remote.Close(), c.Close()); err != nil {
			t.Error(err)
		}
	})
	return r, c
}

// attached is a Tier of package stream on a bucket of the test.
type attached struct {
	*Reader
	t *Tier
}

func (a *attached) Confirm(_ context.Context, chosen []retention.Dropped) ([]retention.Dropped, error) {
	return a.t.Confirm(context.Background(), chosen)
}

func (a *attached) Stats() stream.TierStats { return stream.TierStats{} }

// attach lets a stream be opened with a Tier of the test.
func attach(t testing.TB, tr *Tier) stream.OpenOptions {
	t.Helper()
	c, err := OpenCache(t.TempDir(), 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return stream.OpenOptions{Tier: func(*stream.Stream, stream.Tier) (stream.Tier, error) {
		return &attached{tr.NewReader(context.Background(), c), tr}, nil
	}}
}

// newTiered makes a stream of which the first segments are in the bucket only.
func newTiered(t testing.TB, records int, keep uint64, m *storetest.Memory) (*Tier, *stream.Stream) {
	t.Helper()
	return tiered(t, newStream(t, records), keep, m)
}

// tiered is newTiered of a stream that is there.
func tiered(t testing.TB, dir string, keep uint64, m *storetest.Memory) (*Tier, *stream.Stream) {
	t.Helper()
	tr := openTier(t, dir, m, Options{})
	s, err := stream.Open(dir, attach(t, tr))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	if _, err := s.Alter(stream.Change{Tier: new(`{"url": "s3://bucket"}`)}); err != nil {
		t.Fatal(err)
	}
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Retain(retention.Policy{KeepRecords: keep}, false); err != nil {
		t.Fatal(err)
	}
	return tr, s
}

// wantRecords fails unless a snapshot has all records from 0 to end, as they were appended.
func wantRecords(t testing.TB, snap *stream.Snapshot, end int) {
	t.Helper()
	next := stream.Seq(0)
	for b, err := range snap.Range(0, snap.End()) {
		if err != nil {
			t.Fatal(err)
		}
		if b.First() != next {
			t.Fatalf("records from %d, want %d", b.First(), next)
		}
		px, err := segment.ColumnOf[int64](b.Segment(), "px")
		if err != nil {
			t.Fatal(err)
		}
		for i := range px.Len() {
			if want := 10_000 + (int64(next)+int64(i))*7%997; px.At(i) != want {
				t.Fatalf("record %d has px %d, want %d", int(next)+i, px.At(i), want)
			}
		}
		next = b.End()
	}
	if int(next) != end || snap.First() != 0 {
		t.Fatalf("records [%d, %d), want up to %d", snap.First(), next, end)
	}
}

// TestReadBoth: a reader sees one stream from its first record to its newest, wherever a record
// is: in loops, by number, in queries.
func TestReadBoth(t *testing.T) {
	m := new(storetest.Memory)
	tr, s := newTiered(t, 80, 20, m)
	appendRecords(t, s, 5, 7)
	local, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer local.Close()
	if here, err := local.Segments(); err != nil || here[0].First < 50 {
		t.Fatalf("nothing was dropped: from %d, %v", here[0].First, err)
	}
	wantRecords(t, local, 85)
	r, _ := newReader(t, tr, 0)
	snap, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	wantRecords(t, snap, 85)
	for range 20 {
		seq := rand.IntN(85)
		rec, err := snap.Get(nil, stream.Seq(seq))
		if err != nil || fills.Int(rec, 0) != 10_000+int64(seq)*7%997 {
			t.Fatalf("record %d: %v, %v", seq, rec, err)
		}
	}
	res, err := query.From(snap).Run(t.Context(), query.Count(), query.Sum("qty"))
	if err != nil {
		t.Fatal(err)
	}
	sum := 0
	for i := range 85 {
		sum += 1 + i%9
	}
	if n, got := res.At(0, 0).String(), res.At(0, 1).String(); n != "85" || got != fmt.Sprint(sum) {
		t.Errorf("%s records, sum %s, want 85 and %d", n, got, sum)
	}
	plain, err := stream.OpenReader(tr.dir)
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	without, err := plain.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer without.Close()
	if _, err := without.Get(nil, 0); !errors.Is(err, stream.ErrDropped) || !strings.Contains(err.Error(), "tiered") {
		t.Errorf("without the bucket: %v", err)
	}
}

// TestReadOnlyWhatIsAsked: a scan of one column fetches this column's bytes, once.
func TestReadOnlyWhatIsAsked(t *testing.T) {
	m := new(storetest.Memory)
	tr, _ := newTiered(t, 800, 1, m)
	r, _ := newReader(t, tr, 0)
	snap, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	if _, err := query.From(snap).Run(t.Context(), query.Sum("qty")); err != nil {
		t.Fatal(err)
	}
	far := int64(0)
	for p, err := range snap.Parts(0, snap.End()) {
		if err != nil {
			t.Fatal(err)
		}
		if h, _ := p.Header(); uint64(p.End) <= 792 {
			far += int64(h.Count) * 4
		}
	}
	if got := m.Read("/segments/"); got != far {
		t.Errorf("%d bytes were fetched, the column has %d", got, far)
	}
}

// TestCacheIsBounded: many scans through a cache that holds a few segments always give what
// was stored, never the zeros of a file that was made again.
func TestCacheIsBounded(t *testing.T) {
	tr, _ := newTiered(t, 400, 1, new(storetest.Memory))
	r, c := newReader(t, tr, 1000)
	for range 5 {
		snap, err := r.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		wantRecords(t, snap, 400)
		if err := snap.Close(); err != nil {
			t.Fatal(err)
		}
		if got := c.Bytes(); got > 1000+500 { // the one that is being read may go beyond
			t.Errorf("the cache has %d bytes", got)
		}
	}
}

// TestReadDamage: bytes that are damaged on their way are fetched again; an object that is
// damaged, or gone, is ErrCorrupt, and one that an expiry took is dropped.
func TestReadDamage(t *testing.T) {
	m := new(storetest.Memory)
	tr, _ := newTiered(t, 160, 1, m)
	root := tr.seen()
	read := func() error {
		r, _ := newReader(t, tr, 0)
		snap, err := r.Snapshot()
		if err != nil {
			return err
		}
		defer snap.Close()
		_, err = snap.Get(nil, 20)
		return err
	}
	e, _, err := (&view{store: tr.store, root: root}).at(t.Context(), 20)
	noError(t, err)
	key := tr.store.prefix + e.key()
	good := m.Objects()[key]
	bad := append([]byte(nil), good...)
	bad[segment.HeaderSize]++
	m.Set(key, bad)
	var gets atomic.Int64
	m.Decide = func(_ int, op, k string) storetest.Fate {
		if k == key && op == "get" {
			gets.Add(1)
		}
		return storetest.Fine
	}
	if err := read(); !errors.Is(err, ErrCorrupt) || gets.Load() != 2 {
		t.Errorf("a damaged object: %v after %d requests", err, gets.Load())
	}
	m.Set(key, nil)
	if err := read(); !errors.Is(err, ErrCorrupt) {
		t.Errorf("an object that is gone: %v", err)
	}
	m.Set(key, good)
	if err := read(); err != nil {
		t.Error(err)
	}
}

// TestNothingDroppedUnconfirmed: each way in which the bucket may not have a segment keeps it.
func TestNothingDroppedUnconfirmed(t *testing.T) {
	m := new(storetest.Memory)
	dir := newStream(t, 64)
	tr := openTier(t, dir, m, Options{Patience: -1})
	policy := retention.Policy{KeepRecords: 1}
	if _, err := stream.Alter(dir, stream.Change{Tier: new(`{}`), Retention: &policy}, stream.OpenOptions{}); err != nil {
		t.Fatal(err)
	}
	s, err := stream.Open(dir, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	keeps := func(what string, n int) {
		t.Helper()
		gone, err := s.Retain(policy, false)
		if len(gone) != n {
			t.Fatalf("%s: %d segments were dropped, want %d, %v", what, len(gone), n, err)
		}
	}
	keeps("nobody confirms", 0)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if s, err = stream.Open(dir, attach(t, tr)); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	keeps("nothing was uploaded", 0)
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	m.Decide = func(_ int, op, _ string) storetest.Fate {
		if op == "head" {
			return storetest.Done
		}
		return storetest.Fine
	}
	keeps("no answers", 0)
	m.Decide = nil
	key := tr.store.prefix + tr.seen().Entries[0].key()
	body := m.Objects()[key]
	m.Set(key, body[:len(body)-1])
	keeps("one object was cut", 6)
	m.Set(key, body)
	keeps("all is there", 1)
}
