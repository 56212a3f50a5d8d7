package tier

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// An interleaved bucket calls meanwhile once, before the first request whose operation and key match.
type interleaved struct {
	bucket.Bucket
	op, part  string
	meanwhile func()
	done      atomic.Bool
}

func (b *interleaved) before(op, key string) {
	if op == b.op && strings.Contains(key, b.part) && !b.done.Swap(true) {
		b.meanwhile()
	}
}

func (b *interleaved) Put(ctx context.Context, key string, body bucket.Content, o bucket.PutOptions) error {
	b.before("put", key)
	return b.Bucket.Put(ctx, key, body, o)
}

func (b *interleaved) Get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	b.before("get", key)
	return b.Bucket.Get(ctx, key, off, n)
}

func (b *interleaved) Head(ctx context.Context, key string) (bucket.Object, error) {
	b.before("head", key)
	return b.Bucket.Head(ctx, key)
}

func (b *interleaved) List(ctx context.Context, prefix string) iter.Seq2[bucket.Object, error] {
	b.before("list", prefix)
	return b.Bucket.List(ctx, prefix)
}

func TestObjectsOfARunningUploadAreNoOrphans(t *testing.T) {
	m := new(storetest.Memory)
	a := newArchive(t, m)
	unused := fmt.Sprintf("%s/files/%020d-%s", a.tr.id(), 2, Sum{})
	m.Set(unused, []byte("of an upload that lost a race"))
	b := &interleaved{Bucket: m, op: "put", part: rootPrefix, meanwhile: func() {
		if r := a.verify(); len(r.Problems) > 0 || len(r.Orphans) != 1 || r.Orphans[0].Key != unused {
			t.Errorf("want only %s as an orphan: %+v", unused, r)
		}
	}}
	noError(t, a.upload(openTier(t, a.tr.dir, b, a.options()), 12)) // segments, a part and small files
	b.done.Store(false)
	noError(t, openTier(t, a.tr.dir, b, a.options()).AddTable(t.Context(), 32, 40, strings.NewReader("table")))
	if !b.done.Load() {
		t.Error("no root was committed")
	}
}

func TestSegmentCommittedAndDroppedDuringVerify(t *testing.T) {
	m := new(storetest.Memory)
	a := newArchive(t, m)
	appendRecords(t, a.s, 4, 7)
	noError(t, a.s.Seal(), a.s.Sync())
	segment, _ := a.tr.localCopy(56, "")
	_, err := a.tr.storeSegment(t.Context(), segment)
	noError(t, err)
	b := &interleaved{Bucket: m, op: "head", part: catalogPrefix, meanwhile: func() {
		noError(t, a.upload(a.tr, 8))
		_, err := a.s.Retain(retention.Policy{KeepRecords: 8}, false)
		noError(t, err)
	}}
	r, err := openTier(t, a.tr.dir, b, Options{}).Verify(t.Context(), VerifyOptions{Orphans: true})
	if err != nil || !b.done.Load() || len(r.Problems)+len(r.Warnings)+len(r.Orphans) > 0 {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestVerifyDuringTheFirstUpload(t *testing.T) {
	m, dir := new(storetest.Memory), newStream(t, 32)
	b := &interleaved{Bucket: m, op: "put", part: rootPrefix, meanwhile: func() {
		r, err := openTier(t, dir, m, Options{}).Verify(t.Context(), VerifyOptions{})
		if !errors.Is(err, ErrNone) || len(r.Problems) > 0 {
			t.Errorf("%+v, %v", r, err)
		}
	}}
	_, err := openTier(t, dir, b, Options{}).Upload(t.Context())
	noError(t, err)
}

func TestVerifyWhileANewBucketCatchesUp(t *testing.T) {
	dir := newStream(t, 80)
	setURL := func(url string) {
		s, err := stream.Open(dir, stream.OpenOptions{})
		noError(t, err)
		_, err = s.Alter(stream.Change{Tier: new(Settings{URL: url}.String())})
		noError(t, err, s.Close())
	}
	setURL("file:///old")
	_, err := openTier(t, dir, new(storetest.Memory), Options{}).Upload(t.Context())
	noError(t, err)
	setURL("file:///new")
	m := new(storetest.Memory)
	b := &interleaved{Bucket: m, op: "put", part: rootKey(2), meanwhile: func() {
		r, err := openTier(t, dir, m, Options{}).Verify(t.Context(), VerifyOptions{})
		if err != nil || len(r.Problems) > 0 || !mentions(r.Warnings, "[32, 80)") {
			t.Errorf("%+v, %v", r, err)
		}
	}}
	if _, err = openTier(t, dir, b, Options{entriesMax: 4}).Upload(t.Context()); err != nil || !b.done.Load() {
		t.Errorf("no second root: %v", err)
	}
}

// An upload deletes the old pieces of the tail that its root replaces.
func TestTailReplacedWhileItIsRead(t *testing.T) {
	for _, op := range []string{"list", "get", "head"} {
		m := new(storetest.Memory)
		a := newArchive(t, m)
		b := &interleaved{Bucket: m, op: op, part: tailPrefix, meanwhile: func() {
			m.Tick(2 * tailKept)
			noError(t, a.upload(a.tr, 4), a.tr.sweepTail(t.Context(), a.tr.seen()))
		}}
		if a.b = b; op != "head" {
			noError(t, a.restore(64))
		} else if r := a.verify(); len(r.Problems) > 0 {
			t.Errorf("%+v", r)
		}
		if !b.done.Load() {
			t.Errorf("no %s of a piece", op)
		}
	}
}

func TestSweepKeepsTheFilesOfTheNewestRoot(t *testing.T) {
	m := new(storetest.Memory)
	a := newArchive(t, m)
	earlier := a.tr.seen()
	_, err := a.s.Alter(stream.Change{Retention: &retention.Policy{KeepRecords: 1000}})
	noError(t, err, a.upload(a.tr, 0))
	m.Tick(2 * graceDefault)
	next := earlier.clone() // as a repair makes it while the root in between cannot be read
	next.Number = a.tr.seen().Number + 1
	noError(t, a.tr.store.commit(t.Context(), next),
		a.tr.sweepFiles(t.Context(), next, graceDefault, new(ExpireReport)))
	for _, f := range next.Files {
		if len(a.keys(f.key())) != 1 {
			t.Errorf("%s was deleted", f.Name)
		}
	}
}

func TestHostResumesAfterAllRootsWereReplaced(t *testing.T) {
	withHosted(t, stream.Options{}, Settings{TailSeconds: 5}, func(h *hosted) {
		for range 3 {
			h.add(8)
			h.after(time.Minute)
		}
		h.add(1)
		h.after(time.Minute)
		tr, _, err := OpenStream(h.Info().Dir, Options{})
		noError(h.t, err)
		prefix := filepath.Join(h.archive, tr.id())
		noError(h.t, os.RemoveAll(filepath.Join(prefix, rootPrefix)), os.Remove(filepath.Join(prefix, hintKey)))
		_, err = tr.Repair(h.t.Context(), false)
		noError(h.t, err)
		h.add(1)
		if got := h.after(time.Minute).Tier; got.SafeSeq != 26 {
			h.t.Errorf("after the repair: %+v", got)
		}
	})
}
