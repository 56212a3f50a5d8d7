package server

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// An outage is a server whose stream "old" is in a bucket that accepts requests and stays silent.
// Its stream "live" has no bucket.
type outage struct {
	*site
	silent atomic.Bool
	asked  atomic.Int32 // requests that got no response

	catalogue string // the path of that of the bucket
}

func newOutage(t *testing.T) *outage {
	o := new(outage)
	options := storetest.Fake(t, func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if o.silent.Load() && r.Method != http.MethodPut { // nothing notices that the client of a body has left
				o.asked.Add(1)
				<-r.Context().Done()
				return
			}
			h.ServeHTTP(w, r)
		})
	})
	root := newRoot(t, "old", "live")
	dir := filepath.Join(root, "old")
	s, err := stream.Open(dir, stream.OpenOptions{Tier: tier.Attend(tier.Options{})})
	check(t, err)
	settings := tier.Settings{URL: "s3://ledger/v", Options: options}
	check(t, errorOf(s.Alter(stream.Change{Durability: new(stream.Commit), Tier: new(settings.String())})))
	for first := 3; first < 12; first += 3 {
		check(t, s.Seal())
		_, _, err = s.Append(rows(s.Schema(), first, 3))
		check(t, err)
	}
	uploader, _, err := tier.OpenStream(dir, tier.Options{})
	check(t, err)
	check(t, errorOf(uploader.Upload(bounded(t))))
	if dropped, err := s.Retain(retention.Policy{BeforeSeq: 3}, false); len(dropped) != 1 {
		t.Fatalf("dropped %v: %v", dropped, err)
	}
	check(t, s.Close())
	o.catalogue = filepath.Join(dir, metafile.Tier, catalogue.ArchiveFile)
	o.silent.Store(true)
	o.site = startSite(t, root, false)
	return o
}

func (o *outage) store(name string) *store.Stream {
	who := newPrincipal("ops")
	who.setRules([]rule{{roles: RoleRead | RoleAdmin, globs: []string{"*"}}})
	s, err := o.server.registry.Store(who).Open(bounded(o.t), name, store.OpenOptions{})
	check(o.t, err)
	return s
}

func sumOf(ctx context.Context, s *store.Stream) error {
	return errorOf(s.Query(ctx, "query", report.Args{"select": "sum(qty)"}))
}

// bucketCalls are requests that need the bucket.
var bucketCalls = map[string]func(context.Context, *store.Stream) error{
	"query":    sumOf,
	"get":      func(ctx context.Context, s *store.Stream) error { return errorOf(s.Get(ctx, 0)) },
	"segments": func(ctx context.Context, s *store.Stream) error { return errorOf(s.Segments(ctx)) },
	"describe": func(ctx context.Context, s *store.Stream) error { return errorOf(s.Describe(ctx)) },
	"retain": func(ctx context.Context, s *store.Stream) error {
		return errorOf(s.Retain(ctx, retention.Policy{BeforeSeq: 6}, false))
	},
}

func TestBucketWaitsEndWithTheirRequest(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	o := newOutage(t)
	check(t, os.Remove(o.catalogue)) // with it, describe needs no bucket
	old := o.store("old")
	var all sync.WaitGroup
	for name, call := range bucketCalls {
		all.Go(func() {
			ctx, cancel := wait.Limit(bounded(t), asideTime, nil) // the caller leaves once it has to wait
			defer cancel()
			wantError(t, name, call(ctx, old), context.Canceled)
		})
	}
	all.Wait()
}

func TestLocalWorkDoesNotWaitForABucket(t *testing.T) {
	t.Parallel()
	old := newOutage(t).store("old")
	all, err := old.Describe(bounded(t))
	check(t, err)
	if d := all[0]; d.TierError != "" || d.TieredRecords != 3 || d.TieredBytes == 0 {
		t.Errorf("%+v", d)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second) // a request to the bucket gives up after 30
	defer cancel()
	for _, err := range old.Scan(ctx, store.ScanRequest{Since: &all[0].Stats.MaxTime}) {
		check(t, err)
	}
	check(t, ctx.Err()) // a warning that had waited for the bucket would have used up the time
}

func TestScansThatWaitForABucketHoldNoSlot(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	o := newOutage(t)
	old, scans := o.store("old"), o.server.registry.scans
	ctx, leave := context.WithCancel(bounded(t))
	var all sync.WaitGroup
	const waiting = jobsByPrincipal + 1
	for range waiting {
		all.Go(func() { wantError(t, "a waiting query", sumOf(ctx, old), context.Canceled) })
	}
	poll.Until(t, "the queries step aside", func() bool {
		scans.mu.Lock()
		defer scans.mu.Unlock()
		return scans.aside["ops"] == waiting
	})
	check(t, sumOf(bounded(t), o.store("live")))
	h := acquire(t, o.server.registry, "old")
	check(t, errorOf(h.Stats())) // as for /metrics
	h.Release()
	leave()
	all.Wait()
	if scans.busy != 0 || len(scans.by)+len(scans.aside) != 0 {
		t.Errorf("%d workers are busy, for %v and %v", scans.busy, scans.by, scans.aside)
	}
}

// A read of one stream must leave its connection to the others, and a shutdown must end it with a reason.
func TestStalledRequestsBlockNeitherConnectionNorShutdown(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	o := newOutage(t)
	c := o.raw("ops")
	old := c.open(&protocol.Open{Name: "old"})
	c.ask(&protocol.Call{JSON: []byte(`{"op":"scan","name":"old","scan":{"from":0,"to":3}}`)})
	c.ask(&protocol.Span{Handle: old.Handle, To: 3, Until: 2})
	c.ask(&protocol.Call{JSON: []byte(`{"op":"segments","name":"old"}`)})
	poll.Until(t, "a request to the bucket", func() bool { return o.asked.Load() > 0 })
	live := c.ask(&protocol.Call{JSON: []byte(`{"op":"scan","name":"live"}`)})
	for result := new(protocol.Result); !result.Last; {
		h, body, err := c.next()
		if check(t, err); h.Request == live { // the other scan may send its first step
			check(t, errors.Join(protocol.Decode(h, body, result), failureOf(result)))
		}
	}
	go func() {
		defer c.Close()
		_, _ = io.Copy(io.Discard, c) // until the server has answered everything
	}()
	check(t, o.server.Shutdown(bounded(t)))
}

func TestSlowAnchorLeavesItsSlotToOtherStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u, slots := &upkeep{ctx: bounded(t)}, make(chan struct{}, 1)
		var slow, other atomic.Bool
		began, signed := make(chan struct{}), make(chan struct{})
		u.startYielding(&slow, slots, func(ctx context.Context) {
			defer wait.Begin(ctx)()
			close(began)
			select {
			case <-signed:
			case <-ctx.Done():
				t.Error("the other stream was not signed")
			}
		})
		<-began
		u.startYielding(&other, slots, func(context.Context) { close(signed) })
		u.jobs.Wait()
		if len(slots) != 0 {
			t.Error("the slot is still taken")
		}
	})
}
