package tier

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// A minioServer opens buckets as users that have only the published policies.
type minioServer struct{ o bucket.Options }

// open returns a prefix that is named after the test. Without policies it is the root user's.
func (m minioServer) open(t *testing.T, name string, lock bool, policies ...string) bucket.Versioned {
	t.Helper()
	prefix := regexp.MustCompile(`\W`).ReplaceAllString(t.Name(), "-")
	for i, policy := range policies {
		b, err := os.ReadFile(filepath.Join("..", "docs", "operations", "s3-"+policy+".json"))
		noError(t, err)
		policies[i] = strings.NewReplacer(":::archive", ":::"+name, "/venue/", "/"+prefix+"/").Replace(string(b))
	}
	if storetest.AsRoot(t); len(policies) > 0 {
		asUser(t, m.o, policies...)
	}
	o := m.o
	if o.Region = ""; lock {
		o.LockMode, o.LockDays, o.LegalHold = "compliance", 1, true
	}
	b, err := bucket.Open("s3://"+name+"/"+prefix, o)
	noError(t, err)
	if _, err := b.Head(t.Context(), "absent"); !errors.Is(err, bucket.ErrNotFound) { // reads the credentials
		t.Fatal(err)
	}
	return b.(bucket.Versioned)
}

func versions(t *testing.T, b bucket.Versioned, part string) (all []bucket.Version) {
	for v, err := range b.Versions(t.Context(), "") {
		if noError(t, err); strings.Contains(v.Key, part) {
			all = append(all, v)
		}
	}
	return all
}

// expireNow expires the part's records, and tries to delete them without a grace period.
func (a *archive) expireNow() (ExpireReport, error) {
	_, err := a.fresh().Expire(a.t.Context(), ExpireOptions{Before: 32_000})
	noError(a.t, err)
	return a.fresh().Expire(a.t.Context(), ExpireOptions{Before: math.MinInt64, Grace: -time.Hour})
}

// TestMinIO runs on a real server with versioning and object lock, with the policies of docs/operations.
func TestMinIO(t *testing.T) {
	m := minioServer{storetest.Server(t)}
	t.Run("markers on all keys", m.allHidden)
	t.Run("hidden root", m.hiddenRoot)
	t.Run("expiry", m.expiry)
	t.Run("locks", m.locks)
	t.Run("superseded objects", m.superseded)
	t.Run("versions denied", m.versionsDenied)
}

func (m minioServer) allHidden(t *testing.T) {
	a := newArchive(t, m.open(t, "locked", true, "writer", "lock"))
	noError(t, bucket.Probe(t.Context(), a.b))
	root := m.open(t, "locked", false)
	if r := a.verify(); len(r.Problems)+len(r.Warnings)+len(r.Orphans) > 0 || len(versions(t, root, hintKey)) != 1 {
		t.Fatalf("%+v, with the hints %+v", r, versions(t, root, hintKey))
	}
	a.b = root
	a.remove("")
	a.b = m.open(t, "locked", false, "reader")
	if err := bucket.Probe(t.Context(), a.b); !errors.Is(err, bucket.ErrDenied) {
		t.Errorf("the reader may write: %v", err)
	}
	if noError(t, a.restore(60)); len(a.unreadable()) > 0 || !strings.Contains(a.log.String(), "delete marker") {
		t.Errorf("unreadable: %v, with warnings %q", a.unreadable(), &a.log)
	}
	r := a.verify()
	for _, key := range []string{rootKey(5), "parts/", segmentAt(0), segmentAt(48), "files/", "parquet/", firstPiece} {
		if !mentions(r.Problems, key) {
			t.Errorf("no problem names %s: %v", key, r.Problems)
		}
	}
	for _, key := range []string{rootKey(1), hintKey, catalogPrefix} {
		if !mentions(r.Warnings, key) {
			t.Errorf("no warning names %s: %v", key, r.Warnings)
		}
	}
	// The commands in the report undo the damage.
	command := regexp.MustCompile(`--key [^/]+/(\S+) --version-id=(\S+)`)
	for _, p := range append(r.Problems, r.Warnings...) {
		found := command.FindStringSubmatch(p.Error())
		if found == nil {
			t.Fatalf("no command in %v", p)
		}
		noError(t, root.Delete(t.Context(), found[1], found[2]))
	}
	if r := a.verify(); len(r.Problems)+len(r.Warnings) > 0 {
		t.Errorf("without the markers: %+v", r)
	}
}

func (m minioServer) hiddenRoot(t *testing.T) {
	root := m.open(t, "locked", true)
	a := newArchive(t, root)
	behind := a.fresh()
	noError(t, a.upload(behind, 0), a.upload(a.tr, 8))
	_, err := a.s.Retain(retention.Policy{KeepRecords: 1}, false)
	noError(t, err, a.tr.store.writeHint(t.Context(), 6)) // as if the hint's request was lost
	a.remove(rootKey(7))
	noError(t, a.upload(behind, 8), a.restore(76))
	if got := versions(t, root, rootKey(7)); len(got) != 2 || len(a.keys(rootKey(8))) != 1 {
		t.Errorf("root 7 has the versions %+v, want one and its marker", got)
	}
	a.remove(segmentAt(60))
	if gone, _ := a.s.Retain(retention.Policy{KeepRecords: 1}, false); len(gone) > 0 {
		t.Errorf("retention dropped a segment that is hidden in the bucket: %+v", gone)
	}
}

func (m minioServer) expiry(t *testing.T) {
	for _, name := range []string{"ledger", "locked"} { // without versions, and with them
		a := newArchive(t, m.open(t, name, false, "writer"))
		if r, err := a.expireNow(); !errors.Is(err, bucket.ErrDenied) || errors.Is(err, bucket.ErrLocked) ||
			r.Locked > 0 {
			t.Errorf("%s, without the right to delete: %+v, %v", name, r, err)
		}
		root := m.open(t, name, false)
		if a.b = root; name == "locked" {
			a.remove("parts/", segmentAt(8))
		}
		policies := []string{"writer", "expiry"}
		if name == "locked" {
			policies = append(policies, "no-markers")
		}
		a.b = m.open(t, name, false, policies...)
		if name == "locked" && !errors.Is(a.b.Delete(t.Context(), a.keys(segmentAt(48))[0], ""), bucket.ErrDenied) {
			t.Error("the policy allows a delete marker")
		}
		r, err := a.expireNow()
		left := len(versions(t, root, "segments/")) + len(versions(t, root, "parts/")) +
			len(versions(t, root, "parquet/"))
		if err != nil || r.Deleted < 6 || left != 3 {
			t.Errorf("%s: %+v, %v; %d versions are left, want 3", name, r, err, left)
		}
		if r := a.verify(); len(r.Problems)+len(r.Warnings)+len(r.Orphans) > 0 {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

// withoutVersions is a bucket whose credentials do not allow listing versions.
type withoutVersions struct{ bucket.Versioned }

func (withoutVersions) Versions(context.Context, string) iter.Seq2[bucket.Version, error] {
	return func(yield func(bucket.Version, error) bool) { yield(bucket.Version{}, bucket.ErrDenied) }
}

// versionsDenied: the permissions of release a7945b9 still work, and what they cannot recover is damage.
func (m minioServer) versionsDenied(t *testing.T) {
	a := newArchive(t, withoutVersions{m.open(t, "locked", false)})
	noError(t, a.restore(60))
	if r, err := a.expireNow(); err != nil || r.Deleted < 6 || !mentions(a.verify().Warnings, "ListBucketVersions") {
		t.Errorf("%+v, %v", r, err)
	}
	a.remove(rootKey(7), hintKey)
	if err := a.restore(60); !errors.Is(err, ErrCorrupt) || !mentions(a.verify().Problems, "delete marker") {
		t.Errorf("restore: %v", err)
	}
	if err := a.upload(a.tr, 8); !errors.Is(err, ErrCorrupt) {
		t.Errorf("upload: %v", err)
	}
}

func (m minioServer) locks(t *testing.T) {
	if err := bucket.Probe(t.Context(), m.open(t, "locked", true, "writer")); !errors.Is(err, bucket.ErrDenied) {
		t.Errorf("a lock without its policy: %v", err)
	}
	a := newArchive(t, m.open(t, "locked", true, "writer", "lock", "expiry"))
	if r, err := a.expireNow(); err != nil || r.Locked == 0 || r.Deleted > 0 || len(a.keys("segments/")) != 7 {
		t.Errorf("%+v, %v", r, err)
	}
}

// superseded: the policies allow deleting old pieces of the tail and old small files, unless they are locked.
func (m minioServer) superseded(t *testing.T) {
	for _, lock := range []bool{false, true} {
		t.Run(fmt.Sprint(lock), func(t *testing.T) {
			a := newArchive(t, m.open(t, "locked", lock, "writer", "lock", "no-markers"))
			_, err := a.s.Alter(stream.Change{Retention: &retention.Policy{KeepRecords: 1000}})
			noError(t, err, a.upload(a.tr, 4))
			piece := strings.TrimPrefix(a.keys(firstPiece)[0], a.tr.store.prefix)
			err = a.tr.deleteOne(t.Context(), piece, new(ExpireReport))
			if lock != errors.Is(err, bucket.ErrLocked) || !lock && err != nil {
				t.Errorf("delete a piece: %v", err)
			}
			a.b = m.open(t, "locked", lock, "writer", "lock", "expiry", "no-markers")
			root, want := a.tr.seen().clone(), len(a.keys(filesPrefix))
			if root.Dying = nil; !lock {
				want = len(root.Files)
			}
			noError(t, a.fresh().sweepFiles(t.Context(), root, -time.Hour, new(ExpireReport)), a.restore(64))
			if left := versions(t, a.b.(bucket.Versioned), filesPrefix); len(left) != want {
				t.Errorf("%d versions of small files are left, want %d", len(left), want)
			}
		})
	}
}
