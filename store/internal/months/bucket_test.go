package months

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/control"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// An archive is a site whose streams have a bucket. Its records end when they expire there.
type archive struct {
	*site
	url string
}

func newArchive(s *site, names ...string) *archive {
	a := &archive{site: s, url: "file://" + filepath.ToSlash(s.t.TempDir())}
	s.hasBucket = true
	s.open(s.dir)
	for _, name := range names {
		must(s.stream(name).Alter(s.t.Context(), stream.Change{Tier: new(tier.Settings{URL: a.url}.String())}))
	}
	return a
}

// dirsOf returns the directory of a stream, or those of its partitions.
func dirsOf(root, name string) []string {
	dir := filepath.Join(root, name)
	if must(partition.Is(dir)) {
		return must(partition.Dirs(dir))
	}
	return []string{dir}
}

func (a *archive) tiers(name string) (all []*tier.Tier) {
	for _, dir := range dirsOf(a.dir, name) {
		t, _, err := tier.OpenStream(dir, tier.Options{Carrier: tiering.Carrier()})
		a.check(err)
		all = append(all, t)
	}
	return all
}

func (a *archive) upload(name string) {
	must(a.stream(name).Retain(a.t.Context(), retention.Policy{}, true)) // which waits for the seals
	a.check(a.stream(name).Sync(a.t.Context()))
	for _, t := range a.tiers(name) {
		must(t.Upload(a.t.Context()))
	}
}

// retain takes records from the disk and from the bucket, and returns how many segments have expired.
func (a *archive) retain(name string, p retention.Policy) (segments int) {
	a.upload(name)
	a.site.retain(name, p)
	return a.expire(name, *p.BeforeTime)
}

func (a *archive) expire(name string, before int64) (segments int) {
	for _, t := range a.tiers(name) {
		segments += must(t.Expire(a.t.Context(), tier.ExpireOptions{Before: before})).Segments
	}
	return segments
}

// killInRetention continues after a process that has stored the checkpoints of an expiry, and has uploaded nothing.
func (a *archive) killInRetention(name string, p retention.Policy) {
	a.upload(name)
	for i, t := range a.tiers(name) {
		plan := must(t.Expire(a.t.Context(), tier.ExpireOptions{Before: *p.BeforeTime, DryRun: true}))
		if plan.Segments > 0 {
			writer := must(control.Open(a.t.Context(), dirsOf(a.dir, name)[i], stream.OpenOptions{}))
			a.check(errors.Join(writer.Carry(plan.First), writer.Close()))
		}
	}
	a.open(a.dir)
}

// backUpAndRestore continues on another machine, after all records have reached the bucket.
func (a *archive) backUpAndRestore() {
	names := must(a.db.List(a.t.Context()))
	for _, name := range names {
		must(a.stream(name).Seal(a.t.Context()))
		a.upload(name)
	}
	a.restore(names...)
}

// restore continues with what the bucket has.
func (a *archive) restore(names ...string) {
	root := a.t.TempDir()
	restoreBucket(a.site, a.url, root)
	a.open(root)
	for _, name := range names {
		for _, t := range a.tiers(name) {
			a.check(t.Adopt(a.t.Context()))
		}
	}
}

func restoreBucket(s *site, url, root string) {
	ctx, b := s.t.Context(), must(bucket.Open(url, bucket.Options{}))
	streams := must(tier.Streams(ctx, b, tier.Options{}))
	for _, set := range tier.Sets(streams) {
		must(tier.RestoreSet(ctx, b, set, filepath.Join(root, set.Name), tier.Options{}))
	}
	for _, x := range streams {
		if x.Set == nil {
			must(tier.Restore(ctx, b, x.ID, filepath.Join(root, x.Name), tier.Options{}))
		}
	}
}

// withExpirableFills returns withFills in a bucket, with a later sale that is not sealed.
func withExpirableFills(t *testing.T) *archive {
	a := newArchive(withFills(t), "fills")
	must(a.stream("fills").Seal(t.Context()))
	appendTo(a.site, "fills", []fill{{on(14), "alice", "ACME", shapes.Sell, 12, 30, 0}})
	a.upload("fills")
	return a
}

func (a *archive) expireTheTwelfth() {
	a.t.Helper()
	if a.expire("fills", on(13).UnixNano()) != 1 {
		a.t.Fatal("the first segment has not expired")
	}
}

// Nobody seals the sale, which the checkpoint has seen. The disk keeps the expired records until the restore.
func TestRestoreRightAfterAnExpiry(t *testing.T) {
	a := withExpirableFills(t)
	a.expireTheTwelfth()
	a.restore("fills")
	a.expect(positions(nil), "alice,ACME,70,700,60", "bob,ACME,7,77")
}

func TestKeepAfterAnExpiry(t *testing.T) {
	a := withExpirableFills(t)
	a.expireTheTwelfth()
	want := rowsOf(a.ask(positions(report.Args{"fees": "fee", "keep": "true"})))
	a.site.retain("fills", retention.Policy{BeforeSeq: 2})
	a.expect(positions(report.Args{"fees": "fee"}), want...)
	a.upload("fills")
	a.restore("fills")
	a.expect(positions(report.Args{"fees": "fee"}), want...)
}

func TestBucketForAStreamWithState(t *testing.T) {
	s := withFills(t)
	s.dropAll("fills")
	a := newArchive(s, "fills")
	appendTo(s, "fills", []fill{{on(14), "alice", "ACME", shapes.Sell, 12, 30, 0}})
	must(s.stream("fills").Seal(t.Context()))
	a.retain("fills", retention.Policy{BeforeTime: new(on(15).UnixNano())})
	a.expect(positions(nil), "alice,ACME,70,700,60", "bob,ACME,7,77")
	a.restore("fills")
	a.expect(positions(nil), "alice,ACME,70,700,60", "bob,ACME,7,77")

	must(s.stream("fills").Alter(t.Context(), stream.Change{NoState: true}))
	a.upload("fills")
	a.restore("fills")
	a.expectError(positions(nil), stream.ErrDropped, "")
}

func TestExpiryThatTheCatalogueHasMissed(t *testing.T) {
	a := withExpirableFills(t)
	a.site.retain("fills", retention.Policy{BeforeSeq: 2})
	a.expireTheTwelfth()
	a.check(os.RemoveAll(filepath.Join(a.dir, "fills", metafile.Tier)))
	a.open(a.dir)
	a.expect(positions(nil), "alice,ACME,70,700,60", "bob,ACME,7,77")
}

// A late fill is doubted by the last time that has expired, which the bucket does not record.
func TestLateFillAfterAnExpiry(t *testing.T) {
	a := withExpirableFills(t)
	a.site.retain("fills", retention.Policy{BeforeSeq: 2})
	a.expireTheTwelfth()
	appendTo(a.site, "fills", []fill{{on(12).Add(time.Hour), "alice", "ACME", shapes.Buy, 9, 50, 0},
		{on(11), "bob", "ACME", shapes.Buy, 9, 1, 0}})
	a.expect(positions(nil), "alice,ACME,120,1150,60", "bob,ACME,8,,")
}

func TestFailedCheckpointStopsTheExpiry(t *testing.T) {
	a := withExpirableFills(t)
	a.check(os.WriteFile(filepath.Join(a.dir, "fills", metafile.StateFile), []byte("{}"), 0o600))
	_, err := a.tiers("fills")[0].Expire(t.Context(), tier.ExpireOptions{Before: math.MaxInt64})
	if !strings.Contains(fmt.Sprint(err), "cannot be carried forward") {
		t.Errorf("the expiry: %v", err)
	}
	a.restore("fills")
	a.expect(positions(nil), "alice,ACME,100,1000", "bob,ACME,7,77")
}

// The trades are never uploaded for their own sake.
func TestExpiryUploadsTheFillsOfOrders(t *testing.T) {
	s, m := newSite(t, true), newExchange(seeded(1))
	m.create(s, store.Config{Capacity: 4 * capacity, Partitions: 2})
	a := newArchive(s, m.streams()...)
	m.trade(on(12), 2*eventsPerSession, 1)(s)
	q := question{"requests", "orders", report.Args{"fills": "trades", "open": "true"}}
	want := rowsOf(s.ask(q))
	must(s.stream("requests").Seal(t.Context()))
	if a.retain("requests", retention.Policy{BeforeTime: new(on(13).UnixNano())}) == 0 || len(want) == 0 {
		t.Fatal("no open order has expired")
	}
	a.restore()
	a.expect(q, want...)
}

// The server has the stream closed, so it opens a writer for the checkpoint.
func TestServerCarriesTheStateOfItsExpiry(t *testing.T) {
	a := withExpirableFills(t)
	must(a.stream("fills").Alter(t.Context(), stream.Change{Tier: new(tier.Settings{URL: a.url, KeepDays: 1}.String())}))
	a.open(a.dir)
	registry := must(server.OpenRegistry(a.dir, server.RegistryOptions{BackgroundInterval: 10 * time.Millisecond}))
	b := must(bucket.Open(a.url, bucket.Options{}))
	poll.Until(t, "the first segment expires", func() bool {
		return must(tier.Streams(t.Context(), b, tier.Options{}))[0].First > 0
	})
	a.check(registry.Close())
	a.restore()
	a.expect(positions(nil), "alice,ACME,70,700,60", "bob,ACME,7,77")
}
