package replay

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// copyOfOrders opens a copy of the input as it is now. No writer has seen the copy, so it has no lineage of its own.
func (w *world) copyOfOrders() store.Typed[shapes.Order] {
	root := w.t.TempDir()
	check(os.Rename(w.backup("orders"), filepath.Join(root, "orders")))
	check(os.Remove(filepath.Join(root, "orders", metafile.CursorFile))) // a backup has none
	db := store.New(host.New(root, host.NoBuckets{}, host.Options{}))
	w.t.Cleanup(func() { check(db.Close()) })
	return must(store.Bind[shapes.Order](must(db.Open(w.t.Context(), "orders", store.OpenOptions{}))))
}

func TestSnapshotAheadOfRestoredInputIsSkipped(t *testing.T) {
	longtest.Slow(t) // the store waits five seconds for the missing records
	t.Parallel()
	w := finished(t, store.Config{})
	restored := w.copyOfOrders()
	w.add(0, 0)
	w.finish(w.options())
	w.orders = w.orders[:35]
	m := new(mixer)
	check(Run(t.Context(), restored, w.out, m, w.options()))
	w.verify(m)
	w.logged("skipping a snapshot", "orders")
}

// A server's power loss can take acknowledged records from a Sealed or Os output. No later append need reveal it.
func TestOutputsLostDuringTheRunAreReported(t *testing.T) {
	longtest.Slow(t) // the store waits five seconds for the missing records
	t.Parallel()
	w := finished(t, store.Config{})
	before, lose := w.snapshots(), true
	w.add(1, 2)
	w.spy(func(operation string, do func() error) error {
		if operation == "append" && lose {
			return nil
		}
		return do()
	})
	wantError(t, failure(w.run(w.options())), stream.ErrRewound, "fills")
	if !slices.Equal(w.snapshots(), before) {
		t.Fatal(w.snapshots())
	}
	lose = false
	w.wantApplied(w.options(), 2)
}

// A redirect reads from another copy of the stream while it has one, as a client does that changes nodes.
type redirect struct {
	report.Source
	to report.Source
}

func (r *redirect) View(ctx context.Context) (*report.View, error) {
	if r.to != nil {
		return r.to.View(ctx)
	}
	return r.Source.View(ctx)
}

type (
	redirectedBackend struct {
		store.Backend
		source *redirect
	}
	redirectedDriver struct {
		store.Driver
		source *redirect
	}
)

func (b redirectedBackend) Open(ctx context.Context, name string, o store.OpenOptions) (store.Driver, error) {
	d, err := b.Backend.Open(ctx, name, o)
	if err != nil || name != "orders" {
		return d, err
	}
	b.source.Source = d.Source()
	return redirectedDriver{d, b.source}, nil
}

func (d redirectedDriver) WithSchema(h *schema.History, s *schema.Schema) store.Driver {
	return redirectedDriver{d.Driver.WithSchema(h, s), d.source}
}

func (d redirectedDriver) Source() report.Source { return d.source }

func TestLaggingNodeIsNoDivergence(t *testing.T) {
	w := finished(t, store.Config{})
	lagging := w.copyOfOrders()
	w.add(1, 2)
	w.finish(w.options())
	source := new(redirect)
	check(w.db.Close())
	w.wrap = func(b store.Backend) store.Backend { return redirectedBackend{b, source} }
	w.open()

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	m := new(mixer)
	err := Run(ctx, w.in, w.out, m, Options{Follow: true, OnStep: func(p Progress) error {
		switch {
		case p.CaughtUp:
			cancel()
		case p.Input == 0:
			source.to = lagging.Stream().Source()
		case p.Input == 35:
			source.to = nil
		}
		return nil
	}})
	wantError(t, err, context.Canceled)
	w.verify(m)
}
