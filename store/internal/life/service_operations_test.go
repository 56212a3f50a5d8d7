package life

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"example.com/ledger/cluster"
	"example.com/ledger/replay"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

var serviceOperations = []struct {
	name string
	run  func(*service)
}{
	{"stop the active instance", func(s *service) { s.active().cancel() }},
	{"kill the active instance", (*service).kill},
	{"lose the lock", (*service).loseLock},
	{"upgrade", (*service).upgrade},
	{"upgrade wrongly, roll back and upgrade", (*service).rollBack},
	{"fail to upgrade", (*service).failToUpgrade},
	{"retain every stream", (*service).retain},
	{"restore a live backup", (*service).restoreBackup},
	{"restore from the bucket", (*service).restoreFromBucket},
}

func (s *service) active() *instance {
	actions := s.catchUp()
	return actions[len(actions)-1].by
}

func (s *service) kill() {
	in := s.active()
	s.mu.Lock()
	defer s.mu.Unlock()
	in.killed = true
}

// loseLock lets both instances race for the lock. In a directory it lasts as long as the process.
func (s *service) loseLock() {
	switch s.location {
	case onServer:
		s.stop(s.nodes[0])
		s.start(s.nodes[0])
	case inCluster:
		old := s.leader()
		s.stop(old)
		s.leader()
		s.start(old)
	}
}

func (s *service) upgrade() {
	s.version++
	s.check(replay.Verify(s.ctx, s.gateway.orders, s.gateway.fills, newBook, s.options(s.gateway)))
	s.stopInstances()
}

// runOnce runs a version to the end of the orders, and returns its error.
func (s *service) runOnce(version uint32, convert func(uint32, []byte) ([]byte, error)) error {
	o := s.options(s.gateway)
	o.Version, o.Convert = version, convert
	return replay.Run(s.ctx, s.gateway.orders, s.gateway.fills, newBook(), o)
}

// rollBack undoes an upgrade that has lost the state. The next one may have the same version.
func (s *service) rollBack() {
	s.stopInstances()
	s.check(s.runOnce(s.version, keepState))
	if s.rand.IntN(2) == 0 {
		s.trade(10, "")
	}
	s.check(s.runOnce(s.version+1, func(uint32, []byte) ([]byte, error) { return []byte("{}"), nil }))
	s.retain()
	s.check(s.runOnce(s.version, keepState))
	s.version += uint32(s.rand.IntN(2))
	s.upgrade()
}

func (s *service) failToUpgrade() {
	s.stopInstances()
	before, err := replay.ListSnapshots(s.ctx, s.options(s.gateway))
	s.check(err)
	if err := s.runOnce(s.version+1, func(uint32, []byte) ([]byte, error) { return []byte("{"), nil }); err == nil {
		s.Fatal("a state that cannot be loaded has started")
	}
	after, err := replay.ListSnapshots(s.ctx, s.options(s.gateway))
	s.check(err)
	if !slices.Equal(before, after) {
		s.Fatalf("the snapshots %+v have become %+v", before, after)
	}
}

func (s *service) retain() {
	for _, each := range []*store.Stream{s.gateway.snapshots, s.gateway.orders.Stream(), s.gateway.fills.Stream()} {
		s.ok(each.Seal(s.ctx))
		s.ok(each.Retain(s.ctx, retention.Policy{MaxBytes: 1}, false))
	}
}

// underTraffic calls f while orders arrive and are filled.
func (s *service) underTraffic(f func() error) {
	done := make(chan error, 1)
	go func() { done <- f() }()
	for trades := 0; len(done) == 0 && trades < 200; trades++ {
		s.supervise()
		s.trade(1, "sell")
	}
	s.check(<-done)
}

// whileDown calls f while no process has the streams open. It is not for a cluster.
func (s *service) whileDown(f func()) {
	s.stopInstances()
	for _, h := range append(s.programs[:], s.gateway) {
		_ = h.db.Close() // in a directory they are the same
	}
	for _, n := range s.nodes {
		s.stop(n)
	}
	f()
	for _, n := range s.nodes {
		s.start(n)
	}
	s.open()
}

// continueFrom replaces the streams by those in a directory, which have the first orders.
func (s *service) continueFrom(dir string, atLeast int) {
	s.whileDown(func() {
		for _, name := range serviceStreams {
			s.check(os.Rename(filepath.Join(s.root, name), filepath.Join(s.TempDir(), name)))
			s.check(os.Rename(filepath.Join(dir, name), filepath.Join(s.root, name)))
		}
	})
	s.orders, s.actions = s.ordersIn(s.gateway, atLeast), nil
}

func (s *service) ordersIn(h handles, atLeast int) []order {
	end, err := h.orders.Stream().Locate(s.ctx, store.Start{End: true})
	s.check(err)
	if int(end) < atLeast {
		s.Fatalf("%d orders were restored, want at least %d", end, atLeast)
	}
	return s.orders[:end]
}

func (s *service) restoreBackup() {
	if s.location == inCluster { // its backup is of one log, and a restored cluster is one that clients refuse
		return
	}
	backup, restored, had := s.TempDir(), s.TempDir(), len(s.orders)
	s.underTraffic(func() error { return local.Backup(s.ctx, s.root, backup, local.BackupOptions{}) })
	s.check(local.Restore(s.ctx, backup, restored))
	s.continueFrom(restored, had)
}

// setBucket gives the orders a far slower tail than the streams that follow from them.
func (s *service) setBucket() {
	s.bucket = "file://" + filepath.ToSlash(s.TempDir())
	settings := func(name string) string {
		if name == streamName {
			return tier.Settings{URL: s.bucket, TailSeconds: 3600}.String()
		}
		return tier.Settings{URL: s.bucket, TailSeconds: 5}.String()
	}
	if s.location == inCluster {
		for _, name := range serviceStreams {
			set := cluster.TierRequest{Action: cluster.SetTier, Settings: settings(name)}
			s.ok(s.leader().member.Tier(s.ctx, name, set))
			s.ok(s.leader().member.Tier(s.ctx, name, cluster.TierRequest{Action: cluster.UploadTier}))
		}
		return
	}
	s.whileDown(func() {
		for _, name := range serviceStreams {
			dir := filepath.Join(s.root, name)
			s.ok(stream.Alter(dir, stream.Change{Tier: new(settings(name))}, stream.OpenOptions{}))
			t, _, err := tier.OpenStream(dir, tier.Options{})
			s.check(err)
			s.ok(t.Upload(s.ctx))
		}
	})
}

// fetch restores the streams while their uploads go on, and so begins with those that follow from the others.
func (s *service) fetch(dest string) (reports map[string]tier.RestoreReport, _ error) {
	b, err := bucket.Open(s.bucket, bucket.Options{})
	if err != nil {
		return nil, err
	}
	all, err := tier.Streams(s.ctx, b, tier.Options{})
	reports = map[string]tier.RestoreReport{}
	for _, name := range serviceStreams {
		i := slices.IndexFunc(all, func(info tier.StreamInfo) bool { return info.Name == name })
		if err != nil || i < 0 {
			return nil, errors.Join(err, tier.ErrNone)
		}
		dir := filepath.Join(dest, name)
		reports[dir], err = tier.Restore(s.ctx, b, all[i].ID, dir, tier.Options{})
	}
	return reports, err
}

// upload stores the sealed segments of one stream, without waiting for its timer.
func (s *service) upload(name string) error {
	if s.location == inCluster {
		_, err := s.leader().member.Tier(s.ctx, name, cluster.TierRequest{Action: cluster.UploadTier})
		return err
	}
	t, _, err := tier.OpenStream(filepath.Join(s.root, name), tier.Options{})
	if err == nil {
		_, err = t.Upload(s.ctx)
	}
	return err
}

// restoreFromBucket uploads only the fills and the snapshots. Their orders must come along.
func (s *service) restoreFromBucket() {
	if s.bucket == "" {
		s.setBucket()
	}
	s.compare()
	_, fills := modelOf(s.orders)
	s.ok(s.gateway.fills.Stream().Seal(s.ctx))
	s.ok(s.gateway.snapshots.Seal(s.ctx))
	dest := s.TempDir()
	var reports map[string]tier.RestoreReport
	s.underTraffic(func() (err error) {
		if err = errors.Join(s.upload(snapshotsName), s.upload(fillsName)); err == nil {
			reports, err = s.fetch(dest)
		}
		return err
	})
	losses, err := tier.CheckReplays(s.ctx, reports, tier.Options{})
	if err != nil || len(losses) > 0 {
		s.Fatalf("the restore reports %q, %v", losses, err)
	}
	for _, name := range serviceStreams { // the bucket belongs to the original, which has gone further
		s.ok(stream.Alter(filepath.Join(dest, name), stream.Change{Tier: new("")}, stream.OpenOptions{}))
	}
	if s.location != inCluster {
		s.bucket = ""
		s.continueFrom(dest, len(fills))
		return
	}
	db, err := connect.Open(s.ctx, dest, connect.Options{})
	s.check(err)
	h := s.handlesOf(db)
	s.check(replay.Run(s.ctx, h.orders, h.fills, newBook(), s.options(h)))
	s.compareFills(h, s.ordersIn(h, len(fills)))
	s.check(db.Close())
}
