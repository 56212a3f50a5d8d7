package httpapi

import (
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

// A silentTier confirms everything, and then answers no read.
type silentTier struct{ asked func() }

func (s silentTier) View(ctx context.Context, _ stream.Seq) (stream.RemoteView, error) {
	defer wait.Begin(ctx)()
	s.asked()
	<-ctx.Done()
	return nil, wait.Interrupted(ctx, "the bucket")
}

func (silentTier) Confirm(_ context.Context, chosen []retention.Dropped) ([]retention.Dropped, error) {
	return chosen, nil
}
func (silentTier) Stats() stream.TierStats { return stream.TierStats{} }
func (silentTier) Close() error            { return nil }

func TestCloseEndsRequestsThatWaitForABucket(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	var a *api
	root := newRoot(t, 3*capacity)
	o := stream.OpenOptions{Tier: func(*stream.Stream, stream.Tier) (stream.Tier, error) {
		return silentTier{asked: func() { a.h.Close() }}, nil
	}}
	s, err := stream.Open(filepath.Join(root, "trades"), o)
	if err != nil {
		t.Fatal(err)
	}
	_, alterErr := s.Alter(stream.Change{Tier: new(`{"url":"file:///absent"}`)})
	sealErr := s.Seal()
	dropped, err := s.Retain(retention.Policy{BeforeSeq: capacity}, false)
	if err = errors.Join(alterErr, sealErr, err, s.Close()); err != nil || len(dropped) != 1 {
		t.Fatalf("dropped %v: %v", dropped, err)
	}
	a = serveRoot(t, root, server.RegistryOptions{Stream: o}, Options{Access: server.TokenAccess(token)})
	for _, route := range []string{"segments", "query?select=sum(qty)"} {
		a.refused(http.StatusServiceUnavailable, "closing", http.MethodGet, "/api/v1/streams/trades/"+route, "")
	}
}
