package tier

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/query"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

const (
	benchSegments = 64
	benchRecords  = 1 << 18 // of a segment
	benchLatency  = 30 * time.Millisecond
)

// benchStream makes a stream of large segments.
func benchStream(b *testing.B, d stream.Durability) string {
	dir := filepath.Join(b.TempDir(), "fills")
	s, err := stream.Create(dir, stream.Options{Schema: fills, Capacity: benchRecords, Durability: d})
	if err != nil {
		b.Fatal(err)
	}
	rows := make([]byte, benchRecords*fills.Width())
	for seg := range int64(benchSegments) {
		for i := range int64(benchRecords) {
			rec := rows[int(i)*fills.Width():]
			schema.PutTime(rec, (seg*benchRecords+i)*1000)
			_ = fills.PutInt(rec, 0, 10_000+i*7919%997) // fits
			_ = fills.PutUint(rec, 1, uint64(1+i%9))
		}
		if _, _, err := s.Append(rows); err != nil {
			b.Fatal(err)
		}
	}
	if err := s.Seal(); err != nil {
		b.Fatal(err)
	}
	if err := s.Close(); err != nil {
		b.Fatal(err)
	}
	return dir
}

// benchServer is an S3 server in this process, each of whose answers takes a while.
func benchServer(b *testing.B) (open func(prefix string) bucket.Bucket) {
	o := storetest.Fake(b, func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(benchLatency)
			h.ServeHTTP(w, r)
		})
	})
	return func(prefix string) bucket.Bucket {
		store, err := bucket.Open("s3://ledger/"+prefix, o)
		if err != nil {
			b.Fatal(err)
		}
		return store
	}
}

// BenchmarkScan adds up two columns of a stream that is in a bucket only, 30 ms away; floor=N is a
// client that does no more than fetch the same ranges with N requests at a time.
func BenchmarkScan(b *testing.B) {
	dir, store := benchStream(b, stream.Os), benchServer(b)("scan")
	tr := openTier(b, dir, store, Options{})
	s, err := stream.Open(dir, attach(b, tr))
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	if _, err := s.Alter(stream.Change{Tier: new(`{"url": "s3://bucket"}`)}); err != nil {
		b.Fatal(err)
	}
	if _, err := tr.Upload(b.Context()); err != nil {
		b.Fatal(err)
	}
	if _, err := s.Retain(retention.Policy{KeepRecords: 1}, false); err != nil { // the last segment stays
		b.Fatal(err)
	}
	entries := tr.seen().Entries[:benchSegments-1]
	geo, ok := segment.Locate(fills, segment.Columns, benchRecords)
	if !ok {
		b.Fatal("no place for the columns")
	}
	size := geo.Footer - geo.Column[1] // px and qty are neighbours
	for _, n := range []int{16, 64} {
		b.Run(fmt.Sprintf("floor=%d", n), func(b *testing.B) {
			b.SetBytes(size * int64(len(entries)))
			for b.Loop() {
				g, ctx := errgroup.WithContext(b.Context())
				g.SetLimit(n)
				for _, e := range entries {
					g.Go(func() error {
						_, err := store.Get(ctx, tr.store.prefix+e.key(), geo.Column[1], size)
						return err
					})
				}
				if err := g.Wait(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	b.Run("ledger", func(b *testing.B) {
		b.SetBytes(size * int64(len(entries)))
		for b.Loop() {
			benchScan(b, tr)
		}
	})
}

// benchScan scans with an empty cache. Only the scan is timed: what opening the snapshot takes is
// three requests, whatever the stream's size.
func benchScan(b *testing.B, tr *Tier) {
	b.StopTimer()
	defer b.StartTimer()
	c, err := OpenCache(b.TempDir(), 0)
	if err != nil {
		b.Fatal(err)
	}
	remote := tr.NewReader(b.Context(), c)
	r, err := stream.OpenReaderWith(tr.dir, stream.ReadOptions{Remote: remote})
	if err != nil {
		b.Fatal(err)
	}
	snap, err := r.Snapshot()
	if err != nil {
		b.Fatal(err)
	}
	if _, err := snap.Get(nil, snap.End()-1); err != nil {
		b.Fatal(err)
	}
	if _, err := remote.View(b.Context(), 0); err != nil {
		b.Fatal(err)
	}
	b.StartTimer()
	res, err := query.From(snap).Run(b.Context(), query.Notional("px", "qty"), query.Count())
	b.StopTimer()
	if err != nil || res.At(0, 1).String() != fmt.Sprint(benchSegments*benchRecords) {
		b.Fatal(res, err)
	}
	for _, x := range []interface{ Close() error }{snap, r, remote, c} {
		if err := x.Close(); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkCopy uploads and restores a stream, next to loops that do no more than the requests, the
// files and their checksums; with Ledger's number of requests at a time.
func BenchmarkCopy(b *testing.B) {
	dir, open := benchStream(b, stream.Os), benchServer(b)
	names, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	if err != nil {
		b.Fatal(err)
	}
	size, turn := int64(0), 0
	for _, name := range names {
		e, err := os.Stat(name)
		if err != nil {
			b.Fatal(err)
		}
		size += e.Size()
	}
	run := func(name string, f func(turn int) error) {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(size)
			for b.Loop() {
				turn++
				if err := f(turn); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	home := b.TempDir()
	floor := open("floor")
	key := func(turn int, name string) string { return fmt.Sprint(turn, "/", filepath.Base(name)) }
	last := 0
	run("upload/floor", func(turn int) error {
		last = turn
		return together(b, uploadsTogether, names, func(name string) error {
			sum, err := fileSum(disk.OS(), name)
			if err != nil {
				return err
			}
			f, err := os.Open(name)
			if err != nil {
				return err
			}
			defer f.Close()
			e, err := f.Stat()
			if err != nil {
				return err
			}
			return floor.Put(b.Context(), key(turn, name), io.NewSectionReader(f, 0, e.Size()),
				bucket.PutOptions{SHA256: sum})
		})
	})
	var up bucket.Bucket
	run("upload/ledger", func(turn int) error {
		if err := os.RemoveAll(filepath.Join(dir, "tier")); err != nil {
			return err
		}
		up = open(fmt.Sprint("up", turn))
		_, err := openTier(b, dir, up, Options{}).Upload(b.Context())
		return err
	})
	run("restore/floor", func(turn int) error {
		return together(b, downloadsTogether, names, func(name string) error {
			body, err := floor.Get(b.Context(), key(last, name), 0, 1<<30)
			if err != nil {
				return err
			}
			f, err := os.Create(filepath.Join(home, fmt.Sprint(turn, filepath.Base(name))))
			if err != nil {
				return err
			}
			if _, err := f.Write(body); err != nil {
				return err
			}
			sha256.Sum256(body)
			return errors.Join(f.Sync(), f.Close())
		})
	})
	id := openTier(b, dir, up, Options{}).id()
	run("restore/ledger", func(turn int) error {
		_, err := Restore(b.Context(), up, id, filepath.Join(home, fmt.Sprint("ledger", turn)), Options{})
		return err
	})
}

// together calls f for each name, n at a time.
func together(b *testing.B, n int, names []string, f func(name string) error) error {
	b.Helper()
	var g errgroup.Group
	g.SetLimit(n)
	for _, name := range names {
		g.Go(func() error { return f(name) })
	}
	return g.Wait()
}

// A sink reads segments as a client does that sends them, and keeps nothing of them.
type sink struct{ *storetest.Memory }

func (s *sink) Put(ctx context.Context, key string, body bucket.Content, o bucket.PutOptions) error {
	if !strings.HasSuffix(key, ".seg") {
		return s.Memory.Put(ctx, key, body, o)
	}
	_, err := io.Copy(io.Discard, io.NewSectionReader(body, 0, body.Size()))
	return err
}

// BenchmarkAppend appends records one by one, each on disk when the call returns, alone and while
// the stream's segments are being uploaded: p99.9 is what the slowest of a thousand takes.
func BenchmarkAppend(b *testing.B) {
	dir := benchStream(b, stream.Commit)
	for _, uploads := range []bool{false, true} {
		b.Run(fmt.Sprint("uploads=", uploads), func(b *testing.B) {
			s, err := stream.Open(dir, stream.OpenOptions{})
			if err != nil {
				b.Fatal(err)
			}
			defer s.Close()
			ctx, cancel := context.WithCancel(b.Context())
			var work errgroup.Group
			if uploads {
				work.Go(func() error {
					for ctx.Err() == nil {
						if err := os.RemoveAll(filepath.Join(dir, "tier")); err != nil {
							return err
						}
						_, err := openTier(b, dir, &sink{new(storetest.Memory)}, Options{}).Upload(ctx)
						if err != nil && ctx.Err() == nil {
							return err
						}
					}
					return nil
				})
			}
			rec := make([]byte, fills.Width())
			var took []time.Duration
			for b.Loop() {
				began := time.Now()
				if _, _, err := s.Append(rec); err != nil {
					b.Fatal(err)
				}
				took = append(took, time.Since(began))
			}
			cancel()
			if err := work.Wait(); err != nil {
				b.Fatal(err)
			}
			slices.Sort(took)
			b.ReportMetric(float64(took[len(took)*999/1000].Microseconds()), "p99.9-µs")
			b.ReportMetric(float64(took[len(took)/2].Microseconds()), "p50-µs")
		})
	}
}
