package client

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestForgottenRandomProducerIsReplaced(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	h := newHost(t, newRoot(t, stream.Commit, "a"), server.Options{})
	c := h.dial(Options{})
	random, s := openWriter(t, c, "a"), open(t, c, "a")
	named := must(s.OpenProducer(t.Context(), "gateway", store.ProducerOptions{}))
	must(random.appendBatch(t.Context(), codeguard.Rows{Bytes: rows(s.Schema(), 0, 1)}, nil))
	must(named.Append(t.Context(), rows(s.Schema(), 0, 1)))
	h.stop(context.Background())
	var table producer.Table
	table.ForgetAll()
	path := filepath.Join(h.root, "a", metafile.ProducersFile)
	if err := os.WriteFile(path, table.Encode(random.ID(), 2), 0o644); err != nil {
		t.Fatal(err)
	}
	h.start()
	must(s.Describe(t.Context())) // so that no batch goes to the old connection
	if _, err := named.Append(t.Context(), rows(s.Schema(), 9, 1)); !errors.Is(err, stream.ErrProducerUnknown) {
		t.Errorf("a named producer got %v, want ErrProducerUnknown", err)
	}
	before := must(c.live(t.Context()))
	random.appends.mu.Lock()
	random.appends.tries = renewalsMax // as after a long election
	random.appends.mu.Unlock()
	var sent []*promise
	for i := range 3 {
		p, err := random.submit(t.Context(), protocol.AnySeq, codeguard.Rows{Bytes: rows(s.Schema(), i, 1)})
		if err != nil {
			t.Fatal(err)
		}
		sent = append(sent, p)
	}
	var got []stream.Seq
	for _, p := range sent {
		first, _, err := p.Wait(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, first)
	}
	if !slices.Equal(got, []stream.Seq{2, 3, 4}) {
		t.Errorf("the batches are at %v, want 2, 3 and 4", got)
	}
	if before.broken() {
		t.Error("the new ID cost the other streams their connection")
	}
}

func TestStopOnError(t *testing.T) {
	ctx, c := t.Context(), newHost(t, newRoot(t, stream.Commit, "a"), server.Options{}).dial(Options{})
	stored := open(t, c, "a")
	s := must(c.open(ctx, "a", streamOptions{ID: stored.ID(), Producer: stream.ProducerID{1}, StopOnError: true}, false))
	refused := must(s.submit(ctx, 7, codeguard.Rows{Bytes: rows(s.schema, 0, 1)}))
	_, next := s.appendBatch(ctx, codeguard.Rows{Bytes: rows(s.schema, 1, 1)}, nil)
	_, _, err := refused.Wait(ctx)
	if !errors.Is(err, stream.ErrSeqMismatch) || !errors.Is(next, stream.ErrSeqMismatch) {
		t.Errorf("got %v and %v, want ErrSeqMismatch for both", err, next)
	}
	if n := must(stored.Describe(ctx))[0].Stats.Records; n != 0 {
		t.Errorf("%d records, want none", n)
	}
}

// A program discards its input once Sync has returned, and may never send another batch.
func TestProducersLearnOfLostBatches(t *testing.T) {
	t.Parallel()
	ctx, backup := t.Context(), filepath.Join(t.TempDir(), "a")
	h := newHost(t, newRoot(t, stream.Sealed, "a"), server.Options{})
	must(restoring.Copy(ctx, filepath.Join(h.root, "a"), backup))
	s := must(h.dial(Options{}).Store().Open(ctx, "a", store.OpenOptions{}))
	var producers []*store.Producer[byte]
	for _, name := range []string{"gateway", ""} {
		p := must(s.OpenProducer(ctx, name, store.ProducerOptions{}))
		must(p.Append(ctx, rows(s.Schema(), 0, 1)))
		producers = append(producers, p)
	}
	h.stop(context.Background())
	h.start()
	if err := s.Sync(ctx); err != nil {
		t.Fatalf("after a restart that has lost nothing: %v", err)
	}

	h.stop(context.Background())
	dir := filepath.Join(h.root, "a")
	if err := errors.Join(os.RemoveAll(dir), os.Rename(backup, dir)); err != nil {
		t.Fatal(err)
	}
	h.start()
	if err := s.Sync(ctx); !errors.Is(err, stream.ErrRewound) {
		t.Errorf("Sync: got %v, want ErrRewound", err)
	}
	for i, p := range producers {
		if _, err := p.Append(ctx, rows(s.Schema(), 1, 1)); !errors.Is(err, stream.ErrRewound) {
			t.Errorf("producer %d: got %v, want ErrRewound", i, err)
		}
		_ = p.Close() // it repeats the failure
	}
	if err := s.Sync(ctx); err != nil {
		t.Errorf("after the producers were closed: %v", err)
	}
}

// The producer has outlived a lineage that lost nothing. Later the stream forgets it.
func TestForgottenProducerHasLostNothing(t *testing.T) {
	t.Parallel()
	ctx, backup := t.Context(), filepath.Join(t.TempDir(), "a")
	h := newHost(t, newRoot(t, stream.Sealed, "a"), server.Options{})
	dir := filepath.Join(h.root, "a")
	s := must(h.dial(Options{}).Store().Open(ctx, "a", store.OpenOptions{}))
	p := must(s.OpenProducer(ctx, "gateway", store.ProducerOptions{}))
	must(p.Append(ctx, rows(s.Schema(), 0, 1)))
	h.stop(context.Background())
	id := must(stream.ReadInfo(dir)).ID
	must(restoring.Copy(ctx, dir, backup))
	if err := errors.Join(os.RemoveAll(dir), os.Rename(backup, dir)); err != nil {
		t.Fatal(err)
	}
	h.start()
	must(p.Append(ctx, rows(s.Schema(), 1, 1)))

	h.stop(context.Background())
	var table producer.Table
	table.ForgetAll()
	if err := os.WriteFile(filepath.Join(dir, metafile.ProducersFile), table.Encode(id, 2), 0o600); err != nil {
		t.Fatal(err)
	}
	h.start()
	if err := s.Sync(ctx); err != nil {
		t.Errorf("Sync: %v", err)
	}
	_, err := p.Append(ctx, rows(s.Schema(), 2, 1))
	if !errors.Is(err, stream.ErrProducerUnknown) || errors.Is(err, stream.ErrRewound) {
		t.Errorf("got %v, want only ErrProducerUnknown", err)
	}
	_ = p.Close() // it repeats the failure
}
