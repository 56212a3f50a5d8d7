package tier

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

var fills = mustSchema()

func mustSchema() *schema.Schema {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I64, Scale: 2},
		schema.Field{Name: "qty", Kind: schema.U32})
	if err != nil {
		panic(err)
	}
	return s
}

// appendRecords appends n records; their prices follow from their numbers and seed.
func appendRecords(t testing.TB, s *stream.Stream, n int, seed int64) {
	t.Helper()
	rows := make([]byte, n*fills.Width())
	from := int64(s.Cursors().Appended)
	for i := range n {
		rec := rows[i*fills.Width():]
		schema.PutTime(rec, (from+int64(i))*1000)
		_ = fills.PutInt(rec, 0, 10_000+(from+int64(i))*seed%997) // fits
		_ = fills.PutUint(rec, 1, uint64(1+(from+int64(i))%9))
	}
	if _, _, err := s.Append(rows); err != nil {
		t.Fatal(err)
	}
}

// newStream makes a stream of records in segments of eight, closed, the last one sealed.
func newStream(t testing.TB, records int) (dir string) {
	t.Helper()
	return newStreamOf(t, records, stream.Options{Schema: fills, Capacity: 8, Durability: stream.Os})
}

func newStreamOf(t testing.TB, records int, o stream.Options) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "fills")
	s, err := stream.Create(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	for at, n := 0, 2*o.Capacity; at < records; at += n {
		appendRecords(t, s, min(n, records-at), 7)
	}
	if err := s.Seal(); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return dir
}

func openTier(t testing.TB, dir string, b bucket.Bucket, o Options) *Tier {
	t.Helper()
	o.retryUnit = time.Microsecond
	tr, err := Open(dir, b, o)
	if err != nil {
		t.Fatal(err)
	}
	return tr
}

// checkBucket fails unless the newest root lists just the sealed segments of dir, below end,
// and every object that it names is there and right.
func checkBucket(t testing.TB, m *storetest.Memory, dir string, end uint64) {
	t.Helper()
	if err := bucketError(t, m, dir, end); err != nil {
		t.Fatal(err)
	}
}

func bucketError(t testing.TB, m *storetest.Memory, dir string, end uint64) error {
	tr := openTier(t, dir, m, Options{})
	r, err := tr.store.newest(t.Context(), 0)
	if err != nil {
		return err
	}
	if r.End != end {
		return fmt.Errorf("root %d ends at %d, want %d", r.Number, r.End, end)
	}
	objects := m.Objects()
	has := func(key string, sum Sum) error {
		if b, ok := objects[tr.store.prefix+key]; !ok || sha256.Sum256(b) != sum {
			return fmt.Errorf("%s: there %v, or with another checksum", key, ok)
		}
		return nil
	}
	for _, f := range r.Files {
		if err := has(f.key(), f.SHA256); err != nil {
			return err
		}
	}
	v := &view{store: tr.store, root: r}
	for seq := uint64(0); seq < end; {
		e, ok, err := v.at(t.Context(), seq)
		if err != nil || !ok || e.First != seq {
			return fmt.Errorf("at %d: entry from %d, %v, %v", seq, e.First, ok, err)
		}
		if err := has(e.key(), e.SHA256); err != nil {
			return err
		}
		local, err := os.ReadFile(filepath.Join(dir, segment.Name(seq)))
		if err != nil || sha256.Sum256(local) != e.SHA256 {
			return fmt.Errorf("segment %d isn't the local one: %v", seq, err)
		}
		seq = e.end()
	}
	return nil
}

// TestUpload: what is sealed goes up once; a second run without news sends no request that
// writes.
func TestUpload(t *testing.T) {
	dir := newStream(t, 20)
	m := new(storetest.Memory)
	tr := openTier(t, dir, m, Options{})
	r, err := tr.Upload(t.Context())
	if err != nil || r.Segments != 3 || r.End != 20 || r.Roots != 1 {
		t.Fatalf("%+v, %v", r, err)
	}
	checkBucket(t, m, dir, 20)
	n := m.Requests()
	if r, err = tr.Upload(t.Context()); err != nil || r.Segments != 0 || r.Roots != 0 || m.Requests() != n {
		t.Errorf("without news: %+v, %v, %d requests", r, err, m.Requests()-n)
	}
	if r, err = openTier(t, dir, m, Options{}).Upload(t.Context()); err != nil || r.Segments != 0 || r.Roots != 0 {
		t.Errorf("in another process, without news: %+v, %v", r, err)
	}
	s, err := stream.Open(dir, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	appendRecords(t, s, 12, 7)
	if err := s.Seal(); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if r, err = tr.Upload(t.Context()); err != nil || r.Segments != 2 || r.End != 32 {
		t.Errorf("after more records: %+v, %v", r, err)
	}
	checkBucket(t, m, dir, 32)
}

// TestUploadKilled: the uploader dies at each request in turn, before the request arrives or
// before its answer does. What is in the bucket then is right, and the next one finishes.
func TestUploadKilled(t *testing.T) {
	longtest.Slow(t)
	dir := newStream(t, 40)
	for _, fate := range []storetest.Fate{storetest.Lost, storetest.Done} {
		for k := 0; ; k++ {
			if err := os.RemoveAll(filepath.Join(dir, metafile.Tier)); err != nil {
				t.Fatal(err)
			}
			m := &storetest.Memory{Decide: func(n int, _, _ string) storetest.Fate {
				switch {
				case n < k:
					return storetest.Fine
				case n == k:
					return fate
				}
				return storetest.Lost
			}}
			_, err := openTier(t, dir, m, Options{Patience: -1}).Upload(t.Context())
			m.Decide = nil
			if err == nil && m.Requests() <= k {
				if k < 10 {
					t.Fatalf("an upload of %d requests", k)
				}
				break
			}
			if err != nil && !errors.Is(err, storetest.ErrCut) {
				t.Fatalf("killed at request %d: %v", k, err)
			}
			if _, err := openTier(t, dir, m, Options{}).Upload(t.Context()); err != nil {
				t.Fatalf("after a death at request %d: %v", k, err)
			}
			checkBucket(t, m, dir, 40)
		}
	}
}

// TestUploadCut: one request after the other fails once, and the upload goes on by itself.
func TestUploadCut(t *testing.T) {
	dir := newStream(t, 24)
	for _, fate := range []storetest.Fate{storetest.Lost, storetest.Done} {
		for k, requests := 0, 1; k < requests; k++ {
			if err := os.RemoveAll(filepath.Join(dir, metafile.Tier)); err != nil {
				t.Fatal(err)
			}
			m := &storetest.Memory{Decide: func(n int, _, _ string) storetest.Fate {
				if n == k {
					return fate
				}
				return storetest.Fine
			}}
			r, err := openTier(t, dir, m, Options{}).Upload(t.Context())
			if err != nil || r.End != 24 {
				t.Fatalf("request %d failed: %+v, %v", k, r, err)
			}
			requests = m.Requests()
			checkBucket(t, m, dir, 24)
		}
	}
}

// TestUploadTogether: two replicas of a stream, of one owner, upload at the same time.
// Each segment is listed once, and nobody fails.
func TestUploadTogether(t *testing.T) {
	for round := range 5 {
		a := newStream(t, 8*(1+round))
		b := filepath.Join(t.TempDir(), "replica")
		if err := os.CopyFS(b, os.DirFS(a)); err != nil {
			t.Fatal(err)
		}
		m := new(storetest.Memory)
		var wg sync.WaitGroup
		for _, dir := range []string{a, b} {
			tr := openTier(t, dir, m, Options{Owner: "cluster"})
			wg.Go(func() {
				if r, err := tr.Upload(t.Context()); err != nil || r.End != stream.Seq(8*(1+round)) {
					t.Errorf("%+v, %v", r, err)
				}
			})
		}
		wg.Wait()
		checkBucket(t, m, a, uint64(8*(1+round)))
	}
}

// TestFenced: a copy of the stream that isn't the one that began to upload stores nothing.
func TestFenced(t *testing.T) {
	dir := newStream(t, 16)
	m := new(storetest.Memory)
	if _, err := openTier(t, dir, m, Options{}).Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	before := len(m.Objects())
	dest := filepath.Join(t.TempDir(), "copy")
	engine := stream.Internal(access.Key{}).BackupEngine(disk.OS())
	if err := backup.Restore(t.Context(), engine, dir, dest); err != nil {
		t.Fatal(err)
	}
	s, err := stream.Open(dest, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	appendRecords(t, s, 8, 3)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := openTier(t, dest, m, Options{}).Upload(t.Context()); !errors.Is(err, ErrFenced) {
		t.Errorf("%v, want ErrFenced", err)
	}
	if n := len(m.Objects()); n != before {
		t.Errorf("%d objects, %d before", n, before)
	}
}

// TestForked: a clone with all of the stream's files, its owner too, has gone its own way.
// Whoever comes second is told, and nothing is overwritten.
func TestForked(t *testing.T) {
	dir := newStream(t, 16)
	m := new(storetest.Memory)
	if _, err := openTier(t, dir, m, Options{}).Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	clone := filepath.Join(t.TempDir(), "clone")
	if err := os.CopyFS(clone, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	for i, d := range []string{dir, clone} {
		s, err := stream.Open(d, stream.OpenOptions{})
		if err != nil {
			t.Fatal(err)
		}
		appendRecords(t, s, 16, int64(11+i))
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := openTier(t, dir, m, Options{}).Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	hideOriginal(t, clone)
	_, err := openTier(t, clone, m, Options{}).Upload(t.Context())
	if !errors.Is(err, ErrForked) {
		t.Errorf("%v, want ErrForked", err)
	}
	checkBucket(t, m, dir, 32)
}

// TestParts: a root has a bounded number of entries; the others are found in parts.
func TestParts(t *testing.T) {
	const records = 8*4*2 + 8*3
	dir := newStream(t, records)
	m := new(storetest.Memory)
	r, err := openTier(t, dir, m, Options{entriesMax: 4}).Upload(t.Context())
	if err != nil || r.End != records || r.Roots != 3 {
		t.Fatalf("%+v, %v", r, err)
	}
	checkBucket(t, m, dir, records)
	root, err := openTier(t, dir, m, Options{}).store.newest(t.Context(), 0)
	if err != nil || len(root.Parts) != 2 || len(root.Entries) != 3 {
		t.Errorf("%d parts, %d entries, %v", len(root.Parts), len(root.Entries), err)
	}
}

// TestRemove: what the Tier keeps in the stream's directory goes with the stream.
func TestRemove(t *testing.T) {
	dir := newStream(t, 8)
	if _, err := openTier(t, dir, new(storetest.Memory), Options{}).Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := stream.Remove(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the directory is still there: %v", err)
	}
}

// TestUploadDamaged: a damaged segment isn't stored, nor is what follows it.
func TestUploadDamaged(t *testing.T) {
	dir := newStream(t, 80)
	path := filepath.Join(dir, segment.Name(8))
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b[segment.HeaderSize+3]++
	if err := os.WriteFile(path, b, 0o640); err != nil {
		t.Fatal(err)
	}
	m := new(storetest.Memory)
	r, err := openTier(t, dir, m, Options{}).Upload(t.Context())
	if !errors.Is(err, ErrCorrupt) || r.End != 8 {
		t.Errorf("%+v, %v", r, err)
	}
	for key := range m.Objects() {
		if strings.Contains(key, fmt.Sprintf("segments/%020d", 8)) {
			t.Errorf("%s was stored", key)
		}
	}
}

// TestSealedAgain: after a crash the same records may be sealed at another time. The object
// that is there is taken.
func TestSealedAgain(t *testing.T) {
	dir := newStream(t, 16)
	tr := openTier(t, dir, new(storetest.Memory), Options{})
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	e := tr.seen().Entries[1]
	m := tr.store.b.(*storetest.Memory)
	other := append([]byte(nil), m.Objects()[tr.store.prefix+e.key()]...)
	h, err := segment.DecodeHeader(other)
	if err != nil {
		t.Fatal(err)
	}
	h.SealedAt++
	h.Append(other[:0])
	fresh := &storetest.Memory{}
	if err := fresh.Put(t.Context(), tr.store.prefix+e.key(), strings.NewReader(string(other)),
		bucket.PutOptions{SHA256: sha256.Sum256(other)}); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(dir, metafile.Tier)); err != nil {
		t.Fatal(err)
	}
	again := openTier(t, dir, fresh, Options{})
	if _, err := again.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := again.seen().Entries[1]; got.SHA256 != sha256.Sum256(other) {
		t.Error("the entry doesn't describe the object that is there")
	}
	other[len(other)/2]++
	fresh.Set(tr.store.prefix+e.key(), other)
	fresh.Set(tr.store.prefix+rootKey(1), nil)
	fresh.Set(tr.store.prefix+hintKey, nil)
	if _, err := openTier(t, dir, fresh, Options{}).Upload(t.Context()); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a rotten object under the key: %v, want ErrCorrupt", err)
	}
}
