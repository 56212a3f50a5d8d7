package everywhere

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
	"example.com/ledger/verify"
)

func runsIn(dir string) []string { return must(filepath.Glob(filepath.Join(dir, "*.keys"))) }

func TestDamagedKeysAreRefusedAndRestored(t *testing.T) {
	longtest.Slow(t)
	damages := map[string]func(dir string) error{
		"cut run":      func(dir string) error { return os.Truncate(runsIn(dir)[0], 40) },
		"missing run":  func(dir string) error { return os.Remove(runsIn(dir)[0]) },
		"cut the list": func(dir string) error { return os.Truncate(filepath.Join(dir, metafile.KeysFile), 40) },
		"missing list": func(dir string) error { return os.Remove(filepath.Join(dir, metafile.KeysFile)) },
	}
	damages["replaced list"] = damages["cut the list"]
	for name, damage := range damages {
		producerSites(t, func(s *producerSite) {
			o, backup := hourly, s.TempDir()
			o.Takeover = true
			send := func(id int) error { return failure(s.gateway("s", "east", o).Append(s.ctx, rawOrders(1000, id))) }
			orders := s.orders(s.db, "s", store.Config{})
			check(s.T, send(1))
			s.dropAll(orders.Stream())
			repair := func(from string) {
				s.reopen(func(dir string) {
					_, _ = stream.Backup(s.ctx, dir, backup) // it must keep its good copy
					check(s.T, damage(dir))
					_, _ = stream.Backup(s.ctx, dir, backup)
					if must(verify.Stream(s.ctx, dir)).OK || !must(verify.Stream(s.ctx, backup)).OK {
						s.Errorf("%s: verify passes the stream, or fails its backup", name)
					}
				})
				if name != "cut the list" { // which is repaired before a producer has replaced it
					wantError(s.T, send(1), store.ErrKeysGone)
				}
				s.reopen(func(dir string) {
					must(verify.Repair(s.ctx, dir, verify.RepairOptions{Apply: true, From: from}))
					if r := must(verify.Stream(s.ctx, dir)); !r.OK {
						s.Errorf("%s: after the repair: %v", name, r.Problems)
					}
					must(stream.Backup(s.ctx, dir, backup))
				})
			}
			repair(backup)
			wantError(s.T, send(1), store.ErrDuplicate)
			check(s.T, send(2))
			repair("")
			wantError(s.T, send(1), store.ErrKeysGone)
			if len(runsIn(backup)) != 1 {
				s.Errorf("%s: the backup has lost its run", name)
			}
			s.reopen(func(dir string) { must(verify.Repair(s.ctx, dir, verify.RepairOptions{Apply: true, From: backup})) })
			wantError(s.T, send(1), store.ErrDuplicate)
		}, "directory")
	}
}

// The keys of records in the bucket are saved, so they need no bucket. They are not uploaded, and survive a restore.
func TestKeysOfTieredRecords(t *testing.T) {
	longtest.Slow(t)
	for _, loss := range []string{"bucket", "disk", "thin", "expiry"} {
		test := func(s *producerSite) {
			orders, now := s.orders(s.db, "s", store.Config{}), time.Now().UnixNano()
			east := s.gateway("s", "east", hourly)
			must(east.Append(s.ctx, rawOrders(now-1, 1)))
			must(orders.Stream().Seal(s.ctx))
			must(east.Append(s.ctx, rawOrders(now, 2)))
			archive, dir := s.tierAll(orders.Stream(), 2), filepath.Join(s.root, "s")
			check(s.T, s.nodes[0].stop())
			b := must(bucket.Open("file://"+filepath.ToSlash(archive), bucket.Options{}))
			uploader := must(tier.Open(dir, b, tier.Options{}))
			must(uploader.Upload(s.ctx))
			if loss == "expiry" {
				must(uploader.Expire(s.ctx, tier.ExpireOptions{Before: now}))
			}
			if r := must(uploader.Upload(s.ctx)); r.Bytes != 0 {
				s.Errorf("%s: %d bytes are uploaded again", loss, r.Bytes)
			}
			if loss == "bucket" {
				check(s.T, os.RemoveAll(archive))
			} else {
				check(s.T, os.RemoveAll(dir))
				id := metafile.FormatID(orders.Stream().ID())
				must(tier.Restore(s.ctx, b, id, dir, tier.Options{Thin: loss == "thin"}))
				if uploaded := len(runsIn(dir)) > 0; uploaded != (loss == "expiry") {
					s.Errorf("%s: runs were uploaded: %v", loss, uploaded)
				}
			}
			s.restart()
			west := s.gateway("s", "west", hourly)
			wantError(s.T, failure(west.Append(s.ctx, rawOrders(now, 1))), store.ErrDuplicate)
			wantError(s.T, failure(west.Append(s.ctx, rawOrders(now, 2))), store.ErrDuplicate)
			must(west.Append(s.ctx, rawOrders(now, 3)))
		}
		t.Run(loss, func(t *testing.T) { producerSites(t, test, "server") })
	}
}

// The gateway was told that the keys of the bucket's records are saved, but its next writer had no room for them.
func TestNextWriterLacksSavedKeys(t *testing.T) {
	longtest.Slow(t)
	producerSites(t, func(s *producerSite) {
		orders, now, dir := s.orders(s.db, "s", store.Config{}), time.Now().UnixNano(), filepath.Join(s.root, "s")
		must(s.gateway("s", "east", hourly).Append(s.ctx, rawOrders(now, 1, 2)))
		s.tierAll(orders.Stream(), 2)
		west := s.gateway("s", "west", hourly)
		must(west.Append(s.ctx, rawOrders(now, 3)))
		check(s.T, s.nodes[0].stop())
		check(s.T, os.Remove(runsIn(dir)[0]))
		check(s.T, os.Remove(filepath.Join(dir, metafile.KeysFile)))
		path := filepath.Join(dir, metafile.DropsFile)
		drops := must(metafile.DecodeDrops(path, must(os.ReadFile(path))))
		drops.Ranges[0].KeysLost = true
		check(s.T, os.WriteFile(path, must(drops.Encode()), 0o600))
		s.restart()
		wantError(s.T, failure(west.Append(s.ctx, rawOrders(now, 1))), store.ErrDuplicate)
		must(west.Append(s.ctx, rawOrders(now, 4)))
	}, "server")
}

// The gateway has not read the old record, and nothing but the drop tells its writer of the saved key.
func TestWriterSeesEachDrop(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders := s.orders(s.db, "s", store.Config{})
		must(orders.Append(s.ctx, append(rawOrders(1000, 1), rawOrders(1600, 2)...)))
		p := s.gateway("s", "east", store.ProducerOptions{Unique: "id", Window: 500})
		must(p.Append(s.ctx, rawOrders(1600, 3)))
		s.dropAll(orders.Stream())
		wantError(s.T, failure(p.Append(s.ctx, rawOrders(1400, 1))), store.ErrDuplicate)
	})
}

// While two gateways are open, a server that saves no keys drops their records, and is then upgraded.
func TestOpenGatewaysNoticeKeysThatAnEarlierWriterDropped(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		s.orders(s.db, "s", store.Config{})
		gateways := []*store.Producer[rawOrder]{s.gateway("s", "east", hourly), s.gateway("s", "west", hourly)}
		for n := range 4 {
			must(gateways[n%2].Append(s.ctx, rawOrders(1000, 1+n)))
		}
		check(s.T, s.nodes[0].stop())
		check(s.T, os.Remove(filepath.Join(s.root, "s", metafile.KeysFile)))
		older := must(stream.Open(filepath.Join(s.root, "s"), stream.OpenOptions{}))
		check(s.T, older.Seal())
		must(older.Retain(retention.Policy{BeforeSeq: 4}, false))
		check(s.T, older.Close())
		s.restart()
		for n, p := range gateways {
			wantError(s.T, failure(p.Append(s.ctx, rawOrders(1001, 5+n))), store.ErrKeysGone)
		}
	}, "server")
}

func TestConsumerTakesAllThatWaits(t *testing.T) {
	t.Parallel()
	waiting := longtest.Pick(20, 100, 100)
	for _, config := range []store.Config{{}, {Partitions: 2, Key: "batch"}} {
		producerSites(t, func(s *producerSite) {
			orders := s.orders(s.db, "s", config)
			must(orders.Append(s.ctx, rawOrders(0, 1)))
			steps, seen := 0, map[int64]bool{}
			for batch, err := range orders.Consume(s.ctx, "risk", store.ConsumeOptions{}) {
				for _, order := range must(batch, err) {
					if seen[order.Batch] {
						s.Errorf("order %d comes twice", order.Batch)
					}
					seen[order.Batch] = true
				}
				for n := 1; steps == 0 && n <= waiting; n++ {
					must(orders.Append(s.ctx, []rawOrder{{TS: int64(n), Batch: int64(n)}}))
					time.Sleep(time.Millisecond) // so that the server sends it alone
				}
				if steps++; len(seen) > waiting {
					break
				}
			}
			if steps > 8 {
				s.Errorf("%d waiting orders took %d steps", waiting, steps)
			}
		})
	}
}
