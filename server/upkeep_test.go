package server

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/host"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// An unattended is a root that no client uses.
type unattended struct {
	t            *testing.T
	root, bucket string
	r            *Registry
}

// firstShipment makes package tier create its compressor's channel outside of synctest, for all tests to use.
var firstShipment sync.Once

// withUnattended runs f on the clock of package synctest.
func withUnattended(t *testing.T, f func(*unattended)) {
	root, bucket := t.TempDir(), "file://"+filepath.ToSlash(t.TempDir())
	firstShipment.Do(func() {
		u := &unattended{t: t, root: t.TempDir()}
		u.create("a", 0)
		u.check(u.write("a", 1, tier.Settings{URL: bucket}, retention.Policy{}).Close())
		tr, _, err := tier.OpenStream(u.dir("a"), tier.Options{})
		u.check(err)
		_, uploadErr := tr.Upload(t.Context())
		_, err = tr.ShipTail(t.Context())
		u.check(uploadErr, err)
	})
	synctest.Test(t, func(t *testing.T) { f(&unattended{t: t, root: root, bucket: bucket}) })
}

func (u *unattended) check(errs ...error) {
	u.t.Helper()
	if err := errors.Join(errs...); err != nil {
		u.t.Fatal(err)
	}
}

func (u *unattended) dir(name string) string { return partition.Path(u.root, name) }

func (u *unattended) serve(o RegistryOptions) { u.r = newRegistry(u.t, u.root, o) }

func (u *unattended) create(name string, partitions int) {
	c := store.Config{Schema: shapes.FillSchema(), Capacity: 8, AppendTime: true, Durability: stream.Os}
	if partitions > 0 {
		c.Partitions, c.Key = partitions, "qty"
	}
	u.check(host.Create(u.dir(name), c))
}

// write appends records and changes settings, as another process would.
func (u *unattended) write(name string, n int, settings tier.Settings, p retention.Policy) *stream.Stream {
	u.t.Helper()
	s, err := stream.Open(u.dir(name), stream.OpenOptions{})
	u.check(err)
	for ; n > 0; n -= 8 {
		_, _, err = s.Append(rows(s.Schema(), 0, min(n, 8)))
		u.check(err)
	}
	change := stream.Change{Retention: &p}
	if settings.URL != "" {
		change.Tier = new(settings.String())
	}
	_, err = s.Retain(retention.Policy{}, true) // waits for the seals
	u.check(err)
	_, err = s.Alter(change)
	u.check(err)
	return s
}

func (u *unattended) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (u *unattended) wantFirst(name string, want stream.Seq) {
	u.t.Helper()
	r, err := stream.OpenReader(u.dir(name))
	u.check(err)
	defer r.Close()
	if stats, err := r.Stats(); err != nil || stats.FirstSeq != want {
		u.t.Fatalf("%s starts at %d on the disk, want %d: %v", name, stats.FirstSeq, want, err)
	}
}

func (u *unattended) wantInBucket(name string, want stream.Seq) {
	u.t.Helper()
	tr, _, err := tier.OpenStream(u.dir(name), tier.Options{})
	u.check(err)
	if status, err := tr.Status(u.t.Context()); err != nil || status.Recovery != want {
		u.t.Fatalf("the bucket has %s up to %d, want %d: %v", name, status.Recovery, want, err)
	}
}

func (u *unattended) figures(name string) *stream.TierStats {
	u.t.Helper()
	_, closed := u.r.Monitored(u.t.Context())
	stats, err := closed[name].Stats()
	if err != nil || stats.Tier == nil {
		u.t.Fatalf("no figures of %s: %v", name, err)
	}
	return stats.Tier
}

var minuteOld = retention.Policy{MaxAge: time.Minute}

func TestUpkeepUploadsAndDrops(t *testing.T) {
	withUnattended(t, func(u *unattended) {
		settings := tier.Settings{URL: u.bucket, TailSeconds: 5}
		u.create("plain", 0)
		u.check(u.write("plain", 19, settings, minuteOld).Close())
		u.serve(RegistryOptions{})
		if got := u.figures("plain"); !got.Waiting.Equal(time.Now()) {
			u.t.Errorf("at the start: %+v", got)
		}
		u.create("set", 2) // while it runs
		u.check(u.write("set@0", 8, settings, minuteOld).Close(), u.write("set@1", 17, settings, minuteOld).Close())
		u.pass(20 * time.Second)
		u.check(partition.GrowWith(u.dir("set"), 3, partition.GrowOptions{}), u.write("set@2", 8, settings, minuteOld).Close())
		u.pass(20 * time.Second)
		ends := map[string]stream.Seq{"plain": 19, "set@0": 8, "set@1": 17, "set@2": 8}
		for name, end := range ends {
			u.wantInBucket(name, end)
			u.wantFirst(name, 0)
		}
		u.pass(time.Minute)
		for name, end := range ends {
			u.wantFirst(name, end/8*8)
			if got := u.figures(name); !got.Waiting.IsZero() || got.Failures > 0 || got.SafeSeq != end {
				u.t.Errorf("%s: %+v", name, got)
			}
		}
		u.check(host.Remove(u.dir("set")))
		u.pass(2 * time.Second)
		if open, closed := u.r.Monitored(u.t.Context()); len(open) != 0 || len(closed) != 1 {
			u.t.Errorf("open: %v, closed: %v", open, closed)
		}
	})
}

func TestUpkeepRetainsWithoutABucket(t *testing.T) {
	withUnattended(t, func(u *unattended) {
		u.serve(RegistryOptions{})
		u.create("aged", 0)
		u.create("read", 0)
		u.check(u.write("aged", 8, tier.Settings{}, minuteOld).Close())
		u.check(u.write("read", 16, tier.Settings{}, retention.Policy{Consumed: true}).Close())
		c, err := stream.OpenConsumer(u.dir("read"), "risk")
		u.check(err, c.Reset(0))
		u.pass(30 * time.Second)
		u.check(u.write("aged", 8, tier.Settings{}, minuteOld).Close())
		u.wantFirst("read", 0)
		u.check(c.Reset(8))
		u.pass(40 * time.Second)
		u.wantFirst("read", 8)
		u.wantFirst("aged", 8)
		u.pass(30 * time.Second)
		u.wantFirst("aged", 16)
	})
}

func TestUpkeepBesideAnotherWriter(t *testing.T) {
	withUnattended(t, func(u *unattended) {
		u.create("a", 0)
		other := u.write("a", 16, tier.Settings{URL: u.bucket}, retention.Policy{KeepRecords: 8})
		u.check(other.Sync())
		_, _, err := other.Append(rows(other.Schema(), 0, 1)) // not durable
		u.check(err)
		u.serve(RegistryOptions{})
		u.pass(time.Minute)
		u.wantInBucket("a", 16)
		u.wantFirst("a", 0)
		u.check(other.Close())
		u.pass(15 * time.Second)
		u.wantFirst("a", 8)
		if got := u.figures("a"); got.Failures > 0 {
			u.t.Errorf("%+v", got)
		}
	})
}

func TestUpkeepRecoversACrashedStream(t *testing.T) {
	withUnattended(t, func(u *unattended) {
		u.create("live", 0)
		live := u.write("live", 19, tier.Settings{URL: u.bucket, NoTails: true}, retention.Policy{})
		u.pass(0)
		u.check(os.CopyFS(u.dir("crashed"), os.DirFS(u.dir("live"))), live.Close(), stream.Remove(u.dir("live")))
		u.serve(RegistryOptions{})
		u.pass(30 * time.Second)
		u.wantInBucket("crashed", 16)
	})
}

// Uploads go on through an open and an idle close, and follow a change of the bucket.
func TestUpkeepOfAStreamWithClients(t *testing.T) {
	for name, own := range map[string]func(*stream.Stream, stream.Tier) (stream.Tier, error){
		"shared": nil, "own tier": tier.Serve(tier.Options{}),
	} {
		t.Run(name, func(t *testing.T) {
			second := tier.Settings{URL: "file://" + filepath.ToSlash(t.TempDir())}
			withUnattended(t, func(u *unattended) {
				u.create("a", 0)
				u.check(u.write("a", 8, tier.Settings{URL: u.bucket}, retention.Policy{}).Close())
				u.serve(RegistryOptions{IdleTimeout: time.Second, Stream: stream.OpenOptions{Tier: own}})
				u.pass(5 * time.Second)
				u.wantInBucket("a", 8)
				h := acquire(u.t, u.r, "a")
				w, _ := h.Writer()
				keep := retention.Policy{KeepRecords: 8}
				_, err := w.Alter(stream.Change{Tier: new(second.String()), Retention: &keep})
				u.check(err)
				_, _, err = w.Append(rows(w.Schema(), 0, 8))
				u.check(err)
				u.pass(15 * time.Second)
				u.wantInBucket("a", 16)
				u.wantFirst("a", 8)
				_, _, err = w.Append(rows(w.Schema(), 0, 8))
				u.check(err)
				h.Release()
				u.pass(15 * time.Second)
				u.wantInBucket("a", 24)
				if got := u.figures("a"); got.EndSeq != 24 || own == nil && got.Uploaded == 0 {
					u.t.Errorf("after the idle close: %+v", got)
				}
			})
		})
	}
}

func TestReadOnlyRegistryChangesNothing(t *testing.T) {
	withUnattended(t, func(u *unattended) {
		u.create("a", 0)
		u.create("b", 0)
		u.check(u.write("a", 16, tier.Settings{URL: u.bucket}, minuteOld).Close(),
			u.write("b", 16, tier.Settings{}, minuteOld).Close())
		files := func() (list string) {
			u.check(filepath.Walk(filepath.Dir(u.root), func(path string, info fs.FileInfo, err error) error {
				if err == nil {
					list += fmt.Sprintln(path, info.Size(), info.ModTime())
				}
				return err
			}))
			return list
		}
		before := files()
		u.serve(RegistryOptions{ReadOnly: true})
		acquire(u.t, u.r, "a").Release()
		u.pass(5 * time.Minute)
		if after := files(); after != before {
			u.t.Errorf("before:\n%safter:\n%s", before, after)
		}
	})
}

// A bucket that does not answer takes one connection, and its streams stay unlocked and monitored.
func TestUpkeepWithAStalledBucket(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "made-up")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "made-up-secret")
	var requests atomic.Int32
	release := make(chan struct{})
	s3 := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		requests.Add(1)
		<-release
	}))
	defer s3.Close()
	defer close(release)
	settings := tier.Settings{URL: "s3://archive"}
	settings.Endpoint, settings.Region, settings.PathStyle = s3.URL, "us-east-1", true
	u := &unattended{t: t, root: t.TempDir()}
	names := strings.Split("abcdefghijkl", "")
	for _, name := range names {
		u.create(name, 0)
		u.check(u.write(name, 8, settings, retention.Policy{}).Close())
	}
	u.serve(RegistryOptions{BackgroundInterval: time.Millisecond})
	poll.Until(t, "all slots are taken", func() bool {
		return requests.Load() > 0 && len(u.r.upkeep.uploads) == uploadsTogether
	})
	if n := requests.Load(); n != 1 {
		t.Errorf("%d requests, want one probe", n)
	}
	for _, name := range names {
		if u.figures(name).Waiting.IsZero() {
			t.Errorf("%s has no lag", name)
		}
		u.check(u.write(name, 1, settings, retention.Policy{}).Close(), stream.Remove(u.dir(name)))
	}
	u.check(u.r.Close())
}
