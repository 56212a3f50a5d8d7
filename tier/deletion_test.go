package tier

import (
	"context"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
	"example.com/ledger/verify"
)

// A smallDisk has no room for new files until one is removed.
type smallDisk struct {
	disk.FS
	free *int64
}

func fullDisk() smallDisk { return smallDisk{disk.OS(), new(int64)} }

func (d smallDisk) Free(string) (int64, error) { return *d.free, nil }

func (d smallDisk) Create(path string) (disk.File, error) {
	if *d.free == 0 {
		return nil, disk.Classify(&fs.PathError{Op: "create", Path: path, Err: syscall.ENOSPC})
	}
	return d.FS.Create(path)
}

func (d smallDisk) Remove(path string) error {
	e, _ := d.Stat(path)
	*d.free += e.Size
	return d.FS.Remove(path)
}

// A coldBucket has the objects in an archive storage class whose keys contain part.
type coldBucket struct {
	namedMemory
	part string
}

func (c coldBucket) Get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	if strings.Contains(key, c.part) {
		return nil, &bucket.Error{Op: "get", Key: key, Err: bucket.ErrArchived}
	}
	return c.Memory.Get(ctx, key, off, n)
}

func (c coldBucket) Head(ctx context.Context, key string) (bucket.Object, error) {
	o, err := c.Memory.Head(ctx, key)
	if strings.Contains(key, c.part) {
		o.Archive = "GLACIER"
	}
	return o, err
}

// A scene is where an operation runs. The stream keeps 30 days, and has four segments only in the bucket, four in
// both places, and four only on the disk.
type scene struct {
	*keptStream
	at      string // the stream's directory, or a copy
	fsys    disk.FS
	b       bucket.Bucket
	policy  retention.Policy
	corrupt bool // a local segment
}

func newScene(t *testing.T) *scene {
	k := newKeptStream(t, segment.Columns)
	k.set(k.dir, 30)
	k.add(20, 19, 18, 17, 16, 15, 14, 13)
	s := &scene{keptStream: k, at: k.dir, fsys: disk.OS(), b: k.m, policy: retention.Policy{KeepRecords: 1}}
	noError(t, errorOf(k.serve(k.dir)), s.index(stream.IndexOptions{Integers: []string{"px"}}), k.retain(k.dir, 4))
	k.add(3, 2, 1, 0)
	return s
}

func (s *scene) tier() *Tier {
	tr := openTier(s.t, s.at, s.b, Options{entriesMax: 4, Patience: -1})
	tr.fsys = s.fsys
	return tr
}

func (s *scene) index(o stream.IndexOptions) error {
	cache, err := OpenCache(s.t.TempDir(), 0)
	noError(s.t, err)
	defer cache.Close()
	remote := s.tier().NewReader(s.t.Context(), cache)
	defer remote.Close()
	r, err := stream.OpenReaderWith(s.at, stream.ReadOptions{FS: s.fsys, Remote: remote})
	noError(s.t, err)
	defer r.Close()
	return errorOf(r.BuildIndex(s.t.Context(), o))
}

// indexed returns the number of records of which the stream's index has the field px.
func (s *scene) indexed() uint64 {
	r, _ := newReader(s.t, s.keptStream.tier(s.dir), 0)
	snap, err := r.Snapshot()
	noError(s.t, err)
	defer snap.Close()
	records, _ := stream.Internal(access.Key{}).Index(snap).Coverage(1)
	return records
}

func (s *scene) withWriter(f func(*stream.Stream) error) error {
	w, err := streamtest.Open(s.fsys, s.at, attach(s.t, s.tier()))
	if err != nil {
		return err
	}
	defer w.Close()
	return f(w)
}

// deletions are all the operations that remove files or objects with records, or the index.
var deletions = map[string]func(*scene) error{
	"expiry": func(s *scene) error {
		_, _ = s.tier().Expire(s.t.Context(), ExpireOptions{BySettings: true})
		s.m.Tick(2 * day)
		return errorOf(s.tier().Expire(s.t.Context(), ExpireOptions{BySettings: true}))
	},
	"retention": func(s *scene) error {
		return s.withWriter(func(w *stream.Stream) error { return errorOf(w.Retain(s.policy, false)) })
	},
	"rm": func(s *scene) error { // of a copy, or of the original once the bucket has all
		noError(s.t, errorOf(s.serve(s.dir)))
		id := s.tier().id()
		noError(s.t, stream.Remove(s.at))
		if s.at == s.dir {
			noError(s.t, errorOf(Restore(s.t.Context(), s.m, id, s.dir, Options{})))
			noError(s.t, s.keptStream.tier(s.dir).Adopt(s.t.Context()))
			s.fsys = disk.OS()
			return s.index(stream.IndexOptions{Integers: []string{"px"}})
		}
		return nil
	},
	"heal":        func(s *scene) error { s.damage(); return errorOf(s.tier().Heal(s.t.Context(), false)) },
	"heal bucket": func(s *scene) error { s.damage(); return errorOf(s.tier().Repair(s.t.Context(), false)) },
	"repair": func(s *scene) error {
		s.damage()
		return errorOf(verify.Repair(s.t.Context(), s.at, verify.RepairOptions{Apply: true}))
	},
	"compaction": func(s *scene) error {
		return s.withWriter(func(w *stream.Stream) error { return errorOf(w.Compact(s.t.Context())) })
	},
	"new index field": func(s *scene) error { return s.index(stream.IndexOptions{Integers: []string{"px", "qty"}}) },
	"index rebuild":   func(s *scene) error { return s.index(stream.IndexOptions{Rebuild: true}) },
}

// damage flips a bit of a local segment that the bucket has.
func (s *scene) damage() {
	path := segmentPath(s.at, 10)
	b, err := os.ReadFile(path)
	noError(s.t, err)
	b[segment.HeaderSize+1] ^= 1
	noError(s.t, os.WriteFile(path, b, 0o600))
	s.corrupt = s.at == s.dir
}

func (s *scene) failFrom(request int) {
	last := s.m.Requests() + request
	s.m.Decide = func(n int, _, _ string) storetest.Fate {
		if n < last {
			return storetest.Fine
		}
		return storetest.Lost
	}
}

// hazards are the circumstances under which the deletions run.
var hazards = map[string]func(*scene){
	"extreme numbers": func(s *scene) {
		s.set(s.dir, 999_999)
		s.policy = retention.Policy{MaxAge: math.MaxInt64, MaxWriteAge: math.MaxInt64, KeepRecords: math.MaxUint64}
	},
	"extreme times": func(s *scene) {
		s.set(s.dir, math.MaxInt)
		s.add(-250*365, 300*365) // near both ends of the nanoseconds
		s.policy = retention.Policy{BeforeTime: new(int64(math.MaxInt64))}
	},
	"a copy": func(s *scene) {
		s.at = s.copyDir()
		s.set(s.at, 1)
		noError(s.t, errorOf(s.serve(s.at)))
	},
	"a setting changed back": func(s *scene) {
		s.set(s.dir, 1)
		noError(s.t, errorOf(s.serve(s.dir)))
		s.set(s.dir, 30)
	},
	"a full disk":       func(s *scene) { s.fsys = fullDisk() },
	"an absent bucket":  func(s *scene) { s.b = namedMemory{new(storetest.Memory)} },
	"a cold bucket":     func(s *scene) { s.b = coldBucket{s.m, "/segments/"} },
	"a failure halfway": nil, // at each request in turn
}

// TestDeletionsKeepTheLastCopy runs each deletion under each hazard. It may fail, but all records must be left.
func TestDeletionsKeepTheLastCopy(t *testing.T) {
	longtest.SlowSequential(t)
	for name, deletion := range deletions {
		for circumstance, hazard := range hazards {
			t.Run(name+"/"+circumstance, func(t *testing.T) {
				if hazard != nil {
					runDeletion(t, deletion, hazard)
					return
				}
				for request := 0; name != "rm"; request += longtest.Pick(7, 7, 1) {
					if runDeletion(t, deletion, func(s *scene) { s.failFrom(request) }) <= request {
						return
					}
				}
			})
		}
	}
}

// runDeletion returns the number of requests that the deletion has sent.
func runDeletion(t *testing.T, deletion func(*scene) error, hazard func(*scene)) (requests int) {
	s := newScene(t)
	hazard(s)
	requests = s.m.Requests()
	result := deletion(s)
	requests = s.m.Requests() - requests
	s.m.Decide = nil

	noError(t, errorOf(s.serve(s.dir)))
	if s.corrupt {
		noError(t, errorOf(s.keptStream.tier(s.dir).Heal(t.Context(), false)))
	}
	if got := s.readable(); len(got) != len(s.times) {
		t.Fatalf("of %d segments, only these are left: %v; the result was %v", len(s.times), got, result)
	}
	if got := s.indexed(); got < 16 {
		t.Fatalf("the index has shrunk to %d records; the result was %v", got, result)
	}
	return requests
}

func TestFullDiskUploadsAndMakesRoom(t *testing.T) {
	for _, first := range []bool{false, true} {
		s := newScene(t)
		if first { // the owner has no name yet
			k := newKeptStream(t, segment.Columns)
			k.add(3, 2, 1, 0)
			s.keptStream, s.at, s.b = k, k.dir, k.m
		}
		s.fsys = fullDisk()
		noError(t, errorOf(s.tier().Upload(t.Context())), deletions["retention"](s))
		files, err := filepath.Glob(filepath.Join(s.dir, "*.seg"))
		if err != nil || len(files) != 1 || len(s.readable()) != len(s.times) {
			t.Errorf("the first upload: %v; the disk has %v, %v", first, files, err)
		}
	}
}

func TestIndexLeavesRoomForAppends(t *testing.T) {
	s := newScene(t)
	s.fsys = smallDisk{disk.OS(), new(int64(100))}
	wantError(t, s.index(stream.IndexOptions{Rebuild: true}), stream.ErrNoSpace)
}

func TestIndexPassesOverAColdSegment(t *testing.T) {
	s := newScene(t)
	s.b = coldBucket{s.m, segmentAt(2)}
	noError(t, s.index(stream.IndexOptions{Off: true}))
	wantError(t, s.index(stream.IndexOptions{}), bucket.ErrArchived)
	if got := s.indexed(); got != 22 {
		t.Errorf("%d records are indexed", got)
	}
}

func TestFieldThatLeftTheIndexIsNoTampering(t *testing.T) {
	s := newScene(t)
	noError(t, s.index(stream.IndexOptions{Integers: []string{"px", "qty"}}))
	noError(t, s.index(stream.IndexOptions{Integers: []string{"qty"}}))
	s.add(make([]int, 8)...) // enough to merge the runs
	noError(t, s.index(stream.IndexOptions{}))
	report, err := verify.Stream(t.Context(), s.dir)
	if err != nil || strings.Contains(fmt.Sprintf("%+v", report), "does not match") {
		t.Errorf("%+v, %v", report, err)
	}
}

func TestRepairedSegmentIsNoFork(t *testing.T) {
	for _, capacity := range []int{1, 16} { // the first one cuts the segment in two
		s := newScene(t)
		noError(t, errorOf(stream.Alter(s.dir, stream.Change{Capacity: &capacity}, stream.OpenOptions{})))
		backup := s.copyDir()
		s.damage()
		noError(t, errorOf(verify.Repair(t.Context(), s.dir, verify.RepairOptions{Apply: true, From: backup})))
		noError(t, errorOf(s.serve(s.dir)), s.retain(s.dir, 1))
		if s.onDisk(5) || len(s.readable()) != len(s.times) {
			t.Errorf("capacity %d: the repaired segment is on the disk: %v; readable: %v", capacity, s.onDisk(5),
				s.readable())
		}
	}
}

func TestRepairReplacesCorruptObjects(t *testing.T) {
	s := newScene(t)
	objects := s.m.Objects()
	for key, body := range objects {
		if strings.Contains(key, segmentAt(10)) || strings.Contains(key, "/files/") {
			body[len(body)/2] ^= 1
		}
	}
	r, err := s.tier().Repair(t.Context(), false)
	if err != nil || len(r.Uploaded) != 1 || r.Uploaded[0] != (stream.Range{From: 10, To: 12}) {
		t.Fatalf("%+v, %v", r, err)
	}
	if v, err := s.tier().Verify(t.Context(), VerifyOptions{Deep: true}); err != nil || len(v.Problems) > 0 {
		t.Errorf("%+v, %v", v, err)
	}
}

func TestLocksKeepManifestsAndExpiriesSmall(t *testing.T) {
	longtest.SlowSequential(t)
	onSimulatedClock(t, func(t *testing.T) {
		k := newKeptStream(t, segment.Columns)
		locked := &lockedBucket{namedMemory: k.m, on: true}
		k.set(k.dir, 2)
		var report ExpireReport
		var requests int
		for range 40 {
			k.add(0, 0, 0)
			k.wait(day + time.Hour)
			tr := openTier(t, k.dir, locked, Options{})
			noError(t, errorOf(tr.Upload(t.Context())), k.retain(k.dir, 1))
			requests = k.m.Requests() + locked.refused
			var err error
			report, err = tr.Expire(t.Context(), ExpireOptions{BySettings: true})
			noError(t, err)
			requests = k.m.Requests() + locked.refused - requests
			if dying := len(tr.seen().Dying); dying > 8 {
				t.Fatalf("the root lists %d dying objects", dying)
			}
		}
		if requests > 99 || report.Locked < 110 || !strings.Contains(report.Held, "a lock keeps 114 expired segments") {
			t.Errorf("%d requests: %+v", requests, report)
		}
		locked.on = false
		report, err := openTier(t, k.dir, locked, Options{}).Expire(t.Context(), ExpireOptions{BySettings: true})
		if left := (&archive{t: t, b: k.m}).keys("/segments/"); err != nil || report.Held != "" || len(left) != 6 {
			t.Errorf("after the locks: %+v, %v; left: %v", report, err, left)
		}
	})
}

// A lockedBucket refuses to delete.
type lockedBucket struct {
	namedMemory
	on      bool
	refused int
}

func (b *lockedBucket) Delete(ctx context.Context, key, version string) error {
	if b.on {
		b.refused++
		return &bucket.Error{Op: "delete", Key: key, Err: bucket.ErrLocked}
	}
	return b.Memory.Delete(ctx, key, version)
}

func TestLegalHoldKeepsOnlyItsObjects(t *testing.T) {
	objects := make([]stray, 100)
	for i := range objects {
		objects[i].first = uint64(i)
	}
	for held := range uint64(30) {
		left, err := deleteUnlocked(objects, func(x stray) error {
			if 3 <= x.first && x.first < 3+held || x.first >= 90 {
				return bucket.ErrLocked
			}
			return nil
		})
		if err != nil || len(left) != int(held)+10 {
			t.Errorf("a hold of %d objects leaves %v, %v", held, left, err)
		}
	}
}
