package server

import (
	"context"
	"errors"
	"path/filepath"
	"sync"
	"testing"

	"example.com/ledger/stream"
)

// TestAwait: all who wait for records are woken by each append, of this program's writer
// and of another's; one that gives up, the first among them, takes nobody along.
func TestAwait(t *testing.T) {
	for _, readOnly := range []bool{false, true} {
		root := newRoot(t, "fills")
		writers, err := OpenRegistry(root, RegistryOptions{})
		if err != nil {
			t.Fatal(err)
		}
		readers := writers
		if readOnly {
			if readers, err = OpenRegistry(root, RegistryOptions{ReadOnly: true}); err != nil {
				t.Fatal(err)
			}
		}
		t.Cleanup(func() {
			_ = readers.Close()
			_ = writers.Close()
		})
		owner, reader := acquire(t, writers, "fills"), acquire(t, readers, "fills")
		w, err := owner.Writer()
		if err != nil {
			t.Fatal(err)
		}
		gone := errors.New("gone")
		ctx, cancel := context.WithCancelCause(t.Context())
		first := make(chan error, 1)
		go func() { first <- reader.await(ctx, 3) }()
		const clients, records = 20, 30 // 3 records are there
		var all sync.WaitGroup
		for range clients {
			all.Go(func() {
				for next := stream.Seq(3); next < 3+records; next = reader.Cursors().Published {
					if err := reader.await(t.Context(), next); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		cancel(gone)
		if err := <-first; err != nil && !errors.Is(err, gone) {
			t.Errorf("who gave up got %v", err)
		}
		for range records {
			if _, _, err := w.Append(make([]byte, w.Schema().Width())); err != nil {
				t.Fatal(err)
			}
		}
		all.Wait()
		owner.Release()
		reader.Release()
	}
}

// TestAwaitOther: who waits on another program's stream sees that it went on, also
// where it did so before the first look.
func TestAwaitOther(t *testing.T) {
	root := newRoot(t, "fills")
	w, err := stream.Open(filepath.Join(root, "fills"), stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	r, err := OpenRegistry(root, RegistryOptions{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	h := acquire(t, r, "fills")
	defer h.Release()
	ended := make(chan error, 1)
	go func() { ended <- h.await(t.Context(), 3) }()
	if _, _, err := w.Append(make([]byte, w.Schema().Width())); err != nil {
		t.Fatal(err)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if err := h.await(t.Context(), 3); err != nil {
		t.Error(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := h.await(ctx, 4); !errors.Is(err, context.Canceled) {
		t.Errorf("without news: %v", err)
	}
}
