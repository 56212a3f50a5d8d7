package tier

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

func signingKey(t *testing.T) (evidence.Options, evidence.PublicKeys) {
	private, public, err := evidence.GenerateKey("venue")
	noError(t, err)
	key, err := evidence.ParseKey([]byte(private))
	noError(t, err)
	return evidence.Options{Keys: []evidence.Key{key}, Interval: time.Hour}, evidence.PublicKeys{public}
}

// A signedStream has tamper evidence, a running signer and a bucket in memory.
type signedStream struct {
	*stream.Stream
	t    *testing.T
	m    *storetest.Memory
	tr   *Tier
	o    evidence.Options
	keys evidence.PublicKeys
}

func newSigned(t *testing.T, records int) *signedStream {
	x := newUnsigned(t, records)
	_, err := evidence.Enable(t.Context(), x.Stream, x.o)
	noError(t, err)
	return x
}

// newUnsigned is newSigned before evidence.Enable.
func newUnsigned(t *testing.T, records int) *signedStream {
	x := &signedStream{t: t, m: new(storetest.Memory)}
	x.o, x.keys = signingKey(t)
	dir := newStreamOf(t, records, stream.Options{Schema: fills, Capacity: 8})
	x.tr = openTier(t, dir, x.m, Options{Patience: -1})
	o := attach(t, x.tr)
	o.Evidence = evidence.Serve(x.o)
	var err error
	x.Stream, err = stream.Open(dir, o)
	noError(t, err)
	t.Cleanup(func() { _ = x.Close() }) // a test may have closed it
	_, err = x.Alter(stream.Change{Tier: new(`{"url": "s3://bucket"}`)})
	noError(t, err)
	return x
}

func (x *signedStream) checkpoint() evidence.Checkpoint {
	x.t.Helper()
	c, err := evidence.Of(x.Stream).Checkpoint(x.t.Context())
	noError(x.t, err)
	return c
}

func (x *signedStream) upload() UploadReport {
	x.t.Helper()
	r, err := x.tr.Upload(x.t.Context())
	noError(x.t, err)
	return r
}

// grow signs entries until the log has more than that many files.
func (x *signedStream) grow(files int64) {
	for range files*evidencelog.ChunkSize/evidence.TextMax + 1 {
		_, err := evidence.Of(x.Stream).RecordRepair(x.t.Context(), "", strings.Repeat("x", evidence.TextMax))
		noError(x.t, err)
	}
}

func (x *signedStream) restore() string {
	x.t.Helper()
	dest := filepath.Join(x.t.TempDir(), "restored")
	_, err := Restore(x.t.Context(), x.m, x.tr.id(), dest, Options{})
	noError(x.t, err)
	if r, err := verify.Stream(x.t.Context(), dest); err != nil || !r.OK {
		x.t.Fatalf("the restored stream: %+v, %v", r, err)
	}
	return dest
}

func (x *signedStream) logOf(dir string) *evidence.Log {
	r, err := stream.OpenReader(dir)
	noError(x.t, err)
	x.t.Cleanup(func() { noError(x.t, r.Close()) })
	l, err := evidence.Open(r, x.o)
	noError(x.t, err)
	return l
}

func (x *signedStream) verified(l *evidence.Log, against ...evidence.Checkpoint) evidence.Report {
	x.t.Helper()
	r, err := l.Verify(x.t.Context(), evidence.VerifyOptions{Against: against, Keys: x.keys})
	noError(x.t, err)
	return r
}

func TestEvidenceIsRestored(t *testing.T) {
	longtest.Slow(t)
	x := newSigned(t, 20)
	old := x.checkpoint()
	x.grow(1)
	x.upload()
	full := x.tr.seen().evidenceRefs()[evidencelog.Name(1, 0)]
	if x.upload().Roots != 0 || full.Size != evidencelog.ChunkSize {
		t.Fatalf("a root without news, or the first file is %+v", full)
	}
	appendRecords(t, x.Stream, 3, 7)
	x.checkpoint()
	x.upload()
	if r := x.verified(x.logOf(x.restore()), old); r.Verified != 20 || r.Checkpoint.Size != 23 || len(r.Notes) != 1 {
		t.Errorf("a copy without the newest records: %+v", r)
	}
	for round := range 3 {
		appendRecords(t, x.Stream, 1, 7)
		newest := x.checkpoint()
		_, err := x.tr.ShipTail(t.Context())
		noError(t, err)
		if r := x.verified(x.logOf(x.restore()), old, newest); r.Checkpoint != newest || len(r.Notes) > 0 {
			t.Errorf("round %d: %+v, want %v", round, r, newest)
		}
	}
	for key, b := range x.m.Objects() {
		if p, ok := parsePiece(strings.TrimPrefix(key, x.tr.store.prefix)); ok {
			if _, files, _, err := decodePiece(p, b); err != nil || len(takeExtents(files)[0].frames) > 2000 {
				t.Errorf("%s repeats old frames: %v", key, err)
			}
		}
	}
	root := x.tr.seen()
	if now := root.evidenceRefs()[evidencelog.Name(1, 0)]; now != full {
		t.Errorf("the full file was stored again: %+v", now)
	}
	b, err := root.encode()
	noError(t, err)
	if err := metafile.DecodeSidecarUpTo(rootVersionAltered, "", b, new(manifest)); !errors.Is(err, ErrVersion) {
		t.Errorf("an older release reads the root: %v", err)
	}
	if r, err := x.tr.Verify(t.Context(), VerifyOptions{Deep: true, Orphans: true}); err != nil ||
		len(r.Problems)+len(r.Orphans) > 0 {
		t.Errorf("%+v, %v", r, err)
	}
	dest := x.restore()
	noError(t, openTier(t, dest, x.m, Options{}).Adopt(t.Context()))
	if c, err := x.logOf(x.restore()).Checkpoint(t.Context()); err != nil || c != x.checkpoint() {
		t.Errorf("after an adoption: %v, %v", c, err)
	}
}

func TestEvidenceOutlivesAnOlderTail(t *testing.T) {
	x := &signedStream{t: t, m: new(storetest.Memory)}
	x.o, x.keys = signingKey(t)
	x.tr, x.Stream = newLive(t, x.m, 3)
	_, err := x.Alter(stream.Change{SyncEvery: new(time.Hour)})
	noError(t, err)
	d, err := dictionary.Of(x.Stream)
	noError(t, err)
	_, err = d.Learn(x.tr.dir, "qty", "shipped")
	noError(t, err)
	_, err = x.tr.ShipTail(t.Context())
	noError(t, err)
	_, err = d.Learn(x.tr.dir, "qty", "signed")
	noError(t, err)
	c, err := evidence.Enable(t.Context(), x.Stream, x.o)
	noError(t, err)
	x.upload()
	if r := x.verified(x.logOf(x.restore()), c); r.Verified != 19 {
		t.Errorf("%+v", r)
	}
}

func TestEvidenceRollbackIsRefused(t *testing.T) {
	for _, inTail := range []bool{false, true} {
		x := newSigned(t, 16)
		x.upload()
		short, err := x.tr.evidenceLog(1).Scan(0, nil)
		noError(t, err)
		appendRecords(t, x.Stream, 2, 7)
		newest := x.checkpoint()
		if _, err = x.tr.ShipTail(t.Context()); !inTail {
			x.upload()
		}
		noError(t, err, x.Close(), x.tr.evidenceLog(1).Truncate(short))
		x.tr = openTier(t, x.tr.dir, x.m, Options{})
		for _, state := range []string{"shorter", "different"} {
			if _, err := x.tr.Upload(t.Context()); !errors.Is(err, ErrForked) {
				t.Errorf("tail %v, a %s log: %v", inTail, state, err)
			}
			_, err = x.logOf(x.tr.dir).RecordRepair(t.Context(), "", strings.Repeat("x", 2000))
			noError(t, err)
		}
		_, err = x.logOf(x.tr.dir).NewGeneration(t.Context(), evidence.Start{Reason: "rolled back"})
		noError(t, err)
		x.upload()
		if r := x.verified(x.logOf(x.restore()), newest); r.Checkpoint.Generation != 2 {
			t.Errorf("tail %v: %+v", inTail, r)
		}
	}
}

func TestEvidenceSurvivesExpiry(t *testing.T) {
	x := newSigned(t, 40)
	old, live := x.checkpoint(), evidence.Of(x.Stream)
	x.upload()
	_, err := x.Retain(retention.Policy{KeepRecords: 8}, false)
	noError(t, err)
	if r := x.verified(live, old); r.Verified != 40 {
		t.Errorf("with tiered records: %+v", r)
	}
	o := ExpireOptions{Before: 16_000}
	if _, err := x.tr.Expire(t.Context(), o); !errors.Is(err, stream.ErrNoSigner) || x.tr.seen().Floor != 0 {
		t.Fatalf("without a key: %v", err)
	}
	x.tr.o.Evidence = x.o
	if r, err := x.tr.Expire(t.Context(), o); err != nil || r.First != 16 {
		t.Fatalf("%+v, %v", r, err)
	}
	tiered, _ := newReader(t, x.tr, 0)
	local, err := evidence.Open(tiered, evidence.Options{})
	noError(t, err)
	for name, l := range map[string]*evidence.Log{"local": local, "restored": x.logOf(x.restore())} {
		r := x.verified(l, old)
		if r.Verified != 24 || len(r.Removed) != 1 || r.Removed[0].Range != (evidence.Range{To: 16}) {
			t.Errorf("%s: %+v", name, r)
		}
		p, err := l.Prove(t.Context(), 16, old)
		noError(t, err)
		_, err = p.Check(x.keys)
		noError(t, err)
	}
}

func TestExpiryBeforeEvidenceIsLogged(t *testing.T) {
	x := newUnsigned(t, 40)
	x.upload()
	if r, err := x.tr.Expire(t.Context(), ExpireOptions{Before: 16_000}); err != nil || r.First != 16 {
		t.Fatalf("%+v, %v", r, err)
	}
	_, err := evidence.Enable(t.Context(), x.Stream, x.o)
	noError(t, err)
	old := x.checkpoint()
	x.upload()
	_, err = x.Retain(retention.Policy{KeepRecords: 8}, false)
	noError(t, err)
	r := x.verified(evidence.Of(x.Stream), old)
	if r.Verified != 24 || len(r.Removed) != 1 || r.Removed[0].Range != (evidence.Range{To: 16}) {
		t.Errorf("%+v", r)
	}
}

func TestLostEvidenceInTheBucket(t *testing.T) {
	longtest.Slow(t)
	x := newSigned(t, 16)
	old := x.checkpoint()
	x.grow(1)
	x.upload()
	last := x.tr.seen().evidenceRefs()[evidencelog.Name(1, 1)]
	noError(t, x.m.Delete(t.Context(), x.tr.store.prefix+last.key(), ""))
	dest := t.TempDir()
	if _, err := Restore(t.Context(), x.m, x.tr.id(), dest, Options{}); !errors.Is(err, ErrCorrupt) {
		t.Errorf("restore: %v", err)
	}
	if r, err := Salvage(t.Context(), x.m, x.tr.id(), dest, Options{}); err != nil || !r.Damaged {
		t.Fatalf("salvage: %+v, %v", r, err)
	}
	x.verified(x.logOf(dest), old)
	_, err := x.tr.Repair(t.Context(), false)
	noError(t, err)
	x.verified(x.logOf(x.restore()), x.checkpoint())
}

func TestEvidenceOfAReplicaIsUploaded(t *testing.T) {
	x := newSigned(t, 16)
	old := x.checkpoint()
	snap, err := x.Snapshot()
	noError(t, err)
	defer func() { noError(t, snap.Close()) }()
	files, err := x.tr.filesAt(tierapi.Cut{Settings: x.Info().Tier})
	noError(t, err)
	noError(t, x.tr.fsys.Mkdir(filepath.Join(x.tr.dir, metafile.Tier)))
	noError(t, x.tr.upload(t.Context(), &source{snap: snap, durable: 16, files: files}, new(UploadReport)))
	x.verified(x.logOf(x.restore()), old)
	if end, isCopy, err := evidencelog.CopyEnd(disk.OS(), x.restore()); err != nil || !isCopy || end != 16 {
		t.Errorf("the marker: %d, %v, %v", end, isCopy, err)
	}
}

func TestHostExpiresOnlyWithASigner(t *testing.T) {
	o, _ := signingKey(t)
	withHosted(t, stream.Options{Evidence: evidence.Serve(o)}, Settings{KeepDays: 1}, func(h *hosted) {
		_, err := evidence.Enable(h.t.Context(), h.Stream, o)
		noError(h.t, err)
		h.add(16)
		h.after(time.Minute)
		_, err = h.Alter(stream.Change{Retention: &retention.Policy{KeepRecords: 1}})
		noError(h.t, err, h.Close())
		time.Sleep(48 * time.Hour)

		var log bytes.Buffer
		host := Serve(Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
		h.Stream, err = stream.Open(h.Info().Dir, stream.OpenOptions{Tier: host})
		noError(h.t, err)
		h.after(10 * time.Minute)
		noError(h.t, h.Close())
		if n := strings.Count(log.String(), stream.ErrNoSigner.Error()); n != 2 {
			h.t.Errorf("want one failure to expire and one to drop: %s", &log)
		}

		h.Stream, err = stream.Open(h.Info().Dir, stream.OpenOptions{Tier: host, Evidence: evidence.Serve(o)})
		noError(h.t, err)
		h.after(time.Minute)
		entries, err := evidence.Of(h.Stream).Entries(h.t.Context(), 0, 100)
		noError(h.t, err)
		if !slices.ContainsFunc(entries, func(e evidence.Entry) bool {
			return e.Kind == evidence.KindDelete && fmt.Sprint(e.Ranges) == fmt.Sprint([]evidence.Range{{To: 16}})
		}) {
			h.t.Errorf("no deletion in %+v", entries)
		}
	})
}
