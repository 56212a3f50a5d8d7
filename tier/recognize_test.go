package tier

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// A share is a directory that can be replaced by an empty mount point.
type share struct {
	t    *testing.T
	path string
}

func newShare(t *testing.T) share {
	s := share{t, filepath.Join(t.TempDir(), "mnt")}
	noError(t, os.Mkdir(s.path, 0o700))
	return s
}

func (s share) settings() Settings { return Settings{URL: "file://" + filepath.ToSlash(s.path)} }

func (s share) open() bucket.Bucket {
	b, err := bucket.Open(s.settings().URL, bucket.Options{})
	noError(s.t, err)
	return b
}

func (s share) unmount() { noError(s.t, os.Rename(s.path, s.path+".away"), os.Mkdir(s.path, 0o700)) }

// mount fails the test if anything was made in the mount point.
func (s share) mount() {
	s.t.Helper()
	noError(s.t, os.Remove(s.path), os.Rename(s.path+".away", s.path))
}

func (s share) attach(dir string) {
	_, err := stream.Alter(dir, stream.Change{Tier: new(s.settings().String())}, stream.OpenOptions{})
	noError(s.t, err)
}

func uploadDir(t *testing.T, dir string) error {
	tr, _, err := OpenStream(dir, Options{})
	noError(t, err)
	_, err = tr.Upload(t.Context())
	return err
}

func wantUnavailable(t *testing.T, what string, err error) {
	t.Helper()
	if !errors.Is(err, ErrUnavailable) || errors.Is(err, ErrCorrupt) || errors.Is(err, stream.ErrNotFound) {
		t.Errorf("%s: %v, want only ErrUnavailable", what, err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

// archiveOn is newArchive, with the share in the stream's settings.
func archiveOn(t *testing.T, m share) *archive {
	a := newArchive(t, m.open())
	noError(t, errorOf(a.s.Alter(stream.Change{Tier: new(m.settings().String())})), a.upload(a.fresh(), 0))
	noError(t, a.upload(a.tr, 0))
	return a
}

func TestUnmountedBucketIsUnavailable(t *testing.T) {
	m, ctx := newShare(t), t.Context()
	a := archiveOn(t, m)
	reader, _ := newReader(t, a.fresh(), 0)
	snap, err := reader.Snapshot()
	noError(t, err, errorOf(snap.Get(nil, 0)))
	defer snap.Close()
	m.unmount()
	for name, tr := range map[string]*Tier{"running": a.tr, "new": a.fresh()} {
		wantUnavailable(t, name+" upload", a.upload(tr, 8))
		wantUnavailable(t, name+" tail", errorOf(tr.ShipTail(ctx)))
		wantUnavailable(t, name+" expiry", errorOf(tr.Expire(ctx, ExpireOptions{Before: 1 << 40})))
		wantUnavailable(t, name+" table", tr.AddTable(ctx, 32, 40, strings.NewReader("table")))
		wantUnavailable(t, name+" metadata", tr.SetObjects([16]byte{1}, "names").Replace(ctx, "names/x", nil))
		wantUnavailable(t, name+" status", errorOf(tr.Status(ctx)))
		wantUnavailable(t, name+" repair", errorOf(tr.Repair(ctx, false)))
		wantUnavailable(t, name+" adoption", tr.Adopt(ctx))
		wantUnavailable(t, name+" drop", errorOf(tr.Confirm(ctx, []retention.Dropped{{}})))
	}
	wantUnavailable(t, "read", errorOf(snap.Get(nil, 16)))
	wantUnavailable(t, "tier set", Recognize(ctx, a.tr.dir, Settings{URL: m.settings().URL + "/"}))
	if r := a.verify(); !mentions(r.Problems, "mount it") {
		t.Errorf("verify: %+v", r)
	}
	m.mount()
	noError(t, errorOf(snap.Get(nil, 16)), a.upload(a.tr, 0), a.restore(76))
}

// A hooked bucket calls before ahead of each request, and runs one request at a time.
type hooked struct {
	bucket.Bucket
	mu     *sync.Mutex
	before func()
}

func (h hooked) Put(ctx context.Context, key string, body bucket.Content, o bucket.PutOptions) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.before()
	return h.Bucket.Put(ctx, key, body, o)
}

func (h hooked) Get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.before()
	return h.Bucket.Get(ctx, key, off, n)
}

func TestShareVanishesBeforeEachRequest(t *testing.T) {
	for _, first := range []bool{true, false} {
		for at, vanished := 0, true; vanished; at += longtest.Short(3, 1) {
			m, dir := newShare(t), newStream(t, 16)
			m.attach(dir)
			noError(t, bucket.Probe(t.Context(), m.open()), Remember(dir, false))
			if !first {
				noError(t, uploadDir(t, dir))
			}
			s, err := stream.Open(dir, stream.OpenOptions{})
			noError(t, err)
			appendRecords(t, s, 16, 7)
			noError(t, s.Seal(), s.Close())
			requests := 0
			tr := openTier(t, dir, hooked{m.open(), new(sync.Mutex), func() {
				if requests == at {
					m.unmount()
				}
				requests++
			}}, Options{})
			if _, err := tr.Upload(t.Context()); err != nil {
				wantUnavailable(t, "upload", err)
			}
			vanished = requests > at
			if vanished {
				m.mount()
			}
			requests = at + 1 // the share stays
			r, err := tr.Upload(t.Context())
			noError(t, err)
			report, err := tr.Verify(t.Context(), VerifyOptions{Deep: true})
			if err != nil || r.End != 32 || len(report.Problems) > 0 || at > 100 {
				t.Fatalf("request %d: %+v, %+v, %v", at, r, report, err)
			}
		}
	}
}

func TestEmptiedBucketGetsNoManifest(t *testing.T) {
	m := new(storetest.Memory)
	a := newArchive(t, m)
	for key := range m.Objects() {
		m.Set(key, nil)
	}
	wantUnavailable(t, "running", a.upload(a.tr, 8))
	wantUnavailable(t, "new", a.upload(a.fresh(), 0))
	if left := a.keys(""); len(left) > 0 {
		t.Errorf("stored %v", left)
	}
}

// A stream without bucket.json, or without any file that names its bucket, still recognizes it.
func TestBucketIsRecognizedByLessState(t *testing.T) {
	m := newShare(t)
	a := archiveOn(t, m)
	m.unmount()
	for _, name := range []string{bucketFile, uploadedFile, stateFile} {
		noError(t, os.Remove(filepath.Join(a.tr.dir, metafile.Tier, name)))
		wantUnavailable(t, "without "+name, a.upload(a.fresh(), 8))
	}
	m.mount()
}

func TestFirstUploadNeedsTheShareOfOthers(t *testing.T) {
	m, dir, ctx := newShare(t), newStream(t, 16), t.Context()
	m.attach(dir)
	noError(t, uploadDir(t, dir))
	set, backup, restored := filepath.Join(dir, "..", "set"), t.TempDir(), t.TempDir()
	noError(t, errorOf(stream.Backup(ctx, dir, backup)))
	info, err := stream.ReadInfo(dir)
	noError(t, err, errorOf(Restore(ctx, m.open(), metafile.FormatID(info.ID), restored, Options{})))
	p, err := partition.Create(set, partition.Options{Partitions: 2, Key: "qty", Schema: fills})
	noError(t, err, p.Close())
	m.attach(partition.Dir(set, 1))
	m.unmount()
	for _, other := range []string{partition.Dir(set, 1), backup, restored} {
		wantUnavailable(t, other, uploadDir(t, other))
	}
	m.mount()
	noError(t, uploadDir(t, partition.Dir(set, 1)))
}

func TestHostWaitsForItsShare(t *testing.T) {
	withHosted(t, stream.Options{}, Settings{TailSeconds: 5}, func(h *hosted) {
		m := share{h.t, h.archive}
		noError(h.t, h.SetRetention(retention.Policy{KeepRecords: 1}))
		h.add(16)
		h.after(time.Minute)
		m.unmount()
		h.add(16)
		running := h.after(5 * time.Minute)
		h.reopen(func() {})
		for _, got := range []stream.Stats{running, h.after(5 * time.Minute)} {
			if got.Tier.Failures == 0 || got.Tier.EndSeq != 16 || got.FirstSeq > 16 {
				h.t.Errorf("without the share: from %d, %+v", got.FirstSeq, got.Tier)
			}
		}
		m.mount()
		if got := h.after(5 * time.Minute); got.Tier.EndSeq != 32 || got.FirstSeq != 24 {
			h.t.Errorf("with the share: from %d, %+v", got.FirstSeq, got.Tier)
		}
	})
}

func TestOlderArchiveIsFilledAgain(t *testing.T) {
	m := new(storetest.Memory)
	a := newArchive(t, m)
	rollBack := func(old map[string][]byte) {
		for key := range m.Objects() {
			m.Set(key, old[key])
		}
	}
	old := m.Objects()
	for range 2 { // the second piece would follow a gap
		rollBack(old)
		appendRecords(t, a.s, 1, 7)
		noError(t, errorOf(a.tr.ShipTail(t.Context())))
	}
	noError(t, a.restore(62), a.upload(a.fresh(), 10))
	rollBack(old)
	noError(t, a.upload(a.fresh(), 8))
	if !strings.Contains(a.log.String(), "older state") {
		t.Errorf("the log has %q", &a.log)
	}
	noError(t, a.restore(80))
}

func TestSecondUploaderIsNoDamage(t *testing.T) {
	a := newArchive(t, new(storetest.Memory))
	first := a.tr
	noError(t, a.upload(a.fresh(), 10), a.upload(first, 10))
	if strings.Contains(a.log.String(), "damaged") {
		t.Errorf("the log has %q", &a.log)
	}
	noError(t, a.restore(80))
}

// The mount point has an archive of the same stream, which lacks the earlier records.
func TestLaterArchiveIsNotTheStreams(t *testing.T) {
	m := newShare(t)
	a := archiveOn(t, m)
	record := filepath.Join(a.tr.dir, metafile.Tier, uploadedFile)
	before, err := os.ReadFile(record)
	noError(t, err)
	m.unmount()
	noError(t, bucket.Probe(t.Context(), m.open()), Remember(a.tr.dir, true), a.upload(a.fresh(), 0))
	noError(t, os.WriteFile(record, before, 0o600))
	wantUnavailable(t, "upload", a.upload(a.fresh(), 8))
	wantUnavailable(t, "drop", errorOf(a.fresh().Confirm(t.Context(), []retention.Dropped{{}})))
	wantUnavailable(t, "repair", errorOf(a.fresh().Repair(t.Context(), false)))
}

func TestRepairFillsALostBucketFromTheDisk(t *testing.T) {
	m, dir := newShare(t), newStream(t, 16)
	m.attach(dir)
	noError(t, uploadDir(t, dir))
	m.unmount()
	tr, _, err := OpenStream(dir, Options{})
	noError(t, err, errorOf(tr.Repair(t.Context(), false)), uploadDir(t, dir))
	if s, err := tr.Status(t.Context()); err != nil || s.First != 0 || s.End != 16 {
		t.Errorf("%+v, %v", s, err)
	}
}

// A copied bucket has no stored checksums.
type copied struct{ bucket.Bucket }

func (c copied) Head(ctx context.Context, key string) (bucket.Object, error) {
	o, err := c.Bucket.Head(ctx, key)
	o.SHA256 = [32]byte{}
	return o, err
}

func TestBucketWithoutStoredChecksums(t *testing.T) {
	m := new(storetest.Memory)
	noError(t, bucket.Probe(t.Context(), m), bucket.Probe(t.Context(), copied{m}))
	a := newArchive(t, copied{m})
	if !strings.Contains(strings.Join(a.keys(""), " "), segmentAt(0)) || len(a.verify().Problems) > 0 {
		t.Errorf("verify: %+v", a.verify())
	}
	if _, ok := a.tr.localCopy(0, ""); ok {
		t.Error("retention dropped nothing")
	}
	a.punchHole(32, 48)
	noError(t, errorOf(a.fresh().Repair(t.Context(), false)), a.restore(60))

	key := a.keys(segmentAt(48))[0]
	rotten := append([]byte(nil), m.Objects()[key]...)
	rotten[len(rotten)/2]++
	m.Set(key, rotten)
	r, err := a.fresh().Verify(t.Context(), VerifyOptions{})
	if err != nil || !mentions(r.Problems, "[48, 56)") {
		t.Errorf("verify: %+v, %v", r, err)
	}
	chosen := []retention.Dropped{{First: 48, End: 56}}
	if sure, err := a.fresh().Confirm(t.Context(), chosen); len(sure) > 0 {
		t.Errorf("a damaged object is confirmed: %v", err)
	}
}
