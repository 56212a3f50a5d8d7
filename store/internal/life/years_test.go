package life

import (
	"errors"
	"os"
	"path/filepath"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// archive leaves all present orders, and at least one, only in the bucket. It returns where the local ones begin.
func (l *life) archive() (local int) {
	l.trade()
	l.upload()
	local = len(l.orders)
	l.trade()
	l.upload()
	l.dropBefore(local)
	return local
}

func (l *life) dropBefore(seq int) {
	l.ok(l.other.orders.Stream().Retain(l.ctx, retention.Policy{BeforeSeq: uint64(seq)}, false))
}

func (l *life) restoreThin() {
	local := l.archive()
	had := l.glob(l.dir(), "*.seg")
	if report := l.restoreWith(tier.Options{Thin: true}); report.Tiered == 0 || report.Segments > len(had) {
		l.Fatalf("the thin restore reports %+v; the disk had %v, for the orders from %d on", report, had, local)
	}
	l.workWithoutBucket(local)
}

// workWithoutBucket trades, and reads the orders from local on by their time.
func (l *life) workWithoutBucket(local int) {
	away := l.newDir()
	l.check(os.Rename(l.bucket, away))
	l.trade()
	recent := store.ScanRequest{Since: &l.orders[local].TS}
	l.expect("a scan without the bucket", l.gateway.orders.Scan(l.ctx, recent), l.orders[local:])
	l.check(os.Rename(away, l.bucket))
}

func (l *life) expire() {
	first := l.archive()
	if clustered(l) { // it expires by days, and all orders are from 1970
		first = len(l.orders)
		l.dropBefore(first)
		l.ok(l.leader().member.Tier(l.ctx, streamName, cluster.TierRequest{Action: cluster.ExpireTier, KeepDays: 1}))
	} else {
		l.stopped(func() { l.ok(l.tier().Expire(l.ctx, tier.ExpireOptions{Before: l.orders[first].TS})) })
	}
	l.first = first
	l.trade()
	for _, p := range []*program{l.reader, l.gateway} { // a process may keep a manifest for some seconds
		poll.Until(l.T, "the expired orders are gone", func() bool {
			for batch, err := range p.orders.Scan(l.ctx, store.ScanRequest{}) {
				l.check(l.unlessExpired(err))
				if len(batch) > 0 && batch[0].TS < l.orders[first].TS {
					return false
				}
			}
			return true
		})
	}
}

// unlessExpired returns nil for the gap with which a scan reports orders that have expired in the model too.
func (l *life) unlessExpired(err error) error {
	gap, ok := errors.AsType[*stream.DroppedError](err)
	// Without a catalogue, a scan starts at the expired records, which may be back. It then meets the later gaps too.
	if ok && (gap.Reason == metafile.ReasonExpired || l.uncatalogued) && int(gap.To) <= l.first {
		return nil
	}
	return err
}

func (l *life) switchCompression() {
	l.compress = !l.compress
	l.archive()
	if l.compress && len(l.glob(l.bucket, "*", "segments", "*.segz")) == 0 {
		l.Fatal("the bucket has no compressed segment")
	}
}

// damageCatalogue changes a byte in the catalogue of the bucket, while its readers run. An upload rebuilds it.
func (l *life) damageCatalogue() {
	local := l.archive()
	dir := l.dir()
	if clustered(l) {
		dir = filepath.Join(l.leader().root, streamName)
	}
	files := append(l.glob(dir, metafile.Tier, "*.group"), filepath.Join(dir, metafile.Tier, catalogue.ArchiveFile))
	path := files[l.rand.IntN(len(files))]
	b, err := os.ReadFile(path)
	l.check(err)
	b[l.rand.IntN(len(b))]++
	l.check(os.WriteFile(path, b, 0o600))
	l.uncatalogued = true
	l.compare(l.reader)
	l.compare(l.gateway)
	l.trade()
	l.upload()
	l.uncatalogued = false
	if standalone(l) {
		l.workWithoutBucket(local)
	}
}

func (l *life) glob(pattern ...string) []string {
	paths, err := filepath.Glob(filepath.Join(pattern...))
	l.check(err)
	return paths
}
