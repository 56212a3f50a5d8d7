package bucket_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
	"example.com/ledger/verify"
)

// newFills makes a stream of sealed segments of eight records.
func newFills(t *testing.T, records int) string {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U32})
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "fills")
	st, err := stream.Create(dir, stream.Options{Schema: s, Capacity: 8, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	for range records {
		if _, _, err := st.Append(make([]byte, s.Width())); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(st.Seal(), st.Close()); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestBadServers: through the real client, with a server that is late, cuts connections, or is busy
// now and then, an upload and a restore end well; one that is full or read-only is an error at once,
// and the upload goes on when that is over; one that lies about what it has is found out, and
// nothing is dropped here.
func TestBadServers(t *testing.T) {
	longtest.Slow(t)
	faulty := new(Faulty)
	o := storetest.Fake(t, faulty.Wrap)
	dir := newFills(t, 40)
	open := func(t *testing.T) (*tier.Tier, bucket.Bucket) {
		faulty.Set(Always(None))
		b, err := bucket.Open("s3://ledger/"+strings.ReplaceAll(t.Name(), "/", "-"), o)
		if err != nil {
			t.Fatal(err)
		}
		own := filepath.Join(t.TempDir(), "fills")
		if err := os.CopyFS(own, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		tr, err := tier.Open(own, b, tier.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return tr, b
	}
	restore := func(t *testing.T, b bucket.Bucket) {
		list, err := tier.Streams(t.Context(), b, tier.Options{})
		if err != nil || len(list) != 1 {
			t.Fatalf("%+v, %v", list, err)
		}
		dest := filepath.Join(t.TempDir(), "restored")
		if r, err := tier.Restore(t.Context(), b, list[0].ID, dest, tier.Options{}); err != nil || r.End != 40 {
			t.Fatalf("%+v, %v", r, err)
		}
		if r, err := verify.Stream(t.Context(), dest); err != nil || len(r.Problems) > 0 {
			t.Errorf("%+v, %v", r.Problems, err)
		}
	}
	for name, c := range map[string]struct {
		fault Fault
		each  int
	}{"late": {Late, 15}, "cut": {Cut, 5}, "busy": {Busy, 4}} {
		t.Run(name, func(t *testing.T) {
			if c.fault == Late {
				bucket.SetAnswerTimeout(t, 300*time.Millisecond)
			}
			tr, b := open(t)
			faulty.Set(func(n int, _ *http.Request) Fault {
				if n%c.each == c.each-1 {
					return c.fault
				}
				return None
			})
			if r, err := tr.Upload(t.Context()); err != nil || r.End != 40 {
				t.Fatalf("%+v, %v", r, err)
			}
			restore(t, b)
		})
	}
	for name, c := range map[string]struct {
		fault Fault
		want  error
	}{"full": {Full, bucket.ErrFull}, "read-only": {ReadOnly, bucket.ErrDenied}} {
		t.Run(name, func(t *testing.T) {
			tr, b := open(t)
			faulty.Set(Always(c.fault))
			if _, err := tr.Upload(t.Context()); !errors.Is(err, c.want) {
				t.Errorf("%v, want %v", err, c.want)
			}
			if err := bucket.Probe(t.Context(), b); !errors.Is(err, c.want) {
				t.Errorf("a probe: %v, want %v", err, c.want)
			}
			faulty.Set(Always(None))
			if r, err := tr.Upload(t.Context()); err != nil || r.End != 40 {
				t.Fatalf("when it is over: %+v, %v", r, err)
			}
			restore(t, b)
		})
	}
	t.Run("lies", func(t *testing.T) {
		tr, _ := open(t)
		faulty.Set(func(_ int, r *http.Request) Fault {
			if strings.Contains(r.URL.Path, "/segments/") {
				return Forget
			}
			return None
		})
		if r, err := tr.Upload(t.Context()); err != nil || r.End != 40 {
			t.Fatalf("%+v, %v", r, err) // it was told so
		}
		sure, err := tr.Confirm(t.Context(), []retention.Dropped{{Segment: retention.Segment{First: 0, End: 8}}})
		if len(sure) > 0 || err == nil {
			t.Errorf("%v may be dropped, %v", sure, err)
		}
		if r, err := tr.Verify(t.Context(), tier.VerifyOptions{}); err != nil || len(r.Problems) != 5 {
			t.Errorf("%d problems, %v, want 5", len(r.Problems), err)
		}
	})
	t.Run("garbled", func(t *testing.T) {
		tr, _ := open(t)
		if _, err := tr.Upload(t.Context()); err != nil {
			t.Fatal(err)
		}
		faulty.Set(func(_ int, r *http.Request) Fault {
			if r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/segments/") {
				return Garble
			}
			return None
		})
		if r, err := tr.Verify(t.Context(), tier.VerifyOptions{Deep: true}); err != nil || len(r.Problems) != 5 {
			t.Errorf("%d problems, %v, want 5", len(r.Problems), err)
		}
	})
}
