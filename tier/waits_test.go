package tier

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// A gated bucket calls before ahead of each Get of a segment.
type gated struct {
	bucket.Bucket
	before func(context.Context) error
}

func (g gated) Get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	if strings.Contains(key, "/segments/") {
		if err := g.before(ctx); err != nil {
			return nil, err
		}
	}
	return g.Bucket.Get(ctx, key, off, n)
}

// withGatedReaders runs test on the clock of package synctest. The upload comes first: it sleeps while it holds
// a mutex, which would stop that clock.
func withGatedReaders(t *testing.T, test func(*testing.T, gatedOpener)) {
	m := new(storetest.Memory)
	tr, _ := newTiered(t, longtest.Short(300, 3000), 1, m)
	onSimulatedClock(t, func(t *testing.T) {
		test(t, func(before func(context.Context) error) *stream.Reader {
			gatedTier, err := Open(tr.dir, gated{m, before}, Options{})
			if err != nil {
				t.Fatal(err)
			}
			r, _ := newReader(t, gatedTier, 0)
			return r
		})
	})
}

type gatedOpener func(before func(context.Context) error) *stream.Reader

// readFirst reads the first batch of a tail.
func readFirst(ctx context.Context, r *stream.Reader) error {
	for b, err := range r.Tail(ctx, 0) {
		if err == nil {
			_, err = b.Rows(nil)
		}
		return err
	}
	return nil
}

func TestFetchEndsWithItsLastReader(t *testing.T) {
	withGatedReaders(t, func(t *testing.T, newGatedReader gatedOpener) {
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		ended := make(chan struct{}, requestsTogether)
		r := newGatedReader(func(request context.Context) error {
			leave()
			<-request.Done()
			ended <- struct{}{}
			return request.Err()
		})
		if err := readFirst(ctx, r); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the end of the context", err)
		}
		<-ended
	})
}

func TestSharedFetchSurvivesOneReader(t *testing.T) {
	withGatedReaders(t, func(t *testing.T, newGatedReader gatedOpener) {
		open, began := make(chan struct{}), make(chan struct{}, requestsTogether)
		var cut atomic.Int32
		r := newGatedReader(func(request context.Context) error {
			began <- struct{}{}
			select {
			case <-open:
				return nil
			case <-request.Done():
				cut.Add(1)
				return request.Err()
			}
		})
		impatient, leave := context.WithCancel(t.Context())
		defer leave()
		first := make(chan error, 1)
		go func() { first <- readFirst(impatient, r) }()
		<-began
		// The second reader makes the first leave, and stays for longer than an unwanted fetch would.
		patient := wait.OnStall(t.Context(), linger/10, func() func() {
			leave()
			return nil
		})
		patient = wait.OnStall(patient, linger+linger/2, func() func() {
			close(open)
			return nil
		})
		if err := readFirst(patient, r); err != nil || cut.Load() != 0 {
			t.Errorf("the reader that stayed: %v, with %d requests cut", err, cut.Load())
		}
		if err := <-first; !errors.Is(err, context.Canceled) {
			t.Errorf("the reader that left: %v", err)
		}
	})
}

func TestReadWithoutDescriptorsFails(t *testing.T) {
	withGatedReaders(t, func(t *testing.T, newGatedReader gatedOpener) {
		r := newGatedReader(func(context.Context) error { return syscall.EMFILE })
		if err := readFirst(t.Context(), r); !errors.Is(err, syscall.EMFILE) || errors.Is(err, ErrCorrupt) {
			t.Errorf("got %v, want EMFILE", err)
		}
	})
}

func TestCacheKeepsNoDescriptors(t *testing.T) {
	tr, _ := newTiered(t, 3000, 1, new(storetest.Memory))
	r, cache := newReader(t, tr, 0)
	if err := readFirst(t.Context(), r); err != nil || cache.Bytes() == 0 {
		t.Fatalf("%d bytes are cached: %v", cache.Bytes(), err)
	}
	descriptors, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skip("the system does not list descriptors")
	}
	for _, d := range descriptors {
		// The first segment is file 1. Those that are read ahead may be open just now.
		if path, _ := os.Readlink("/proc/self/fd/" + d.Name()); path == cache.dir+"/1" {
			t.Errorf("%s is open", path)
		}
	}
}
