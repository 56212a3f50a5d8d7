package server

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// patience bounds every wait of this package's tests: it is reached only by a
// hang.
const patience = poll.Patience

// newRoot makes a directory with a stream of 3 records for each name.
func newRoot(t *testing.T, names ...string) string {
	t.Helper()
	root := t.TempDir()
	for _, name := range names {
		s, err := stream.Create(filepath.Join(root, name),
			stream.Options{Schema: shapes.FillSchema(), Capacity: 4096, Durability: stream.Os})
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := s.Append(rows(s.Schema(), 0, 3)); err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// rows are records whose times count from first.
func rows(s *schema.Schema, first, n int) []byte {
	b := make([]byte, n*s.Width())
	for i := range n {
		schema.PutTime(b[i*s.Width():], int64(first+i))
	}
	return b
}

func newRegistry(t *testing.T, root string, o RegistryOptions) *Registry {
	t.Helper()
	orDefault(&o.Stream.WriteStallTimeout, patience) // a busy machine is no stalled disk
	r, err := OpenRegistry(root, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Close(); err != nil && !errors.Is(err, stream.ErrClosed) {
			t.Error(err)
		}
	})
	return r
}

func acquire(t *testing.T, r *Registry, name string) *Handle {
	t.Helper()
	h, err := r.Acquire(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// TestRegistryShares: everybody gets the same open stream, and it is closed once
// nobody has used it for a while.
func TestRegistryShares(t *testing.T) {
	r := newRegistry(t, newRoot(t, "a", "b"), RegistryOptions{IdleTimeout: time.Millisecond})
	views := make(chan View, 8)
	var all sync.WaitGroup
	var held []*Handle
	var mu sync.Mutex
	for range cap(views) {
		all.Go(func() {
			h, err := r.Acquire(context.Background(), "a")
			if err != nil {
				t.Error(err)
				return
			}
			views <- h.View
			mu.Lock()
			defer mu.Unlock()
			held = append(held, h)
		})
	}
	all.Wait()
	if t.Failed() {
		return
	}
	first := <-views
	for range cap(views) - 1 {
		if v := <-views; v != first {
			t.Fatal("two users got two streams")
		}
	}
	if got := r.Open(); !slices.Equal(got, []string{"a"}) {
		t.Fatalf("open: %v, want a", got)
	}
	for _, h := range held {
		h.Release()
		h.Release() // does nothing
	}
	poll.Until(t, "the idle stream is closed", func() bool { return len(r.Open()) == 0 })
	if s, err := stream.Open(r.dir("a"), stream.OpenOptions{}); err != nil {
		t.Fatalf("after the idle close: %v", err)
	} else if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	h := acquire(t, r, "a")
	defer h.Release()
	if end := h.Cursors().Published; end != 3 {
		t.Fatalf("opened again: %d records, want 3", end)
	}
}

func TestRegistryNames(t *testing.T) {
	root := newRoot(t, "b.2", "a")
	if err := os.Mkdir(filepath.Join(root, "no-stream"), 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, "file"), nil, 0o640); err != nil {
		t.Fatal(err)
	}
	r := newRegistry(t, root, RegistryOptions{ReadOnly: true})
	names, err := r.Names()
	if err != nil || !slices.Equal(names, []string{"a", "b.2"}) {
		t.Fatalf("Names: %v, %v", names, err)
	}
	for name, want := range map[string]error{
		"": stream.ErrName, "..": stream.ErrName, "a/b": stream.ErrName, "%61": stream.ErrName,
		`..\a`: stream.ErrName,
		"A":    stream.ErrNotFound, "no-stream": stream.ErrNotFound, "file": stream.ErrNotFound,
		"c": stream.ErrNotFound,
	} {
		if _, err := r.Acquire(t.Context(), name); !errors.Is(err, want) {
			t.Errorf("Acquire(%q): %v, want %v", name, err, want)
		}
	}
}

// TestRegistryReadOnly: readers work alongside the program that owns the stream.
func TestRegistryReadOnly(t *testing.T) {
	root := newRoot(t, "a")
	owner, err := stream.Open(filepath.Join(root, "a"), stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer owner.Close()
	r := newRegistry(t, root, RegistryOptions{ReadOnly: true})
	h := acquire(t, r, "a")
	defer h.Release()
	if _, err := h.Writer(); !errors.Is(err, ErrReadOnly) {
		t.Fatalf("Writer: %v, want ErrReadOnly", err)
	}
	if _, _, err := owner.Append(rows(owner.Schema(), 3, 2)); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the reader sees the append", func() bool {
		n, err := h.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		return n.End() == 5
	})
}

// TestRegistryWaitsForLock: a server that starts takes over from one that ends.
func TestRegistryWaitsForLock(t *testing.T) {
	root := newRoot(t, "a")
	old := newRegistry(t, root, RegistryOptions{})
	acquire(t, old, "a")
	impatient := newRegistry(t, root, RegistryOptions{LockTimeout: -1})
	if _, err := impatient.Acquire(t.Context(), "a"); !errors.Is(err, stream.ErrLocked) {
		t.Fatalf("without patience: %v, want ErrLocked", err)
	}
	next := newRegistry(t, root, RegistryOptions{LockTimeout: patience})
	got := make(chan error, 1)
	go func() {
		_, err := next.Acquire(context.Background(), "a")
		got <- err
	}()
	if err := old.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-got; err != nil {
		t.Fatal(err)
	}
}

// TestRegistryDamage: a damaged stream fails alone.
func TestRegistryDamage(t *testing.T) {
	root := newRoot(t, "a", "bad")
	if err := os.WriteFile(filepath.Join(root, "bad", "stream.json"), []byte("{}"), 0o640); err != nil {
		t.Fatal(err)
	}
	r := newRegistry(t, root, RegistryOptions{})
	for range 3 {
		if _, err := r.Acquire(t.Context(), "bad"); !errors.Is(err, stream.ErrCorrupt) {
			t.Fatalf("damaged: %v, want ErrCorrupt", err)
		}
	}
	acquire(t, r, "a").Release()
}

// TestRegistryReopens: a poisoned stream is closed, and the next user gets it
// opened again.
func TestRegistryReopens(t *testing.T) {
	r := newRegistry(t, newRoot(t, "a"), RegistryOptions{})
	h := acquire(t, r, "a")
	r.retire(h.entry, true) // as reopen does, after its delay
	w, err := h.Writer()
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := w.Append(rows(w.Schema(), 0, 1)); !errors.Is(err, stream.ErrClosed) {
		t.Fatalf("append to the old one: %v, want ErrClosed", err)
	}
	again := acquire(t, r, "a")
	if again.View == h.View {
		t.Fatal("the old stream was handed out again")
	}
	h.Release()
	again.Release()
}
