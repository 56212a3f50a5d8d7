package bucket_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/tier/bucket"
)

// stores calls f with each kind of Bucket, empty.
func stores(t *testing.T, f func(t *testing.T, b bucket.Bucket)) {
	open := func(t *testing.T, where string, o bucket.Options) bucket.Bucket {
		b, err := bucket.Open(where, o)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	t.Run("dir", func(t *testing.T) {
		f(t, open(t, fileURL(t.TempDir()), bucket.Options{}))
	})
	t.Run("fake", func(t *testing.T) {
		f(t, open(t, "s3://ledger/some/prefix", storetest.Fake(t, nil)))
	})
	t.Run("minio", func(t *testing.T) {
		f(t, open(t, "s3://ledger/some/prefix", storetest.Server(t)))
	})
}

func fileURL(dir string) string {
	dir = filepath.ToSlash(dir)
	if !strings.HasPrefix(dir, "/") {
		dir = "/" + dir // C:/…
	}
	return "file://" + dir
}

func put(t *testing.T, b bucket.Bucket, key, body string) error {
	return b.Put(t.Context(), key, strings.NewReader(body), bucket.PutOptions{SHA256: sha256.Sum256([]byte(body))})
}

// TestBuckets: every store keeps the promises of the interface.
func TestBuckets(t *testing.T) {
	stores(t, func(t *testing.T, b bucket.Bucket) {
		ctx := t.Context()
		if err := bucket.Probe(ctx, b); err != nil {
			t.Fatal(err)
		}
		if err := put(t, b, "a/1", "first"); err != nil {
			t.Fatal(err)
		}
		if err := put(t, b, "a/1", "again"); !errors.Is(err, bucket.ErrExists) {
			t.Errorf("a key that is taken: %v, want ErrExists", err)
		}
		for _, r := range []struct {
			off, n int64
			want   string
		}{{0, 5, "first"}, {0, 100, "first"}, {1, 2, "ir"}, {4, 9, "t"}, {5, 3, ""}} {
			got, err := b.Get(ctx, "a/1", r.off, r.n)
			if err != nil || string(got) != r.want {
				t.Errorf("%d bytes from %d: %q, %v, want %q", r.n, r.off, got, err, r.want)
			}
		}
		o, err := b.Head(ctx, "a/1")
		if err != nil || o.Size != 5 || o.SHA256 != sha256.Sum256([]byte("first")) || o.Modified.IsZero() {
			t.Errorf("head: %+v, %v", o, err)
		}
		if err := put(t, b, "a/2", "second"); err != nil {
			t.Fatal(err)
		}
		if err := put(t, b, "b", "third"); err != nil {
			t.Fatal(err)
		}
		var keys []string
		for o, err := range b.List(ctx, "a/") {
			if err != nil {
				t.Fatal(err)
			}
			keys = append(keys, fmt.Sprint(o.Key, " ", o.Size))
		}
		if got := strings.Join(keys, ", "); got != "a/1 5, a/2 6" {
			t.Errorf("listed %s", got)
		}
		for range 2 { // deleting what isn't there is no error
			if err := b.Delete(ctx, "a/1", o.Version); err != nil {
				t.Error(err)
			}
		}
		if _, err := b.Head(ctx, "a/1"); !errors.Is(err, bucket.ErrNotFound) {
			t.Errorf("head of what was deleted: %v", err)
		}
		if _, err := b.Get(ctx, "a/1", 0, 1); !errors.Is(err, bucket.ErrNotFound) {
			t.Errorf("get of what was deleted: %v", err)
		}
		hint := bucket.PutOptions{Overwrite: true}
		for _, body := range []string{"1", "2"} {
			hint.SHA256 = sha256.Sum256([]byte(body))
			if err := b.Put(ctx, "hint", strings.NewReader(body), hint); err != nil {
				t.Error(err)
			}
		}
		if got, err := b.Get(ctx, "hint", 0, 10); err != nil || string(got) != "2" {
			t.Errorf("a hint that was replaced: %q, %v", got, err)
		}
	})
}

// TestOneWinner: of many that put an object under one key, one succeeds, and its body is
// what is there.
func TestOneWinner(t *testing.T) {
	stores(t, func(t *testing.T, b bucket.Bucket) {
		for round := range 5 {
			key := fmt.Sprintf("root/%d", round)
			var won atomic.Int64
			var winner atomic.Value
			var wg sync.WaitGroup
			for i := range 8 {
				wg.Go(func() {
					body := bytes.Repeat([]byte{byte('a' + i)}, 100)
					err := b.Put(t.Context(), key, bytes.NewReader(body),
						bucket.PutOptions{SHA256: sha256.Sum256(body)})
					if err == nil {
						won.Add(1)
						winner.Store(body)
					}
				})
			}
			wg.Wait()
			got, err := b.Get(t.Context(), key, 0, 1000)
			if err != nil || won.Load() != 1 || !bytes.Equal(got, winner.Load().([]byte)) {
				t.Fatalf("%d won, and %q is there, %v", won.Load(), got, err)
			}
		}
	})
}

// TestProbeFindsLiars: a server that ignores the condition is refused.
func TestProbeFindsLiars(t *testing.T) {
	o := storetest.Fake(t, func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Header.Del("If-None-Match")
			h.ServeHTTP(w, r)
		})
	})
	b, err := bucket.Open("s3://ledger", o)
	if err != nil {
		t.Fatal(err)
	}
	if err := bucket.Probe(t.Context(), b); !errors.Is(err, bucket.ErrUnconditional) {
		t.Errorf("%v, want ErrUnconditional", err)
	}
}

// TestAnswersAreErrors: each answer of a server is the error that callers decide by, and no
// request is sent twice.
func TestAnswersAreErrors(t *testing.T) {
	var status, requests atomic.Int64
	o := storetest.Fake(t, func(http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.WriteHeader(int(status.Load()))
		})
	})
	b, err := bucket.Open("s3://ledger", o)
	if err != nil {
		t.Fatal(err)
	}
	for code, want := range map[int]error{403: bucket.ErrDenied, 404: bucket.ErrNotFound, 412: bucket.ErrExists,
		507: bucket.ErrFull, 409: nil, 500: nil, 503: nil} {
		status.Store(int64(code))
		requests.Store(0)
		err := put(t, b, "key", "body")
		if err == nil || want != nil && !errors.Is(err, want) || bucket.Temporary(err) != (want == nil) {
			t.Errorf("%d: %v, temporary %v, want %v", code, err, bucket.Temporary(err), want)
		}
		if n := requests.Load(); n != 1 {
			t.Errorf("%d: %d requests", code, n)
		}
	}
}

// TestLock: an object that was put with a lock can't be deleted, and a store without locks
// isn't asked for one.
func TestLock(t *testing.T) {
	if _, err := bucket.Open(fileURL(t.TempDir()), bucket.Options{LockMode: "compliance", LockDays: 1}); !errors.Is(err,
		bucket.ErrSettings) {
		t.Errorf("a directory with a lock: %v", err)
	}
	o := storetest.Server(t)
	o.LockMode, o.LockDays = "compliance", 1
	b, err := bucket.Open("s3://locked/x", o)
	if err != nil {
		t.Fatal(err)
	}
	if err := bucket.Probe(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	if err := put(t, b, "key", "body"); err != nil {
		t.Fatal(err)
	}
	h, err := b.Head(t.Context(), "key")
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Delete(t.Context(), "key", h.Version); !errors.Is(err, bucket.ErrDenied) {
		t.Errorf("deleting a locked version: %v, want ErrDenied", err)
	}
	if got, err := b.Get(t.Context(), "key", 0, 10); err != nil || string(got) != "body" {
		t.Errorf("%q, %v", got, err)
	}
}

// TestOpenRefuses: what can't be meant, and secrets, are refused without being repeated.
func TestOpenRefuses(t *testing.T) {
	for _, where := range []string{"", "s3://", "http://host/bucket", "s3://id:sesame@bucket/x", "s3://b/x?key=sesame",
		"file://host/dir", "s3://%zzsesame"} {
		_, err := bucket.Open(where, bucket.Options{})
		if !errors.Is(err, bucket.ErrSettings) || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%s: %v", where, err)
		}
	}
	for _, o := range []bucket.Options{{LockMode: "compliance"}, {LockDays: 3}, {LockMode: "x", LockDays: 3},
		{SSE: "rot13"}, {Endpoint: "host:9000"}, {Endpoint: "https://id:secret@host"}} {
		if _, err := bucket.Open("s3://bucket", o); !errors.Is(err, bucket.ErrSettings) {
			t.Errorf("%+v: %v", o, err)
		}
	}
}

// TestDirErrors: a directory that can't be written, a mount that is gone and a key that
// leads outside are errors with their names, and an unfinished file is no object.
func TestDirErrors(t *testing.T) {
	root := t.TempDir()
	b, err := bucket.OpenDir(root)
	if err != nil {
		t.Fatal(err)
	}
	if err := put(t, b, "../outside", "x"); !errors.Is(err, bucket.ErrSettings) {
		t.Errorf("a key that leads outside: %v", err)
	}
	body := strings.NewReader("body")
	if err := b.Put(t.Context(), "a/key", body, bucket.PutOptions{}); err == nil {
		t.Error("a body with another checksum was stored")
	}
	for o, err := range b.List(t.Context(), "") {
		t.Errorf("what failed left %v, %v", o, err)
	}
	if runtime.GOOS != "windows" && os.Getuid() != 0 {
		if err := os.Chmod(root, 0o500); err != nil {
			t.Fatal(err)
		}
		if err := put(t, b, "key", "x"); !errors.Is(err, bucket.ErrDenied) {
			t.Errorf("a directory that can't be written: %v", err)
		}
		if err := os.Chmod(root, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.RemoveAll(root); err != nil {
		t.Fatal(err)
	}
	if err := put(t, b, "b/key", "x"); !errors.Is(err, bucket.ErrNotFound) {
		t.Errorf("a mount that is gone: %v", err)
	}
}
