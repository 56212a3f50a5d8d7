package life

import (
	"errors"
	"math"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/replay"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// newArchivedService returns a service in a directory, whose streams have a bucket without a tail.
func newArchivedService(t *testing.T) *service {
	s := &service{site: newSite(t, inDirectory), rand: rand.New(rand.NewPCG(1, 1))}
	s.bucket = "file://" + filepath.ToSlash(t.TempDir())
	s.open()
	s.whileDown(func() {
		for _, name := range serviceStreams {
			change := stream.Change{Tier: new(tier.Settings{URL: s.bucket, NoTails: true}.String())}
			s.ok(stream.Alter(filepath.Join(s.root, name), change, stream.OpenOptions{}))
		}
	})
	return s
}

// archive applies some more orders, and uploads all records of some streams.
func (s *service) archive(orders int, names ...string) {
	s.trade(orders, "buy")
	s.check(s.runOnce(0, nil))
	s.ok(s.gateway.orders.Stream().Seal(s.ctx))
	s.ok(s.gateway.fills.Stream().Seal(s.ctx))
	s.ok(s.gateway.snapshots.Seal(s.ctx))
	s.check(s.gateway.db.Close()) // so that nothing else is uploaded
	for _, name := range names {
		s.check(s.upload(name))
	}
}

func (s *service) expireAll(name string) tier.ExpireReport {
	t, _, err := tier.OpenStream(filepath.Join(s.root, name), tier.Options{})
	s.check(err)
	report, err := t.Expire(s.ctx, tier.ExpireOptions{Before: math.MaxInt64})
	s.check(err)
	return report
}

// restoreAndRun returns what a restore reports as lost, and the error of a start.
func (s *service) restoreAndRun() (string, error) {
	dest := s.TempDir()
	reports, err := s.fetch(dest)
	s.check(err)
	losses, err := tier.CheckReplays(s.ctx, reports, tier.Options{})
	s.check(err)
	db, err := connect.Open(s.ctx, dest, connect.Options{})
	s.check(err)
	h := s.handlesOf(db)
	err = replay.Run(s.ctx, h.orders, h.fills, newBook(), s.options(h))
	s.check(db.Close())
	return strings.Join(losses, "\n"), err
}

func TestRestoreNamesLostInputs(t *testing.T) {
	t.Parallel()
	s := newArchivedService(t)
	s.archive(10, serviceStreams...)
	s.open()
	s.trade(3, "buy")
	s.check(s.runOnce(0, nil))
	s.ok(s.gateway.fills.Stream().Seal(s.ctx))
	s.check(s.upload(fillsName))
	losses, err := s.restoreAndRun()
	if !strings.HasPrefix(losses, "the records [10, 13) of orders are lost") || !errors.Is(err, replay.ErrDiverged) {
		t.Errorf("the restore reports %q, and the start %v", losses, err)
	}
}

func TestBucketKeepsTheLastSnapshots(t *testing.T) {
	t.Parallel()
	s := newArchivedService(t)
	for range 3 {
		s.archive(10, serviceStreams...)
		s.open()
	}
	s.check(s.gateway.db.Close())
	if report := s.expireAll(snapshotsName); report.Segments != 2 {
		t.Errorf("the expiry reports %+v", report)
	}
	s.expireAll(streamName)
	if losses, err := s.restoreAndRun(); losses != "" || err != nil {
		t.Errorf("the restore reports %q, and the start %v", losses, err)
	}

	// The next snapshots stay in the active segment, and their inputs expire.
	s.open()
	s.trade(10, "buy")
	s.check(s.runOnce(0, nil))
	s.ok(s.gateway.orders.Stream().Seal(s.ctx))
	s.check(s.gateway.db.Close())
	s.check(s.upload(streamName))
	s.expireAll(streamName)
	losses, err := s.restoreAndRun()
	if !strings.HasPrefix(losses, "the state of a replay is lost") || !errors.Is(err, stream.ErrDropped) {
		t.Errorf("the restore reports %q, and the start %v", losses, err)
	}
}
