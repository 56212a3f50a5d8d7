package cluster

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// A trap is an S3 server that holds one request of each stream until its sender is gone. Stream 2k loses
// its request number k*step; stream 2k+1 loses only the response.
type trap struct {
	next http.Handler
	step int

	mu       sync.Mutex
	open     bool
	requests map[int]int
	held     map[int]bool
	latest   map[int]time.Time // when each stream's last request came
}

func (t *trap) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	prefix, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path+r.URL.Query().Get("prefix"), "/ledger/"), "/")
	i, _ := strconv.Atoi(prefix)
	t.mu.Lock()
	n := t.requests[i]
	t.requests[i]++
	hold := !t.open && n >= i/2*t.step
	t.latest[i] = time.Now()
	t.mu.Unlock()
	if !hold {
		t.next.ServeHTTP(w, r)
		return
	}
	if i%2 == 1 && n == i/2*t.step {
		t.next.ServeHTTP(httptest.NewRecorder(), r)
	}
	_, _ = httptest.NewRecorder().Body.ReadFrom(r.Body) // or the server would not notice the sender's end
	t.mu.Lock()
	t.held[i] = t.held[i] || n == i/2*t.step
	t.mu.Unlock()
	<-r.Context().Done()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open = true
}

// state returns whether a stream waits, when its last request came, and whether the leader is gone.
func (t *trap) state(i int) (held bool, latest time.Time, open bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.held[i], t.latest[i], t.open
}

// leaderOnly leaves out the requests that are not part of the leader's work.
type leaderOnly struct {
	tierapi.Archiver
	expired *sync.Map // the names of the streams whose expiry has ended
}

type uncheckedBucket struct {
	tierapi.Bucket
	name    string
	expired *sync.Map
}

func (leaderOnly) Probe(context.Context, string) error { return nil }

func (a leaderOnly) Open(dir, cluster string, pace func(context.Context, int)) tierapi.Bucket {
	return uncheckedBucket{a.Archiver.Open(dir, cluster, pace), filepath.Base(dir), a.expired}
}

func (uncheckedBucket) Check(context.Context, tierapi.Target) error { return nil }

func (b uncheckedBucket) Expire(ctx context.Context, t tierapi.Target, days int,
	floor uint64) (tierapi.Report, error) {
	r, err := b.Bucket.Expire(ctx, t, days, floor)
	if err == nil {
		b.expired.Store(b.name, nil)
	}
	return r, err
}

// TestLeaderDiesAtEveryBucketRequest gives each request of a stream's life in the bucket its own
// stream, so that one death of the leader interrupts all of them. The life is: first upload, drop,
// expiry and tail.
func TestLeaderDiesAtEveryBucketRequest(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const expired, sealed, total = 64, 128, 150
	lastRequest := longtest.Short(95, 75) // lives differ in length, so several streams must be able to finish
	step := longtest.Pick(19, 3, 1)
	streams := 2 * (lastRequest/step + 1)
	server := &trap{step: step, requests: make(map[int]int), held: make(map[int]bool), latest: make(map[int]time.Time)}
	trapped := storetest.Fake(t, func(h http.Handler) http.Handler {
		server.next = h
		return server
	})
	direct, plain := trapped, httptest.NewServer(server.next)
	t.Cleanup(plain.Close)
	direct.Endpoint = plain.URL

	var expiries sync.Map
	b := newBenchWith(t, 3, nil, func(o *Options) {
		withTier(o)
		o.Tier, o.ElectionTimeout, o.CheckpointBytes = leaderOnly{o.Tier, &expiries}, 500*time.Millisecond, 0
		o.tierEvery, o.tailUnit = 200*time.Millisecond, 100*time.Millisecond
	})
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	b.ctx = ctx
	recs := records(0, total)
	for i := expired; i < total; i++ {
		schema.PutTime(recs[i*orders.Width():], time.Now().UnixNano())
	}
	name := func(i int) string { return fmt.Sprint("s", i) }
	url := func(i int) string { return fmt.Sprint("s3://ledger/", i) }
	for i := range streams {
		b.ok(b.atLeader(func(n *Node) error { return n.Create(b.ctx, name(i), smallOrders) }))
		b.append(name(i), 1, recs[:sealed*orders.Width()])
		b.append(name(i), 2, recs[sealed*orders.Width():])
	}
	tiers := make([]*tier.Tier, streams)
	stores := make([]bucket.Bucket, streams)
	for i := range streams {
		var err error
		stores[i], err = bucket.Open(url(i), direct)
		b.ok(err)
		b.await("all have sealed", func() bool {
			return b.hasFile(0, name(i), expired) && b.hasFile(1, name(i), expired) && b.hasFile(2, name(i), expired)
		})
		// A leader expires once a day, after its first upload, which takes only what a quorum has confirmed.
		b.await("a quorum has confirmed the checksums", func() bool {
			known := false
			b.ok(b.leader().look(b.ctx, func(s *state.State) error {
				_, known = s.Stream(name(i)).Sum(expired)
				return nil
			}))
			return known
		})
		tiers[i], err = tier.Open(filepath.Join(b.dirs[0], name(i)), stores[i], tier.Options{})
		b.ok(err)
	}
	// The disks are read first: a record that leaves them must be in the bucket by then.
	safe := func(i int) (done bool) {
		copies := 0
		for node := range b.dirs {
			if b.hasFile(node, name(i), expired) {
				copies++
			}
		}
		if copies >= 2 {
			return false
		}
		s, err := tiers[i].Status(b.ctx)
		b.ok(err)
		r, err := tiers[i].Verify(b.ctx, tier.VerifyOptions{})
		b.ok(err)
		if s.First > expired || s.End < sealed || len(r.Problems) > 0 {
			t.Fatalf("%s is on %d disks, and the bucket has %+v, %v", name(i), copies, s, r.Problems)
		}
		return s.First == expired && s.Recovery == total
	}
	for i := range streams {
		s := tier.Settings{URL: url(i), Options: trapped, KeepDays: 1, TailSeconds: 5}
		b.ok(b.atLeader(func(n *Node) error { return tierAPI.SetTier(b.ctx, n, name(i), s.String()) }))
		b.keep(name(i), keepOne)
	}
	// A life is over after its expiry, and a round of the tail's worker that needed no request.
	over := func(i int, latest time.Time) bool {
		_, ended := expiries.Load(name(i))
		s := b.leader().TierStats(name(i))
		return ended && s != nil && s.SafeSeq == total && s.SafeAt.After(latest) && safe(i)
	}
	deposed := false // a stall of the machine may do that early
	for i := range streams {
		b.await(name(i)+" waits or has finished", func() bool {
			held, latest, open := server.state(i)
			deposed = open
			return held || open || over(i, latest)
		})
	}
	finished := 0
	for i := range streams {
		if safe(i) {
			finished++
		}
	}
	t.Logf("%d of %d streams have finished", finished, streams)
	if finished == 0 && !deposed {
		t.Fatal("a stream's life has more requests than the test has streams for")
	}
	b.stop(slices.Index(b.nodes, b.leader()))
	for i := range streams {
		b.await("the next leader finishes "+name(i), func() bool { return safe(i) })
	}
	for i := range streams {
		dir := filepath.Join(t.TempDir(), name(i))
		id := metafile.FormatID(b.info(filepath.Join(b.dirs[0], name(i))).ID)
		r, err := tier.Restore(b.ctx, stores[i], id, dir, tier.Options{})
		b.ok(err)
		b.equal([]stream.Seq{r.First, r.End}, []stream.Seq{expired, total})
	}
}
