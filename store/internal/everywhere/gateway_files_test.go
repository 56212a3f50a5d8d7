package everywhere

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// tierAll gives the stream "s" a bucket, and moves its records below end there.
func (s *producerSite) tierAll(orders *store.Stream, end uint64) (archive string) {
	archive = s.TempDir()
	must(orders.Seal(s.ctx))
	check(s.T, s.nodes[0].stop())
	settings := fmt.Sprintf(`{"url":"file:///%s"}`, strings.TrimPrefix(filepath.ToSlash(archive), "/"))
	must(stream.Alter(filepath.Join(s.root, "s"), stream.Change{Tier: &settings}, stream.OpenOptions{}))
	s.restart()
	poll.Until(s.T, "records in the bucket", func() bool {
		dropped, err := orders.Retain(s.ctx, retention.Policy{BeforeSeq: end}, false)
		return err == nil && len(dropped[0]) > 0
	})
	return archive
}

func TestUniqueNeedsNoBucketForALocalWindow(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders, now := s.orders(s.db, "s", store.Config{}), time.Now().UnixNano()
		east := s.gateway("s", "east", hourly)
		must(orders.Append(s.ctx, rawOrders(now-int64(2*time.Hour), 1, 2)))
		archive := s.tierAll(orders.Stream(), 2)
		must(orders.Append(s.ctx, rawOrders(now, 3)))
		check(s.T, s.nodes[0].stop())
		check(s.T, os.RemoveAll(archive))
		s.restart()
		for i, p := range []*store.Producer[rawOrder]{east, s.gateway("s", "west", hourly)} {
			must(p.Append(s.ctx, rawOrders(now, 1+i)))
			wantError(s.T, failure(p.Append(s.ctx, rawOrders(now, 1))), store.ErrDuplicate)
			wantError(s.T, failure(p.Append(s.ctx, rawOrders(now, 3))), store.ErrDuplicate)
		}
	}, "server")
}

func TestUniqueAfterRestoreFromBucket(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders := s.orders(s.db, "s", store.Config{})
		must(s.gateway("s", "east", hourly).Append(s.ctx, rawOrders(1000, 1)))
		s.dropAll(orders.Stream())
		must(orders.Append(s.ctx, rawOrders(2000, 2)))
		archive, dest := s.tierAll(orders.Stream(), 2), filepath.Join(s.root, "s")
		check(s.T, s.nodes[0].stop())
		check(s.T, os.RemoveAll(dest))
		id := metafile.FormatID(orders.Stream().ID())
		must(tier.Restore(s.ctx, must(bucket.Open("file://"+filepath.ToSlash(archive), bucket.Options{})), id, dest, tier.Options{}))
		drops := must(metafile.DecodeDrops("", must(os.ReadFile(filepath.Join(dest, metafile.DropsFile)))))
		if drops.Ranges[0].MaxTime != 1000 || drops.Keys != nil {
			s.Errorf("the copy has %+v", drops)
		}
		s.restart()
		p := s.gateway("s", "west", hourly)
		wantError(s.T, failure(p.Append(s.ctx, rawOrders(3000, 1))), store.ErrDuplicate)
		must(p.Append(s.ctx, rawOrders(3000, 3)))
	}, "server")
}

// Each call of AppendChain costs a cluster a write of its log.
func TestUniqueRetriesAStoredChainAtOnce(t *testing.T) {
	t.Parallel()
	s := must(stream.Create(t.TempDir(), stream.Options{Schema: tickSchema, Durability: stream.Os}))
	defer s.Close()
	for _, retry := range []bool{false, true} {
		var chain []host.Batch
		for n := uint64(1); n <= 50; n++ {
			row := make([]byte, tickSchema.Width())
			check(t, tickSchema.PutUint(row, 0, n))
			o := stream.AppendOptions{Producer: stream.ProducerID{1}, Number: n}
			chain = append(chain, host.Batch{Rows: row, Count: 1, Options: o})
		}
		rule := unique.Rule{Fields: []string{tickSchema.Field(0).Name}, Window: 5}
		p := must(new(host.Guards).Join(s.Info(), tickSchema, rule, 0))
		n := p.AppendChain(context.Background(), &host.DirWriter{Stream: s}, nil, chain)
		if last := chain[49]; n != 50 || last.Err != nil || last.Appended.Repeated != retry {
			t.Errorf("%d batches have an outcome, and the last is %+v", n, last)
		}
	}
}

func TestOwnKindsOfExecutions(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		for i, c := range []struct {
			kind  string
			code  uint64
			notes int64
		}{{"execute", 12, 0}, {"NEW", 1, 0}, {"ACK", 1, 1}} {
			check(s.T, s.db.Create(s.ctx, fmt.Sprint("s", i), store.Config{Schema: shapes.ExecutionSchema()}))
			codes := must(must(s.db.Open(s.ctx, fmt.Sprint("s", i), store.OpenOptions{})).Intern(s.ctx, "kind", c.kind))
			if notes := s.notes.Load(); codes[0] != c.code || notes != c.notes {
				s.Errorf("%s has the code %d, with %d warnings", c.kind, codes[0], notes)
			}
		}
	})
}
